// AlterReplicaLogDirs v1–2 (KIP-113): moves replicas to other log directories of this broker. The move continues after the response; DescribeLogDirs shows its
// progress. The response has an error code for each partition:
// - 0: the replica is in that directory already, or its move has begun.
// - 57 (LOG_DIR_NOT_FOUND): the directory is not in log.dirs.
// - 56 (KAFKA_STORAGE_ERROR): the directory is offline.
// - 39 (INVALID_REPLICA_ASSIGNMENT): the directory is cordoned (KIP-1066).
// - 9 (REPLICA_NOT_AVAILABLE): this broker does not have the replica yet, and will create it in that directory.
// Blumfeld's own tags hand the bucket over to this cluster, or skip records that are missing there.
// Others begin a check of the replicas, or give up a damaged range.
import { DiskError } from "@blumfeld/core/base";
import { partitionIndexOf, topicNameProblem } from "@blumfeld/core/model";
import { type ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type Handler, RequestError } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import { changeReplicas } from "../healing/healing-requests.ts";
import type { BrokerParts } from "../parts.ts";
import { changeBucket } from "../tiering/operator-requests.ts";

function healingResponse(healingOutcome: number, healingError: string | null) {
  return { throttleTimeMs: 0, results: [], healingOutcome, healingError };
}

export function createAlterReplicaLogDirsHandler(
  parts: Pick<
    BrokerParts,
    "authorizer" | "logManager" | "partitions" | "ownership" | "tieredStorage" | "healing" | "metadata"
  >,
): Handler<typeof ApiKey.AlterReplicaLogDirs> {
  const { authorizer, logManager, partitions } = parts;

  const outcome = (path: string, topic: string, partitionIndex: number): ErrorCode => {
    const directory = logManager.directories.find((one) => one.path === path);
    if (directory === undefined) return ErrorCode.LOG_DIR_NOT_FOUND;
    if (directory.isOffline) return ErrorCode.KAFKA_STORAGE_ERROR;
    if (logManager.isCordoned(path)) return ErrorCode.INVALID_REPLICA_ASSIGNMENT;
    const partition = partitions.get(topic, partitionIndex);
    if (partition === null) {
      if (partitionIndex >= 0 && topicNameProblem(topic) === null)
        logManager.preferDirectory({ topic, partition: partitionIndexOf(partitionIndex) }, path);
      return ErrorCode.REPLICA_NOT_AVAILABLE;
    }
    if (partition.log === null) return ErrorCode.KAFKA_STORAGE_ERROR;
    try {
      logManager.moveReplica(partition.log.topicPartition, path);
      return ErrorCode.NONE;
    } catch (error) {
      if (error instanceof DiskError) return ErrorCode.KAFKA_STORAGE_ERROR;
      throw error;
    }
  };

  return (request, context) => {
    const isAllowed = authorizer.authorize(context, AclOperation.Alter, ResourceType.Cluster, clusterResourceName);
    if (request.scrub !== null || request.givenUp !== null) {
      if (!isAllowed)
        return healingResponse(
          ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
          "this requires the Alter permission on the cluster",
        );
      return changeReplicas(parts, request).then(
        () => healingResponse(ErrorCode.NONE, null),
        (error: unknown) => {
          if (!(error instanceof RequestError)) throw error;
          return healingResponse(error.errorCode, error.message);
        },
      );
    }
    if (!isAllowed) {
      throw new RequestError(
        ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
        "moving replicas requires the Alter permission on the cluster",
      );
    }
    if (request.takesBucket || request.skippedGaps.length > 0)
      return changeBucket(parts, request).then((change) => ({ throttleTimeMs: 0, results: [], ...change }));
    const byTopic = new Map<string, { partitionIndex: number; errorCode: number }[]>();
    for (const { path, topics } of request.dirs) {
      for (const topic of topics) {
        const results = byTopic.get(topic.name) ?? [];
        byTopic.set(topic.name, results);
        for (const index of topic.partitions) {
          results.push({ partitionIndex: index, errorCode: outcome(path, topic.name, index) });
        }
      }
    }
    return {
      throttleTimeMs: 0,
      results: [...byTopic].map(([topicName, results]) => ({ topicName, partitions: results })),
    };
  };
}
