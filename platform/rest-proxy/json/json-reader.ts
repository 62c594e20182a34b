// Reads JSON from bytes without making objects: callers walk through the members that they know and skip the rest. They keep only a value's place in the bytes,
// so a large text is never copied before it is decoded. The bytes belong to the caller.
import { isUtf8 } from "node:buffer";
import { HttpError } from "@blumfeld/service";
import { JsonProblem } from "../base/json-problem.ts";
import { restLimits } from "../base/limits.ts";

const [quote, backslash, comma, colon, minus] = [0x22, 0x5c, 0x2c, 0x3a, 0x2d];
const [openObject, closeObject, openArray, closeArray] = [0x7b, 0x7d, 0x5b, 0x5d];
const space = 0x20;
/** Strings up to this length are read byte by byte. For longer ones a native search for the end is faster. */
const shortLength = 48;

/** A value's place in the bytes. `end` is the position after it. */
export interface JsonPlace {
  readonly start: number;
  readonly end: number;
  /**
   * Whether the value contains white space outside its strings. Undefined: the value is a string, and its characters were not checked yet, so it may be invalid
   * JSON.
   */
  readonly hasSpace?: boolean;
}

/**
 * For each array or object that is still open in the value that is being skipped: whether it is an object and not an array. All readers share this list,
 * because a value is skipped in one synchronous call.
 */
const open = new Uint8Array(restLimits.jsonDepthMax);

export class JsonReader {
  readonly bytes: Buffer;
  /** The position of the next byte to read. */
  at: number;
  readonly #end: number;
  /** Where `bytes` begin in the request's body. */
  readonly #before: number;
  /** The position of the first backslash from `#backslashFrom` on; the largest safe integer if there is none. */
  #backslashAt = -1;
  #backslashFrom = 0;
  #hasSpace = false;
  #view: DataView | null = null;

  /** `before`: how many bytes of the body come before these. Errors name positions in the body. Throws a JsonProblem if the bytes are not valid UTF-8. */
  constructor(bytes: Buffer, before = 0) {
    this.bytes = bytes;
    this.#before = before;
    this.#end = bytes.length;
    // Skips a byte order mark, which some programs write in front of their files.
    this.at = bytes.length >= 3 && bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0;
    if (!isUtf8(bytes)) throw new JsonProblem("the input is not valid UTF-8", before);
  }

  /** A view of `bytes`, for reading and writing several bytes at once. */
  get view(): DataView {
    this.#view ??= new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length);
    return this.#view;
  }

  /** The next byte that is not white space; -1 at the end. */
  peek(): number {
    const { bytes } = this;
    let at = this.at;
    for (; at < this.#end; at++) {
      const byte = bytes[at]!;
      if (byte > space || (byte !== space && byte !== 0x0a && byte !== 0x0d && byte !== 0x09)) break;
    }
    if (at !== this.at) this.#hasSpace = true;
    this.at = at;
    return at < this.#end ? bytes[at]! : -1;
  }

  /** Whether nothing but white space is left. */
  isAtEnd(): boolean {
    return this.peek() < 0;
  }

  /** If the next value is `null`, skips it and returns true. Otherwise returns false. */
  takeNull(): boolean {
    if (this.peek() !== 0x6e) return false;
    this.#word("null");
    return true;
  }

  /**
   * Calls back for each member of an object. The reader is then at the member's value, which the callback has to read or skip. Throws an HttpError 400 if there
   * is another kind of value here.
   */
  members(onMember: (key: string) => void): void {
    for (let key = this.firstKey(); key !== null; key = this.nextKey()) onMember(key);
  }

  /** Enters an object, and returns the key of its first member. Null if it has none. */
  firstKey(): string | null {
    if (this.peek() !== openObject) this.#refuseKind("an object is expected");
    this.at++;
    if (this.peek() !== closeObject) return this.#key();
    this.at++;
    return null;
  }

  /** After a member's value, returns the key of the next member. Null at the end of the object. */
  nextKey(): string | null {
    const next = this.peek();
    this.at++;
    if (next === closeObject) return null;
    if (next !== comma) this.fail('"," or "}" is expected', this.at - 1);
    return this.#key();
  }

