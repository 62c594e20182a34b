// The table functions TUMBLE, HOP, CUMULATE and SESSION. They add three columns to each row: the start of its window, the end, and `window_time`, which is the
// last millisecond of the window.
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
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
    const { timeOf, windows, zone } = this.#options;
    const time = timeOf(row);
    if (time === null) return this.drop("nullTime");
    for (const window of windows.windowsOf(zone.toLocal(time))) this.output.onRow(kind, withWindow(row, window, zone));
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

interface Session {
  start: number;
  end: number;
  rows: SessionRow[];
  isOpen: boolean;
}

/** SESSION: the bounds of a session are known only when it has ended, so its rows wait until then. */
export class AssignSessions extends SingleInput {
  readonly #options: WindowTableOptions & { readonly gapMs: number; readonly partitionBy: readonly number[] };
  readonly #keyOf: RowFunction<RowKey>;
  readonly #sessions = new Map<RowKey, Session[]>();
  readonly #due = new TimeQueue<{ readonly key: RowKey; readonly session: Session }>();
  readonly #state: StateTable<SessionRow>;

  constructor(options: WindowTableOptions & { readonly gapMs: number; readonly partitionBy: readonly number[] }) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#state = new StateTable<SessionRow>(this, {
      ttlMs: 0,
      all: () => [...this.#sessions.values()].flat().flatMap(({ rows }) => rows),
      save: ({ kind, row, time }) => [kind, row, time],
      keyOf: ([, row]) => this.#keyOf(row as Row),
      load: ([kind, row, time]) => {
        const waiting = new SessionRow(kind as RowKind, row as Row, time as number);
        this.#put(waiting, this.#touching(waiting));
        return waiting;
      },
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    const { gapMs, timeOf, zone } = this.#options;
    const time = timeOf(row);
    if (time === null) return this.drop("nullTime");
    const waiting = new SessionRow(kind, row, zone.toLocal(time));
    const touched = this.#touching(waiting);
    if (this.noteLate(touched.length === 0 && zone.closesAt(waiting.time + gapMs) <= this.watermark))
      return this.drop("late");
    this.#put(waiting, touched);
    this.#state.add(waiting);
  }

  protected override advance(time: number): void {
    for (const { time: dueAt, what } of this.#due.takeUntil(time)) {
      if (!what.session.isOpen) continue;
      const closesAt = this.#options.zone.closesAt(what.session.end);
      // More rows have come since the session was added to the queue, so it ends later.
      if (closesAt > dueAt) this.#due.add(closesAt, what);
      else this.#send(what.key, what.session);
    }
    super.advance(time);
  }

  #touching({ row, time }: SessionRow): Session[] {
    const end = time + this.#options.gapMs;
    return (this.#sessions.get(this.#keyOf(row)) ?? []).filter(
      (session) => session.start <= end && session.end >= time,
    );
  }

  /** Adds a row to a session. `touched` are the sessions that are close enough to the row; if there are several, they become one. */
  #put(waiting: SessionRow, touched: readonly Session[]): void {
    const end = waiting.time + this.#options.gapMs;
    const [only] = touched;
    if (only !== undefined && touched.length === 1) {
      only.start = Math.min(only.start, waiting.time);
      only.end = Math.max(only.end, end);
      only.rows.push(waiting);
      return;
    }
    const session: Session = {
      start: Math.min(waiting.time, ...touched.map(({ start }) => start)),
      end: Math.max(end, ...touched.map((each) => each.end)),
      rows: [...touched.flatMap(({ rows }) => rows), waiting],
      isOpen: true,
    };
    for (const old of touched) old.isOpen = false;
    const key = this.#keyOf(waiting.row);
    const others = (this.#sessions.get(key) ?? []).filter(({ isOpen }) => isOpen);
    this.#sessions.set(key, [...others, session]);
    this.#due.add(this.#options.zone.closesAt(session.end), { key, session });
  }

  #send(key: RowKey, session: Session): void {
    session.isOpen = false;
    const others = this.#sessions.get(key)!.filter(({ isOpen }) => isOpen);
    if (others.length === 0) this.#sessions.delete(key);
    else this.#sessions.set(key, others);
    for (const waiting of session.rows) {
      this.#state.remove(waiting);
      this.output.onRow(waiting.kind, withWindow(waiting.row, session, this.#options.zone));
    }
  }
}
