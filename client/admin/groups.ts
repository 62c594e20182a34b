// Lists, describes and deletes consumer groups of both protocols, and reads and changes their offsets.
import { groupByTopic, sideBySide } from "@blumfeld/core/base";
import { numberFromInt64 } from "@blumfeld/core/model";
import {
  ApiKey,
  ErrorCode,
  type ResponseOf,
  readConsumerAssignment,
  readConsumerSubscription,
} from "@blumfeld/core/protocol";
import { errorFromCode, KafkaError } from "../base/errors.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, throwCode } from "./calls.ts";
import { askCoordinators, asOutcome, type CoordinatorCall, type Outcomes, outcomesOf } from "./group-batches.ts";
import { operationBits } from "./topics.ts";

/** Options of `listGroups`. */
export interface ListGroupsOptions {
  readonly states?: readonly string[];
  readonly types?: readonly string[];
  /** Called for each broker that cannot list all of its groups. The result then has the others. */
  readonly onPartial?: (error: KafkaError) => void;
}

/** A group in the result of `listGroups`. */
export interface ListedGroup {
  readonly groupId: string;
  /** What kind of program the members are: "consumer", "connect" and so on. "" for a group that no member has joined and that only has committed offsets. */
  readonly protocolType: string;
  /** The group's state: "Stable", "Empty" and so on; "" if the broker does not report it (before Kafka 2.6). */
  readonly state: string;
  /** The group's type: "classic", "consumer", "share" or "streams"; "" if the broker does not report it (before Kafka 3.8). */
  readonly type: string;
}

/** A member of a group and its partitions. */
export interface GroupMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly assignment: readonly TopicPartitionInput[];
  /** The topics that the member subscribes to; null for classic members that are not consumers. */
  readonly subscribedTopics: readonly string[] | null;
  /**
   * The group protocol that the member speaks. A group of the type "consumer" has classic members while it migrates (KIP-848). Null if the broker does not
   * report it (before Kafka 4.0).
   */
  readonly type: "classic" | "consumer" | null;
}

/** A consumer group of either protocol, with its members. */
export interface GroupDescription extends ItemResult {
  readonly groupId: string;
  readonly type: "classic" | "consumer";
  readonly state: string;
  readonly protocolType: string;
  /** The name of the assignor that the group uses. */
  readonly assignor: string;
  /** The group's epoch, which rises when its members or their subscriptions change (KIP-848); -1 for classic groups. */
  readonly groupEpoch: number;
  readonly coordinatorId: number;
  readonly members: readonly GroupMember[];
  /**
   * The operations that this user may do on the group, as a bit mask: bit N stands for the operation with the number N in `aclOperations`. Null if not
   * requested.
   */
  readonly authorizedOperations: number | null;
}

/** A group's committed offset for a partition. */
export interface GroupOffset extends TopicPartitionInput, ItemResult {
  /** The committed offset; -1 if none is committed. */
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string | null;
}

/** An offset to commit for a group. */
export interface NewGroupOffset extends TopicPartitionInput {
  readonly offset: number;
  readonly leaderEpoch?: number;
  readonly metadata?: string;
}

/** The last versions of OffsetFetch and OffsetCommit that identify topics by name instead of id. */
export const offsetFetchVersionWithNames = 9;
const offsetCommitVersionWithNames = 9;
/** The types of members by their numbers in ConsumerGroupDescribe (KIP-1099). */
const memberTypes = ["classic", "consumer"] as const;

export async function listGroups(calls: AdminCalls, options: CallOptions & ListGroupsOptions): Promise<ListedGroup[]> {
  const body = {
    ...(options.states === undefined ? {} : { statesFilter: options.states }),
    ...(options.types === undefined ? {} : { typesFilter: options.types }),
  };
  const answers = await sideBySide(await calls.brokerIds(options), (brokerId) =>
    calls.broker(brokerId, ApiKey.ListGroups, body, options, ({ errorCode }) => {
      const subject = `groups of broker ${brokerId}`;
      if (errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE && options.onPartial !== undefined)
        options.onPartial(errorFromCode(errorCode, subject));
      else throwCode(errorCode, subject);
    }),
  );
  const groups = new Map<string, ListedGroup>();
  for (const { groupId, protocolType, groupState, groupType } of answers.flatMap((answer) => answer.groups))
    groups.set(groupId, { groupId, protocolType, state: groupState, type: groupType });
  return [...groups.values()].sort((one, other) => (one.groupId < other.groupId ? -1 : 1));
}

