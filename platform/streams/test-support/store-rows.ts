// Returns the contents of state stores in the form in which the results of Kafka Streams were recorded, so that tests can compare the two.
import { type Serde, string } from "@blumfeld/client";
import type { KeyValue, KeyValueStore, StateStore, ValueAndTimestamp, VersionedKeyValueStore } from "../stores/api.ts";
import { TaskBufferStore } from "../stores/buffer-store.ts";
import { TaskSessionStore } from "../stores/session-store.ts";
import { TaskVersionedStore } from "../stores/versioned-store.ts";
import { TaskWindowStore } from "../stores/window-store.ts";
import type { Step } from "./golden-case.ts";
import { joinRows } from "./join-rows.ts";
import { toJson } from "./language/types.ts";

type AnyKeyValueStore = KeyValueStore<unknown, unknown>;

/**
 * Returns all rows of the store, sorted by their JSON text. A versioned store cannot list its rows, so they are looked up by `keys`. Other stores ignore
 * `keys`.
 */
export function allRows(store: StateStore, keys: ReadonlySet<unknown>, hasHeaders: boolean): unknown {
  if (store instanceof TaskBufferStore) return { buffered: store.count, bytes: store.bytes };
  const rows =
    joinRows(store) ??
    (isVersioned(store) ? versionedRows(store, keys) : Array.from(entriesOf(store), rowWith(store, hasHeaders)));
  return Array.isArray(rows) ? rows.sort((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1)) : rows;
}

function isVersioned(store: StateStore): store is VersionedKeyValueStore<unknown, unknown> {
  return !("all" in store || store instanceof TaskSessionStore);
}

function versionedRows(store: VersionedKeyValueStore<unknown, unknown>, keys: ReadonlySet<unknown>): unknown[] {
  return [...keys].flatMap((key) => {
    const row = key === null ? null : store.get(key);
    return row === null ? [] : [[toJson(key), toJson(row.value), row.timestamp]];
  });
}

/** Returns all entries of a store. Window stores have the method `all` too, like key-value stores. */
function entriesOf(store: StateStore): Iterable<KeyValue<unknown, unknown>> {
  return store instanceof TaskSessionStore ? store.fetch(null, null) : (store as AnyKeyValueStore).all();
}

/** Reads from the store what the test step asks for, and returns the result. */
export function readRows(store: StateStore | undefined, step: Step, hasHeaders: boolean): unknown {
  if (store === undefined) return null;
  if (store instanceof TaskVersionedStore) return versionRow(store, step);
  const rowOf = rowWith(store, hasHeaders);
  if (store instanceof TaskWindowStore) return Array.from(windowsOf(store, step), rowOf);
  if (store instanceof TaskSessionStore) return Array.from(sessionsOf(store, step), rowOf);
  const table = store as AnyKeyValueStore;
  if ("get" in step) {
    const value = table.get(step.get);
    return value === null ? null : rowOf({ key: step.get, value });
  }
  if ("size" in step) return table.approximateNumEntries();
  return Array.from(rangeOf(table, step), rowOf);
}

/** Returns a version of a row as `[key, value, timestamp, null]`. The null stands for the end of the version's validity, which Kafka Streams does not tell. */
function versionRow(store: TaskVersionedStore<unknown, unknown>, { asOf, get: key }: Step): unknown {
  const row = asOf === undefined ? store.get(key) : store.get(key, asOf as number);
  return row === null ? null : [toJson(key), toJson(row.value), row.timestamp, null];
}

function windowsOf(store: TaskWindowStore<unknown, unknown>, step: Step): Iterable<KeyValue<unknown, unknown>> {
  const { fetch: key, from = 0, reverse, to = Number.MAX_SAFE_INTEGER } = step as Step & Bounds;
  if (key === undefined) return reverse ? store.backwardFetchAll(from, to) : store.fetchAll(from, to);
  return reverse ? store.backwardFetch(key, from, to) : store.fetch(key, from, to);
}

function sessionsOf(store: TaskSessionStore<unknown, unknown>, step: Step): Iterable<KeyValue<unknown, unknown>> {
  const { fetch: key = null, from, reverse, to } = step as Step & Bounds;
  if (from !== undefined) return store.findSessions(key, from, to!);
  if (key === null) return store.fetch(null, null);
  return reverse ? store.backwardFetch(key) : store.fetch(key);
}

interface Bounds {
  readonly from?: number;
  readonly to?: number;
}

function rangeOf(store: AnyKeyValueStore, { prefix, range, reverse }: Step): Iterable<KeyValue<unknown, unknown>> {
  if (prefix !== undefined) return store.prefixScan(prefix as string, string() as Serde<string>);
  if (range === undefined) return reverse ? store.reverseAll() : entriesOf(store);
  const [from, to] = range as [unknown, unknown];
  return reverse ? store.reverseRange(from, to) : store.range(from, to);
}

/**
 * Returns a function that converts a store's entry to the form that the recorded results of Kafka Streams have. In stores with headers, each entry ends with
 * null, which stands for the empty list of headers that operators write.
 */
function rowWith(store: StateStore, hasHeaders: boolean): (entry: KeyValue<unknown, unknown>) => unknown[] {
  return ({ key, value }) => {
    const timed = value as ValueAndTimestamp<unknown>;
    const hasTime = typeof value === "object" && value !== null && "timestamp" in value;
    const headers =
      (hasTime && "headers" in value) || (hasHeaders && store instanceof TaskSessionStore && store.isPersistent)
        ? [null]
        : [];
    return hasTime
      ? [toJson(key), toJson(timed.value), timed.timestamp, ...headers]
      : [toJson(key), toJson(value), ...headers];
  };
}
