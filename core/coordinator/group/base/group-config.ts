// The settings of groups, with types and units. Read them at each use: most of them can change while the node runs.

import type { StreamsConfig } from "./streams-config.ts";

export interface ClassicGroupConfig {
  readonly sessionTimeoutMsMin: number;
  readonly sessionTimeoutMsMax: number;
  readonly initialRebalanceDelayMs: number;
  readonly memberCountMax: number;
}

export type ConsumerMigrationPolicy = "disabled" | "upgrade" | "downgrade" | "bidirectional";

export interface ConsumerGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
}

export interface ShareGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
}

export interface GroupConfig {
  readonly offsetMetadataLengthMax: number;
  readonly offsetsRetentionMs: number;
  readonly offsetsRetentionCheckIntervalMs: number;
  readonly classic: ClassicGroupConfig;
  readonly consumerMemberCountMax: number;
  /** The names of the assignors that run in the coordinator. The first is the default. */
  readonly consumerAssignors: readonly string[];
  readonly consumerMigrationPolicy: ConsumerMigrationPolicy;
  /** Whether groups can use the consumer protocol (KIP-848). Both `group.coordinator.rebalance.protocols` and the feature group.version must allow it. */
  readonly isConsumerProtocolEnabled: boolean;
  /** The settings of one consumer group, within the broker's limits. */
  consumerGroup(groupId: string): ConsumerGroupConfig;
  readonly streams: StreamsConfig;
  readonly shareMemberCountMax: number;
  /** Whether the feature share.version is enabled. */
  readonly isShareProtocolEnabled: boolean;
  /** The settings of one share group, within the broker's limits. */
  shareGroup(groupId: string): ShareGroupConfig;
}

/**
 * How long a new member may wait for the response to its first JoinGroup. Before it gets this response, it does not know its member id and cannot send
 * heartbeats. Kafka's fixed value.
 */
export const newMemberJoinTimeoutMs = 5 * 60 * 1000;
/**
 * The maximum number of members of one group that have got a member id from the coordinator and have not joined with it yet. Each is forgotten after its
 * session timeout.
 */
export const pendingMemberCountMax = 10_000;
