// Holds rows as bytes outside of the heap. There a row takes about a quarter of the memory that it takes as objects, and no time of the garbage collector. Rows
// can only be added. The bytes never leave the process, so their format may change.
//
// A row is one byte that counts how often it was read, then its header and its columns. Each of these values is a byte from `tags` and the value's own bytes.
import { shortAsciiText } from "@blumfeld/core/columns";
import type { Row } from "../base/row.ts";

/** Where a packed row is: the number of its page times `pageBytes`, plus its position in the page. */
export type Place = number;

export const noPlace: Place = -1;

/** A row, with the numbers that were packed together with it. */
export interface UnpackedRow {
  /** The place of the row that was packed before this one with the same join key; `noPlace` if there is none. */
  readonly previous: Place;
  readonly id: number;
  readonly matches: number;
  readonly row: Row;
}

const pageBytes = 64 * 1024;
/** A row is not divided between pages. Larger rows than this are not packed, because they would leave much of a page empty. */
const rowBytesMax = pageBytes / 8;
const numberBytesMax = 9;
/** The count of reads, and four numbers: `previous`, `id`, `matches` and the number of columns. */
const headerBytesMax = 1 + 4 * numberBytesMax;
/** The tag of a text, and its length in bytes. */
const textHeaderBytes = 3;

const tags = { null: 0, false: 1, true: 2, int8: 3, int32: 4, float64: 5, latin1: 6, utf16: 7, bigint: 8 } as const;

interface Page {
  readonly bytes: Buffer;
  readonly view: DataView;
}

/** An upper bound for the bytes of a packed row. Infinity if the row has a value that is an object, such as an ARRAY. */
function bytesMaxOf(row: Row): number {
  let bytes = headerBytesMax;
  for (let at = 0; at < row.length; at++) {
    const value = row[at];
    if (typeof value === "number" || typeof value === "boolean" || value === null) bytes += numberBytesMax;
    else if (typeof value === "string") bytes += textHeaderBytes + 2 * value.length;
    else if (typeof value === "bigint") bytes += textHeaderBytes + value.toString().length;
    else return Number.POSITIVE_INFINITY;
  }
  return bytes;
}

/** Whether `PackedRows` takes this row: it must be short, and none of its values may be an object. */
export function canPack(row: Row): boolean {
  return bytesMaxOf(row) <= rowBytesMax;
}

export class PackedRows {
  readonly #pages: Page[] = [];
  /** The position after the last row of the last page. */
  #end = pageBytes;
  /** The position of the next value that `#read` returns. */
  #at = 0;

  get bytes(): number {
    return this.#pages.length * pageBytes;
  }

  /** Adds a row for which `canPack` is true, and returns its place. */
  add({ id, matches, previous, row }: UnpackedRow): Place {
    if (this.#end + rowBytesMax > pageBytes && this.#end + bytesMaxOf(row) > pageBytes) {
      const buffer = new ArrayBuffer(pageBytes);
      this.#pages.push({ bytes: Buffer.from(buffer), view: new DataView(buffer) });
      this.#end = 0;
    }
    const last = this.#pages.length - 1;
    const page = this.#pages[last]!;
    const start = this.#end;
    let at = writeNumber(page, start + 1, previous);
    at = writeNumber(page, at, id);
    at = writeNumber(page, at, matches);
    at = writeNumber(page, at, row.length);
    for (let column = 0; column < row.length; column++) at = write(page, at, row[column]);
    this.#end = at;
    return last * pageBytes + start;
  }

  get(place: Place): UnpackedRow {
    const page = this.#pageOf(place);
    this.#at = (place % pageBytes) + 1;
    const previous = this.#read(page) as Place;
    const id = this.#read(page) as number;
    const matches = this.#read(page) as number;
    const row = new Array<unknown>(this.#read(page) as number);
    for (let column = 0; column < row.length; column++) row[column] = this.#read(page);
    return { previous, id, matches, row };
  }

  /** Adds one to the row's count of reads, and returns the new count. It must not exceed 255. */
  countRead(place: Place): number {
    return ++this.#pageOf(place).bytes[place % pageBytes]!;
  }

  #pageOf(place: Place): Page {
    return this.#pages[Math.floor(place / pageBytes)]!;
  }

  #read({ bytes, view }: Page): unknown {
    const tag = bytes[this.#at++]!;
    const at = this.#at;
    switch (tag) {
      case tags.null:
        return null;
      case tags.false:
        return false;
      case tags.true:
        return true;
      case tags.int8:
        this.#at += 1;
        return view.getInt8(at);
      case tags.int32:
        this.#at += 4;
        return view.getInt32(at, true);
      case tags.float64:
        this.#at += 8;
        return view.getFloat64(at, true);
    }
    this.#at += 2 + view.getUint16(at, true);
    if (tag === tags.utf16) return bytes.toString("utf16le", at + 2, this.#at);
    const text = shortAsciiText(bytes, at + 2, this.#at) ?? bytes.toString("latin1", at + 2, this.#at);
    return tag === tags.bigint ? BigInt(text) : text;
  }
}

/** Writes a value at a position of the page, and returns the position after it. So do `writeNumber` and `writeText`. */
function write(page: Page, at: number, value: unknown): number {
  if (typeof value === "number") return writeNumber(page, at, value);
  if (typeof value === "string") return writeText(page, at, value, tags.latin1);
  if (typeof value === "bigint") return writeText(page, at, value.toString(), tags.bigint);
  page.bytes[at] = value === null ? tags.null : value ? tags.true : tags.false;
  return at + 1;
}

function writeNumber({ bytes, view }: Page, at: number, value: number): number {
  if (value !== (value | 0) || Object.is(value, -0)) {
    bytes[at] = tags.float64;
    view.setFloat64(at + 1, value, true);
    return at + 9;
  }
  if (value >= -0x80 && value < 0x80) {
    bytes[at] = tags.int8;
    view.setInt8(at + 1, value);
    return at + 2;
  }
  bytes[at] = tags.int32;
  view.setInt32(at + 1, value, true);
  return at + 5;
}

/** A longer text is copied faster by a call into Node.js than by a loop. */
const loopLengthMax = 24;

/** Returns false if a character does not fit into a byte. What was written then has no meaning. */
function writesLatin1(bytes: Buffer, start: number, text: string): boolean {
  if (text.length > loopLengthMax) {
    bytes.write(text, start, "latin1");
    // V8 answers this at once for a string that it holds in Latin-1.
    return !/[\u0100-\uffff]/.test(text);
  }
  let bits = 0;
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    bits |= code;
    bytes[start + index] = code;
  }
  return bits <= 0xff;
}

/** `tag` is used if each character fits into a byte. Otherwise the text is written as UTF-16, which also keeps half of a surrogate pair. */
function writeText({ bytes, view }: Page, at: number, text: string, tag: number): number {
  const start = at + textHeaderBytes;
  const isWide = !writesLatin1(bytes, start, text);
  const length = isWide ? bytes.write(text, start, "utf16le") : text.length;
  bytes[at] = isWide ? tags.utf16 : tag;
  view.setUint16(at + 1, length, true);
  return start + length;
}
