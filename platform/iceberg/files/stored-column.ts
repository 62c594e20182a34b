// A Parquet column without nesting, for one row group at a time. It finds where each row's value lies in the
// decompressed pages, and makes a JavaScript value only on demand (decision 0073).
import { codecByName } from "@blumfeld/core/compression";
import { widthOf } from "@blumfeld/file-formats/parquet-writer";
import type { ColumnMetaData, SchemaElement } from "hyparquet";
import { parquetHeader } from "hyparquet/src/column.js";
import { decompressPage } from "hyparquet/src/datapage.js";
import { readRleBitPackedHybrid } from "hyparquet/src/encoding.js";
import { TableProblem } from "../format/index.ts";

type Codec = ColumnMetaData["codec"];
type PageHeader = ReturnType<typeof parquetHeader>;

/**
 * The encodings that this class reads. BIT_PACKED is accepted because writers list it for levels that a column does not
 * have.
 */
const knownEncodings = new Set(["PLAIN", "PLAIN_DICTIONARY", "RLE_DICTIONARY", "RLE", "BIT_PACKED"]);
const lengthBytes = 4;
/**
 * Every column's buffer begins with these two bytes. Parquet packs booleans into bits, so they have no bytes of their
 * own, and a row points at position 0 for false and 1 for true.
 */
const booleanBytes = [0, 1];

const viewOf = ({ buffer, byteLength, byteOffset }: Uint8Array) => new DataView(buffer, byteOffset, byteLength);

export const hasKnownEncodings = ({ encodings }: ColumnMetaData): boolean =>
  encodings.every((encoding) => knownEncodings.has(encoding));

