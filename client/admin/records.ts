// Looks up partition offsets, and deletes records from the beginning of partitions.

import { groupBy, groupByTopic, sideBySide } from "@blumfeld/core/base";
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
  "earliest" | "latest" | "max-timestamp" | "earliest-local" | "latest-tiered" | { readonly timestamp: number };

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
        const open = deletions.filter((deletion) => results.get(deletion)?.error !== null);
        // One refresh of the metadata then brings all topics.
        for (const { topic } of open) metadata.touch(topic);
        const deadlineMs = context.clock.monotonicMs() + leftMs;
        for (const { topic } of open) await metadata.waitForTopic(topic, deadlineMs, signal);
        const seen = new Map<string, number>();
        const leaderOf = ({ partition, topic }: RecordDeletion): number =>
          metadata.partition(topic, partition)?.leaderId ?? -2;
        // A request can name a partition only once.
        const requests = groupBy(open, (deletion) => {
          const where = `${deletion.topic}-${deletion.partition}`;
          seen.set(where, (seen.get(where) ?? 0) + 1);
          return `${leaderOf(deletion)}/${seen.get(where)}`;
        });
        const asked = Array.from(requests.values(), (some) => ({ some, leaderId: leaderOf(some[0]!) }));
        await sideBySide(asked, async ({ leaderId, some }) => {
          const found = await deleteAt(calls, some, leaderId, { ...options, signal });
          for (const [at, deletion] of some.entries()) results.set(deletion, found[at]!);
        });
        const failure = open.map((deletion) => results.get(deletion)!.error).findLast((error) => error?.retriable);
        if (failure) throw failure;
      },
      { signal: options.signal, timeoutMs: options.timeoutMs },
    )
    .catch((error: unknown) => {
      // If every partition has a result, the results contain the errors. Otherwise the call failed as a whole.
      if (results.size < deletions.length) throw error;
    });
  return deletions.map((deletion) => results.get(deletion)!);
}

/** `leaderId` is -1 for partitions without a leader, and -2 for those that do not exist. */
async function deleteAt(
  calls: AdminCalls,
  deletions: readonly RecordDeletion[],
  leaderId: number,
  options: CallOptions,
): Promise<DeletedRecords[]> {
  const each = (outcomeOf: (where: string) => number | KafkaError): DeletedRecords[] =>
    deletions.map(({ partition, topic }) => {
      const outcome = outcomeOf(`${topic}-${partition}`);
      return outcome instanceof KafkaError
        ? { topic, partition, lowWatermark: -1, error: outcome }
        : { topic, partition, lowWatermark: outcome, error: null };
    });
  if (leaderId === -2)
    return each((where) =>
      clientError("UNKNOWN_TOPIC_OR_PARTITION", `there is no partition ${where}`, undefined, false),
    );
  if (leaderId < 0) return each((where) => clientError("LEADER_NOT_AVAILABLE", `${where} has no leader`));
  const topics = Array.from(groupByTopic(deletions), ([name, list]) => ({
    name,
    partitions: list.map(({ beforeOffset, partition }) => ({ partitionIndex: partition, offset: beforeOffset })),
  }));
  const body = { topics, timeoutMs: serverTimeoutMs(calls, options) };
  try {
    const answer = await calls.cluster.request(leaderId, ApiKey.DeleteRecords, body, { signal: options.signal });
    const found = new Map<string, (typeof answer.body.topics)[number]["partitions"][number]>(
      answer.body.topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => [`${name}-${one.partitionIndex}`, one] as const),
      ),
    );
    return each((where) => {
      const result = found.get(where);
      if (result === undefined)
        return clientError("NETWORK_EXCEPTION", `${where}: the broker's response does not contain this partition`);
      return result.errorCode === 0
        ? (numberFromInt64(result.lowWatermark) ?? -1)
        : errorFromCode(result.errorCode, where);
    });
  } catch (error) {
    if (error instanceof KafkaError) return each(() => error);
    throw error;
  }
}
