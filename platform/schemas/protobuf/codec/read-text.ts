// Reads strings. Short ones are created from their character codes, which is three times as fast as a call into Node.js.
import { ValueError } from "../../schema.ts";
import { mayGenerateCode } from "./code.ts";

const shortLengthMax = 24;
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Reads a string of one certain length: each length has a function of its own. Returns undefined if the string has characters that are not ASCII. */
type ReadShort = (buffer: Buffer, start: number) => string | undefined;

/** For each length of a string, the function that reads strings of this length, byte by byte and without a loop. Empty where code cannot be generated. */
const shortReaders: readonly ReadShort[] = mayGenerateCode()
  ? Array.from({ length: shortLengthMax + 1 }, (_, length) => makeReader(length))
  : [];

function makeReader(length: number): ReadShort {
  if (length === 0) return () => "";
  const codes = Array.from({ length }, (_, index) => `c${index}`);
  const reads = codes.map((code, index) => `${code} = b[s + ${index}]`).join(", ");
  const body = `return function (b, s) { const ${reads}; return (${codes.join(" | ")}) > 127 ? undefined : make(${codes.join(", ")}); };`;
  return new Function("make", body)(String.fromCharCode) as ReadShort;
}

/** Reads a string. Bytes that are not valid UTF-8 become U+FFFD. */
export function readString(buffer: Buffer, start: number, end: number): string {
  return shortReaders[end - start]?.(buffer, start) ?? buffer.toString(undefined, start, end);
}

/** Reads a string. Throws a `ValueError` if the bytes are not valid UTF-8. */
export function readText(buffer: Buffer, start: number, end: number): string {
  const short = shortReaders[end - start]?.(buffer, start);
  if (short !== undefined) return short;
  const text = buffer.toString(undefined, start, end);
  if (text.includes("\ufffd")) {
    try {
      decoder.decode(buffer.subarray(start, end));
    } catch {
      throw new ValueError("A string is not valid UTF-8.");
    }
  }
  return text;
}
