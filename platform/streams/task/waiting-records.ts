// The store in which the records of a stream wait for late changes of a versioned table.

import {
  decodeBufferedValue,
  decodeBufferKey,
  encodeBufferedValue,
  encodeBufferKey,
} from "../codecs/buffered-value.ts";
import { timeBytes } from "../codecs/reading.ts";
import type { Headers, WaitingRecords } from "../operators/index.ts";
import type { KeyValueStore } from "../stores/api.ts";
import type { StoreSerde } from "../stores/formats.ts";
import type { TaskContext } from "./context.ts";
import type { OwnSerdes } from "./task-nodes.ts";

const sequenceMask = 0x7fff_ffff;

export class StoredWaitingRecords implements WaitingRecords {
  readonly #context: TaskContext;
  readonly #store: KeyValueStore<Uint8Array, Uint8Array>;
  readonly #keys: StoreSerde<unknown>;
  readonly #values: StoreSerde<unknown>;
  #sequence = 0;
  /** No record with an earlier time waits. A store on disk would otherwise step over all entries that were ever deleted. */
  #noneBefore = 0;

  /** `own`: the name and the serdes of the store in which the records wait. */
  constructor(context: TaskContext, own: OwnSerdes) {
    const { name } = own;
    const { key, value } = context.serdesOf(own);
    const topic = context.changelogTopic(name);
    this.#context = context;
    this.#store = context.stores.get(name) as KeyValueStore<Uint8Array, Uint8Array>;
    this.#keys = context.storeSerde(key, name, topic, "key");
    this.#values = context.storeSerde(value, name, topic, "value");
  }

  resume(): number {
    let highest = -1;
    for (const { key } of this.#store.all()) {
      const { sequence, time } = decodeBufferKey(key as Buffer);
      highest = time;
      // Records with the same time and key stay in their order only if the numbering goes on.
      this.#sequence = Math.max(this.#sequence, sequence);
    }
    return highest;
  }

  add(key: unknown, value: unknown, time: number): void {
    const { headers, offset, partition, topic } = this.#context.record();
    const keyBytes = this.#keys.write(key);
    let storeKey: Buffer;
    do {
      this.#sequence = (this.#sequence + 1) & sequenceMask;
      storeKey = encodeBufferKey({ time, key: keyBytes, sequence: this.#sequence });
      // The sequence numbers begin again after 2^31, so the store may already have an entry with this key.
    } while (this.#store.get(storeKey) !== null);
    const buffered = encodeBufferedValue({
      priorValue: null,
      oldValue: null,
      newValue: this.#values.write(value),
      bufferTime: 0,
      record: { timestamp: time, offset, topic: topic ?? "", partition, headers },
    });
    this.#store.put(storeKey, buffered);
    this.#noneBefore = Math.min(this.#noneBefore, time);
  }

  release(time: number, callback: (key: unknown, value: unknown, time: number, headers: Headers) => void): void {
    if (time < this.#noneBefore) return;
    const from = encodeBufferKey({ time: this.#noneBefore, key: Buffer.alloc(0), sequence: 0 }).subarray(
      0,
      1 + timeBytes,
    );
    for (const { key: storeKey, value: stored } of this.#store.range(from, null)) {
      const { key, time: recordTime } = decodeBufferKey(storeKey as Buffer);
      this.#noneBefore = recordTime;
      if (recordTime > time) return;
      const { newValue, record } = decodeBufferedValue(stored as Buffer);
      this.#context.during(record, () =>
        callback(this.#keys.read(key), this.#values.read(newValue!), recordTime, record.headers),
      );
      this.#store.delete(storeKey);
    }
    this.#noneBefore = Number.POSITIVE_INFINITY;
  }
}
