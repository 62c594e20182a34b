// How a source task's records and offsets get into Kafka. There are two ways: at least once, where offsets follow the records after a while, and exactly once,
// where both are in one transaction.

import type { ProducerRecord } from "@blumfeld/client";
import { mebibyte } from "@blumfeld/core/base";
import type { SourceOffset } from "../../api/connector.ts";
import type { SourceRecord, WrittenPlace } from "../../api/record.ts";

/** The records of one poll, and what transforms and converters have made of them. */
export interface ConvertedBatch {
  readonly polled: readonly SourceRecord[];
  readonly converted: readonly ProducerRecord[];
  /** The indexes in `polled`, ascending, of the records that are not in `converted`: those that were dropped or skipped. */
  readonly dropped: readonly number[];
  /** For the records that go to every partition: how many of `converted` each has become, by its index in `polled`. */
  readonly copyCounts?: ReadonlyMap<number, number> | undefined;
}

export interface SourceDelivery {
  /** Prepares the delivery. Called before the task is polled for the first time. */
  open(): Promise<void>;
  /**
   * Sends the records of one poll to Kafka. Returns null, or a promise to wait for before the next poll, because too many records are not acknowledged yet.
   */
  send(batch: ConvertedBatch): Promise<void> | null;
  /** Called after each poll, also after an empty one. Returns the offsets that were stored since the last call. Throws if a record could not be written. */
  afterPoll(): Promise<readonly SourceOffset[]> | readonly SourceOffset[];
  /**
   * Called when the task is paused. Commits an open transaction, so that consumers do not wait for its end, and returns the offsets that were stored with it.
   * Returns null if only the connector may end the transaction: the task then continues until the connector has ended it.
   */
  rest(): Promise<readonly SourceOffset[] | null>;
  /**
   * Waits until everything that was sent is written, and stores the offsets that belong to it. Returns the offsets that were stored since the last `afterPoll`.
   */
  finish(): Promise<readonly SourceOffset[]>;
  /** Called when the task has failed: stores the offsets of the records that Kafka has, so that the next run does not repeat them. Never rejects. */
  afterFailure(): Promise<void>;
  /** Ends the delivery immediately: records that are not written yet are given up, and no more offsets are stored. */
  close(): Promise<void>;
  /** How many records are sent and not acknowledged. */
  readonly activeCount: number;
  /** How many of the batches, counted from the first one, consumers can read in full. */
  readonly writtenBatchCount: number;
}

export interface DeliveryListener {
  /** Whether the task wants `onCommitted` to be called for its records. If so, they stay in memory until they are committed. */
  readonly wantsRecords: boolean;
  /** Called when Kafka has stored these records. `places` has the topic, partition and offset of each record, or null if the record was dropped or skipped. */
  onCommitted(records: readonly SourceRecord[], places: readonly (WrittenPlace | null)[]): void;
  onOffsetCommit(isStored: boolean, tookMs: number): void;
}

/** How many records of a task may be sent and not acknowledged. Once there are this many, the task is not polled again until half of them are acknowledged. */
export const activeRecordsMax = 20_000;
/**
 * How many bytes the keys and values of a task's unacknowledged records may have. The limit for the number of records is not enough, because 20,000 large
 * records would not fit into memory.
 */
export const activeBytesMax = 16 * mebibyte;

/** Returns how many bytes the keys and values of these records have in total. */
export function bytesOf(records: readonly ProducerRecord[]): number {
  return records.reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0), 0);
}

export const noOffsets: readonly SourceOffset[] = [];

/**
 * For each record that the connector has returned, in order: the partition and the offset that it got in Kafka. Null if it was dropped or refused. `results`
 * has one entry for each converted record: its partition and offset, or why Kafka refused it.
 */
export function placesOf(
  { copyCounts, dropped, polled }: ConvertedBatch,
  results: readonly (WrittenPlace | Error)[],
): (WrittenPlace | null)[] {
  let droppedCount = 0;
  let next = 0;
  return polled.map((_, index) => {
    if (dropped[droppedCount] === index) {
      droppedCount++;
      return null;
    }
    const result = results[next];
    next += copyCounts?.get(index) ?? 1;
    return result === undefined || result instanceof Error ? null : result;
  });
}
