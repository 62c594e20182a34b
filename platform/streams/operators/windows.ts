// Windows, and the state of an operator that aggregates over them: a table with one row for each key and window.
import type { TableState } from "./table-state.ts";

/**
 * The bounds of a window. In tumbling and hopping windows `end` is not part of the window. In sliding windows and sessions it is, and the end of a session is
 * the time of its last record.
 */
export interface Window {
  readonly start: number;
  readonly end: number;
}

/** The key of a windowed result: the record's own key, and the window. */
export interface Windowed<K> {
  readonly key: K;
  readonly window: Window;
}

/** A row of a windowed table. */
export interface WindowRow {
  readonly key: Windowed<unknown>;
  readonly value: unknown;
  /** The highest timestamp of the records from which the value was computed. */
  readonly time: number;
}

/** Windows whose bounds do not depend on the records: tumbling, hopping and unlimited ones. */
export interface FixedWindows {
  readonly sizeMs: number;
  /** The time from the start of a window to the start of the next one. */
  readonly advanceMs: number;
  /** How long after its end a window still takes records. */
  readonly graceMs: number;
  /** Returns the start of the first window that contains this time. If no window contains it, the result is after `time`. */
  firstStart(time: number): number;
}

/** The state of an aggregate over time windows. Its keys are `Windowed`. Windows that are older than the state's retention are deleted. */
export interface WindowState extends TableState {
  /** The windows of a key whose start is between `from` and `to`, both included. The latest window comes first. */
  latestFirst(key: unknown, from: number, to: number): Iterable<WindowRow>;
  /** The windows of all keys whose start is between `from` and `to`, both included, in the order of their starts and then of their keys. */
  startingBetween(from: number, to: number): Iterable<WindowRow>;
}

/**
 * The state of an aggregate over sessions. Its keys are `Windowed`, and the time of a row is the end of its session. Sessions that are older than the state's
 * retention are deleted.
 */
export interface SessionState extends TableState {
  /** The sessions of a key that end at `endMin` or later and start at `startMax` or earlier, in the order of their ends. */
  around(key: unknown, endMin: number, startMax: number): Iterable<WindowRow>;
  /** The sessions of all keys whose end is between `from` and `to`, both included, in the order of their ends. */
  endingBetween(from: number, to: number): Iterable<WindowRow>;
}
