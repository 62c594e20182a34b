// The table functions TUMBLE, HOP, CUMULATE and SESSION. They add three columns to each row: the start of its window, the end, and `window_time`, which is the
// last millisecond of the window.

import { holdsNoRecord, type Work } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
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
  /** Each session has at least one timer, with its key and the time of one of its rows. */
  readonly #due: TimeQueue<readonly [key: RowKey, time: number]>;

  constructor(options: WindowTableOptions & { readonly gapMs: number; readonly partitionBy: readonly number[] }) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#rows = RowsByTime.open<SessionRow>(this, {
      save: ({ kind, row, time }) => [kind, row, time],
      make: ([kind, row, time]) => new SessionRow(kind as RowKind, row as Row, time as number),
      keyOf: ({ row }) => this.#keyOf(row),
      onRestored: ({ row, time }) => this.#watch(this.#keyOf(row), time),
    });
    this.#due = new TimeQueue({ evictedWith: this.#rows.table.heaps });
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
    this.#watch(key, time);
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

  /** Sets a timer for a new row, unless its session is known to have one. */
  #watch(key: RowKey, time: number): void {
    const { gapMs } = this.#options;
    if (!this.#rows.hasInMemory(key, time - gapMs, time + gapMs)) this.#due.add(this.#closesAt(time), [key, time]);
  }

  *#closeUntil(watermark: number): Work {
    const { gapMs, zone } = this.#options;
    for (const { time: dueAt, what } of this.#due.takeUntil(watermark)) {
      const [key, known] = what;
      const last = this.#rows.lastUntil(key, known + gapMs)?.time;
      // Another timer of the same session has closed it.
      if (last === undefined || last < known) continue;
      if (last > known) this.#due.add(Math.max(this.#closesAt(last), dueAt), [key, last]);
      else {
        // The key's earlier sessions are closed already.
        const session = { start: this.#rows.first(key)!.time, end: last + gapMs };
        for (const waiting of byArrival(this.#rows.until(key, last))) {
          this.#rows.remove(key, waiting);
          yield this.output.onRow(waiting.kind, withWindow(waiting.row, session, zone));
        }
      }
      yield holdsNoRecord;
    }
  }
}
