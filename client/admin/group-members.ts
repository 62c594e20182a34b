// Removes members from a group: static members that do not come back, or all members, so that the group's offsets can be set.
import { ApiKey } from "@blumfeld/core/protocol";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, orOlder, throwCode } from "./calls.ts";
import { describeGroups } from "./groups.ts";

/** A member to remove, and whether it was removed. */
export interface RemovedMember extends ItemResult {
  /** The member's id; "" if the member was named by its instance id. */
  readonly memberId: string;
  readonly instanceId: string | null;
}

/**
 * Removes the static members with these instance ids, and the members with `options.memberIds`; null: all current
 * members.
 */
export async function removeMembers(
  calls: AdminCalls,
  groupId: string,
  instanceIds: readonly string[] | null,
  options: CallOptions & { readonly reason?: string; readonly memberIds?: readonly string[] },
): Promise<RemovedMember[]> {
  const named = instanceIds?.map((groupInstanceId) => ({ memberId: "", groupInstanceId }));
  const dynamic = (options.memberIds ?? []).map((memberId) => ({ memberId, groupInstanceId: null }));
  const members = named === undefined ? await allMembers(calls, groupId, options) : [...named, ...dynamic];
  if (members.length === 0) return [];
  const reason = options.reason ?? "removed by an operator";
  const remove = async (leaving: typeof members): Promise<RemovedMember[]> => {
    const body = { groupId, members: leaving.map((member) => ({ ...member, reason })) };
    const answer = await calls.coordinator("group", groupId, ApiKey.LeaveGroup, body, options, (all) =>
      throwCode(all.errorCode, `group ${groupId}`),
    );
    return answer.members.map(({ errorCode, groupInstanceId, memberId }) => ({
      memberId,
      instanceId: groupInstanceId,
      error: itemError(errorCode, `member ${groupInstanceId ?? memberId} of group ${groupId}`),
    }));
  };
  // Brokers before Kafka 2.4 can remove only one member per request.
  return orOlder(
    () => remove(members),
    async () => (await Promise.all(members.map((member) => remove([member])))).flat(),
  );
}

async function allMembers(
  calls: AdminCalls,
  groupId: string,
  options: CallOptions,
): Promise<{ readonly memberId: string; readonly groupInstanceId: string | null }[]> {
  const [group] = await describeGroups(calls, [groupId], options);
  if (group!.error !== null) throw group!.error;
  return group!.members.map(({ instanceId, memberId }) =>
    instanceId === null ? { memberId, groupInstanceId: null } : { memberId: "", groupInstanceId: instanceId },
  );
}