type DescribeOptions = CallOptions & { readonly includeAuthorizedOperations?: boolean };

/** Describes these groups with their members. Resolves with the results in the order of `groupIds`. */
export async function describeGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: DescribeOptions,
): Promise<GroupDescription[]> {
  const includeAuthorizedOperations = options.includeAuthorizedOperations === true;
  const outcomes = await askCoordinators(calls, groupIds, options, (call) =>
    describeAt(call, includeAuthorizedOperations),
  );
  return outcomes.map((outcome, at) => (outcome instanceof KafkaError ? failedGroup(groupIds[at]!, outcome) : outcome));
}

/** The error for a group that does not use the consumer protocol, or of a broker that does not support that protocol. */
const isOtherProtocol = (outcome: unknown): boolean =>
  outcome instanceof KafkaError && (outcome.code === "GROUP_ID_NOT_FOUND" || outcome.code === "UNSUPPORTED_VERSION");

async function describeAt(
  { groupIds, nodeId, send }: CoordinatorCall,
  includeAuthorizedOperations: boolean,
): Promise<Outcomes<GroupDescription>> {
  const outcomes: Outcomes<GroupDescription> = await send(ApiKey.ConsumerGroupDescribe, {
    groupIds,
    includeAuthorizedOperations,
  }).then(
    ({ groups }) => outcomesOf(groups, "group", (group) => consumerGroupOf(group, nodeId)),
    (error: unknown) => new Map(groupIds.map((groupId) => [groupId, asOutcome(error)])),
  );
  const others = groupIds.filter((groupId) => isOtherProtocol(outcomes.get(groupId)));
  if (others.length === 0) return outcomes;
  const { groups } = await send(ApiKey.DescribeGroups, { groups: others, includeAuthorizedOperations });
  return new Map([...outcomes, ...outcomesOf(groups, "group", (group) => classicGroupOf(group, nodeId))]);
}

function consumerGroupOf(
  group: ResponseOf<typeof ApiKey.ConsumerGroupDescribe>["groups"][number],
  coordinatorId: number,
): GroupDescription {
  const { groupId } = group;
  return {
    groupId,
    type: "consumer",
    state: group.groupState,
    protocolType: "consumer",
    assignor: group.assignorName,
    groupEpoch: group.groupEpoch,
    coordinatorId,
    authorizedOperations: operationBits(group.authorizedOperations),
    error: null,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopics: member.subscribedTopicNames,
      type: memberTypes[member.memberType] ?? null,
      assignment: member.assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
        partitions.map((partition) => ({ topic: topicName, partition })),
      ),
    })),
  };
}

function classicGroupOf(
  group: ResponseOf<typeof ApiKey.DescribeGroups>["groups"][number],
  coordinatorId: number,
): GroupDescription {
  const { groupId } = group;
  const isConsumer = group.protocolType === "consumer";
  return {
    groupId,
    type: "classic",
    state: group.groupState,
    protocolType: group.protocolType,
    assignor: group.protocolData,
    groupEpoch: -1,
    coordinatorId,
    authorizedOperations: operationBits(group.authorizedOperations),
    error: group.groupState === "Dead" ? errorFromCode(ErrorCode.GROUP_ID_NOT_FOUND, `group ${groupId}`) : null,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopics: isConsumer ? topicsOf(member.memberMetadata) : null,
      type: "classic",
      assignment: isConsumer ? assignmentOf(member.memberAssignment) : [],
    })),
  };
}

/** The topics in a member's subscription. Null if the bytes are malformed, which is possible because the members write them. */
function topicsOf(bytes: Buffer): string[] | null {
  try {
    return bytes.length === 0 ? [] : [...readConsumerSubscription(bytes).topics];
  } catch {
    return null;
  }
}

function assignmentOf(bytes: Buffer): TopicPartitionInput[] {
  try {
    if (bytes.length === 0) return [];
    return readConsumerAssignment(bytes).assignedPartitions.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    );
  } catch {
    return [];
  }
}

function failedGroup(groupId: string, error: KafkaError): GroupDescription {
  const nothing = {
    protocolType: "",
    assignor: "",
    groupEpoch: -1,
    coordinatorId: -1,
    members: [],
    authorizedOperations: null,
  };
  return { groupId, type: "classic", state: "", ...nothing, error };
}

