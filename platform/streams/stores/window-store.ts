// A window store: values by key and start of the window. It drops windows that are older than its retention.
import { decodeStoreWindowKey, encodeStoreWindowKey } from "../codecs/window-keys.ts";
import type { KeyValue, Windowed, WindowStore } from "./api.ts";
import type { ChangelogRecord, StoreContext } from "./context.ts";
import type { ValueFormat } from "./formats.ts";
import type { WindowStoreOptions } from "./options.ts";
import { type Entry, SegmentedBytes } from "./segmented-bytes.ts";
import { BaseStore } from "./task-store.ts";

const suffixBytes = 12;
const sequenceBytes = 4;
const sequenceMask = 0x7fff_ffff;
/**
 * In a store that retains duplicates, each entry has a number in its key. The last of these numbers is saved under this name, so that the numbering continues
 * after a restart.
 */
const sequenceNumber = "sequence";
/** The end of a window without an end. In Java this is the largest long, 2^63 - 1, which a JavaScript number cannot represent exactly. */
const endMax = 2 ** 63;

/** Converts the key of an entry from key ‖ start ‖ sequence to start ‖ key ‖ sequence, so that entries are sorted by the start of their windows. */
function byStart(entryKey: Buffer): Buffer {
  const keyEnd = entryKey.length - suffixBytes;
  const sequenceAt = entryKey.length - sequenceBytes;
  return Buffer.concat([
    entryKey.subarray(keyEnd, sequenceAt),
    entryKey.subarray(0, keyEnd),
    entryKey.subarray(sequenceAt),
  ]);
}

export class TaskWindowStore<K, V> extends BaseStore<Windowed<K>, K, V> implements WindowStore<K, V> {
  readonly #entries: SegmentedBytes;
  readonly #windowSizeMs: number;
  readonly #hasDuplicates: boolean;
  #sequence: number;
  #lastKey: Buffer | null = null;
  #lastStart = -1;
  #lastEntryKey: Buffer = Buffer.alloc(0);

