// A standby's write-ahead log. The commit markers and offsets of a cut go to many partitions, and the process may die in
// between. So it first stores them in a topic of the standby cluster, from which a forced promotion completes the cut.
//
// An entry is the length of its header, the header as JSON, and the slices' bytes. It is divided into records with the
// key `ID COUNT`, and is valid once all of them are there.
import { Consumer, Producer } from "@blumfeld/client";
import { assert, mebibyte, randomUuid } from "@blumfeld/core/base";
import { crc32c, standbyJournalPrefix } from "@blumfeld/core/model";
import { systemRandom } from "@blumfeld/host/process";
import { possibleReplicas } from "@blumfeld/service/topic-table";
import { type Cluster, type Group, type TopicPartition, throwFirst } from "../base/index.ts";
import type { WithheldSlice } from "./withheld-slices.ts";

export interface JournalEntry {
  /** When the cut was read. The entries of two processes may be written in another order. */
  readonly atMs: number;
  /** The ids of the copies. The entry says nothing about a topic that was copied again. */
  readonly topicIds: readonly string[];
  readonly groups: readonly Group[];
  readonly slices: readonly (TopicPartition & WithheldSlice)[];
}

type Header = Omit<JournalEntry, "slices"> & {
  readonly slices: readonly (Omit<JournalEntry["slices"][number], "bytes"> & { readonly bytes: number })[];
};

const lengthBytes = 4;
const recordBytesMax = mebibyte / 2;
const replicasMax = 3;
const configs = {
  "cleanup.policy": "delete",
  "retention.ms": "-1",
  "retention.bytes": "-1",
  "segment.bytes": String(64 * mebibyte),
  "max.message.bytes": String(2 * mebibyte),
};

/** A cluster's id may have characters that a topic's name must not. */
export const journalTopicOf = (sourceId: string): string =>
  standbyJournalPrefix + crc32c(Buffer.from(sourceId)).toString(16);

function encode(entry: JournalEntry): Buffer {
  const header: Header = { ...entry, slices: entry.slices.map((slice) => ({ ...slice, bytes: slice.bytes.length })) };
  const text = Buffer.from(JSON.stringify(header));
  const bytes = Buffer.concat([Buffer.alloc(lengthBytes), text, ...entry.slices.map((slice) => slice.bytes)]);
  bytes.writeUInt32BE(text.length);
  return bytes;
}

function decode(bytes: Buffer): JournalEntry {
  let end = lengthBytes + bytes.readUInt32BE();
  const header: Header = JSON.parse(bytes.toString("utf8", lengthBytes, end));
  const slices = header.slices.map((slice) => {
    end += slice.bytes;
    return { ...slice, bytes: bytes.subarray(end - slice.bytes, end) };
  });
  assert(end === bytes.length, "a journal's entry ends with its last slice");
  return { ...header, slices };
}

export class CutJournal {
  readonly #target: Cluster;
  readonly #topic: string;
  #producer: Producer | null = null;

  constructor(target: Cluster, sourceId: string) {
    this.#target = target;
    this.#topic = journalTopicOf(sourceId);
  }

  /** The topic is created for the first transaction. */
  get exists(): boolean {
    return this.#producer !== null || this.#target.topics.has(this.#topic);
  }

  /** Resolves with the offset of the entry's first record when all are stored. */
  async write(entry: JournalEntry): Promise<number> {
    const { options, timeoutMs, topics } = this.#target;
    if (!topics.has(this.#topic)) await this.#create();
    // A producer's delivery timeout must be longer than the timeout of one request.
    const deliveryTimeoutMs = timeoutMs + (options.requestTimeoutMs ?? 30_000);
    this.#producer ??= new Producer({ ...options, deliveryTimeoutMs });
    const producer = this.#producer;
    const bytes = encode(entry);
    const count = Math.ceil(bytes.length / recordBytesMax);
    const key = `${randomUuid(options.ports?.random ?? systemRandom)} ${count}`;
    const sendings = Array.from({ length: count }, (_, index) => {
      const value = bytes.subarray(index * recordBytesMax, (index + 1) * recordBytesMax);
      return producer.send({ topic: this.#topic, partition: 0, key, value });
    });
    return (await Promise.all(sendings))[0]!.offset;
  }

  async deleteBefore(beforeOffset: number): Promise<void> {
    // The offset -1 would delete the whole journal.
    assert(beforeOffset >= 0, "the journal is deleted only up to an entry");
    throwFirst(await this.#target.admin.deleteRecords([{ topic: this.#topic, partition: 0, beforeOffset }]));
  }

  /** The whole entry with the latest cut. It continues the logs wherever earlier ones have left them. */
  async newest(): Promise<JournalEntry | null> {
    const consumer = new Consumer({ ...this.#target.options, autoOffsetReset: "earliest" });
    const valuesByKey = new Map<string, Buffer[]>();
    let newest: JournalEntry | null = null;
    try {
      await consumer.assignTopics([this.#topic]);
      for await (const batch of consumer.batches({ until: "end" }))
        for (const record of batch) {
          const key = String(record.key);
          const values = [...(valuesByKey.get(key) ?? []), Buffer.from(record.value!)];
          valuesByKey.set(key, values);
          if (!key.endsWith(` ${values.length}`)) continue;
          valuesByKey.delete(key);
          const entry = decode(Buffer.concat(values));
          if (newest === null || entry.atMs >= newest.atMs) newest = entry;
        }
    } finally {
      await consumer.close();
    }
    return newest;
  }

  async close(): Promise<void> {
    await this.#producer?.close();
  }

  async #create(): Promise<void> {
    const { admin } = this.#target;
    const replicationFactor = Math.min(replicasMax, await possibleReplicas(admin));
    const results = await admin.createTopics([{ name: this.#topic, partitions: 1, replicationFactor, configs }]);
    throwFirst(results.filter(({ error }) => error?.code !== "TOPIC_ALREADY_EXISTS"));
  }
}