export class StoredColumn {
  readonly physical: SchemaElement["type"];
  readonly isText: boolean;
  /** The size of each value. With 0, it is in the four bytes before the value. */
  readonly width: number;
  /** For each row: where its value begins in `view`, or -1 for null. */
  starts = new Int32Array(0);
  #bytes = Buffer.from(booleanBytes);
  view = viewOf(this.#bytes);
  #used = 0;
  #dictionary = new Int32Array(0);
  readonly #isOptional: boolean;
  readonly #path: string;

  /** `element` is the column in the file's Parquet schema, and `path` names the file in errors. */
  constructor(element: SchemaElement, path: string) {
    const { converted_type, repetition_type, type } = element;
    this.physical = type;
    this.isText = converted_type === "UTF8";
    this.width = widthOf(element);
    this.#isOptional = repetition_type === "OPTIONAL";
    this.#path = path;
  }

  /**
   * Reuses the buffers of a column that is no longer read. Otherwise they would pile up for many files before V8 frees
   * them.
   */
  inherit(former: StoredColumn): void {
    this.starts = former.starts;
    this.#bytes = former.#bytes;
    this.view = former.view;
  }

  /**
   * Returns where the value that begins at `start` ends. Without a fixed `width`, its length is in the four bytes
   * before it.
   */
  endOf(start: number): number {
    return start + (this.width || this.view.getInt32(start - lengthBytes, true));
  }

  /**
   * The value as the Parquet library has it. Bytes are valid until the next `load`. `starts` has the position of each
   * row's value, or -1 for null. A boolean's position is its value, 0 or 1.
   */
  value(row: number): unknown {
    const start = this.starts[row]!;
    if (start < 0) return null;
    switch (this.physical) {
      case "BOOLEAN":
        return start === 1;
      case "INT32":
        return this.view.getInt32(start, true);
      case "INT64":
        return this.view.getBigInt64(start, true);
      case "FLOAT":
        return this.view.getFloat32(start, true);
      case "DOUBLE":
        return this.view.getFloat64(start, true);
      default:
        return this.isText
          ? this.#bytes.toString("utf8", start, this.endOf(start))
          : this.#bytes.subarray(start, this.endOf(start));
    }
  }

  /**
   * Decompresses the pages of this column in one row group, which `chunk` has, and finds where each row's value begins.
   */
  load(chunk: Buffer, codec: Codec, rowCount: number): void {
    if (this.starts.length < rowCount) this.starts = new Int32Array(rowCount);
    this.#used = booleanBytes.length;
    this.#dictionary = new Int32Array(0);
    const reader = { view: viewOf(chunk), offset: 0 };
    let row = 0;
    while (row < rowCount) {
      if (reader.offset >= chunk.length) throw this.#damaged(`has ${row} rows where it announces ${rowCount}`);
      const header = parquetHeader(reader);
      const page = chunk.subarray(reader.offset, reader.offset + header.compressed_page_size);
      reader.offset += header.compressed_page_size;
      if (header.dictionary_page_header !== undefined) {
        this.#dictionary = new Int32Array(header.dictionary_page_header.num_values);
        this.#findPlain(this.#append(page, codec, header.uncompressed_page_size), this.#dictionary);
        continue;
      }
      const count = (header.data_page_header_v2 ?? header.data_page_header)?.num_values ?? 0;
      if (row + count > rowCount) throw this.#damaged(`has more rows than the ${rowCount} that it announces`);
      if (count > 0) this.#loadPage(header, page, codec, this.starts.subarray(row, row + count));
      row += count;
    }
  }

  /**
   * Loads a data page of version 1 or 2, and fills `starts` for its rows. `starts` gets the position of each row's
   * value in the decompressed bytes, or -1 for null. Parquet marks nulls by definition levels, which version 1
   * compresses together with the values and version 2 stores before them.
   */
  #loadPage(header: PageHeader, page: Buffer, codec: Codec, starts: Int32Array): void {
    const { data_page_header: version1, data_page_header_v2: version2, uncompressed_page_size: size } = header;
    /** A 1 for each row that has a value. */
    const levels = new Uint8Array(this.#isOptional ? starts.length : 0);
    let valuesStart: number;
    if (version2 === undefined) {
      const offset = this.#append(page, codec, size);
      const reader = { view: this.view, offset };
      if (this.#isOptional) readRleBitPackedHybrid(reader, 1, levels);
      valuesStart = reader.offset;
    } else {
      const { definition_levels_byte_length: length, repetition_levels_byte_length: offset } = version2;
      // The page has the repetition levels, then the definition levels (`length` bytes at `offset`), and then the
      // values.
      if (this.#isOptional) readRleBitPackedHybrid({ view: viewOf(page), offset }, 1, levels, length);
      const valuesCodec = version2.is_compressed === false ? "UNCOMPRESSED" : codec;
      valuesStart = this.#append(page.subarray(offset + length), valuesCodec, size - offset - length);
    }
    // Each row that is null has the level 0, and takes one from the count.
    let valueCount = starts.length;
    if (levels.includes(0)) for (let row = 0; row < levels.length; row++) valueCount -= 1 - levels[row]!;
    if (valueCount > 0) this.#findValues((version2 ?? version1)!.encoding, valuesStart, starts.subarray(0, valueCount));
    // The page has only the values that are not null. They are spread to their rows from the end, so none is overwritten.
    for (let row = starts.length - 1; row >= valueCount; row--) {
      if (levels[row] === 0) starts[row] = -1;
      else {
        valueCount--;
        starts[row] = starts[valueCount]!;
      }
    }
  }

  /**
   * Fills `starts` with the positions of a page's values, which are encoded from `at` on. With a dictionary, the page
   * has indexes, which are replaced by the positions of the dictionary's values.
   */
  #findValues(encoding: string, at: number, starts: Int32Array): void {
    const { view } = this;
    if (encoding === "PLAIN") this.#findPlain(at, starts);
    else if (encoding === "RLE" && this.physical === "BOOLEAN") readRleBitPackedHybrid({ view, offset: at }, 1, starts);
    else if (encoding.endsWith("_DICTIONARY")) {
      // The first byte is the width of the indexes in bits. With 0, every row has the first value of the dictionary.
      const bits = view.getUint8(at);
      const dictionary = this.#dictionary;
      if (bits === 0) starts.fill(0);
      else readRleBitPackedHybrid({ view, offset: at + 1 }, bits, starts, this.#used - at - 1);
      for (let row = 0; row < starts.length; row++) {
        const start = dictionary[starts[row]!];
        if (start === undefined) throw this.#damaged("has a value that is not in its dictionary");
        starts[row] = start;
      }
    } else throw this.#damaged(`has a page with the encoding ${encoding}, which it does not announce`);
  }

  /**
   * Fills `starts` with the positions of values in the PLAIN encoding, which lie one after another from `first` on. A
   * `width` of 0 means that their lengths vary, and each is preceded by its length in four bytes. Booleans are packed
   * as bits, which have no position, so `starts` gets the value itself: 0 or 1.
   */
  #findPlain(first: number, starts: Int32Array): void {
    const { view, width } = this;
    let at = first;
    if (this.physical === "BOOLEAN") {
      for (let row = 0; row < starts.length; row++) starts[row] = (view.getUint8(at + (row >> 3)) >> (row & 7)) & 1;
      at += Math.ceil(starts.length / 8);
    } else if (width > 0) for (let row = 0; row < starts.length; row++, at += width) starts[row] = at;
    else
      for (let row = 0; row < starts.length; row++) {
        starts[row] = at + lengthBytes;
        at += lengthBytes + view.getUint32(at, true);
      }
    // The buffer is reused, so reading beyond the page would not fail by itself, but return an earlier row group's
    // bytes.
    if (at > this.#used) throw this.#damaged("has a page that ends before its last value");
  }

  /**
   * Decompresses a page to the end of the column's buffer, and returns its position there. `size` is its uncompressed
   * size.
   */
  #append(page: Buffer, codec: Codec, size: number): number {
    const start = this.#used;
    this.#used += size;
    if (this.#used >= this.#bytes.length) {
      const larger = Buffer.allocUnsafeSlow(Math.ceil(1.5 * this.#used));
      this.#bytes.copy(larger, 0, 0, start);
      this.#bytes = larger;
      this.view = viewOf(larger);
    }
    if (size === 0) return start;
    const reusedOutput = this.#bytes.subarray(start);
    const output =
      codec === "GZIP" || codec === "ZSTD"
        ? codecByName(codec === "GZIP" ? "gzip" : "zstd")!.decompress(page, { outputBytesMax: size, reusedOutput })
        : decompressPage(page, size, codec, undefined);
    if (!(output instanceof Uint8Array)) throw this.#damaged(`has a page that cannot be read: ${output}`);
    if (output.length !== size) throw this.#damaged(`has a page of ${output.length} bytes that announces ${size}`);
    // Not every codec writes into the buffer that it is given.
    if (output.buffer !== reusedOutput.buffer || output.byteOffset !== reusedOutput.byteOffset)
      reusedOutput.set(output);
    return start;
  }

  #damaged(why: string): TableProblem {
    return new TableProblem(`a column of ${this.#path} ${why}; roll the table back, or let its source read it again`);
  }
}
