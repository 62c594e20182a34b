// StreamsGroupHeartbeat: a member joins with a topology, stays, confirms revoked tasks or leaves. A heartbeat updates the member, then the group's topology and
// epoch, then the target assignment, and last the member's own tasks, which move towards the target assignment. The answer also lists the internal topics that
// must be created.
import { rareBranch } from "../../../base/index.ts";
import {
  ErrorCode,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupHeartbeatResponseInit,
} from "../../../protocol/index.ts";
import type { GroupClient, GroupDecision, GroupRecord } from "../base/group.ts";
import type { GroupContext } from "../base/group-context.ts";
import { timerKeys } from "../base/group-timers.ts";
import type { StreamsGroupConfig } from "../base/streams-config.ts";
import { ClassicGroup } from "../classic/classic-group.ts";
import { metadataHashOf } from "../consumer/metadata-hash.ts";
import { Refused, refused } from "../consumer/refused.ts";
import { endpointsOf } from "./endpoints.ts";
import { type Configuration, StreamsGroup } from "./streams-group.ts";
import { type Identity, identify, memberOf } from "./streams-identity.ts";
import {
  inEpoch,
  isReconciledTo,
  joinEpoch,
  type KeyValue,
  leaveEpoch,
  type StreamsMember,
  sameAssignment,
  sameForAssignment,
  sameMetadata,
  staticLeaveEpoch,
  streamsMemberStates,
} from "./streams-member.ts";
import { reconciledStreamsMember } from "./streams-reconcile.ts";
import {
  streamsCurrentAssignmentRecord,
  streamsEpochRecord,
  streamsMemberRecord,
  streamsMemberTombstones,
  streamsTargetEpochRecord,
  streamsTopologyRecord,
} from "./streams-records.ts";
import { makeStreamsTarget } from "./streams-target.ts";
import { noTasks, noTaskTarget, type OwnedTasks, ownedTasks, sameTasks, type TaskTarget, taskIdsOf } from "./tasks.ts";
import { sameTopology, type Topology, topicsRequired } from "./topology.ts";
import { configureTopology, type InternalTopic, type StreamsStatus, streamsStatuses } from "./topology-configure.ts";
import { descriptionOf } from "./topology-description.ts";

type Request = StreamsGroupHeartbeatRequest;

export interface StreamsAnswer {
  readonly response: StreamsGroupHeartbeatResponseInit;
  /** The internal topics that the broker creates once the records of this heartbeat are committed. */
  readonly topicsToCreate: readonly InternalTopic[];
}

const nothing: GroupDecision<void> = { records: [], answer: undefined };

/** Returns the settings of the task assignor. */
function assignmentConfigsOf({ rackTags, standbyReplicaCount }: StreamsGroupConfig): readonly KeyValue[] {
  const tags = rackTags.length === 0 ? [] : [{ key: "rack.aware.assignment.tags", value: rackTags.join(",") }];
  return [{ key: "num.standby.replicas", value: String(standbyReplicaCount) }, ...tags];
}

export function refusedStreamsHeartbeat(
  errorCode: number,
  errorMessage: string | null,
): StreamsGroupHeartbeatResponseInit {
  return {
    throttleTimeMs: 0,
    errorCode,
    errorMessage,
    memberId: "",
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
    acceptableRecoveryLag: 0,
    taskOffsetIntervalMs: 0,
    status: [],
    endpointInformationEpoch: 0,
  };
}

export class StreamsHeartbeat {
  private readonly context: GroupContext;

  constructor(context: GroupContext) {
    this.context = context;
  }

  /** Handles a heartbeat. The caller has already refused requests whose fields contradict each other. */
  heartbeat(request: Request, client: GroupClient, nowMs: number): GroupDecision<StreamsAnswer> {
    const { groupId, memberEpoch } = request;
    const { groups } = this.context;
    const before = groups.get(groupId);
    const decision =
      memberEpoch === leaveEpoch || memberEpoch === staticLeaveEpoch
        ? this.leave(request)
        : this.goOn(request, client, nowMs);
    if (!(decision instanceof Refused)) return decision;
    // The member is refused, so undo what its heartbeat did to the table of groups: remove a group that was created for this member, and put back a group that
    // the new one replaced.
    if (before === undefined) groups.delete(groupId);
    else if (groups.get(groupId) !== before) groups.set(groupId, before);
    const response = refusedStreamsHeartbeat(decision.errorCode, decision.message);
    return { records: [], answer: { response, topicsToCreate: [] } };
  }

