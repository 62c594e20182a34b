// The rules that keep data safe: replicas exist, they are apart, drained brokers and directories are empty, and no
// volume is nearly full.
//
// The rules change only the planner's working copy of the cluster, the layout. In it, `at` is a replica's position in
// its partition, and a broker is "leaving" if all its replicas have to move. A replica's distance scores how well it is
// separated from the others: 2 for a rack of its own, plus 1 for a host of its own. An obstacle tells the operator what
// a rule asks for but cannot do.
import { assert, groupBy } from "../base/index.ts";
import { type Obstacle, partitionName } from "./cluster-state.ts";
import {
  type Broker,
  type Cause,
  type Directory,
  distanceMax,
  isDemoted,
  type Layout,
  outOfSyncReplicaOf,
  type PlacedPartition,
  percentUsed,
} from "./layout.ts";
import { replicaMeasures, Scale } from "./measures.ts";

/** A replica that must move may fill a volume beyond `diskPercentMax`, but not beyond this. */
const diskPercentLimit = 95;
/** A full volume is emptied this far below `diskPercentMax`, so that the next records do not start another move. */
const diskPercentMargin = 2;
/** The usual replication factor: up to this many racks, each has a replica of every partition. */
const racksNeeded = 3;

/** A place for a replica. */
interface Target {
  readonly broker: Broker;
  readonly directory: Directory;
  readonly distance: number;
}

export class Safety {
  readonly obstacles: Obstacle[] = [];
  private readonly layout: Layout;
  private readonly scales: readonly Scale[];
  private readonly largestFirst = (a: PlacedPartition, b: PlacedPartition) =>
    b.state.sizeBytes - a.state.sizeBytes || a.index - b.index;

  /**
   * Marks the brokers that have been down for too long as leaving. In a large outage it reports them as obstacles
   * instead.
   */
  constructor(layout: Layout) {
    this.layout = layout;
    this.scales = replicaMeasures.map((measure) => new Scale(layout, measure));
    const dead = layout.brokers.filter((broker) => !broker.isLeaving && broker.hosted.size > 0 && this.isDead(broker));
    const outage = dead.length === 0 ? null : this.outage();
    for (const broker of dead) {
      const { nodeId } = broker;
      const reason = `${outage}, which looks like a network failure; if broker ${nodeId} will not return, run \`blum cluster remove ${nodeId}\``;
      if (outage === null) broker.isLeaving = true;
      else this.obstacles.push({ rule: "replace", brokerId: nodeId, reason });
    }
  }

  /**
   * Changes the layout by the rules in their order: replace and drain, spread over racks and hosts, relieve full disks.
   */
  apply(): void {
    const { brokers, partitions } = this.layout;
    const displaced = partitions.filter(
      (partition) =>
        partition.state.freedom !== "moving" &&
        partition.brokers.some((_, at) => this.causeToLeave(partition, at) !== null),
    );
    displaced.sort(this.largestFirst);
    // `tentatively` undoes a partition's changes if `evacuate` returns false.
    for (const partition of displaced) this.layout.tentatively(() => this.evacuate(partition));
    this.spread();
    for (const broker of brokers) for (const directory of broker.directories) this.relieve(broker, directory);
    for (const partition of partitions) this.passOverDemoted(partition);
  }

  /**
   * If a rule has moved the preferred leader to a demoted broker, makes another replica the preferred leader. A demoted
   * broker is one that an operator does not want to lead.
   */
  private passOverDemoted(partition: PlacedPartition): void {
    const [first] = partition.brokers;
    if (first === undefined || !isDemoted(first) || first.nodeId === partition.state.replicas[0]) return;
    const at = partition.brokers.findIndex((broker) => !isDemoted(broker) && !broker.isLeaving);
    if (at > 0) this.layout.lead(partition, at, null);
  }

