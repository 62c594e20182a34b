// Finds the member that a heartbeat is from, and checks its epoch. A static member has an instance id, which outlives its
// member id: after it has left with the epoch -2, the next member that joins with this instance id gets its tasks.
import { ErrorCode, type StreamsGroupHeartbeatRequest } from "../../../protocol/index.ts";
import type { GroupRecord } from "../base/group.ts";
import { Refused, refused } from "../consumer/refused.ts";
import type { StreamsGroup } from "./streams-group.ts";
import { joinEpoch, newStreamsMember, type StreamsMember, staticLeaveEpoch } from "./streams-member.ts";
import {
  streamsCurrentAssignmentRecord,
  streamsMemberRecord,
  streamsMemberTombstones,
  streamsTargetRecord,
} from "./streams-records.ts";
import { type OwnedTasks, ownsOnly } from "./tasks.ts";

type Sender = Pick<StreamsGroupHeartbeatRequest, "instanceId" | "memberEpoch" | "memberId">;

export interface Identity {
  readonly member: StreamsMember;
  /** The member's id in the group's present state. It differs if a static member returns. Null for a new member. */
  readonly formerId: string | null;
}

function holderOf(group: StreamsGroup, { instanceId, memberId }: Sender): StreamsMember | undefined {
  const member = group.members.get(memberId);
  if (instanceId === null || member?.instanceId === instanceId) return member;
  for (const other of group.members.values()) if (other.instanceId === instanceId) return other;
  return undefined;
}

/** The member of a heartbeat that does not join. */
export function memberOf(group: StreamsGroup, sender: Sender): StreamsMember | Refused {
  const { instanceId, memberId } = sender;
  const holder = holderOf(group, sender);
  if (holder?.memberId === memberId) return holder;
  if (holder !== undefined) {
    const text = `Static member ${memberId} with instance id ${instanceId} was fenced by member ${holder.memberId}.`;
    return refused(ErrorCode.FENCED_INSTANCE_ID, text);
  }
  if (instanceId !== null) return refused(ErrorCode.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`);
  return refused(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${group.groupId}.`);
}

/** The member of a heartbeat that does not leave. If a static member returns, `records` get those that replace it. */
export function identify(
  group: StreamsGroup,
  sender: Sender,
  owned: OwnedTasks | null,
  records: GroupRecord[],
): Identity | Refused {
  if (sender.memberEpoch === joinEpoch) return joining(group, sender, records);
  const member = memberOf(group, sender);
  if (member instanceof Refused) return member;
  return epochProblem(member, sender.memberEpoch, owned) ?? { member, formerId: member.memberId };
}

function joining(group: StreamsGroup, sender: Sender, records: GroupRecord[]): Identity | Refused {
  const { instanceId, memberId } = sender;
  const holder = holderOf(group, sender) ?? group.members.get(memberId);
  if (holder === undefined) return { member: newStreamsMember(memberId), formerId: null };
  // Apache Kafka also refuses the holder itself, which ends an application whose first response was lost.
  if (holder.memberId === memberId) return { member: holder, formerId: memberId };
  if (holder.memberEpoch !== staticLeaveEpoch || group.members.has(memberId)) {
    const text = `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is owned by member ${holder.memberId}.`;
    return refused(ErrorCode.UNRELEASED_INSTANCE_ID, text);
  }
  const member = { ...holder, memberId, memberEpoch: joinEpoch, previousMemberEpoch: joinEpoch };
  records.push(
    ...streamsMemberTombstones(group.groupId, holder.memberId),
    streamsMemberRecord(group.groupId, member),
    streamsTargetRecord(group.groupId, memberId, group.targetOf(holder.memberId)),
    streamsCurrentAssignmentRecord(group.groupId, member),
  );
  return { member, formerId: holder.memberId };
}

/** A heartbeat has the member's current epoch, or the previous one if the last response was lost. */
function epochProblem(member: StreamsMember, memberEpoch: number, owned: OwnedTasks | null): Refused | null {
  const isLostAnswer =
    memberEpoch < member.memberEpoch &&
    memberEpoch === member.previousMemberEpoch &&
    owned !== null &&
    ownsOnly(owned, member.assigned);
  if (memberEpoch === member.memberEpoch || isLostAnswer) return null;
  const size = memberEpoch > member.memberEpoch ? "greater" : "smaller";
  const text = `The streams group member has a ${size} member epoch (${memberEpoch}) than the one known by the group coordinator (${member.memberEpoch}). The member must abandon all its partitions and rejoin.`;
  return refused(ErrorCode.FENCED_MEMBER_EPOCH, text);
}
