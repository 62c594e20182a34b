// Converts Extended JSON and Connect's data to values for the driver. Documents are Maps, which keep their order.
import { Decimal, type Schema } from "@blumfeld/connect";
import { DataError, fieldOf } from "@blumfeld/connect/data";
import { isIntegerText, isJsonArray, isJsonObject, type Json, JsonNumber, parseJson } from "@blumfeld/core/json";
import { Binary, BSON, Decimal128, Double } from "mongodb";

export type Doc = Map<string, unknown>;

const typeTag =
  /^\$(oid|date|number(Int|Long|Double|Decimal)|binary|uuid|regularExpression|timestamp|m(in|ax)Key|code|symbol|undefined)$/;
const secondMembers: Readonly<Record<string, string>> = { $binary: "$type", $code: "$scope", $regex: "$options" };
const integerBits: Readonly<Record<string, number>> = { $numberInt: 32, $numberLong: 64 };

function plain(json: Json): unknown {
  if (json instanceof JsonNumber) return Number(json.text);
  if (isJsonArray(json)) return json.map(plain);
  return isJsonObject(json) ? Object.fromEntries([...json].map(([name, value]) => [name, plain(value)])) : json;
}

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

/** The driver would drop other members, wrap an integer around, and take what it cannot read for 0 or NaN. */
function fromTagged(tag: string, json: ReadonlyMap<string, Json>): unknown {
  const first = json.get(tag);
  const extra = [...json.keys()].find((name) => name !== tag && name !== secondMembers[tag]);
  if (extra !== undefined) throw new DataError(`a ${tag} has the member ${extra}; put it outside`);
  if (tag === "$binary" && typeof first === "string")
    return Binary.createFromBase64(first, Number.parseInt(String(json.get("$type") ?? 0), 16));
  const text = first instanceof JsonNumber ? first.text : String(first);
  const bits = integerBits[tag];
  if (bits !== undefined && !(/^-?\d{1,19}$/.test(text) && BigInt.asIntN(bits, BigInt(text)) === BigInt(text)))
    throw new DataError(
      `the ${tag} ${text.slice(0, 40)} is not an integer of ${bits} bits; write it as $numberDecimal`,
    );
  if (tag === "$numberDouble" && text !== "NaN" && Number(text) !== Number.parseFloat(text))
    throw new DataError(`the ${tag} ${text.slice(0, 40)} is not a number; write it as in 1.5`);
  const value =
    tag === "$date" && first instanceof JsonNumber
      ? new Date(Number(text))
      : BSON.EJSON.deserialize(tag.startsWith("$number") ? { [tag]: text } : (plain(json) as BSON.Document), {
          relaxed: false,
        });
  if (value instanceof Date && Number.isNaN(value.getTime()))
    throw new DataError("a $date is invalid; write it as in 2024-01-31T12:00:00Z");
  return value;
}

/** Besides JSON, this takes the shell's unquoted names and single quotes, and NaN and Infinity. */
export function fromJson(text: string): unknown {
  const strict = text.replace(
    /"(?:[^"\\]+|\\.)*"?|'([^'\\]*)'|[\w$.-]+(\s*:)?/g,
    (token, single?: string, colon?: string) => {
      if (single !== undefined) return JSON.stringify(single);
      if (colon !== undefined) return `"${token.slice(0, -colon.length)}":`;
      return /^(NaN|-?Infinity)$/.test(token) ? `{"$numberDouble":"${token}"}` : token;
    },
  );
  return fromTree(parseJson(strict));
}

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

export function fromData(value: unknown, schema: Schema | null | undefined): unknown {
  if (typeof value === "number") return schema?.type.startsWith("int") ? value : new Double(value);
  if (typeof value !== "object" || value === null || value instanceof Date || value instanceof Uint8Array)
    return value ?? null;
  if (value instanceof Decimal) return decimalOf(value.toString());
  if (Array.isArray(value)) return value.map((item) => fromData(item, schema?.valueSchema));
  if (schema?.fields)
    return new Map(
      schema.fields.map((field) => [
        field.name,
        fromData(fieldOf(value as Record<string, unknown>, field.name), field.schema),
      ]),
    );
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  if (entries.some(([name]) => typeof name === "object"))
    throw new DataError("a map has keys that cannot be the names of fields; use strings or numbers");
  return new Map(entries.map(([name, item]) => [String(name), fromData(item, schema?.valueSchema)]));
}

/** `value` is a document, its JSON or its BSON. `what` names it in the error. */
export function documentOf(value: unknown, what: string): Doc {
  if (value instanceof Uint8Array)
    return documentOf(
      BSON.EJSON.stringify(BSON.deserialize(value, { promoteValues: false, bsonRegExp: true }), { relaxed: false }),
      what,
    );
  const document = typeof value === "string" ? fromJson(value) : value;
  if (document instanceof Map) return document;
  throw new DataError(`${what} is not a document; send a struct, a map or a JSON object`);
}
