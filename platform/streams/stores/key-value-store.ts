// A key-value store: one value for each key, in the order of the keys' bytes.
import type { Serde } from "@blumfeld/client";
import type { StateChange } from "@blumfeld/state";
import type { KeyValue, KeyValueStore } from "./api.ts";
import type { ChangelogRecord, StoreContext } from "./context.ts";
import type { ValueFormat } from "./formats.ts";
import type { KeyValueStoreOptions } from "./options.ts";
import { BaseStore } from "./task-store.ts";

const zero = Buffer.alloc(1);

export class TaskKeyValueStore<K, V> extends BaseStore<K, K, V> implements KeyValueStore<K, V> {
  /** The key that `get` has read last, with its value. An operator reads a key and then writes it, and the cache needs the value before the write. */
  #lastKey: Buffer | null = null;
  #lastValue: Buffer | null = null;

  constructor(options: KeyValueStoreOptions<K, unknown>, context: StoreContext, format: ValueFormat<V>) {
    super(options, context, format, (key, keys) => keys.read(key));
  }

  get(key: K): V | null {
    const keyBytes = this.keys.write(key);
    const value = this.bytes.get(keyBytes);
    this.#lastKey = keyBytes;
    this.#lastValue = value;
    return this.#read(value);
  }

  put(key: K, value: V | null): void {
    this.putBytes(this.keys.write(key), value === null ? null : this.format.write(value));
  }

  putIfAbsent(key: K, value: V | null): V | null {
    const keyBytes = this.keys.write(key);
    const before = this.bytes.get(keyBytes);
    if (before === null) this.putBytes(keyBytes, value === null ? null : this.format.write(value));
    return this.#read(before);
  }

  putAll(entries: Iterable<KeyValue<K, V | null>>): void {
    for (const { key, value } of entries) this.put(key, value);
  }

  delete(key: K): V | null {
    const keyBytes = this.keys.write(key);
    const before = this.bytes.get(keyBytes);
    this.putBytes(keyBytes, null);
    return this.#read(before);
  }

  range(from: K | null, to: K | null): Iterable<KeyValue<K, V>> {
    return this.#range(from, to, false);
  }

  reverseRange(from: K | null, to: K | null): Iterable<KeyValue<K, V>> {
    return this.#range(from, to, true);
  }

  all(): Iterable<KeyValue<K, V>> {
    return this.#range(null, null, false);
  }

  reverseAll(): Iterable<KeyValue<K, V>> {
    return this.#range(null, null, true);
  }

  *prefixScan<P>(prefix: P, serde: Serde<P>): Iterable<KeyValue<K, V>> {
    const bytes = serde.serialize(prefix, { topic: this.context.changelogTopic(this.name), part: "key" });
    for (const { key, value } of this.bytes.prefix(typeof bytes === "string" ? Buffer.from(bytes) : bytes)) {
      yield { key: this.keys.read(key), value: this.format.read(value) };
    }
  }

  approximateNumEntries(): number {
    return this.bytes.approximateCount();
  }

  protected changelogKey(key: K): Buffer {
    return this.keys.write(key);
  }

  restore(records: readonly ChangelogRecord[], nextOffset: number): void {
    const changes = records.map(({ headers, key, timestamp, value }): StateChange => {
      return { key, value: value === null ? null : this.format.fromLog(value, timestamp, headers) };
    });
    this.bytes.restore(changes, this.offsetsAt(nextOffset));
  }

  protected putBytes(key: Buffer, value: Buffer | null): void {
    const { isCached } = this.updates;
    const before = !isCached ? null : key === this.#lastKey ? this.#lastValue : this.bytes.get(key);
    this.#lastKey = null;
    if (value === null) this.bytes.delete(key);
    else this.bytes.put(key, value);
    this.updates.add(key, value, before);
  }

  /** Removes an entry without telling the next operators, for which the row still exists. */
  protected evict(key: Buffer): void {
    this.updates.evict(key);
    this.#lastKey = null;
    this.bytes.delete(key);
  }

  #read(stored: Buffer | null): V | null {
    return stored === null ? null : this.format.read(stored);
  }

  *#range(from: K | null, to: K | null, isReverse: boolean): Iterable<KeyValue<K, V>> {
    const range = {
      isReverse,
      ...(from === null ? {} : { from: this.keys.write(from) }),
      // The range includes the key `to`, but a store leaves out the end of a range. So the end is `to` with a zero byte after it, which is the next possible
      // key.
      ...(to === null ? {} : { to: Buffer.concat([this.keys.write(to), zero]) }),
    };
    for (const { key, value } of this.bytes.range(range)) {
      yield { key: this.keys.read(key), value: this.format.read(value) };
    }
  }
}