  private existing(groupId: string): StreamsGroup | Refused {
    const group = this.context.groups.get(groupId);
    if (group instanceof StreamsGroup) return group;
    return group === undefined
      ? refused(ErrorCode.GROUP_ID_NOT_FOUND, `Streams group ${groupId} not found.`)
      : refused(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a streams group.`);
  }

  // --- leaving ---------------------------------------------------------------------------------

  private leave(request: Request): GroupDecision<StreamsAnswer> | Refused {
    const { groupId, memberId, memberEpoch, shutdownApplication } = request;
    const group = this.existing(groupId);
    if (group instanceof Refused) return group;
    const member = memberOf(group, request);
    if (member instanceof Refused) return member;
    if (shutdownApplication) group.shutdownRequestedBy ??= memberId;
    const response = { ...refusedStreamsHeartbeat(ErrorCode.NONE, null), memberId, memberEpoch };
    const answer = { response, topicsToCreate: [] };
    if (memberEpoch === leaveEpoch) return { ...this.fence(group, member), answer };
    // A static member will return, so its tasks are kept until its session ends. It has stopped those that it had to revoke.
    const away = { ...inEpoch(member, memberEpoch), state: streamsMemberStates.stable, pendingRevocation: noTasks };
    return { records: [streamsCurrentAssignmentRecord(groupId, away)], answer };
  }

  /** Removes a member from the group: writes its tombstones and a new group epoch, so that others get its tasks. */
  private fence(group: StreamsGroup, member: StreamsMember): GroupDecision<void> {
    const { groupId } = group;
    const { memberId } = member;
    const { timers } = this.context;
    timers.cancel(timerKeys.streamsSession(groupId, memberId));
    timers.cancel(timerKeys.streamsRevocation(groupId, memberId));
    if (group.members.size === 1) group.shutdownRequestedBy = null;
    const records = [
      ...streamsMemberTombstones(groupId, memberId),
      streamsEpochRecord(groupId, {
        group: group.groupEpoch + 1,
        metadataHash: group.metadataHash,
        validatedTopology: group.validatedTopologyEpoch,
        assignmentConfigs: group.assignmentConfigs,
      }),
      // An empty group has its assignment already. Without a time, that does not delay the next one.
      ...(group.members.size === 1 ? [streamsTargetEpochRecord(groupId, group.groupEpoch + 1, 0)] : []),
    ];
    // If the removal could not be written, the member is still in the group, and its timer is started again. Without a timer, a dead member would stay forever.
    const settled = (errorCode: number | null): void => {
      if (errorCode !== null) this.time(groupId, member);
    };
    return { records, answer: undefined, settled };
  }

  onSessionTimeout(groupId: string, memberId: string): GroupDecision<void> {
    const group = this.existing(groupId);
    const member = group instanceof Refused ? undefined : group.members.get(memberId);
    if (group instanceof Refused || member === undefined) return nothing;
    this.context.logger.info({ group: groupId, member: memberId }, "the member's session ended");
    return this.fence(group, member);
  }

  onRevocationTimeout(groupId: string, memberId: string, memberEpoch: number): GroupDecision<void> {
    const group = this.existing(groupId);
    const member = group instanceof Refused ? undefined : group.members.get(memberId);
    // The timer for the revocation is started before the record with the tasks to revoke is written. If writing that record has failed, the member has nothing
    // to revoke, so the timeout is ignored.
    const isRevoking = member?.state === streamsMemberStates.unrevokedTasks && member.memberEpoch === memberEpoch;
    if (group instanceof Refused || !isRevoking) return nothing;
    this.context.logger.info({ group: groupId, member: memberId }, "the member did not revoke its tasks in time");
    rareBranch("schedules", "a streams member is fenced because it does not revoke in time");
    return this.fence(group, member);
  }

  /** Called at the end of the initial delay. Assigns tasks to all members that joined in the meantime, without waiting for a heartbeat. */
  onInitialDelayOver(groupId: string, nowMs: number): GroupDecision<void> {
    const group = this.existing(groupId);
    if (group instanceof Refused || group.isEmpty || group.topology === null) return nothing;
    if (group.groupEpoch <= group.assignmentEpoch) return nothing;
    const { configured } = this.configurationOf(group, group.topology);
    const config = this.context.config.streams.group(groupId);
    const members = [...group.members.values()];
    const made = makeStreamsTarget(group, members, configured, config, group.groupEpoch, nowMs);
    return { records: made.records, answer: undefined };
  }

  // --- joining and staying ---------------------------------------------------------------------

  private goOn(request: Request, client: GroupClient, nowMs: number): GroupDecision<StreamsAnswer> | Refused {
    const { groupId, memberId, memberEpoch } = request;
    const records: GroupRecord[] = [];
    const isJoining = memberEpoch === joinEpoch;
    const isNewGroup = !(this.context.groups.get(groupId) instanceof StreamsGroup);
    const group = this.groupFor(groupId, isJoining, records);
    if (group instanceof Refused) return group;
    const owned = ownedTasks(request.activeTasks, request.standbyTasks, request.warmupTasks);
    const identity = identify(group, request, owned, records);
    if (identity instanceof Refused) return identity;
    const { formerId, member } = identity;
    const isNew = formerId === null;
    const { memberCountMax } = this.context.config.streams;
    if (isNew && group.members.size >= memberCountMax) {
      const text = `The streams group has reached its maximum capacity of ${memberCountMax} members.`;
      return refused(ErrorCode.GROUP_MAX_SIZE_REACHED, text);
    }
    const updated = updatedMember(member, request, client);
    if (isNew || !sameMetadata(member, updated)) records.push(streamsMemberRecord(groupId, updated));
    const topology = this.topologyFor(group, request, records);
    if (topology instanceof Refused) return topology;
    const configuration = this.configurationOf(group, topology);
    const problem = tasksProblem(configuration, request);
    if (problem !== null) return refused(ErrorCode.INVALID_REQUEST, problem);
    if (isJoining && group.isEmpty) this.beginInitialDelay(groupId);
    const isBumped = isNew || !sameForAssignment(member, updated);
    const groupEpoch = this.advanceEpoch(group, topology, configuration, isBumped, records);
    const targeted = this.advanceTarget(
      group,
      { member: updated, formerId },
      configuration,
      groupEpoch,
      nowMs,
      records,
    );
    const after = this.reconcile(group, updated, targeted, owned, records);
    if (after instanceof Refused) return after;
    this.timeSession(groupId, memberId);
    if (request.shutdownApplication) group.shutdownRequestedBy ??= memberId;
    const answered = {
      isNewGroup,
      formerId,
      before: member,
      after,
      delayed: targeted.delayed,
      topology,
      configuration,
    };
    return { records, answer: this.answerOf(group, request, answered) };
  }

  private groupFor(groupId: string, isJoining: boolean, records: GroupRecord[]): StreamsGroup | Refused {
    const group = this.context.groups.get(groupId);
    if (group instanceof StreamsGroup) return group;
    if (!isJoining) return this.existing(groupId);
    const isTakenOver = group instanceof ClassicGroup && group.isEmpty && group.pendingJoin.size === 0;
    if (group !== undefined && !isTakenOver)
      return refused(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a streams group.`);
    // The tombstones remove the empty classic group. Its offsets stay, under the same group id.
    if (isTakenOver) records.push(...group.tombstones());
    const begun = new StreamsGroup(groupId, this.context.undo, this.context.topics);
    this.context.groups.set(groupId, begun);
    return begun;
  }

