// Reads JSON as values of ksqlDB's types. Numbers keep all their digits, because no tree is built on the way.
import { Decimal } from "@blumfeld/core/java";
import {
  isIntegerText,
  isJsonArray,
  type Json,
  JsonCursor,
  JsonNumber,
  readJson,
  writeJson,
} from "@blumfeld/core/json";
import type { MapValue, Value } from "../../values/value.ts";
import { ownText } from "../kernels.ts";
import { choiceReader, isChoiceStruct, type Read, structReader } from "./json-structs.ts";
import { checkedInRange, parseScaled, rangeOf, scalarReader } from "./scalar-text.ts";
import { throwMismatch, unlikeKsqldb } from "./type-mismatch.ts";
import type { SqlType } from "./types.ts";

const quote = 0x22;
const openBracket = 0x5b;
const openBrace = 0x7b;
const minus = 0x2d;
const point = 0x2e;
const digitZero = 0x30;
const digitNine = 0x39;
const letterF = 0x66;
const letterT = 0x74;
/**
 * A substring keeps the whole text of its record in memory. Strings are therefore copied (`ownText`) from records that
 * are longer than this. For shorter ones, copying costs more than it saves.
 */
const sharedLengthMax = 512;
const isNumberStart = (code: number): boolean => code === minus || (code >= digitZero && code <= digitNine);

/** Returns the function that reads a JSON text. It throws a JsonProblem or a TypeMismatch. */
export function jsonTextReader(type: SqlType): (text: string) => Value {
  const read = readerOf(type);
  const cursor = new JsonCursor();
  const end = (): void => cursor.end();
  return (text) => {
    cursor.load(text);
    const value = read(cursor);
    unlikeKsqldb(end);
    return value;
  };
}

/**
 * Returns the function that reads the value at the cursor as this type. `other` handles a value of another kind: it
 * accepts only null.
 */
function readerOf(type: SqlType): Read {
  const other: Read = (cursor) => (cursor.takeNull() ? null : throwMismatch(cursor.raw(), type));
  switch (type.kind) {
    case "VARCHAR":
      return (cursor) => {
        if (cursor.peek() === quote)
          return cursor.text.length > sharedLengthMax ? ownText(cursor.string()) : cursor.string();
        return cursor.takeNull() ? null : ownText(asText(readJson(cursor) as Json));
      };
    case "BOOLEAN":
      return (cursor) => {
        const first = cursor.peek();
        if (first !== letterT && first !== letterF) return other(cursor);
        cursor.skip();
        return first === letterT;
      };
    case "ARRAY":
      return arrayReader(readerOf(type.element), other);
    case "MAP":
      return mapReader(type.value, other);
    case "ROW": {
      const { fields } = type;
      const readers = fields.map((field) => readerOf(field.type));
      const read = structReader(fields, readers, other);
      return isChoiceStruct(fields) ? choiceReader(fields, readers, read) : read;
    }
    case "VARBINARY": {
      const parse = scalarReader(type);
      return (cursor) => (cursor.peek() === quote ? parse(cursor.string()) : other(cursor));
    }
    default:
      return numberReader(type, other);
  }
}

/** Converts any JSON value to a STRING. An array is written like `[1, a]`, and an object as JSON. */
function asText(json: Json): string {
  if (typeof json === "string") return json;
  if (isJsonArray(json)) return `[${json.map(asText).join(", ")}]`;
  if (json instanceof JsonNumber && !isIntegerText(json.text)) return Decimal.parse(json.text).toJavaString();
  return writeJson(json);
}

/** A double holds every integer with this many digits, and its powers of ten, exactly. */
const shortDigitsMax = 15;
const powersOfTen = Array.from({ length: shortDigitsMax + 1 }, (_, exponent) => Number(`1e${exponent}`));

/**
 * Returns the number that the cursor has just passed, times 10^`scale`, without making a substring of it. Returns NaN
 * if it has an exponent or many digits, and the caller then parses its text.
 */