  private isDead({ state }: Broker): boolean {
    assert(state !== null, "an unregistered broker is leaving anyway");
    return state.fencedMs !== null && state.fencedMs >= this.layout.options.brokerDownMs;
  }

  /**
   * Describes an outage that is too large to repair without an operator, because copying would fill the other brokers:
   * more than a third of the brokers are fenced, or a whole rack is. A rack with a single broker counts only if the
   * cluster has at most `racksNeeded` racks, so that partitions depend on it. Null if there is no such outage.
   */
  private outage(): string | null {
    // The layout lists only registered brokers, so each has a state.
    const isFenced = ({ state }: Broker): boolean => state!.fencedMs !== null;
    // A fenced broker that is empty, or is being emptied anyway, is not part of an outage.
    const used = this.layout.brokers.filter(
      (broker) => !isFenced(broker) || (broker.hosted.size > 0 && !broker.isLeaving),
    );
    const fencedCount = used.filter(isFenced).length;
    if (fencedCount > used.length / 3) return `${fencedCount} of ${used.length} brokers are fenced`;
    const racks = groupBy(used, ({ state }) => state!.rack);
    for (const [rack, members] of racks)
      if (rack !== null && members.every(isFenced) && (members.length > 1 || racks.size <= racksNeeded))
        return `all of rack ${rack} is fenced`;
    return null;
  }

  /** Why the replica at `at` cannot stay where it is. Null if it can. */
  private causeToLeave(partition: PlacedPartition, at: number): Cause | null {
    const { directories, isLeaving, nodeId, state } = partition.brokers[at]!;
    const directory = partition.directories[at]?.state;
    if (state === null) return { rule: "replace", reason: `broker ${nodeId} is not registered` };
    if (state.isDraining) return { rule: "drain", reason: `broker ${nodeId} is being drained` };
    if (isLeaving) return { rule: "replace", reason: `broker ${nodeId} has been down for longer than broker.down.ms` };
    if (directory?.isDraining)
      return { rule: "drain", reason: `${directory.path} of broker ${nodeId} is being drained` };
    if (directory === undefined && directories.length > 0 && partition.state.offlineReplicas.includes(nodeId))
      return { rule: "replace", reason: `its log directory on broker ${nodeId} has failed` };
    return null;
  }

  /**
   * Moves the partition's replicas that cannot stay, the lost ones first. Returns false if one on an unregistered
   * broker is left, because no controller accepts such an assignment.
   */
  private evacuate(partition: PlacedPartition): boolean {
    const { layout } = this;
    const lostFirst = [...partition.brokers.keys()].sort((a, b) => urgency(partition, b) - urgency(partition, a));
    for (const at of lostFirst) {
      const broker = partition.brokers[at]!;
      const cause = this.causeToLeave(partition, at);
      if (cause === null) continue;
      const target = partition.state.leader < 0 ? null : this.findTarget(partition, at);
      if (target !== null) layout.move(partition, at, target.broker, target.directory, cause);
      else this.obstacles.push({ rule: cause.rule, brokerId: broker.nodeId, reason: this.whyStuck(partition) });
    }
    return partition.brokers.every(({ state }) => state !== null);
  }

  /**
   * Finds a new place for a replica that cannot stay. Another directory of its own broker is preferred, unless the
   * replica's directory is unknown, as a failed one is.
   */
  private findTarget(partition: PlacedPartition, at: number): Target | null {
    // The own broker must stay within the configured `diskPercentMax`. Failing that, any broker may fill up further, to
    // `diskPercentLimit`.
    const ownBroker = partition.directories[at] === null ? [] : [partition.brokers[at]!];
    const onOwnBroker = this.bestTarget(partition, at, ownBroker, this.layout.options.diskPercentMax);
    return onOwnBroker ?? this.bestTarget(partition, at, [...ownBroker, ...this.others(partition)], diskPercentLimit);
  }

