// Interval join: joins rows whose event times are close to each other. A row is kept only until the watermark says that no match for it can come any more.

import type { RowKey } from "../base/keys.ts";
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import { rowKinds } from "../base/row.ts";
import { endOfInput, SeveralInputs } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { spendSteps } from "../base/work-meter.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { concatenate } from "./join.ts";
import { TimedRows } from "./timed-rows.ts";

export interface IntervalSide {
  /** Returns the row's join key. Undefined: the row cannot match any other, because a column of its key is null. */
  readonly keyOf: RowFunction<RowKey | undefined>;
  readonly timeOf: RowFunction<number>;
  /** Whether rows of this side that have no match are also sent, with nulls in place of the other side's columns, as in an outer join. */
  readonly keepsAll: boolean;
  readonly columnCount: number;
}

export interface IntervalJoinOptions {
  readonly left: IntervalSide;
  readonly right: IntervalSide;
  /** The time of a left row must be between that of the right row plus `lowerMs` and that of the right row plus `upperMs`, both included. */
  readonly lowerMs: number;
  readonly upperMs: number;
  /** How much longer than needed rows are kept, so that the join looks for expired rows less often. Flink's `table.exec.interval-join.min-cleanup-interval`. */
  readonly cleanupIntervalMs: number;
  /** The whole condition of the join, as a function of the joined row. */
  readonly condition: RowFunction | null;
}

class WaitingRow extends StateRecord {
  readonly side: 0 | 1;
  readonly row: Row;
  readonly time: number;
  isMatched: boolean;

  constructor(side: 0 | 1, row: Row, time: number, isMatched: boolean) {
    super();
    this.side = side;
    this.row = row;
    this.time = time;
    this.isMatched = isMatched;
  }
}

/** The rows of both sides that have the same join key, or those whose key is null. */
interface Bucket {
  readonly rows: readonly [TimedRows<WaitingRow>, TimedRows<WaitingRow>];
  /** For each side, the watermark at which its expired rows are removed. Null: the side has no rows. */
  readonly cleanupAt: [number | null, number | null];
}

interface Side extends IntervalSide {
  /** A row of the other side matches if it is at most `beforeMs` older and at most `afterMs` younger than the row of this side. */
  readonly beforeMs: number;
  readonly afterMs: number;
}

export class IntervalJoin extends SeveralInputs {
  readonly #options: IntervalJoinOptions;
  readonly #sides: readonly [Side, Side];
  readonly #buckets = new Map<RowKey | undefined, Bucket>();
  readonly #cleanups = new TimeQueue<{ readonly key: RowKey | undefined; readonly side: 0 | 1 }>();
  /** For each side, the time up to which its rows have expired. */
  readonly #expiredUntil: [number, number] = [0, 0];
  readonly #state: StateTable<WaitingRow>;

