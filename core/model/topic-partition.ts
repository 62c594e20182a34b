// Identifies a partition by its topic's name, or by both the topic's name and id. Two objects may stand for the same partition, so compare the texts that
// `topicPartitionKey` returns for them, such as `orders-3`.
import { type PartitionIndex, partitionIndexOf } from "./ids.ts";

export interface TopicPartition {
  readonly topic: string;
  readonly partition: PartitionIndex;
}

/** A partition as Kafka prints it and names its folder: `topic-3`. Topic names may contain `-`, so the last one is the separator. */
export type TopicPartitionKey = string;

export function topicPartitionKey(topic: string, partition: number): TopicPartitionKey {
  return `${topic}-${partition}`;
}

/** The reverse of `topicPartitionKey`; null if `key` does not end in `-` and a partition number in Kafka's form. */
export function parseTopicPartition(key: string): TopicPartition | null {
  const dash = key.lastIndexOf("-");
  if (dash <= 0) return null;
  const digits = key.slice(dash + 1);
  if (!/^(0|[1-9][0-9]{0,9})$/.test(digits)) return null;
  const partition = Number(digits);
  if (partition > 0x7fff_ffff) return null;
  return { topic: key.slice(0, dash), partition: partitionIndexOf(partition) };
}
