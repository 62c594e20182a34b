// Tracks, for each partition, the resolved offset (the program is done with everything before it) and the committed one. Both are the next offset to read.
// Commits nothing itself.
import { topicPartitionKey } from "@blumfeld/core/model";
import type { OffsetsByTopicPartition, TopicPartition } from "../types/metadata.ts";

interface Place extends TopicPartition {
  next: number;
  /**
   * The committed offset, as far as this member knows it. -1: this member has not committed an offset for the partition, and has not looked up the one of the
   * group.
   */
  committed: number;
}

export interface NextOffset extends TopicPartition {
  readonly offset: number;
}

export class ResolvedOffsets {
  readonly #places = new Map<string, Place>();
  /** The committed offsets of partitions that have no place yet, if they may differ from where reading starts. */
  readonly #committedBefore = new Map<string, number>();
  #lastCommitMs = Date.now();
  #resolvedCount = 0;

  /** Records the offset at which this member starts to read. It counts as committed, unless `expect` has said otherwise. */
  begin({ offset, partition, topic }: NextOffset): void {
    const key = topicPartitionKey(topic, partition);
    if (this.#places.has(key)) return;
    this.#places.set(key, { topic, partition, next: offset, committed: this.#committedBefore.get(key) ?? offset });
  }

  /**
   * Records the group's offset, or -1 if it is unknown. If reading then starts elsewhere, as after a seek or a reset,
   * that start is committed, so that a message that fails there comes again.
   */
  expect({ offset, partition, topic }: NextOffset): void {
    this.#committedBefore.set(topicPartitionKey(topic, partition), offset);
  }

  resolve({ offset, partition, topic }: NextOffset): void {
    const key = topicPartitionKey(topic, partition);
    const place = this.#places.get(key);
    this.#resolvedCount++;
    if (place === undefined) this.#places.set(key, { topic, partition, next: offset, committed: -1 });
    else place.next = offset;
  }

  /** The next offset to read, or null if the partition is unknown. */
  next({ partition, topic }: TopicPartition): number | null {
    return this.#places.get(topicPartitionKey(topic, partition))?.next ?? null;
  }

  forget(partitions: readonly TopicPartition[]): void {
    for (const { partition, topic } of partitions) {
      this.#places.delete(topicPartitionKey(topic, partition));
      this.#committedBefore.delete(topicPartitionKey(topic, partition));
    }
  }

  uncommitted(): NextOffset[] {
    return [...this.#places.values()]
      .filter(({ committed, next }) => next !== committed)
      .map(({ next, partition, topic }) => ({ topic, partition, offset: next }));
  }

  committed(offsets: readonly NextOffset[]): void {
    this.#lastCommitMs = Date.now();
    this.#resolvedCount = 0;
    for (const { offset, partition, topic } of offsets) {
      const place = this.#places.get(topicPartitionKey(topic, partition));
      if (place !== undefined) place.committed = offset;
    }
  }

  /**
   * Whether autoCommitInterval (`intervalMs`) or autoCommitThreshold (`threshold`) is reached. Null: the program has not set it. If both are null, offsets are
   * committed only at the end of a batch.
   */
  isCommitDue(intervalMs: number | null, threshold: number | null): boolean {
    if (intervalMs !== null && Date.now() >= this.#lastCommitMs + intervalMs) return true;
    return threshold !== null && this.#resolvedCount >= threshold;
  }
}

export function keyOf({ partition, topic }: TopicPartition): string {
  return topicPartitionKey(topic, partition);
}

export function whereOf({ partition, topic }: TopicPartition): TopicPartition {
  return { topic, partition };
}

/** Groups the offsets by topic, in kafkajs's form. */
export function byTopic(offsets: readonly NextOffset[]): OffsetsByTopicPartition {
  const topics = new Map<string, { partition: number; offset: string }[]>();
  for (const { offset, partition, topic } of offsets) {
    const partitions = topics.get(topic) ?? [];
    partitions.push({ partition, offset: String(offset) });
    topics.set(topic, partitions);
  }
  return { topics: [...topics].map(([topic, partitions]) => ({ topic, partitions })) };
}
