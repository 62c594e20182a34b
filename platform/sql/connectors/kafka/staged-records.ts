// Holds the records of a keyed table that is computed again, so that its topic keeps the old rows until the new ones
// are complete. Readers then get each row's last version, and a tombstone for each key that the new query lacks.

import { createHash } from "node:crypto";
import { Consumer, type ProducerRecord } from "@blumfeld/client";
import { ByteReader, ByteWriter, mebibyte } from "@blumfeld/core/base";
import { plainOnly, readValue, writeValue } from "../../operators/index.ts";
import type { SinkHost } from "../connector.ts";
import { consumerOptionsOf } from "./cluster-login.ts";
import type { KafkaTableOptions } from "./kafka-options.ts";
import type { KafkaWriter } from "./kafka-writer.ts";

/** More than this moves from memory to the disk. */
const heldBytesMax = 4 * mebibyte;
/** With more old keys in memory, their tombstones are written at once. Some may then be needless, which does no harm. */
const keyBytesMax = 16 * mebibyte;
const entryBytes = 64;
/** A longer key is stored under its hash. */
const idBytesMax = 1024;
/** The writer is asked for room after this many records, which makes it send them. */
const sentAtOnce = 1000;

interface StoredRecord {
  readonly partition: number;
  readonly key: unknown;
  readonly value: unknown;
}

/** Yields each key whose last record is no tombstone, at least once. */
export async function* liveKeys(records: AsyncIterable<StoredRecord>, bytesMax = keyBytesMax) {
  const keys = new Map<string, { readonly partition: number; readonly key: Buffer }>();
  let bytes = 0;
  for await (const { key, partition, value } of records) {
    if (key === null) continue;
    const id = `${partition} ${(key as Buffer).toString("latin1")}`;
    if (keys.delete(id)) bytes -= id.length + entryBytes;
    if (value === null) continue;
    keys.set(id, { partition, key: Buffer.from(key as Buffer) });
    bytes += id.length + entryBytes;
    if (bytes <= bytesMax) continue;
    yield* keys.values();
    keys.clear();
    bytes = 0;
  }
  yield* keys.values();
}

function idOf(key: unknown): Buffer {
  const bytes = Buffer.from((key ?? []) as Uint8Array);
  return bytes.length <= idBytesMax ? bytes : createHash("sha256").update(bytes).digest();
}

export class StagedRecords {
  readonly #options: KafkaTableOptions;
  readonly #host: Pick<SinkHost, "login" | "scratch">;
  readonly #closed = new AbortController();
  readonly #encoder = new ByteWriter(1024);
  /** The last record of each key since the last spill, by the key's id. Null stands for a tombstone. */
  readonly #held = new Map<string, Buffer | null>();
  #heldBytes = 0;
  #store: ReturnType<NonNullable<SinkHost["scratch"]>> | null = null;

  constructor(options: KafkaTableOptions, host: Pick<SinkHost, "login" | "scratch">) {
    this.#options = options;
    this.#host = host;
  }

  /** Whether the topic has any record. If not, there is nothing that readers could keep. */
  async hasOldRecords(): Promise<boolean> {
    await using consumer = this.#newConsumer();
    const { partitions, until } = await this.#assign(consumer);
    const starts = await consumer.beginningOffsets(partitions);
    return until.some(({ offset, partition }) => starts.some((at) => at.partition === partition && at.offset < offset));
  }

  add(record: ProducerRecord): void {
    const id = idOf(record.key).toString("latin1");
    let encoded: Buffer | null = null;
    if (record.value !== null) {
      writeValue(this.#encoder, record, plainOnly);
      encoded = Buffer.from(this.#encoder.finishContiguous());
    }
    const former = this.#held.get(id);
    this.#heldBytes +=
      (encoded?.length ?? 0) + (former === undefined ? id.length + entryBytes : -(former?.length ?? 0));
    this.#held.set(id, encoded);
    if (this.#heldBytes > heldBytesMax && this.#host.scratch !== undefined) this.#spill();
  }

  /** Gives the writer what turns the topic's rows into the staged ones. */
  async publish(writer: Pick<KafkaWriter, "room" | "send">): Promise<void> {
    if (this.#store !== null) this.#spill();
    let count = 0;
    for await (const record of this.#changes()) {
      this.#closed.signal.throwIfAborted();
      writer.send(record);
      if (++count % sentAtOnce === 0) await (writer.room() ?? new Promise(setImmediate));
    }
  }

  close(): void {
    this.#closed.abort();
  }

  async *#changes(): AsyncIterable<ProducerRecord> {
    const topic = this.#options.topics[0]!;
    await using consumer = this.#newConsumer();
    const { until } = await this.#assign(consumer);
    for await (const { key, partition } of liveKeys(consumer.messages({ until, signal: this.#closed.signal })))
      if (!this.#has(idOf(key))) yield { topic, partition, key, value: null };
    for (const encoded of this.#held.values()) if (encoded !== null) yield decoded(encoded);
    for (const { value } of this.#store?.range() ?? []) yield decoded(value);
  }

  #has(id: Buffer): boolean {
    return (this.#store === null ? this.#held.get(id.toString("latin1")) : this.#store.get(id)) != null;
  }

  #spill(): void {
    this.#store = this.#host.scratch!(this.#heldBytes);
    const changes = Array.from(this.#held, ([id, value]) => ({ key: Buffer.from(id, "latin1"), value }));
    this.#store.restore(changes, new Map());
    this.#held.clear();
    this.#heldBytes = 0;
  }

  #newConsumer(): Consumer {
    const options = consumerOptionsOf(this.#options.properties, this.#host.login);
    return new Consumer({ ...options, groupId: undefined, autoCommit: false, isolationLevel: "read_committed" });
  }

  async #assign(consumer: Consumer) {
    const partitions = await consumer.assignTopics([...this.#options.topics], "beginning");
    // Rows may lie behind the open transaction of a former writer.
    const until = await consumer.endOffsets(partitions, { isReadCommitted: false, signal: this.#closed.signal });
    return { partitions, until };
  }
}

const decoded = (bytes: Buffer) => readValue(new ByteReader(bytes), plainOnly) as ProducerRecord;
