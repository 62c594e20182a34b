// Interval join: joins rows whose event times are close to each other. A row is kept only until the watermark says that no match for it can come any more.

import { holdsNoRecord, type Work } from "../base/backlog.ts";
import type { RowKey } from "../base/keys.ts";
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import { rowKinds } from "../base/row.ts";
import { endOfInput, SeveralInputs } from "../base/row-operator.ts";
import { spendSteps } from "../base/work-meter.ts";
import { KeyTimers } from "../state/key-timers.ts";
import { byArrival, RowsByTime, type RowsByTimeOptions } from "../state/rows-by-time.ts";
import { StateRecord } from "../state/state-table.ts";
import { concatenate } from "./join.ts";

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

interface Side extends IntervalSide {
  /** A row of the other side matches if it is at most `beforeMs` older and at most `afterMs` younger than the row of this side. */
  readonly beforeMs: number;
  readonly afterMs: number;
}

export class IntervalJoin extends SeveralInputs {
  readonly #options: IntervalJoinOptions;
  readonly #sides: readonly [Side, Side];
  /** The rows of each side by their join keys. Those that cannot match have the key null. */
  readonly #rows: readonly RowsByTime<WaitingRow>[];
  /** For each side and key, the watermark at which its expired rows are removed. */
  readonly #cleanups: KeyTimers;
  /** For each side, the time up to which its rows have expired. */
  readonly #expiredUntil: [number, number] = [0, 0];
  /** How far the join's watermark stays behind. A waiting row is sent with its own time, and would otherwise be late for a window that follows. */
  readonly #delayMs: number;

  constructor(options: IntervalJoinOptions) {
    super(2);
    this.#options = options;
    const { left, lowerMs, right, upperMs } = options;
    this.#sides = [
      { ...left, beforeMs: upperMs, afterMs: -lowerMs },
      { ...right, beforeMs: -lowerMs, afterMs: upperMs },
    ];
    const waits = this.#sides.map(({ afterMs, keepsAll }) => afterMs + (keepsAll ? options.cleanupIntervalMs + 1 : 0));
    this.#delayMs = Math.max(0, ...waits);
    const joinKeyOf = ({ row, side }: WaitingRow): RowKey | undefined => this.#sides[side].keyOf(row);
    const stored: RowsByTimeOptions<WaitingRow> = {
      save: ({ isMatched, row, side, time }) => [side, row, time, isMatched],
      make: (values) => new WaitingRow(...(values as ConstructorParameters<typeof WaitingRow>)),
      keyOf: (waiting) => joinKeyOf(waiting) ?? null,
      subtaskKeyOf: joinKeyOf,
      laneOf: ({ side }) => side,
      onRestored: (waiting) => this.#watch(joinKeyOf(waiting) ?? null, waiting),
    };
    this.#rows = RowsByTime.openLanes(this, stored, 2);
    this.#cleanups = new KeyTimers(this.#rows[0]!.table.heaps, 2);
  }

  override onRow(input: number, _kind: RowKind, row: Row): void {
    const side = input as 0 | 1;
    const own = this.#sides[side];
    const key = own.keyOf(row);
    const added = new WaitingRow(side, row, own.timeOf(row), false);
    const otherSide = side === 0 ? 1 : 0;
    if (key === undefined || this.#expiredUntil[otherSide] >= added.time + own.afterMs) return this.#keep(key, added);
    this.#expiredUntil[otherSide] = this.#expiryOf(otherSide);
    const oldest = this.#rows[otherSide]!.first(key);
    if (oldest === undefined) this.#keep(key, added);
    else this.backlog.run(this.#join(key, added, oldest.time));
  }

  protected override advance(time: number): void {
    const sentTime = time === endOfInput ? time : time - this.#delayMs;
    if (this.#cleanups.isDue(time)) this.release(this.#cleanUp(time), sentTime);
    else super.advance(sentTime);
  }

  get #time(): number {
    return Math.max(this.watermark, 0);
  }

  /** Returns the time up to which rows of this side have expired: they cannot match any row that is yet to come. */
  #expiryOf(side: 0 | 1): number {
    return this.#time === endOfInput ? endOfInput : this.#time - this.#sides[side].afterMs - 1;
  }

  /** `oldestTime`: that of the first row with this key on the other side. */
  *#join(key: RowKey, added: WaitingRow, oldestTime: number): Work {
    const { row, side, time } = added;
    const { afterMs, beforeMs } = this.#sides[side];
    const otherSide = side === 0 ? 1 : 0;
    const others = this.#rows[otherSide]!;
    let pairs = 0;
    for (const other of byArrival(others.between(key, time - beforeMs, time + afterMs))) {
      if (++pairs > 1) yield spendSteps();
      const joined = side === 0 ? concatenate(row, other.row) : concatenate(other.row, row);
      if (this.#options.condition !== null && this.#options.condition(joined) !== true) continue;
      added.isMatched = true;
      this.output.onRow(rowKinds.insert, joined);
      if (other.isMatched) continue;
      other.isMatched = true;
      if (this.#sides[otherSide].keepsAll) others.table.change(other);
    }
    if (oldestTime <= this.#expiredUntil[otherSide]) yield* this.#removeExpired(key, otherSide);
    this.#keep(key, added);
  }

  /** Stores a new row if later ones can still match it. */
  #keep(key: RowKey | undefined, added: WaitingRow): void {
    const { isMatched, row, side, time } = added;
    const { afterMs, keepsAll } = this.#sides[side];
    const latestMatch = time + afterMs;
    this.noteLate(!isMatched && Math.max(time, latestMatch) < this.watermark);
    // A row whose key is null never finds a match, but in an outer join it waits like all others until it is sent without one.
    if ((key !== undefined || keepsAll) && this.#time < latestMatch) {
      this.#watch(key ?? null, added);
      this.#rows[side]!.add(key ?? null, added);
    } else if (!isMatched && keepsAll) this.#sendAlone(side, row);
  }

  #watch(key: RowKey, waiting: WaitingRow): void {
    if (this.#cleanups.has(key, waiting.side)) return;
    // Rows on disk have a timer there.
    if (this.#rows[waiting.side]!.first(key) === undefined) this.#cleanUpAfter(key, waiting);
  }

  /** Plans the next removal of expired rows. It happens when this row has expired. */
  #cleanUpAfter(key: RowKey, { side, time }: WaitingRow): void {
    this.#cleanups.set(key, time + this.#sides[side].afterMs + this.#options.cleanupIntervalMs + 1, side);
  }

  *#cleanUp(time: number): Work {
    for (const [key, lane] of this.#cleanups.takeUntil(time)) {
      const side = lane as 0 | 1;
      this.#expiredUntil[side] = this.#expiryOf(side);
      yield* this.#removeExpired(key, side);
      const oldest = this.#rows[side]!.first(key);
      if (oldest !== undefined) this.#cleanUpAfter(key, oldest);
      yield holdsNoRecord;
    }
  }

  *#removeExpired(key: RowKey, side: 0 | 1): Work {
    const rows = this.#rows[side]!;
    for (const waiting of byArrival(rows.until(key, this.#expiredUntil[side]))) {
      rows.remove(key, waiting);
      if (this.#sides[side].keepsAll && !waiting.isMatched) this.#sendAlone(side, waiting.row);
      yield;
    }
  }

  #sendAlone(side: 0 | 1, row: Row): void {
    const nulls = new Array<unknown>(this.#sides[1 - side]!.columnCount).fill(null);
    this.output.onRow(rowKinds.insert, side === 0 ? concatenate(row, nulls) : concatenate(nulls, row));
  }
}
