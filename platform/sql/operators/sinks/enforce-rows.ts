// Checks the rows that a query writes into a sink against the types of the sink's columns.
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";

export interface EnforceOptions {
  /** The columns of the sink that are NOT NULL. */
  readonly required: readonly number[];
  /** Returns the name of a part of a column that is NOT NULL but has null, or null if there is none. Null: parts are not checked. */
  readonly nullPartOf?: RowFunction<string | null> | null;
  /**
   * Called for a row that has null in a NOT NULL column, with the column's index or the name of its part. It can throw an error to stop the job. If it
   * returns, the row is not written to the sink.
   */
  onNull(column: number | string): void;
  /** Changes the values of a row so that they fit the types of the sink's columns. Null: the row is written as it is. */
  readonly fit: RowFunction<Row> | null;
}

export class EnforceRows extends SingleInput {
  readonly #options: EnforceOptions;

  constructor(options: EnforceOptions) {
    super();
    this.#options = options;
  }

  override onRow(kind: RowKind, row: Row): void {
    const { fit, nullPartOf, required } = this.#options;
    for (const column of required) {
      if (row[column] !== null) continue;
      this.#options.onNull(column);
      return this.drop("nullInNotNull");
    }
    const part = nullPartOf?.(row) ?? null;
    if (part !== null) {
      this.#options.onNull(part);
      return this.drop("nullInNotNull");
    }
    this.output.onRow(kind, fit === null ? row : fit(row));
  }
}
