// The operators of tables: those that make a table from records, those that derive one table from another, and one that turns a table's changes back into
// records.
import { type Headers, Operator } from "./operator.ts";
import type { KeyValue, RecordFunction, ValueFunction } from "./stream.ts";
import { TableOperator, type TableOptions } from "./table-operator.ts";

export interface ReadTableOptions extends TableOptions {
  /** Whether a record is ignored if it is older than the table's present row for its key. Needs a stored table. Default: false. */
  readonly ignoresOlder?: boolean;
}

/** Reads records as a table: each record replaces the value of its key, and null deletes it. */
export class ReadTable extends TableOperator {
  readonly #ignoresOlder: boolean;

  constructor(options: ReadTableOptions) {
    super(options);
    this.#ignoresOlder = options.ignoresOlder === true && options.state !== null;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    if (key === null) return this.drop("nullKey");
    const { state } = this;
    const row = state !== null && (this.sendsOld || this.#ignoresOlder) ? state.get(key) : null;
    if (this.#ignoresOlder && row !== null && state!.time > time) return this.drop("outdated");
    const old = this.sendsOld ? row : null;
    this.change(key, value, old, time, headers, true);
  }
}

/** Derives a table with the same keys: each row's value is a function of the original row's value. Null from the function leaves the row out. */
abstract class DeriveTable extends TableOperator {
  protected abstract derive(key: unknown, value: unknown): unknown;

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    const newValue = value === null ? null : this.derive(key, value);
    const oldValue = this.sendsOld ? this.#old(key, old) : null;
    if (!this.isNeedless(newValue, oldValue)) this.change(key, newValue, oldValue, time, headers, isLatest);
  }

  /** Whether the change has no effect on the next operators, so that it need not be sent. */
  protected isNeedless(_value: unknown, _old: unknown): boolean {
    return false;
  }

  #old(key: unknown, old: unknown): unknown {
    if (this.state !== null) return this.state.get(key);
    return old === null ? null : this.derive(key, old);
  }
}

export class FilterTable extends DeriveTable {
  readonly #predicate: RecordFunction<boolean>;
  readonly #wanted: boolean;
  readonly #sendsAllChanges: boolean;

  /** `sendsAllChanges`: a deletion is sent even for a row that was never in the result. This is for versioned inputs, where each version counts. */
  constructor(predicate: RecordFunction<boolean>, wanted: boolean, sendsAllChanges: boolean, options: TableOptions) {
    super(options);
    this.#predicate = predicate;
    this.#wanted = wanted;
    this.#sendsAllChanges = sendsAllChanges;
  }

  protected override derive(key: unknown, value: unknown): unknown {
    return Boolean(this.#predicate(key, value)) === this.#wanted ? value : null;
  }

  /** If a row was not in the table before and is not in it now, no deletion is sent. Only the old value can tell this. */
  protected override isNeedless(value: unknown, old: unknown): boolean {
    return this.sendsOld && !this.#sendsAllChanges && value === null && old === null;
  }
}

export class MapTable extends DeriveTable {
  readonly #mapper: ValueFunction<unknown>;

  constructor(mapper: ValueFunction<unknown>, options: TableOptions) {
    super(options);
    this.#mapper = mapper;
  }

  protected override derive(key: unknown, value: unknown): unknown {
    return this.#mapper(value, key);
  }
}

/** Sends each change as a record: the new value, or null for a deleted row. */
export class TableToRecords extends Operator {
  override onChange(key: unknown, value: unknown, _old: unknown, time: number, headers: Headers): void {
    this.forward(key, value, time, headers);
  }
}

/**
 * Gives each row the key of its group, for an aggregate. If a row moves to another group, its old value is first removed from the old group, and then its new
 * value is added to the new one. Rows whose new key or value is null take no part.
 */
export class RegroupTable extends Operator {
  readonly #mapper: RecordFunction<KeyValue<unknown, unknown>>;
  readonly #isSameKey: (one: unknown, other: unknown) => boolean;

  constructor(
    mapper: RecordFunction<KeyValue<unknown, unknown>>,
    isSameKey: (one: unknown, other: unknown) => boolean,
  ) {
    super();
    this.#mapper = mapper;
    this.#isSameKey = isSameKey;
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    if (!isLatest) return this.drop("outdatedInGroup");
    const added = this.#map(key, value);
    const removed = this.#map(key, old);
    if (added !== null && removed !== null && this.#isSameKey(added.key, removed.key))
      return this.forwardChange(added.key, added.value, removed.value, time, headers, true);
    if (removed !== null) this.forwardChange(removed.key, null, removed.value, time, headers, true);
    if (added !== null) this.forwardChange(added.key, added.value, null, time, headers, true);
  }

  #map(key: unknown, value: unknown): KeyValue<unknown, unknown> | null {
    if (value === null) return null;
    const mapped = this.#mapper(key, value);
    return mapped.key === null || mapped.value === null ? null : mapped;
  }
}
