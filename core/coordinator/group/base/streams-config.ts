// The settings of streams groups, and the limits for their topologies.

export interface StreamsGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  /** How long a group waits for more members after its first member has joined, before it assigns tasks. */
  readonly initialRebalanceDelayMs: number;
  readonly standbyReplicaCount: number;
  /** The keys of the client tags over whose values the copies of a task are spread. */
  readonly rackTags: readonly string[];
}

export interface StreamsConfig {
  /** Whether streams groups are enabled. Both `group.coordinator.rebalance.protocols` and the feature streams.version must allow them. */
  readonly isEnabled: boolean;
  readonly memberCountMax: number;
  /** Whether members are asked to describe their topology (KIP-1331). */
  readonly keepsDescriptions?: boolean;
  /** The settings of one streams group, within the broker's limits. */
  group(groupId: string): StreamsGroupConfig;
}

/** The maximum number of subtopologies in one application. */
export const subtopologyCountMax = 1000;
/** The maximum number of topics in one topology. A topic counts each time it is named. */
export const topologyTopicCountMax = 10_000;
/** The maximum number of tasks of one group: subtopologies times partitions, without standby copies. */
export const streamsTaskCountMax = 100_000;
