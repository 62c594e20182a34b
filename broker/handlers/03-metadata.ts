// Metadata v0–13: topics by name, from v12 on also by id (KIP-516), and the brokers that can be reached through the client's listener. Null instead of a list
// of topics requests all of them; in v0 an empty list does. Missing topics are created if the request and auto.create.topics.enable allow it. Until they exist,
// the response has an error for them after which the client retries. v8–10 can return which operations the client may do on the cluster, v8 and later which it
// may do on each topic.

import { type Uuid, uuidZero } from "@blumfeld/core/base";
import { leaderNone, type MetadataImage, type PartitionImage, type TopicImage } from "@blumfeld/core/controller";
import { isInternalTopic, topicNameProblem } from "@blumfeld/core/model";
import { type ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import { auditedChannel } from "../audit/audited-channel.ts";
import { type Handler, type RequestContext, RequestError } from "../base/request-context.ts";
import {
  AclOperation,
  authorizedClusterOperations,
  authorizedOperations,
  clusterResourceName,
  ResourceType,
  unnoted,
} from "../base/security-interfaces.ts";
import { TopicCreator } from "../metadata/internal-topics.ts";
import type { BrokerParts } from "../parts.ts";
import { operationsOmitted } from "./60-describe-cluster.ts";
import { originOf } from "./forward.ts";
import { anyUnfencedBrokerId, isReachable, offlineReplicas, reachableBrokers } from "./reachable-brokers.ts";
import { ancestryOf } from "./topic-ancestry.ts";

/** The topics that the services create at their start, with their default names. */
const serviceStateTopic =
  /^(_schemas|_catalog|_mqtt_(sessions|retained)|connect-(configs|offsets|status)|_confluent-ksql-default__blumfeld_commands)$/;

type MetadataParts = Pick<
  BrokerParts,
  "authorizer" | "metadata" | "cluster" | "clusterId" | "controllerChannel" | "logger"
>;
type Request = RequestOf<typeof ApiKey.Metadata>;
type Context = RequestContext<typeof ApiKey.Metadata>;
type Topic = ResponseInitOf<typeof ApiKey.Metadata>["topics"][number];
type Partition = Topic["partitions"][number];

/** The first version of Metadata that has an error code for a missing listener. */
const listenerErrorFrom = 6;
const topicIdFrom = 12;
/** The controller's time limit for creating a topic on demand. */
const creationMsMax = 30_000;

export function createMetadataHandler(parts: MetadataParts): Handler<typeof ApiKey.Metadata> {
  const creator = new TopicCreator(parts.cluster.settings, auditedChannel(parts), parts.logger);
  return (request, context) => {
    const { image } = parts.metadata;
    const { apiVersion } = context;
    const brokers = reachableBrokers(image, context);
    return {
      throttleTimeMs: 0,
      brokers: brokers.map(({ id, host, port, rack }) => ({ nodeId: id, host, port, rack })),
      clusterId: parts.clusterId,
      controllerId: anyUnfencedBrokerId(image),
      topics: topicsOf(parts, creator, request, context),
      clusterAuthorizedOperations:
        apiVersion >= 8 && request.includeClusterAuthorizedOperations
          ? authorizedClusterOperations(parts.authorizer, context)
          : operationsOmitted,
    };
  };
}

function topicsOf(parts: MetadataParts, creator: TopicCreator, request: Request, context: Context): Topic[] {
  const { image } = parts.metadata;
  const asked = request.topics;
  if (asked === null || (context.apiVersion === 0 && asked.length === 0)) {
    const visible = { ...parts, authorizer: unnoted(parts.authorizer) };
    const all = [...image.topicsByName.values()].filter(({ name }) => mayDescribe(visible, context, name));
    return all.map((topic) => describedTopic(parts, request, context, topic));
  }
  const topics: Topic[] = [];
  const missing: string[] = [];
  const seen = new Set<string>();
  for (const { name, topicId } of asked) {
    checkNaming(name, topicId, context.apiVersion);
    const key = name ?? topicId;
    if (seen.has(key)) continue;
    seen.add(key);
    if (name === null || topicId !== uuidZero) topics.push(topicById(parts, request, context, topicId));
    else if (!mayDescribe(parts, context, name)) topics.push(failedTopic(ErrorCode.TOPIC_AUTHORIZATION_FAILED, name));
    else {
      const topic = image.topicsByName.get(name);
      if (topic === undefined) missing.push(name);
      else topics.push(describedTopic(parts, request, context, topic));
    }
  }
  return [...topics, ...missingTopics(parts, creator, request, context, missing)];
}

function checkNaming(name: string | null, topicId: Uuid, version: number): void {
  if (version >= topicIdFrom) return;
  if (name === null || topicId !== uuidZero) {
    throw new RequestError(
      ErrorCode.INVALID_REQUEST,
      `version ${version} of the request identifies topics only by name`,
    );
  }
}

function mayDescribe(parts: MetadataParts, context: Context, name: string): boolean {
  return parts.authorizer.authorize(context, AclOperation.Describe, ResourceType.Topic, name);
}

function topicById(parts: MetadataParts, request: Request, context: Context, topicId: Uuid): Topic {
  const topic = parts.metadata.image.topicsById.get(topicId);
  if (topic === undefined) return { ...failedTopic(ErrorCode.UNKNOWN_TOPIC_ID, null), topicId };
  if (mayDescribe(parts, context, topic.name)) return describedTopic(parts, request, context, topic);
  // The client knows the topic's id, but may not learn its name.
  return { ...failedTopic(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null), topicId };
}

function failedTopic(errorCode: ErrorCode, name: string | null): Topic {
  const isInternal = name !== null && isInternalTopic(name);
  return { errorCode, name, isInternal, partitions: [], topicAuthorizedOperations: operationsOmitted };
}

function missingTopics(
  parts: MetadataParts,
  creator: TopicCreator,
  request: Request,
  context: Context,
  names: readonly string[],
): Topic[] {
  if (names.length === 0) return [];
  // The result for a topic that does not exist. It has the field for authorized operations only if the client may know that the topic is missing.
  const unmade = (name: string, errorCode: ErrorCode): Topic => ({
    ...failedTopic(errorCode, name),
    topicAuthorizedOperations: topicOperations(parts, request, context, name),
  });
  const mayAutoCreate = request.allowAutoTopicCreation && parts.cluster.settings.get("auto.create.topics.enable");
  if (!mayAutoCreate) {
    return names.map((name) => {
      const isPossible = topicNameProblem(name) === null;
      return unmade(name, isPossible ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.INVALID_TOPIC_EXCEPTION);
    });
  }
  const { authorizer } = parts;
  const mayCreateAll = unnoted(authorizer).authorize(
    context,
    AclOperation.Create,
    ResourceType.Cluster,
    clusterResourceName,
  );
  const mayCreate = (name: string): boolean =>
    mayCreateAll || authorizer.authorize(context, AclOperation.Create, ResourceType.Topic, name);
  // A dormant service creates its topics later, and could not use ones that have the broker's defaults.
  const isReserved = (name: string): boolean =>
    serviceStateTopic.test(name) && parts.cluster.settings.given.isGiven("blumfeld.services");
  const wanted = names.filter((name) => !isReserved(name) && mayCreate(name));
  const outcomes = creator.create(wanted, originOf(context as RequestContext, creationMsMax));
  return names.map((name) => {
    const errorCode = isReserved(name) ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : outcomes.get(name);
    return errorCode === undefined ? failedTopic(ErrorCode.TOPIC_AUTHORIZATION_FAILED, name) : unmade(name, errorCode);
  });
}

function topicOperations(parts: MetadataParts, request: Request, context: Context, name: string): number {
  return context.apiVersion >= 8 && request.includeTopicAuthorizedOperations
    ? authorizedOperations(parts.authorizer, context, ResourceType.Topic, name)
    : operationsOmitted;
}

function describedTopic(parts: MetadataParts, request: Request, context: Context, topic: TopicImage): Topic {
  const { image } = parts.metadata;
  const { ancestors, isRestoring } = ancestryOf(image, topic.name, context.connection);
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    ancestors,
    isRestoring,
    isInternal: isInternalTopic(topic.name),
    partitions: topic.partitions.map((partition, index) =>
      describedPartition(image, partition, index, context.listenerName, context.apiVersion),
    ),
    topicAuthorizedOperations: topicOperations(parts, request, context, topic.name),
  };
}

