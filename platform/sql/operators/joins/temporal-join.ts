// FOR SYSTEM_TIME AS OF an event time: joins each left row with the version of the right row that was valid at the left row's time. A left row waits until the
// watermark of both sides has passed its time.

import { holdsNoRecord, type Work } from "../base/backlog.ts";
import type { RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SeveralInputs } from "../base/row-operator.ts";
import { KeyTimers } from "../state/key-timers.ts";
import { byArrival, RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord } from "../state/state-table.ts";
import { concatenate } from "./join.ts";

export interface TemporalSide {
  /** Returns the row's join key. Undefined: the row cannot match any other, because a column of its key is null. */
  readonly keyOf: RowFunction<RowKey | undefined>;
  readonly timeOf: RowFunction<number>;
}

export interface TemporalJoinOptions {
  readonly left: TemporalSide;
  readonly right: TemporalSide;
  readonly rightColumnCount: number;
  /** LEFT JOIN: whether left rows without a match are sent with nulls in place of the right side's columns. */
  readonly keepsLeft: boolean;
  /** Compares a left row with a version of the right row by the columns that the join compares besides the key. Null: there are no such columns. */
  readonly isSame: ((left: Row, version: Row) => boolean) | null;
  /** The part of the join condition that does not just compare the keys, as a function of the joined row. Null: there is no such part. */
  readonly condition: RowFunction | null;
  readonly ttlMs: number;
}

/**
 * Old versions of a right row are usually removed when a left row is joined. For keys without left rows they would pile up. So they are also removed each time
 * that the number of versions reaches a multiple of this number.
 */
const versionCountMax = 64;

class LeftRow extends StateRecord {
  readonly kind: RowKind;
  readonly row: Row;
  readonly time: number;

  constructor(kind: RowKind, row: Row, time: number) {
    super();
    this.kind = kind;
    this.row = row;
    this.time = time;
  }
}

/** A version of a row of the right table. It is valid from its time until the next version begins. */
class Version extends StateRecord {
  isDeleted: boolean;
  row: Row;
  readonly time: number;

  constructor(isDeleted: boolean, row: Row, time: number) {
    super();
    this.isDeleted = isDeleted;
    this.row = row;
    this.time = time;
  }
}

export class TemporalJoin extends SeveralInputs {
  readonly #options: TemporalJoinOptions;
  readonly #nulls: Row;
  /** By their join keys. Those that cannot match have the key null. */
  readonly #waiting: RowsByTime<LeftRow>;
  readonly #versions: RowsByTime<Version>;
  /** For each key, the time of its first left row that waits. */
  readonly #due: KeyTimers;

  constructor(options: TemporalJoinOptions) {
    super(2);
    this.#options = options;
    this.#nulls = new Array(options.rightColumnCount).fill(null);
    const { left, right, ttlMs } = options;
    this.#waiting = RowsByTime.open<LeftRow>(this, {
      save: ({ kind, row, time }) => [kind, row, time],
      make: ([kind, row, time]) => new LeftRow(kind as RowKind, row as Row, time as number),
      keyOf: ({ row }) => left.keyOf(row) ?? null,
      subtaskKeyOf: ({ row }) => left.keyOf(row),
      onRestored: ({ row, time }) => this.#due.set(left.keyOf(row) ?? null, time),
    });
    this.#versions = RowsByTime.open<Version>(this, {
      ttlMs,
      save: ({ isDeleted, row, time }) => [isDeleted, row, time],
      make: ([isDeleted, row, time]) => new Version(isDeleted as boolean, row as Row, time as number),
      keyOf: ({ row }) => right.keyOf(row) ?? null,
    });
    this.#due = new KeyTimers(this.#waiting.table.heaps);
  }

  override onRow(input: number, kind: RowKind, row: Row): void {
    if (input === 0) this.#onLeft(kind, row);
    else this.#onRight(kind, row);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#answer(time), time);
    else super.advance(time);
  }

  #onLeft(kind: RowKind, row: Row): void {
    const { keepsLeft, left } = this.#options;
    const key = left.keyOf(row);
    // A row whose key is null never finds a match, but with LEFT JOIN it waits like all others until it is sent without one.
    if (key === undefined && !keepsLeft) return;
    const waiting = new LeftRow(kind, row, left.timeOf(row));
    this.#due.set(key ?? null, waiting.time);
    this.#waiting.add(key ?? null, waiting);
  }

  #onRight(kind: RowKind, row: Row): void {
    const { right } = this.#options;
    const key = right.keyOf(row);
    // The old row of an update (-U) is not needed: the new row has the same time, and replaces it.
    if (key === undefined || kind === rowKinds.updateBefore) return;
    const versions = this.#versions;
    const time = right.timeOf(row);
    const same = versions.first(key, time);
    if (same?.time === time) {
      same.isDeleted = isRemoval(kind);
      same.row = row;
      return versions.table.change(same);
    }
    versions.add(key, new Version(isRemoval(kind), row, time));
    if (this.#hasPiledUp(key)) this.backlog.run(this.#removeOld(key));
  }

  #hasPiledUp(key: RowKey): boolean {
    const inMemory = this.#versions.countInMemory(key);
    if (inMemory > 1 || !this.#versions.table.hasRecordsOnDisk) return inMemory % versionCountMax === 0;
    // The versions on disk are counted once after each eviction.
    let count = 0;
    for (const _version of this.#versions.until(key, endOfInput)) if (++count === versionCountMax) return true;
    return false;
  }

  /** Joins the waiting left rows that the watermark has passed, in the order in which they came. */
  *#answer(watermark: number): Work {
    for (const [key] of this.#due.takeUntil(watermark)) {
      let hasAnswered = false;
      for (const waiting of byArrival(this.#waiting.until(key, watermark))) {
        this.#waiting.remove(key, waiting);
        hasAnswered = true;
        yield this.#send(waiting, this.#versions.lastUntil(key, waiting.time));
      }
      if (hasAnswered) yield* this.#removeOld(key);
      const next = this.#waiting.first(key);
      if (next !== undefined) this.#due.set(key, next.time);
      yield holdsNoRecord;
    }
  }

  #send({ kind, row }: LeftRow, version: Version | undefined): void {
    const { condition, isSame, keepsLeft } = this.#options;
    const isValid = version !== undefined && !version.isDeleted && !this.#versions.table.hasExpired(version);
    if (isValid && (isSame === null || isSame(row, version.row))) {
      const joined = concatenate(row, version.row);
      if (condition === null || condition(joined) === true) return this.output.onRow(kind, joined);
    }
    if (keepsLeft) this.output.onRow(kind, concatenate(row, this.#nulls));
  }

  /** Removes the versions that no left row after the watermark can need, because a later version was already valid at the watermark. */
  *#removeOld(key: RowKey): Work {
    let old: Version | null = null;
    for (const version of this.#versions.until(key, this.watermark)) {
      if (old !== null) yield this.#versions.remove(key, old);
      old = version;
    }
  }
}
