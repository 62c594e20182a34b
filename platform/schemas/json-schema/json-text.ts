// JSON that keeps what JSON.parse loses: the digits of numbers and the order of keys such as "1". It is used for schemas, and for values with integers beyond
// 2^53. Text that is nested more deeply than `depthMax` is refused.
import { jsonSchemaLimits as limits } from "./limits.ts";

export type Json = null | boolean | string | JsonNumber | readonly Json[] | JsonObject;
export type JsonObject = ReadonlyMap<string, Json>;

/** A number with the digits that it has in the text. */
export class JsonNumber {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

export const isJsonObject = (json: unknown): json is JsonObject => json instanceof Map;
export const isJsonArray = (json: unknown): json is readonly Json[] => Array.isArray(json);

/** Thrown if a text is not valid JSON or exceeds a limit. Says what is wrong, and where. */
export class JsonProblem extends Error {
  override readonly name = "JsonProblem";
  readonly line: number;
  readonly column: number;
  constructor(reason: string, line: number, column: number) {
    super(`${reason} (line ${line}, column ${column})`);
    this.line = line;
    this.column = column;
  }
}

/**
 * Parses JSON text. Throws a `JsonProblem` if it is not valid JSON or exceeds a limit. If an object has the same key twice, the last value counts. With
 * `hasUniqueKeys`, a repeated key throws a `JsonProblem` too.
 */
export function parseJson(text: string, hasUniqueKeys = false): Json {
  const reader = new JsonReader(text, hasUniqueKeys);
  const json = reader.value(0);
  reader.end();
  return json;
}

const numberForm = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const quote = 0x22;
const backslash = 0x5c;

class JsonReader {
  readonly #text: string;
  readonly #hasUniqueKeys: boolean;
  #at = 0;

  constructor(text: string, hasUniqueKeys: boolean) {
    this.#text = text;
    this.#hasUniqueKeys = hasUniqueKeys;
  }

  value(depth: number): Json {
    this.#skipSpace();
    switch (this.#text.charCodeAt(this.#at)) {
      case quote:
        return this.#string();
      case 0x7b:
        return this.#object(this.#deeper(depth));
      case 0x5b:
        return this.#array(this.#deeper(depth));
      case 0x74:
        return this.#word("true", true);
      case 0x66:
        return this.#word("false", false);
      case 0x6e:
        return this.#word("null", null);
      default:
        return this.#number();
    }
  }

  end(): void {
    this.#skipSpace();
    if (this.#at < this.#text.length) this.#fail("text follows the end of the JSON value");
  }

  #deeper(depth: number): number {
    if (depth >= limits.depthMax) this.#fail(`arrays and objects are nested deeper than ${limits.depthMax} levels`);
    this.#at++;
    return depth + 1;
  }

  #object(depth: number): JsonObject {
    const members = new Map<string, Json>();
    if (this.#takes(0x7d)) return members;
    do {
      this.#skipSpace();
      if (this.#text.charCodeAt(this.#at) !== quote) this.#fail("a key in double quotes is expected");
      const key = this.#string();
      if (this.#hasUniqueKeys && members.has(key)) this.#fail(`an object has the key "${key}" twice`);
      if (!this.#takes(0x3a)) this.#fail('":" is expected');
      members.set(key, this.value(depth));
    } while (this.#takes(0x2c));
    if (!this.#takes(0x7d)) this.#fail('"," or "}" is expected');
    return members;
  }

  #array(depth: number): readonly Json[] {
    const items: Json[] = [];
    if (this.#takes(0x5d)) return items;
    do items.push(this.value(depth));
    while (this.#takes(0x2c));
    if (!this.#takes(0x5d)) this.#fail('"," or "]" is expected');
    return items;
  }

  #string(): string {
    const text = this.#text;
    const start = this.#at;
    let end = start + 1;
    let isPlain = true;
    for (; ; end++) {
      const code = text.charCodeAt(end);
      if (code === quote) break;
      if (code === backslash) {
        isPlain = false;
        end++;
      } else if (!(code >= 0x20)) {
        this.#at = Math.min(end, text.length);
        this.#fail(end < text.length ? "a control character in a string is not escaped" : "a string has no end");
      }
    }
    this.#at = end + 1;
    if (isPlain) return text.slice(start + 1, end);
    try {
      return JSON.parse(text.slice(start, end + 1)) as string;
    } catch {
      this.#at = start;
      return this.#fail("a string holds an escape that JSON does not have");
    }
  }

  #word<Value>(word: string, value: Value): Value {
    if (!this.#text.startsWith(word, this.#at)) this.#fail("a JSON value is expected");
    this.#at += word.length;
    return value;
  }

  #number(): JsonNumber {
    numberForm.lastIndex = this.#at;
    const text = numberForm.exec(this.#text)?.[0];
    if (text === undefined)
      return this.#fail(this.#at < this.#text.length ? "a JSON value is expected" : "the input ends too early");
    if (text.length > limits.numberLengthMax)
      this.#fail(`a number has ${text.length} characters, ${limits.numberLengthMax} are allowed`);
    this.#at += text.length;
    return new JsonNumber(text);
  }

  #takes(code: number): boolean {
    this.#skipSpace();
    if (this.#text.charCodeAt(this.#at) !== code) return false;
    this.#at++;
    return true;
  }

  #skipSpace(): void {
    for (;;) {
      const code = this.#text.charCodeAt(this.#at);
      if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return;
      this.#at++;
    }
  }

  #fail(reason: string): never {
    const before = this.#text.slice(0, this.#at);
    throw new JsonProblem(reason, before.split("\n").length, this.#at - before.lastIndexOf("\n"));
  }
}

/** Writes JSON without white space. `isSorted` sorts the keys at every level. */
export function writeJson(json: Json, isSorted = false): string {
  if (typeof json === "string") return quoted(json);
  if (json instanceof JsonNumber) return json.text;
  if (isJsonArray(json)) return `[${json.map((item) => writeJson(item, isSorted)).join(",")}]`;
  if (!isJsonObject(json)) return String(json);
  const members = isSorted ? [...json].sort(([a], [b]) => (a < b ? -1 : 1)) : [...json];
  return `{${members.map(([key, member]) => `${quoted(key)}:${writeJson(member, isSorted)}`).join(",")}}`;
}

/** Writes a string in JSON as registries do: the hexadecimal digits of an escape are capital letters, where JSON.stringify writes small ones. */
function quoted(text: string): string {
  const json = JSON.stringify(text);
  if (!json.includes("\\u00")) return json;
  return json.replace(/\\(?:u00[01][\da-f]|.)/g, (sign) =>
    sign.length === 6 ? `\\u${sign.slice(2).toUpperCase()}` : sign,
  );
}
