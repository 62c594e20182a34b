// Avro's JSON encoding of values, which tools and REST proxies use. A value of a union is in an object under the name of its branch, unless it is null. Bytes
// are text with one character below U+0100 for each byte. The values on the JavaScript side are as Avro stores them, without logical types.
import type { Json } from "./json.ts";
import { type AvroType, branchName } from "./types.ts";
import { branchOf, unionForm } from "./value-forms.ts";

/** Converts a value to Avro's JSON encoding. The value must come from `codec({ logicalTypes: false })`. */
export function valueToJson(type: AvroType, value: unknown): Json {
  switch (type.kind) {
    case "int":
    case "long":
      return BigInt(value as number | bigint);
    case "bytes":
    case "fixed":
      return Buffer.from(value as Uint8Array).toString("latin1");
    case "array":
      return (value as readonly unknown[]).map((item) => valueToJson(type.items, item));
    case "map":
      return new Map(Object.entries(value as object).map(([key, member]) => [key, valueToJson(type.values, member)]));
    case "record": {
      const members = value as Readonly<Record<string, unknown>>;
      return new Map(type.fields.map((field) => [field.name, valueToJson(field.type, members[field.name])]));
    }
    case "union": {
      const found = branchOf(unionForm(type, true), value)!;
      const branch = type.branches[found.index]!;
      const json = valueToJson(branch, found.value);
      return branch.kind === "null" ? null : new Map([[branchName(branch), json]]);
    }
    default:
      return value as Json;
  }
}