  private topologyFor(group: StreamsGroup, request: Request, records: GroupRecord[]): Topology | Refused {
    const { topology } = group;
    const reported = request.topology;
    if (topology !== null && (reported === null || topology.epoch > reported.epoch || sameTopology(topology, reported)))
      return topology;
    if (reported === null)
      return refused(
        ErrorCode.INVALID_REQUEST,
        "The group has no topology yet; the first member must join with a topology.",
      );
    // Once all members have left, the application may come back with another topology, and goes on from its offsets. Apache Kafka refuses even that.
    if (topology !== null && !group.isEmpty)
      return refused(ErrorCode.INVALID_REQUEST, "Topology updates are not supported yet.");
    records.push(streamsTopologyRecord(group.groupId, reported));
    return reported;
  }

  private configurationOf(group: StreamsGroup, topology: Topology): Configuration {
    const { configuration } = group;
    if (configuration?.topology === topology) return configuration;
    const { topics } = this.context;
    const existing = [...topicsRequired(topology)].filter((name) => topics.byName(name) !== null);
    group.configuration = {
      topology,
      metadataHash: metadataHashOf(new Set(existing), topics),
      configured: configureTopology(topology, topics),
    };
    return group.configuration;
  }

  private advanceEpoch(
    group: StreamsGroup,
    topology: Topology,
    { metadataHash, configured }: Configuration,
    isBumped: boolean,
    records: GroupRecord[],
  ): number {
    const validatedTopology = configured.status === null ? topology.epoch : -1;
    const config = this.context.config.streams.group(group.groupId);
    const assignmentConfigs = assignmentConfigsOf(config);
    const isSame =
      !isBumped &&
      metadataHash === group.metadataHash &&
      validatedTopology === group.validatedTopologyEpoch &&
      sameConfigs(assignmentConfigs, group.assignmentConfigs);
    if (isSame) return group.groupEpoch;
    const epoch = group.groupEpoch + 1;
    records.push(
      streamsEpochRecord(group.groupId, { group: epoch, metadataHash, validatedTopology, assignmentConfigs }),
    );
    return epoch;
  }

