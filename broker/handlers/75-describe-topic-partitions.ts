// DescribeTopicPartitions v0 (KIP-966): topics sorted by name, in pages, with eligible leader replicas. An empty list of names means all topics. A page ends at
// the partition limit of the request or at max.request.partition.size.limit; the cursor says where the next one starts.
import { leaderNone, type PartitionImage, type TopicImage } from "@blumfeld/core/controller";
import { isInternalTopic, topicNameProblem } from "@blumfeld/core/model";
import { type ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import { type Handler, type RequestContext, RequestError } from "../base/request-context.ts";
import { AclOperation, authorizedOperations, ResourceType, unnoted } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { isReachable, offlineReplicas } from "./reachable-brokers.ts";
import { ancestryOf } from "./topic-ancestry.ts";

type Parts = Pick<BrokerParts, "authorizer" | "metadata" | "cluster">;
type Context = RequestContext<typeof ApiKey.DescribeTopicPartitions>;
type Topic = ResponseInitOf<typeof ApiKey.DescribeTopicPartitions>["topics"][number];
type Cursor = { readonly topicName: string; readonly partitionIndex: number };

export function createDescribeTopicPartitionsHandler(parts: Parts): Handler<typeof ApiKey.DescribeTopicPartitions> {
  return (request, context) => {
    const { cursor } = request;
    if (cursor !== null && cursor.partitionIndex < 0) {
      throw new RequestError(ErrorCode.INVALID_REQUEST, `the cursor's partition ${cursor.partitionIndex} is below 0`);
    }
    const limit = Math.min(
      Math.max(request.responsePartitionLimit, 0),
      parts.cluster.settings.get("max.request.partition.size.limit"),
    );
    const names = namesOf(parts, request);
    const isAll = request.topics.length === 0;
    const authorizer = isAll ? unnoted(parts.authorizer) : parts.authorizer;
    const topics: Topic[] = [];
    let left = limit;
    let nextCursor: Cursor | null = null;
    for (const name of names) {
      const isAllowed = authorizer.authorize(context, AclOperation.Describe, ResourceType.Topic, name);
      if (!isAllowed && isAll) continue;
      const topic = isAllowed ? parts.metadata.image.topicsByName.get(name) : undefined;
      if (topic === undefined) {
        topics.push(failedTopic(parts, context, name, isAllowed));
        continue;
      }
      const start = cursor?.topicName === name ? cursor.partitionIndex : 0;
      if (left === 0) {
        nextCursor = { topicName: name, partitionIndex: start };
        break;
      }
      const end = Math.min(topic.partitions.length, start + left);
      topics.push(describedTopic(parts, context, topic, start, end));
      left -= Math.max(0, end - start);
      if (end < topic.partitions.length) {
        nextCursor = { topicName: name, partitionIndex: end };
        break;
      }
    }
    return { throttleTimeMs: 0, topics, nextCursor };
  };
}

/** The topic names, sorted by character codes, starting at the cursor's topic. */
function namesOf(parts: Parts, request: RequestOf<typeof ApiKey.DescribeTopicPartitions>): string[] {
  const asked =
    request.topics.length === 0
      ? [...parts.metadata.image.topicsByName.keys()]
      : request.topics.map(({ name }) => name);
  const from = request.cursor?.topicName ?? "";
  return [...new Set(asked)].filter((name) => name >= from).sort();
}

function failedTopic(parts: Parts, context: Context, name: string, isAllowed: boolean): Topic {
  const errorCode = !isAllowed
    ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
    : topicNameProblem(name) === null
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.INVALID_TOPIC_EXCEPTION;
  const failed = { errorCode, name, isInternal: isInternalTopic(name), partitions: [] };
  if (!isAllowed) return failed;
  return {
    ...failed,
    topicAuthorizedOperations: authorizedOperations(parts.authorizer, context, ResourceType.Topic, name),
  };
}

function describedTopic(parts: Parts, context: Context, topic: TopicImage, start: number, end: number): Topic {
  const { name } = topic;
  return {
    errorCode: ErrorCode.NONE,
    name,
    topicId: topic.id,
    ancestors: ancestryOf(parts.metadata.image, name, context.connection).ancestors,
    isInternal: isInternalTopic(name),
    partitions: topic.partitions
      .slice(start, end)
      .map((partition, step) => describedPartition(parts, partition, start + step, context.listenerName)),
    topicAuthorizedOperations: authorizedOperations(parts.authorizer, context, ResourceType.Topic, name),
  };
}

function describedPartition(
  parts: Parts,
  partition: PartitionImage,
  partitionIndex: number,
  listenerName: string,
): Topic["partitions"][number] {
  const { image } = parts.metadata;
  const { leader } = partition;
  const isLeaderReachable = isReachable(image, leader, listenerName);
  return {
    errorCode: isLeaderReachable
      ? ErrorCode.NONE
      : image.cluster.isUnfenced(leader)
        ? ErrorCode.LISTENER_NOT_FOUND
        : ErrorCode.LEADER_NOT_AVAILABLE,
    partitionIndex,
    leaderId: isLeaderReachable ? leader : leaderNone,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: partition.replicas,
    isrNodes: partition.isr,
    eligibleLeaderReplicas: partition.elr,
    lastKnownElr: partition.lastKnownElr,
    offlineReplicas: offlineReplicas(image, partition, listenerName),
  };
}
