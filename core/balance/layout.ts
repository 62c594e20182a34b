// The planner's working copy of a cluster: where each replica is, and what that adds up to on each broker and volume.
import { assert } from "../base/index.ts";
import type {
  BrokerFigures,
  BrokerState,
  ClusterState,
  DirectoryState,
  PartitionState,
  PlanOptions,
  Rule,
} from "./cluster-state.ts";

/** The positions in `PlacedPartition.amounts` and `Broker.sums`. The last two count only for a partition's leader. */
export const amount = { load: 0, size: 1, count: 2, leaderLoad: 3, leaderCount: 4 } as const;

/** See `Layout.distance`. */
export const distanceMax = 3;

export interface Volume {
  readonly totalBytes: number;
  usedBytes: number;
}

export interface Directory {
  readonly state: DirectoryState;
  readonly volume: Volume;
  /** Whether the directory may get new replicas. */
  readonly isOpen: boolean;
}

export interface Broker {
  readonly nodeId: number;
  /** Null: the broker is not registered. */
  readonly state: BrokerState | null;
  /** Racks and hosts are numbered, because the planner compares them often. */
  readonly rack: number;
  readonly host: number;
  readonly directories: readonly Directory[];
  readonly hosted: Set<PlacedPartition>;
  /** The totals of the partitions' amounts. `amount` names the positions. */
  readonly sums: Float64Array;
  /** Whether all of its replicas are to go elsewhere. */
  isLeaving: boolean;
}

export interface Cause {
  readonly rule: Rule;
  readonly reason: string;
}

/** A partition, and where the plan puts its replicas. */
export interface PlacedPartition {
  readonly state: PartitionState;
  /** The partition's position in the cluster's state. It breaks ties, so that plans are reproducible. */
  readonly index: number;
  readonly amounts: readonly number[];
  /** The brokers of the replicas, the preferred leader first. A parameter named `at` is a position in this list. */
  readonly brokers: Broker[];
  /** The directory of each replica. Null if it is unknown. */
  readonly directories: (Directory | null)[];
  /** Why the partition was first changed. */
  cause: Cause | null;
}

/** Brokers report their free space at different moments, so that of one volume may differ by this part of its size. */
const volumeTolerance = 0.001;

export class Layout {
  readonly options: PlanOptions;
  readonly brokers: readonly Broker[];
  /** The brokers that may get new replicas. */
  readonly eligibleBrokers: readonly Broker[];
  readonly partitions: readonly PlacedPartition[];
  private readonly byId = new Map<number, Broker>();
  private readonly numbers = new Map<string | null, number>();
  private readonly volumes = new Map<string, Volume[]>();
  /** During `tentatively`: the steps that take back the changes so far. */
  private undo: (() => void)[] | null = null;

  /**
   * Builds the copy from the cluster's state. A broker is eligible for new replicas if one of its directories takes
   * them.
   */
  constructor({ brokers, partitions }: ClusterState, options: PlanOptions) {
    this.options = options;
    this.brokers = brokers.toSorted((a, b) => a.nodeId - b.nodeId).map((one) => this.addBroker(one.nodeId, one));
    this.eligibleBrokers = this.brokers.filter(({ directories }) => directories.some(({ isOpen }) => isOpen));
    this.partitions = partitions.map((state, index) => this.addPartition(state, index));
  }

  /**
   * Scores how well `broker`, as the place of the replica at `at`, is separated from the partition's other replicas: 2
   * points for a rack of its own, and 1 for a host of its own. Replicas on brokers that are being emptied do not count.
   */
  distance({ brokers }: PlacedPartition, at: number, broker: Broker): number {
    let rack = 2;
    let host = 1;
    for (let index = 0; index < brokers.length; index++) {
      const other = brokers[index]!;
      if (index === at || other.isLeaving) continue;
      if (other.rack === broker.rack) rack = 0;
      if (other.host === broker.host) host = 0;
    }
    return rack + host;
  }

