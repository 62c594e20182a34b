// Parses JSON without losing digits. JSON.parse reads 9007199254740993 as 9007199254740992, and 3.0 as 3. Where that cannot happen, JSON.parse is used, because
// it is many times faster.

import { Decimal } from "@blumfeld/core/java";
import { DataError } from "../data-error.ts";
import { setField } from "../fields.ts";

/** A parsed value. A number has JavaScript's type number if JSON.parse reads it exactly. Otherwise it is a bigint if it is whole, and a Decimal if not. */
export type Json =
  | null
  | boolean
  | string
  | number
  | bigint
  | Decimal
  | readonly Json[]
  | { readonly [name: string]: Json };

/** Arrays and objects that are nested more deeply than this are refused, as in Java's JSON library. */
export const jsonDepthMax = 1000;
const numberCharactersMax = 1000;

/**
 * Parses the first value of a text and ignores what follows, as Java's JSON library does. Integers are bigints, others Decimals. Throws a DataError with
 * the position if there is no value, or if something other than white space follows a number, as in 2024-02-29.
 */
export function parseExactly(text: string): Json {
  const parser = new Parser(text);
  const value = parser.value(0);
  const isNumber = typeof value === "bigint" || value instanceof Decimal;
  if (isNumber && !/[ \t\r\n]/.test(text[parser.at] ?? " ")) parser.refuse();
  return value;
}

/** Returns the position at which the JSON value that begins at `start` ends. */
export function endOfJson(text: string, start: number): number {
  const parser = new Parser(text, start);
  parser.value(0);
  return parser.at;
}

const number = /-?\d+(\.\d+)?([eE][+-]?\d+)?/y;
const spaces = /[ \t\r\n]*/y;

class Parser {
  readonly #text: string;
  at: number;

  constructor(text: string, start = 0) {
    this.#text = text;
    this.at = start;
  }

  value(depth: number): Json {
    if (depth > jsonDepthMax) throw new DataError(`the JSON is nested in more than ${jsonDepthMax} levels`);
    switch (this.#next()) {
      case "{":
        return this.#object(depth);
      case "[":
        return this.#array(depth);
      case '"':
        return this.#string();
      case "t":
        return this.#word("true", true);
      case "f":
        return this.#word("false", false);
      case "n":
        return this.#word("null", null);
      default:
        return this.#number();
    }
  }

  /** Skips white space. Returns the next character, but does not move past it. Empty at the end of the text. */
  #next(): string {
    spaces.lastIndex = this.at;
    spaces.test(this.#text);
    this.at = spaces.lastIndex;
    return this.#text[this.at] ?? "";
  }

  #object(depth: number): Json {
    const fields: Record<string, Json> = {};
    this.at++;
    if (this.#isPast("}")) return fields;
    do {
      if (this.#next() !== '"') this.refuse();
      const name = this.#string();
      if (!this.#isPast(":")) this.refuse();
      setField(fields, name, this.value(depth + 1));
    } while (this.#isPast(","));
    if (!this.#isPast("}")) this.refuse();
    return fields;
  }

  #array(depth: number): Json {
    const items: Json[] = [];
    this.at++;
    if (this.#isPast("]")) return items;
    do items.push(this.value(depth + 1));
    while (this.#isPast(","));
    if (!this.#isPast("]")) this.refuse();
    return items;
  }

  #isPast(character: string): boolean {
    if (this.#next() !== character) return false;
    this.at++;
    return true;
  }

  #string(): string {
    const start = this.at;
    let end = this.#text.indexOf('"', start + 1);
    while (end > 0 && this.#isEscaped(end)) end = this.#text.indexOf('"', end + 1);
    if (end < 0) throw new DataError(`the JSON has a string without an end at character ${start}`);
    this.at = end + 1;
    try {
      return JSON.parse(this.#text.slice(start, this.at)) as string;
    } catch {
      throw new DataError(`the JSON has a string with a wrong character or escape at character ${start}`);
    }
  }

  /** Whether the character at this position is escaped: an odd number of backslashes stands before it. */
  #isEscaped(position: number): boolean {
    let first = position;
    while (this.#text[first - 1] === "\\") first--;
    return (position - first) % 2 === 1;
  }

  #word<Word extends boolean | null>(word: string, value: Word): Word {
    if (!this.#text.startsWith(word, this.at)) this.refuse();
    this.at += word.length;
    return value;
  }

  #number(): bigint | Decimal {
    number.lastIndex = this.at;
    const match = number.exec(this.#text);
    if (match === null) this.refuse();
    const [text, fraction, exponent] = match;
    if (text.length > numberCharactersMax)
      throw new DataError(
        `the JSON has a number of ${text.length} characters; at most ${numberCharactersMax} are read`,
      );
    this.at = number.lastIndex;
    try {
      return fraction === undefined && exponent === undefined ? BigInt(text) : Decimal.parse(text);
    } catch (error) {
      throw new DataError(`the JSON has a number that cannot be read: ${(error as Error).message}`);
    }
  }

  refuse(): never {
    const found = this.#text[this.at];
    const what = found === undefined ? "the input ends" : `${JSON.stringify(found)} is wrong`;
    throw new DataError(`invalid JSON: ${what} at character ${this.at}`);
  }
}

/** Matches a number that JSON.parse does not read exactly, or that it reads as an integer although it is written with a fraction or an exponent. */
const inexact = /[:,[\s]-?\d+(?:\d{15}|\.(?:\d{15}|\d*0(?!\d))|(?:\.\d+)?[eE])/;

/**
 * Parses JSON text. Safe integers and short fractions become values of type number. For all others the result of `parseExactly` is used, which keeps every
 * digit.
 */
export function parseJson(text: string): Json {
  const first = text.charCodeAt(0);
  const isNested = first === 0x7b || first === 0x5b;
  return isNested && !inexact.test(text) ? parseLoosely(text) : parseExactly(text);
}

/**
 * Parses with JSON.parse, which rounds numbers of more than 15 digits. Only for callers that look for such numbers themselves, and use `parseExactly` if there
 * are any.
 */
export function parseLoosely(text: string): Json {
  try {
    return JSON.parse(text) as Json;
  } catch {
    // JSON.parse also fails if more text follows the value. The exact parser ignores such text. If the value itself is wrong, the exact parser throws an error
    // that says where.
    return parseExactly(text);
  }
}
