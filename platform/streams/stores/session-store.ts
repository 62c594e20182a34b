// A session store: aggregates by key, start and end of the session. It drops sessions that are older than its retention.
import { decodeSessionKey, encodeSessionKey } from "../codecs/window-keys.ts";
import type { KeyValue, SessionStore, Windowed } from "./api.ts";
import type { ChangelogRecord, StoreContext } from "./context.ts";
import type { ValueFormat } from "./formats.ts";
import type { SessionStoreOptions } from "./options.ts";
import { type Entry, type EntryRange, SegmentedBytes } from "./segmented-bytes.ts";
import { BaseStore } from "./task-store.ts";

const suffixBytes = 16;
const startBytes = 8;
const timeMax = Number.MAX_SAFE_INTEGER - 1;

/**
 * Rearranges the key of an entry, so that entries are sorted by the end of their session. Sessions with the same end are sorted as in Kafka Streams: a store on
 * disk sorts them by start and then by key, and a store in memory by key and then by start.
 */
const byEnd =
  (isInMemory: boolean) =>
  (entryKey: Buffer): Buffer => {
    const key = entryKey.subarray(0, entryKey.length - suffixBytes);
    const end = entryKey.subarray(key.length, entryKey.length - startBytes);
    const start = entryKey.subarray(entryKey.length - startBytes);
    return Buffer.concat(isInMemory ? [end, key, start] : [end, start, key]);
  };

export class TaskSessionStore<K, V> extends BaseStore<Windowed<K>, K, V> implements SessionStore<K, V> {
  readonly #entries: SegmentedBytes;
  /**
   * Whether a search by time alone, without a key, still finds sessions for a while after their retention. As in Kafka Streams, it does so in a store on disk
   * if the aggregate sends each session only when it closes.
   */
  readonly #keepsOld: boolean;

