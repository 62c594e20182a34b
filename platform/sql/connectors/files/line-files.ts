// Reads files that have a record on each line.
import { isUtf8 } from "node:buffer";
import { SqlError } from "../../errors.ts";
import type { RowReader, RowTaker } from "../../formats/format.ts";
import type { ReadFile } from "./file-source.ts";
import { type FoundLine, type LineStyle, splitLines } from "./split-lines.ts";
import { textBytes } from "./text-bytes.ts";

/** A line that is longer than this is refused, because it must fit into memory. */
const lineBytesMax = 64 * 2 ** 20;

export interface LineFormat {
  readonly style: LineStyle;
  /** Whether the lines may be any bytes. Otherwise they are text in UTF-8. */
  readonly isBinary: boolean;
  /** Whether bytes that are not UTF-8 are left to the format, which counts them. Otherwise they are an error. */
  readonly toleratesBytes: boolean;
  /** Whether the line holds no record, such as an empty one. */
  isSkipped(line: Buffer): boolean;
  /** Makes the reader of a file from its first record. With `isHeader`, that record is no row. */
  open(first: Buffer, file: string): { readonly reader: RowReader; readonly isHeader: boolean };
  /** A likely cause for a line that cannot be read, and what to do about it. */
  advice(line: string, isFirst: boolean, reason: string): string | null;
}

interface Chunk {
  readonly lines: readonly FoundLine[];
  /** The byte after the last line. */
  readonly end: number;
  readonly isUtf8: boolean;
}

/** Files that were joined have byte order marks in the middle too. */
const withoutMark = (line: Buffer): Buffer =>
  line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf ? line.subarray(3) : line;

async function* chunksOf(file: string, start: number, { isBinary, style }: LineFormat): AsyncGenerator<Chunk> {
  let position = start;
  let waiting: Buffer[] = [];
  let size = 0;
  let restSize = 0;
  const split = (isLast: boolean): Chunk => {
    const bytes = Buffer.concat(waiting);
    const from = position === 0 ? bytes.length - withoutMark(bytes).length : 0;
    const lines = splitLines(bytes, from, style, isLast);
    const taken = lines.at(-1)?.end ?? 0;
    position += taken;
    waiting = [bytes.subarray(taken)];
    size = restSize = bytes.length - taken;
    if (size > lineBytesMax)
      throw new Error(
        `the line at byte ${position} has more than ${lineBytesMax / 2 ** 20} MiB, or a quote that is never closed`,
      );
    return { lines, end: position, isUtf8: isUtf8(bytes.subarray(0, taken)) };
  };
  try {
    for await (const bytes of textBytes(file, start, isBinary)) {
      waiting.push(bytes);
      size += bytes.length;
      // A long line is searched again only when twice as much of it is there, which keeps the work linear.
      if (size >= Math.min(2 * restSize, lineBytesMax)) yield split(false);
    }
    yield split(true);
  } catch (error) {
    throw new SqlError("run", `${file}: ${(error as Error).message}`, null, { cause: error });
  }
}

export function lineReading(format: LineFormat): ReadFile {
  const recordOf = ({ bytes }: FoundLine): Buffer | null => {
    const record = format.style === "raw" ? bytes : withoutMark(bytes);
    return format.isSkipped(record) ? null : record;
  };
  /** After a restart, the first record may be before `start`. */
  async function readerBefore(file: string, start: number): Promise<RowReader | null> {
    let position = 0;
    for await (const { end, lines } of chunksOf(file, 0, format)) {
      const first = lines.find((line) => recordOf(line) !== null);
      if (first !== undefined) return position + first.end > start ? null : format.open(recordOf(first)!, file).reader;
      position = end;
    }
    return null;
  }
  return async function* (file, start) {
    let reader = start === 0 ? null : await readerBefore(file, start);
    let number = 1;
    const readLine = (record: Buffer, isChecked: boolean, take: RowTaker): void => {
      const isFirst = reader === null;
      try {
        if (!isChecked) checkText(record, isFirst);
        if (reader === null) {
          const opened = format.open(record, file);
          reader = opened.reader;
          if (opened.isHeader) return;
        }
        reader.read(record, take);
      } catch (error) {
        const place = `${file}, line ${number}${start === 0 ? "" : ` after byte ${start}`}`;
        const advice =
          error instanceof NotUtf8 ? null : format.advice(record.toString(), isFirst, (error as Error).message);
        throw new SqlError(
          "run",
          `${place}: ${(error as Error).message}${advice === null ? "" : `. ${advice}`}`,
          null,
          { cause: error },
        );
      }
    };
    for await (const chunk of chunksOf(file, start, format)) {
      if (chunk.lines.length === 0) continue;
      const isLenient = format.isBinary || format.toleratesBytes;
      const rows = (take: RowTaker): void => {
        for (const line of chunk.lines) {
          const record = recordOf(line);
          if (record !== null) readLine(record, isLenient || (chunk.isUtf8 && reader !== null), take);
          number += line.count;
        }
      };
      yield { end: chunk.end, rows };
    }
  };
}

class NotUtf8 extends Error {}

function checkText(line: Buffer, isFirst: boolean): void {
  if (isFirst && /^(?:[^\0]\0){2}|^(?:\0[^\0]){2}/.test(line.toString("latin1", 0, 4)))
    throw new NotUtf8("the file seems to be UTF-16 without a byte order mark. Save it as UTF-8");
  if (isUtf8(line)) return;
  const text = line.toString();
  const at = text.indexOf("\ufffd");
  const byte = line[Buffer.byteLength(text.slice(0, at))]!.toString(16);
  const before = JSON.stringify(text.slice(Math.max(0, at - 30), at));
  throw new NotUtf8(
    `the byte 0x${byte} after ${before} is not UTF-8. Save the file as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8`,
  );
}
