// ConsumerGroupDescribe v0–1 (KIP-848): the state and the members of consumer groups. v1: whether a member uses the classic or the consumer protocol.
import { failedConsumerGroup } from "@blumfeld/core/coordinator";
import type { ApiKey } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import { describeGroupsOfKind } from "./describe-groups-of-kind.ts";
import type { GroupHandlerParts } from "./group-rules.ts";

export function createConsumerGroupDescribeHandler(
  parts: GroupHandlerParts,
): Handler<typeof ApiKey.ConsumerGroupDescribe> {
  return describeGroupsOfKind(parts, {
    apiName: "ConsumerGroupDescribe",
    topicsHidden: "The group has described topic(s) that the client is not authorized to describe.",
    isEnabled: () => parts.coordinators.groups.config.isConsumerProtocolEnabled,
    describe: (shard, groupId) => shard.administration.describeConsumer(groupId),
    failed: failedConsumerGroup,
    topicsOf: ({ members }) =>
      members
        .flatMap(({ assignment, targetAssignment }) => [
          ...assignment.topicPartitions,
          ...targetAssignment.topicPartitions,
        ])
        .map(({ topicName }) => topicName),
  });
}