  private advanceTarget(
    group: StreamsGroup,
    { formerId, member: updated }: Identity,
    { configured }: Configuration,
    groupEpoch: number,
    nowMs: number,
    records: GroupRecord[],
  ): { readonly target: TaskTarget; readonly targetEpoch: number; readonly delayed: string | null } {
    const { groupId, assignmentEpoch } = group;
    const targetOf = (id: string): TaskTarget => group.targetOf(id === updated.memberId ? (formerId ?? id) : id);
    const current = { target: targetOf(updated.memberId), targetEpoch: assignmentEpoch };
    if (groupEpoch <= assignmentEpoch) return { ...current, delayed: null };
    if (this.context.timers.has(timerKeys.streamsInitialRebalance(groupId))) {
      const delayed = "Assignment delayed due to the configured initial rebalance delay.";
      return { target: noTaskTarget, targetEpoch: Math.max(1, assignmentEpoch), delayed };
    }
    const config = this.context.config.streams.group(groupId);
    if (group.isGathering(config.assignmentIntervalMs, nowMs))
      return { ...current, delayed: "Assignment delayed due to the configured assignment interval." };
    const members = group.membersWith(updated, formerId === updated.memberId ? null : formerId);
    const made = makeStreamsTarget(group, members, configured, config, groupEpoch, nowMs, targetOf);
    records.push(...made.records);
    return { target: made.targets.get(updated.memberId)!, targetEpoch: groupEpoch, delayed: null };
  }

  private beginInitialDelay(groupId: string): void {
    const { initialRebalanceDelayMs } = this.context.config.streams.group(groupId);
    const key = timerKeys.streamsInitialRebalance(groupId);
    if (initialRebalanceDelayMs <= 0 || this.context.timers.has(key)) return;
    this.context.timers.set(key, initialRebalanceDelayMs, { kind: "streams-initial-rebalance", groupId });
  }

  private reconcile(
    group: StreamsGroup,
    member: StreamsMember,
    { target, targetEpoch }: { readonly target: TaskTarget; readonly targetEpoch: number },
    owned: OwnedTasks | null,
    records: GroupRecord[],
  ): StreamsMember | Refused {
    if (isReconciledTo(member, targetEpoch)) return member;
    const after = reconciledStreamsMember({ member, target, targetEpoch, owners: group, owned });
    if (after === "fenced") {
      const text = "The streams group member is in a unknown state. The member must abandon all its tasks and rejoin.";
      return refused(ErrorCode.FENCED_MEMBER_EPOCH, text);
    }
    if (sameAssignment(member, after)) return member;
    records.push(streamsCurrentAssignmentRecord(group.groupId, after));
    this.timeRevocation(group.groupId, after);
    return after;
  }

