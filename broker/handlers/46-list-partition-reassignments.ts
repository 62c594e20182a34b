// ListPartitionReassignments v0 (KIP-455), from this node's metadata. Null topics means all reassignments in progress.
import { type ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type Handler, RequestError } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";

export function createListPartitionReassignmentsHandler(
  parts: Pick<BrokerParts, "authorizer" | "metadata">,
): Handler<typeof ApiKey.ListPartitionReassignments> {
  return (request, context) => {
    if (!parts.authorizer.authorize(context, AclOperation.Describe, ResourceType.Cluster, clusterResourceName)) {
      throw new RequestError(
        ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
        "the request requires the Describe permission on the cluster",
      );
    }
    const { topicsByName } = parts.metadata.image;
    const asked =
      request.topics ??
      [...topicsByName.values()].map(({ name, partitions }) => ({
        name,
        partitionIndexes: [...partitions.keys()],
      }));
    const topics = asked
      .map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.flatMap((partitionIndex) => {
          const partition = topicsByName.get(name)?.partitions[partitionIndex];
          if (partition === undefined || !partition.isReassigning) return [];
          const { addingReplicas, removingReplicas, replicas } = partition;
          return [{ partitionIndex, replicas, addingReplicas, removingReplicas }];
        }),
      }))
      .filter(({ partitions }) => partitions.length > 0);
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, topics };
  };
}
