// The buffer that the operation `suppress` uses. For each key it keeps the last change until its time has come. The buffer is in memory. Its changelog contains
// the waiting changes, in the format of Kafka Streams.
import { BinaryHeap } from "@blumfeld/core/base";
import { type BufferedValue, bufferedValueHeader, decodeBufferedValue, encodeBufferedValue } from "../codecs/index.ts";
import type { StateStore } from "./api.ts";
import type { ChangelogRecord, RecordContext, StoreContext, TaskStore } from "./context.ts";
import { noTimestamp } from "./context.ts";
import { StoreSerde } from "./formats.ts";
import type { BufferStoreOptions } from "./options.ts";

/** A change that waits in the buffer, with the record that caused it. */
export interface BufferedChange<K, V> {
  readonly key: K;
  readonly newValue: V | null;
  readonly oldValue: V | null;
  readonly record: RecordContext;
}

/** A change that the buffer has released, because its time has come. */
export interface ReleasedChange<K, V> extends BufferedChange<K, V> {
  /** The key's value before the first of its buffered changes. The next operators still have this value, because they have seen none of these changes. */
  readonly priorValue: V | null;
}

interface Entry {
  readonly key: Buffer;
  readonly time: number;
  value: BufferedValue;
}

/**
 * How many bytes Kafka Streams counts for a buffered change in addition to its texts and byte arrays. The limits of `suppress` refer to the size that Kafka
 * Streams counts.
 */
const entryBytes = 8;
const recordBytes = 8 + 8 + 4;

