// Top-N and deduplication within windows: the rows of a window wait until it closes. Then the first N of them are sent, and never change.
import type { Work } from "../base/backlog.ts";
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

/** Rows are sorted in batches of N and this many more, so that only the best ones stay in memory. */
const unsortedRowsMin = 64;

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

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const closesAt = this.#options.closesAt(row);
    if (this.noteLate(closesAt <= this.watermark)) return this.drop("late");
    this.#rows.add(0, row, closesAt);
  }

  protected override advance(time: number): void {
    if (!this.#rows.isDue(time)) return super.advance(time);
    this.release(
      this.#rows.close(time, ([rows]) => this.#sendFirst(rows!)),
      time,
    );
  }

  *#sendFirst(rows: Iterable<Row>): Work {
    const { first, hasNumber, last, order, prefersLater } = this.#options;
    let best: Row[] = [];
    const later: Row[] = [];
    const keepBest = (): void => {
      const added = later.splice(0);
      best = (prefersLater ? added.reverse().concat(best) : best.concat(added)).sort(order).slice(0, last);
    };
    for (const row of rows) {
      if (later.push(row) >= last + unsortedRowsMin) keepBest();
      yield;
    }
    keepBest();
    for (let place = first; place <= best.length; place++) {
      const row = best[place - 1]!;
      yield this.output.onRow(rowKinds.insert, hasNumber ? [...row, place] : row);
    }
  }
}
