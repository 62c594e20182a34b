// Describes streams groups (KIP-1071). They are listed and deleted, and their offsets read and changed, with the functions for consumer groups.
import { ApiKey, ErrorCode, type ResponseOf } from "@blumfeld/core/protocol";
import { KafkaError } from "../base/errors.ts";
import type { InternalTopic, Subtopology } from "../streams/options.ts";
import type { StreamsTasks, TaskId } from "../streams/streams-member.ts";
import { type AdminCalls, type CallOptions, type ItemResult, throwCode } from "./calls.ts";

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
export function describeStreamsGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<StreamsGroupDescription[]> {
  return Promise.all(
    groupIds.map(async (groupId) => {
      try {
        return await describeStreamsGroup(calls, groupId, options);
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        const epochs = { groupEpoch: -1, assignmentEpoch: -1, topologyEpoch: -1 };
        return { groupId, state: "", ...epochs, coordinatorId: -1, subtopologies: null, members: [], error };
      }
    }),
  );
}

async function describeStreamsGroup(
  calls: AdminCalls,
  groupId: string,
  options: CallOptions,
): Promise<StreamsGroupDescription> {
  const body = { groupIds: [groupId], includeAuthorizedOperations: false };
  const answer = await calls.coordinator("group", groupId, ApiKey.StreamsGroupDescribe, body, options, (all) => {
    const [group] = all.groups;
    throwCode(group?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, `streams group ${groupId}`, group?.errorMessage);
  });
  const group = answer.groups[0]!;
  return {
    groupId,
    state: group.groupState,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    topologyEpoch: group.topology?.epoch ?? -1,
    coordinatorId: await calls.cluster.coordinator("group", groupId),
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