  constructor(options: IntervalJoinOptions) {
    super(2);
    this.#options = options;
    const { left, lowerMs, right, upperMs } = options;
    this.#sides = [
      { ...left, beforeMs: upperMs, afterMs: -lowerMs },
      { ...right, beforeMs: -lowerMs, afterMs: upperMs },
    ];
    this.#state = new StateTable<WaitingRow>(this, {
      ttlMs: 0,
      all: () => this.#all(),
      save: ({ isMatched, row, side, time }) => [side, row, time, isMatched],
      keyOf: ([side, row]) => this.#sides[side as 0 | 1].keyOf(row as Row),
      load: ([side, row, time, isMatched]) => {
        const waiting = new WaitingRow(side as 0 | 1, row as Row, time as number, isMatched as boolean);
        this.#keep(this.#sides[waiting.side].keyOf(waiting.row), waiting);
        return waiting;
      },
    });
  }

  override onRow(input: number, _kind: RowKind, row: Row): void {
    const side = input as 0 | 1;
    const own = this.#sides[side];
    const key = own.keyOf(row);
    const time = own.timeOf(row);
    const latestMatch = time + own.afterMs;
    let isMatched = false;
    if (key !== undefined && this.#expiredUntil[1 - side]! < latestMatch)
      isMatched = this.#sendMatches(side, key, row, time);
    this.noteLate(!isMatched && Math.max(time, latestMatch) < this.watermark);
    // A row whose key is null never finds a match, but in an outer join it waits like all others until it is sent without one.
    if ((key !== undefined || own.keepsAll) && this.#time < latestMatch) {
      const waiting = new WaitingRow(side, row, time, isMatched);
      this.#keep(key, waiting);
      this.#state.add(waiting);
    } else if (!isMatched && own.keepsAll) this.#sendAlone(side, row);
  }

  protected override advance(time: number): void {
    for (const { time: dueAt, what } of this.#cleanups.takeUntil(time)) {
      const bucket = this.#buckets.get(what.key);
      if (bucket?.cleanupAt[what.side] !== dueAt) continue;
      this.#expiredUntil[what.side] = this.#expiryOf(what.side);
      this.#removeExpired(what.key, bucket, what.side);
    }
    super.advance(time);
  }

  get #time(): number {
    return Math.max(this.watermark, 0);
  }

  /** Returns the time up to which rows of this side have expired: they cannot match any row that is yet to come. */
  #expiryOf(side: 0 | 1): number {
    return this.#time === endOfInput ? endOfInput : this.#time - this.#sides[side].afterMs - 1;
  }

  #sendMatches(side: 0 | 1, key: RowKey, row: Row, time: number): boolean {
    const own = this.#sides[side];
    const otherSide = side === 0 ? 1 : 0;
    const expiry = this.#expiryOf(otherSide);
    this.#expiredUntil[otherSide] = expiry;
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) return false;
    let isMatched = false;
    let pairs = 0;
    for (const other of bucket.rows[otherSide].between(time - own.beforeMs, time + own.afterMs)) {
      if (++pairs > 1) spendSteps();
      const joined = side === 0 ? concatenate(row, other.row) : concatenate(other.row, row);
      if (this.#options.condition !== null && this.#options.condition(joined) !== true) continue;
      isMatched = true;
      this.output.onRow(rowKinds.insert, joined);
      if (other.isMatched) continue;
      other.isMatched = true;
      if (this.#sides[otherSide].keepsAll) this.#state.change(other);
    }
    if (bucket.rows[otherSide].firstTime <= expiry) this.#takeExpired(bucket, otherSide, expiry);
    return isMatched;
  }

  #keep(key: RowKey | undefined, waiting: WaitingRow): void {
    let bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      bucket = { rows: [new TimedRows(), new TimedRows()], cleanupAt: [null, null] };
      this.#buckets.set(key, bucket);
    }
    bucket.rows[waiting.side].add(waiting);
    if (bucket.cleanupAt[waiting.side] === null) this.#cleanUpLater(key, bucket, waiting.side, waiting.time);
  }

  /** Plans the next removal of expired rows. It happens when the oldest row, whose time is `time`, has expired. */
  #cleanUpLater(key: RowKey | undefined, bucket: Bucket, side: 0 | 1, time: number): void {
    const dueAt = time + this.#sides[side].afterMs + this.#options.cleanupIntervalMs + 1;
    bucket.cleanupAt[side] = dueAt;
    this.#cleanups.add(dueAt, { key, side });
  }

  #removeExpired(key: RowKey | undefined, bucket: Bucket, side: 0 | 1): void {
    this.#takeExpired(bucket, side, this.#expiredUntil[side]);
    const rows = bucket.rows[side];
    bucket.cleanupAt[side] = null;
    if (rows.size > 0) this.#cleanUpLater(key, bucket, side, rows.firstTime);
    else if (bucket.rows[1 - side]!.size === 0) this.#buckets.delete(key);
  }

  #takeExpired(bucket: Bucket, side: 0 | 1, expiry: number): void {
    for (const waiting of bucket.rows[side].takeUntil(expiry)) {
      this.#state.remove(waiting);
      if (this.#sides[side].keepsAll && !waiting.isMatched) this.#sendAlone(side, waiting.row);
    }
  }

  *#all(): Iterable<WaitingRow> {
    for (const { rows } of this.#buckets.values()) for (const side of rows) yield* side;
  }

  #sendAlone(side: 0 | 1, row: Row): void {
    const nulls = new Array<unknown>(this.#sides[1 - side]!.columnCount).fill(null);
    this.output.onRow(rowKinds.insert, side === 0 ? concatenate(row, nulls) : concatenate(nulls, row));
  }
}
