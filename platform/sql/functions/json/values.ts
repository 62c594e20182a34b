// Converts SQL values to JSON, and writes JSON text as Flink does: numbers as Java's BigDecimal prints them, and the fields of objects in the order of their
// names.
import { Decimal, decimalText, javaDoubleText } from "@blumfeld/core/java";
import {
  isJsonArray,
  isJsonObject,
  type Json,
  JsonCursor,
  JsonNumber,
  JsonProblem,
  readJson,
  writeJson,
} from "@blumfeld/core/json";
import { SqlError } from "../../errors.ts";
import { isCharacter, type SqlType } from "../../types/index.ts";
import { momentOf } from "../../values/calendar.ts";
import { timestampText } from "../../values/date-time-text.ts";
import type { MapValue, Value, Whole } from "../../values/value.ts";
import type { Variant } from "../../values/variant.ts";
import { rememberLast } from "../base/strict.ts";

/** A parsed JSON text, or what is wrong with it. */
type Parsed = { readonly json: Json } | { readonly problem: JsonProblem };

/**
 * Parses the first JSON value in a text, and ignores what follows it, as Flink does. Several functions of a query often
 * read the same text, so the last result is kept.
 */
export const parsedJson: (text: string) => Parsed = rememberLast((text) => {
  try {
    return { json: readJson(new JsonCursor(text)) as Json };
  } catch (error) {
    if (!(error instanceof JsonProblem)) throw error;
    return { problem: error };
  }
});

/** A number as Java's BigDecimal prints it. Integers stay as they are written. */
export const numberText = ({ text }: JsonNumber): string =>
  /^-?\d+$/.test(text) ? text : Decimal.parse(text).toJavaString();

/** Writes JSON text with the fields of all objects in the order of their names. */
export const jsonText = (json: Json): string => writeJson(printable(json), { isSorted: true });

function printable(json: Json): Json {
  if (json instanceof JsonNumber) return new JsonNumber(numberText(json));
  if (isJsonArray(json)) return json.map(printable);
  if (isJsonObject(json)) return new Map([...json].map(([name, value]) => [name, printable(value)]));
  return json;
}

/** Converts a SQL value that is not null to JSON. */
export type ToJson = (value: Value) => Json;

/** The function that converts values of this type to JSON. Null: they have no JSON form. */
export function jsonConverter(type: SqlType): ToJson | null {
  switch (type.kind) {
    case "BOOLEAN":
    case "CHAR":
    case "VARCHAR":
      return (value) => value as Json;
    case "TINYINT":
    case "SMALLINT":
    case "INT":
    case "BIGINT":
      return (value) => new JsonNumber(String(value));
    // Like Flink, this writes a FLOAT with all digits of the DOUBLE that equals it: 0.1 is 0.10000000149011612.
    case "FLOAT":
    case "DOUBLE":
      return (value) => realOf(javaDoubleText(value as number, "java17"));
    case "DECIMAL":
      return (value) => new JsonNumber(decimalText(value as Whole, type.scale));
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return (value) => isoText(value as Whole, type.precision) + (type.kind === "TIMESTAMP_LTZ" ? "Z" : "");
    case "BINARY":
    case "VARBINARY":
      return (value) => Buffer.from(value as Uint8Array).toString("base64");
    case "VARIANT":
      return (value) => (value as unknown as Variant).json;
    default:
      return constructedConverter(type);
  }
}

/** JSON has no infinity and no NaN, so these become strings. */
const realOf = (text: string): Json => (/\d/.test(text) ? new JsonNumber(text) : text);

/** A timestamp in ISO form, without zeros at the end: `2020-01-01T00:00:00.12`. */
function isoText(value: Whole, precision: number): string {
  const text = timestampText(value, precision).replace(" ", "T");
  const { ms, nanos } = momentOf(value, precision);
  return nanos === 0 && ms % 1000 === 0 ? text.replace(/\.0*$/, "") : text.replace(/0+$/, "");
}

function partConverter(type: SqlType): ToJson | null {
  const convert = jsonConverter(type);
  return convert === null ? null : (value) => (value === null ? null : convert(value));
}

function constructedConverter(type: SqlType): ToJson | null {
  if (type.kind === "ARRAY") {
    const element = partConverter(type.element);
    return element === null ? null : (value) => (value as readonly Value[]).map(element);
  }
  if (type.kind === "MAP" && isCharacter(type.key)) return mapConverter(partConverter(type.value));
  if (type.kind === "MULTISET" && isCharacter(type.element))
    return mapConverter((count) => new JsonNumber(String(count)));
  if (!("fields" in type)) return null;
  const fields = type.fields.map((field) => partConverter(field.type));
  if (fields.includes(null)) return null;
  return (value) =>
    new Map(type.fields.map(({ name }, index) => [name, fields[index]!((value as readonly Value[])[index]!)]));
}

function mapConverter(convert: ToJson | null): ToJson | null {
  if (convert === null) return null;
  return (map) => {
    const { keys, values } = map as MapValue;
    if (keys.includes(null))
      throw new SqlError("run", "a map has a NULL key, which JSON cannot hold; replace the key with COALESCE");
    return new Map(keys.map((key, index) => [key as string, convert(values[index]!)]));
  };
}
