// A state table whose records are found by a key and a time. Evicted records are read where they are, and only those
// with the times that a row needs, so one key may have any number of them.
import type { RowKey } from "../base/keys.ts";
import { mergeSorted } from "./merge-sorted.ts";
import { type RecordMaker, type StateOwner, type StateRecord, StateTable } from "./state-table.ts";
import { type Timed, TimedRows } from "./timed-rows.ts";

export interface RowsByTimeOptions<Entry> {
  readonly ttlMs?: number;
  readonly save: (record: Entry) => readonly unknown[];
  readonly make: RecordMaker<Entry>;
  readonly keyOf: (record: Entry) => RowKey;
  /** The key by which rows are divided among subtasks. Default: `keyOf`. */
  readonly subtaskKeyOf?: (record: Entry) => unknown;
  /** The number of the record's lane, if the table has several. */
  readonly laneOf?: (record: Entry) => number;
  /** Called for each record of a checkpoint, before it is added. */
  readonly onRestored?: (record: Entry) => void;
  readonly onExpired?: (record: Entry) => void;
  /** As in `RecordGroups`. */
  readonly areNeverHeld?: boolean;
}

/** Rows on disk are put into the order of their arrival in batches of this many. */
const batchSize = 1024;
const floorsMax = 4096;
/** The heap that a key takes besides its rows. */
const keyBytes = 200;

const byTime = (one: Timed, other: Timed): number => one.time - other.time || one.id - other.id;
const byId = (one: Timed, other: Timed): number => one.id - other.id;
const none: readonly never[] = [];

export class RowsByTime<Entry extends StateRecord & Timed> {
  readonly table: StateTable<Entry>;
  readonly #make: RecordMaker<Entry>;
  readonly #lane: number;
  readonly #inMemory = new Map<RowKey, TimedRows<Entry>>();
  /**
   * For some keys, a place before which the disk has no record; null if it has none at all. Without it, each search
   * would pass over the store's markers for the records that were removed.
   */
  readonly #floors = new Map<RowKey, readonly [time: number, id: number] | null>();

  private constructor(table: StateTable<Entry>, make: RecordMaker<Entry>, lane: number) {
    this.table = table;
    this.#make = make;
    this.#lane = lane;
  }

  static open<Entry extends StateRecord & Timed>(owner: StateOwner, options: RowsByTimeOptions<Entry>) {
    return RowsByTime.openLanes(owner, options, 1)[0]!;
  }

