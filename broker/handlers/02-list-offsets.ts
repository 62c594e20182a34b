// ListOffsets, versions 1-11. The first or last offset of each partition's log, or that of the first record at or after a timestamp.
//
// What the versions added. A negative number is a special timestamp, with which a client asks for the offset named after it:
//   2   isolation level (KIP-98)      4   leader epochs (KIP-320)          5   OFFSET_NOT_AVAILABLE (KIP-207)
//   7   -3 max timestamp (KIP-734)    8   -4 earliest local (KIP-405)      9   -5 latest tiered (KIP-1005)
//   10  timeout (KIP-1075)            11  -6 earliest not yet uploaded (KIP-1023)
//
// Without remote storage the earliest local offset is the log start offset, and -5 and -6 find nothing. A search for a timestamp reads remote storage first, if
// part of the log is there, then the local log on the thread pool. The timeout is for the part in remote storage.

import { DiskError, timedOut, within } from "@blumfeld/core/base";
import type { PartitionLog, TimestampedOffset } from "@blumfeld/core/log";
import { offsetOf } from "@blumfeld/core/model";
import {
  type ApiKey,
  ErrorCode,
  type ListOffsetsRequestListOffsetsPartition,
  type RequestOf,
} from "@blumfeld/core/protocol";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import type { Handler, RequestContext } from "../base/request-context.ts";
import { AclOperation, ResourceType } from "../base/security-interfaces.ts";
import { replicaErrorCode } from "../healing/read-errors.ts";
import type { Partition } from "../partition/partition.ts";
import type { BrokerParts } from "../parts.ts";

type Context = RequestContext<typeof ApiKey.ListOffsets>;

const latest = -1n;
const earliest = -2n;
const maxTimestamp = -3n;
const earliestLocal = -4n;
const latestTiered = -5n;
const earliestPendingUpload = -6n;

/** For each special timestamp, the first version of ListOffsets that supports it. */
const versionOfSpecial = new Map<bigint, number>([
  [latest, 1],
  [earliest, 1],
  [maxTimestamp, 7],
  [earliestLocal, 8],
  [latestTiered, 9],
  [earliestPendingUpload, 11],
]);

const leaderEpochVersion = 4;
const offsetNotAvailableVersion = 5;
const readCommitted = 1;
const consumerReplicaId = -1;
/** The replica id that Kafka's debugging consumers send: they may ask a follower too. */
const debuggingReplicaId = -2;

interface Answer {
  partitionIndex: number;
  errorCode: number;
  timestamp: bigint | number;
  offset: bigint | number;
  leaderEpoch: number;
}

function answerOf(partitionIndex: number, errorCode: number): Answer {
  return { partitionIndex, errorCode, timestamp: -1, offset: -1, leaderEpoch: -1 };
}

export function createListOffsetsHandler(parts: BrokerParts): Handler<typeof ApiKey.ListOffsets> {
  return (request, context) => {
    const lookups: Promise<void>[] = [];
    const duplicates = duplicatePartitions(request.topics);
    const topics = request.topics.map((topic) => {
      const mayDescribe = parts.authorizer.authorize(context, AclOperation.Describe, ResourceType.Topic, topic.name);
      const partitions = topic.partitions.map((asked) => {
        const answer = answerOf(asked.partitionIndex, ErrorCode.NONE);
        if (duplicates?.has(`${topic.name}-${asked.partitionIndex}`)) answer.errorCode = ErrorCode.INVALID_REQUEST;
        else if (!mayDescribe) answer.errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
        else {
          const lookup = find(parts, context, request, topic.name, asked, answer);
          if (lookup !== null) lookups.push(lookup);
        }
        return answer;
      });
      return { name: topic.name, partitions };
    });
    const respond = () => {
      if (context.apiVersion < leaderEpochVersion)
        for (const topic of topics) for (const one of topic.partitions) one.leaderEpoch = -1;
      return { throttleTimeMs: 0, topics };
    };
    return lookups.length === 0 ? respond() : Promise.all(lookups).then(respond);
  };
}

function duplicatePartitions(
  topics: readonly { name: string; partitions: readonly { partitionIndex: number }[] }[],
): Set<string> | null {
  const seen = new Set<string>();
  let duplicates: Set<string> | null = null;
  for (const topic of topics) {
    for (const { partitionIndex } of topic.partitions) {
      const key = `${topic.name}-${partitionIndex}`;
      if (seen.has(key)) {
        duplicates ??= new Set();
        duplicates.add(key);
      }
      seen.add(key);
    }
  }
  return duplicates;
}

