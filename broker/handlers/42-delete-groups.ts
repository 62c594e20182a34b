// DeleteGroups v0–3: deletes empty groups of any type with their offsets, and the share state of share groups. v3: error messages.
import { type ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import { AclOperation } from "../base/security-interfaces.ts";
import type { ShareGroupStates } from "../share/share-group-states.ts";
import { type GroupHandlerParts, mayOnGroup } from "./group-rules.ts";

type Parts = GroupHandlerParts & { readonly shareStates: ShareGroupStates };

export function createDeleteGroupsHandler(parts: Parts): Handler<typeof ApiKey.DeleteGroups> {
  const { groups } = parts.coordinators;
  return async (request, context) => {
    const groupIds = [...new Set(request.groupsNames)];
    const errorCodes = await groups.each<number>(groupIds, (groupId, done) => {
      if (!mayOnGroup(parts, context, AclOperation.Delete, groupId)) return done(ErrorCode.GROUP_AUTHORIZATION_FAILED);
      const deleteGroup = (): void =>
        groups.write(
          groupId,
          "DeleteGroups",
          (shard) => shard.administration.deleteGroup(groupId),
          ({ errorCode, answer }) => done(answer ?? errorCode),
        );
      deleteShareState(parts, groupId).then(
        (errorCode) => (errorCode === ErrorCode.NONE ? deleteGroup() : done(errorCode)),
        () => done(ErrorCode.UNKNOWN_SERVER_ERROR),
      );
    });
    return {
      throttleTimeMs: 0,
      results: groupIds.map((groupId, index) => {
        const errorCode = errorCodes[index]!;
        return { groupId, errorCode, errorMessage: errorCode === ErrorCode.NONE ? null : errorOf(errorCode).message };
      }),
    };
  };
}

/** Deletes the share state before the group itself, so that no state is left without a group. */
async function deleteShareState({ shareStates }: Parts, groupId: string): Promise<number> {
  const { errorCode, group } = await shareStates.known(groupId);
  if (group === null) return errorCode;
  return group.isEmpty ? shareStates.delete(groupId, group.all) : ErrorCode.NON_EMPTY_GROUP;
}
