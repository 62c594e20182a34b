// The topics and partitions that a program has paused. A paused topic includes partitions that are assigned later.
import type { TopicPartition, TopicPartitions } from "../types/metadata.ts";

type Given = ReadonlyArray<{ topic: string; partitions?: number[] }>;

export class Pauses {
  readonly #topics = new Set<string>();
  readonly #partitions = new Map<string, Set<number>>();

  pause(given: Given): void {
    for (const { partitions, topic } of given) {
      if (partitions === undefined) this.#topics.add(topic);
      else this.#partitions.set(topic, new Set([...(this.#partitions.get(topic) ?? []), ...partitions.map(Number)]));
    }
  }

  resume(given: Given, assigned: readonly TopicPartition[]): void {
    for (const { partitions, topic } of given) {
      if (partitions === undefined) {
        this.#topics.delete(topic);
        this.#partitions.delete(topic);
        continue;
      }
      // The whole topic was paused, and only some of its partitions are to be resumed. So pause each assigned partition separately, and then resume the
      // requested ones.
      if (this.#topics.delete(topic))
        this.pause([{ topic, partitions: assigned.filter((one) => one.topic === topic).map((one) => one.partition) }]);
      for (const partition of partitions) this.#partitions.get(topic)?.delete(Number(partition));
    }
  }

  has({ partition, topic }: TopicPartition): boolean {
    return this.#topics.has(topic) || this.#partitions.get(topic)?.has(partition) === true;
  }

  among(assigned: readonly TopicPartition[]): TopicPartitions[] {
    const topics = new Map<string, number[]>();
    for (const where of assigned)
      if (this.has(where)) topics.set(where.topic, [...(topics.get(where.topic) ?? []), where.partition]);
    return [...topics].map(([topic, partitions]) => ({ topic, partitions }));
  }
}
