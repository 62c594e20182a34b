// The settings that tests give a group coordinator. A real node gets its own from apps/server.
import type { GroupConfig } from "../base/group-config.ts";
import type { StreamsConfig } from "../base/streams-config.ts";

const streamsConfigDefaults: StreamsConfig = {
  isEnabled: true,
  memberCountMax: 0x7fff_ffff,
  group: () => ({
    sessionTimeoutMs: 45_000,
    heartbeatIntervalMs: 5000,
    assignmentIntervalMs: 1000,
    initialRebalanceDelayMs: 3000,
    rackTags: [],
    standbyReplicaCount: 0,
  }),
};

export const groupConfigDefaults: GroupConfig = {
  offsetMetadataLengthMax: 4096,
  offsetsRetentionMs: 7 * 24 * 60 * 60 * 1000,
  offsetsRetentionCheckIntervalMs: 600_000,
  classic: {
    sessionTimeoutMsMin: 6000,
    sessionTimeoutMsMax: 1_800_000,
    initialRebalanceDelayMs: 3000,
    memberCountMax: 0x7fff_ffff,
  },
  consumerMemberCountMax: 0x7fff_ffff,
  consumerAssignors: ["uniform", "range"],
  consumerMigrationPolicy: "bidirectional",
  isConsumerProtocolEnabled: true,
  consumerGroup: () => ({ sessionTimeoutMs: 45_000, heartbeatIntervalMs: 5000, assignmentIntervalMs: 1000 }),
  streams: streamsConfigDefaults,
  shareMemberCountMax: 200,
  isShareProtocolEnabled: true,
  shareGroup: () => ({ sessionTimeoutMs: 45_000, heartbeatIntervalMs: 5000, assignmentIntervalMs: 1000 }),
};
