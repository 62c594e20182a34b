// What the leader of a classic group does for a streams application: it decides which member gets which tasks. If a task has to move, its member first closes
// the task, and the other member gets it in the next rebalance.

import type { Uuid } from "@blumfeld/core/base";
import { groupByTopic } from "@blumfeld/core/base";
import { assignSticky } from "@blumfeld/core/coordinator";
import { readConsumerSubscription, writeConsumerAssignment } from "@blumfeld/core/protocol";
import type { TopicPartitionInput } from "../../base/records.ts";
import type { JoinedGroup } from "../../group/classic-group-member.ts";
import type { TaskId } from "../tasks.ts";
import {
  type AssignmentData,
  assignmentErrors,
  dataVersion,
  type Endpoint,
  type MemberData,
  readMemberData,
  runningTask,
  writeAssignmentData,
} from "./assignor-data.ts";
import { keepUntilWarm, type Share, type WarmUp } from "./warm-up.ts";

/** A subtopology, with its topics and the number of partitions that each has. */
export interface TaskSource {
  readonly id: string;
  readonly isStateful: boolean;
  readonly topics: readonly { readonly name: string; readonly partitionCount: number }[];
}

interface Member extends MemberData {
  readonly memberId: string;
  /** The partitions that the member still has, including those that it will have to give up. */
  readonly owned: ReadonlySet<string>;
}

const placeOf = ({ partition, topic }: TopicPartitionInput): string => `${topic}-${partition}`;

export function membersOf({ members }: JoinedGroup): Member[] {
  return members.map(({ memberId, metadata }) => {
    const { ownedPartitions, userData } = readConsumerSubscription(metadata);
    const owned = ownedPartitions.flatMap(({ partitions, topic }) =>
      partitions.map((partition) => placeOf({ topic, partition })),
    );
    return { ...readMemberData(userData ?? Buffer.alloc(0)), memberId, owned: new Set(owned) };
  });
}

/** Divides all tasks among the members. Returns the encoded assignment for each member. */
export function assignTasks(
  members: readonly Member[],
  sources: readonly TaskSource[],
  standbyCount: number,
  warmUp: WarmUp,
): Map<string, Buffer> {
  const byId = new Map(sources.map((source) => [source.id, source]));
  const partitionsOf = ({ partition, subtopology }: TaskId): TopicPartitionInput[] =>
    byId
      .get(subtopology)!
      .topics.filter(({ partitionCount }) => partition < partitionCount)
      .map(({ name }) => ({ topic: name, partition }));
  const owners = new Map(
    members.flatMap(({ memberId, owned }) => [...owned].map((place) => [place, memberId] as const)),
  );
  const isFree = (memberId: string, task: TaskId) =>
    partitionsOf(task).every((place) => (owners.get(placeOf(place)) ?? memberId) === memberId);

  const before = (member: Member, isRunning: boolean) => {
    const tasks = new Map<string, number[]>();
    for (const { offsets, partition, subtopology } of member.tasks)
      if ((offsets === runningTask) === isRunning)
        tasks.set(
          subtopology,
          [...(tasks.get(subtopology) ?? []), partition].sort((one, two) => one - two),
        );
    return tasks;
  };
  const targets = assignSticky(
    members.map((member) => ({
      memberId: member.memberId,
      processId: member.processId,
      target: { active: before(member, true), standby: before(member, false), warmup: new Map() },
    })),
    sources.map(({ id, isStateful, topics }) => ({
      id,
      isStateful,
      taskCount: Math.max(0, ...topics.map(({ partitionCount }) => partitionCount)),
    })),
    standbyCount,
  );
  const listed = (tasks: ReadonlyMap<string, readonly number[]>): TaskId[] =>
    [...tasks].flatMap(([subtopology, partitions]) => partitions.map((partition) => ({ subtopology, partition })));
  const shares = new Map(
    members.map(({ memberId }): [string, Share] => {
      const target = targets.get(memberId)!;
      return [memberId, { active: listed(target.active), standby: listed(target.standby) }];
    }),
  );
  spreadOverRacks(members, shares);
  keepUntilWarm(members, shares, warmUp);
  for (const member of members) {
    const share = shares.get(member.memberId)!;
    const awaited = share.active.filter((task) => !isFree(member.memberId, task));
    share.active = share.active.filter((task) => !awaited.includes(task));
    // A member keeps its copy of a task while it waits for the task. The next rebalance then chooses it again.
    const hasCopy = ({ partition, subtopology }: TaskId) =>
      before(member, false).get(subtopology)?.includes(partition) === true;
    share.standby = [...share.standby, ...awaited.filter(hasCopy)];
  }
  return encoded(members, shares, partitionsOf);
}

