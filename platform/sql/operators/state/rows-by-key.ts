// State with one row for each key, which a changed query can take over even if it reads other columns.
import type { RowKey } from "../base/keys.ts";
import type { Row, RowFunction } from "../base/row.ts";
import { onePerKey } from "./record-groups.ts";
import { type RecordMaker, type StateOwner, StateRecord, StateTable } from "./state-table.ts";

/** The lists of columns that stored rows have. Each stored row has the number of its list. */
export class RowLayouts {
  readonly #columns: readonly string[];
  all: readonly (readonly string[])[];
  /** The number of the list that rows have in this run. */
  current = 0;

  constructor(columns: readonly string[]) {
    this.#columns = columns;
    this.all = [columns];
  }

  /** Takes over the lists of earlier runs. Call this before their rows are loaded. */
  restore(stored: readonly (readonly string[])[]): void {
    const found = stored.findIndex((each) => JSON.stringify(each) === JSON.stringify(this.#columns));
    this.all = found < 0 ? [...stored, this.#columns] : stored;
    this.current = found < 0 ? stored.length : found;
  }

  /** A column that the stored row does not have is undefined. */
  toCurrent(row: Row, layout: number): Row {
    return layout === this.current ? row : this.#columns.map((column) => row[this.all[layout]!.indexOf(column)]);
  }
}

export class KeyedRow extends StateRecord {
  row: Row;

  constructor(row: Row) {
    super();
    this.row = row;
  }
}

interface RowsByKeyOptions {
  readonly keyOf: RowFunction<RowKey>;
  readonly layouts: RowLayouts;
  readonly ttlMs: number;
  readonly mayBeOnDisk: boolean;
}

/** A state table with one row for each key. */
export class RowsByKey {
  readonly inMemory = new Map<RowKey, KeyedRow>();
  readonly #state: StateTable<KeyedRow>;
  readonly #make: RecordMaker<KeyedRow>;

  constructor(owner: StateOwner, { keyOf, layouts, mayBeOnDisk, ttlMs }: RowsByKeyOptions) {
    const rows = this.inMemory;
    /** A row that lacks columns is saved as it was stored, because its missing values would become nulls. */
    const storedAs = new WeakMap<Row, readonly unknown[]>();
    const rowOf = (values: readonly unknown[]): Row => {
      const row = layouts.toCurrent(values[0] as Row, values[1] as number);
      if (row !== values[0]) storedAs.set(row, values);
      return row;
    };
    this.#make = (values) => new KeyedRow(rowOf(values));
    this.#state = new StateTable<KeyedRow>(owner, {
      ttlMs,
      all: () => rows.values(),
      save: ({ row }) => storedAs.get(row) ?? [row, layouts.current],
      load(values) {
        const record = new KeyedRow(rowOf(values));
        rows.set(keyOf(record.row), record);
        return record;
      },
      forget: ({ row }) => rows.delete(keyOf(row)),
      ...(mayBeOnDisk && { groups: onePerKey(rows, (values) => keyOf(rowOf(values))) }),
    });
  }

  get(key: RowKey): Row | undefined {
    const record = this.#record(key);
    return record === undefined || this.#state.hasExpired(record) ? undefined : record.row;
  }

  set(key: RowKey, row: Row): void {
    const known = this.#record(key);
    if (known !== undefined) {
      known.row = row;
      this.#state.change(known);
      return;
    }
    const record = new KeyedRow(row);
    this.inMemory.set(key, record);
    this.#state.add(record);
  }

  delete(key: RowKey): void {
    const record = this.#record(key);
    if (record === undefined) return;
    this.inMemory.delete(key);
    this.#state.remove(record);
  }

  /** Deletes each row, and returns it. The table may be evicted during the loop. */
  *takeAll(): Iterable<Row> {
    // A row that expires while a large table is cleared is still a row.
    for (const [key, record] of this.inMemory) {
      this.inMemory.delete(key);
      this.#state.remove(record);
      yield record.row;
    }
    for (const record of this.#state.everywhere(this.#make)) {
      this.#state.remove(record);
      yield record.row;
    }
  }

  #record(key: RowKey): KeyedRow | undefined {
    this.#state.use(key);
    return this.inMemory.get(key);
  }
}
