// The rules that keep data safe: replicas exist, they are apart, drained brokers and directories are empty, and no
// volume is nearly full.
import { assert, groupBy } from "../base/index.ts";
import {
  type Broker,
  type Cause,
  type Directory,
  distanceMax,
  isDemoted,
  type Layout,
  laggardOf,
  type Placed,
  percentUsed,
} from "./layout.ts";
import { replicaMeasures, Scale } from "./measures.ts";
import { type Obstacle, partitionName } from "./picture.ts";

/** A replica that must move may fill a volume beyond `diskPercentMax`, but not beyond this. */
const diskPercentLimit = 95;
/** A full volume is emptied this far below `diskPercentMax`, so that the next records do not start another move. */
const diskPercentMargin = 2;
/** The usual replication factor: up to this many racks, each has a replica of every partition. */
const racksNeeded = 3;

interface Target {
  readonly broker: Broker;
  readonly directory: Directory;
  readonly distance: number;
}

export class Safety {
  readonly obstacles: Obstacle[] = [];
  private readonly layout: Layout;
  private readonly scales: readonly Scale[];
  private readonly largestFirst = (a: Placed, b: Placed) =>
    b.picture.sizeBytes - a.picture.sizeBytes || a.index - b.index;

  constructor(layout: Layout) {
    this.layout = layout;
    this.scales = replicaMeasures.map((measure) => new Scale(layout, measure));
    const dead = layout.brokers.filter((broker) => !broker.isLeaving && broker.held.size > 0 && this.isDead(broker));
    const outage = dead.length === 0 ? null : this.outage();
    for (const broker of dead) {
      const { nodeId } = broker;
      const reason = `${outage}, which looks like a network failure; if broker ${nodeId} will not return, run \`blum cluster remove ${nodeId}\``;
      if (outage === null) broker.isLeaving = true;
      else this.obstacles.push({ rule: "replace", brokerId: nodeId, reason });
    }
  }

  apply(): void {
    const { brokers, partitions } = this.layout;
    const displaced = partitions.filter(
      (one) => one.picture.freedom !== "moving" && one.brokers.some((_, at) => this.causeToLeave(one, at) !== null),
    );
    displaced.sort(this.largestFirst);
    for (const one of displaced) this.layout.tentatively(() => this.evacuate(one));
    this.spread();
    for (const broker of brokers) for (const directory of broker.directories) this.relieve(broker, directory);
    for (const one of partitions) this.passOverDemoted(one);
  }

  /** A replica that had to move to a demoted broker leaves its place as the preferred leader to another. */
  private passOverDemoted(one: Placed): void {
    const [first] = one.brokers;
    if (first === undefined || !isDemoted(first) || first.nodeId === one.picture.replicas[0]) return;
    const at = one.brokers.findIndex((broker) => !isDemoted(broker) && !broker.isLeaving);
    if (at > 0) this.layout.lead(one, at, null);
  }

  private isDead({ picture }: Broker): boolean {
    assert(picture !== null, "an unregistered broker is leaving anyway");
    return picture.fencedMs !== null && picture.fencedMs >= this.layout.options.brokerDownMs;
  }

  /** Describes an outage that is too large to repair without an operator: copying would fill the other brokers. */
  private outage(): string | null {
    const isFenced = ({ picture }: Broker): boolean => picture!.fencedMs !== null;
    const used = this.layout.brokers.filter((one) => !isFenced(one) || (one.held.size > 0 && !one.isLeaving));
    const fencedCount = used.filter(isFenced).length;
    if (fencedCount > used.length / 3) return `${fencedCount} of ${used.length} brokers are fenced`;
    const racks = groupBy(used, ({ picture }) => picture!.rack);
    for (const [rack, members] of racks)
      if (rack !== null && members.every(isFenced) && (members.length > 1 || racks.size <= racksNeeded))
        return `all of rack ${rack} is fenced`;
    return null;
  }