  #key(): string {
    if (this.peek() !== quote) this.fail("a key in double quotes is expected");
    const key = this.text();
    this.#take(colon, '":" is expected after a key');
    return key;
  }

  /** Calls back for each item of an array, which the callback has to read or skip. */
  items(onItem: () => void): void {
    for (let hasItem = this.firstItem(); hasItem; hasItem = this.nextItem()) onItem();
  }

  /** Enters an array, and returns whether it has an item. */
  firstItem(): boolean {
    if (this.peek() !== openArray) this.#refuseKind("an array is expected");
    this.at++;
    if (this.peek() !== closeArray) return true;
    this.at++;
    return false;
  }

  /** After an item, returns whether another one follows. */
  nextItem(): boolean {
    const next = this.peek();
    this.at++;
    if (next !== closeArray && next !== comma) this.fail('"," or "]" is expected', this.at - 1);
    return next === comma;
  }

  /** Reads a string. Throws an HttpError 400 with the message `otherwise` if there is another kind of value here. */
  text(otherwise = "a string is expected"): string {
    if (this.peek() !== quote) this.#refuseKind(otherwise);
    return this.textAt({ start: this.at, end: this.#skipString() });
  }

  /** The string at a place that `skip` or `place` has returned. */
  textAt({ end, start }: JsonPlace): string {
    const { bytes } = this;
    if (end - start <= shortLength) {
      // Keys and other short texts are read byte by byte here. There are many of them in each record.
      let text = "";
      for (let at = start + 1; at < end - 1; at++) {
        const byte = bytes[at]!;
        if (byte < space || byte > 0x7e || byte === backslash) return this.#parsed(start, end);
        text += String.fromCharCode(byte);
      }
      return text;
    }
    return this.#parsed(start, end);
  }

  /** Reads an integer that JavaScript represents exactly. Throws an HttpError 400 if there is another value here. */
  integer(): number {
    const { end, start } = this.skip();
    const text = this.bytes.toString("latin1", start, end);
    const number = Number(text);
    if (!/^-?\d+$/.test(text) || !Number.isSafeInteger(number))
      throw new HttpError(400, `${text.slice(0, 40)} is not an integer (at byte ${this.#before + start})`);
    return number;
  }

  /**
   * Skips any value and returns its place, as `skip` does, but does not check the characters of a string. Use this for strings that are checked anyway when
   * they are decoded, such as base64.
   */
  place(): JsonPlace {
    if (this.peek() !== quote) return this.skip();
    const { bytes } = this;
    const start = this.at;
    const last = bytes.indexOf(quote, start + 1);
    if (last < 0) this.fail("a string is not terminated", this.#end);
    if (this.#backslashAt < start || this.#backslashFrom > start) {
      const found = bytes.indexOf(backslash, start);
      this.#backslashFrom = start;
      this.#backslashAt = found < 0 ? Number.MAX_SAFE_INTEGER : found;
    }
    // Texts with escapes are rare here, and have to be read byte by byte.
    if (this.#backslashAt < last) return { start, end: this.#skipString(), hasSpace: false };
    this.at = last + 1;
    return { start, end: last + 1 };
  }

  /** Skips any value and checks that it is valid JSON. Returns its place. */
  skip(): JsonPlace {
    this.peek();
    const start = this.at;
    this.#hasSpace = false;
    let depth = 0;
    do {
      const next = this.peek();
      if (next === openObject || next === openArray) {
        const isObject = next === openObject;
        this.at++;
        if (this.peek() !== (isObject ? closeObject : closeArray)) {
          if (depth === restLimits.jsonDepthMax)
            this.fail(`the JSON is nested deeper than ${restLimits.jsonDepthMax} levels`);
          open[depth++] = isObject ? 1 : 0;
          if (isObject) this.#skipKey();
          continue;
        }
        this.at++;
      } else this.#skipScalar(next);
      depth = this.#closeOrContinue(depth);
    } while (depth > 0);
    return { start, end: this.at, hasSpace: this.#hasSpace };
  }

  /**
   * Returns the bytes of a valid value, without white space outside its strings. If there is no such white space, the result is a view; otherwise it is a copy.
   */
  compact(place: JsonPlace): Buffer {
    const { bytes } = this;
    if (place.hasSpace === undefined) {
      this.at = place.start;
      this.#skipString();
    }
    if (place.hasSpace !== true) return bytes.subarray(place.start, place.end);
    const result = Buffer.allocUnsafe(place.end - place.start);
    let length = 0;
    let isText = false;
    for (let at = place.start; at < place.end; at++) {
      const byte = bytes[at]!;
      if (!isText && byte <= space) continue;
      result[length++] = byte;
      if (byte === quote) isText = !isText;
      else if (byte === backslash) result[length++] = bytes[++at]!;
    }
    return result.subarray(0, length);
  }

  fail(reason: string, at = this.at): never {
    throw new JsonProblem(at >= this.#end ? "the JSON ends too early" : reason, this.#before + at);
  }

  /** Refuses a value that is not of the kind that the caller needs. Throws a JsonProblem if it is not valid JSON either. */
  #refuseKind(reason: string): never {
    const { start } = this.skip();
    throw new HttpError(400, `${reason} (at byte ${this.#before + start})`);
  }

  /**
   * Called at the end of a value. Moves to the next value in the same array or object. If there is none, closes this array or object and goes on in the one
   * around it. Returns how many arrays and objects are still open.
   */
  #closeOrContinue(from: number): number {
    let depth = from;
    while (depth > 0) {
      const isObject = open[depth - 1] === 1;
      const next = this.peek();
      this.at++;
      if (next === comma) {
        if (isObject) this.#skipKey();
        return depth;
      }
      if (next !== (isObject ? closeObject : closeArray))
        this.fail(isObject ? '"," or "}" is expected' : '"," or "]" is expected', this.at - 1);
      depth--;
    }
    return depth;
  }

  #skipKey(): void {
    if (this.peek() !== quote) this.fail("a key in double quotes is expected");
    this.#skipString();
    this.#take(colon, '":" is expected after a key');
  }

  #skipScalar(next: number): void {
    if (next === quote) this.#skipString();
    else if (next === 0x74) this.#word("true");
    else if (next === 0x66) this.#word("false");
    else if (next === 0x6e) this.#word("null");
    else this.#skipNumber(next);
  }

  /** Skips a string, whose first quote is at `at`, and checks its characters. Returns the position after it. */
  #skipString(): number {
    const { bytes } = this;
    const end = this.#end;
    const start = this.at;
    for (let at = start + 1; at < end; at++) {
      const byte = bytes[at]!;
      if (byte === quote) {
        this.at = at + 1;
        return this.at;
      }
      if (byte === backslash) at = this.#escapeEnd(at);
      else if (byte < space) this.fail("a control character in a string is not escaped", at);
    }
    this.fail("a string is not terminated", end);
  }

  /** Returns the last position of the escape that begins at `at`. */
  #escapeEnd(at: number): number {
    const sign = this.bytes[at + 1];
    if (sign === 0x75) {
      if (!/^[\da-fA-F]{4}$/.test(this.bytes.toString("latin1", at + 2, at + 6)))
        this.fail("an escape has no four hexadecimal digits", at);
      return at + 5;
    }
    if (sign === undefined || !'"\\/bfnrt'.includes(String.fromCharCode(sign)))
      this.fail("JSON has no such escape", at);
    return at + 1;
  }

  #skipNumber(first: number): void {
    const { bytes } = this;
    const start = this.at;
    if (first !== minus && !isDigit(first)) this.fail("a JSON value is expected");
    let at = first === minus ? start + 1 : start;
    const digits = (): void => {
      if (!isDigit(bytes[at])) this.fail("a digit is expected", at);
      while (isDigit(bytes[at])) at++;
    };
    if (bytes[at] === 0x30 && isDigit(bytes[at + 1])) this.fail("a number begins with 0", start);
    digits();
    if (bytes[at] === 0x2e) {
      at++;
      digits();
    }
    if (bytes[at] === 0x65 || bytes[at] === 0x45) {
      at++;
      if (bytes[at] === 0x2b || bytes[at] === minus) at++;
      digits();
    }
    this.at = at;
  }

  #word(word: string): void {
    this.peek();
    for (let index = 0; index < word.length; index++)
      if (this.bytes[this.at + index] !== word.charCodeAt(index)) this.fail("a JSON value is expected");
    this.at += word.length;
  }

  #take(sign: number, otherwise: string): void {
    if (this.peek() !== sign) this.fail(otherwise);
    this.at++;
  }

  #parsed(start: number, end: number): string {
    const text = this.bytes.toString("utf8", start + 1, end - 1);
    if (!text.includes("\\") && !hasControl(text)) return text;
    try {
      return JSON.parse(`"${text}"`) as string;
    } catch {
      return this.fail("a string has a character or an escape that JSON does not allow", start);
    }
  }
}

/** Returns the JSON in these bytes, without white space between its parts. Null if the bytes are not valid JSON. */
export function jsonIn(bytes: Buffer): Buffer | null {
  try {
    const reader = new JsonReader(bytes);
    const json = reader.compact(reader.skip());
    return reader.isAtEnd() ? json : null;
  } catch (error) {
    if (error instanceof JsonProblem) return null;
    throw error;
  }
}

const isDigit = (byte: number | undefined): boolean => byte !== undefined && byte >= 0x30 && byte <= 0x39;

// biome-ignore lint/suspicious/noControlCharactersInRegex: it looks for them, because JSON does not allow them in a text
const hasControl = (text: string): boolean => /[\u0000-\u001f]/.test(text);
