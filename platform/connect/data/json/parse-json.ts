// Parses JSON without losing digits. JSON.parse reads 9007199254740993 as 9007199254740992, and 3.0 as 3. Where that cannot happen, JSON.parse is used, because
// it is many times faster.
import { Decimal } from "@blumfeld/core/java";
import { isIntegerText, JsonCursor, JsonProblem, readJson } from "@blumfeld/core/json";
import { DataError } from "../data-error.ts";

/** A parsed value. A number has JavaScript's type number if JSON.parse reads it exactly. Otherwise it is a bigint if it is whole, and a Decimal if not. */
export type Json =
  null | boolean | string | number | bigint | Decimal | readonly Json[] | { readonly [name: string]: Json };

const rules = { allowsLeadingZeros: true };
const shape = { number: exactNumber, hasPlainObjects: true };

function exactNumber(text: string): bigint | Decimal {
  try {
    return isIntegerText(text) ? BigInt(text) : Decimal.parse(text);
  } catch (error) {
    throw new DataError(`the JSON has a number that cannot be read: ${(error as Error).message}`);
  }
}

/** Producers written in C often send the zero byte that ends a string. */
const onlyPadding = /^[\s\0]*$/;

/**
 * Parses the first value of a text. Integers are bigints, others Decimals. Throws a DataError with the position if there
 * is no value, or if something other than white space follows a number, as in 2024-02-29. Text after any other value is
 * refused if `isStrict`, and is otherwise ignored, as in Java's JSON library.
 */
export function parseExactly(text: string, isStrict = false): Json {
  const cursor = new JsonCursor(text, rules);
  try {
    const value = readJson(cursor, shape) as Json;
    const isNumber = typeof value === "bigint" || value instanceof Decimal;
    if (isNumber && !/[ \t\r\n]/.test(text[cursor.at] ?? " ")) cursor.end();
    if (isStrict && !onlyPadding.test(text.slice(cursor.at))) cursor.end();
    return value;
  } catch (error) {
    throw error instanceof JsonProblem ? new DataError(`invalid JSON: ${error.message}`) : error;
  }
}

/** Returns the position at which the valid JSON value that begins at `start` ends. */
export function endOfJson(text: string, start: number): number {
  const cursor = new JsonCursor(text, { ...rules, depthMax: Number.POSITIVE_INFINITY });
  cursor.at = start;
  cursor.skip();
  return cursor.at;
}

/**
 * Matches a number that JSON.parse does not read exactly, or that it reads as an integer although it is written with a
 * fraction or an exponent. The last alternative is for long numbers close to an integer, such as 99999999999999.9999.
 */
const inexact = /[:,[]\s*-?(?:\d{16}|\d+(?:[eE]|\.(?:\d{15}|\d*0(?!\d)|\d+[eE]|[09]\d*(?<=[\d.]{17}))))/;

/** Matches a long number whose fraction begins with 0 or 9, and captures all of it. */
const nearInteger = /\.[09]\d*(?<=[\d.]{17})(?<=(\d+\.\d+))/g;

/** Whether the text may have a fraction that JSON.parse rounds to an integer, such as 0.99999999999999999999. */
export function mayRoundToInteger(text: string): boolean {
  nearInteger.lastIndex = 0;
  for (let match = nearInteger.exec(text); match !== null; match = nearInteger.exec(text))
    if (Number.isInteger(Number(match[1]))) return true;
  return false;
}

/**
 * Parses JSON text. Safe integers and short fractions become values of type number. For all others the result of `parseExactly` is used, which keeps every
 * digit.
 */
export function parseJson(text: string, isStrict = false): Json {
  const first = text.charCodeAt(0);
  const isNested = first === 0x7b || first === 0x5b;
  return isNested && !inexact.test(text) ? parseLoosely(text, isStrict) : parseExactly(text, isStrict);
}

/**
 * Parses with JSON.parse, which rounds numbers of more than 15 digits. Only for callers that look for such numbers themselves, and use `parseExactly` if there
 * are any.
 */
export function parseLoosely(text: string, isStrict = false): Json {
  try {
    return JSON.parse(text) as Json;
  } catch {
    // JSON.parse also fails if more text follows the value. The exact parser decides about that, and its errors say where the problem is.
    return parseExactly(text, isStrict);
  }
}
