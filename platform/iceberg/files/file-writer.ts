// Writes one Parquet file of a table, and collects the counts and bounds by which readers skip files.
import { ParquetFile, parquetCodecs, parquetLibrary } from "@blumfeld/file-formats/parquet";
import {
  type Column,
  columnsOf,
  kindOf,
  type Properties,
  parametersOf,
  type Row,
  type Store,
  type StructType,
  TableProblem,
  type Upload,
} from "../format/index.ts";
import { roundedUp, truncated, ValueRange, valueBytes } from "../format/values.ts";
import { type ByColumn, type ContentFile, contents, type Partition } from "./manifest.ts";
import { parquetSchema, parquetValues } from "./parquet-schema.ts";

export interface FilePlan extends Partition {
  readonly location: string;
  readonly schema: StructType;
  /** The table's properties. */
  readonly properties: Properties;
}

interface Measured extends Column {
  /** `counts`, `truncate(16)` or `full`. */
  readonly mode: string;
  readonly range: ValueRange;
}

export class FileWriter {
  rowCount = 0;
  byteCount = 0;
  readonly #plan: FilePlan;
  readonly #file: ParquetFile;
  readonly #upload: Upload;
  readonly #columns: readonly Measured[];
  readonly #convert: (row: Row) => Row;

  private constructor(plan: FilePlan, file: ParquetFile, upload: Upload) {
    const { properties, schema } = plan;
    this.#plan = plan;
    this.#file = file;
    this.#upload = upload;
    const modeOf = (name: string): string =>
      properties[`write.metadata.metrics.column.${name}`] ??
      properties["write.metadata.metrics.default"] ??
      "truncate(16)";
    this.#columns = columnsOf(schema)
      .map((column) => ({ ...column, mode: modeOf(column.name).toLowerCase(), range: new ValueRange() }))
      .filter(({ mode }) => mode !== "none");
    const converters = schema.fields.map(({ type }) => parquetValues(type));
    const isFlat = schema.fields.every(({ type }) => typeof type === "string");
    this.#convert = isFlat ? (row) => row : (row) => converters.map((convert, at) => convert(row[at]));
  }

  static async open(store: Store, plan: FilePlan): Promise<FileWriter> {
    const named = plan.properties["write.parquet.compression-codec"] ?? "zstd";
    const codec = parquetCodecs.find((one) => one === named.toUpperCase());
    if (codec === undefined)
      throw new TableProblem(
        `write.parquet.compression-codec=${named} is not supported; use zstd, snappy, gzip or uncompressed`,
      );
    const names = plan.schema.fields.map(({ name }) => name);
    const file = new ParquetFile(await parquetLibrary(), parquetSchema(plan.schema), names, codec);
    return new FileWriter(plan, file, await store.create(plan.location));
  }

  async write(rows: Iterable<Row>): Promise<void> {
    for (const row of rows) {
      for (const { range, read } of this.#columns) range.add(read(row));
      this.#file.add(this.#convert(row));
      this.rowCount++;
      if (this.#file.isFull) await this.flush();
    }
  }

  /** Ends the row group, which frees its values. */
  flush(): Promise<void> {
    return this.#send(this.#file.encode());
  }

  async finish(): Promise<ContentFile> {
    await this.#send(this.#file.finish());
    await this.#upload.finish();
    const each = <Value>(measure: (column: Measured) => Value | null): ByColumn<Value> =>
      this.#columns.flatMap((column) => {
        const value = measure(column);
        return value === null ? [] : [{ key: column.id, value }];
      });
    return {
      content: contents.rows,
      file_path: this.#plan.location,
      file_format: "PARQUET",
      specId: this.#plan.specId,
      partition: this.#plan.partition,
      record_count: this.rowCount,
      file_size_in_bytes: this.byteCount,
      value_counts: each(() => this.rowCount),
      null_value_counts: each(({ range }) => range.nulls),
      nan_value_counts: each(({ range, type }) => (type === "float" || type === "double" ? range.nans : null)),
      lower_bounds: each((column) => boundOf(column, column.range.lowest, truncated)),
      upper_bounds: each((column) => boundOf(column, column.range.highest, roundedUp)),
    };
  }

  abort(): Promise<void> {
    return this.#upload.abort();
  }

  #send(pieces: readonly Uint8Array[]): Promise<void> {
    for (const piece of pieces) this.byteCount += piece.length;
    return this.#upload.write(pieces);
  }
}

function boundOf({ mode, type }: Measured, value: unknown, shorten: typeof roundedUp): Buffer | null {
  // Java orders UUIDs as signed numbers and other readers as bytes, so any bound would hide rows from one of them.
  if (value === null || mode === "counts" || type === "uuid") return null;
  const isCut = kindOf(mode) !== "full" && (type === "string" || type === "binary");
  const bound = isCut ? shorten(value as string, parametersOf(mode)[0] ?? 16) : value;
  return bound === null ? null : valueBytes(type, bound);
}
