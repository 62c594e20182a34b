// The group coordinator: offsets, and classic, consumer, share and streams groups.

export * from "./base/group.ts";
export * from "./base/group-config.ts";
export * from "./base/group-context.ts";
export * from "./base/group-timers.ts";
export * from "./base/group-topics.ts";
export { ClassicGroup } from "./classic/classic-group.ts";
export type { JoinAnswer, SyncAnswer } from "./classic/classic-member.ts";
export { memberErrorOfAppend } from "./classic/classic-rebalance.ts";
export * from "./classic/group-records.ts";
export { type DescribedConsumerGroup, failedConsumerGroup } from "./consumer/consumer-describe.ts";
export type { ConsumerJoin } from "./consumer/consumer-enrolment.ts";
export { ConsumerGroup } from "./consumer/consumer-group.ts";
export { consumerAssignors } from "./consumer/consumer-target.ts";
export * from "./group-administration.ts";
export * from "./group-shard.ts";
export * from "./offsets/group-offsets.ts";
export * from "./offsets/offset-store.ts";
export { joinedTopics } from "./share/share-groups.ts";