function describedPartition(
  image: MetadataImage,
  partition: PartitionImage,
  partitionIndex: number,
  listenerName: string,
  version: number,
): Partition {
  const { leader, leaderEpoch, replicas, isr } = partition;
  // Version 0 has no field for offline replicas. It leaves out replicas that the client cannot reach, and reports that with an error.
  const shown = (ids: readonly number[]): readonly number[] =>
    version === 0 ? ids.filter((id) => isReachable(image, id, listenerName)) : ids;
  const replicaNodes = shown(replicas);
  const isrNodes = shown(isr);
  const offline = offlineReplicas(image, partition, listenerName);
  const found = { partitionIndex, leaderEpoch, replicaNodes, isrNodes, offlineReplicas: offline };
  if (isReachable(image, leader, listenerName)) {
    const isPartial = replicaNodes.length < replicas.length || isrNodes.length < isr.length;
    return { ...found, leaderId: leader, errorCode: isPartial ? ErrorCode.REPLICA_NOT_AVAILABLE : ErrorCode.NONE };
  }
  const isListenerMissing = leader !== leaderNone && image.cluster.isUnfenced(leader) && version >= listenerErrorFrom;
  const errorCode = isListenerMissing ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE;
  return { ...found, leaderId: leaderNone, errorCode };
}