  private answerOf(
    group: StreamsGroup,
    request: Request,
    step: {
      readonly isNewGroup: boolean;
      readonly formerId: string | null;
      readonly before: StreamsMember;
      readonly after: StreamsMember;
      readonly delayed: string | null;
      readonly topology: Topology;
      readonly configuration: Configuration;
    },
  ): StreamsAnswer {
    const { before, after, configuration, topology } = step;
    // The response contains the tasks if the member is joining or its tasks have changed. If this response is lost, the member must join again, as with Kafka's
    // coordinator.
    const isAssignmentSent = request.memberEpoch === joinEpoch || !sameTasks(before.assigned, after.assigned, false);
    if (isAssignmentSent && (after.userEndpoint ?? before.userEndpoint) !== null && !step.isNewGroup)
      group.endpointEpoch++;
    const hasOtherEndpoints =
      group.endpointEpoch !== request.endpointInformationEpoch || (step.isNewGroup && after.userEndpoint !== null);
    const status: StreamsStatus[] = [];
    if (after.topologyEpoch < topology.epoch) {
      const statusDetail = `The member's topology epoch ${after.topologyEpoch} is behind the group's topology epoch ${topology.epoch}.`;
      status.push({ statusCode: streamsStatuses.staleTopology, statusDetail });
    }
    if (step.delayed !== null)
      status.push({ statusCode: streamsStatuses.assignmentDelayed, statusDetail: step.delayed });
    if (configuration.configured.status !== null) status.push(configuration.configured.status);
    if (group.shutdownRequestedBy !== null) {
      const statusDetail = `Streams group member ${group.shutdownRequestedBy} encountered a fatal error and requested a shutdown for the entire application.`;
      status.push({ statusCode: streamsStatuses.shutdownApplication, statusDetail });
    }
    const { streams } = this.context.config;
    const { heartbeatIntervalMs, rackTags } = streams.group(group.groupId);
    const missing = rackTags.filter((tag) => !after.clientTags.some(({ key }) => key === tag));
    if (missing.length > 0) {
      const statusDetail = `The group spreads standby tasks by tags that this member lacks; set ${missing.map((tag) => `client.tag.${tag}`).join(", ")}.`;
      status.push({ statusCode: streamsStatuses.missingClientTags, statusDetail });
    }
    const { assigned, memberId, memberEpoch } = after;
    const response: StreamsGroupHeartbeatResponseInit = {
      ...refusedStreamsHeartbeat(ErrorCode.NONE, null),
      memberId,
      memberEpoch,
      status,
      heartbeatIntervalMs,
      topologyDescriptionRequired:
        streams.keepsDescriptions === true &&
        after.topologyEpoch === topology.epoch &&
        descriptionOf(group) === undefined,
      activeTasks: isAssignmentSent ? taskIdsOf(assigned.active) : null,
      standbyTasks: isAssignmentSent ? taskIdsOf(assigned.standby) : null,
      warmupTasks: isAssignmentSent ? taskIdsOf(assigned.warmup) : null,
      endpointInformationEpoch: group.endpointEpoch,
      partitionsByUserEndpoint: hasOtherEndpoints
        ? endpointsOf(group, after, step.formerId, configuration.configured, this.context.topics)
        : null,
    };
    return { response, topicsToCreate: configuration.configured.missing };
  }

  // --- timers and loading ----------------------------------------------------------------------

  private timeSession(groupId: string, memberId: string): void {
    const { sessionTimeoutMs } = this.context.config.streams.group(groupId);
    const timer = { kind: "streams-session", groupId, memberId } as const;
    this.context.timers.set(timerKeys.streamsSession(groupId, memberId), sessionTimeoutMs, timer);
  }

  private timeRevocation(groupId: string, member: StreamsMember): void {
    const { memberId, memberEpoch, rebalanceTimeoutMs, state } = member;
    const key = timerKeys.streamsRevocation(groupId, memberId);
    if (state !== streamsMemberStates.unrevokedTasks) return this.context.timers.cancel(key);
    const timer = { kind: "streams-revocation", groupId, memberId, memberEpoch } as const;
    this.context.timers.set(key, Math.max(rebalanceTimeoutMs, 0), timer);
  }

  onLoaded(group: StreamsGroup): void {
    for (const member of group.members.values()) this.time(group.groupId, member);
  }

  private time(groupId: string, member: StreamsMember): void {
    this.timeSession(groupId, member.memberId);
    if (member.state === streamsMemberStates.unrevokedTasks) this.timeRevocation(groupId, member);
  }
}

/** The member as it is after this heartbeat. Fields that the heartbeat leaves out stay unchanged. */
function updatedMember(member: StreamsMember, request: Request, client: GroupClient): StreamsMember {
  return {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? member.topologyEpoch,
    processId: request.processId ?? member.processId,
    userEndpoint: request.userEndpoint ?? (request.memberEpoch === joinEpoch ? null : member.userEndpoint),
    clientTags: request.clientTags ?? member.clientTags,
    clientId: client.clientId,
    clientHost: client.clientHost,
  };
}

/** Returns an error message if the member reports a task that the topology does not have; otherwise null. Also null if the number of tasks is not known yet. */
function tasksProblem({ configured }: Configuration, request: Request): string | null {
  if (configured.status !== null || configured.subtopologies === null) return null;
  for (const tasks of [request.activeTasks, request.standbyTasks, request.warmupTasks]) {
    for (const { subtopologyId, partitions } of tasks ?? []) {
      const subtopology = configured.subtopologies.get(subtopologyId);
      if (subtopology === undefined) return `Subtopology ${subtopologyId} does not exist in the topology.`;
      for (const partition of partitions)
        if (partition < 0 || partition >= subtopology.taskCount)
          return `Task ${partition} for subtopology ${subtopologyId} is invalid. Number of tasks for this subtopology: ${subtopology.taskCount}`;
    }
  }
  return null;
}

function sameConfigs(one: readonly KeyValue[], other: readonly KeyValue[]): boolean {
  const text = (configs: readonly KeyValue[]): string =>
    JSON.stringify(configs.map(({ key, value }) => [key, value]).sort());
  return text(one) === text(other);
}