  constructor(options: WindowStoreOptions<K, unknown>, context: StoreContext, format: ValueFormat<V>) {
    const { retentionMs, windowSizeMs } = options;
    if (!(retentionMs >= windowSizeMs)) {
      throw new RangeError(
        `store ${options.name}: a retention of ${retentionMs} ms is shorter than its windows of ${windowSizeMs} ms. Raise the retention`,
      );
    }
    super(options, context, format, (key, keys) => {
      const { key: inner, start } = decodeStoreWindowKey(key);
      return { key: keys.read(inner), window: windowOf(start, windowSizeMs) };
    });
    const isInMemory = options.type === "memory";
    const isIndexed = options.timeOrdered === true;
    this.#windowSizeMs = windowSizeMs;
    this.#hasDuplicates = options.retainDuplicates === true;
    this.#sequence = this.bytes.offsets().get(sequenceNumber) ?? 0;
    // As in Kafka Streams, a store on disk for windows that are sent only when they close keeps them one millisecond longer. Otherwise a window would be
    // removed at the very moment at which it closes, before it is sent.
    const extraMs = isIndexed && !isInMemory ? 1 : 0;
    this.#entries = new SegmentedBytes(this.bytes, {
      retentionMs,
      suffixBytes,
      timeOrder: byStart,
      isIndexed,
      isInMemory,
      extraMs,
    });
  }

  put(key: K, value: V | null, windowStart: number): void {
    if (!(Number.isSafeInteger(windowStart) && windowStart >= 0)) {
      throw new RangeError(`store ${this.name}: a window cannot start at ${windowStart}, only from 0 to 2^53`);
    }
    if (this.#hasDuplicates) {
      if (value === null) return this.#observe(windowStart);
      this.#sequence = (this.#sequence + 1) & sequenceMask;
    }
    const entryKey = this.#entryKey(this.keys.write(key), windowStart);
    const before = this.updates.isCached ? this.#entries.get(entryKey) : null;
    const stored = value === null ? null : this.format.write(value);
    const outcome = this.#entries.put(entryKey, stored);
    if (outcome !== "kept") this.context.expired(this.name, outcome === "expired");
    this.updates.add(entryKey, stored, before);
  }

  fetch(key: K, time: number): V | null;
  fetch(key: K, timeFrom: number, timeTo: number): Iterable<KeyValue<number, V>>;
  fetch(keyFrom: K | null, keyTo: K | null, timeFrom: number, timeTo: number): Iterable<KeyValue<Windowed<K>, V>>;
  fetch(...bounds: readonly unknown[]): V | null | Iterable<KeyValue<number, V>> | Iterable<KeyValue<Windowed<K>, V>> {
    if (bounds.length === 2) return this.#fetchOne(bounds[0] as K, bounds[1] as number);
    return this.#fetch(bounds, false);
  }

  backwardFetch(key: K, timeFrom: number, timeTo: number): Iterable<KeyValue<number, V>>;
  backwardFetch(
    ...bounds: readonly [keyFrom: K | null, keyTo: K | null, timeFrom: number, timeTo: number]
  ): Iterable<KeyValue<Windowed<K>, V>>;
  backwardFetch(...bounds: readonly unknown[]): Iterable<KeyValue<number, V>> | Iterable<KeyValue<Windowed<K>, V>> {
    return this.#fetch(bounds, true);
  }

  fetchAll(timeFrom: number, timeTo: number): Iterable<KeyValue<Windowed<K>, V>> {
    return this.#ofKeys(null, null, timeFrom, timeTo, false);
  }

  backwardFetchAll(timeFrom: number, timeTo: number): Iterable<KeyValue<Windowed<K>, V>> {
    return this.#ofKeys(null, null, timeFrom, timeTo, true);
  }

  all(): Iterable<KeyValue<Windowed<K>, V>> {
    return this.fetchAll(0, Number.MAX_SAFE_INTEGER);
  }

  backwardAll(): Iterable<KeyValue<Windowed<K>, V>> {
    return this.backwardFetchAll(0, Number.MAX_SAFE_INTEGER);
  }

  protected changelogKey({ key, window }: Windowed<K>): Buffer {
    return this.#entryKey(this.keys.write(key), window.start);
  }

  restore(records: readonly ChangelogRecord[], nextOffset: number): void {
    const entries = records.map(({ headers, key, timestamp, value }) => {
      if (this.#hasDuplicates) this.#sequence = Math.max(this.#sequence, decodeStoreWindowKey(key).sequence);
      return { entryKey: key, value: value === null ? null : this.format.fromLog(value, timestamp, headers) };
    });
    const changes = this.#entries.restoring(entries);
    this.bytes.restore(changes, this.offsetsAt(nextOffset));
  }

  protected override offsetsAt(changelogOffset: number | null): Map<string, number> {
    const sequence = this.#hasDuplicates ? [[sequenceNumber, this.#sequence] as const] : [];
    return new Map([...super.offsetsAt(changelogOffset), ...this.#entries.numbers(), ...sequence]);
  }

  /**
   * Called when null is written to a store that keeps duplicates. The store ignores the null. But if the store is in memory and `windowStart` is later than all
   * times before, it deletes the windows whose retention has ended, as in Kafka Streams.
   */
  #observe(windowStart: number): void {
    if (this.isPersistent) return;
    const outcome = this.#entries.observe(windowStart);
    if (outcome !== "kept") this.context.expired(this.name, outcome === "expired");
  }

  /**
   * Returns the key of the window's entry. If the window is the same as the last time, the same bytes are returned: an operator reads a window and then writes
   * it.
   */
  #entryKey(key: Buffer, start: number): Buffer {
    if (key !== this.#lastKey || start !== this.#lastStart || this.#hasDuplicates) {
      this.#lastKey = key;
      this.#lastStart = start;
      this.#lastEntryKey = encodeStoreWindowKey(key, start, this.#sequence);
    }
    return this.#lastEntryKey;
  }

  #fetchOne(key: K, time: number): V | null {
    const keyBytes = this.keys.write(key);
    if (!this.#hasDuplicates) {
      const value = this.#entries.get(this.#entryKey(keyBytes, time));
      return value === null ? null : this.format.read(value);
    }
    for (const { value } of this.#entries.ofKey(keyBytes, time, time, false)) return this.format.read(value);
    return null;
  }

  #fetch(
    bounds: readonly unknown[],
    isReverse: boolean,
  ): Iterable<KeyValue<number, V>> | Iterable<KeyValue<Windowed<K>, V>> {
    if (bounds.length === 3) return this.#ofKey(bounds[0] as K, bounds[1] as number, bounds[2] as number, isReverse);
    const [keyFrom, keyTo, timeFrom, timeTo] = bounds as readonly [K | null, K | null, number, number];
    return this.#ofKeys(keyFrom, keyTo, timeFrom, timeTo, isReverse);
  }

  *#ofKey(key: K, timeFrom: number, timeTo: number, isReverse: boolean): Iterable<KeyValue<number, V>> {
    for (const { entryKey, value } of this.#entries.ofKey(this.keys.write(key), timeFrom, timeTo, isReverse)) {
      yield { key: decodeStoreWindowKey(entryKey).start, value: this.format.read(value) };
    }
  }

  *#ofKeys(
    ...[from, to, timeFrom, timeTo, isReverse]: readonly [K | null, K | null, number, number, boolean]
  ): Iterable<KeyValue<Windowed<K>, V>> {
    const [keyFrom, keyTo] = [from, to].map((key) => (key === null ? null : this.keys.write(key))) as [
      Buffer | null,
      Buffer | null,
    ];
    for (const entry of this.#entries.ofKeys({ keyFrom, keyTo, timeFrom, timeTo, isReverse }))
      yield this.#windowed(entry);
  }

  #windowed({ entryKey, value }: Entry): KeyValue<Windowed<K>, V> {
    const { key, start } = decodeStoreWindowKey(entryKey);
    return {
      key: { key: this.keys.read(key), window: windowOf(start, this.#windowSizeMs) },
      value: this.format.read(value),
    };
  }
}

const windowOf = (start: number, sizeMs: number) => ({ start, end: Math.min(start + sizeMs, endMax) });
