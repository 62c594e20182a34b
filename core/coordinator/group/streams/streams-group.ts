// A streams group (KIP-1071): its members, the application's topology, the target assignment, and the current owner of each task. This state comes from the
// group's records, and a change is undone if its records cannot be written. Fields that are kept only in memory have a comment that says so.
//
//   no members                                    Empty
//   the topology is not validated                 NotReady      topics are missing or do not fit
//   group epoch > assignment epoch                Assigning     the target assignment is out of date
//   assignment epoch > a member's epoch           Reconciling   a member is moving to its target assignment
//   all equal                                     Stable
import type { Uuid } from "../../../base/index.ts";
import { ErrorCode, type StreamsGroupTopologyDescriptionUpdateRequest } from "../../../protocol/index.ts";
import { type UndoLog, UndoMap, UndoValue } from "../../runtime/index.ts";
import { AssignedGroup, firstEpochs, type GroupEpochs } from "../base/assigned-group.ts";
import type { Group, GroupRecord, OffsetCommitter, OffsetsExpireFrom } from "../base/group.ts";
import type { GroupTopics } from "../base/group-topics.ts";
import { isReconciledTo, type KeyValue, type StreamsMember } from "./streams-member.ts";
import type { TaskOwners } from "./streams-reconcile.ts";
import { streamsGroupTombstones } from "./streams-records.ts";
import { noTaskTarget, type Tasks, type TaskTarget, taskKey } from "./tasks.ts";
import { type Topology, topicsRequired } from "./topology.ts";
import type { ConfiguredTopology } from "./topology-configure.ts";

export type StreamsGroupState = "Empty" | "NotReady" | "Assigning" | "Reconciling" | "Stable";

/** The first version of OffsetCommit that streams groups accept. */
const commitFrom = 9;

interface Epochs extends GroupEpochs {
  /** The epoch of the topology that fits the existing topics; -1 if none does. */
  readonly validatedTopology: number;
  readonly assignmentConfigs: readonly KeyValue[];
}

export type TopologyDescription = StreamsGroupTopologyDescriptionUpdateRequest["topologyDescription"];

/** A topology, and what was computed for it from the existing topics, such as the number of its tasks. */
export interface Configuration {
  readonly topology: Topology;
  readonly metadataHash: bigint;
  readonly configured: ConfiguredTopology;
}

export class StreamsGroup extends AssignedGroup<StreamsMember, TaskTarget, Epochs> implements Group, TaskOwners {
  readonly type = "streams";
  readonly protocolTypeName = "streams";
  private readonly topics: GroupTopics;
  private readonly topologyValue: UndoValue<Topology | null>;
  /** For each task, the id of the member that owns it: the one that runs it, or that must still revoke it before another member gets it. */
  private readonly actives: UndoMap<string, string>;
  /** For each task and process, the id of the member in this process that has a standby copy of the task. */
  private readonly standbys: UndoMap<string, string>;
  private readonly warmups: UndoMap<string, string>;
  /** Only in memory, not in records: the topology, configured for the existing topics. Null if the topics must be checked again. */
  configuration: Configuration | null = null;
  /**
   * Only in memory, not in records: the version of the list that says at which endpoint each task can be queried. It rises when a member with an endpoint gets
   * other tasks. A member whose heartbeat has a lower number gets the current list in the response.
   */
  endpointEpoch = 0;
  /** Only in memory, not in records: the id of the member that asked to shut down the whole application; null if none did. */
  shutdownRequestedBy: string | null = null;
  /** Only in memory, not in records: how a member has described this topology. The description is null if it was refused. */
  described: { readonly topology: Topology; readonly description: TopologyDescription | null } | null = null;

  constructor(groupId: string, undo: UndoLog, topics: GroupTopics) {
    super(groupId, undo, { ...firstEpochs, validatedTopology: -1, assignmentConfigs: [] });
    this.topics = topics;
    this.topologyValue = new UndoValue<Topology | null>(undo, null);
    this.actives = new UndoMap(undo);
    this.standbys = new UndoMap(undo);
    this.warmups = new UndoMap(undo);
  }

  get validatedTopologyEpoch(): number {
    return this.epochs.get().validatedTopology;
  }

  get assignmentConfigs(): readonly KeyValue[] {
    return this.epochs.get().assignmentConfigs;
  }

  get topology(): Topology | null {
    return this.topologyValue.get();
  }

  setTopology(topology: Topology | null): void {
    this.topologyValue.set(topology);
  }

  get state(): StreamsGroupState {
    if (this.members.size === 0) return "Empty";
    if (this.topology === null || this.topology.epoch !== this.validatedTopologyEpoch) return "NotReady";
    if (this.groupEpoch > this.assignmentEpoch) return "Assigning";
    for (const member of this.members.values()) if (!isReconciledTo(member, this.assignmentEpoch)) return "Reconciling";
    return "Stable";
  }

  stateName(): string {
    return this.state;
  }

  targetOf(memberId: string): TaskTarget {
    return this.targets.get(memberId) ?? noTaskTarget;
  }

  // --- members and their tasks -----------------------------------------------------------------

  setMember(member: StreamsMember): void {
    const before = this.members.get(member.memberId);
    if (before !== undefined) this.disown(before);
    for (const [owners, key] of this.ownedBy(member)) owners.set(key, member.memberId);
    this.members.set(member.memberId, member);
  }

