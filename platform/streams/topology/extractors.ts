// The functions by which a program chooses a record's time and the topic that it is written to.
import type { Headers } from "../operators/index.ts";
import type { RecordContext } from "../stores/context.ts";

/** A record as it was read. */
export interface ConsumedRecord<Key, Value> {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The record's time, in milliseconds since 1970. */
  readonly timestamp: number;
  readonly key: Key | null;
  readonly value: Value;
  readonly headers: Headers;
}

/**
 * Returns a record's time, in milliseconds since 1970. A record with a negative time is dropped. `partitionTime` is the highest time of the partition's records
 * so far, and -1 for the first record.
 */
export type TimestampExtractor<Key, Value> = (record: ConsumedRecord<Key, Value>, partitionTime: number) => number;

/**
 * Returns the partition that a record is written to. Null: its key decides. A list: the record is written to each of these partitions. If the list is empty,
 * the record is dropped, and counted with the reason `noPartition`. Java's `StreamPartitioner.partitions` (KIP-837).
 */
export type StreamPartitioner<Key, Value> = (
  topic: string,
  key: Key,
  value: Value,
  partitionCount: number,
) => number | readonly number[] | null;

/** Returns the topic that a record is written to. The topic must exist. */
export type TopicNameExtractor<Key, Value> = (key: Key, value: Value, context: RecordContext) => string;