  /** Explains to the operator why no place was found for a replica of the partition. */
  private whyStuck(partition: PlacedPartition): string {
    const { leader, replicas } = partition.state;
    const name = partitionName(partition.state);
    if (leader < 0) return `${name} has no leader to copy from; start one of its brokers (${replicas.join(", ")})`;
    if (this.others(partition).length > 0)
      return `${name} would fill the disk of any other broker beyond ${diskPercentLimit} %`;
    const staying = partition.brokers.filter((_, at) => this.causeToLeave(partition, at) === null);
    return `${name} needs ${replicas.length} ${replicas.length === 1 ? "broker" : "brokers"}, and ${staying.length} would remain`;
  }

  /** Moves replicas until each partition is in as many racks and on as many hosts as the cluster allows. */
  private spread(): void {
    const staying = this.layout.brokers.filter(({ isLeaving }) => !isLeaving);
    const rackCount = countDistinct(staying, "rack");
    const hostCount = countDistinct(staying, "host");
    const isCrowded = ({ brokers }: PlacedPartition): boolean =>
      countDistinct(brokers, "rack") < Math.min(brokers.length, rackCount) ||
      countDistinct(brokers, "host") < Math.min(brokers.length, hostCount);
    for (const partition of this.layout.partitions) {
      while (isCrowded(partition) && isMovable(partition)) {
        const hasMoved = this.separate(partition);
        if (!hasMoved) break;
      }
    }
  }

  /**
   * Moves the one replica that gains the most distance from the others, and prefers a follower if that gains as much.
   * Returns false if none can gain.
   */
  private separate(partition: PlacedPartition): boolean {
    const { layout } = this;
    let best: { at: number; target: Target; gain: number; shared: string } | null = null;
    for (let at = partition.brokers.length - 1; at >= 0; at--) {
      const broker = partition.brokers[at]!;
      const distance = layout.distance(partition, at, broker);
      // Even the best place could not gain more for this replica than has been found for another.
      if (distanceMax - distance <= (best?.gain ?? 0)) continue;
      const further = this.others(partition).filter((other) => layout.distance(partition, at, other) > distance);
      const target = this.bestTarget(partition, at, further, diskPercentLimit);
      if (target === null || target.distance - distance <= (best?.gain ?? 0)) continue;
      assert(broker.state !== null, "only partitions on registered brokers are spread");
      const { host, rack } = broker.state;
      // A rack of its own is worth 2 points, so a move that reaches 2 leaves a shared rack, and any other a shared
      // host.
      const shared = distance < 2 && target.distance >= 2 ? `in rack ${rack ?? "(none)"}` : `on host ${host}`;
      best = { at, target, gain: target.distance - distance, shared };
    }
    if (best === null) return false;
    const { at, shared, target } = best;
    layout.move(partition, at, target.broker, target.directory, {
      rule: "spread",
      reason: `two replicas are ${shared}`,
    });
    return true;
  }

  /**
   * Moves the largest replicas off a directory whose volume is too full: first to the broker's other volumes, and then
   * to other brokers. Reports an obstacle if that is not enough.
   */
  private relieve(broker: Broker, directory: Directory): void {
    const { layout } = this;
    const { volume } = directory;
    const { diskPercentMax } = layout.options;
    if (percentUsed(volume) <= diskPercentMax) return;
    const goal = diskPercentMax - diskPercentMargin;
    const reason = `${directory.state.path} of broker ${broker.nodeId} is ${Math.ceil(percentUsed(volume))} % full`;
    const here = [...broker.hosted].filter(
      (partition) => partition.directories.includes(directory) && isMovable(partition),
    );
    here.sort(this.largestFirst);
    for (const isWithinBroker of [true, false]) {
      for (const partition of here) {
        const at = partition.directories.indexOf(directory);
        if (at < 0 || partition.state.sizeBytes === 0 || percentUsed(volume) <= goal) continue;
        const distance = layout.distance(partition, at, broker);
        const keepsDistance = (other: Broker): boolean => layout.distance(partition, at, other) >= distance;
        // Another directory of the same volume would free no space.
        const hasOtherVolume = (other: Broker): boolean =>
          layout.directoryFor(partition, at, other, goal)?.volume !== volume;
        const brokers = isWithinBroker ? [broker] : this.others(partition);
        const choices = brokers.filter((other) => keepsDistance(other) && hasOtherVolume(other));
        const target = this.bestTarget(partition, at, choices, goal);
        if (target !== null) layout.move(partition, at, target.broker, target.directory, { rule: "disk", reason });
      }
    }
    if (percentUsed(volume) <= diskPercentMax) return;
    const stuck = `${reason}, and no other volume can take enough; add a disk or a broker, or lower the retention`;
    this.obstacles.push({ rule: "disk", brokerId: broker.nodeId, reason: stuck });
  }

