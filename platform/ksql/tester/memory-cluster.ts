// A cluster for tests: topics and a registry in memory. All records are in one log, in the order of their writing.
import type { RecordHeader } from "@blumfeld/core/model";
import type { Cluster, NewTopic, TopicFacts } from "../engine/index.ts";
import { memoryRegistry } from "./memory-registry.ts";

export interface MemoryRecord {
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly timestamp: number;
  readonly headers: readonly RecordHeader[];
}

/** A query that reads what it writes would otherwise fill the memory. */
const recordsMax = 1_000_000;

export class MemoryCluster implements Cluster {
  readonly schemas = memoryRegistry();
  readonly registry = this.schemas.client;
  readonly topics = new Map<string, TopicFacts>();
  readonly log: MemoryRecord[] = [];
  readonly takesAnyTopic: boolean;
  /** For each deleted topic, the length of the log at its deletion. */
  readonly #deletedAt = new Map<string, number>();

  constructor({ takesAnyTopic }: { readonly takesAnyTopic: boolean }) {
    this.takesAnyTopic = takesAnyTopic;
  }

  async topic(name: string): Promise<TopicFacts | null> {
    return this.topics.get(name) ?? null;
  }

  async createTopic({ name, partitions, replicas, retentionMs }: NewTopic): Promise<void> {
    this.topics.set(name, { partitions, replicas, retentionMs });
  }

  async deleteTopic(name: string): Promise<void> {
    this.topics.delete(name);
    this.#deletedAt.set(name, this.log.length);
  }

  append(record: MemoryRecord): void {
    if (this.log.push(record) > recordsMax)
      throw new RangeError(`The test has written more than ${recordsMax} records. Does a query read its own results?`);
  }

  /** The index in the log at which a topic begins. */
  startOf(topic: string): number {
    return this.#deletedAt.get(topic) ?? 0;
  }

  recordsOf(topic: string): MemoryRecord[] {
    return this.log.slice(this.startOf(topic)).filter((record) => record.topic === topic);
  }

  close(): void {
    this.schemas.close();
  }
}
