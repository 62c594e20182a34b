// Reads all text that users pipe in or name as a file, and converts it to UTF-8 without a byte order mark. Windows editors write such a mark, PowerShell writes
// UTF-16, and old programs use other encodings. Input that is not text is refused with its line number instead of being stored garbled.
import { isUtf8 } from "node:buffer";
import { TextDecoder } from "node:util";
import { CliFailure } from "../failure.ts";
import { exitCode } from "../io.ts";
import { splitBytes } from "./delimited.ts";
import { InputFailure } from "./input-failure.ts";

/** Used in place of an encoding's name: the bytes stay unchanged, for records that are not text. */
export const binary = "binary";

export interface TextOptions {
  /**
   * The encoding's name in the WHATWG's Encoding Standard, such as `windows-1252`, or `binary`. Undefined: the encoding that the byte order mark tells, or
   * UTF-8 without such a mark.
   */
  readonly encoding?: string | undefined;
  /** The delimiter at which the input is split. Each piece between two delimiters is yielded on its own. Default: line ends. */
  readonly delimiter?: Buffer;
  /** The path of the input file. Missing for standard input. */
  readonly file?: string | undefined;
  /** What to do with carriage returns if the input has no line feed. Old programs end lines with them, but they also occur in captured progress output. */
  readonly returns?: "end lines" | "are refused";
  /** What the user should do if the bytes are in an unknown encoding. */
  readonly nextStep: string;
}

const lineEnd = Buffer.from("\n");
const carriageReturn = 0x0d;
const returnsStep = "convert them to line ends: tr '\\r' '\\n'";
/** What a decoder returns for bytes that it cannot decode. */
const unreadable = Buffer.from("\ufffd");

/** Splits the input at line breaks, or at another delimiter. Yields the pieces without the delimiter. */
export async function* readPieces(source: AsyncIterable<Uint8Array>, options: TextOptions): AsyncGenerator<Buffer> {
  const { delimiter = lineEnd, encoding, file, nextStep, returns } = options;
  const isLine = delimiter.equals(lineEnd);
  const input = new Utf8Input(source, encoding);
  let line = 0;
  for await (const piece of splitBytes(input.read(), delimiter, { file })) {
    line++;
    const problem = encoding === binary ? null : problemOf(piece, input.isDecoded);
    if (problem !== null) throw new InputFailure({ file, line, isLine }, problem, nextStep);
    if (encoding !== binary && isLine && !input.hasLineEnd && piece.includes(carriageReturn)) {
      // The input has no line feed, so it was not split into lines: this piece is the whole input.
      if (returns === "end lines") yield* splitBytes([piece], Buffer.of(carriageReturn), { file });
      else throw new InputFailure({ file, line }, "the input has carriage returns but no line ends", returnsStep);
      return;
    }
    yield piece;
  }
}

/** Returns what is wrong with the text, or null. */
function problemOf(piece: Buffer, isDecoded: boolean): string | null {
  if (!isUtf8(piece)) return `${shown(piece)} is not valid UTF-8`;
  if (piece.includes(0)) return "the input contains a zero byte, as in UTF-16 without a byte order mark";
  return isDecoded && piece.includes(unreadable) ? `${shown(piece)} is not valid in the input's encoding` : null;
}

/** The text around the first unreadable byte. Each such byte is shown as a replacement character. */
function shown(piece: Buffer): string {
  const text = piece.toString("utf8");
  const at = Math.max(0, text.indexOf("\ufffd") - 20);
  return JSON.stringify(text.slice(at, at + 40));
}

/** Converts the bytes of a text to UTF-8. Chunks may end anywhere, even within a character. */
export class Utf8Input {
  readonly #source: AsyncIterable<Uint8Array>;
  readonly #encoding: string | undefined;
  /** True if the input was in another encoding and has been converted to UTF-8. */
  isDecoded = false;
  hasLineEnd = false;

  constructor(source: AsyncIterable<Uint8Array>, encoding: string | undefined) {
    this.#source = source;
    this.#encoding = encoding;
    if (encoding !== undefined && encoding !== binary) decoderOf(encoding);
  }

  async *read(): AsyncGenerator<Uint8Array> {
    let decoder: TextDecoder | null = null;
    let isBegun = false;
    // The input's first bytes. They are collected until it is clear whether they are a byte order mark, which may be split between two chunks.
    let head: Uint8Array = Buffer.alloc(0);
    for await (const chunk of this.#source) {
      let bytes = chunk;
      if (!isBegun) {
        bytes = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
        head = bytes;
        if (bytes.length < 3 && isMarkBegun(bytes)) continue;
        isBegun = true;
        [decoder, bytes] = this.#begin(bytes);
      }
      yield this.#seen(decoder === null ? bytes : Buffer.from(decoder.decode(bytes, { stream: true })));
    }
    if (!isBegun && head.length > 0) {
      [decoder, head] = this.#begin(head);
      yield this.#seen(decoder === null ? head : Buffer.from(decoder.decode(head, { stream: true })));
    }
    if (decoder !== null) yield Buffer.from(decoder.decode());
  }

  #seen(bytes: Uint8Array): Uint8Array {
    this.hasLineEnd ||= bytes.includes(0x0a);
    return bytes;
  }

  /**
   * Returns the decoder for the input, and the first bytes without the byte order mark of UTF-8. The decoder is null if the input is UTF-8 already or its bytes
   * stay unchanged.
   */
  #begin(bytes: Uint8Array): [TextDecoder | null, Uint8Array] {
    if (this.#encoding === binary) return [null, bytes];
    const marked =
      bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : bytes[0] === 0xfe && bytes[1] === 0xff ? "utf-16be" : null;
    const encoding = marked ?? this.#encoding;
    if (encoding !== undefined && !/^utf-?8$/i.test(encoding)) {
      this.isDecoded = true;
      return [decoderOf(encoding), bytes];
    }
    const isMarked = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
    return [null, isMarked ? bytes.subarray(3) : bytes];
  }
}

function isMarkBegun(bytes: Uint8Array): boolean {
  return bytes.length === 0 || [0xef, 0xff, 0xfe].includes(bytes[0]!);
}

function decoderOf(encoding: string): TextDecoder {
  try {
    return new TextDecoder(encoding);
  } catch {
    const nextStep = "use utf-8, utf-16le, windows-1252, shift_jis …, or binary for bytes as they are";
    throw new CliFailure(`--encoding ${encoding} is not a supported encoding`, nextStep, exitCode.usage);
  }
}
