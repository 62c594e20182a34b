// Rows on their way into a Parquet file, by columns. After an error in `add` or `addFrom`, the group cannot be written.
import { mebibyte } from "@blumfeld/core/base";
import { parquetSchema, type SchemaElement, type SchemaTree } from "hyparquet";
import { parquetSizeOf } from "../parquet/index.ts";
import { FlatColumn } from "./flat-column.ts";

/** A row group is encoded in one go, which blocks the event loop, so its size decides how long other work waits. */
export const groupRowsMax = 10_000;
const groupBytesMax = 8 * mebibyte;

type Convert = (value: unknown) => unknown;

/** A struct, a list or a map. Its values are kept as they are until the group is written. */
class NestedColumn {
  values: unknown[] = [];
  byteCount = 0;
  readonly #convert: Convert;

  constructor(convert: Convert = (value) => value) {
    this.#convert = convert;
  }

  get rowCount(): number {
    return this.values.length;
  }

  add(value: unknown): void {
    this.values.push(this.#convert(value));
    this.byteCount += parquetSizeOf(value);
  }

  clear(): void {
    this.values = [];
    this.byteCount = 0;
  }
}

/** One row that is not made of JavaScript values. */
export interface RowSource {
  /** Adds one value or a null to each column. */
  copyTo(columns: readonly (FlatColumn | NestedColumn)[]): void;
}

export class RowGroup {
  readonly root: SchemaTree;
  /** One for each child of the root. */
  readonly columns: readonly (FlatColumn | NestedColumn)[];
  rowCount = 0;

  /** `converters`: by column, what gives nested values the form that the Parquet library takes. */
  constructor(schema: SchemaElement[], converters: readonly Convert[] = []) {
    this.root = parquetSchema({ schema });
    this.columns = this.root.children.map(({ children, element }, at) =>
      children.length === 0 ? new FlatColumn(element) : new NestedColumn(converters[at]),
    );
  }

  get isFull(): boolean {
    let byteCount = 0;
    for (const column of this.columns) byteCount += column.byteCount;
    return this.rowCount >= groupRowsMax || byteCount >= groupBytesMax;
  }

  add(row: readonly unknown[]): void {
    const { columns } = this;
    for (let at = 0; at < columns.length; at++) columns[at]!.add(row[at]);
    this.rowCount++;
  }

  addFrom(source: RowSource): void {
    source.copyTo(this.columns);
    this.rowCount++;
  }

  clear(): void {
    for (const column of this.columns) column.clear();
    this.rowCount = 0;
  }
}
