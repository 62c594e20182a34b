// Lets the stream engine's operators use key-value stores as the state of their tables.

import type { ChangeListener, TableState, TableView, ViewKind, WriteOutcome } from "../operators/index.ts";
import type { TimestampedKeyValueStore, ValueAndTimestamp, VersionedKeyValueStore } from "../stores/api.ts";
import type { TaskStore } from "../stores/context.ts";
import { viewOf } from "./cached-view.ts";
import type { CurrentRecord } from "./current-record.ts";

type Row = ValueAndTimestamp<unknown>;

export class TimestampedTableState implements TableState {
  time = 0;
  readonly #store: TimestampedKeyValueStore<unknown, unknown> & TaskStore<unknown, Row>;
  readonly #record: CurrentRecord;

  constructor(store: TimestampedKeyValueStore<unknown, unknown> & TaskStore<unknown, Row>, record: CurrentRecord) {
    this.#store = store;
    this.#record = record;
  }

  get(key: unknown): unknown {
    const row = this.#store.get(key);
    if (row === null) return null;
    this.time = row.timestamp;
    return row.value;
  }

  view(kind: ViewKind): TableView {
    return viewOf(this.#store, this, kind);
  }

  getAsOf(key: unknown): unknown {
    return this.get(key);
  }

  put(key: unknown, value: unknown, time: number): WriteOutcome {
    this.#store.put(key, value === null ? null : { value, timestamp: time });
    return "latest";
  }

  onChange(listener: ChangeListener, needsOld: boolean): boolean {
    return this.#store.onUpdate(({ key, newValue, oldValue, record }) => {
      const time = newValue?.timestamp ?? record.timestamp;
      this.#record.during(record, () =>
        listener(key, newValue?.value ?? null, oldValue?.value ?? null, time, record.headers),
      );
    }, needsOld);
  }
}

/** A table that keeps old versions of its rows. */
export class VersionedTableState implements TableState {
  time = 0;
  readonly #store: VersionedKeyValueStore<unknown, unknown>;

  constructor(store: VersionedKeyValueStore<unknown, unknown>) {
    this.#store = store;
  }

  get(key: unknown): unknown {
    return this.#valueOf(this.#store.get(key));
  }

  view(): TableView {
    return this;
  }

  getAsOf(key: unknown, time: number): unknown {
    return this.#valueOf(this.#store.get(key, time));
  }

  put(key: unknown, value: unknown, time: number): WriteOutcome {
    const validTo = this.#store.put(key, value, time);
    if (validTo === "expired") return validTo;
    return validTo === null ? "latest" : "older";
  }

  /**
   * Returns false, which tells the operator that it must send each change itself. Changes of a versioned table are never combined into one, because every
   * version is sent.
   */
  onChange(): boolean {
    return false;
  }

  #valueOf(version: { readonly value: unknown; readonly timestamp: number } | null): unknown {
    if (version === null) return null;
    this.time = version.timestamp;
    return version.value;
  }
}
