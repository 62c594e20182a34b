// Writes an Avro value as plain JSON, which json-input.ts reads back: a union's value without the object that names its
// branch, a time in ISO 8601, and a decimal as a number.
import { jsonString } from "@blumfeld/core/json";
import { writeJson } from "./json.ts";
import { valueToJson } from "./json-values.ts";
import { fromStored, type Stored } from "./logical-values.ts";
import { type AvroType, branchName } from "./types.ts";
import { branchOf, unionForm } from "./value-forms.ts";

/** The value must come from `codec({ logicalTypes: false })`. */
export function plainJson(type: AvroType, value: unknown): string {
  const object = (members: readonly (readonly [string, AvroType, unknown])[]): string =>
    `{${members.map(([name, own, member]) => `${jsonString(name)}:${plainJson(own, member)}`).join(",")}}`;
  switch (type.kind) {
    case "array":
      return `[${(value as readonly unknown[]).map((item) => plainJson(type.items, item)).join(",")}]`;
    case "map":
      return object(Object.entries(value as object).map(([key, member]) => [key, type.values, member]));
    case "record":
      return object(
        type.fields.map((field) => [field.name, field.type, (value as Record<string, unknown>)[field.name]]),
      );
    case "union": {
      const { index, value: inner } = branchOf(unionForm(type, true), value)!;
      const branch = type.branches[index]!;
      // The name stays where the value could be one of another branch.
      const isClear = type.branches.every((other) => other === branch || jsonKindOf(other) !== jsonKindOf(branch));
      return isClear ? plainJson(branch, inner) : object([[branchName(branch), branch, inner]]);
    }
    default: {
      const shown = type.logical == null ? null : fromStored(type.logical, value as Stored);
      if (typeof shown !== "string" && !(shown instanceof Date)) return writeJson(valueToJson(type, value));
      return type.logical!.name === "decimal" ? String(shown) : JSON.stringify(shown);
    }
  }
}

function jsonKindOf(type: AvroType): string {
  if (type.kind === "record" || type.kind === "map") return "object";
  if (type.kind === "array" || type.kind === "union" || type.kind === "null" || type.kind === "boolean")
    return type.kind;
  if (type.logical != null) return type.logical.name === "decimal" ? "number" : "string";
  return ["int", "long", "float", "double"].includes(type.kind) ? "number" : "string";
}