/** Fills `answer` with the offset that the client asks for, or with an error. Returns a promise if the log has to be searched for it, otherwise null. */
function find(
  parts: BrokerParts,
  context: Context,
  { isolationLevel, replicaId, timeoutMs: askedMs }: RequestOf<typeof ApiKey.ListOffsets>,
  topic: string,
  asked: ListOffsetsRequestListOffsetsPartition,
  answer: Answer,
): Promise<void> | null {
  const { timestamp } = asked;
  const timeoutMs = askedMs > 0 ? askedMs : parts.cluster.settings.get("remote.list.offsets.request.timeout.ms");
  if (timestamp < 0n && context.apiVersion < (versionOfSpecial.get(timestamp) ?? Number.POSITIVE_INFINITY)) {
    answer.errorCode = ErrorCode.UNSUPPORTED_VERSION;
    return null;
  }
  const partition = parts.partitions.get(topic, asked.partitionIndex);
  if (partition === null) {
    const isKnown = parts.metadata.image.topics.partition(topic, asked.partitionIndex) !== undefined;
    answer.errorCode = isKnown ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return null;
  }
  answer.errorCode = problemOf(partition, asked.currentLeaderEpoch, replicaId);
  if (answer.errorCode !== ErrorCode.NONE) return null;
  const log = partition.log!;
  const isConsumer = replicaId === consumerReplicaId;
  const end = !isConsumer
    ? log.logEndOffset
    : isolationLevel === readCommitted
      ? log.lastStableOffset
      : log.highWatermark;
  const isBehindEpoch = isConsumer && log.highWatermark < partition.leaderEpochStartOffset;
  switch (timestamp) {
    case earliest:
      return fillOffset(answer, log, log.logStartOffset);
    case earliestLocal:
      return fillOffset(answer, log, log.localLogStartOffset);
    case latestTiered:
    case earliestPendingUpload: {
      if (!log.isTiered) return null;
      const isNewReplica =
        timestamp === earliestPendingUpload &&
        partition.replicas.includes(replicaId) &&
        !partition.isr.includes(replicaId);
      if (isNewReplica && parts.partitions.remote?.hurries(partition) === true) {
        answer.errorCode = ErrorCode.OFFSET_NOT_AVAILABLE;
        return null;
      }
      const end = parts.partitions.remote?.tieredEnd(partition) ?? null;
      if (end === null) {
        // This broker knows no segments of the log in remote storage. If the local log starts after the log start offset, there must be some, so the next
        // offset to upload is unknown. Otherwise nothing has been uploaded yet, and the next offset to upload is the log start offset.
        const isUnknown = timestamp === latestTiered || log.localLogStartOffset > log.logStartOffset;
        return isUnknown ? null : fillOffset(answer, log, log.logStartOffset);
      }
      return fillOffset(answer, log, timestamp === latestTiered ? end - 1 : end);
    }
    default:
  }
  if (isBehindEpoch) {
    // KIP-207: right after an election, the new leader's high watermark may still be lower than the old leader's was. A client could then get a lower offset
    // than before. So it gets an error until the high watermark has reached the start of the new leader epoch.
    answer.errorCode =
      context.apiVersion >= offsetNotAvailableVersion ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.LEADER_NOT_AVAILABLE;
    return null;
  }
  if (timestamp === latest) {
    answer.offset = end;
    answer.leaderEpoch = partition.leaderEpoch;
    return null;
  }
  const found =
    timestamp === maxTimestamp
      ? log.maxTimestampOffsetAsync()
      : findTimestamp(parts, partition, Number(timestamp), timeoutMs);
  return found.then(
    (at) => fillFound(answer, at, end),
    (error: unknown) => {
      if (error instanceof RemoteStorageError) {
        parts.logger.warn({ partition: partition.name }, `look-up failed: ${error.message}`);
        answer.errorCode = ErrorCode.REQUEST_TIMED_OUT;
        return;
      }
      if (!(error instanceof DiskError)) throw error;
      parts.logger.error({ partition: partition.name, code: error.code }, `look-up failed: ${error.message}`);
      answer.errorCode = replicaErrorCode(partition, error);
    },
  );
}

function fillOffset(answer: Answer, log: PartitionLog, offset: number): null {
  answer.offset = offset;
  answer.leaderEpoch = log.epochForOffset(offsetOf(offset));
  return null;
}

/** Finds the first record at or after a timestamp. Searches remote storage first if the log starts there. */
async function findTimestamp(
  { partitions, timers }: BrokerParts,
  partition: Partition,
  timestamp: number,
  timeoutMs: number,
): Promise<TimestampedOffset | null> {
  const log = partition.log!;
  if (log.localLogStartOffset > log.logStartOffset && partitions.remote !== null) {
    const found = await within(timers, timeoutMs, partitions.remote.offsetForTimestamp(partition, timestamp));
    if (found === timedOut) throw new RemoteStorageError(`remote storage did not respond within ${timeoutMs} ms`);
    if (found !== null) return found;
  }
  return log.offsetForTimestampAsync(timestamp);
}

function problemOf(partition: Partition, currentLeaderEpoch: number, replicaId: number): number {
  if (replicaId !== debuggingReplicaId) return partition.leaderProblem(currentLeaderEpoch);
  const problem = partition.epochProblem(currentLeaderEpoch);
  if (problem !== ErrorCode.NONE) return problem;
  return partition.log === null ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NONE;
}

/** Fills `answer` with the record that was found. Leaves `answer` without an offset if nothing was found, or if the client may not read that record yet. */
function fillFound(answer: Answer, at: TimestampedOffset | null, end: number): void {
  if (at === null || at.offset >= end) return;
  answer.timestamp = at.timestamp;
  answer.offset = at.offset;
  answer.leaderEpoch = at.leaderEpoch;
}
