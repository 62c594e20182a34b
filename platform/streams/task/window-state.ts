// Lets the stream engine's operators use window and session stores as the state of their windowed tables.

import type {
  ChangeListener,
  SessionState,
  TableView,
  ViewKind,
  Windowed,
  WindowRow,
  WindowState,
  WriteOutcome,
} from "../operators/index.ts";
import type { SessionStore, TimestampedWindowStore, ValueAndTimestamp } from "../stores/api.ts";
import type { RecordContext, TaskStore } from "../stores/context.ts";
import { viewOf } from "./cached-view.ts";

/** Runs an action for an earlier record. During the action, this earlier record counts as the one that is being processed. */
export type During = (record: RecordContext, action: () => void) => void;

type WindowRows = TimestampedWindowStore<unknown, unknown> & TaskStore<Windowed<unknown>, ValueAndTimestamp<unknown>>;
type SessionRows = SessionStore<unknown, unknown> & TaskStore<Windowed<unknown>, unknown>;

export class StoredWindows implements WindowState {
  time = 0;
  readonly #store: WindowRows;
  readonly #sizeMs: number;
  readonly #during: During;

  constructor(store: WindowRows, sizeMs: number, during: During) {
    this.#store = store;
    this.#sizeMs = sizeMs;
    this.#during = during;
  }

  get({ key, window }: Windowed<unknown>): unknown {
    const row = this.#store.fetch(key, window.start);
    if (row === null) return null;
    this.time = row.timestamp;
    return row.value;
  }

  getAsOf(key: Windowed<unknown>): unknown {
    return this.get(key);
  }

  put({ key, window }: Windowed<unknown>, value: unknown, time: number): WriteOutcome {
    this.#store.put(key, value === null ? null : { value, timestamp: time }, window.start);
    return "latest";
  }

  view(kind: ViewKind): TableView {
    return viewOf(this.#store, this, kind);
  }

  *latestFirst(key: unknown, from: number, to: number): Iterable<WindowRow> {
    for (const { key: start, value: row } of this.#store.backwardFetch(key, from, to)) {
      yield { key: { key, window: { start, end: start + this.#sizeMs } }, value: row.value, time: row.timestamp };
    }
  }

  *startingBetween(from: number, to: number): Iterable<WindowRow> {
    for (const { key, value: row } of this.#store.fetchAll(from, to))
      yield { key, value: row.value, time: row.timestamp };
  }

  onChange(listener: ChangeListener, needsOld: boolean): boolean {
    return this.#store.onUpdate(({ key, newValue, oldValue, record }) => {
      const time = newValue?.timestamp ?? record.timestamp;
      this.#during(record, () => listener(key, newValue?.value ?? null, oldValue?.value ?? null, time, record.headers));
    }, needsOld);
  }
}

export class StoredSessions implements SessionState {
  time = 0;
  readonly #store: SessionRows;
  readonly #during: During;

  constructor(store: SessionRows, during: During) {
    this.#store = store;
    this.#during = during;
  }

  get({ key, window }: Windowed<unknown>): unknown {
    this.time = window.end;
    return this.#store.fetchSession(key, window.start, window.end);
  }

  getAsOf(key: Windowed<unknown>): unknown {
    return this.get(key);
  }

  put(session: Windowed<unknown>, value: unknown): WriteOutcome {
    this.#store.put(session, value);
    return "latest";
  }

  view(kind: ViewKind): TableView {
    return viewOf(this.#store, this, kind, (value, key) => ({
      value,
      timestamp: (key as Windowed<unknown>).window.end,
    }));
  }

  around(key: unknown, endMin: number, startMax: number): Iterable<WindowRow> {
    return rowsOf(this.#store.findSessions(key, endMin, startMax));
  }

  endingBetween(from: number, to: number): Iterable<WindowRow> {
    return rowsOf(this.#store.findSessions(from, to));
  }

  onChange(listener: ChangeListener, needsOld: boolean): boolean {
    return this.#store.onUpdate(({ key, newValue, oldValue, record }) => {
      this.#during(record, () => listener(key, newValue, oldValue, key.window.end, record.headers));
    }, needsOld);
  }
}

function* rowsOf(sessions: ReturnType<SessionRows["fetch"]>): Iterable<WindowRow> {
  for (const { key, value } of sessions) yield { key, value, time: key.window.end };
}