/** Moves each standby task that shares its rack with another copy of the task to a rack without one, if there is any. */
function spreadOverRacks(members: readonly Member[], shares: ReadonlyMap<string, Share>): void {
  const shareOf = ({ memberId }: Member) => shares.get(memberId)!;
  const loadOf = (member: Member) => shareOf(member).active.length + shareOf(member).standby.length;
  const placed = members.filter(({ rack }) => rack !== undefined);
  for (const from of placed)
    for (const task of shareOf(from).standby) {
      const isTask = ({ partition, subtopology }: TaskId) =>
        partition === task.partition && subtopology === task.subtopology;
      const holders = placed.filter(
        (each) => each !== from && [...shareOf(each).active, ...shareOf(each).standby].some(isTask),
      );
      const racks = new Set(holders.map(({ rack }) => rack));
      if (!racks.has(from.rack)) continue;
      const free = placed.filter(({ rack }) => !racks.has(rack)).sort((one, other) => loadOf(one) - loadOf(other));
      const to = free.find(({ tasks }) => tasks.some(isTask)) ?? free[0];
      if (to === undefined) continue;
      shareOf(from).standby = shareOf(from).standby.filter((each) => each !== task);
      shareOf(to).standby = [...shareOf(to).standby, task];
    }
}

/** Sends each member an assignment without tasks, with the code of the error that prevents them. */
export function refuseTasks(members: readonly Member[], errorCode: number): Map<string, Buffer> {
  return encoded(members, new Map(), () => [], errorCode);
}

function encoded(
  members: readonly Member[],
  shares: ReadonlyMap<string, Share>,
  partitionsOf: (task: TaskId) => readonly TopicPartitionInput[],
  errorCode: number = assignmentErrors.none,
): Map<string, Buffer> {
  // The assignment has the highest version that all members can read.
  const version = Math.min(dataVersion, ...members.map((member) => member.version));
  const latestVersion = Math.min(dataVersion, ...members.map((member) => member.latestVersion));
  const endpoints = endpointsOf(members, shares, partitionsOf);
  return new Map(
    members.map(({ memberId }) => {
      const { active = [], nextRebalanceMs = null, standby = [] } = shares.get(memberId) ?? {};
      // The assigned partitions and the list of tasks have the same order: the first partition belongs to the first task in the list, and so on. Members rely
      // on this.
      const pairs = active
        .flatMap((task) => partitionsOf(task).map((place) => ({ task, place })))
        .sort((one, two) => byPlace(one.place, two.place));
      const data: AssignmentData = {
        version,
        latestVersion,
        active: pairs.map(({ task }) => task),
        standby: standby.map((task) => ({ ...task, partitions: partitionsOf(task) })),
        endpoints,
        errorCode,
        nextRebalanceMs,
      };
      const assignedPartitions = [...groupByTopic(pairs.map(({ place }) => place))].map(([topic, places]) => ({
        topic,
        partitions: places.map(({ partition }) => partition),
      }));
      return [memberId, writeConsumerAssignment({ assignedPartitions, userData: writeAssignmentData(data) })];
    }),
  );
}

function byPlace(one: TopicPartitionInput, two: TopicPartitionInput): number {
  if (one.topic !== two.topic) return one.topic < two.topic ? -1 : 1;
  return one.partition - two.partition;
}

function endpointsOf(
  members: readonly (Member & { readonly processId: Uuid })[],
  shares: ReadonlyMap<string, Share>,
  partitionsOf: (task: TaskId) => readonly TopicPartitionInput[],
): AssignmentData["endpoints"] {
  const found = new Map<string, Endpoint & { active: TopicPartitionInput[]; standby: TopicPartitionInput[] }>();
  for (const { endpoint, memberId } of members) {
    if (endpoint === null) continue;
    const name = `${endpoint.host}:${endpoint.port}`;
    const entry = found.get(name) ?? { ...endpoint, active: [], standby: [] };
    const { active = [], standby = [] } = shares.get(memberId) ?? {};
    entry.active.push(...active.flatMap(partitionsOf));
    entry.standby.push(...standby.flatMap(partitionsOf));
    found.set(name, entry);
  }
  return [...found.values()];
}
