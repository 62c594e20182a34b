// Describes and deletes share groups (KIP-932), and reads and changes their offsets. `listGroups` with a filter lists them.
import { groupByTopic } from "@blumfeld/core/base";
import { numberFromInt64 } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type ResponseOf } from "@blumfeld/core/protocol";
import { KafkaError } from "../base/errors.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, throwCode, throwRetriable } from "./calls.ts";
import { askCoordinators, outcomesOf } from "./group-batches.ts";

/** A member of a share group and its partitions. */
export interface ShareGroupMember {
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly rack: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly subscribedTopics: readonly string[];
  /** The member's partitions. Other members may have the same ones. */
  readonly assignment: readonly TopicPartitionInput[];
}

/** A share group with its members. */
export interface ShareGroupDescription extends ItemResult {
  readonly groupId: string;
  /** The group's state: "Empty", "Stable" or "Dead". */
  readonly state: string;
  readonly assignor: string;
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly coordinatorId: number;
  readonly members: readonly ShareGroupMember[];
}

/** A share group's start offset in a partition. */
export interface ShareGroupOffset extends TopicPartitionInput, ItemResult {
  /** The group has finished all records below this offset. -1: the group has not read the partition. */
  readonly startOffset: number;
  readonly leaderEpoch: number;
  /** The number of records that the group has not finished; null if not reported (brokers before Kafka 4.2, or a partition that was not read). */
  readonly lag: number | null;
}

/** The new start offset for a partition. */
export interface NewShareGroupOffset extends TopicPartitionInput {
  readonly startOffset: number;
}

/** A topic, and whether the share group's offsets for it were deleted. */
export interface DeletedShareGroupOffsets extends ItemResult {
  readonly topic: string;
}

/** Describes these share groups with their members. Resolves with the results in the order of `groupIds`. */
export async function describeShareGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<ShareGroupDescription[]> {
  const outcomes = await askCoordinators(calls, groupIds, options, async ({ groupIds: some, nodeId, send }) => {
    const { groups } = await send(ApiKey.ShareGroupDescribe, { groupIds: some, includeAuthorizedOperations: false });
    return outcomesOf(groups, "share group", (group) => shareGroupOf(group, nodeId));
  });
  const nothing = { assignor: "", groupEpoch: -1, assignmentEpoch: -1, coordinatorId: -1, members: [] };
  return outcomes.map((outcome, at) =>
    outcome instanceof KafkaError ? { groupId: groupIds[at]!, state: "", ...nothing, error: outcome } : outcome,
  );
}

function shareGroupOf(
  group: ResponseOf<typeof ApiKey.ShareGroupDescribe>["groups"][number],
  coordinatorId: number,
): ShareGroupDescription {
  const { groupId } = group;
  return {
    groupId,
    state: group.groupState,
    assignor: group.assignorName,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    coordinatorId,
    error: null,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      memberEpoch: member.memberEpoch,
      rack: member.rackId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopics: member.subscribedTopicNames,
      assignment: member.assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
        partitions.map((partition) => ({ topic: topicName, partition })),
      ),
    })),
  };
}

/** Describes the group's start offset and lag in these partitions; null: in every partition that the group has read. */
export async function describeShareGroupOffsets(
  calls: AdminCalls,
  groupId: string,
  partitions: readonly TopicPartitionInput[] | null,
  options: CallOptions,
): Promise<ShareGroupOffset[]> {
  const topics =
    partitions === null
      ? null
      : [...groupByTopic(partitions)].map(([topicName, list]) => ({
          topicName,
          partitions: list.map(({ partition }) => partition),
        }));
  const body = { groups: [{ groupId, topics }] };
  const answer = await calls.coordinator("group", groupId, ApiKey.DescribeShareGroupOffsets, body, options, (all) => {
    const [group] = all.groups;
    const what = `offsets of share group ${groupId}`;
    throwCode(group?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, what, group?.errorMessage);
    throwRetriable(codesOf(group!.topics), what);
  });
  return answer.groups[0]!.topics.flatMap(({ partitions: rows, topicName }) =>
    rows.map((row): ShareGroupOffset => {
      const lag = numberFromInt64(row.lag) ?? -1;
      return {
        topic: topicName,
        partition: row.partitionIndex,
        startOffset: numberFromInt64(row.startOffset) ?? -1,
        leaderEpoch: row.leaderEpoch,
        lag: lag < 0 ? null : lag,
        error: itemError(row.errorCode, placeText(topicName, row.partitionIndex, groupId), row.errorMessage),
      };
    }),
  );
}

/** Sets the start offsets of a group without members. The group forgets which records from the new offset on were acquired or finished. */
export async function alterShareGroupOffsets(
  calls: AdminCalls,
  groupId: string,
  offsets: readonly NewShareGroupOffset[],
  options: CallOptions,
): Promise<(TopicPartitionInput & ItemResult)[]> {
  const topics = [...groupByTopic(offsets)].map(([topicName, list]) => ({
    topicName,
    partitions: list.map(({ partition, startOffset }) => ({ partitionIndex: partition, startOffset })),
  }));
  const body = { groupId, topics };
  const answer = await calls.coordinator("group", groupId, ApiKey.AlterShareGroupOffsets, body, options, (all) => {
    throwCode(all.errorCode, `share group ${groupId}`, all.errorMessage);
    throwRetriable(codesOf(all.responses), `offsets of share group ${groupId}`);
  });
  return answer.responses.flatMap(({ partitions, topicName }) =>
    partitions.map(({ errorCode, errorMessage, partitionIndex }) => ({
      topic: topicName,
      partition: partitionIndex,
      error: itemError(errorCode, placeText(topicName, partitionIndex, groupId), errorMessage),
    })),
  );
}

/** Deletes all state of these topics from a group without members. */
export async function deleteShareGroupOffsets(
  calls: AdminCalls,
  groupId: string,
  topics: readonly string[],
  options: CallOptions,
): Promise<DeletedShareGroupOffsets[]> {
  const body = { groupId, topics: topics.map((topicName) => ({ topicName })) };
  const answer = await calls.coordinator("group", groupId, ApiKey.DeleteShareGroupOffsets, body, options, (all) => {
    throwCode(all.errorCode, `share group ${groupId}`, all.errorMessage);
    const codes = all.responses.map(({ errorCode }) => errorCode);
    throwRetriable(codes, `offsets of share group ${groupId}`);
  });
  return answer.responses.map(({ errorCode, errorMessage, topicName }) => ({
    topic: topicName,
    error: itemError(errorCode, `${topicName} of share group ${groupId}`, errorMessage),
  }));
}

function codesOf(topics: readonly { readonly partitions: readonly { readonly errorCode: number }[] }[]): number[] {
  return topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
}

function placeText(topic: string, partition: number, groupId: string): string {
  return `${topic}-${partition} of share group ${groupId}`;
}
