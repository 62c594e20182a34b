// A cluster for tests: topics and a registry in memory. All records are in one log, in the order of their writing.
import type { RecordHeader } from "@blumfeld/core/model";
import { partitionOfKey } from "@blumfeld/core/protocol";
import type { Cluster, NewTopic, TopicFacts } from "../engine/index.ts";
import { memoryRegistry } from "./memory-registry.ts";

export interface MemoryRecord {
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly timestamp: number;
  readonly headers: readonly RecordHeader[];
  /** Whether the record comes from a test file. */
  readonly isInput?: boolean;
}

export interface LoggedRecord extends MemoryRecord {
  readonly partition: number;
  readonly offset: number;
}

/** A query that reads what it writes would otherwise fill the memory. */
const recordsMax = 1_000_000;

export class MemoryCluster implements Cluster {
  readonly schemas = memoryRegistry();
  readonly registry = this.schemas.client;
  readonly topics = new Map<string, TopicFacts>();
  readonly log: LoggedRecord[] = [];
  readonly takesAnyTopic: boolean;
  readonly #hasPartitions: boolean;
  /** The end offset of each partition of each topic. */
  readonly #ends = new Map<string, number[]>();
  /** For each deleted topic, the length of the log at its deletion. */
  readonly #deletedAt = new Map<string, number>();

  /** Without `hasPartitions`, all records are in partition 0, and topics are as statements want them. */
  constructor(hasPartitions: boolean) {
    this.#hasPartitions = hasPartitions;
    this.takesAnyTopic = !hasPartitions;
  }

  async topic(name: string): Promise<TopicFacts | null> {
    return this.topics.get(name) ?? null;
  }

  async createTopic({ name, partitions, replicas, retentionMs }: NewTopic): Promise<void> {
    this.topics.set(name, { partitions, replicas, retentionMs });
  }

  async deleteTopic(name: string): Promise<void> {
    this.topics.delete(name);
    this.#ends.delete(name);
    this.#deletedAt.set(name, this.log.length);
  }

  /**
   * Adds a record to the log, in the partition of its key's hash. If the key ends with a window, `windowBytes` is the
   * size of that part. It is not hashed, so that all windows of a key are in one partition.
   */
  append(record: MemoryRecord, windowBytes = 0): void {
    const { key, topic } = record;
    const count = this.#hasPartitions ? (this.topics.get(topic)?.partitions ?? 1) : 1;
    const partition =
      key === null || count === 1 ? 0 : partitionOfKey(key.subarray(0, key.length - windowBytes), count);
    const ends = this.#ends.get(topic) ?? [];
    const offset = ends[partition] ?? 0;
    ends[partition] = offset + 1;
    this.#ends.set(topic, ends);
    this.log.push({ ...record, partition, offset });
    if (this.log.length > recordsMax)
      throw new RangeError(`The test has written more than ${recordsMax} records. Does a query read its own results?`);
  }

  /** The index in the log at which a topic begins. */
  startOf(topic: string): number {
    return this.#deletedAt.get(topic) ?? 0;
  }

  recordsOf(topic: string): LoggedRecord[] {
    return this.log.slice(this.startOf(topic)).filter((record) => record.topic === topic);
  }

  close(): void {
    this.schemas.close();
  }
}
