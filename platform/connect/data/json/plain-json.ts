// Converts data without a schema to JSON and back.
import { Decimal, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { jsonDepthMax, utf8JsonString } from "@blumfeld/core/json";
import { DataError, typeOfValue } from "../data-error.ts";
import { type Fields, isFields } from "../fields.ts";
import { type Json, parseJson } from "./parse-json.ts";

/** A number as Java's JSON library writes it: `1.0`, or `"NaN"` in quotes. */
export function jsonDouble(value: number): string {
  const text = javaDoubleText(value);
  return Number.isFinite(value) ? text : `"${text}"`;
}

/** A number of 32 bits as Java's JSON library writes it: with as few digits as tell it apart from other such numbers. */
export function jsonFloat(value: number): string {
  return Number.isFinite(value) ? javaFloatText(value) : jsonDouble(value);
}

export function plainToJson(value: unknown, depth = 0): string {
  if (value === null || value === undefined) return "null";
  switch (typeof value) {
    case "string":
      return utf8JsonString(value);
    case "number":
      return jsonDouble(value);
    case "bigint":
    case "boolean":
      return String(value);
  }
  if (depth > jsonDepthMax) throw new DataError(`the value is nested in more than ${jsonDepthMax} levels`);
  if (Array.isArray(value)) return `[${value.map((each) => plainToJson(each, depth + 1)).join(",")}]`;
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString("base64")}"`;
  if (value instanceof Map) return mapToJson(value, depth);
  if (!isFields(value))
    throw new DataError(`without a schema, JSON cannot hold ${typeOfValue(value)}; give the value a schema`);
  let text = "";
  for (const name of Object.keys(value))
    text += `${text === "" ? "" : ","}${utf8JsonString(name)}:${plainToJson(value[name], depth + 1)}`;
  return `{${text}}`;
}

/** Converts a map to JSON: an object if all keys are strings, otherwise an array of pairs. */
function mapToJson(map: ReadonlyMap<unknown, unknown>, depth: number): string {
  const entries = [...map];
  if (entries.every(([key]) => typeof key === "string"))
    return `{${entries.map(([key, value]) => `${utf8JsonString(key as string)}:${plainToJson(value, depth + 1)}`).join(",")}}`;
  return `[${entries.map((pair) => plainToJson(pair, depth + 1)).join(",")}]`;
}

/** Converts parsed JSON to data without a schema, and reuses its objects. Integers become bigints; all other numbers stay numbers. */
function jsonToPlain(json: Json | undefined, isStrict: boolean, depth = 0): unknown {
  switch (typeof json) {
    case "number":
      return Number.isInteger(json) ? BigInt(json) : json;
    case "bigint":
      if (isStrict && BigInt.asIntN(64, json) !== json)
        throw new DataError(`the integer ${String(json).slice(0, 60)} has more than 64 bits; write it as a string`);
      return BigInt.asIntN(64, json);
    case "object":
      break;
    default:
      return json ?? null;
  }
  if (json === null) return null;
  if (json instanceof Decimal) return json.toNumber();
  if (depth > jsonDepthMax) throw new DataError(`the JSON is nested in more than ${jsonDepthMax} levels`);
  if (Array.isArray(json)) return json.map((each) => jsonToPlain(each, isStrict, depth + 1));
  const fields = json as Fields;
  for (const name in fields) {
    const value = fields[name] as Json;
    if (typeof value !== "string") fields[name] = jsonToPlain(value, isStrict, depth + 1);
  }
  return fields;
}

/** Reads JSON as data without a schema. Throws a DataError if the text is not JSON, or an integer exceeds 64 bits. */
export const plainFromJson = (text: string): unknown => readPlain(text, true);

/** Without `isStrict`, such an integer wraps as in Java. */
export const readPlain = (text: string, isStrict = false): unknown => jsonToPlain(parseJson(text), isStrict);
