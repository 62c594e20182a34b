// Rebalances a classic group, from the first cause to the new generation, and handles its time-outs. Functions may answer waiting members at once, and return
// the records to write.
import { type Logger, rareBranch } from "../../../base/index.ts";
import { ErrorCode, type JoinGroupResponseInit } from "../../../protocol/index.ts";
import type { GroupDecision, GroupRecord } from "../base/group.ts";
import type { GroupContext } from "../base/group-context.ts";
import { timerKeys } from "../base/group-timers.ts";
import { ClassicGroup, joinError } from "./classic-group.ts";
import { type ClassicMember, noAssignment } from "./classic-member.ts";
import { groupMetadataRecord } from "./group-records.ts";

/** One step of a rebalance: the records to write. The result has no response, because the waiting members are answered directly. */
export type ClassicStep = GroupDecision<void>;
export const nothing: ClassicStep = { records: [], answer: undefined, isApplied: true };

/** Converts the error code of a failed append to a coordinator's topic to the error code that the waiting clients get. */
export function memberErrorOfAppend(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.NOT_ENOUGH_REPLICAS:
    case ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode.REQUEST_TIMED_OUT:
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    case ErrorCode.NOT_LEADER_OR_FOLLOWER:
    case ErrorCode.KAFKA_STORAGE_ERROR:
      return ErrorCode.NOT_COORDINATOR;
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
    case ErrorCode.INVALID_FETCH_SIZE:
      return ErrorCode.UNKNOWN_SERVER_ERROR;
    default:
      return errorCode;
  }
}

export class ClassicRebalance {
  private readonly context: GroupContext;
  private readonly logger: Logger;

  constructor(context: GroupContext) {
    this.context = context;
    this.logger = context.logger;
  }

  group(groupId: string): ClassicGroup | null {
    const group = this.context.groups.get(groupId);
    return group instanceof ClassicGroup ? group : null;
  }

  // --- sessions --------------------------------------------------------------------------------

  restartSession(group: ClassicGroup, member: ClassicMember): void {
    this.startSession(group, member.memberId, member.sessionTimeoutMs);
  }

  startSession(group: ClassicGroup, memberId: string, timeoutMs: number): void {
    const { groupId } = group;
    const key = timerKeys.classicSession(groupId, memberId);
    this.context.timers.set(key, timeoutMs, { kind: "classic-session", groupId, memberId });
  }

  endSession(group: ClassicGroup, memberId: string): void {
    this.context.timers.cancel(timerKeys.classicSession(group.groupId, memberId));
  }

  onSessionTimeout(groupId: string, memberId: string, nowMs: number): ClassicStep {
    const group = this.group(groupId);
    if (group === null || group.state === "Dead") return nothing;
    if (group.pendingJoin.has(memberId)) {
      group.remove(memberId);
      return group.state === "PreparingRebalance" ? this.completeJoinIfAllJoined(group, nowMs) : nothing;
    }
    const member = group.members.get(memberId);
    if (member === undefined || member.isExcusedFromHeartbeat) return nothing;
    return this.removeMember(group, member, `member ${memberId} missed its heartbeat`, nowMs);
  }

  private removeMember(group: ClassicGroup, member: ClassicMember, reason: string, nowMs: number): ClassicStep {
    // The removed member may still be waiting for the response to its JoinGroup, because a new member can time out even while it waits. UNKNOWN_MEMBER_ID makes
    // the member join again if it is alive.
    group.answerJoin(member, joinError("", ErrorCode.UNKNOWN_MEMBER_ID));
    group.answerSync(member, ErrorCode.UNKNOWN_MEMBER_ID);
    group.remove(member.memberId);
    return this.rebalanceAfterRemoval(group, reason, nowMs);
  }

  /** Removes a member that leaves. The caller then begins one rebalance for all members that leave with the same request. */
  dropMember(group: ClassicGroup, member: ClassicMember): void {
    this.endSession(group, member.memberId);
    group.answerJoin(member, joinError("", ErrorCode.UNKNOWN_MEMBER_ID));
    group.answerSync(member, ErrorCode.UNKNOWN_MEMBER_ID);
    group.remove(member.memberId);
  }

