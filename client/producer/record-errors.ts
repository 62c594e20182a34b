// The errors for records that the accumulator refuses. No message contains a key, a value or a header, since they may be secrets.
import { clientError, KafkaError } from "../base/errors.ts";
import type { ProducerRecord } from "../base/records.ts";
import type { TopicInfo } from "../connection/metadata.ts";
import type { ResolvedProducerOptions } from "./options.ts";

/**
 * Returns the error for a record without a topic. `record` may also be a KafkaError, which stands for a record that could not be encoded. That error is then
 * returned.
 */
export function topicless(record: unknown): KafkaError {
  return record instanceof KafkaError ? record : clientError("CLIENT_INVALID_ARGUMENT", "a record has no topic");
}

export function malformed(topic: string, part: "key" | "value" | "headers"): KafkaError {
  const wanted = part === "headers" ? "names, each with a string, bytes or null" : "a string, bytes or null";
  return clientError("CLIENT_INVALID_ARGUMENT", `the ${part} of a record for topic ${topic}: not ${wanted}`);
}

/** A call in the form of kafkajs would otherwise write one record without a key and a value. */
export function withMessages(topic: string): KafkaError {
  const wanted = "send({ topic, key, value }), or a list of such records";
  return clientError(
    "CLIENT_INVALID_ARGUMENT",
    `a record for topic ${topic} has "messages" and no value; call ${wanted}`,
  );
}

export function tooLarge(topic: string, bytes: number, options: ResolvedProducerOptions): KafkaError {
  const { requestBytesMax, bufferBytes } = options;
  const [name, bound] = bytes > requestBytesMax ? ["requestBytesMax", requestBytesMax] : ["bufferBytes", bufferBytes];
  return clientError(
    "CLIENT_RECORD_TOO_LARGE",
    `a record of ${bytes} bytes for topic ${topic} is above ${name}=${bound}`,
  );
}

export function badTimestamp(timestamp: number): KafkaError {
  return clientError(
    "CLIENT_INVALID_ARGUMENT",
    `timestamp ${timestamp} is not an integer number of milliseconds of 0 or more`,
  );
}

export function badPartition({ name, partitions }: TopicInfo, record: ProducerRecord): KafkaError {
  return clientError(
    "CLIENT_INVALID_ARGUMENT",
    `partition ${record.partition ?? "chosen by the partitioner"} of topic ${name} is not 0 to ${partitions.length - 1}`,
  );
}