  /**
   * Chooses a log directory on `broker` for the replica at position `at` of the partition: the emptiest one that
   * accepts new replicas and whose volume stays within `percentMax` full. Null if there is none.
   */
  directoryFor(partition: PlacedPartition, at: number, broker: Broker, percentMax: number): Directory | null {
    const present = partition.directories[at];
    let best: Directory | null = null;
    for (const directory of broker.directories) {
      const { isOpen, volume } = directory;
      // A move within a volume needs its space only until the old copy is deleted.
      const limit = volume === present?.volume ? 100 : percentMax;
      if (!isOpen || directory === present || percentUsed(volume, partition.state.sizeBytes) > limit) continue;
      if (best === null || percentUsed(volume) < percentUsed(best.volume)) best = directory;
    }
    return best;
  }

  /**
   * Moves the replica at position `at` to this broker and directory, and updates the totals of both brokers and
   * volumes. This changes only the plan. `cause` is the reason that operators see, and is null when a change is undone.
   */
  move(partition: PlacedPartition, at: number, broker: Broker, directory: Directory | null, cause: Cause | null): void {
    const oldBroker = partition.brokers[at];
    const oldDirectory = partition.directories[at];
    assert(oldBroker !== undefined && oldDirectory !== undefined, "the replica that moves exists");
    assert(broker === oldBroker || !broker.hosted.has(partition), "a broker has at most one replica of a partition");
    this.recordChange(partition, cause, () => this.move(partition, at, oldBroker, oldDirectory, null));
    this.addToTotals(partition, -1);
    oldBroker.hosted.delete(partition);
    broker.hosted.add(partition);
    if (oldDirectory !== null) oldDirectory.volume.usedBytes -= partition.state.sizeBytes;
    if (directory !== null) directory.volume.usedBytes += partition.state.sizeBytes;
    partition.brokers[at] = broker;
    partition.directories[at] = directory;
    this.addToTotals(partition, 1);
  }

  /**
   * Makes the replica at position `at` the preferred leader in the plan, by swapping it with the first. The partition
   * is subtracted from its brokers' totals and added again, so that the leader's traffic counts for the new one.
   * `cause` is the reason that operators see, if there is one.
   */
  lead(partition: PlacedPartition, at: number, cause: Cause | null): void {
    this.recordChange(partition, cause, () => this.lead(partition, at, null));
    this.addToTotals(partition, -1);
    for (const list of [partition.brokers, partition.directories] as unknown[][]) {
      const formerFirst = list[0];
      list[0] = list[at];
      list[at] = formerFirst;
    }
    this.addToTotals(partition, 1);
  }

  /** Keeps the changes that `attempt` makes if it returns true, and takes them back otherwise. */
  tentatively(attempt: () => boolean): boolean {
    assert(this.undo === null, "attempts are not nested");
    const undo: (() => void)[] = [];
    this.undo = undo;
    const isKept = attempt();
    this.undo = null;
    if (!isKept) for (const step of undo.toReversed()) step();
    return isKept;
  }

  /** Each broker's totals with the replicas where they are now. A plan reports them from before and after its moves. */
  figures(): BrokerFigures[] {
    return this.brokers.map(({ nodeId, sums }) => ({
      nodeId,
      sizeBytes: sums[amount.size]!,
      bytesInPerSecond: sums[amount.load]!,
      replicaCount: sums[amount.count]!,
      leaderCount: sums[amount.leaderCount]!,
    }));
  }

  /** Notes the first cause of a partition's change and, during `tentatively`, how to take the change back. */
  private recordChange(partition: PlacedPartition, cause: Cause | null, revert: () => void): void {
    const earlier = partition.cause;
    partition.cause ??= cause;
    this.undo?.push(() => {
      revert();
      partition.cause = earlier;
    });
  }

  /**
   * Adds a partition's amounts (bytes in, size and so on) to the totals of its brokers, or subtracts them. The amounts
   * from the index `amount.leaderLoad` on describe leadership, so only the first broker, the preferred leader, gets
   * them.
   */
  private addToTotals({ amounts, brokers }: PlacedPartition, sign: 1 | -1): void {
    for (let at = 0; at < brokers.length; at++) {
      const { sums } = brokers[at]!;
      const end = at === 0 ? amounts.length : amount.leaderLoad;
      for (let index = 0; index < end; index++) sums[index]! += sign * amounts[index]!;
    }
  }

