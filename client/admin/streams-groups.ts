// Describes streams groups (KIP-1071). They are listed and deleted, and their offsets read and changed, with the functions for consumer groups.
import { ApiKey, type ResponseOf } from "@blumfeld/core/protocol";
import { KafkaError } from "../base/errors.ts";
import type { InternalTopic, Subtopology } from "../streams/options.ts";
import type { StreamsTasks, TaskId } from "../streams/streams-member.ts";
import type { AdminCalls, CallOptions, ItemResult } from "./calls.ts";
import { askCoordinators, outcomesOf } from "./group-batches.ts";

type Described = ResponseOf<typeof ApiKey.StreamsGroupDescribe>["groups"][number];

/** The active, standby and warm-up tasks of a streams group's member. */
export type StreamsTaskLists = Omit<StreamsTasks, "isLost">;

/** A member of a streams group, with its current tasks and its target tasks. */
export interface StreamsGroupMember extends StreamsTaskLists {
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly clientId: string;
  readonly clientHost: string;
  /** Whether the member uses the classic protocol. */
  readonly isClassic: boolean;
  /** The id of the process that the member runs in. Members in one process have the same id. */
  readonly processId: string;
  readonly target: StreamsTaskLists;
}

/** A streams group with its members and its topology. */
export interface StreamsGroupDescription extends ItemResult {
  readonly groupId: string;
  /** The group's state: "Stable", "NotReady", "Empty" and so on. */
  readonly state: string;
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  /** The epoch of the program's topology; -1 until a member has sent the topology. */
  readonly topologyEpoch: number;
  readonly coordinatorId: number;
  /** The subtopologies of the Kafka Streams program; null until a member has sent the topology. */
  readonly subtopologies: readonly Subtopology[] | null;
  readonly members: readonly StreamsGroupMember[];
  /** The name of the group's assignor; null before Kafka 4.4. */
  readonly assignor?: string | null;
}

/** Describes these streams groups with their members. Resolves with the results in the order of `groupIds`. */
export async function describeStreamsGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<StreamsGroupDescription[]> {
  const outcomes = await askCoordinators(calls, groupIds, options, async ({ groupIds: some, nodeId, send }) => {
    const { groups } = await send(ApiKey.StreamsGroupDescribe, { groupIds: some, includeAuthorizedOperations: false });
    return outcomesOf(groups, "streams group", (group) => streamsGroupOf(group, nodeId));
  });
  const epochs = { groupEpoch: -1, assignmentEpoch: -1, topologyEpoch: -1 };
  const nothing = { state: "", ...epochs, coordinatorId: -1, subtopologies: null, members: [] };
  return outcomes.map((outcome, at) =>
    outcome instanceof KafkaError ? { groupId: groupIds[at]!, ...nothing, error: outcome } : outcome,
  );
}

function streamsGroupOf(group: Described, coordinatorId: number): StreamsGroupDescription {
  const { groupId } = group;
  return {
    groupId,
    state: group.groupState,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    topologyEpoch: group.topology?.epoch ?? -1,
    coordinatorId,
    error: null,
    assignor: group.assignorName,
    subtopologies: group.topology?.subtopologies?.map(subtopologyOf) ?? null,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      memberEpoch: member.memberEpoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      processId: member.processId,
      ...tasksOf(member.assignment),
      isClassic: member.isClassic,
      target: tasksOf(member.targetAssignment),
    })),
  };
}

function subtopologyOf(part: NonNullable<NonNullable<Described["topology"]>["subtopologies"]>[number]): Subtopology {
  return {
    id: part.subtopologyId,
    sourceTopics: part.sourceTopics,
    changelogTopics: part.stateChangelogTopics.map(internalTopicOf),
    repartitionSinks: part.repartitionSinkTopics,
    repartitionSources: part.repartitionSourceTopics.map(internalTopicOf),
  };
}

function internalTopicOf(topic: {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly topicConfigs: readonly { readonly key: string; readonly value: string }[];
}): InternalTopic {
  const { name, partitions, replicationFactor, topicConfigs } = topic;
  const configs = Object.fromEntries(topicConfigs.map(({ key, value }) => [key, value]));
  return {
    name,
    ...(partitions > 0 ? { partitions } : {}),
    ...(replicationFactor > 0 ? { replicationFactor } : {}),
    configs,
  };
}

function tasksOf(assignment: Described["members"][number]["assignment"]): StreamsTaskLists {
  const list = (tasks: typeof assignment.activeTasks): TaskId[] =>
    tasks.flatMap(({ partitions, subtopologyId }) =>
      partitions.map((partition) => ({ subtopology: subtopologyId, partition })),
    );
  return {
    active: list(assignment.activeTasks),
    standby: list(assignment.standbyTasks),
    warmup: list(assignment.warmupTasks),
  };
}
