// Writes Parquet files, for the S3 sink, Iceberg's tables and SQL's tables of files.
// Values are kept until a row group is full, and then written column by column.
import { gzipSync } from "node:zlib";
import { codecByName } from "@blumfeld/core/compression";
import type { SchemaElement } from "hyparquet";
import type { ByteWriter, ParquetWriter } from "hyparquet-writer";

export const parquetCodecs = ["UNCOMPRESSED", "SNAPPY", "GZIP", "ZSTD"] as const;
export type ParquetCodec = (typeof parquetCodecs)[number];

/**
 * The maximum size of a row group of a Parquet file. A row group is encoded in one go, which blocks the event loop, so its size decides how long other work
 * waits.
 */
const groupRowsMax = 10_000;
const groupCharactersMax = 8 * 1024 * 1024;

export type ParquetLibrary = typeof import("hyparquet-writer");

/** Loads the Parquet library, which no other format needs. */
export const parquetLibrary = (): Promise<ParquetLibrary> => import("hyparquet-writer");

export class ParquetFile {
  readonly #bytes: ByteWriter;
  readonly #file: ParquetWriter;
  readonly #columns: { readonly name: string; data: unknown[] }[];
  /** The top-level columns of strings. */
  readonly #strings: ReadonlySet<string>;
  #rows = 0;
  #characters = 0;

  /** `names`: the top-level columns of `schema`. */
  constructor(
    { ByteWriter, ParquetWriter }: ParquetLibrary,
    schema: SchemaElement[],
    names: readonly string[],
    codec: ParquetCodec,
  ) {
    this.#bytes = new ByteWriter();
    this.#file = new ParquetWriter({
      writer: this.#bytes,
      schema,
      codec,
      compressors: { GZIP: (input) => gzipSync(input), ZSTD: (input) => codecByName("zstd")!.compress(input) },
      createdBy: "blumfeld",
    });
    this.#columns = names.map((name) => ({ name, data: [] }));
    const others = new Set(
      schema
        .filter((one) => one.converted_type !== "UTF8" || one.repetition_type === "REPEATED")
        .map(({ name }) => name),
    );
    this.#strings = new Set(names.filter((name) => !others.has(name)));
  }

  get isFull(): boolean {
    return this.#rows >= groupRowsMax || this.#characters >= groupCharactersMax;
  }

  /** Adds a value for each column, in the form that the Parquet library takes. */
  add(row: readonly unknown[]): void {
    for (let at = 0; at < this.#columns.length; at++) {
      this.#columns[at]!.data.push(row[at]);
      this.#characters += parquetSizeOf(row[at]);
    }
    this.#rows++;
  }

  encode(): readonly Uint8Array[] {
    if (this.#rows > 0) {
      const columnData = this.#columns.map(({ data, name }) => {
        if (this.#strings.has(name)) return { name, data: encodedStrings(data) };
        // The library's dictionaries do not tell 0 from -0.
        return hasNegativeZero(data) ? { name, data, encoding: "PLAIN" as const } : { name, data };
      });
      // The Parquet library returns a promise only if it writes to a file. Here it writes to memory, so there is nothing to wait for.
      void this.#file.write({ columnData, rowGroupSize: this.#rows });
      for (const column of this.#columns) column.data = [];
    }
    this.#rows = 0;
    this.#characters = 0;
    return this.#taken();
  }

  finish(): readonly Uint8Array[] {
    const rest = this.encode();
    void this.#file.finish();
    return [...rest, ...this.#taken()];
  }

  #taken(): Uint8Array[] {
    const bytes = this.#bytes.getBytes().slice();
    // The buffer is empty now, so its index begins at 0 again. The writer's own offset continues, because Parquet's footer needs the positions in the whole
    // file.
    this.#bytes.index = 0;
    return [bytes];
  }
}

/** Returns about how large a value is, in characters or bytes. A number counts as 8. */
export function parquetSizeOf(value: unknown): number {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length;
  if (typeof value !== "object" || value === null) return 8;
  let size = 8;
  for (const each of Array.isArray(value) ? value : Object.values(value)) size += parquetSizeOf(each);
  return size;
}

function hasNegativeZero(value: unknown): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return Object.is(value, -0);
  return (Array.isArray(value) ? value : Object.values(value)).some(hasNegativeZero);
}

/**
 * The library allocates memory for each string outside of a dictionary, which is slow (decision 0059). So a column with
 * many different strings gets them as parts of larger buffers.
 */
function encodedStrings(values: unknown[]): unknown[] {
  if (new Set(values.slice(0, 100)).size < 50) return values;
  const all = values.filter((value) => typeof value === "string").join("");
  const { buffer, byteOffset, length } = Buffer.from(all);
  const isAscii = length === all.length;
  let end = byteOffset;
  return values.map((value) => {
    if (typeof value !== "string") return value;
    end += value.length;
    return isAscii ? new Uint8Array(buffer, end - value.length, value.length) : Buffer.from(value);
  });
}
