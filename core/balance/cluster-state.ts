// What the planner is told about a cluster, and what it returns.

export interface ClusterState {
  /** Every registered broker. A replica on any other is lost. */
  readonly brokers: readonly BrokerState[];
  readonly partitions: readonly PartitionState[];
}

export interface BrokerState {
  readonly nodeId: number;
  readonly rack: string | null;
  readonly host: string;
  /** How long the broker has been fenced; null if it is active. */
  readonly fencedMs: number | null;
  /** Whether an operator wants the broker to be empty. */
  readonly isDraining: boolean;
  /** Whether an operator wants other brokers to lead. It keeps its replicas, and becomes no preferred leader. */
  readonly isDemoted: boolean;
  /** How much the broker should carry, where an ordinary one carries 1. */
  readonly share: number;
  /** The log directories that work. Empty if the broker has not responded. */
  readonly directories: readonly DirectoryState[];
}

export interface DirectoryState {
  readonly path: string;
  /** The size of the directory's volume, and its free part; null if the broker does not report them. */
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
  readonly isCordoned: boolean;
  readonly isDraining: boolean;
}

export interface PartitionName {
  readonly topic: string;
  readonly partition: number;
}

/**
 * Which rules may move a partition:
 *
 * - "free": all rules.
 * - "resting": only the safety rules, because the partition is in its cooldown after a move.
 * - "excluded": only the rules that replace lost replicas and drain brokers.
 * - "moving": none, because a move is in progress.
 */
export type Freedom = "free" | "resting" | "excluded" | "moving";

export interface PartitionState extends PartitionName {
  /** Broker ids, the preferred leader first. Of a partition that is moving: as they will be afterwards. */
  readonly replicas: readonly number[];
  /** The log directory of each replica, where it is known. */
  readonly paths: readonly (string | null)[];
  /** -1: none. */
  readonly leader: number;
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
  /** The bytes of one replica on its broker's disk. */
  readonly sizeBytes: number;
  readonly bytesInPerSecond: number;
  readonly bytesOutPerSecond: number;
  readonly freedom: Freedom;
  /** The racks in which the leader should be. Empty: any. */
  readonly leaderRacks: readonly string[];
  /** Brokers to which a move has failed lately. They are the last choice. */
  readonly avoided: readonly number[];
}

export interface PlanOptions {
  /** Whether to even out leaders, load, sizes and counts too, after the rules that keep data safe. */
  readonly evensOut: boolean;
  readonly brokerDownMs: number;
  readonly diskPercentMax: number;
  readonly imbalancePercent: number;
  /**
   * The result of the last plan that had nothing to even out. Nothing is evened out until a broker has clearly drifted
   * from it.
   */
  readonly settled?: Deviations | null;
}

/** By a broker's id: how far it is from its share in each measure, as a fraction of the mean. */
export type Deviations = ReadonlyMap<number, readonly number[]>;

/** The rules that keep data safe, the most urgent first. */
const safetyRules = ["replace", "spread", "drain", "disk"] as const;
export const rules = [...safetyRules, "load", "size", "count", "leaders"] as const;
export type Rule = (typeof rules)[number];

export interface Move extends PartitionName {
  readonly from: readonly number[];
  readonly replicas: readonly number[];
  /** Where replicas go on brokers that have several log directories. */
  readonly directories: readonly { readonly brokerId: number; readonly path: string }[];
  /** The bytes to copy. */
  readonly bytes: number;
  readonly rule: Rule;
  readonly reason: string;
}

/** Something that a rule asks for and that cannot be done. */
export interface Obstacle {
  readonly rule: Rule;
  readonly brokerId: number | null;
  readonly reason: string;
}

export interface BrokerFigures {
  readonly nodeId: number;
  readonly sizeBytes: number;
  /** What is written to the broker's replicas. */
  readonly bytesInPerSecond: number;
  readonly replicaCount: number;
  readonly leaderCount: number;
}

export interface Plan {
  /** At most one for each partition, the most urgent first. */
  readonly moves: readonly Move[];
  readonly obstacles: readonly Obstacle[];
  readonly before: readonly BrokerFigures[];
  readonly after: readonly BrokerFigures[];
  /** For the next plan's options. Null unless the cluster is as even as the planner can make it. */
  readonly settled: Deviations | null;
}

export const partitionName = ({ partition, topic }: PartitionName): string => `${topic}-${partition}`;

export const isSafetyRule = (rule: Rule): boolean => rules.indexOf(rule) < safetyRules.length;

export const isSameList = (one: readonly number[], other: readonly number[]): boolean =>
  one.length === other.length && one.every((id, at) => id === other[at]);

type Change = Pick<Move, "from" | "replicas">;
export const addedBy = ({ from, replicas }: Change): number[] => replicas.filter((id) => !from.includes(id));
export const removedBy = ({ from, replicas }: Change): number[] => from.filter((id) => !replicas.includes(id));

/** The brokers that write a new copy: those that are added, and those on which a replica changes its directory. */
export function targetsOf(move: Move): number[] {
  return [...new Set([...addedBy(move), ...move.directories.map(({ brokerId }) => brokerId)])];
}
