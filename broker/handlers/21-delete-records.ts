// DeleteRecords, versions 0-2. Raises each partition's log start offset to the requested one, or to the high watermark (-1). Consumers stop seeing the records
// at once; the response waits until the logs of all live replicas start at that offset. Segments below it are deleted by retention.
import { DiskError } from "@blumfeld/core/base";
import { isInternalTopic, type Offset, offsetFromInt64 } from "@blumfeld/core/model";
import {
  type ApiKey,
  type DeleteRecordsRequest,
  type DeleteRecordsResponseInit,
  ErrorCode,
} from "@blumfeld/core/protocol";
import type { Handler, RequestContext } from "../base/request-context.ts";
import { AclOperation, ResourceType } from "../base/security-interfaces.ts";
import type { Partition } from "../partition/partition.ts";
import type { BrokerParts } from "../parts.ts";

type Context = RequestContext<typeof ApiKey.DeleteRecords>;

const lowWatermarkNone = -1;
const toHighWatermark = -1n;

export function createDeleteRecordsHandler(parts: BrokerParts): Handler<typeof ApiKey.DeleteRecords> {
  return (request, context) => {
    const held = heldDeletions(parts, request, context);
    if (held.size === 0) return deleteAll(parts, request, context, held);
    const { timeoutMs } = request;
    const rooms = [...held].map(([partition, offset]) => parts.delayedDelivery.makeRoom(partition, offset, timeoutMs));
    return Promise.all(rooms).then(() => deleteAll(parts, request, context, held));
  };
}

/**
 * Finds the partitions where records below the requested offset may still wait for their delivery time (delayed delivery). Before the deletion, those records
 * are written again at the log's end, so that they are not lost. The requested offset -1 means the high watermark at the time of the request.
 */
function heldDeletions(parts: BrokerParts, request: DeleteRecordsRequest, context: Context): Map<Partition, Offset> {
  const held = new Map<Partition, Offset>();
  for (const { name, partitions } of request.topics) {
    for (const { offset, partitionIndex } of partitions) {
      const partition = parts.partitions.get(name, partitionIndex);
      if (partition === null || partition.leaderProblem(-1) !== ErrorCode.NONE) continue;
      const log = partition.leaderLog;
      if (log.config.delayedDelivery === null || !mayDeleteFrom(parts, context, name)) continue;
      const target = offset === toHighWatermark ? log.highWatermark : offsetFromInt64(offset);
      if (target !== null && target <= log.highWatermark) held.set(partition, target);
    }
  }
  return held;
}

function mayDeleteFrom(parts: BrokerParts, context: Context, topic: string): boolean {
  return parts.authorizer.authorize(context, AclOperation.Delete, ResourceType.Topic, topic);
}

function deleteAll(
  parts: BrokerParts,
  request: DeleteRecordsRequest,
  context: Context,
  held: ReadonlyMap<Partition, Offset>,
): DeleteRecordsResponseInit | Promise<DeleteRecordsResponseInit> {
  const waits: Promise<void>[] = [];
  let hasDeleted = false;
  const topics = request.topics.map((topic) => {
    const mayDelete = mayDeleteFrom(parts, context, topic.name);
    return {
      name: topic.name,
      partitions: topic.partitions.map(({ partitionIndex, offset }) => {
        const outcome = mayDelete
          ? deleteBefore(parts, topic.name, partitionIndex, offset, held)
          : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
        if (typeof outcome === "number") return { partitionIndex, lowWatermark: lowWatermarkNone, errorCode: outcome };
        const answer = { partitionIndex, lowWatermark: outcome.lowWatermark, errorCode: ErrorCode.NONE as number };
        const { partition } = outcome;
        hasDeleted = true;
        if (partition.lowWatermark < outcome.lowWatermark)
          waits.push(waitForReplicas(parts, partition, outcome.lowWatermark, request.timeoutMs, answer));
        return answer;
      }),
    };
  });
  // Otherwise the records would be back after a crash.
  if (hasDeleted) waits.push(parts.logManager.saveLogStartOffsets());
  const response = { throttleTimeMs: 0, topics };
  return waits.length === 0 ? response : Promise.all(waits).then(() => response);
}

/** Fills `answer` once the logs of all live replicas start at `requiredOffset` or later, or at the timeout. */
function waitForReplicas(
  parts: BrokerParts,
  partition: Partition,
  requiredOffset: number,
  timeoutMs: number,
  answer: { lowWatermark: number; errorCode: number },
): Promise<void> {
  return new Promise((resolve) => {
    const finish = (errorCode: number): void => {
      timer.cancel();
      partition.forgetDeletion(deletion);
      answer.errorCode = errorCode;
      answer.lowWatermark = errorCode === ErrorCode.NONE ? partition.lowWatermark : lowWatermarkNone;
      resolve();
    };
    const deletion = { requiredOffset, onDeleted: finish };
    const timer = parts.timers.after(timeoutMs, () => finish(ErrorCode.REQUEST_TIMED_OUT));
    partition.waitForDeletion(deletion);
  });
}

/** Raises the log start offset of one partition. Returns the new log start offset, or an error code. */
function deleteBefore(
  parts: BrokerParts,
  topic: string,
  index: number,
  offset: bigint,
  held: ReadonlyMap<Partition, Offset>,
): number | { lowWatermark: number; partition: Partition } {
  if (parts.metadata.image.topics.partition(topic, index) === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (isInternalTopic(topic)) return ErrorCode.INVALID_TOPIC_EXCEPTION;
  const partition = parts.partitions.get(topic, index);
  if (partition === null) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  const problem = partition.leaderProblem(-1);
  if (problem !== ErrorCode.NONE) return problem;
  const log = partition.leaderLog;
  const asked = offset === toHighWatermark ? log.highWatermark : offsetFromInt64(offset);
  const target = held.get(partition) ?? asked;
  if (target === null || target < 0) return ErrorCode.OFFSET_OUT_OF_RANGE;
  if (target <= log.highWatermark && log.waitingFloor.isBelow(target)) return ErrorCode.REQUEST_TIMED_OUT;
  try {
    const outcome = log.deleteRecordsBefore(target);
    if (outcome.kind === "policy-violation") return ErrorCode.POLICY_VIOLATION;
    if (outcome.kind === "out-of-range") return ErrorCode.OFFSET_OUT_OF_RANGE;
    // A fetch may be waiting at an offset that no longer exists, so it is woken and gets an error.
    partition.wakeFetches();
    return { lowWatermark: outcome.logStartOffset, partition };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    parts.logger.error({ partition: partition.name, code: error.code }, `delete records failed: ${error.message}`);
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }
}
