// What ConsumerGroupDescribe, ShareGroupDescribe and StreamsGroupDescribe share: the checks of permissions, and their
// order. A client sees a group only if it may describe the group and all topics that the response would name.
import type { GroupShard } from "@blumfeld/core/coordinator";
import { ErrorCode } from "@blumfeld/core/protocol";
import { AclOperation, authorizedOperations, type RequestOrigin, ResourceType } from "../base/security-interfaces.ts";
import { operationsOmitted } from "./60-describe-cluster.ts";
import { type GroupHandlerParts, mayOnGroup } from "./group-rules.ts";

interface GroupKind<Group> {
  readonly apiName: string;
  /** The error message for a client that may not describe one of the group's topics. */
  readonly topicsHidden: string;
  isEnabled(): boolean;
  describe(shard: GroupShard, groupId: string, request: DescribeRequest): Group;
  failed(groupId: string, errorCode: number, message: string | null): Group;
  topicsOf(group: Group): readonly string[];
}

interface DescribeRequest {
  readonly groupIds: readonly string[];
  readonly includeAuthorizedOperations: boolean;
  readonly includeTopologyDescription?: boolean;
}

export function describeGroupsOfKind<Group extends { readonly groupId: string; readonly errorCode: number }>(
  parts: GroupHandlerParts,
  { apiName, describe, failed, isEnabled, topicsHidden, topicsOf }: GroupKind<Group>,
) {
  const { groups } = parts.coordinators;
  return async (request: DescribeRequest, context: RequestOrigin) => {
    const described = await groups.each<Group>(request.groupIds, (groupId, done) => {
      if (!isEnabled()) return done(failed(groupId, ErrorCode.UNSUPPORTED_VERSION, null));
      if (!mayOnGroup(parts, context, AclOperation.Describe, groupId))
        return done(failed(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null));
      if (groupId === "") return done(failed(groupId, ErrorCode.INVALID_GROUP_ID, null));
      groups.read(
        groupId,
        apiName,
        (shard) => describe(shard, groupId, request),
        ({ errorCode, answer }) => done(answer ?? failed(groupId, errorCode, null)),
      );
    });
    const mayDescribe = (topic: string): boolean =>
      parts.authorizer.authorize(context, AclOperation.Describe, ResourceType.Topic, topic);
    return {
      throttleTimeMs: 0,
      groups: described.map((group) => {
        if (group.errorCode !== ErrorCode.NONE) return group;
        if (![...new Set(topicsOf(group))].every(mayDescribe))
          return failed(group.groupId, ErrorCode.TOPIC_AUTHORIZATION_FAILED, topicsHidden);
        const operations = request.includeAuthorizedOperations
          ? authorizedOperations(parts.authorizer, context, ResourceType.Group, group.groupId)
          : operationsOmitted;
        return { ...group, authorizedOperations: operations };
      }),
    };
  };
}
