// Converts Extended JSON and Connect's data to values for the driver. Documents are Maps, which keep their order.
import { Decimal, type Schema } from "@blumfeld/connect";
import { DataError, fieldOf } from "@blumfeld/connect/data";
import { isIntegerText, isJsonArray, isJsonObject, type Json, JsonNumber, parseJson } from "@blumfeld/core/json";
import { Binary, BSON, Decimal128, Double } from "mongodb";

export type Doc = Map<string, unknown>;

/** Matches the names with which Extended JSON marks a value of a BSON type, as in `{"$oid": "…"}`. */
const typeTag =
  /^\$(oid|date|number(Int|Long|Double|Decimal)|binary|uuid|regularExpression|timestamp|m(in|ax)Key|code|symbol|undefined)$/;
/** The tags whose objects may have one more member, with that member's name. */
const secondMembers: Readonly<Record<string, string>> = { $binary: "$type", $code: "$scope", $regex: "$options" };
const integerBits: Readonly<Record<string, number>> = { $numberInt: 32, $numberLong: 64 };

/** Converts parsed JSON to what `JSON.parse` would have returned. */
function plainValueOf(json: Json): unknown {
  if (json instanceof JsonNumber) return Number(json.text);
  if (isJsonArray(json)) return json.map(plainValueOf);
  return isJsonObject(json) ? Object.fromEntries([...json].map(([name, value]) => [name, plainValueOf(value)])) : json;
}

/**
 * Converts parsed Extended JSON to a value for the driver. An integer gets 32 bits if it fits (`number | 0` leaves it
 * unchanged), and otherwise 64.
 */
function fromTree(json: Json): unknown {
  if (json instanceof JsonNumber) {
    const number = Number(json.text);
    if (!isIntegerText(json.text)) return new Double(number);
    if (number === (number | 0)) return number | 0;
    const long = BigInt(json.text);
    if (BigInt.asIntN(64, long) !== long)
      throw new DataError(`${long} has more than 64 bits; write it as $numberDecimal`);
    return long;
  }
  if (isJsonArray(json)) return json.map(fromTree);
  if (!isJsonObject(json)) return json;
  const [tag = ""] = json.keys();
  if (typeTag.test(tag) || (tag === "$regex" && json.has("$options"))) return fromTagged(tag, json);
  return new Map([...json].map(([name, value]) => [name, fromTree(value)]));
}

/**
 * Converts an object of Extended JSON with a type tag, such as `{"$numberLong": "1"}`, to the driver's value. It is
 * checked first, because the driver would silently drop other members, let an integer overflow, and turn an unreadable
 * number into 0 or NaN.
 */
function fromTagged(tag: string, json: ReadonlyMap<string, Json>): unknown {
  const content = json.get(tag);
  const extra = [...json.keys()].find((name) => name !== tag && name !== secondMembers[tag]);
  if (extra !== undefined) throw new DataError(`a ${tag} has the member ${extra}; put it outside`);
  if (tag === "$binary" && typeof content === "string")
    return Binary.createFromBase64(content, Number.parseInt(String(json.get("$type") ?? 0), 16));
  const text = content instanceof JsonNumber ? content.text : String(content);
  checkNumber(tag, text);
  let value: unknown;
  if (tag === "$date" && content instanceof JsonNumber) value = new Date(Number(text));
  else {
    const tagged = tag.startsWith("$number") ? { [tag]: text } : (plainValueOf(json) as BSON.Document);
    value = BSON.EJSON.deserialize(tagged, { relaxed: false });
  }
  if (value instanceof Date && Number.isNaN(value.getTime()))
    throw new DataError("a $date is invalid; write it as in 2024-01-31T12:00:00Z");
  return value;
}