export class TaskBufferStore<K, V> implements StateStore, TaskStore<K, V> {
  readonly name: string;
  readonly isPersistent = false;
  readonly uncommittedBytes = 0;
  readonly #context: StoreContext;
  readonly #keys: StoreSerde<K>;
  readonly #values: StoreSerde<V>;
  readonly #hasChangelog: boolean;
  readonly #entries = new Map<string, Entry>();
  /** The entries of `#entries`, in the order in which they are released. During a restore, this also has entries that later records have deleted. */
  readonly #queue = new BinaryHeap<Entry>((one, other) =>
    one.time === other.time ? Buffer.compare(one.key, other.key) < 0 : one.time < other.time,
  );
  /** The keys whose entries have changed since the last flush. */
  readonly #changed = new Set<string>();
  #bytes = 0;

  constructor({ key, logging, name, value }: BufferStoreOptions<K, V>, context: StoreContext) {
    const topic = context.changelogTopic(name);
    this.name = name;
    this.#context = context;
    this.#keys = new StoreSerde(key, name, topic, "key");
    this.#values = new StoreSerde(value, name, topic, "value");
    this.#hasChangelog = logging !== false;
  }

  /** How many changes wait in the buffer. */
  get count(): number {
    return this.#entries.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The `bufferTime` of the change that is released first; Infinity if no change waits. */
  get firstTime(): number {
    return this.#queue.first?.time ?? Number.POSITIVE_INFINITY;
  }

  /** Adds a change. If another change of the same key waits already, the new one replaces it, but the earlier `bufferTime` stays. */
  put(bufferTime: number, { key, newValue, oldValue, record }: BufferedChange<K, V>): void {
    const keyBytes = Buffer.from(this.#keys.write(key));
    const old = this.#write(oldValue);
    const before = this.#entries.get(keyBytes.toString("latin1"));
    this.#set(keyBytes, before?.time ?? bufferTime, {
      priorValue: before === undefined ? old : before.value.priorValue,
      oldValue: old,
      newValue: this.#write(newValue),
      bufferTime: before?.time ?? bufferTime,
      record: { ...record, topic: record.topic ?? "" },
    });
  }

  /** The value that a key had before the changes that are waiting now. Undefined if no change of this key waits. */
  valueBefore(key: K): V | null | undefined {
    const entry = this.#entries.get(this.#keys.write(key).toString("latin1"));
    return entry && this.#read(entry.value.priorValue, entry.value.record);
  }

  /** The keys and values of all changes that wait, in no particular order. */
  *storedValues(): Iterable<K | V | null> {
    for (const { key, value } of this.#entries.values()) {
      yield this.#keys.read(key);
      for (const bytes of [value.newValue, value.oldValue, value.priorValue]) yield this.#read(bytes, value.record);
    }
  }

  /** Removes the change that is due first, and returns it. Null if no change waits. */
  take(): ReleasedChange<K, V> | null {
    const entry = this.#queue.pop();
    if (entry === undefined) return null;
    this.#forget(entry);
    const { newValue, oldValue, priorValue, record } = entry.value;
    return {
      key: this.#keys.read(entry.key),
      newValue: this.#read(newValue, record),
      oldValue: this.#read(oldValue, record),
      priorValue: this.#read(priorValue, record),
      record: { ...record, topic: record.topic === "" ? null : record.topic },
    };
  }

  get hasOtherLayout(): boolean {
    return false;
  }

  /** Returns null: the changelog is read from its beginning at each start. */
  changelogOffset(): null {
    return null;
  }

  restore(records: readonly ChangelogRecord[]): void {
    for (const { key, value } of records) {
      const entry = this.#entries.get(key.toString("latin1"));
      if (value === null) {
        if (entry !== undefined) this.#forget(entry);
        continue;
      }
      const buffered = decodeBufferedValue(value);
      if (entry !== undefined && entry.time !== buffered.bufferTime) this.#forget(entry);
      this.#set(Buffer.from(key), buffered.bufferTime, buffered);
    }
    this.#changed.clear();
    // The queue is built again, because it may still have entries that later records have deleted.
    this.#queue.clear();
    for (const entry of this.#entries.values()) this.#queue.push(entry);
  }

  onUpdate(): boolean {
    return false;
  }

  get hasUpdates(): boolean {
    return this.#changed.size > 0;
  }

  /** Writes to the changelog what has changed in the buffer since the last flush. Tombstones for keys that are no longer in the buffer come first. */
  flush(): void {
    if (this.#changed.size === 0) return;
    const waiting: Entry[] = [];
    for (const text of this.#changed) {
      const entry = this.#entries.get(text);
      if (entry === undefined) this.#log(Buffer.from(text, "latin1"), null);
      else waiting.push(entry);
    }
    for (const { key, value } of waiting) this.#log(key, encodeBufferedValue(value));
    this.#changed.clear();
  }

  commit(): void {}

  close(): Promise<void> {
    return Promise.resolve();
  }

  #set(key: Buffer, time: number, value: BufferedValue): void {
    const text = key.toString("latin1");
    const entry = this.#entries.get(text);
    if (entry === undefined) {
      const added = { key, time, value };
      this.#entries.set(text, added);
      this.#queue.push(added);
      this.#bytes += sizeOf(added);
    } else {
      this.#bytes -= sizeOf(entry);
      entry.value = value;
      this.#bytes += sizeOf(entry);
    }
    this.#changed.add(text);
  }

  #forget(entry: Entry): void {
    const text = entry.key.toString("latin1");
    this.#entries.delete(text);
    this.#changed.add(text);
    this.#bytes -= sizeOf(entry);
  }

  #log(key: Buffer, value: Buffer | null): void {
    if (!this.#hasChangelog) return;
    const headers = value === null ? [] : [bufferedValueHeader];
    this.#context.log(this.name, { key, value, timestamp: noTimestamp, headers });
  }

  /** Encodes a value. The bytes are copied, because a serde may use its buffer again. */
  #write(value: V | null): Buffer | null {
    return value === null ? null : Buffer.from(this.#values.write(value));
  }

  #read(bytes: Buffer | null, { headers }: BufferedValue["record"]): V | null {
    return bytes === null ? null : this.#values.read(bytes, headers);
  }
}

function sizeOf({ key, value }: Entry): number {
  const { newValue, oldValue, priorValue, record } = value;
  const isSame = oldValue === null || priorValue?.equals(oldValue) === true;
  let size = entryBytes + key.length + recordBytes + record.topic.length;
  size += (priorValue?.length ?? 0) + (isSame ? 0 : oldValue.length) + (newValue?.length ?? 0);
  for (const header of record.headers) size += header.key.length + (header.value?.length ?? 0);
  return size;
}
