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

/** The digits of a number without sign, point, exponent and surrounding zeros. */
const significantDigits = (text: string): string => text.replace(/e.*|\D/g, "").replace(/^0+|0+$/g, "");

/** The most digits that `toPrecision` prints. */
const precisionMax = 100;

/**
 * Returns the nearest double. A fraction may be rounded, but a number is refused if it would become another
 * integer or infinite, because a sink would store that as an exact integer. A double that was printed with more digits
 * than it needs, as by `%.17g`, is still that double.
 */
function checkedDouble(decimal: Decimal): number {
  const double = decimal.toNumber();
  if (Number.isFinite(double) && !Number.isInteger(double)) return double;
  const digits = significantDigits(String(decimal.unscaled));
  const prints = [String(double), double.toPrecision(Math.min(Math.max(digits.length, 1), precisionMax))];
  if (prints.some((text) => significantDigits(text) === digits)) return double;
  const shown = decimal.toJavaString().slice(0, 60);
  throw new DataError(
    `the number ${shown} would become ${double}, because it is read as a double; write it as an integer or a string`,
  );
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
  if (json instanceof Decimal) return isStrict ? checkedDouble(json) : json.toNumber();
  if (depth > jsonDepthMax) throw new DataError(`the JSON is nested in more than ${jsonDepthMax} levels`);
  if (Array.isArray(json)) return json.map((each) => jsonToPlain(each, isStrict, depth + 1));
  const fields = json as Fields;
  for (const name in fields) {
    const value = fields[name] as Json;
    if (typeof value !== "string") fields[name] = jsonToPlain(value, isStrict, depth + 1);
  }
  return fields;
}

/** Reads JSON as data without a schema. Throws a DataError unless the text is one JSON value whose numbers all fit. */
export const plainFromJson = (text: string): unknown => readPlain(text, true);

/** Without `isStrict`, an integer of more than 64 bits wraps, any number is rounded, and further text is ignored, as in Java. */
export const readPlain = (text: string, isStrict = false): unknown => jsonToPlain(parseJson(text, isStrict), isStrict);
