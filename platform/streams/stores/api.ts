// The state stores that operators and processors read and write, with the names and the meaning of Kafka Streams' interfaces. Everything is synchronous. Times
// are in milliseconds since 1970. Where Java has null, so has this API: `get` returns null if there is no value, and `put` with null deletes.
//
// What Java returns as an iterator is an ordinary Iterable. It needs no closing, and a loop may change the store that it reads.
import type { Serde } from "@blumfeld/client";
import type { Windowed } from "../operators/index.ts";

export type { Window, Windowed } from "../operators/index.ts";

export interface KeyValue<K, V> {
  readonly key: K;
  readonly value: V;
}

/** The headers of a record, in order. A name may occur more than once. */
export type StoredHeaders = readonly { readonly key: string; readonly value: Buffer | null }[];

export interface ValueAndTimestamp<V> {
  readonly value: V;
  readonly timestamp: number;
  /** The record's headers. Only stores of the format "headers" have them. */
  readonly headers?: StoredHeaders;
}

/** What all stores have in common. */
export interface StateStore {
  readonly name: string;
}

export interface ReadOnlyKeyValueStore<K, V> extends StateStore {
  get(key: K): V | null;
  /** The entries from one key to another, both included, in the order of the keys' bytes. Null means that the range has no bound on that side. */
  range(from: K | null, to: K | null): Iterable<KeyValue<K, V>>;
  reverseRange(from: K | null, to: K | null): Iterable<KeyValue<K, V>>;
  /** The entries whose keys begin with these bytes, as `serde` writes them. */
  prefixScan<P>(prefix: P, serde: Serde<P>): Iterable<KeyValue<K, V>>;
  all(): Iterable<KeyValue<K, V>>;
  reverseAll(): Iterable<KeyValue<K, V>>;
  /** The number of entries. On disk an estimate, which may count changes of one key twice. */
  approximateNumEntries(): number;
}

export interface KeyValueStore<K, V> extends ReadOnlyKeyValueStore<K, V> {
  put(key: K, value: V | null): void;
  /** Puts the value if the key has none. Returns the value that was there before, or null. */
  putIfAbsent(key: K, value: V | null): V | null;
  putAll(entries: Iterable<KeyValue<K, V | null>>): void;
  /** Returns the value that was there before, or null. */
  delete(key: K): V | null;
}

export type TimestampedKeyValueStore<K, V> = KeyValueStore<K, ValueAndTimestamp<V>>;

/** Windows by key and start. All bounds of keys and times are included. If a bound of the keys is null, the range has no bound on that side. */
export interface ReadOnlyWindowStore<K, V> extends StateStore {
  /** The value of the window that starts at `time`. */
  fetch(key: K, time: number): V | null;
  /** The key's windows that start from `timeFrom` to `timeTo`, in the order of their starts. The key of an entry is the start. */
  fetch(key: K, timeFrom: number, timeTo: number): Iterable<KeyValue<number, V>>;
  fetch(keyFrom: K | null, keyTo: K | null, timeFrom: number, timeTo: number): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFetch(key: K, timeFrom: number, timeTo: number): Iterable<KeyValue<number, V>>;
  backwardFetch(
    keyFrom: K | null,
    keyTo: K | null,
    timeFrom: number,
    timeTo: number,
  ): Iterable<KeyValue<Windowed<K>, V>>;
  /** The windows of all keys that start from `timeFrom` to `timeTo`. */
  fetchAll(timeFrom: number, timeTo: number): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFetchAll(timeFrom: number, timeTo: number): Iterable<KeyValue<Windowed<K>, V>>;
  all(): Iterable<KeyValue<Windowed<K>, V>>;
  backwardAll(): Iterable<KeyValue<Windowed<K>, V>>;
}

export interface WindowStore<K, V> extends ReadOnlyWindowStore<K, V> {
  /**
   * Writes the value of the window that starts at `windowStart`. A window that is older than the retention is not written. A store that retains duplicates adds
   * a value with each call, and ignores null.
   */
  put(key: K, value: V | null, windowStart: number): void;
}

export type TimestampedWindowStore<K, V> = WindowStore<K, ValueAndTimestamp<V>>;

/** Sessions by key, start and end. If a bound of the keys is null, the range has no bound on that side. */
export interface ReadOnlySessionStore<K, V> extends StateStore {
  /** The key's sessions that end at `earliestSessionEndTime` or later and start at `latestSessionStartTime` or earlier, in the order of their ends. */
  findSessions(
    key: K,
    earliestSessionEndTime: number,
    latestSessionStartTime: number,
  ): Iterable<KeyValue<Windowed<K>, V>>;
  findSessions(
    keyFrom: K | null,
    keyTo: K | null,
    earliestSessionEndTime: number,
    latestSessionStartTime: number,
  ): Iterable<KeyValue<Windowed<K>, V>>;
  /** The sessions of all keys that end from `earliestSessionEndTime` to `latestSessionEndTime`. */
  findSessions(earliestSessionEndTime: number, latestSessionEndTime: number): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFindSessions(
    key: K,
    earliestSessionEndTime: number,
    latestSessionStartTime: number,
  ): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFindSessions(
    keyFrom: K | null,
    keyTo: K | null,
    earliestSessionEndTime: number,
    latestSessionStartTime: number,
  ): Iterable<KeyValue<Windowed<K>, V>>;
  fetchSession(key: K, sessionStartTime: number, sessionEndTime: number): V | null;
  fetch(key: K): Iterable<KeyValue<Windowed<K>, V>>;
  fetch(keyFrom: K | null, keyTo: K | null): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFetch(key: K): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFetch(keyFrom: K | null, keyTo: K | null): Iterable<KeyValue<Windowed<K>, V>>;
}

export interface SessionStore<K, V> extends ReadOnlySessionStore<K, V> {
  put(session: Windowed<K>, aggregate: V | null): void;
  remove(session: Windowed<K>): void;
}

/** A value with the time from which it is valid. */
export interface VersionedRecord<V> {
  readonly value: V;
  readonly timestamp: number;
  /** The time at which the next version of the key begins. Null if this is the latest version. */
  readonly validTo: number | null;
}

export interface VersionedKeyValueStore<K, V> extends StateStore {
  /**
   * Writes the value that is valid from `timestamp` on. Returns the time at which the next version begins, null if this is now the latest version, and
   * "expired" if the time is before the history, so that nothing was written.
   */
  put(key: K, value: V | null, timestamp: number): number | null | "expired";
  /** Writes that the key has no value from `timestamp` on. Returns the version that was valid at that time. */
  delete(key: K, timestamp: number): VersionedRecord<V> | null;
  /** The latest version. */
  get(key: K): VersionedRecord<V> | null;
  /**
   * Returns the version that was valid at this time. For a time before the store's history, only the latest version can be found, if it was already valid then.
   * Null if no version is found.
   */
  get(key: K, asOfTimestamp: number): VersionedRecord<V> | null;
  /** The versions that were valid at some time from `timeFrom` to `timeTo`, oldest first, as far as the store's history goes. */
  versions(key: K, timeFrom: number, timeTo: number): VersionedRecord<V>[];
}
