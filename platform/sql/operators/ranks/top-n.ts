// Top-N queries: ROW_NUMBER() OVER (PARTITION BY … ORDER BY …) with an upper bound for the number, and ORDER BY … LIMIT.

import type { Work } from "../base/backlog.ts";
import { areRowsEqual, keyOfColumns, keyOfRow, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, type RowOrder, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { type ListKind, RankedLists } from "../state/ranked-lists.ts";
import type { RecordGroups } from "../state/record-groups.ts";
import { KeyedRow } from "../state/rows-by-key.ts";
import { StateTable } from "../state/state-table.ts";
import { Detached } from "../state/value-codec.ts";
import { RankOutput, type RankRange, rowAt } from "./rank-output.ts";
import { firstPlaceOf, placeFor } from "./top-rows.ts";

export interface TopNOptions extends RankRange {
  readonly partitionBy: readonly number[];
  readonly order: RowOrder;
  /**
   * How the input changes, which decides what has to be kept:
   * - "append": rows are only added, so only the first N rows are kept.
   * - "update": a row replaces the one with the same `uniqueKey`, and never moves back in the order. So here too only the first N rows are kept.
   * - "retract": rows can be deleted. Other rows then move up, so all rows are kept.
   */
  readonly strategy: "append" | "update" | "retract";
  readonly uniqueKey: readonly number[];
  readonly ttlMs: number;
}

const hasTail = new Detached(0);

export class TopN extends SingleInput {
  readonly #options: TopNOptions;
  readonly #output: RankOutput;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #identityOf: RowFunction<RowKey>;
  readonly #partitions = new Map<RowKey, KeyedRow[]>();
  readonly #state: StateTable<KeyedRow>;
  /** The last rows of long partitions, by the partitions' keys. They are only needed when rows before them are deleted. */
  readonly #tails: RankedLists;

  constructor(options: TopNOptions) {
    super();
    this.#options = options;
    this.#output = new RankOutput(options);
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#identityOf = keyOfColumns(options.uniqueKey);
    const groups: RecordGroups = {
      keyOf: ([row]) => this.#keyOf(row as Row),
      memberOf: (_, id) => id,
      mayBeLarge: true,
      isInMemory: (key) => this.#partitions.has(key),
      clear: () => this.#partitions.clear(),
    };
    this.#state = new StateTable<KeyedRow>(this, {
      ttlMs: options.ttlMs,
      all: () => [...this.#partitions.values()].flat(),
      save: ({ row }) => (this.#tails.sizeOf(this.#keyOf(row)) === 0 ? [row] : [row, hasTail]),
      load: ([row]) => {
        const ranked = new KeyedRow(row as Row);
        const rows = this.#rowsOf(this.#keyOf(ranked.row));
        rows.splice(placeFor(rows, ranked.row, options.order), 0, ranked);
        return ranked;
      },
      forget: (ranked) => {
        const key = this.#keyOf(ranked.row);
        const rows = this.#rowsOf(key).filter((each) => each !== ranked);
        if (rows.length === 0) this.#partitions.delete(key);
        else this.#partitions.set(key, rows);
      },
      keyOf: groups.keyOf,
      clear: groups.clear,
      // Each row would load the only partition again.
      groups: options.partitionBy.length === 0 ? undefined : groups,
    });
    const kind: ListKind = {
      keyOf: (row) => keyOfRow(row as Row),
      isBefore: (one, other) => (options.order(one[0] as Row, other[0] as Row) || one[1] - other[1]) < 0,
    };
    this.#tails = new RankedLists(this, [kind], options.ttlMs);
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { last, strategy } = this.#options;
    const key = this.#keyOf(row);
    this.#state.use(key);
    const rows = this.#rowsOf(key);
    if (this.#tails.sizeOf(key) > 0 && this.#changeTail(key, rows, kind, row)) return;
    if (isRemoval(kind)) {
      if (strategy === "retract") this.#remove(rows, row);
      if (rows.length === 0) this.#partitions.delete(key);
    } else if (strategy !== "update" || !this.#replace(rows, row)) this.#insert(rows, row);
    if (rows.length > last + this.inlineCountMax) this.backlog.run(this.#moveToTail(key, rows));
  }

  /** Returns false if the row belongs to the first ones of its partition. These then include one more than the result. */
  #changeTail(key: RowKey, rows: KeyedRow[], kind: RowKind, row: Row): boolean {
    const { last, order } = this.#options;
    while (rows.length <= last && this.#tails.sizeOf(key) > 0) {
      const { value, writtenAt } = this.#tails.takeFirst(key);
      const ranked = new KeyedRow(value as Row);
      ranked.writtenAt = writtenAt;
      if (this.#state.hasExpired(ranked)) continue;
      rows.push(ranked);
      this.#state.add(ranked);
      ranked.writtenAt = writtenAt;
    }
    if (this.#tails.sizeOf(key) === 0) return false;
    const isInTail = isRemoval(kind) ? this.#placeOf(rows, row) < 0 : order(row, rows.at(-1)!.row) >= 0;
    if (isInTail && isRemoval(kind)) this.#tails.remove(key, row);
    else if (isInTail) this.#tails.add({ name: key, kind: 0, rowKey: key }, row);
    return isInTail;
  }

  *#moveToTail(key: RowKey, rows: KeyedRow[]): Work {
    const isNew = this.#tails.sizeOf(key) === 0;
    while (rows.length > this.#options.last + this.inlineCountMax) {
      const ranked = rows.pop()!;
      this.#state.remove(ranked);
      yield this.#tails.add({ name: key, kind: 0, rowKey: key }, ranked.row, ranked);
    }
    // The next checkpoint must store that these rows have a tail.
    for (const ranked of isNew ? rows : []) {
      const { writtenAt } = ranked;
      this.#state.change(ranked);
      ranked.writtenAt = writtenAt;
    }
  }

  #rowsOf(key: RowKey): KeyedRow[] {
    const known = this.#partitions.get(key);
    if (known !== undefined) return this.#state.hasTimeToLive ? this.#withoutExpired(key, known) : known;
    const rows: KeyedRow[] = [];
    this.#partitions.set(key, rows);
    return rows;
  }

  #withoutExpired(key: RowKey, known: KeyedRow[]): KeyedRow[] {
    if (!known.some((ranked) => this.#state.hasExpired(ranked))) return known;
    const rows = known.filter((ranked) => {
      const isAlive = !this.#state.hasExpired(ranked);
      if (!isAlive) this.#state.remove(ranked);
      return isAlive;
    });
    this.#partitions.set(key, rows);
    return rows;
  }

  #sendMoved(from: number, to: number, oldAt: (place: number) => Row | undefined, rows: readonly KeyedRow[]): void {
    this.#output.sendMoved(this.output, from, to, oldAt, (at) => rowAt(rows, at));
    this.backlog.spend(Math.max(Math.min(to, rows.length) - from, 0));
  }

  #insert(rows: KeyedRow[], row: Row): void {
    const { last, order, sendsBefore, strategy } = this.#options;
    const place = placeFor(rows, row, order);
    const keepsAll = strategy === "retract";
    if (place >= last && !keepsAll) return;
    const ranked = new KeyedRow(row);
    rows.splice(place, 0, ranked);
    this.#state.add(ranked);
    const pushedOut = rows[last]?.row;
    if (place < last) {
      if (this.#output.areNumbered) {
        const oldAt = (at: number): Row | undefined => rowAt(rows, at < place ? at : at + 1);
        this.#sendMoved(place, last - 1, oldAt, rows);
      } else if (last === 1 && !keepsAll && pushedOut !== undefined) {
        // If the result has only one row, the new row is sent as an update of that row, and not as a delete and an insert.
        if (sendsBefore) this.output.onRow(rowKinds.updateBefore, pushedOut);
        this.output.onRow(rowKinds.updateAfter, row);
      } else {
        if (pushedOut !== undefined) this.output.onRow(rowKinds.delete, pushedOut);
        this.output.onRow(rowKinds.insert, row);
      }
    }
    if (!keepsAll && rows.length > last) this.#state.remove(rows.pop()!);
  }

  /** The index of the first row that equals this one; -1 if there is none. */
  #placeOf(rows: readonly KeyedRow[], row: Row): number {
    const { order } = this.#options;
    for (let place = firstPlaceOf(rows, row, order); place < rows.length; place++) {
      if (areRowsEqual(rows[place]!.row, row)) return place;
      if (order(rows[place]!.row, row) > 0) break;
    }
    return -1;
  }

  #remove(rows: KeyedRow[], row: Row): void {
    const { last } = this.#options;
    const place = this.#placeOf(rows, row);
    if (place < 0) return;
    this.#state.remove(rows.splice(place, 1)[0]!);
    if (place >= last) return;
    if (this.#output.areNumbered) {
      const oldAt = (at: number): Row | undefined => (at === place ? row : rowAt(rows, at < place ? at : at - 1));
      return this.#sendMoved(place, last - 1, oldAt, rows);
    }
    this.output.onRow(rowKinds.delete, row);
    const movedIn = rows[last - 1]?.row;
    if (movedIn !== undefined) this.output.onRow(rowKinds.insert, movedIn);
  }

  /** Replaces the row that has the same unique key. The new row stands at the same place or before it. Returns false if no such row is among the first N. */
  #replace(rows: KeyedRow[], row: Row): boolean {
    const { order, sendsBefore } = this.#options;
    const identity = this.#identityOf(row);
    const oldPlace = rows.findIndex((ranked) => this.#identityOf(ranked.row) === identity);
    if (oldPlace < 0) return false;
    const ranked = rows[oldPlace]!;
    const old = ranked.row;
    rows.splice(oldPlace, 1);
    const staysEqual = order(old, row) === 0;
    const place = staysEqual ? oldPlace : placeFor(rows, row, order);
    if (staysEqual) {
      ranked.row = row;
      rows.splice(place, 0, ranked);
      this.#state.change(ranked);
    } else {
      // The updated row moves behind all rows that are equal to it by ORDER BY. After a restart, equal rows are sorted by the ids of their state records. So
      // the updated row gets a new state record, which has the highest id.
      const moved = new KeyedRow(row);
      this.#state.remove(ranked);
      rows.splice(place, 0, moved);
      this.#state.add(moved);
    }
    if (this.#output.areNumbered) {
      const oldAt = (at: number): Row | undefined => {
        if (at === oldPlace) return old;
        return rowAt(rows, at >= place && at < oldPlace ? at + 1 : at);
      };
      const [from, to] = place < oldPlace ? [place, oldPlace] : [oldPlace, place];
      this.#sendMoved(from, to, oldAt, rows);
    } else {
      if (sendsBefore) this.output.onRow(rowKinds.updateBefore, old);
      this.output.onRow(rowKinds.updateAfter, row);
    }
    return true;
  }
}
