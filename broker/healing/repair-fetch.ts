// Answers the Fetch with which a damaged replica asks this one for sound batches. It tells nothing about a follower's
// progress, never waits, and is served by followers and by damaged replicas too.
import { DiskError } from "@blumfeld/core/base";
import { ErrorCode, type FetchRequest, type FetchResponseInit } from "@blumfeld/core/protocol";
import type { RequestContext } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { firstSoundPiece } from "./sound-batches.ts";

type Parts = Pick<BrokerParts, "authorizer" | "metadata" | "partitions" | "logger">;

export async function answerRepairFetch(
  parts: Parts,
  request: FetchRequest,
  context: RequestContext,
): Promise<FetchResponseInit> {
  if (!parts.authorizer.authorize(context, AclOperation.ClusterAction, ResourceType.Cluster, clusterResourceName))
    return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, responses: [] };
  context.exempt();
  const asked = request.topics.flatMap(({ partitions, topicId }) => partitions.map((one) => ({ ...one, topicId })));
  if (asked.length !== 1) return { errorCode: ErrorCode.INVALID_REQUEST, responses: [] };
  const { currentLeaderEpoch, fetchOffset, partition: partitionIndex, topicId } = asked[0]!;
  const range = { startOffset: Number(fetchOffset), endOffset: Number(request.repairEndOffset) };
  if (!Object.values(range).every((offset) => Number.isSafeInteger(offset) && offset >= 0))
    return { errorCode: ErrorCode.INVALID_REQUEST, responses: [] };
  const partition = parts.partitions.get(parts.metadata.image.topics.byId.get(topicId)?.name ?? "", partitionIndex);
  const log = partition?.log;
  // This is taken before the read, because a compaction may end during it.
  const endOffset = Math.max(log?.cleanedOffset ?? 0, log?.forCleaner.removals.endOffset ?? 0);
  const removals = { endOffset, isLeaderDamaged: false };
  const response = (errorCode: number, soundStartOffset = range.endOffset, records: Buffer = Buffer.alloc(0)) => ({
    responses: [
      { topicId, partitions: [{ partitionIndex, errorCode, highWatermark: -1, soundStartOffset, records, removals }] },
    ],
  });
  if (partition?.topicId !== topicId) return response(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const problem = partition.fetchProblem(currentLeaderEpoch, false);
  if (problem !== ErrorCode.NONE) return response(problem);
  try {
    const piece = await firstSoundPiece(partition.log!, range);
    if (piece === "changed") return response(ErrorCode.KAFKA_STORAGE_ERROR);
    // Under a new leader the log may have been truncated and written again during the read.
    return response(partition.fetchProblem(currentLeaderEpoch, false), piece?.startOffset, piece?.records);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    parts.logger.error({ partition: partition.name, code: error.code }, `read failed: ${error.message}`);
    return response(ErrorCode.KAFKA_STORAGE_ERROR);
  }
}
