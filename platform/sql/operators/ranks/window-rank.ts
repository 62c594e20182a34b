// Top-N and deduplication within windows: the rows of a window wait until it closes. Then the first N of them are sent, and never change.
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, type RowOrder, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { WindowRows } from "../windows/window-rows.ts";

export interface WindowRankOptions {
  /** The columns of PARTITION BY, except those with the window's start and end. */
  readonly partitionBy: readonly number[];
  /** Returns the watermark that closes the row's window. */
  readonly closesAt: RowFunction<number>;
  readonly order: RowOrder;
  /** The result has the rows with the numbers from `first` to `last`, both included. The first row of a window has the number 1. */
  readonly first: number;
  readonly last: number;
  readonly hasNumber: boolean;
  /** Whether, of rows that are equal by ORDER BY, the one that came later is ranked first. Flink does this when it looks for the last row by time. */
  readonly prefersLater: boolean;
}

export class WindowRank extends SingleInput {
  readonly #options: WindowRankOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #rows: WindowRows;

  constructor(options: WindowRankOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#rows = new WindowRows(this, 1, (_input, row) => this.#keyOf(row));
  }

  override onRow(_kind: RowKind, row: Row): void {
    const closesAt = this.#options.closesAt(row);
    if (this.noteLate(closesAt <= this.watermark)) return this.drop("late");
    this.#rows.add(0, this.#keyOf(row), row, closesAt);
  }

  protected override advance(time: number): void {
    const { first, hasNumber, last, order, prefersLater } = this.#options;
    this.#rows.close(time, ([rows]) => {
      const ordered = (prefersLater ? rows!.toReversed() : [...rows!]).sort(order);
      for (let place = first; place <= Math.min(last, ordered.length); place++) {
        const row = ordered[place - 1]!;
        this.output.onRow(rowKinds.insert, hasNumber ? [...row, place] : row);
      }
    });
    super.advance(time);
  }
}