function shortNumber({ at: end, text }: JsonCursor, start: number, scale: number): number {
  if (end - start > shortDigitsMax || scale > shortDigitsMax) return Number.NaN;
  const isNegative = text.charCodeAt(start) === minus;
  let digits = 0;
  let power = scale;
  for (let at = isNegative ? start + 1 : start; at < end; at++) {
    const code = text.charCodeAt(at);
    // In a valid number, only the `e` or `E` of an exponent comes after the digits in ASCII.
    if (code > digitNine) return Number.NaN;
    // Each digit after the point lowers the power of ten by one.
    if (code === point) power -= end - at - 1;
    else digits = digits * 10 + code - digitZero;
  }
  const magnitude = power < 0 ? digits / powersOfTen[-power]! : digits * powersOfTen[power]!;
  return isNegative ? -magnitude : magnitude;
}

/**
 * Returns the reader for a number, a date or a time. It also accepts a number in a string, and cuts the fraction off an
 * integer. `other` handles any other JSON value: it accepts null, and throws for the rest. The common short numbers are
 * computed straight from the characters (`shortNumber`, `smallInteger`), which give NaN if the text has to be parsed.
 */
function numberReader(type: SqlType, other: Read): Read {
  const parse = scalarReader(type);
  const readStringOrOther: Read = (cursor) => (cursor.peek() === quote ? parse(cursor.string()) : other(cursor));
  if (type.kind === "DECIMAL") {
    const limit = 10 ** Math.min(type.precision, shortDigitsMax);
    return (cursor) => {
      if (!isNumberStart(cursor.peek())) return readStringOrOther(cursor);
      const start = cursor.skip();
      const value = shortNumber(cursor, start, type.scale);
      // A DECIMAL is held as its unscaled integer. Adding 0 turns -0 into 0.
      return Number.isInteger(value) && Math.abs(value) < limit
        ? value + 0
        : parse(cursor.text.slice(start, cursor.at));
    };
  }
  if (type.kind === "DOUBLE")
    return (cursor) => {
      if (!isNumberStart(cursor.peek())) return readStringOrOther(cursor);
      const start = cursor.skip();
      const short = shortNumber(cursor, start, 0);
      const number = Number.isNaN(short) ? Number(cursor.text.slice(start, cursor.at)) : short;
      return Number.isFinite(number)
        ? number
        : throwMismatch(cursor.text.slice(start, cursor.at), type, "it is too large");
    };
  const [min, max] = rangeOf(type).map(Number) as [number, number];
  return (cursor) => {
    const small = cursor.smallInteger();
    if (small >= min && small <= max) return small;
    if (!Number.isNaN(small)) return checkedInRange(small, type);
    return isNumberStart(cursor.peek())
      ? checkedInRange(parseScaled(cursor.raw(), 0, type).value, type)
      : readStringOrOther(cursor);
  };
}

/** Returns the reader of a JSON array. `other` reads any other JSON value: it accepts null, and throws for the rest. */
function arrayReader(read: Read, other: Read): Read {
  return (cursor) => {
    if (cursor.peek() !== openBracket) return other(cursor);
    const items: Value[] = [];
    for (let hasNext = cursor.firstItem(); hasNext; hasNext = cursor.nextItem()) items.push(read(cursor));
    return items;
  };
}

/**
 * Returns the reader of a JSON object as a MAP. `other` reads any other JSON value: it accepts null, and throws for the
 * rest.
 */
function mapReader(valueType: SqlType, other: Read): Read {
  const read = readerOf(valueType);
  return (cursor): MapValue | Value => {
    if (cursor.peek() !== openBrace) return other(cursor);
    const members = new Map<string, Value>();
    for (let hasNext = cursor.firstMember(); hasNext; hasNext = cursor.nextMember())
      members.set(ownText(cursor.key()), read(cursor));
    return { keys: [...members.keys()], values: [...members.values()] };
  };
}
