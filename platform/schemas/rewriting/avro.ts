// Rewrites chosen fields in Avro's binary encoding. A field's choice also holds for the elements of its arrays, maps and unions.
import { BadBytes, BytesIn } from "../avro/bytes-in.ts";
import { type AvroType, type Field, innerTypes } from "../avro/types.ts";
import { ValueError } from "../schema.ts";
import {
  type FieldChange,
  type FieldChoice,
  type FieldRewriter,
  hasOnlyOtherFields,
  leadingTo,
  reachable,
  varint,
} from "./rewriter.ts";

export function avroRewriter(root: AvroType, choice: FieldChoice): FieldRewriter {
  const types = reachable([root], innerTypes);
  const all = [...types].flatMap((type) =>
    type.kind === "record" ? type.fields.map((field) => ({ type, field, path: `${type.name}.${field.name}` })) : [],
  );
  const marked = all.filter(({ field, path }) => choice(path, tagsOf(field)));
  const chosen = new Set(marked.map(({ field }) => field));
  const withChosen = leadingTo<AvroType>(
    types,
    innerTypes,
    marked.map(({ type }) => type),
  );
  const obstacleOf = (type: AvroType): string | null => {
    if (type.kind === "record") return withChosen.has(type) ? null : hasOnlyOtherFields;
    if (type.kind === "union" || type.kind === "array" || type.kind === "map")
      return innerTypes(type).map(obstacleOf).find(Boolean) ?? null;
    if (type.kind === "bytes" && type.logical !== null) return "is a decimal";
    return ["null", "string", "bytes"].includes(type.kind) ? null : `has the type ${type.kind}`;
  };
  return {
    fields: all.map(({ field, path }) => ({
      path,
      isChosen: chosen.has(field),
      obstacle: chosen.has(field) ? obstacleOf(field.type) : null,
    })),
    rewrite(payload, change) {
      try {
        return rewrite(root, chosen, payload, change);
      } catch (error) {
        throw error instanceof BadBytes ? new ValueError(error.message) : error;
      }
    },
  };
}

function tagsOf({ attributes }: Field): readonly string[] {
  const tags = attributes.get("confluent:tags");
  return Array.isArray(tags) ? tags.filter((tag) => typeof tag === "string") : [];
}

const sizes = { null: 0, boolean: 1, float: 4, double: 8 } as const;

function rewrite(root: AvroType, chosen: ReadonlySet<Field>, payload: Buffer, change: FieldChange): Buffer {
  const input = new BytesIn(payload);
  const parts: Buffer[] = [];
  let copied = 0;
  const replaceFrom = (start: number, ...others: Buffer[]): void => {
    parts.push(payload.subarray(copied, start), ...others);
    copied = input.position;
  };
  const visitBlocks = (element: AvroType, hasKeys: boolean, isChosen: boolean): void => {
    const mayBeEmpty = !hasKeys && ["null", "record", "fixed"].includes(element.kind);
    for (;;) {
      const head = input.position;
      const count = input.block(mayBeEmpty);
      if (count === 0) return;
      // The head of a block may have its size in bytes, which changes.
      replaceFrom(head, varint(count * 2));
      for (let index = 0; index < count; index++) {
        if (hasKeys) input.skip(input.length());
        visit(element, isChosen);
      }
    }
  };
  const visit = (type: AvroType, isChosen: boolean): void => {
    const start = input.position;
    switch (type.kind) {
      case "string":
      case "bytes": {
        const length = input.length();
        input.skip(length);
        if (!isChosen) return;
        const content = change(payload.subarray(input.position - length, input.position), type.kind === "string");
        return replaceFrom(start, varint(content.length * 2), content);
      }
      case "int":
      case "long":
      case "enum":
        return void input.long();
      case "fixed":
        return input.skip(type.size);
      case "union": {
        const branch = type.branches[input.int()];
        if (branch === undefined) throw new BadBytes("a union has no such branch");
        return visit(branch, isChosen);
      }
      case "record":
        input.enter(type.fields.length);
        for (const field of type.fields) visit(field.type, chosen.has(field));
        input.depth -= 1;
        return;
      case "array":
      case "map":
        return visitBlocks(type.kind === "map" ? type.values : type.items, type.kind === "map", isChosen);
      default:
        return input.skip(sizes[type.kind]);
    }
  };
  visit(root, false);
  if (!input.isWhole) throw new BadBytes("the bytes end too early");
  return Buffer.concat([...parts, payload.subarray(copied)]);
}
