// The planner's working copy of a cluster: where each replica is, and what that adds up to on each broker and volume.
import { assert } from "../base/index.ts";
import type {
  BrokerFigures,
  BrokerPicture,
  ClusterPicture,
  DirectoryPicture,
  PartitionPicture,
  PlanOptions,
  Rule,
} from "./picture.ts";

/** The positions in `Placed.amounts` and `Broker.sums`. The last two count for a partition's leader alone. */
export const amount = { load: 0, size: 1, count: 2, leaderLoad: 3, leaderCount: 4 } as const;

/** See `Layout.distance`. */
export const distanceMax = 3;

export interface Volume {
  readonly totalBytes: number;
  usedBytes: number;
}

export interface Directory {
  readonly picture: DirectoryPicture;
  readonly volume: Volume;
  readonly isOpen: boolean;
}

export interface Broker {
  readonly nodeId: number;
  /** Null: the broker is not registered. */
  readonly picture: BrokerPicture | null;
  readonly rack: number;
  readonly host: number;
  readonly directories: readonly Directory[];
  readonly held: Set<Placed>;
  readonly sums: Float64Array;
  /** Whether all of its replicas are to go elsewhere. */
  isLeaving: boolean;
}

export interface Cause {
  readonly rule: Rule;
  readonly reason: string;
}

export interface Placed {
  readonly picture: PartitionPicture;
  readonly index: number;
  readonly amounts: readonly number[];
  readonly brokers: Broker[];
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
  readonly takers: readonly Broker[];
  readonly partitions: readonly Placed[];
  private readonly byId = new Map<number, Broker>();
  private readonly numbers = new Map<string | null, number>();
  private readonly volumes = new Map<string, Volume[]>();
  private undo: (() => void)[] | null = null;

  constructor({ brokers, partitions }: ClusterPicture, options: PlanOptions) {
    this.options = options;
    this.brokers = brokers.toSorted((a, b) => a.nodeId - b.nodeId).map((one) => this.addBroker(one.nodeId, one));
    this.takers = this.brokers.filter(({ directories }) => directories.some(({ isOpen }) => isOpen));
    this.partitions = partitions.map((picture, index) => this.addPartition(picture, index));
  }