  private causeToLeave(one: Placed, at: number): Cause | null {
    const { directories, isLeaving, nodeId, picture } = one.brokers[at]!;
    const directory = one.directories[at]?.picture;
    if (picture === null) return { rule: "replace", reason: `broker ${nodeId} is not registered` };
    if (picture.isDraining) return { rule: "drain", reason: `broker ${nodeId} is being drained` };
    if (isLeaving) return { rule: "replace", reason: `broker ${nodeId} has been down for longer than broker.down.ms` };
    if (directory?.isDraining)
      return { rule: "drain", reason: `${directory.path} of broker ${nodeId} is being drained` };
    if (directory === undefined && directories.length > 0 && one.picture.offlineReplicas.includes(nodeId))
      return { rule: "replace", reason: `its log directory on broker ${nodeId} has failed` };
    return null;
  }

  /** Moves the replicas that cannot stay. False if one on an unregistered broker is left: no controller accepts that. */
  private evacuate(one: Placed): boolean {
    const { layout } = this;
    const lostFirst = [...one.brokers.keys()].sort((a, b) => urgency(one, b) - urgency(one, a));
    for (const at of lostFirst) {
      const broker = one.brokers[at]!;
      const cause = this.causeToLeave(one, at);
      if (cause === null) continue;
      const target = one.picture.leader < 0 ? null : this.refuge(one, at);
      if (target !== null) layout.move(one, at, target.broker, target.directory, cause);
      else this.obstacles.push({ rule: cause.rule, brokerId: broker.nodeId, reason: this.whyStuck(one) });
    }
    return one.brokers.every(({ picture }) => picture !== null);
  }

  private refuge(one: Placed, at: number): Target | null {
    const ownBroker = one.directories[at] === null ? [] : [one.brokers[at]!];
    const near = this.target(one, at, ownBroker, this.layout.options.diskPercentMax);
    return near ?? this.target(one, at, [...ownBroker, ...this.others(one)], diskPercentLimit);
  }

  private whyStuck(one: Placed): string {
    const { leader, replicas } = one.picture;
    const name = partitionName(one.picture);
    if (leader < 0) return `${name} has no leader to copy from; start one of its brokers (${replicas.join(", ")})`;
    if (this.others(one).length > 0)
      return `${name} would fill the disk of any other broker beyond ${diskPercentLimit} %`;
    const staying = one.brokers.filter((_, at) => this.causeToLeave(one, at) === null);
    return `${name} needs ${replicas.length} ${replicas.length === 1 ? "broker" : "brokers"}, and ${staying.length} would remain`;
  }

  private spread(): void {
    const staying = this.layout.brokers.filter(({ isLeaving }) => !isLeaving);
    const rackCount = countOf(staying, "rack");
    const hostCount = countOf(staying, "host");
    const isCrowded = ({ brokers }: Placed): boolean =>
      countOf(brokers, "rack") < Math.min(brokers.length, rackCount) ||
      countOf(brokers, "host") < Math.min(brokers.length, hostCount);
    for (const one of this.layout.partitions) {
      while (isCrowded(one) && isMovable(one)) {
        const hasMoved = this.separate(one);
        if (!hasMoved) break;
      }
    }
  }

  /** Moves the replica that gains the most distance from the others; a follower if that is as good. */
  private separate(one: Placed): boolean {
    const { layout } = this;
    let best: { at: number; target: Target; gain: number; shared: string } | null = null;
    for (let at = one.brokers.length - 1; at >= 0; at--) {
      const broker = one.brokers[at]!;
      const distance = layout.distance(one, at, broker);
      if (distanceMax - distance <= (best?.gain ?? 0)) continue;
      const further = this.others(one).filter((other) => layout.distance(one, at, other) > distance);
      const target = this.target(one, at, further, diskPercentLimit);
      if (target === null || target.distance - distance <= (best?.gain ?? 0)) continue;
      assert(broker.picture !== null, "only partitions on registered brokers are spread");
      const { host, rack } = broker.picture;
      const shared = distance < 2 && target.distance >= 2 ? `in rack ${rack ?? "(none)"}` : `on host ${host}`;
      best = { at, target, gain: target.distance - distance, shared };
    }
    if (best === null) return false;
    const { at, shared, target } = best;
    layout.move(one, at, target.broker, target.directory, { rule: "spread", reason: `two replicas are ${shared}` });
    return true;
  }

