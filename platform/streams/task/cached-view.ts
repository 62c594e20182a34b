// The views of a table whose changes wait in a cache, for the joins that both read the table and get its changes.
import type { TableView, ViewKind } from "../operators/index.ts";
import type { ValueAndTimestamp } from "../stores/api.ts";
import type { BaseStore, CachedKeys } from "../stores/task-store.ts";

/** Returns the value and the time of a stored row. */
type RowOf = (stored: unknown, key: unknown) => ValueAndTimestamp<unknown>;

const asStored: RowOf = (stored) => stored as ValueAndTimestamp<unknown>;

/** `latest` reads the store's present rows. */
export function viewOf(store: object, latest: TableView, kind: ViewKind, rowOf = asStored): TableView {
  const cached = (store as BaseStore<unknown, unknown, unknown>).cachedUpdates();
  return cached === null ? latest : new CachedView(cached, latest, kind, rowOf);
}

class CachedView implements TableView {
  time = 0;
  readonly #cached: CachedKeys<unknown, unknown>;
  readonly #latest: TableView;
  readonly #kind: ViewKind;
  readonly #rowOf: RowOf;

  constructor(cached: CachedKeys<unknown, unknown>, latest: TableView, kind: ViewKind, rowOf: RowOf) {
    this.#cached = cached;
    this.#latest = latest;
    this.#kind = kind;
    this.#rowOf = rowOf;
  }

  get(key: unknown): unknown {
    if (this.#kind === "promised") this.#cached.promise(key);
    const before = this.#kind === "sent" ? this.#cached.valueBefore(key) : undefined;
    if (before === null) return null;
    if (before === undefined) {
      const value = this.#latest.get(key);
      this.time = this.#latest.time;
      return value;
    }
    const { timestamp, value } = this.#rowOf(before, key);
    this.time = timestamp;
    return value;
  }

  isWaiting(key: unknown): boolean {
    return this.#cached.valueBefore(key) !== undefined;
  }

  getAsOf(key: unknown): unknown {
    return this.get(key);
  }
}
