// Checks the arguments of kafkajs's `send` and `sendBatch` and converts them to records of Blumfeld's client. Converts the results of this client to those of
// kafkajs. Sends nothing itself.
import type { RecordMetadata as ClientMetadata, ProducerRecord as ClientRecord, HeadersInput } from "@blumfeld/client";
import { isPromise } from "@blumfeld/core/base";
import { KafkaJSNonRetriableError } from "../base/errors.ts";
import { numberOf } from "../base/numbers.ts";
import type {
  ICustomPartitioner,
  IHeaders,
  Message,
  ProducerBatch,
  RecordMetadata,
  TopicMessages,
} from "../types/messages.ts";
import type { PartitionMetadata } from "../types/metadata.ts";

export type Partitioner = ReturnType<ICustomPartitioner>;

/** Checks the arguments, and throws the same errors as kafkajs. If the program gives several lists of messages for one topic, they are merged. */
export function checkedMessages(batch: ProducerBatch, isIdempotent: boolean): TopicMessages[] {
  const acks = acksOf(batch);
  const topicMessages = batch.topicMessages ?? [];
  if (isIdempotent && acks !== -1)
    throw new KafkaJSNonRetriableError(
      `acks=${acks} is not possible with an idempotent producer: remove acks, so that all in-sync replicas confirm`,
    );
  const merged = new Map<string, Message[]>();
  for (const { messages, topic } of topicMessages) {
    if (!topic) throw new KafkaJSNonRetriableError(`Invalid topic: ${String(topic)}`);
    if (!Array.isArray(messages))
      throw new KafkaJSNonRetriableError(`Invalid messages for topic "${topic}": ${String(messages)} is not an array`);
    const empty = messages.findIndex((message) => message.value === undefined);
    if (empty >= 0)
      throw new KafkaJSNonRetriableError(
        `Invalid message ${empty} for topic "${topic}": it has no value; to delete the records with its key, set value to null`,
      );
    merged.set(topic, [...(merged.get(topic) ?? []), ...messages]);
  }
  return [...merged].map(([topic, messages]) => ({ topic, messages }));
}

export function acksOf({ acks }: { readonly acks?: unknown }): number {
  return acks === "all" ? -1 : (numberOf("acks", acks) ?? -1);
}

export function recordsOf(
  { messages, topic }: TopicMessages,
  partitionMetadata: PartitionMetadata[],
  partitioner: Partitioner,
): ClientRecord[] {
  const now = Date.now();
  return messages.map((message) => {
    const partition = partitionOf(topic, partitioner({ topic, partitionMetadata, message }));
    const { headers, key, timestamp, value } = message;
    return {
      topic,
      partition,
      key,
      value,
      headers: headersOf(headers),
      timestamp: Math.trunc(numberOf("timestamp", timestamp) ?? now),
    };
  });
}

function partitionOf(topic: string, chosen: unknown): number {
  if (!isPromise(chosen)) return Number(chosen);
  // Nobody else holds this promise, so its rejection would end the process.
  chosen.then(undefined, () => {});
  throw new KafkaJSNonRetriableError(
    `The partitioner returned a promise for topic "${topic}": it must return a number`,
  );
}

function headersOf(headers: IHeaders | undefined): HeadersInput | undefined {
  if (headers == null) return undefined;
  return Object.entries(headers).flatMap(([name, value]) =>
    (Array.isArray(value) ? value : [value]).map((one) => [name, one ?? null] as const),
  );
}

/** One result for each partition, with the offset of its first message. */
export function metadataOf(records: readonly ClientRecord[], results: readonly ClientMetadata[]): RecordMetadata[] {
  const byPartition = new Map<string, RecordMetadata>();
  results.forEach(({ offset, partition, timestamp, topic }, index) => {
    const where = `${topic}-${partition}`;
    if (byPartition.has(where)) return;
    // If the result's timestamp is not that of the record, the broker has set it (LogAppendTime). Otherwise kafkajs returns -1.
    const logAppendTime = timestamp === records[index]!.timestamp ? "-1" : String(timestamp);
    byPartition.set(where, {
      topicName: topic,
      partition,
      errorCode: 0,
      baseOffset: String(offset),
      logAppendTime,
    });
  });
  const topics = [...new Set(records.map(({ topic }) => topic))];
  return [...byPartition.values()].sort(
    (one, other) => topics.indexOf(one.topicName) - topics.indexOf(other.topicName) || one.partition - other.partition,
  );
}