  removeMember(memberId: string): void {
    const member = this.members.get(memberId);
    if (member === undefined) return;
    this.disown(member);
    this.members.delete(memberId);
  }

  private disown(member: StreamsMember): void {
    // Remove the member as the owner of a task only if it still is the owner. In a compacted log, the record that gives the task to another member may come
    // before the record that takes it from this member.
    for (const [owners, key] of this.ownedBy(member)) if (owners.get(key) === member.memberId) owners.delete(key);
  }

  private *ownedBy(member: StreamsMember): Generator<[UndoMap<string, string>, string]> {
    for (const tasks of [member.assigned, member.pendingRevocation] satisfies Tasks[]) {
      for (const key of keysOf(tasks.active)) yield [this.actives, key];
      for (const key of keysOf(tasks.standby)) yield [this.standbys, copyKey(key, member.processId)];
      for (const key of keysOf(tasks.warmup)) yield [this.warmups, copyKey(key, member.processId)];
    }
  }

  activeProcess(subtopologyId: string, partition: number): string | null {
    const memberId = this.actives.get(taskKey(subtopologyId, partition));
    return memberId === undefined ? null : (this.members.get(memberId)?.processId ?? null);
  }

  hasStandby(subtopologyId: string, partition: number, processId: string): boolean {
    return this.standbys.has(copyKey(taskKey(subtopologyId, partition), processId));
  }

  hasWarmup(subtopologyId: string, partition: number, processId: string): boolean {
    return this.warmups.has(copyKey(taskKey(subtopologyId, partition), processId));
  }

  // --- topics ----------------------------------------------------------------------------------

  /** Called when topics were created, deleted or changed. The group checks its topics at the next heartbeat. */
  onTopicsChanged(names: ReadonlySet<string>): void {
    const { topology } = this;
    if (topology === null) return;
    for (const name of topicsRequired(topology)) {
      if (!names.has(name)) continue;
      this.configuration = null;
      return;
    }
  }

  /** Whether the group's topology reads the topic. An empty group is not subscribed to anything, so its offsets may be deleted. */
  isSubscribedTo(topic: string): boolean {
    if (this.isEmpty || this.topology === null) return false;
    return this.topology.subtopologies.some(
      ({ sourceTopics, repartitionSourceTopics }) =>
        sourceTopics.includes(topic) || repartitionSourceTopics.some(({ name }) => name === topic),
    );
  }

  // --- offsets and administration --------------------------------------------------------------

  offsetCommitError(committer: OffsetCommitter): number {
    const { memberId, groupInstanceId, generationOrEpoch, isTransactional, apiVersion } = committer;
    if (generationOrEpoch < 0 && this.isEmpty) return ErrorCode.NONE;
    if (isTransactional && generationOrEpoch < 0 && memberId === "" && groupInstanceId === null) return ErrorCode.NONE;
    const member = this.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (!isTransactional && apiVersion < commitFrom) return ErrorCode.UNSUPPORTED_VERSION;
    return generationOrEpoch > member.memberEpoch ? ErrorCode.STALE_MEMBER_EPOCH : ErrorCode.NONE;
  }

  /**
   * Checks an offset commit for one partition. The member may name an older epoch than its current one, if it already had the partition's task in that epoch.
   */
  offsetCommitErrorOf(committer: OffsetCommitter, topicId: Uuid, partition: number): number {
    const member = this.members.get(committer.memberId);
    const { generationOrEpoch } = committer;
    if (member === undefined || generationOrEpoch < 0 || generationOrEpoch >= member.memberEpoch) return ErrorCode.NONE;
    const topic = this.topics.byId(topicId)?.name;
    const reader = this.topology?.subtopologies.find(
      ({ sourceTopics, repartitionSourceTopics }) =>
        topic !== undefined &&
        (sourceTopics.includes(topic) || repartitionSourceTopics.some(({ name }) => name === topic)),
    );
    if (reader === undefined) return ErrorCode.STALE_MEMBER_EPOCH;
    const { assigned, pendingRevocation } = member;
    const epoch =
      assigned.active.get(reader.subtopologyId)?.get(partition) ??
      pendingRevocation.active.get(reader.subtopologyId)?.get(partition);
    return epoch !== undefined && generationOrEpoch >= epoch ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH;
  }

  offsetFetchError(memberId: string | null, memberEpoch: number): number {
    if (memberId === null && memberEpoch < 0) return ErrorCode.NONE;
    const member = this.members.get(memberId ?? "");
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    return memberEpoch === member.memberEpoch ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH;
  }

  offsetDeleteError(): number {
    return ErrorCode.NONE;
  }

  tombstones(): GroupRecord[] {
    return streamsGroupTombstones(this);
  }

  offsetsExpireFrom(): OffsetsExpireFrom {
    return { kind: "commit" };
  }

  get mayExpire(): boolean {
    return this.isEmpty;
  }
}

function* keysOf(tasks: Tasks["active"]): Generator<string> {
  for (const [subtopologyId, partitions] of tasks)
    for (const partition of partitions.keys()) yield taskKey(subtopologyId, partition);
}

function copyKey(key: string, processId: string): string {
  return `${key}\0${processId}`;
}
