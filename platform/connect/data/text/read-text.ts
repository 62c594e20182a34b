// Guesses the type of a text, as SimpleHeaderConverter does: `5` is an int8, `1.5` a float32, `[1,300]` an array of int16, `2024-02-29` a Date. Any other text
// is a string.

import { Decimal, dayMs } from "@blumfeld/core/java";
import type { SchemaAndValue } from "../../api/conversion.ts";
import { DataError } from "../data-error.ts";
import { decimal, logicalNames, type Schema, schemaOf } from "../schema.ts";
import { withoutSchema } from "../without-schema.ts";
import { commonSchema } from "./common-schema.ts";
import { temporalFromText } from "./temporal.ts";
import { Tokens } from "./tokens.ts";

const stringSchema = schemaOf("string");
const booleanSchema = schemaOf("boolean");
const int8 = schemaOf("int8");
const int16 = schemaOf("int16");
const int32 = schemaOf("int32");
const int64 = schemaOf("int64");
const float32 = schemaOf("float32");
const float64 = schemaOf("float64");

const nothing: SchemaAndValue = { schema: null, value: null };
const depthMax = 100;

export function readText(text: string): SchemaAndValue {
  const trimmed = text.trim();
  if (trimmed === "null") return nothing;
  if (trimmed === "true" || trimmed === "false") return { schema: booleanSchema, value: trimmed === "true" };
  const asString = { schema: stringSchema, value: text };
  // Most headers are plain words. Only a text that begins like a number, a date, an array or a map is examined further.
  if (!/^[[{\d+-]/.test(trimmed)) return asString;
  try {
    return readValue(new Tokens(text), 0);
  } catch (error) {
    if (error instanceof DataError) return asString;
    throw error;
  }
}

/** Reads one value. Throws a DataError if the next tokens are not a value; the whole text is then taken as a string. */
function readValue(tokens: Tokens, depth: number): SchemaAndValue {
  if (depth > depthMax) throw new DataError("the value is nested too deeply");
  if (depth > 0 && tokens.pass('"')) return quoted(tokens);
  if (tokens.pass("[")) return arrayOf(tokens, depth);
  if (tokens.pass("{")) return mapOf(tokens, depth);
  let token = tokens.next();
  while (token.trim() === "" && !tokens.isAtEnd) token = tokens.next();
  token = token.trim();
  if (depth > 0 && token === "null") return nothing;
  if (depth > 0 && (token === "true" || token === "false")) return { schema: booleanSchema, value: token === "true" };
  const found = temporal(token, tokens) ?? numberOf(token);
  if (found === null && depth > 0) throw new DataError("not a number");
  // Many ids begin with a digit. An error for each of them would cost more than the rest of the record.
  return found ?? { schema: stringSchema, value: tokens.text };
}

function quoted(tokens: Tokens): SchemaAndValue {
  const start = tokens.at;
  while (!tokens.isAtEnd) {
    if (tokens.next() !== '"') continue;
    const text = tokens.text.slice(start, tokens.at - 1);
    return temporalFromText(text) ?? { schema: stringSchema, value: text };
  }
  throw new DataError("a quote is missing");
}

/** Reads a date or a time. The colons of a time have split it into several tokens, so these are joined first. */
function temporal(token: string, tokens: Tokens): SchemaAndValue | null {
  if (!/^\d/.test(token)) return null;
  const start = tokens.at;
  const rest = tokens.next() + tokens.next() + tokens.next() + tokens.next();
  const found = temporalFromText(token + rest.trimEnd());
  if (found !== null) return found;
  tokens.at = start;
  return temporalFromText(token);
}

function numberOf(token: string): SchemaAndValue | null {
  if (!/^[+-]?\d+\.?\d*([eE][+-]?\d+)?$/.test(token)) return null;
  let value: Decimal;
  try {
    value = Decimal.parse(token);
  } catch {
    throw new DataError("a number with too many digits");
  }
  const whole = wholeOf(value);
  if (whole !== null) {
    const small = Number(whole);
    if ((small << 24) >> 24 === small) return { schema: int8, value: small };
    if ((small << 16) >> 16 === small) return { schema: int16, value: small };
    if ((small | 0) === small) return { schema: int32, value: small };
    return { schema: int64, value: whole };
  }
  const number = value.toNumber();
  if (value.scale !== 0 && Number.isFinite(Math.fround(number))) return { schema: float32, value: Math.fround(number) };
  if (value.scale !== 0 && Number.isFinite(number)) return { schema: float64, value: number };
  return { schema: decimal(value.scale), value };
}

/** Returns the number if it is whole and fits into 64 bits, otherwise null. */
function wholeOf(value: Decimal): bigint | null {
  if (value.unscaled === 0n) return 0n;
  if (value.scale < -18 || value.scale > 1000) return null;
  const factor = 10n ** BigInt(Math.abs(value.scale));
  if (value.scale > 0 && value.unscaled % factor !== 0n) return null;
  const whole = value.scale > 0 ? value.unscaled / factor : value.unscaled * factor;
  return BigInt.asIntN(64, whole) === whole ? whole : null;
}

function arrayOf(tokens: Tokens, depth: number): SchemaAndValue {
  const items: SchemaAndValue[] = [];
  while (!tokens.isAtEnd) {
    if (tokens.pass("]")) {
      const { schema, values } = aligned(items);
      return { schema: { type: "array", isOptional: false, valueSchema: schema }, value: values };
    }
    if (tokens.pass(",")) throw new DataError("an empty element");
    items.push(readValue(tokens, depth + 1));
    if (tokens.pass("]")) tokens.at--;
    else if (!tokens.pass(",")) throw new DataError("a missing comma");
  }
  throw new DataError("a missing ]");
}

function mapOf(tokens: Tokens, depth: number): SchemaAndValue {
  const keys: SchemaAndValue[] = [];
  const values: SchemaAndValue[] = [];
  /** All values of the map, also those that a later entry with the same key has replaced. The common schema has to fit these too. */
  const all: SchemaAndValue[] = [];
  const places = new Map<unknown, number>();
  while (!tokens.isAtEnd) {
    if (tokens.pass("}")) {
      const key = aligned(keys);
      const value = aligned(values, all);
      return {
        schema: { type: "map", isOptional: false, keySchema: key.schema, valueSchema: value.schema },
        value: new Map(key.values.map((each, index) => [each, value.values[index]])),
      };
    }
    if (tokens.pass(",")) throw new DataError("an empty entry");
    const key = readValue(tokens, depth + 1);
    if (key.value === null || !tokens.pass(":")) throw new DataError("an entry without key or value");
    const value = readValue(tokens, depth + 1);
    all.push(value);
    const place = places.get(key.value) ?? keys.length;
    places.set(key.value, place);
    keys[place] = key;
    values[place] = value;
    tokens.pass(",");
  }
  throw new DataError("a missing }");
}

/** Converts the values to the one schema that fits them all. If there is none, returns them without a schema. */
function aligned(
  items: readonly SchemaAndValue[],
  all = items,
): { schema: Schema | undefined; values: readonly unknown[] } {
  const schema = commonSchema(all);
  if (schema === null)
    return { schema: undefined, values: items.map((item) => withoutSchema(item.schema, item.value)) };
  if (items.some(({ value }) => value === null)) throw new DataError("null among values that are not null");
  if (schema.name !== undefined) return { schema, values: items.map(({ value }) => timeOf(value, schema)) };
  if (items.some(({ value }) => value instanceof Date)) throw new DataError("a time among numbers");
  const values = items.map(({ value }) => (schema.type === "int64" ? BigInt(value as number | bigint) : value));
  return { schema, values: schema.type.startsWith("float") ? values.map(Number) : values };
}

/**
 * Converts a number to a date or time. This is needed if an array or a map contains both, as in `[12, 2024-02-29]`, because all its values must have the same
 * type. The number counts days for a Date, and milliseconds for a Time or a Timestamp.
 */
function timeOf(value: unknown, { name }: Schema): unknown {
  if (typeof value !== "number") return value;
  if (name === logicalNames.time && (value < 0 || value > dayMs)) throw new DataError("no time of a day");
  return new Date(name === logicalNames.date ? value * dayMs : value);
}
