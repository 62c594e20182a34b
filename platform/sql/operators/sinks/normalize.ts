// Turns upserts into a full changelog: the input says only what a row is now, and this adds the old row of each update. For this it stores the last row of each
// key.

import { areRowsEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { KeyedRow } from "../state/rows-by-key.ts";
import { StateTable } from "../state/state-table.ts";

export interface NormalizeOptions {
  readonly key: readonly number[];
  /** The condition of WHERE. Rows for which it is not true are treated as deleted. Null: all rows are kept. */
  readonly condition: RowFunction | null;
  readonly sendsBefore: boolean;
  readonly ttlMs: number;
}

export class Normalize extends SingleInput {
  readonly #options: NormalizeOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #rows = new Map<RowKey, KeyedRow>();
  readonly #state: StateTable<KeyedRow>;

  constructor(options: NormalizeOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.key);
    this.#state = new StateTable<KeyedRow>(this, {
      ttlMs: options.ttlMs,
      all: () => this.#rows.values(),
      save: ({ row }) => [row],
      load: ([row]) => {
        const known = new KeyedRow(row as Row);
        this.#rows.set(this.#keyOf(known.row), known);
        return known;
      },
      forget: ({ row }) => this.#rows.delete(this.#keyOf(row)),
      groups: onePerKey(this.#rows, ([row]) => this.#keyOf(row as Row)),
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    const { condition, sendsBefore } = this.#options;
    const key = this.#keyOf(row);
    this.#state.use(key);
    let known = this.#rows.get(key);
    if (known !== undefined && this.#state.hasExpired(known)) {
      this.#state.remove(known);
      this.#rows.delete(key);
      known = undefined;
    }
    const isKept = !isRemoval(kind) && (condition === null || condition(row) === true);
    if (known === undefined) {
      if (!isKept) return;
      known = new KeyedRow(row);
      this.#rows.set(key, known);
      this.#state.add(known);
      return this.output.onRow(rowKinds.insert, row);
    }
    const old = known.row;
    if (!isKept) {
      this.#rows.delete(key);
      this.#state.remove(known);
      // Sends the stored row, because the row that came with the delete may have only the key.
      return this.output.onRow(rowKinds.delete, old);
    }
    if (!this.#state.hasTimeToLive && areRowsEqual(old, row)) return;
    known.row = row;
    this.#state.change(known);
    if (sendsBefore) this.output.onRow(rowKinds.updateBefore, old);
    this.output.onRow(rowKinds.updateAfter, row);
  }
}
