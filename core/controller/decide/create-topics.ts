// CreateTopics: validates names, replica assignments and settings. Returns, for each topic, the records to write and the result for the response, which
// includes the topic's settings.
import { randomUuid } from "../../base/index.ts";
import {
  clusterMetadataTopic,
  consumerOffsetsTopic,
  newTopicId,
  shareGroupStateTopic,
  topicNameProblem,
  transactionStateTopic,
} from "../../model/index.ts";
import { describedTopicNames, describeTopicSetting } from "../../model/settings/index.ts";
import {
  type CreateTopicsRequest,
  type CreateTopicsRequestCreatableTopic,
  type CreateTopicsResponseCreatableTopicResultInit,
  type CreateTopicsResponseInit,
  ErrorCode,
  type MetadataRecordInit,
} from "../../protocol/index.ts";
import { configResourceType } from "../image/index.ts";
import { decideTopicConfigs } from "./alter-configs.ts";
import {
  type DecideContext,
  type Decision,
  DecisionRefused,
  decisionOf,
  type Refusal,
  refusal,
  type TakePartitions,
} from "./decision.ts";
import { initialIsr, newPartitionRecord } from "./new-partition.ts";
import { assignmentProblem, type Placement, placeReplicas } from "./replica-placement.ts";

/** The maximum number of partitions that one request may create, over all its topics. Kafka's limit, also for CreatePartitions. */
export const newPartitionCountMax = 10_000;

export interface CreateTopicsRights {
  /**
   * Whether the response may tell the client the settings, the partition count and the replication factor of the new topic. If not, the response has an error
   * code in their place.
   */
  mayDescribeConfigs(topic: string): boolean;
  /**
   * Charges the new partitions to the client's quota for creating and deleting partitions (controller_mutation_rate). Without this function, no quota applies.
   */
  readonly takePartitions?: TakePartitions;
}

const everyRight: CreateTopicsRights = { mayDescribeConfigs: () => true };

export function createTopics(
  context: DecideContext,
  request: CreateTopicsRequest,
  rights: CreateTopicsRights = everyRight,
): Decision<CreateTopicsResponseInit> {
  checkPartitionCount(context, request);
  const records: MetadataRecordInit[] = [];
  const folderNames = context.isCaseIgnored === true ? takenFolderNames(context) : null;
  const topics = request.topics.map((topic): CreateTopicsResponseCreatableTopicResultInit => {
    const outcome = caseRefusal(context, topic.name, folderNames) ?? createTopic(context, topic, rights);
    if ("errorCode" in outcome) return { name: topic.name, ...outcome };
    folderNames?.set(topic.name.toLowerCase(), topic.name);
    for (const record of outcome.records) records.push(record);
    return outcome.result;
  });
  return decisionOf({ topics }, request.validateOnly ? [] : records);
}

/** The names of topics by their lower case, with those that the broker creates when it needs them. */
function takenFolderNames({ image }: DecideContext): Map<string, string> {
  const names = image.topics.namesByLowerCase();
  for (const name of [clusterMetadataTopic, consumerOffsetsTopic, transactionStateTopic, shareGroupStateTopic])
    names.set(name, name);
  return names;
}

function caseRefusal(
  { image }: DecideContext,
  name: string,
  taken: ReadonlyMap<string, string> | null,
): Refusal | null {
  const other = taken?.get(name.toLowerCase()) ?? name;
  if (other === name || image.topics.get(name) !== undefined) return null;
  return refusal(
    ErrorCode.INVALID_TOPIC_EXCEPTION,
    `Topic '${name}' collides with topic '${other}': the cluster's disk ignores case, so both would have the same folders. Choose another name.`,
  );
}

function checkPartitionCount(context: DecideContext, request: CreateTopicsRequest): void {
  let count = 0;
  for (const topic of request.topics) {
    if (topic.assignments.length > 0) count += topic.assignments.length;
    else if (topic.numPartitions === -1) count += context.settings.get("num.partitions");
    else if (topic.numPartitions > 0) count += topic.numPartitions;
    if (count > newPartitionCountMax) throw tooManyPartitions();
  }
}

export function tooManyPartitions(): DecisionRefused {
  return new DecisionRefused(
    ErrorCode.POLICY_VIOLATION,
    `The request would create more than ${newPartitionCountMax} partitions; split it into several requests.`,
  );
}

interface CreatedTopic {
  readonly records: readonly MetadataRecordInit[];
  readonly result: CreateTopicsResponseCreatableTopicResultInit;
}

function createTopic(
  context: DecideContext,
  topic: CreateTopicsRequestCreatableTopic,
  rights: CreateTopicsRights,
): CreatedTopic | Refusal {
  const { image, random } = context;
  const nameRefusal = newNameRefusal(context, topic.name);
  if (nameRefusal !== null) return nameRefusal;
  const configs = new Map<string, string>();
  for (const { name, value } of topic.configs) {
    if (value === null) {
      return refusal(ErrorCode.INVALID_CONFIG, `Null value not supported for topic configs: ${name}`);
    }
    configs.set(name, value);
  }
  const resource = { type: configResourceType.topic, name: topic.name };
  const decided = decideTopicConfigs(context, resource, configs);
  if ("errorCode" in decided) return decided;
  const placement = topic.assignments.length > 0 ? manualPlacement(context, topic) : automaticPlacement(context, topic);
  if ("errorCode" in placement) return placement;
  const quotaRefusal = rights.takePartitions?.(placement.length) ?? null;
  if (quotaRefusal !== null) return quotaRefusal;

  const topicId = newTopicId(configs, randomUuid(random));
  const { metadataVersion } = image.features;
  const records: MetadataRecordInit[] = [
    { type: "TopicRecord", version: 0, value: { name: topic.name, topicId } },
    ...decided.records,
  ];
  for (let index = 0; index < placement.length; index++) {
    const replicas = placement[index]!;
    const isr = initialIsr(image.cluster, replicas);
    records.push(newPartitionRecord(image.cluster, metadataVersion, { topicId, index, replicas, isr }));
  }
  return { records, result: resultOf(context, topic.name, topicId, placement, configs, rights) };
}