  /** Makes one table for several independent sets of rows, such as the sides of a join. */
  static openLanes<Entry extends StateRecord & Timed>(
    owner: StateOwner,
    options: RowsByTimeOptions<Entry>,
    laneCount: number,
  ): readonly RowsByTime<Entry>[] {
    const { keyOf, laneOf = () => 0, make, save, subtaskKeyOf = keyOf, ttlMs = 0 } = options;
    const keyCount = (): number => lanes.reduce((count, lane) => count + lane.#inMemory.size, 0);
    const table: StateTable<Entry> = new StateTable<Entry>(owner, {
      ttlMs,
      *all() {
        for (const lane of lanes) for (const rows of lane.#inMemory.values()) yield* rows;
      },
      save,
      make,
      keyOf: (values) => subtaskKeyOf(make(values)),
      load(values, id, isRestored) {
        const record = make(values);
        record.id = id;
        if (isRestored) options.onRestored?.(record);
        lanes[laneOf(record)]!.#put(keyOf(record), record);
        return record;
      },
      forget(record) {
        lanes[laneOf(record)]!.#forget(keyOf(record), record);
        options.onExpired?.(record);
      },
      memory: { keyCount, otherBytes: () => keyBytes * keyCount() + table.heaps.bytes },
      groups: {
        keyOf(values) {
          const record = make(values);
          return [laneOf(record), keyOf(record)];
        },
        memberOf: (values, id) => [make(values).time, id],
        areNeverHeld: options.areNeverHeld === true,
        clear() {
          for (const lane of lanes) {
            lane.#inMemory.clear();
            lane.#floors.clear();
          }
        },
      },
    });
    const lanes = Array.from({ length: laneCount }, (_, lane) => new RowsByTime(table, make, lane));
    return lanes;
  }

  add(key: RowKey, record: Entry): void {
    this.table.add(record);
    this.#put(key, record);
  }

  remove(key: RowKey, record: Entry): void {
    this.#forget(key, record);
    this.table.remove(record);
  }

  /** Returns the record as one in memory. Its time may then be changed, if it keeps its place among those of its key. */
  loaded(key: RowKey, record: Entry): Entry {
    return this.table.isOnDisk(record) ? this.table.useMember([this.#lane, key], [record.time, record.id])! : record;
  }

  has(key: RowKey, time: number, id: number): boolean {
    if (this.#inMemory.get(key)?.firstFrom(time, id)?.id === id) return true;
    return this.table.memberOnDisk([this.#lane, key], [time, id], this.#make) !== undefined;
  }

  hasInMemory(key: RowKey, from: number, to: number): boolean {
    const first = this.#inMemory.get(key)?.firstFrom(from);
    return first !== undefined && first.time <= to;
  }

  countInMemory(key: RowKey): number {
    return this.#inMemory.get(key)?.size ?? 0;
  }

  /** The first record, or the first one from this time on. */
  first(key: RowKey, from = Number.NEGATIVE_INFINITY): Entry | undefined {
    const rows = this.#inMemory.get(key);
    const inMemory = from === Number.NEGATIVE_INFINITY ? rows?.first : rows?.firstFrom(from);
    if (!this.#mayBeOnDisk(key)) return inMemory;
    const [onDisk] = this.#onDisk(key, from, Number.POSITIVE_INFINITY);
    return inMemory === undefined || (onDisk !== undefined && byTime(onDisk, inMemory) < 0) ? onDisk : inMemory;
  }

  /** The last record with this time or an earlier one. */
  lastUntil(key: RowKey, time: number): Entry | undefined {
    const inMemory = this.#inMemory.get(key)?.lastUntil(time);
    if (!this.#mayBeOnDisk(key)) return inMemory;
    const range = { from: inMemory?.time ?? this.#floors.get(key) ?? undefined, to: time, isReverse: true };
    const [onDisk] = this.table.onDisk([this.#lane, key], this.#make, range);
    return inMemory === undefined || (onDisk !== undefined && byTime(onDisk, inMemory) > 0) ? onDisk : inMemory;
  }

  /** The records from `from` to `to`, both included, in the order of their times. The caller may remove them in the loop. */
  between(key: RowKey, from: number, to: number): Iterable<Entry> {
    const inMemory = this.#inMemory.get(key)?.between(from, to) ?? none;
    return this.#mayBeOnDisk(key) ? mergeSorted([this.#onDisk(key, from, to), inMemory], byTime) : inMemory;
  }

  until(key: RowKey, to: number): Iterable<Entry> {
    return this.between(key, Number.NEGATIVE_INFINITY, to);
  }

  #mayBeOnDisk(key: RowKey): boolean {
    return this.table.hasRecordsOnDisk && this.#floors.get(key) !== null;
  }

  *#onDisk(key: RowKey, from: number, to: number): Generator<Entry, void> {
    const floor = this.#floors.get(key) ?? undefined;
    let isFirst = from <= (floor?.[0] ?? Number.NEGATIVE_INFINITY);
    for (const record of this.table.onDisk([this.#lane, key], this.#make, { from: isFirst ? floor : from })) {
      if (isFirst) this.#setFloor(key, [record.time, record.id]);
      if (record.time > to) return;
      yield record;
      // The floor moves on if the caller has removed the record.
      isFirst &&= record.id < 0;
    }
    if (isFirst) this.#setFloor(key, null);
  }

  #setFloor(key: RowKey, floor: readonly [number, number] | null): void {
    if (this.#floors.size >= floorsMax && !this.#floors.has(key)) this.#floors.clear();
    this.#floors.set(key, floor);
  }

  #put(key: RowKey, record: Entry): void {
    const rows = this.#inMemory.get(key);
    if (rows === undefined) this.#inMemory.set(key, new TimedRows(record));
    else rows.add(record);
  }

  #forget(key: RowKey, record: Entry): void {
    if (this.table.isOnDisk(record)) return;
    const rows = this.#inMemory.get(key)!;
    if (rows.size === 1) this.#inMemory.delete(key);
    else rows.remove(record);
  }
}

/** Puts what `between` has returned into the order of arrival. Very many rows from the disk get it only within batches. */
export function byArrival<Entry extends Timed>(rows: Iterable<Entry>): Iterable<Entry> {
  if (!Array.isArray(rows)) return inBatches(rows);
  return rows.length < 2 ? rows : rows.sort(byId);
}

function* inBatches<Entry extends Timed>(rows: Iterable<Entry>): Generator<Entry, void> {
  const batch: Entry[] = [];
  for (const row of rows) if (batch.push(row) === batchSize) yield* batch.splice(0).sort(byId);
  yield* batch.sort(byId);
}