  rebalanceAfterRemoval(group: ClassicGroup, reason: string, nowMs: number): ClassicStep {
    switch (group.state) {
      case "Stable":
      case "CompletingRebalance":
        return this.rebalanceOrCompleteJoin(group, reason, nowMs);
      case "PreparingRebalance":
        return this.completeJoinIfAllJoined(group, nowMs);
      default:
        return nothing;
    }
  }

  // --- joining ---------------------------------------------------------------------------------

  rebalanceOrCompleteJoin(group: ClassicGroup, reason: string, nowMs: number): ClassicStep {
    return group.canRebalance ? this.prepare(group, reason, nowMs) : this.completeJoinIfAllJoined(group, nowMs);
  }

  prepare(group: ClassicGroup, reason: string, nowMs: number): ClassicStep {
    const { groupId } = group;
    // Members that wait for their assignment in the old generation will not get it any more. The error makes them join again.
    if (group.state === "CompletingRebalance") this.failSyncs(group, ErrorCode.REBALANCE_IN_PROGRESS);
    this.endSyncPhase(group);
    const isFirst = group.state === "Empty";
    if (isFirst) {
      // The group was empty. Other members are probably about to join too, and a short wait for them saves a separate rebalance for each.
      const delayMs = this.context.config.classic.initialRebalanceDelayMs;
      const leftMs = Math.max(group.rebalanceTimeoutMs - delayMs, 0);
      this.scheduleInitialJoin(groupId, delayMs, leftMs);
    }
    group.transitionTo("PreparingRebalance", nowMs);
    this.logger.info({ group: groupId, generation: group.generationId, reason }, "the group starts to rebalance");
    if (isFirst) return nothing;
    if (group.haveAllJoined) return this.completeJoin(group, nowMs);
    this.scheduleJoin(group);
    return nothing;
  }

  private scheduleJoin(group: ClassicGroup): void {
    const { groupId } = group;
    this.context.timers.set(timerKeys.classicJoin(groupId), group.rebalanceTimeoutMs, {
      kind: "classic-join",
      groupId,
    });
  }

  private scheduleInitialJoin(groupId: string, delayMs: number, leftMs: number): void {
    const timer = { kind: "classic-initial-join", groupId, delayMs, leftMs } as const;
    this.context.timers.set(timerKeys.classicJoin(groupId), delayMs, timer);
  }

  onInitialJoinTimeout(groupId: string, delayMs: number, leftMs: number, nowMs: number): ClassicStep {
    const group = this.group(groupId);
    if (group === null) return nothing;
    if (group.newMemberAdded && leftMs > 0) {
      group.newMemberAdded = false;
      const nextDelayMs = Math.min(this.context.config.classic.initialRebalanceDelayMs, leftMs);
      this.scheduleInitialJoin(groupId, nextDelayMs, Math.max(leftMs - delayMs, 0));
      return nothing;
    }
    return this.completeJoin(group, nowMs);
  }

  onJoinTimeout(groupId: string, nowMs: number): ClassicStep {
    const group = this.group(groupId);
    return group === null ? nothing : this.completeJoin(group, nowMs);
  }

  completeJoinIfAllJoined(group: ClassicGroup, nowMs: number): ClassicStep {
    // The first rebalance always waits for its initial delay, even if all known members have joined.
    const isReady = group.state === "PreparingRebalance" && group.previousState !== "Empty" && group.haveAllJoined;
    return isReady ? this.completeJoin(group, nowMs) : nothing;
  }

  private completeJoin(group: ClassicGroup, nowMs: number): ClassicStep {
    this.context.timers.cancel(timerKeys.classicJoin(group.groupId));
    if (group.state !== "PreparingRebalance") return nothing;
    for (const member of [...group.members.values()]) {
      // Members that have not joined again in time are removed, except static members, which may stay until their session ends.
      if (member.awaitingJoin !== null || member.groupInstanceId !== null) continue;
      this.endSession(group, member.memberId);
      group.remove(member.memberId);
    }
    if (!group.electJoinedLeader() && group.members.size > 0) {
      // No member has joined again, so none can lead. The group waits until a member joins or the sessions of the remaining static members have ended.
      this.scheduleJoin(group);
      return nothing;
    }
    group.beginGeneration(nowMs);
    if (group.members.size === 0) return this.recordEmpty(group);
    for (const member of group.members.values()) {
      this.restartSession(group, member);
      member.isNew = false;
      group.pendingSync.add(member.memberId);
    }
    this.scheduleSync(group);
    for (const member of group.members.values()) group.answerJoin(member, joined(group, member));
    return nothing;
  }

