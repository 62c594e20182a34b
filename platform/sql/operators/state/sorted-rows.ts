// Rows that wait for the end of a batch query's input, and are then read in order. Each eviction writes one sorted run,
// and the runs are merged at the end.

import type { Row, RowKind, RowOrder } from "../base/row.ts";
import { mergeSorted } from "./merge-sorted.ts";
import type { ScratchStore } from "./scratch-store.ts";
import { type StateOwner, StateRecord, StateTable } from "./state-table.ts";

export class SortedRow extends StateRecord {
  readonly kind: RowKind;
  readonly row: Row;

  constructor(kind: RowKind, row: Row) {
    super();
    this.kind = kind;
    this.row = row;
  }
}

const sortedRowOf = ([kind, row]: readonly unknown[]): SortedRow => new SortedRow(kind as RowKind, row as Row);

export class SortedRows {
  readonly #order: (one: SortedRow, other: SortedRow) => number;
  readonly #state: StateTable<SortedRow>;
  /** Equal rows are in the order of their arrival. */
  #inMemory: SortedRow[] = [];
  #runCount = 0;

  constructor(owner: StateOwner, order: RowOrder) {
    this.#order = (one, other) => order(one.row, other.row);
    let place = 0;
    this.#state = new StateTable<SortedRow>(owner, {
      ttlMs: 0,
      all: () => this.#inMemory.sort(this.#order),
      save: ({ kind, row }) => [kind, row],
      load: (values) => this.#put(sortedRowOf(values)),
      // The table writes the rows in the order of `all`, so counting them gives each its place in the run. No row is looked up.
      groups: {
        keyOf: () => this.#runCount,
        memberOf: () => place++,
        clear: () => {
          this.#inMemory = [];
          this.#runCount++;
        },
      },
    });
  }

  get inMemory(): readonly SortedRow[] {
    return this.#inMemory;
  }

  /** Null: no row was evicted. */
  get scratch(): ScratchStore | null {
    return this.#state.scratch;
  }

  add(kind: RowKind, row: Row): void {
    this.#state.add(this.#put(new SortedRow(kind, row)));
  }

  /** Removes all rows from the memory but the first `count`, and returns the last of these. */
  keepFirst(count: number): Row | null {
    for (const surplus of this.#inMemory.sort(this.#order).splice(count)) this.#state.remove(surplus);
    return this.#inMemory.at(-1)?.row ?? null;
  }

  sorted(): Iterable<SortedRow> {
    const runs = Array.from({ length: this.#runCount }, (_, run) => this.#state.onDisk(run, sortedRowOf));
    return mergeSorted([...runs, this.#inMemory.sort(this.#order)], this.#order);
  }

  clear(): void {
    this.#state.clear();
  }

  #put(waiting: SortedRow): SortedRow {
    this.#inMemory.push(waiting);
    return waiting;
  }
}
