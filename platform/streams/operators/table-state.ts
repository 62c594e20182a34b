// The stored rows of a table: for each key a value, with the time of the newest record that went into it.
import type { Headers } from "./operator.ts";

/**
 * The outcome of a write. It is "latest" unless the table is versioned. There it is "older" if the row already has a newer version, and "expired" if the time
 * is older than the history that the table keeps, so that nothing was written.
 */
export type WriteOutcome = "latest" | "older" | "expired";

export type ChangeListener = (key: unknown, value: unknown, old: unknown, time: number, headers: Headers) => void;

/** How an operator reads the rows of a table that another operator writes. */
export interface TableView {
  /** Returns the key's value, or null. The value's time can then be read from `time`, so that no object is needed to return both. */
  get(key: unknown): unknown;
  /** The value that the key had at this time, if the table keeps versions of its rows. Otherwise the latest value. */
  getAsOf(key: unknown, time: number): unknown;
  /** Whether a cache holds back a change of the row, or of a row that it is made of. Views without a cache lack this method. */
  isWaiting?(key: unknown): boolean;
  /** The time of the value that was last returned by `get` or `getAsOf`. */
  readonly time: number;
}

/**
 * A cache lets a table's store be ahead of the changes that the table has sent. An operator that both reads the table and
 * gets its changes needs one of these views. "sent": the rows as the changes so far have left them. "promised": the
 * latest rows, and a row that was read will be sent as it is, before the next change replaces it.
 */
export type ViewKind = "sent" | "promised";

export interface TableState extends TableView {
  view(kind: ViewKind): TableView;
  /** Writes the value of a key. Null deletes the row. */
  put(key: unknown, value: unknown, time: number): WriteOutcome;
  /**
   * Called once by the operator that writes the table. Returns true if this store collects the changes of each row and combines them into one. The operator
   * then does not send its changes immediately. Instead, the store calls `listener` with each combined change, which is then sent.
   */
  onChange(listener: ChangeListener, needsOld: boolean): boolean;
}