  /**
   * Enters a partition where it is now, and adds its amounts to its brokers' totals. The amounts are bytes in, size,
   * replica count, the leader's client traffic, and leader count. A replica on a broker that is not registered gets a
   * placeholder broker without a state.
   */
  private addPartition(state: PartitionState, index: number): PlacedPartition {
    const brokers = state.replicas.map((id) => this.byId.get(id) ?? this.addBroker(id, null));
    const directories = brokers.map(
      (broker, at) => broker.directories.find((one) => one.state.path === state.paths[at]) ?? null,
    );
    // The rates are rounded, because sums of integers stay exact however often moves add and subtract them.
    const written = Math.round(state.bytesInPerSecond);
    const amounts = [written, state.sizeBytes, 1, written + Math.round(state.bytesOutPerSecond), 1];
    const partition = { state, index, amounts, brokers, directories, cause: null };
    for (const { hosted } of brokers) hosted.add(partition);
    this.addToTotals(partition, 1);
    return partition;
  }

  /**
   * Enters a broker that has no replicas yet. A null `state` stands for one that is not registered although a partition
   * names it. Such a broker is leaving, as a draining one is: all its replicas have to move. A directory is open if it
   * may get new replicas.
   */
  private addBroker(nodeId: number, state: BrokerState | null): Broker {
    const isLeaving = state === null || state.isDraining;
    const directories = state?.directories.map((one) => ({
      state: one,
      volume: this.volumeOf(state.host, one),
      isOpen: state.fencedMs === null && !isLeaving && !one.isCordoned && !one.isDraining,
    }));
    const broker = {
      nodeId,
      state,
      rack: this.numberOf(state?.rack ?? null),
      host: this.numberOf(state?.host ?? null),
      directories: directories ?? [],
      hosted: new Set<PlacedPartition>(),
      sums: new Float64Array(amount.leaderCount + 1),
      isLeaving,
    };
    this.byId.set(nodeId, broker);
    return broker;
  }

  /** Gives the name of a rack or a host a number, which is the same at each call. */
  private numberOf(name: string | null): number {
    if (!this.numbers.has(name)) this.numbers.set(name, this.numbers.size);
    return this.numbers.get(name)!;
  }

  /**
   * Finds the disk volume of a log directory, so that directories on one disk share their free space in the plan.
   * Kafka's protocol does not name volumes, so directories of one host with the same size and about the same free space
   * count as one. A directory of unknown size gets a volume that is never full.
   */
  private volumeOf(host: string, { totalBytes, usableBytes }: DirectoryState): Volume {
    if (!totalBytes || usableBytes === null) return { totalBytes: Number.MAX_SAFE_INTEGER, usedBytes: 0 };
    const key = `${host} ${totalBytes}`;
    const sameSized = this.volumes.get(key) ?? [];
    const volume = { totalBytes, usedBytes: totalBytes - usableBytes };
    const sameVolume = sameSized.find(
      ({ usedBytes }) => Math.abs(usedBytes - volume.usedBytes) <= totalBytes * volumeTolerance,
    );
    if (sameVolume === undefined) this.volumes.set(key, [...sameSized, volume]);
    return sameVolume ?? volume;
  }
}

export const percentUsed = ({ totalBytes, usedBytes }: Volume, moreBytes = 0): number =>
  (100 * (usedBytes + moreBytes)) / totalBytes;

export const isDemoted = ({ state }: Broker): boolean => state?.isDemoted === true;

/**
 * Returns the id of a broker whose replica is out of sync and is not moved away by the plan, or undefined if there is
 * none. If the partition has no leader, its first replica counts as out of sync.
 */
export function outOfSyncReplicaOf({ brokers, state: { isr, leader, replicas } }: PlacedPartition): number | undefined {
  if (leader < 0) return replicas[0];
  return replicas.find((id) => !isr.includes(id) && brokers.some(({ nodeId }) => nodeId === id));
}
