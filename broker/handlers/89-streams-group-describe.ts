// StreamsGroupDescribe v0–1 (KIP-1071): the state of streams groups, with their topology, members and tasks.
import { failedStreamsGroup } from "@blumfeld/core/coordinator";
import type { ApiKey } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import { describeGroupsOfKind } from "./describe-groups-of-kind.ts";
import type { GroupHandlerParts } from "./group-rules.ts";

export function createStreamsGroupDescribeHandler(
  parts: GroupHandlerParts,
): Handler<typeof ApiKey.StreamsGroupDescribe> {
  return describeGroupsOfKind(parts, {
    apiName: "StreamsGroupDescribe",
    topicsHidden: "The described group uses topics that the client is not authorized to describe.",
    isEnabled: () => parts.coordinators.groups.config.streams.isEnabled,
    describe: (shard, groupId, request) =>
      shard.administration.describeStreams(groupId, request.includeTopologyDescription),
    failed: failedStreamsGroup,
    topicsOf: ({ topology }) =>
      (topology?.subtopologies ?? []).flatMap((each) => [
        ...each.sourceTopics,
        ...each.repartitionSinkTopics,
        ...[...each.repartitionSourceTopics, ...each.stateChangelogTopics].map(({ name }) => name),
      ]),
  });
}