  /** The eligible brokers that have no replica of the partition, neither now nor in the plan. */
  private others({ brokers, state }: PlacedPartition): Broker[] {
    return this.layout.eligibleBrokers.filter(
      (broker) => !brokers.includes(broker) && !state.replicas.includes(broker.nodeId),
    );
  }

  /**
   * Chooses the best of `choices` for a replica. The distance from the other replicas counts most, then that the broker
   * is not avoided, then that its disk stays below `diskPercentMax`. Among equals, the least loaded broker wins. A
   * broker is avoided if a move of this partition to it has failed lately.
   */
  private bestTarget(
    partition: PlacedPartition,
    at: number,
    choices: readonly Broker[],
    percentMax: number,
  ): Target | null {
    const { layout } = this;
    let best: (Target & { rank: number; burden: number }) | null = null;
    for (const broker of choices) {
      const directory = layout.directoryFor(partition, at, broker, percentMax);
      if (directory === null) continue;
      const distance = layout.distance(partition, at, broker);
      const isFull = percentUsed(directory.volume, partition.state.sizeBytes) > layout.options.diskPercentMax;
      // A partition's only replica has to lead, so it also avoids a demoted broker, which should not lead.
      const isAvoided =
        partition.state.avoided.includes(broker.nodeId) || (partition.brokers.length === 1 && isDemoted(broker));
      // With the weights 4, 2 and 1, each criterion outweighs all later ones together.
      const rank = 4 * distance - (isAvoided ? 2 : 0) - (isFull ? 1 : 0);
      // The burden sums how far the broker is above its share in each measure, weighted by what this replica adds to
      // it.
      let burden = 0;
      for (const scale of this.scales)
        burden += (scale.excess(broker) * partition.amounts[scale.index]!) / scale.unit ** 2;
      if (best === null || rank > best.rank || (rank === best.rank && burden < best.burden))
        best = { broker, directory, distance, rank, burden };
    }
    return best;
  }
}

/**
 * How urgently the replica at `at` needs a new place: 2 on an unregistered broker, 1 if it is out of sync, and 0
 * otherwise.
 */
function urgency({ brokers, state }: PlacedPartition, at: number): number {
  const broker = brokers[at]!;
  if (broker.state === null) return 2;
  return state.isr.includes(broker.nodeId) ? 0 : 1;
}

/**
 * Whether the rules for racks and full disks may move the partition. It must be healthy, and neither excluded nor
 * moving. A "resting" partition is in its cooldown after a move, which only holds back moves for balance.
 */
function isMovable(partition: PlacedPartition): boolean {
  const { freedom } = partition.state;
  const isRegistered = partition.brokers.every(({ state }) => state !== null);
  return (freedom === "free" || freedom === "resting") && isRegistered && outOfSyncReplicaOf(partition) === undefined;
}

/** How many different racks or hosts the brokers are in. */
function countDistinct(brokers: readonly Broker[], place: "rack" | "host"): number {
  return new Set(brokers.map((broker) => broker[place])).size;
}