  constructor(options: SessionStoreOptions<K, unknown>, context: StoreContext, format: ValueFormat<V>) {
    super(options, context, format, (bytes, keys) => {
      const { end, key, start } = decodeSessionKey(bytes);
      return { key: keys.read(key), window: { start, end } };
    });
    const isInMemory = options.type === "memory";
    this.#keepsOld = options.timeOrdered === true && !isInMemory;
    this.#entries = new SegmentedBytes(this.bytes, {
      retentionMs: options.retentionMs,
      suffixBytes,
      timeOrder: byEnd(isInMemory),
      isInMemory,
      extraMs: 0,
      isIndexed: options.timeOrdered === true,
      keepsOld: this.#keepsOld,
    });
  }

  put({ key, window: { end, start } }: Windowed<K>, aggregate: V | null): void {
    if (!(start >= 0 && start <= end && end < timeMax)) {
      throw new RangeError(`store ${this.name}: a session cannot last from ${start} to ${end}`);
    }
    const entryKey = encodeSessionKey(this.keys.write(key), start, end);
    const before = this.updates.isCached ? this.#entries.get(entryKey) : null;
    const stored = aggregate === null ? null : this.format.write(aggregate);
    const outcome = this.#entries.put(entryKey, stored);
    if (outcome !== "kept") this.context.expired(this.name, outcome === "expired");
    this.updates.add(entryKey, stored, before);
  }

  remove(session: Windowed<K>): void {
    this.put(session, null);
  }

  fetchSession(key: K, sessionStartTime: number, sessionEndTime: number): V | null {
    const stored = this.#entries.get(encodeSessionKey(this.keys.write(key), sessionStartTime, sessionEndTime));
    return stored === null ? null : this.format.read(stored);
  }

  findSessions(earliestSessionEndTime: number, latestSessionEndTime: number): Iterable<KeyValue<Windowed<K>, V>>;
  findSessions(
    ...bounds: readonly [key: K, earliestSessionEndTime: number, latestSessionStartTime: number]
  ): Iterable<KeyValue<Windowed<K>, V>>;
  findSessions(
    ...bounds: readonly [
      keyFrom: K | null,
      keyTo: K | null,
      earliestSessionEndTime: number,
      latestSessionStartTime: number,
    ]
  ): Iterable<KeyValue<Windowed<K>, V>>;
  findSessions(...bounds: readonly unknown[]): Iterable<KeyValue<Windowed<K>, V>> {
    return this.#find(bounds, false);
  }

  backwardFindSessions(
    ...bounds: readonly [key: K, earliestSessionEndTime: number, latestSessionStartTime: number]
  ): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFindSessions(
    ...bounds: readonly [
      keyFrom: K | null,
      keyTo: K | null,
      earliestSessionEndTime: number,
      latestSessionStartTime: number,
    ]
  ): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFindSessions(...bounds: readonly unknown[]): Iterable<KeyValue<Windowed<K>, V>> {
    return this.#find(bounds, true);
  }

  fetch(key: K): Iterable<KeyValue<Windowed<K>, V>>;
  fetch(keyFrom: K | null, keyTo: K | null): Iterable<KeyValue<Windowed<K>, V>>;
  fetch(...keys: readonly unknown[]): Iterable<KeyValue<Windowed<K>, V>> {
    return this.#find([...keys, 0, timeMax], false);
  }

  backwardFetch(key: K): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFetch(keyFrom: K | null, keyTo: K | null): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFetch(...keys: readonly unknown[]): Iterable<KeyValue<Windowed<K>, V>> {
    return this.#find([...keys, 0, timeMax], true);
  }

  protected changelogKey({ key, window }: Windowed<K>): Buffer {
    return encodeSessionKey(this.keys.write(key), window.start, window.end);
  }

  restore(records: readonly ChangelogRecord[], nextOffset: number): void {
    const entries = records.map(({ headers, key, timestamp, value }) => {
      return { entryKey: key, value: value === null ? null : this.format.fromLog(value, timestamp, headers) };
    });
    const changes = this.#entries.restoring(entries);
    this.bytes.restore(changes, this.offsetsAt(nextOffset));
  }

  protected override offsetsAt(changelogOffset: number | null): Map<string, number> {
    return new Map([...super.offsetsAt(changelogOffset), ...this.#entries.numbers()]);
  }

  /** `bounds` are the arguments of `findSessions`: two times, a key and two times, or two keys and two times. */
  #find(bounds: readonly unknown[], isReverse: boolean): Iterable<KeyValue<Windowed<K>, V>> {
    const [earliestEnd, latest] = bounds.slice(-2) as unknown as readonly [number, number];
    if (bounds.length === 2) {
      const range = { ...between(null, null, earliestEnd, latest, isReverse), includesOld: this.#keepsOld };
      return this.#read(this.#entries.ofKeys(range), timeMax);
    }
    if (bounds.length === 3) {
      const key = this.keys.write(bounds[0] as K);
      return this.#read(this.#entries.ofKey(key, earliestEnd, timeMax, isReverse), latest);
    }
    const [from, to] = bounds as readonly [K | null, K | null];
    const keyFrom = from === null ? null : this.keys.write(from);
    const keyTo = to === null ? null : this.keys.write(to);
    return this.#read(this.#entries.ofKeys(between(keyFrom, keyTo, earliestEnd, timeMax, isReverse)), latest);
  }

  *#read(entries: Iterable<Entry>, latestStart: number): Iterable<KeyValue<Windowed<K>, V>> {
    for (const { entryKey, value } of entries) {
      const { end, key, start } = decodeSessionKey(entryKey);
      if (start > latestStart) continue;
      yield { key: { key: this.keys.read(key), window: { start, end } }, value: this.format.read(value) };
    }
  }
}

const between = (
  ...[keyFrom, keyTo, timeFrom, timeTo, isReverse]: readonly [Buffer | null, Buffer | null, number, number, boolean]
): EntryRange => ({ keyFrom, keyTo, timeFrom, timeTo, isReverse });
