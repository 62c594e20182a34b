// Chooses the brokers for the replicas of new partitions: one broker after the other, and the replicas of a partition in
// different racks first and on different hosts second. Fenced brokers get replicas only if there are too few others, and
// never the first replica. Also validates manual assignments.

import type { Random } from "../../base/index.ts";
import { groupBy } from "../../base/index.ts";
import { ErrorCode } from "../../protocol/index.ts";
import type { BrokerRegistration, ClusterImage } from "../image/index.ts";
import { type Refusal, refusal } from "./decision.ts";

/** For each partition, the ids of the brokers that get its replicas. */
export type Placement = readonly (readonly number[])[];

/** A way to divide the brokers into groups that fail together, such as by rack. */
interface Division {
  readonly groupOf: (broker: BrokerRegistration) => string | null;
  readonly groupCount: number;
  /** How bad it is if two replicas are in one group. */
  readonly weight: number;
}

interface Turn {
  readonly divisions: readonly Division[];
  readonly cores: ReadonlyMap<BrokerRegistration, number>;
  readonly replicationFactor: number;
  readonly turn: number;
  readonly shift: number;
}

export function placeReplicas(
  cluster: ClusterImage,
  partitionCount: number,
  replicationFactor: number,
  random: Random,
): Placement | Refusal {
  const usable = [...cluster.brokers.values()].filter(hasUsableDirectory).sort((one, other) => one.id - other.id);
  const unfenced = usable.filter((broker) => !broker.fenced);
  if (unfenced.length === 0) {
    return notReplicable(replicationFactor, "all brokers are fenced, or all of their log directories are cordoned");
  }
  if (replicationFactor > usable.length) {
    return notReplicable(
      replicationFactor,
      `only ${usable.length} broker(s) are registered with a log directory that is not cordoned`,
    );
  }
  const divisions = divisionsOf(usable);
  const live = inTurns(unfenced, divisions);
  const fenced = inTurns(
    usable.filter((broker) => broker.fenced),
    divisions,
  );
  const cores = coresOf(unfenced, divisions, replicationFactor);
  const start = random.uint32() % live.length;
  const shift = random.uint32() % live.length;
  const placement: number[][] = [];
  for (let index = 0; index < partitionCount; index++) {
    const round = Math.floor(index / live.length);
    placement.push(
      placeOne(live, fenced, { cores, divisions, replicationFactor, turn: start + index, shift: shift + round }),
    );
  }
  return placement;
}

function notReplicable(replicationFactor: number, why: string): Refusal {
  const message = `Unable to replicate the partition ${replicationFactor} time(s): ${why}.`;
  return refusal(ErrorCode.INVALID_REPLICATION_FACTOR, message);
}

/** Whether the broker can take new replicas. A broker whose directories are all cordoned takes none (KIP-1066). */
function hasUsableDirectory(broker: BrokerRegistration): boolean {
  const cordoned = broker.cordonedDirectories ?? [];
  return broker.directories.length === 0 || broker.directories.some((directory) => !cordoned.includes(directory));
}

/**
 * The racks, and the hosts as each listener advertises them. A controller cannot tell which listener names the machine
 * and which a load balancer, so all count. One that has the same host for all brokers, or another for each, decides nothing.
 */
function divisionsOf(brokers: readonly BrokerRegistration[]): Division[] {
  const listeners = [...new Set(brokers.flatMap(({ endpoints }) => [...endpoints.keys()]))];
  const byHost = listeners.map((name) => ({
    groupOf: ({ endpoints, id }: BrokerRegistration) => endpoints.get(name)?.host ?? String(id),
    weight: 1,
  }));
  return [{ groupOf: ({ rack }: BrokerRegistration) => rack, weight: listeners.length + 1 }, ...byHost]
    .map((division) => ({ ...division, groupCount: new Set(brokers.map(division.groupOf)).size }))
    .filter(({ groupCount }) => groupCount > 1 && groupCount < brokers.length);
}

/**
 * Each broker's number on its host. Followers are preferably on the leader's core of other hosts, so that a broker
 * fetches from one broker of each host and not from all. Empty unless there are enough hosts, all of the same size.
 */
