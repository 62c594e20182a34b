// Checks a schema when all its names are known: the branches of unions, types that are defined twice, defaults, and how deeply types are nested.
import { SchemaError } from "../schema.ts";
import { fitsDefault } from "./defaults.ts";
import { type Json, writeJson } from "./json.ts";
import { avroLimits } from "./limits.ts";
import type { ParsedTypes } from "./parse.ts";
import {
  type Attributes,
  type AvroType,
  branchName,
  type Field,
  innerTypes,
  isNamed,
  isPrimitiveKind,
  type NamedType,
} from "./types.ts";

export function checkTypes(
  { root, definedTwice }: ParsedTypes,
  options: { readonly areDefaultsChecked: boolean },
): void {
  const seen = new Set<AvroType>();
  const visit = (type: AvroType, path: string, depth: number): void => {
    if (seen.has(type)) return;
    seen.add(type);
    // Avro's Java library must be able to read the schema's text, and it accepts only this many levels of nested brackets.
    if (depth + ownBrackets(type) > avroLimits.jsonDepthMax)
      throw new SchemaError(`types are nested deeper than ${avroLimits.jsonDepthMax} levels of JSON`, path);
    if (type.kind === "union") {
      checkUnion(type.branches, path);
      type.branches.forEach((branch, index) => {
        visit(branch, `${path}[${index}]`, depth + 1);
      });
    } else if (type.kind === "record") {
      type.fields.forEach((field, index) => {
        const at = `${path}.fields[${index}]`;
        visit(field.type, `${at}.type`, depth + 3);
        if (options.areDefaultsChecked) checkDefault(field, at);
      });
    } else if (type.kind === "array") visit(type.items, `${path}.items`, depth + 1);
    else if (type.kind === "map") visit(type.values, `${path}.values`, depth + 1);
  };
  visit(root, "$", 0);
  for (const [first, again] of definedTwice)
    if (!isSameType(first, again)) throw new SchemaError(`the type ${first.name} is defined twice, in different ways`);
}

/** How many levels of brackets the type itself adds to the schema's text. An enum, for example, adds those of its object and of its list of symbols. */
const ownBrackets = (type: AvroType): number =>
  type.kind === "record" || type.kind === "enum" ? 2 : isPrimitiveKind(type.kind) ? 0 : 1;

function checkUnion(branches: readonly AvroType[], path: string): void {
  const names = new Set<string>();
  for (const branch of branches) {
    if (branch.kind === "union") throw new SchemaError("a union stands directly inside another one", path);
    const name = branchName(branch);
    if (names.has(name))
      throw new SchemaError(`the union has ${name} twice, so that a value would not tell which one it is`, path);
    names.add(name);
  }
}

function checkDefault({ name, type, defaultValue }: Field, path: string): void {
  if (defaultValue === undefined || fitsDefault(type, defaultValue)) return;
  const text = writeJson(defaultValue);
  const shown = text.length > 100 ? `${text.slice(0, 100)}…` : text;
  throw new SchemaError(
    `the default ${shown} of the field ${name} is not a valid value of its type, ${branchName(type)}`,
    path,
  );
}

/** Whether two definitions are the same in everything that Avro's Java library compares. Documentation, aliases and an enum's default do not count. */
function isSameType(first: NamedType, again: NamedType): boolean {
  const seen = new Map<AvroType, Set<AvroType>>();
  const waiting: (readonly [AvroType, AvroType])[] = [[first, again]];
  for (let pair = waiting.pop(); pair !== undefined; pair = waiting.pop()) {
    const [one, other] = pair;
    const compared = seen.get(one) ?? new Set();
    if (one === other || compared.has(other)) continue;
    seen.set(one, compared.add(other));
    if (!agree(one, other)) return false;
    const others = innerTypes(other);
    innerTypes(one).forEach((inner, index) => {
      waiting.push([inner, others[index]!]);
    });
  }
  return true;
}

/**
 * Compares two types, but not the types inside them. If this returns true, both contain the same number of types, so the caller can compare these one by one.
 */
function agree(one: AvroType, other: AvroType): boolean {
  if (one.kind === "union") return other.kind === "union" && one.branches.length === other.branches.length;
  if (other.kind === "union" || one.kind !== other.kind || !sameAttributes(one.attributes, other.attributes))
    return false;
  if (isNamed(one) && one.name !== (other as NamedType).name) return false;
  if (one.kind === "fixed") return one.size === (other as typeof one).size;
  if (one.kind === "enum") return one.symbols.join() === (other as typeof one).symbols.join();
  if (one.kind !== "record") return true;
  const { fields } = other as typeof one;
  return one.fields.length === fields.length && one.fields.every((field, index) => sameField(field, fields[index]!));
}

function sameField(one: Field, other: Field): boolean {
  return (
    one.name === other.name &&
    one.order === other.order &&
    sameJson(one.defaultValue, other.defaultValue) &&
    sameAttributes(one.attributes, other.attributes)
  );
}

const sameJson = (one: Json | undefined, other: Json | undefined): boolean =>
  one === undefined || other === undefined ? one === other : sortedJson(one) === sortedJson(other);
const sameAttributes = (one: Attributes, other: Attributes): boolean =>
  one === other || (one.size === other.size && sortedJson(one) === sortedJson(other));

/** Writes a JSON value with sorted keys, so that their order makes no difference. */
const sortedJson = (value: Json): string => writeJson(sorted(value));

export function sorted(value: Json): Json {
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<string, Json>)].sort(([one], [other]) => (one < other ? -1 : 1));
    return new Map(entries.map(([key, member]) => [key, sorted(member)]));
  }
  return Array.isArray(value) ? (value as readonly Json[]).map(sorted) : value;
}
