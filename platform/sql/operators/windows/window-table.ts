// The table functions TUMBLE, HOP, CUMULATE and SESSION. They add three columns to each row: the start of its window, the end, and `window_time`, which is the
// last millisecond of the window.

import { holdsNoRecord, type Work } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { KeyTimers } from "../state/key-timers.ts";
import { byArrival, RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord } from "../state/state-table.ts";
import type { FixedWindow, FixedWindows, WindowZone } from "./windows.ts";

interface WindowTableOptions {
  readonly zone: WindowZone;
  /** Returns the event time in milliseconds since 1970. Null: the row has none, so it belongs to no window. */
  readonly timeOf: RowFunction<number | null>;
}

function withWindow(row: Row, { end, start }: FixedWindow, zone: WindowZone): Row {
  // The last of the three columns is `window_time`: the last millisecond of the window. It is an event time, so later operators can use it as one.
  return [...row, start, end, zone.closesAt(end)];
}

/** TUMBLE, HOP and CUMULATE: sends each row once for each window that it belongs to. */
export class AssignWindows extends SingleInput {
  readonly #options: WindowTableOptions & { readonly windows: FixedWindows };

  constructor(options: WindowTableOptions & { readonly windows: FixedWindows }) {
    super();
    this.#options = options;
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { timeOf, windows, zone } = this.#options;
    const time = timeOf(row);
    if (time === null) return this.drop("nullTime");
    const own = windows.windowsOf(zone.toLocal(time));
    for (const window of own) this.output.onRow(kind, withWindow(row, window, zone));
    if (own.length > 1) this.backlog.spend(own.length - 1);
  }
}

class SessionRow extends StateRecord {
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

/** SESSION: the bounds of a session are known only when it has ended, so its rows wait until then. */
export class AssignSessions extends SingleInput {
  readonly #options: WindowTableOptions & { readonly gapMs: number; readonly partitionBy: readonly number[] };
  readonly #keyOf: RowFunction<RowKey>;
  readonly #rows: RowsByTime<SessionRow>;
  /** For each key, the earliest time at which its first session can end. */
  readonly #due: KeyTimers;
  /** The times of the first and the last row of a key's first session, when it was last looked at. */
  readonly #known = new Map<RowKey, readonly [first: number, last: number]>();

  constructor(options: WindowTableOptions & { readonly gapMs: number; readonly partitionBy: readonly number[] }) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#rows = RowsByTime.open<SessionRow>(this, {
      save: ({ kind, row, time }) => [kind, row, time],
      make: ([kind, row, time]) => new SessionRow(kind as RowKind, row as Row, time as number),
      keyOf: ({ row }) => this.#keyOf(row),
      onRestored: ({ row, time }) => this.#due.set(this.#keyOf(row), this.#closesAt(time)),
    });
    this.#due = new KeyTimers(this.#rows.table.heaps);
    this.#rows.table.heaps.hints.push(this.#known);
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { timeOf, zone } = this.#options;
    const utcTime = timeOf(row);
    if (utcTime === null) return this.drop("nullTime");
    const key = this.#keyOf(row);
    const time = zone.toLocal(utcTime);
    if (this.noteLate(this.#closesAt(time) <= this.watermark && !this.#touchesSession(key, time)))
      return this.drop("late");
    this.#due.set(key, this.#closesAt(time));
    this.#rows.add(key, new SessionRow(kind, row, time));
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#closeUntil(time), time);
    else super.advance(time);
  }

  #touchesSession(key: RowKey, time: number): boolean {
    const { gapMs } = this.#options;
    const next = this.#rows.first(key, time - gapMs);
    return next !== undefined && next.time <= time + gapMs;
  }

  /** The watermark that closes a session whose last row has this time. */
  #closesAt(time: number): number {
    return this.#options.zone.closesAt(time + this.#options.gapMs);
  }

  *#closeUntil(watermark: number): Work {
    for (const [key, , dueAt] of this.#due.takeUntil(watermark)) {
      const first = this.#rows.first(key);
      if (first !== undefined) yield* this.#closeFirst(key, first.time, dueAt);
      yield holdsNoRecord;
    }
  }

  /** Sends the key's first session, which begins at `start`, unless it ends after `dueAt`. */
  *#closeFirst(key: RowKey, start: number, dueAt: number): Work {
    const { gapMs, zone } = this.#options;
    const [knownStart, knownLast = start] = this.#known.get(key) ?? [];
    let last = knownStart === start ? knownLast : start;
    for (let before = Number.NaN; before !== last; yield) {
      before = last;
      last = this.#rows.lastUntil(key, last + gapMs)!.time;
    }
    if (this.#closesAt(last) > dueAt) {
      this.#known.set(key, [start, last]);
      return this.#due.set(key, this.#closesAt(last));
    }
    this.#known.delete(key);
    for (const waiting of byArrival(this.#rows.until(key, last))) {
      this.#rows.remove(key, waiting);
      yield this.output.onRow(waiting.kind, withWindow(waiting.row, { start, end: last + gapMs }, zone));
    }
    const next = this.#rows.first(key);
    if (next !== undefined) this.#due.set(key, this.#closesAt(next.time));
  }
}