  private recordEmpty(group: ClassicGroup): ClassicStep {
    const { groupId, generationId } = group;
    return {
      records: [groupMetadataRecord(group, new Map())],
      answer: undefined,
      isApplied: true,
      settled: (errorCode) => {
        if (errorCode === null) return;
        rareBranch("schedules", "the record of an empty group cannot be written");
        // The record of the empty group could not be written. In memory the group stays empty. The log still has the previous generation, but the members of
        // that generation will not come back.
        this.logger.warn(
          { group: groupId, generation: generationId, errorCode },
          "the new state of the empty group could not be written",
        );
      },
    };
  }

  // --- syncing ---------------------------------------------------------------------------------

  private scheduleSync(group: ClassicGroup): void {
    const { groupId, generationId } = group;
    const timer = { kind: "classic-sync", groupId, generationId } as const;
    this.context.timers.set(timerKeys.classicSync(groupId), group.rebalanceTimeoutMs, timer);
  }

  private endSyncPhase(group: ClassicGroup): void {
    group.pendingSync.clear();
    this.context.timers.cancel(timerKeys.classicSync(group.groupId));
  }

  onSynced(group: ClassicGroup, memberId: string): void {
    group.pendingSync.delete(memberId);
    if (group.pendingSync.size === 0) this.context.timers.cancel(timerKeys.classicSync(group.groupId));
  }

  onSyncTimeout(groupId: string, generationId: number, nowMs: number): ClassicStep {
    const group = this.group(groupId);
    if (group === null || group.generationId !== generationId) return nothing;
    if (group.state !== "CompletingRebalance" && group.state !== "Stable") return nothing;
    if (group.pendingSync.size === 0) return nothing;
    const silent = [...group.pendingSync];
    for (const memberId of silent) {
      const member = group.members.get(memberId);
      if (member !== undefined) this.dropMember(group, member);
    }
    return this.prepare(group, `${silent.length} members did not request their assignment`, nowMs);
  }

  /** Called when the assignment from the group's leader is in the log: answers the members that wait for it. */
  applyAssignments(group: ClassicGroup, assignments: ReadonlyMap<string, Buffer>, nowMs: number): void {
    for (const member of group.members.values()) member.assignment = assignments.get(member.memberId) ?? noAssignment;
    this.answerSyncs(group, ErrorCode.NONE);
    group.transitionTo("Stable", nowMs);
  }

  failSyncs(group: ClassicGroup, errorCode: number): void {
    for (const member of group.members.values()) member.assignment = noAssignment;
    this.answerSyncs(group, errorCode);
  }

  private answerSyncs(group: ClassicGroup, errorCode: number): void {
    for (const member of group.members.values()) {
      // A member does not time out while it waits for a response: if its session timer ends during the wait, that has no effect. So the timer is started again
      // when the response is sent.
      if (group.answerSync(member, errorCode)) this.restartSession(group, member);
    }
  }

  // --- loading ---------------------------------------------------------------------------------

  onLoaded(group: ClassicGroup, nowMs: number): GroupRecord[] {
    for (const member of group.members.values()) this.restartSession(group, member);
    if (group.members.size <= this.context.config.classic.memberCountMax) return [];
    return [...this.prepare(group, "the group has more members than group.max.size allows", nowMs).records];
  }

  /** Called when this broker is no longer the group's coordinator. Tells waiting members to find the new one. */
  onUnloaded(group: ClassicGroup): void {
    group.transitionTo("Dead", 0);
    for (const member of group.members.values()) {
      group.answerJoin(member, joinError(member.memberId, ErrorCode.NOT_COORDINATOR));
      member.assignment = noAssignment;
      group.answerSync(member, ErrorCode.NOT_COORDINATOR);
    }
  }
}

/** The response to a JoinGroup that has succeeded: the group's current generation and, for the leader, the list of all members. */
export function joined(group: ClassicGroup, member: ClassicMember): JoinGroupResponseInit {
  const { memberId } = member;
  return {
    errorCode: ErrorCode.NONE,
    memberId,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? "",
    skipAssignment: false,
    members: group.isLeader(memberId) ? memberList(group) : [],
  };
}

export function memberList(group: ClassicGroup): JoinGroupResponseInit["members"] {
  return [...group.members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: member.metadataOf(group.protocolName) ?? noAssignment,
  }));
}
