// Turns the changes of a table into the rows that are left after all of them. A query in batch mode takes only inserts.
import { keyOfRow, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

class CountedRow extends StateRecord {
  readonly row: Row;
  count: number;

  constructor(row: Row, count: number) {
    super();
    this.row = row;
    this.count = count;
  }
}

const countedRowOf = ([row, count]: readonly unknown[]): CountedRow => new CountedRow(row as Row, count as number);

export class FinalRows extends SingleInput {
  readonly #rows = new Map<RowKey, CountedRow>();
  readonly #state = new StateTable<CountedRow>(this, {
    ttlMs: 0,
    all: () => this.#rows.values(),
    save: ({ count, row }) => [row, count],
    load: (values) => {
      const counted = countedRowOf(values);
      this.#rows.set(keyOfRow(counted.row), counted);
      return counted;
    },
    groups: onePerKey(this.#rows, ([row]) => keyOfRow(row as Row)),
    // The key is a text with all values of the row.
    memory: { weigh: ({ row }, scale) => 2 * scale.weigh(row) },
  });

  override onRow(kind: RowKind, row: Row): void {
    const key = keyOfRow(row);
    const difference = isRemoval(kind) ? -1 : 1;
    this.#state.use(key);
    const known = this.#rows.get(key);
    if (known === undefined) {
      const counted = new CountedRow(row, difference);
      this.#rows.set(key, counted);
      return this.#state.add(counted);
    }
    known.count += difference;
    if (known.count !== 0) return this.#state.change(known);
    this.#rows.delete(key);
    this.#state.remove(known);
  }

  protected override advance(time: number): void {
    if (time === endOfInput) this.release(this.#sendAll(), time);
    else super.advance(time);
  }

  *#sendAll(): Generator<void, void> {
    for (const { count, row } of this.#state.everywhere(countedRowOf))
      for (let sent = 0; sent < count; sent++) {
        this.output.onRow(rowKinds.insert, row);
        yield;
      }
    this.#state.clear();
  }
}
