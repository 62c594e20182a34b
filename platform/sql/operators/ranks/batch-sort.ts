// ORDER BY in batch mode: all rows wait for the end of the input.
import type { Work } from "../base/backlog.ts";
import type { Row, RowKind, RowOrder } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { SortedRows } from "../state/sorted-rows.ts";

/** A sort of which only the first rows are needed removes the others when it has twice as many rows as needed, and this many more. */
const surplusRowsMin = 64;

export class BatchSort extends SingleInput {
  readonly #order: RowOrder;
  readonly #rows: SortedRows;
  readonly #countMax: number;
  /** The last of the first `#countMax` rows, when they were last sorted. A row that is not before it will not be needed. Null: no rows were removed yet. */
  #lastNeeded: Row | null = null;

  /** `countMax`: how many of the first rows a LIMIT after this sort needs. The sort then does not keep all rows, and may send fewer. */
  constructor(order: RowOrder, countMax = Number.POSITIVE_INFINITY) {
    super();
    this.#countMax = countMax;
    this.#order = order;
    this.#rows = new SortedRows(this, order);
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.#lastNeeded !== null && this.#order(row, this.#lastNeeded) >= 0) return;
    this.#rows.add(kind, row);
    if (this.#rows.inMemory.length >= 2 * this.#countMax + surplusRowsMin)
      this.#lastNeeded = this.#rows.keepFirst(this.#countMax);
  }

  override onWatermark(time: number): void {
    if (time > this.watermark) super.onWatermark(time);
  }

  protected override advance(time: number): void {
    if (time === endOfInput) this.release(this.#sendAll(), time);
    else super.advance(time);
  }

  *#sendAll(): Work {
    for (const { kind, row } of this.#rows.sorted()) yield this.output.onRow(kind, row);
    this.#rows.clear();
  }
}
