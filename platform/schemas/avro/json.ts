// JSON as Avro's Java library reads and writes it in schemas. Unlike JSON.parse it keeps the order of keys such as "1", distinguishes 1 from 1.0, keeps
// integers of any length and skips comments before the schema ends. Text that is nested more deeply than `jsonDepthMax` is refused.
import { SchemaError } from "../schema.ts";
import { avroLimits } from "./limits.ts";

/** A JSON value. Integers have the type `bigint`, and all other numbers have the type `number`. */
export type Json = null | boolean | string | bigint | number | readonly Json[] | JsonObject;
export type JsonObject = ReadonlyMap<string, Json>;

export const isJsonObject = (value: Json | undefined): value is JsonObject => value instanceof Map;
export const isJsonArray = (value: Json | undefined): value is readonly Json[] => Array.isArray(value);

/** `onFraction` gets each number that has a fraction or an exponent, as it is written. */
export function parseJson(text: string, onFraction?: (literal: string) => void): Json {
  if (text.length > avroLimits.textLengthMax)
    throw new SchemaError(`the schema has ${text.length} characters, ${avroLimits.textLengthMax} are allowed`);
  return new JsonReader(text, onFraction).document();
}

const numberForm = /-?(?:0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?/y;

class JsonReader {
  private readonly text: string;
  private readonly onFraction: ((literal: string) => void) | undefined;
  private position = 0;
  private depth = 0;

  constructor(text: string, onFraction?: (literal: string) => void) {
    this.onFraction = onFraction;
    this.text = text;
  }

  document(): Json {
    this.skipSpace();
    if (this.position === this.text.length) throw this.error("the schema is empty");
    const value = this.value();
    // Avro's Java library allows comments inside a schema but nothing after it.
    const rest = this.text.slice(this.position, this.position + 40).trim();
    if (rest !== "" || this.text.slice(this.position).trim() !== "")
      throw this.error(`the schema ends here, but more text follows: ${JSON.stringify(rest)}`);
    return value;
  }

  private value(): Json {
    this.skipSpace();
    switch (this.text.charCodeAt(this.position)) {
      case 0x22:
        return this.string();
      case 0x7b:
        return this.object();
      case 0x5b:
        return this.array();
      case 0x6e:
        return this.word("null", null);
      case 0x74:
        return this.word("true", true);
      case 0x66:
        return this.word("false", false);
      default:
        return this.number();
    }
  }

  private word(word: string, value: null | boolean): null | boolean {
    if (!this.text.startsWith(word, this.position)) throw this.error("a JSON value is expected");
    this.position += word.length;
    return value;
  }

  private open(): void {
    if (++this.depth > avroLimits.jsonDepthMax)
      throw this.error(`the schema's JSON is nested deeper than ${avroLimits.jsonDepthMax} levels`);
    this.position++;
  }

  private close(mark: string): void {
    if (!this.takes(mark)) throw this.error(`"," or "${mark}" is expected`);
    this.depth--;
  }

  private object(): JsonObject {
    const object = new Map<string, Json>();
    this.open();
    this.skipSpace();
    if (this.text[this.position] !== "}")
      do {
        this.skipSpace();
        if (this.text[this.position] !== '"') throw this.error("a key in double quotes is expected");
        const key = this.string();
        if (!this.takes(":")) throw this.error(`":" is expected after the key ${JSON.stringify(key)}`);
        object.set(key, this.value());
      } while (this.takes(","));
    this.close("}");
    return object;
  }

  private array(): readonly Json[] {
    const array: Json[] = [];
    this.open();
    this.skipSpace();
    if (this.text[this.position] !== "]")
      do array.push(this.value());
      while (this.takes(","));
    this.close("]");
    return array;
  }

  private string(): string {
    const { text } = this;
    const start = this.position;
    let end = start + 1;
    let isPlain = true;
    for (;;) {
      const code = text.charCodeAt(end);
      if (code === 0x22) break;
      if (code === 0x5c) {
        isPlain = false;
        end++;
      } else if (!(code >= 0x20)) {
        this.position = end;
        throw this.error(
          end < text.length ? "a string holds a control character that is not escaped" : "a string has no end",
        );
      }
      end++;
    }
    this.position = end + 1;
    if (isPlain) return text.slice(start + 1, end);
    try {
      return JSON.parse(text.slice(start, end + 1)) as string;
    } catch {
      this.position = start;
      throw this.error("a string holds an escape that JSON does not have");
    }
  }

  private number(): bigint | number {
    numberForm.lastIndex = this.position;
    const found = numberForm.exec(this.text);
    if (found === null) throw this.error("a JSON value is expected");
    const [digits, fraction, exponent] = found;
    if (digits.length > avroLimits.numberLengthMax)
      throw this.error(`a number has ${digits.length} characters, ${avroLimits.numberLengthMax} are allowed`);
    this.position += digits.length;
    if (/[\w.]/.test(this.text[this.position] ?? ""))
      throw this.error("a number ends with a character that it cannot have");
    if (fraction === undefined && exponent === undefined) return BigInt(digits);
    this.onFraction?.(digits);
    return Number(digits);
  }

  private takes(mark: string): boolean {
    this.skipSpace();
    if (this.text[this.position] !== mark) return false;
    this.position++;
    return true;
  }

  private skipSpace(): void {
    const { text } = this;
    for (;;) {
      const code = text.charCodeAt(this.position);
      if (code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09) this.position++;
      else if (code === 0x2f) this.skipComment();
      else return;
    }
  }

  private skipComment(): void {
    const isLine = this.text[this.position + 1] === "/";
    if (!isLine && this.text[this.position + 1] !== "*") throw this.error("a JSON value is expected");
    const end = this.text.indexOf(isLine ? "\n" : "*/", this.position + 2);
    if (end < 0 && !isLine) throw this.error("a comment has no end");
    this.position = end < 0 ? this.text.length : end + (isLine ? 1 : 2);
  }

  private error(message: string): SchemaError {
    const before = this.text.slice(0, this.position);
    const line = before.split("\n").length;
    const column = this.position - before.lastIndexOf("\n");
    return new SchemaError(`invalid JSON: ${message} (line ${line}, column ${column})`, `${line}:${column}`);
  }
}

/** Writes JSON without white space, as Avro's Java library does. */
export function writeJson(value: Json): string {
  if (typeof value === "string") return quoted(value);
  if (typeof value === "number") return javaNumber(value);
  if (value === null || typeof value !== "object") return String(value);
  if (isJsonArray(value)) return `[${value.map(writeJson).join(",")}]`;
  return `{${[...(value as JsonObject)].map(([key, member]) => `${quoted(key)}:${writeJson(member)}`).join(",")}}`;
}

/**
 * Writes a string as Avro's Java library does. It escapes the same characters as JSON.stringify, but uses capital letters for the hexadecimal digits of an
 * escape.
 */
export function quoted(text: string): string {
  const json = JSON.stringify(text);
  return json.includes("\\u")
    ? json.replace(/\\(u00[01][\da-f]|.)/g, (found) =>
        found.length === 6 ? `\\u${found.slice(2).toUpperCase()}` : found,
      )
    : json;
}

/** Writes a number with a fraction or an exponent as Java writes a double: 1.0, 1.0E10, 1.5E-5. A number such as 1e999 is infinity and becomes a string. */
function javaNumber(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`;
  if (value === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  const size = Math.abs(value);
  if (size >= 1e-3 && size < 1e7) {
    const text = String(value);
    return text.includes(".") ? text : `${text}.0`;
  }
  const [digits, exponent] = value.toExponential().split("e") as [string, string];
  return `${digits.includes(".") ? digits : `${digits}.0`}E${Number(exponent)}`;
}
