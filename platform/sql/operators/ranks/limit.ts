// The operator for LIMIT. If later rows can still change which rows it selects, the one in top-n.ts is used instead.
import { type Row, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

/** LIMIT without ORDER BY, over a table to which rows are only added: passes on the first rows to arrive. */
export class Limit extends SingleInput {
  readonly #offset: number;
  readonly #end: number;
  readonly #progress = new Passed();
  readonly #state: StateTable<Passed>;

  /** `count` is infinite if the query has OFFSET without LIMIT. */
  constructor(offset: number, count: number) {
    super();
    this.#offset = offset;
    this.#end = offset + count;
    this.#state = new StateTable<Passed>(this, {
      ttlMs: 0,
      all: () => [this.#progress],
      save: ({ count: passed }) => [passed],
      load: ([passed]) => {
        this.#progress.count = passed as number;
        return this.#progress;
      },
    });
    this.#state.add(this.#progress);
  }

  /** Whether the limit is reached, so that no further row is passed on. */
  get isReached(): boolean {
    return this.#progress.count >= this.#end;
  }

  override onRow(_kind: RowKind, row: Row): void {
    if (this.isReached) return;
    this.#progress.count++;
    this.#state.change(this.#progress);
    if (this.#progress.count > this.#offset) this.output.onRow(rowKinds.insert, row);
  }
}

/** How many rows have come so far, those that OFFSET skips included. */
class Passed extends StateRecord {
  count = 0;
}
