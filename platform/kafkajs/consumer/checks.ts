// Checks the arguments of a consumer's methods, and throws the same errors as kafkajs.
import { KafkaJSNonRetriableError } from "../base/errors.ts";
import type { ConsumerSubscribeTopic, ConsumerSubscribeTopics } from "../types/consumer.ts";
import type { TopicPartitionOffset } from "../types/metadata.ts";

export type PartitionsGiven = ReadonlyArray<{ topic: string; partitions?: number[] }>;

export function notRunning(what: string): Error {
  return new KafkaJSNonRetriableError(`${what}() needs a running consumer: call run() first`);
}

export function topicsOf(subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic): (string | RegExp)[] {
  const { topic, topics } = subscription as Partial<ConsumerSubscribeTopics & ConsumerSubscribeTopic>;
  if (topics == null && !topic) throw new KafkaJSNonRetriableError("subscribe() needs topics");
  if (topics != null && !Array.isArray(topics)) throw new KafkaJSNonRetriableError("topics is not an array");
  const wanted = topics ?? [topic!];
  const wrong = wanted.find((one) => typeof one !== "string" && !(one instanceof RegExp));
  if (wrong !== undefined || wanted.includes(""))
    throw new KafkaJSNonRetriableError(`Invalid topic ${String(wrong ?? '""')}: it is neither a name nor a RegExp`);
  return wanted;
}

export function checkedPlace({ offset, partition, topic }: TopicPartitionOffset, offsetMin: number) {
  if (!topic) throw new KafkaJSNonRetriableError(`Invalid topic ${String(topic)}`);
  if (partition === null || Number.isNaN(Number(partition)))
    throw new KafkaJSNonRetriableError(`Invalid partition ${String(partition)} of ${topic}: it is not a number`);
  const next = offset === "" || offset === null ? Number.NaN : Number(offset);
  if (!Number.isSafeInteger(next))
    throw new KafkaJSNonRetriableError(
      `Invalid offset ${String(offset)} of ${topic}-${partition}: it is not an integer`,
    );
  if (next < offsetMin)
    throw new KafkaJSNonRetriableError(`Invalid offset ${offset} of ${topic}-${partition}: it is negative`);
  return { topic, partition: Number(partition), offset: next };
}

export function checkPartitions(given: PartitionsGiven): void {
  for (const one of given) {
    if (!one?.topic) throw new KafkaJSNonRetriableError(`Invalid topic ${String(one?.topic ?? one)}`);
    const { partitions, topic } = one;
    if (partitions !== undefined && (!Array.isArray(partitions) || partitions.some((id) => Number.isNaN(Number(id)))))
      throw new KafkaJSNonRetriableError(
        `Invalid partitions ${String(partitions)} of ${topic}: it must be a list of numbers`,
      );
  }
}