/** Throws a DataError if the tag is that of an integer or a double, and `text` is not such a number. */
function checkNumber(tag: string, text: string): void {
  const bits = integerBits[tag];
  if (bits !== undefined) {
    const fits = /^-?\d{1,19}$/.test(text) && BigInt.asIntN(bits, BigInt(text)) === BigInt(text);
    if (!fits)
      throw new DataError(
        `the ${tag} ${text.slice(0, 40)} is not an integer of ${bits} bits; write it as $numberDecimal`,
      );
  }
  // `Number` reads "" as 0 and "1x" as NaN, whereas `parseFloat` gives NaN and 1. They agree on a valid number.
  if (tag === "$numberDouble" && text !== "NaN" && Number(text) !== Number.parseFloat(text))
    throw new DataError(`the ${tag} ${text.slice(0, 40)} is not a number; write it as in 1.5`);
}

/**
 * Matches a string in double quotes, one in single quotes (group 1), or a bare word with its colon, if any (group 2).
 * The first repetition is lazy, because a greedy one overflows V8's stack on a large value.
 */
const shellToken = /".*?(?:(?<!\\)(?:\\\\)*"|$)|'([^'\\]*)'|[\w$.-]+(\s*:)?/gs;

/**
 * Parses Extended JSON. It also takes the unquoted names and single quotes of MongoDB's shell, and NaN and Infinity.
 */
export function fromJson(text: string): unknown {
  const strict = text.replace(shellToken, (token, singleQuoted?: string, colon?: string) => {
    if (singleQuoted !== undefined) return JSON.stringify(singleQuoted);
    if (colon !== undefined) return `"${token.slice(0, -colon.length)}":`;
    return /^(NaN|-?Infinity)$/.test(token) ? `{"$numberDouble":"${token}"}` : token;
  });
  return fromTree(parseJson(strict));
}

/** Parses a setting that has a JSON array, such as the stages of an aggregation. An empty setting is an empty array. */
export function pipelineOf(setting: string, text: string): unknown[] {
  try {
    const stages = fromJson(text.trim() || "[]");
    if (!Array.isArray(stages)) throw new TypeError("it is not an array");
    return stages;
  } catch (cause) {
    throw new Error(
      `${setting} is invalid (${(cause as Error).message}); write a JSON array such as [{"$match": {}}]`,
      { cause },
    );
  }
}

function decimalOf(text: string): Decimal128 {
  try {
    return Decimal128.fromString(text);
  } catch (cause) {
    throw new DataError(
      `MongoDB's decimals have 34 digits, and ${text.slice(0, 80)} does not fit; cast the field to a string`,
      { cause },
    );
  }
}

/**
 * Converts a value of Connect to one for the driver. A number becomes a double unless its schema says that it is an
 * integer.
 */
export function fromData(value: unknown, schema: Schema | null | undefined): unknown {
  if (typeof value === "number") return schema?.type.startsWith("int") ? value : new Double(value);
  if (typeof value !== "object" || value === null || value instanceof Date || value instanceof Uint8Array)
    return value ?? null;
  if (value instanceof Decimal) return decimalOf(value.toString());
  if (Array.isArray(value)) return value.map((item) => fromData(item, schema?.valueSchema));
  if (schema?.fields) {
    const struct = value as Record<string, unknown>;
    return new Map(schema.fields.map((field) => [field.name, fromData(fieldOf(struct, field.name), field.schema)]));
  }
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  if (entries.some(([name]) => typeof name === "object"))
    throw new DataError("a map has keys that cannot be the names of fields; use strings or numbers");
  return new Map(entries.map(([name, item]) => [String(name), fromData(item, schema?.valueSchema)]));
}

/**
 * Returns the document that `value` is, or holds as JSON or BSON. Throws a DataError that names it as `what` otherwise.
 */
export function documentOf(value: unknown, what: string): Doc {
  if (value instanceof Uint8Array) {
    const decoded = BSON.deserialize(value, { promoteValues: false, bsonRegExp: true });
    return documentOf(BSON.EJSON.stringify(decoded, { relaxed: false }), what);
  }
  const document = typeof value === "string" ? fromJson(value) : value;
  if (document instanceof Map) return document;
  throw new DataError(`${what} is not a document; send a struct, a map or a JSON object`);
}
