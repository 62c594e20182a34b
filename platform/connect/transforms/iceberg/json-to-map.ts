// JsonToMapTransform: parses a string of JSON, and makes maps of its inner objects, so that their keys make no columns.
import { RecentMap } from "@blumfeld/core/base";
import { Decimal } from "@blumfeld/core/java";
import {
  isIntegerText,
  isJsonArray,
  isJsonObject,
  type Json,
  JsonNumber,
  type JsonObject,
  parseJson,
  writeJson,
} from "@blumfeld/core/json";
import { bool, medium } from "@blumfeld/core/settings";
import { pluginSetting } from "../../api/settings.ts";
import { DataError } from "../../data/data-error.ts";
import { arrayOf, decimal, mapOf, type Schema, schemaOf } from "../../data/schema.ts";
import { transform } from "../base.ts";

interface Typed {
  readonly schema: Schema;
  readonly value: unknown;
}

const optional = { isOptional: true };
const optionalText = schemaOf("string", optional);
const asText = (json: Json): string | null => (json === null || typeof json === "string" ? json : writeJson(json));
/** As in the original, the values of a map in a list are always optional. */
const asMap = (json: JsonObject, isInList = false): Typed => ({
  schema: mapOf(
    schemaOf("string"),
    schemaOf("string", { isOptional: isInList || [...json.values()].includes(null) }),
    optional,
  ),
  value: new Map([...json].map(([name, member]) => [name, asText(member)])),
});

/** Null for what shows no type. */
function typed(json: Json, isInList = false): Typed | null {
  if (json === null) return null;
  if (isJsonObject(json)) return json.size === 0 ? null : asMap(json, isInList);
  if (isJsonArray(json)) {
    const items = json.map((item) => typed(item, true));
    if (items.length === 0) return null;
    const isMixed = items.includes(null) || new Set(items.map((item) => JSON.stringify(item!.schema))).size > 1;
    return {
      schema: arrayOf(isMixed ? optionalText : items[0]!.schema, optional),
      value: isMixed ? json.map(asText) : items.map((item) => item!.value),
    };
  }
  if (!(json instanceof JsonNumber))
    return { schema: schemaOf(typeof json as "string" | "boolean", optional), value: json };
  if (!isIntegerText(json.text)) return { schema: schemaOf("float64", optional), value: Number(json.text) };
  const integer = BigInt(json.text);
  if (BigInt.asIntN(32, integer) === integer) return { schema: schemaOf("int32", optional), value: Number(integer) };
  if (BigInt.asIntN(64, integer) === integer) return { schema: schemaOf("int64", optional), value: integer };
  return { schema: decimal(0, optional), value: new Decimal(integer, 0) };
}

function objectIn(value: unknown): JsonObject {
  const problem = "JsonToMapTransform needs a JSON object in a string, as StringConverter gives it";
  try {
    const json = typeof value === "string" ? parseJson(value) : null;
    if (isJsonObject(json)) return json;
  } catch (cause) {
    throw new DataError(`${problem}: ${(cause as Error).message}`, { cause });
  }
  throw new DataError(problem);
}

export const jsonToMap = transform(
  "JsonToMapTransform",
  { "json.root": pluginSetting(bool(false, medium), "Makes one map of the whole object, in the field `payload`.") },
  (given) => {
    // Sinks prepare something for each schema object, so equal schemas share one.
    const schemas = new RecentMap<string, Schema>(100);
    return (record) => {
      if (record.value === null) return record;
      const json = objectIn(record.value);
      const members = given.get("json.root")
        ? [{ name: "payload", ...asMap(json) }]
        : [...json].flatMap(([name, member]) => [typed(member) ?? []].flat().map((one) => ({ name, ...one })));
      const fields = members.map(({ name, schema }) => ({ name, schema }));
      const shape = JSON.stringify(fields);
      const valueSchema = schemas.get(shape) ?? { type: "struct", isOptional: false, fields };
      schemas.set(shape, valueSchema);
      return { ...record, valueSchema, value: Object.fromEntries(members.map(({ name, value }) => [name, value])) };
    };
  },
);