  private relieve(broker: Broker, directory: Directory): void {
    const { layout } = this;
    const { volume } = directory;
    const { diskPercentMax } = layout.options;
    if (percentUsed(volume) <= diskPercentMax) return;
    const goal = diskPercentMax - diskPercentMargin;
    const reason = `${directory.picture.path} of broker ${broker.nodeId} is ${Math.ceil(percentUsed(volume))} % full`;
    const here = [...broker.held].filter((one) => one.directories.includes(directory) && isMovable(one));
    here.sort(this.largestFirst);
    for (const isNear of [true, false]) {
      for (const one of here) {
        const at = one.directories.indexOf(directory);
        if (at < 0 || one.picture.sizeBytes === 0 || percentUsed(volume) <= goal) continue;
        const distance = layout.distance(one, at, broker);
        const choices = (isNear ? [broker] : this.others(one)).filter(
          (other) =>
            layout.distance(one, at, other) >= distance && layout.directoryFor(one, at, other, goal)?.volume !== volume,
        );
        const target = this.target(one, at, choices, goal);
        if (target !== null) layout.move(one, at, target.broker, target.directory, { rule: "disk", reason });
      }
    }
    if (percentUsed(volume) <= diskPercentMax) return;
    const stuck = `${reason}, and no other volume can take enough; add a disk or a broker, or lower the retention`;
    this.obstacles.push({ rule: "disk", brokerId: broker.nodeId, reason: stuck });
  }

  private others({ brokers, picture }: Placed): Broker[] {
    return this.layout.takers.filter(
      (broker) => !brokers.includes(broker) && !picture.replicas.includes(broker.nodeId),
    );
  }

  /** The best of `choices` for a replica: far from the others, then without a drawback, then the least burdened. */
  private target(one: Placed, at: number, choices: readonly Broker[], percentMax: number): Target | null {
    const { layout } = this;
    let best: (Target & { rank: number; burden: number }) | null = null;
    for (const broker of choices) {
      const directory = layout.directoryFor(one, at, broker, percentMax);
      if (directory === null) continue;
      const distance = layout.distance(one, at, broker);
      const isFull = percentUsed(directory.volume, one.picture.sizeBytes) > layout.options.diskPercentMax;
      // The only replica of a partition leads, wherever it is.
      const isShunned = one.picture.avoided.includes(broker.nodeId) || (one.brokers.length === 1 && isDemoted(broker));
      const rank = 4 * distance - (isShunned ? 2 : 0) - (isFull ? 1 : 0);
      let burden = 0;
      for (const scale of this.scales) burden += (scale.excess(broker) * one.amounts[scale.index]!) / scale.unit ** 2;
      if (best === null || rank > best.rank || (rank === best.rank && burden < best.burden))
        best = { broker, directory, distance, rank, burden };
    }
    return best;
  }
}

function urgency({ brokers, picture }: Placed, at: number): number {
  const broker = brokers[at]!;
  return broker.picture === null ? 2 : picture.isr.includes(broker.nodeId) ? 0 : 1;
}

function isMovable(one: Placed): boolean {
  const { freedom } = one.picture;
  const isRegistered = one.brokers.every(({ picture }) => picture !== null);
  return (freedom === "free" || freedom === "resting") && isRegistered && laggardOf(one) === undefined;
}

function countOf(brokers: readonly Broker[], place: "rack" | "host"): number {
  return new Set(brokers.map((broker) => broker[place])).size;
}