  /** How far `broker` is from the replicas other than that at `at`: 2 for a rack of its own, and 1 for a host of its own. */
  distance({ brokers }: Placed, at: number, broker: Broker): number {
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

  /** The broker's emptiest directory that takes the replica at `at` and stays within `percentMax`; null if none does. */
  directoryFor(one: Placed, at: number, broker: Broker, percentMax: number): Directory | null {
    const present = one.directories[at];
    let best: Directory | null = null;
    for (const directory of broker.directories) {
      const { isOpen, volume } = directory;
      // A move within a volume needs its space only until the old copy is deleted.
      const limit = volume === present?.volume ? 100 : percentMax;
      if (!isOpen || directory === present || percentUsed(volume, one.picture.sizeBytes) > limit) continue;
      if (best === null || percentUsed(volume) < percentUsed(best.volume)) best = directory;
    }
    return best;
  }

  move(one: Placed, at: number, broker: Broker, directory: Directory | null, cause: Cause | null): void {
    const oldBroker = one.brokers[at];
    const oldDirectory = one.directories[at];
    assert(oldBroker !== undefined && oldDirectory !== undefined, "the replica that moves exists");
    assert(broker === oldBroker || !broker.held.has(one), "a broker has at most one replica of a partition");
    this.remember(one, cause, () => this.move(one, at, oldBroker, oldDirectory, null));
    this.count(one, -1);
    oldBroker.held.delete(one);
    broker.held.add(one);
    if (oldDirectory !== null) oldDirectory.volume.usedBytes -= one.picture.sizeBytes;
    if (directory !== null) directory.volume.usedBytes += one.picture.sizeBytes;
    one.brokers[at] = broker;
    one.directories[at] = directory;
    this.count(one, 1);
  }

  /** Makes the replica at `at` the preferred leader. */
  lead(one: Placed, at: number, cause: Cause | null): void {
    this.remember(one, cause, () => this.lead(one, at, null));
    this.count(one, -1);
    for (const list of [one.brokers, one.directories] as unknown[][]) [list[0], list[at]] = [list[at], list[0]];
    this.count(one, 1);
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

  figures(): BrokerFigures[] {
    return this.brokers.map(({ nodeId, sums }) => ({
      nodeId,
      sizeBytes: sums[amount.size]!,
      bytesInPerSecond: sums[amount.load]!,
      replicaCount: sums[amount.count]!,
      leaderCount: sums[amount.leaderCount]!,
    }));
  }

  private remember(one: Placed, cause: Cause | null, revert: () => void): void {
    const earlier = one.cause;
    one.cause ??= cause;
    this.undo?.push(() => {
      revert();
      one.cause = earlier;
    });
  }

  private count({ amounts, brokers }: Placed, sign: 1 | -1): void {
    for (let at = 0; at < brokers.length; at++) {
      const { sums } = brokers[at]!;
      const end = at === 0 ? amounts.length : amount.leaderLoad;
      for (let index = 0; index < end; index++) sums[index]! += sign * amounts[index]!;
    }
  }

  private addPartition(picture: PartitionPicture, index: number): Placed {
    const brokers = picture.replicas.map((id) => this.byId.get(id) ?? this.addBroker(id, null));
    const directories = brokers.map(
      (broker, at) => broker.directories.find((one) => one.picture.path === picture.paths[at]) ?? null,
    );
    // Integers add up to the same sum in any order.
    const written = Math.round(picture.bytesInPerSecond);
    const amounts = [written, picture.sizeBytes, 1, written + Math.round(picture.bytesOutPerSecond), 1];
    const one = { picture, index, amounts, brokers, directories, cause: null };
    for (const { held } of brokers) held.add(one);
    this.count(one, 1);
    return one;
  }

  private addBroker(nodeId: number, picture: BrokerPicture | null): Broker {
    const isLeaving = picture === null || picture.isDraining;
    const directories = picture?.directories.map((one) => ({
      picture: one,
      volume: this.volumeOf(picture.host, one),
      isOpen: picture.fencedMs === null && !isLeaving && !one.isCordoned && !one.isDraining,
    }));
    const broker = {
      nodeId,
      picture,
      rack: this.numberOf(picture?.rack ?? null),
      host: this.numberOf(picture?.host ?? null),
      directories: directories ?? [],
      held: new Set<Placed>(),
      sums: new Float64Array(amount.leaderCount + 1),
      isLeaving,
    };
    this.byId.set(nodeId, broker);
    return broker;
  }

  private numberOf(name: string | null): number {
    if (!this.numbers.has(name)) this.numbers.set(name, this.numbers.size);
    return this.numbers.get(name)!;
  }

  /** Kafka's protocol does not name volumes. Directories of one host with the same size and free space share one. */
  private volumeOf(host: string, { totalBytes, usableBytes }: DirectoryPicture): Volume {
    if (!totalBytes || usableBytes === null) return { totalBytes: Number.MAX_SAFE_INTEGER, usedBytes: 0 };
    const key = `${host} ${totalBytes}`;
    const known = this.volumes.get(key) ?? [];
    const volume = { totalBytes, usedBytes: totalBytes - usableBytes };
    const same = known.find(({ usedBytes }) => Math.abs(usedBytes - volume.usedBytes) <= totalBytes * volumeTolerance);
    if (same === undefined) this.volumes.set(key, [...known, volume]);
    return same ?? volume;
  }
}

export const percentUsed = ({ totalBytes, usedBytes }: Volume, moreBytes = 0): number =>
  (100 * (usedBytes + moreBytes)) / totalBytes;

export const isDemoted = ({ picture }: Broker): boolean => picture?.isDemoted === true;

/** The id of a replica that is out of sync and that the plan keeps. */
export function laggardOf({ brokers, picture: { isr, leader, replicas } }: Placed): number | undefined {
  if (leader < 0) return replicas[0];
  return replicas.find((id) => !isr.includes(id) && brokers.some(({ nodeId }) => nodeId === id));
}
