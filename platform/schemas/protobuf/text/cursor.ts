// Reads the tokens of a .proto file one after the other. The parsers for the parts of the file share this class: with it they look at the next token, take it,
// or refuse it.
import { SchemaError } from "../../schema.ts";
import { protobufLimits } from "../base/limits.ts";
import { type Token, Tokens } from "./tokens.ts";

export class Cursor extends Tokens {
  #parts = 0;

  constructor(text: string) {
    if (text.length > protobufLimits.textLengthMax) {
      throw new SchemaError(
        `The schema has ${text.length} characters. At most ${protobufLimits.textLengthMax} are allowed.`,
      );
    }
    super(text);
  }

  /** Counts one more name, option or range, and throws if the file has too many of them. */
  count(): void {
    if (++this.#parts > protobufLimits.partsMax) {
      this.fail(`The file has more than ${protobufLimits.partsMax} names, options and ranges.`);
    }
  }

  is(text: string): boolean {
    const { kind, text: found } = this.current;
    return found === text && (kind === "sign" || kind === "word");
  }

  /** If the next token has this text, takes it and returns true. Otherwise returns false. */
  takes(text: string): boolean {
    if (!this.is(text)) return false;
    this.next();
    return true;
  }

  expect(text: string): Token {
    if (!this.is(text)) this.fail(`Expected "${text}"${this.#found()}.`);
    return this.next();
  }

  word(what: string): string {
    if (this.current.kind !== "word") this.fail(`Expected ${what}${this.#found()}.`);
    return this.next().text;
  }

  /** Parses words with dots between them. With `mayBeFull`, there may also be a dot before the first one. */
  path(what: string, mayBeFull = false): string {
    let path = mayBeFull && this.takes(".") ? "." : "";
    path += this.word(what);
    while (this.takes(".")) path += `.${this.word("a name after the dot")}`;
    return path;
  }

  /** Parses a string. Several strings that follow each other directly are joined to one. */
  bytes(what: string): Uint8Array {
    if (this.current.kind !== "string") this.fail(`Expected ${what}${this.#found()}.`);
    const first = this.next().bytes!;
    if (this.current.kind !== "string") return first;
    const parts = [first];
    while (this.current.kind === "string") parts.push(this.next().bytes!);
    return Buffer.concat(parts);
  }

  text(what: string): string {
    const { at } = this.current;
    const text = decodeUtf8(this.bytes(what));
    return text ?? this.fail("The string is not valid UTF-8.", at);
  }

  /** Parses an integer from 0 to `max`. */
  integer(what: string, max: number): number {
    const { kind, text, at } = this.current;
    if (kind !== "integer") this.fail(`Expected ${what}${this.#found()}.`);
    const value = integerOf(text);
    if (value > BigInt(max)) this.fail(`${text} is too large for ${what}. The largest is ${max}.`, at);
    this.next();
    return Number(value);
  }

  end(): void {
    this.expect(";");
  }

  #found(): string {
    const { kind, text } = this.current;
    return kind === "end" ? " before the end of the file" : `, found ${kind === "string" ? "a string" : `"${text}"`}`;
  }
}

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Converts the text of an integer, which may be decimal, octal (with a 0 at the beginning) or hexadecimal. */
export function integerOf(text: string): bigint {
  return BigInt(/^0[0-7]+$/.test(text) ? `0o${text.slice(1)}` : text);
}
