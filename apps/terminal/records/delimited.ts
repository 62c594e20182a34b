// Splits a stream of bytes at a delimiter. The bytes after the last delimiter are a piece too, unless there are none. Throws if a piece exceeds a maximum size,
// instead of collecting it in memory.
import { mebibyte } from "@blumfeld/core/base";
import { InputFailure } from "./input-failure.ts";

const pieceBytesMax = 64 * mebibyte;

/** Yields the pieces between the delimiters. `keepReturn`: keep the carriage return before a line end. */
export async function* splitBytes(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  delimiter: Buffer,
  options: { readonly keepReturn?: boolean; readonly file?: string | undefined } = {},
): AsyncGenerator<Buffer> {
  let rest: Buffer[] = [];
  let restBytes = 0;
  let count = 0;
  const isLine = options.keepReturn !== true && delimiter.length === 1 && delimiter[0] === 0x0a;
  for await (const chunk of source) {
    let bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    // A delimiter of several bytes may be split between two chunks, so search in both together.
    if (restBytes > 0 && delimiter.length > 1) {
      bytes = Buffer.concat([...rest, bytes]);
      rest = [];
      restBytes = 0;
    }
    let from = 0;
    for (let at = bytes.indexOf(delimiter); at >= 0; at = bytes.indexOf(delimiter, from)) {
      const piece = bytes.subarray(from, at);
      count++;
      yield withoutReturn(restBytes > 0 ? Buffer.concat([...rest, piece]) : piece, isLine);
      rest = [];
      restBytes = 0;
      from = at + delimiter.length;
    }
    if (from === bytes.length) continue;
    rest.push(bytes.subarray(from));
    restBytes += bytes.length - from;
    if (restBytes > pieceBytesMax) {
      throw new InputFailure(
        { file: options.file, line: count + 1, isLine },
        `a record of more than ${pieceBytesMax} bytes without a delimiter`,
        "name the delimiter with --delimiter, or send the file as one record with --input whole",
      );
    }
  }
  if (restBytes > 0) yield withoutReturn(Buffer.concat(rest), isLine);
}

/** Removes the carriage return of a Windows line end. */
function withoutReturn(piece: Buffer, isLine: boolean): Buffer {
  return isLine && piece.length > 0 && piece[piece.length - 1] === 0x0d ? piece.subarray(0, -1) : piece;
}

/** Replaces `\n`, `\t`, `\0`, `\x1f` and `\\` in a delimiter or format that a user typed. */
export function readEscapes(text: string): string {
  return text.replace(/\\(x[0-9a-fA-F]{2}|.)/g, (whole, code: string) => {
    if (code.startsWith("x") && code.length === 3) return String.fromCharCode(Number.parseInt(code.slice(1), 16));
    const named: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", "0": "\0", "\\": "\\" };
    return named[code] ?? whole;
  });
}