export function newNameRefusal(context: DecideContext, name: string): Refusal | null {
  const { topics } = context.image;
  const problem = topicNameProblem(name);
  if (problem !== null) return refusal(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${problem}`);
  if (topics.get(name) !== undefined) {
    return refusal(ErrorCode.TOPIC_ALREADY_EXISTS, `Topic '${name}' already exists.`);
  }
  const other = topics.collidingWith(name);
  if (other === null) return null;
  return refusal(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic '${name}' collides with existing topic: ${other}`);
}

function manualPlacement(context: DecideContext, topic: CreateTopicsRequestCreatableTopic): Placement | Refusal {
  const { cluster } = context.image;
  if (topic.replicationFactor !== -1 || topic.numPartitions !== -1) {
    const field = topic.replicationFactor !== -1 ? "the replication factor" : "the number of partitions";
    return refusal(ErrorCode.INVALID_REQUEST, `With a manual partition assignment ${field} must be -1.`);
  }
  const placement: (readonly number[])[] = [];
  let count: number | null = null;
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (placement[partitionIndex] !== undefined) {
      return refusal(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `The manual partition assignment contains partition ${partitionIndex} more than once.`,
      );
    }
    const problem = assignmentProblem(cluster, brokerIds, count) ?? noActiveReplica(context, partitionIndex, brokerIds);
    if (problem !== null) return problem;
    if (partitionIndex < 0 || partitionIndex >= topic.assignments.length) {
      return refusal(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        "The partitions of a manual assignment must be numbered from 0 without gaps.",
      );
    }
    placement[partitionIndex] = brokerIds;
    count = brokerIds.length;
  }
  return placement;
}

export function noActiveReplica(context: DecideContext, index: number, replicas: readonly number[]): Refusal | null {
  if (initialIsr(context.image.cluster, replicas).length > 0) return null;
  return refusal(
    ErrorCode.INVALID_REPLICA_ASSIGNMENT,
    `All brokers that are assigned manually to partition ${index} are fenced or in controlled shutdown.`,
  );
}

function automaticPlacement(context: DecideContext, topic: CreateTopicsRequestCreatableTopic): Placement | Refusal {
  const { settings } = context;
  if (topic.replicationFactor < -1 || topic.replicationFactor === 0) {
    return refusal(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      "Replication factor must be larger than 0, or -1 for the default value.",
    );
  }
  if (topic.numPartitions < -1 || topic.numPartitions === 0) {
    return refusal(
      ErrorCode.INVALID_PARTITIONS,
      "Number of partitions must be larger than 0, or -1 for the default value.",
    );
  }
  const partitionCount = topic.numPartitions === -1 ? settings.get("num.partitions") : topic.numPartitions;
  const replicationFactor =
    topic.replicationFactor === -1 ? settings.get("default.replication.factor") : topic.replicationFactor;
  return automaticPlacementOf(context, partitionCount, replicationFactor);
}

export function automaticPlacementOf(
  context: DecideContext,
  partitionCount: number,
  replicationFactor: number,
): Placement | Refusal {
  const { cluster } = context.image;
  const placement = placeReplicas(cluster, partitionCount, replicationFactor, context.random);
  if ("errorCode" in placement) return placement;
  if (placement.every((replicas) => initialIsr(cluster, replicas).length > 0)) return placement;
  return refusal(
    ErrorCode.INVALID_REPLICATION_FACTOR,
    `Unable to replicate the partition ${replicationFactor} time(s): all brokers are fenced or in controlled shutdown.`,
  );
}

function resultOf(
  context: DecideContext,
  name: string,
  topicId: CreateTopicsResponseCreatableTopicResultInit["topicId"],
  placement: Placement,
  configs: ReadonlyMap<string, string>,
  rights: CreateTopicsRights,
): CreateTopicsResponseCreatableTopicResultInit {
  const created = { name, topicId, errorCode: ErrorCode.NONE, errorMessage: null };
  if (!rights.mayDescribeConfigs(name)) {
    return { ...created, topicConfigErrorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
  }
  const described = describedTopicNames(configs)
    .sort()
    .map((each) => describeTopicSetting(context.settings, configs, each)!)
    .map((setting) => ({
      name: setting.name,
      value: setting.value,
      readOnly: setting.isReadOnly,
      configSource: setting.source,
      isSensitive: setting.isSensitive,
    }));
  return {
    ...created,
    topicConfigErrorCode: ErrorCode.NONE,
    numPartitions: placement.length,
    replicationFactor: placement[0]!.length,
    configs: described,
  };
}
