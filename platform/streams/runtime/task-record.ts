// The records that tasks write, and a form in which many of them take little memory while they wait for the producer.
import type { ProducerRecord } from "@blumfeld/client";
import { copyBytes } from "@blumfeld/state";
import type { Headers } from "../operators/index.ts";
import type { ChoosePartition } from "../task/sink-operator.ts";

/** For each changelog topic of a task, by its name: the offset after the last record that was written. */
export type ChangelogOffsets = Map<string, number>;

/** A record that a task writes. */
export class TaskRecord implements ProducerRecord {
  readonly topic: string;
  readonly key: Buffer | string | null;
  readonly value: Buffer | string | null;
  readonly timestamp: number | undefined;
  readonly headers: Headers | undefined;
  readonly partition: number | undefined;
  /** The bytes whose hash determines the partition. Undefined: the whole key determines it. */
  readonly partitionKey: Buffer | undefined;
  /** The program's function that chooses the partition. Undefined: there is none. */
  readonly choosePartition: ChoosePartition | undefined;
  /** When the record has been written, the offset after it is stored in this map. Null: the record is not for a changelog. */
  readonly changelog: ChangelogOffsets | null;

  constructor(
    topic: string,
    key: Buffer | string | null,
    value: Buffer | string | null,
    timestamp: number | undefined,
    headers: Headers,
    partition: number | Buffer | ChoosePartition | undefined,
    changelog: ChangelogOffsets | null,
  ) {
    this.topic = topic;
    this.key = key;
    this.value = value;
    this.timestamp = timestamp;
    this.headers = headers.length === 0 ? undefined : headers;
    this.partition = typeof partition === "number" ? partition : undefined;
    this.partitionKey = Buffer.isBuffer(partition) ? partition : undefined;
    this.choosePartition = typeof partition === "function" ? partition : undefined;
    this.changelog = changelog;
  }

  /** Returns the same record with another timestamp and further headers. */
  withTime(timestamp: number, added: Headers): TaskRecord {
    const { changelog, headers = [], key, topic, value } = this;
    const where = this.partition ?? this.partitionKey ?? this.choosePartition;
    return new TaskRecord(topic, key, value, timestamp, [...headers, ...added], where, changelog);
  }

  /** Returns the same record for another partition, or for one that another function chooses. */
  withPartition(partition: number | ChoosePartition | undefined): TaskRecord {
    const { changelog, headers = [], key, timestamp, topic, value } = this;
    return new TaskRecord(topic, key, value, timestamp, headers, partition, changelog);
  }
}

/** A key or value of a waiting record. A number is the length of bytes that are in the list's buffer. */
type WaitingPart = number | string | null;

/**
 * A list of records without an object for each record, key or value. Such objects take several times the memory of a small record's bytes. That matters when a
 * cache is flushed, because tasks then write a hundred thousand records before the producer can send any.
 */
export class WaitingRecords {
  readonly #bytes: Buffer;
  /** The key and the value of each record, one after the other. */
  readonly #parts: WaitingPart[] = [];
  readonly #timestamps: readonly (number | undefined)[];
  /** For each record, an earlier one or itself that has the same topic, headers, partition and changelog. Most records share these with many others. */
  readonly #models: TaskRecord[] = [];

  constructor(records: readonly TaskRecord[]) {
    let length = 0;
    for (const { key, value } of records) length += bufferLength(key) + bufferLength(value);
    this.#bytes = Buffer.allocUnsafeSlow(length);
    this.#timestamps = records.map(({ timestamp }) => timestamp);
    const lastOfTopic = new Map<string, TaskRecord>();
    let at = 0;
    for (const record of records) {
      at = this.#addPart(record.value, this.#addPart(record.key, at));
      let model = lastOfTopic.get(record.topic);
      if (model === undefined || !isAlike(model, record)) {
        model = record;
        lastOfTopic.set(record.topic, record);
      }
      this.#models.push(model);
    }
  }

  /** Makes the records again. */
  records(): TaskRecord[] {
    let at = 0;
    const partAt = (index: number): Buffer | string | null => {
      const part = this.#parts[index] as WaitingPart;
      if (typeof part !== "number") return part;
      at += part;
      return this.#bytes.subarray(at - part, at);
    };
    return this.#models.map(({ changelog, choosePartition, headers = [], partition, partitionKey, topic }, index) => {
      const key = partAt(2 * index);
      const value = partAt(2 * index + 1);
      const where = partition ?? partitionKey ?? choosePartition;
      return new TaskRecord(topic, key, value, this.#timestamps[index], headers, where, changelog);
    });
  }

  /** Adds a key or value. Its bytes go to the position `at` in the buffer. Returns the position after them. */
  #addPart(part: Buffer | string | null, at: number): number {
    if (part === null || typeof part === "string") {
      this.#parts.push(part);
      return at;
    }
    copyBytes(part, 0, part.length, this.#bytes, at);
    this.#parts.push(part.length);
    return at + part.length;
  }
}

const bufferLength = (part: Buffer | string | null): number =>
  part === null || typeof part === "string" ? 0 : part.length;

const isAlike = (one: TaskRecord, other: TaskRecord): boolean =>
  one.headers === other.headers &&
  one.partition === other.partition &&
  one.partitionKey === other.partitionKey &&
  one.choosePartition === other.choosePartition &&
  one.changelog === other.changelog;
