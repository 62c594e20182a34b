// Looks up partition offsets, and deletes records from the beginning of partitions.

import { numberFromInt64 } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import { lookUpEachOffset, lookUpOffsets, type OffsetAnswer, offsetSpecs } from "../base/offset-lookup.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import type { AdminCalls, CallOptions, ItemResult } from "./calls.ts";
import { serverTimeoutMs } from "./topics.ts";

/**
 * Which offset to look up. "max-timestamp": that of the record with the highest timestamp. "earliest-local": the first one on the broker's own disk.
 * "latest-tiered": the last one in tiered storage. With `timestamp`: that of the first record at or after this time.
 */
export type OffsetSpec =
  | "earliest"
  | "latest"
  | "max-timestamp"
  | "earliest-local"
  | "latest-tiered"
  | { readonly timestamp: number };

/** A partition and the offset to look up. */
export interface OffsetRequest extends TopicPartitionInput {
  readonly spec: OffsetSpec;
}

/** An offset that was looked up, or the reason why it could not be. */
export interface FoundOffset extends OffsetAnswer, ItemResult {}

/** A partition whose first records are to be deleted. */
export interface RecordDeletion extends TopicPartitionInput {
  /** Records below this offset are deleted; -1: all records. */
  readonly beforeOffset: number;
}

/** The start of a partition after its first records were deleted. */
export interface DeletedRecords extends TopicPartitionInput, ItemResult {
  /** The partition's new log start offset; -1 if the deletion failed. */
  readonly lowWatermark: number;
}

function timestampOf(spec: OffsetSpec): number {
  switch (spec) {
    case "earliest":
      return offsetSpecs.earliest;
    case "latest":
      return offsetSpecs.latest;
    case "max-timestamp":
      return offsetSpecs.maxTimestamp;
    case "earliest-local":
      return offsetSpecs.earliestLocal;
    case "latest-tiered":
      return offsetSpecs.latestTiered;
    default:
      return spec.timestamp;
  }
}

/** Looks up offsets of partitions. Resolves with the results in the order of the requests. */
export function listOffsets(
  calls: AdminCalls,
  requests: readonly OffsetRequest[],
  options: CallOptions & { readonly isReadCommitted?: boolean },
): Promise<OffsetAnswer[]> {
  const questions = requests.map(({ topic, partition, spec }) => ({ topic, partition, timestamp: timestampOf(spec) }));
  const { signal, timeoutMs } = options;
  return lookUpOffsets(calls.cluster, questions, {
    isReadCommitted: options.isReadCommitted ?? false,
    signal,
    timeoutMs,
  });
}

/** Looks up offsets without waiting for partitions that cannot be asked now. Resolves with the results in the order of the requests. */
export async function findOffsets(
  calls: AdminCalls,
  requests: readonly OffsetRequest[],
  options: CallOptions & { readonly isReadCommitted?: boolean },
): Promise<FoundOffset[]> {
  const questions = requests.map(({ topic, partition, spec }) => ({ topic, partition, timestamp: timestampOf(spec) }));
  const { isReadCommitted = false, signal, timeoutMs } = options;
  const outcomes = await lookUpEachOffset(calls.cluster, questions, { isReadCommitted, signal, timeoutMs });
  return outcomes.map((outcome, at) => {
    if (!(outcome instanceof KafkaError)) return { ...outcome, error: null };
    const { partition, topic } = requests[at]!;
    return { topic, partition, offset: -1, timestamp: -1, leaderEpoch: -1, error: outcome };
  });
}

/** Deletes the beginning of partitions. Resolves with the results in the order of the deletions. */
export async function deleteRecords(
  calls: AdminCalls,
  deletions: readonly RecordDeletion[],
  options: CallOptions,
): Promise<DeletedRecords[]> {
  const results = new Map<RecordDeletion, DeletedRecords>();
  const { metadata, context } = calls.cluster;
  await calls.cluster
    .retrying(
      async (leftMs, signal) => {
        let failure: KafkaError | null = null;
        for (const deletion of deletions) {
          const { topic, partition } = deletion;
          if (results.get(deletion)?.error === null) continue;
          const info = await metadata.waitForTopic(topic, context.clock.monotonicMs() + leftMs, signal);
          const leaderId = info.partitions[partition]?.leaderId ?? -2;
          const result = await deleteOf(calls, deletion, leaderId, { ...options, signal });
          results.set(deletion, result);
          if (result.error?.retriable === true) failure = result.error;
        }
        if (failure !== null) throw failure;
      },
      { signal: options.signal, timeoutMs: options.timeoutMs },
    )
    .catch((error: unknown) => {
      // If every partition has a result, the results contain the errors. Otherwise the call failed as a whole.
      if (results.size < deletions.length) throw error;
    });
  return deletions.map((deletion) => results.get(deletion)!);
}

async function deleteOf(
  calls: AdminCalls,
  { topic, partition, beforeOffset }: RecordDeletion,
  leaderId: number,
  options: CallOptions,
): Promise<DeletedRecords> {
  const where = `${topic}-${partition}`;
  const failed = (error: KafkaError): DeletedRecords => ({ topic, partition, lowWatermark: -1, error });
  if (leaderId === -2)
    return failed(clientError("UNKNOWN_TOPIC_OR_PARTITION", `there is no partition ${where}`, undefined, false));
  if (leaderId < 0) return failed(clientError("LEADER_NOT_AVAILABLE", `${where} has no leader`));
  const topics = [{ name: topic, partitions: [{ partitionIndex: partition, offset: beforeOffset }] }];
  const body = { topics, timeoutMs: serverTimeoutMs(calls, options) };
  try {
    const { body: answer } = await calls.cluster.request(leaderId, ApiKey.DeleteRecords, body, {
      signal: options.signal,
    });
    const result = answer.topics[0]?.partitions[0];
    if (result === undefined)
      return failed(
        clientError("NETWORK_EXCEPTION", `${where}: the broker's response does not contain this partition`),
      );
    if (result.errorCode !== 0) return failed(errorFromCode(result.errorCode, where));
    return { topic, partition, lowWatermark: numberFromInt64(result.lowWatermark) ?? -1, error: null };
  } catch (error) {
    if (error instanceof KafkaError) return failed(error);
    throw error;
  }
}