function coresOf(brokers: readonly BrokerRegistration[], divisions: readonly Division[], hostCountMin: number) {
  const [finest] = divisions.filter(({ weight }) => weight === 1).sort((a, b) => b.groupCount - a.groupCount);
  const hosts = finest === undefined ? [] : [...groupBy(brokers, finest.groupOf).values()];
  const areAlike = hosts.length >= hostCountMin && hosts.every(({ length }) => length === hosts[0]!.length);
  return new Map(areAlike ? hosts.flatMap((own) => own.map((broker, core) => [broker, core] as const)) : []);
}

/** Orders the brokers so that neighbours are apart: first one broker of each group, then a second one of each, and so on. */
function inTurns(
  brokers: readonly BrokerRegistration[],
  [first, ...rest]: readonly Division[],
): readonly BrokerRegistration[] {
  if (first === undefined) return brokers;
  const groups = [...groupBy(brokers, first.groupOf).values()].map((group) => inTurns(group, rest));
  const turns: BrokerRegistration[] = [];
  for (let round = 0; turns.length < brokers.length; round++)
    for (const group of groups) if (round < group.length) turns.push(group[round]!);
  return turns;
}

/**
 * Chooses the brokers for one partition. The leader is the next broker after the leader of the previous partition. The
 * search for followers begins at some distance after the leader. This distance (`shift`) grows by one each time all
 * brokers have had their turn as leader, so that the same brokers do not always share partitions. Each follower is the
 * first broker that shares the least with the replicas so far.
 */
function placeOne(
  live: readonly BrokerRegistration[],
  fenced: readonly BrokerRegistration[],
  { cores, divisions, replicationFactor, shift, turn }: Turn,
): number[] {
  const replicas = [live[turn % live.length]!];
  const liveAt = (step: number): BrokerRegistration =>
    live[(turn + 1 + ((step + shift) % (live.length - 1))) % live.length]!;
  while (replicas.length < replicationFactor) {
    const isLive = replicas.length < live.length;
    const taken = divisions.map(({ groupOf }) => new Set(replicas.map(groupOf)));
    const weigh = (isShared: (division: Division, groups: Set<string | null>) => boolean): number =>
      divisions.reduce((sum, one, at) => sum + (isShared(one, taken[at]!) ? one.weight : 0), 0);
    // If every group has a replica, each broker shares one. The search ends at the first that shares nothing else.
    const costMin = weigh(({ groupCount }, groups) => groups.size === groupCount);
    let best = { broker: replicas[0]!, cost: Number.POSITIVE_INFINITY };
    for (let step = 0; step < (isLive ? live.length - 1 : fenced.length) && best.cost > costMin; step++) {
      const broker = isLive ? liveAt(step) : fenced[step]!;
      if (replicas.includes(broker)) continue;
      const otherCore = cores.get(broker) === cores.get(replicas[0]!) ? 0 : 0.5;
      const cost = otherCore + weigh(({ groupOf }, groups) => groups.has(groupOf(broker)));
      if (cost < best.cost) best = { broker, cost };
    }
    replicas.push(best.broker);
  }
  return replicas.map(({ id }) => id);
}

/**
 * Why `replicas` is not a valid assignment for one partition; null if it is valid. `expectedCount`: the number of replicas that the partition must have; null
 * if any number is allowed. `present`: the replicas that the partition has already, which may stay on a cordoned broker.
 */
export function assignmentProblem(
  cluster: ClusterImage,
  replicas: readonly number[],
  expectedCount: number | null,
  present: readonly number[] = [],
): Refusal | null {
  const wrong = (message: string): Refusal => refusal(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  if (replicas.length === 0) return wrong("The manual partition assignment has an empty replica list.");
  const seen = new Set<number>();
  for (const broker of [...replicas].sort((one, other) => one - other)) {
    if (!cluster.brokers.has(broker)) {
      return wrong(`The manual partition assignment includes broker ${broker}, but no such broker is registered.`);
    }
    if (!present.includes(broker) && !hasUsableDirectory(cluster.brokers.get(broker)!))
      return wrong(
        `The manual partition assignment includes broker ${broker}, whose log directories are all cordoned.`,
      );
    if (seen.has(broker)) return wrong(`The manual partition assignment includes broker ${broker} more than once.`);
    seen.add(broker);
  }
  if (expectedCount !== null && replicas.length !== expectedCount) {
    return wrong(
      `The manual partition assignment has a partition with ${replicas.length} replica(s); the others have ${expectedCount}.`,
    );
  }
  return null;
}
