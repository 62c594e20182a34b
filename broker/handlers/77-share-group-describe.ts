// ShareGroupDescribe v1 (KIP-932): the state of share groups, with their members and assignments.
import { failedShareGroup } from "@blumfeld/core/coordinator";
import type { ApiKey } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import { describeGroupsOfKind } from "./describe-groups-of-kind.ts";
import type { GroupHandlerParts } from "./group-rules.ts";

export function createShareGroupDescribeHandler(parts: GroupHandlerParts): Handler<typeof ApiKey.ShareGroupDescribe> {
  return describeGroupsOfKind(parts, {
    apiName: "ShareGroupDescribe",
    topicsHidden: "The group has described topic(s) that the client is not authorized to describe.",
    isEnabled: () => parts.coordinators.groups.config.isShareProtocolEnabled,
    describe: (shard, groupId) => shard.administration.describeShare(groupId),
    failed: failedShareGroup,
    topicsOf: ({ members }) =>
      members.flatMap(({ assignment }) => assignment.topicPartitions.map(({ topicName }) => topicName)),
  });
}