/** The group's committed offsets for these partitions; null: for every partition that has one. */
export async function listGroupOffsets(
  calls: AdminCalls,
  groupId: string,
  partitions: readonly TopicPartitionInput[] | null,
  options: CallOptions & { readonly requireStable?: boolean },
): Promise<GroupOffset[]> {
  const topics =
    partitions === null
      ? null
      : [...groupByTopic(partitions)].map(([name, list]) => ({
          name,
          partitionIndexes: list.map(({ partition }) => partition),
        }));
  const body = { groups: [{ groupId, topics }], requireStable: options.requireStable ?? false };
  const callOptions = { ...options, versionMax: offsetFetchVersionWithNames };
  const answer = await calls.coordinator("group", groupId, ApiKey.OffsetFetch, body, callOptions, (all) =>
    throwCode(all.groups[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, `offsets of group ${groupId}`),
  );
  return offsetsIn(answer.groups[0]!);
}

/** The committed offsets in a group's part of an answer to OffsetFetch. */
export function offsetsIn({ groupId, topics }: ResponseOf<typeof ApiKey.OffsetFetch>["groups"][number]): GroupOffset[] {
  return topics.flatMap((topic) =>
    topic.partitions.map((partition) => ({
      topic: topic.name,
      partition: partition.partitionIndex,
      offset: numberFromInt64(partition.committedOffset) ?? -1,
      leaderEpoch: partition.committedLeaderEpoch,
      metadata: partition.metadata,
      error: itemError(partition.errorCode, `${topic.name}-${partition.partitionIndex} of group ${groupId}`),
    })),
  );
}

/** Commits offsets for a group without members. */
export async function alterGroupOffsets(
  calls: AdminCalls,
  groupId: string,
  offsets: readonly NewGroupOffset[],
  options: CallOptions,
): Promise<(TopicPartitionInput & ItemResult)[]> {
  const body = {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: "",
    topics: [...groupByTopic(offsets)].map(([name, list]) => ({
      name,
      partitions: list.map(({ partition, offset, leaderEpoch, metadata }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedLeaderEpoch: leaderEpoch ?? -1,
        committedMetadata: metadata ?? "",
      })),
    })),
  };
  const callOptions = { ...options, versionMax: offsetCommitVersionWithNames };
  const check = (all: ResponseOf<typeof ApiKey.OffsetCommit>): void => {
    const codes = all.topics.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorCode));
    const first = codes.find((code) => coordinatorErrors.has(code));
    if (first !== undefined) throw errorFromCode(first, `group ${groupId}`);
  };
  const answer = await calls.coordinator("group", groupId, ApiKey.OffsetCommit, body, callOptions, check);
  return partitionResults(answer.topics, groupId);
}

/** Deletes committed offsets, except for topics that a member of the group is subscribed to. */
export async function deleteGroupOffsets(
  calls: AdminCalls,
  groupId: string,
  partitions: readonly TopicPartitionInput[],
  options: CallOptions,
): Promise<(TopicPartitionInput & ItemResult)[]> {
  const body = {
    groupId,
    topics: [...groupByTopic(partitions)].map(([name, list]) => ({
      name,
      partitions: list.map(({ partition }) => ({ partitionIndex: partition })),
    })),
  };
  const answer = await calls.coordinator("group", groupId, ApiKey.OffsetDelete, body, options, (all) =>
    throwCode(all.errorCode, `group ${groupId}`),
  );
  return partitionResults(answer.topics, groupId);
}

/** Deletes these groups. Resolves with the results in the order of `groupIds`. */
export async function deleteGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<({ readonly groupId: string } & ItemResult)[]> {
  const outcomes = await askCoordinators(calls, groupIds, options, async ({ groupIds: groupsNames, send }) =>
    outcomesOf((await send(ApiKey.DeleteGroups, { groupsNames })).results, "group", () => "deleted"),
  );
  return outcomes.map((outcome, at) => ({
    groupId: groupIds[at]!,
    error: outcome instanceof KafkaError ? outcome : null,
  }));
}

const coordinatorErrors: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

function partitionResults(
  topics: readonly { name: string; partitions: readonly { partitionIndex: number; errorCode: number }[] }[],
  groupId: string,
): (TopicPartitionInput & ItemResult)[] {
  return topics.flatMap((topic) =>
    topic.partitions.map(({ partitionIndex, errorCode }) => ({
      topic: topic.name,
      partition: partitionIndex,
      error: itemError(errorCode, `${topic.name}-${partitionIndex} of group ${groupId}`),
    })),
  );
}
