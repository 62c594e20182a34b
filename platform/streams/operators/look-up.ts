// Joins a stream with a table: looks up one row of the table for each record. When the table changes, no result is sent.
import type { KeptTime } from "./kept-time.ts";
import { type Headers, NullKeyError, Operator } from "./operator.ts";
import type { RecordFunction } from "./stream.ts";
import type { TableView } from "./table-state.ts";

export interface LookUpOptions {
  readonly table: TableView;
  /** Returns the key of the table's row that the record is joined with. */
  readonly keyOf: RecordFunction<unknown>;
  readonly join: (value: unknown, row: unknown, key: unknown) => unknown;
  /** Whether a record is left out if the table has no row for it. */
  readonly needsRow: boolean;
}

export class LookUp extends Operator {
  readonly #options: LookUpOptions;

  constructor(options: LookUpOptions) {
    super();
    this.#options = options;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    const { keyOf, needsRow } = this.#options;
    if (value === null) return this.drop("nullValue");
    const tableKey = keyOf(key, value);
    if (needsRow && tableKey === null) return this.drop("nullKey");
    this.join(key, value, time, headers, tableKey);
  }

  /** Joins a record with the table's row whose key is `tableKey`. */
  protected join(key: unknown, value: unknown, time: number, headers: Headers, tableKey: unknown): void {
    const { join, needsRow } = this.#options;
    const row = tableKey === null ? null : this.#rowOf(tableKey, time);
    if (row !== null || !needsRow) this.forward(key, join(value, row, key), time, headers);
  }

  #rowOf(tableKey: unknown, time: number): unknown {
    try {
      return this.#options.table.getAsOf(tableKey, time);
    } catch (error) {
      if (error instanceof NullKeyError && !this.#options.needsRow) return null;
      throw error;
    }
  }
}

/** Records that wait for late changes of the table, in the order of their times. */
export interface WaitingRecords {
  /** Reads the records that wait from before a restart. Returns their highest time, or -1. */
  resume(): number;
  add(key: unknown, value: unknown, time: number): void;
  /** Removes the records with this time or an earlier one, and passes each of them to `callback`. */
  release(time: number, callback: (key: unknown, value: unknown, time: number, headers: Headers) => void): void;
}

export interface DelayedLookUpOptions extends LookUpOptions {
  readonly waiting: WaitingRecords;
  /** How long a record waits for changes of the table that come late. */
  readonly graceMs: number;
  /** The highest time of the records so far. */
  readonly streamTime: KeptTime;
  /**
   * Whether records without a key are accepted. They are joined immediately, without waiting for late changes of the table. If this is false, the operator
   * throws.
   */
  readonly acceptsNullKeys: boolean;
}

/**
 * Joins each record with the row as it was at the record's time. The record waits until stream time is `graceMs` later than its own time, so that late changes
 * of the table have arrived. If stream time is already later than that when the record comes, the record is joined at once.
 */
export class LookUpAfterGrace extends LookUp {
  readonly #options: DelayedLookUpOptions;
  #streamTime = -1;

  constructor(options: DelayedLookUpOptions) {
    super(options);
    this.#options = options;
  }

  /** Reads the highest time of the waiting records. The constructor cannot do this, because the store with these records is restored later. */
  override begin(): void {
    this.#streamTime = Math.max(this.#options.waiting.resume(), this.#options.streamTime.get());
  }

  protected override join(key: unknown, value: unknown, time: number, headers: Headers, tableKey: unknown): void {
    const { acceptsNullKeys, graceMs, waiting } = this.#options;
    if (key === null && !acceptsNullKeys)
      throw new TypeError(
        "a record without a key cannot wait for a versioned table: filter such records out before the join",
      );
    if (key === null || time < this.#streamTime - graceMs || !this.#keep(key, value, time))
      super.join(key, value, time, headers, tableKey);
    else {
      this.#streamTime = Math.max(this.#streamTime, time);
      this.#options.streamTime.set(this.#streamTime);
    }
    waiting.release(this.#streamTime - graceMs, (waitingKey, ...record) =>
      super.join(waitingKey, ...record, this.#options.keyOf(waitingKey, record[0])),
    );
  }

  /** Returns false if the key counts as null. */
  #keep(key: unknown, value: unknown, time: number): boolean {
    try {
      this.#options.waiting.add(key, value, time);
      return true;
    } catch (error) {
      if (error instanceof NullKeyError) return false;
      throw error;
    }
  }
}
