// Chooses the brokers for the replicas of new partitions: one broker after the other, and each replica of a partition on a different rack as long as there are
// enough racks. Fenced brokers get replicas only if there are too few others, and never the first replica. Also validates manual assignments.

import type { Random } from "../../base/index.ts";
import { groupBy } from "../../base/index.ts";
import { ErrorCode } from "../../protocol/index.ts";
import type { BrokerRegistration, ClusterImage } from "../image/index.ts";
import { type Refusal, refusal } from "./decision.ts";

/** For each partition, the ids of the brokers that get its replicas. */
export type Placement = readonly (readonly number[])[];

interface Turn {
  /** The number of different racks, counting only brokers that can take new replicas. */
  readonly rackCount: number;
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
  const live = inRackTurns(unfenced);
  const fenced = inRackTurns(usable.filter((broker) => broker.fenced));
  const start = random.uint32() % live.length;
  const shift = random.uint32() % live.length;
  const rackCount = new Set(usable.map(({ rack }) => rack)).size;
  const placement: number[][] = [];
  for (let index = 0; index < partitionCount; index++) {
    const round = Math.floor(index / live.length);
    placement.push(placeOne(live, fenced, { rackCount, replicationFactor, turn: start + index, shift: shift + round }));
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

/** Orders the brokers so that neighbours are on different racks: first one broker of each rack, then a second one of each, and so on. */
function inRackTurns(brokers: readonly BrokerRegistration[]): BrokerRegistration[] {
  const racks = groupBy(brokers, ({ rack }) => rack);
  const turns: BrokerRegistration[] = [];
  for (let round = 0; turns.length < brokers.length; round++) {
    for (const rack of racks.values()) {
      const broker = rack[round];
      if (broker !== undefined) turns.push(broker);
    }
  }
  return turns;
}

/**
 * Chooses the brokers for one partition. The leader is the next broker after the leader of the previous partition. The search for followers begins at some
 * distance after the leader. This distance (`shift`) grows by one each time all brokers have had their turn as leader, so that the same brokers do not always
 * share partitions. The search prefers brokers on racks that have no replica of the partition yet.
 */
function placeOne(
  live: readonly BrokerRegistration[],
  fenced: readonly BrokerRegistration[],
  { rackCount, replicationFactor, shift, turn }: Turn,
): number[] {
  const leader = live[turn % live.length]!;
  const racks = new Set([leader.rack]);
  const replicas = [leader.id];
  const liveAt = (step: number): BrokerRegistration =>
    live[(turn + 1 + ((step + shift) % (live.length - 1))) % live.length]!;
  const fencedAt = (step: number): BrokerRegistration => fenced[step]!;
  for (const [at, count] of [[liveAt, live.length - 1] as const, [fencedAt, fenced.length] as const]) {
    for (const ofNewRack of [true, false]) {
      for (let step = 0; step < count; step++) {
        if (replicas.length === replicationFactor) return replicas;
        // The partition already has a replica on every rack, so no other broker is on a new rack. Ending the search here saves time in a cluster with many
        // brokers and few racks.
        if (ofNewRack && racks.size === rackCount) break;
        const broker = at(step);
        if (replicas.includes(broker.id) || (ofNewRack && racks.has(broker.rack))) continue;
        racks.add(broker.rack);
        replicas.push(broker.id);
      }
    }
  }
  return replicas;
}

/**
 * Why `replicas` is not a valid assignment for one partition; null if it is valid. `expectedCount`: the number of replicas that the partition must have; null
 * if any number is allowed.
 */
export function assignmentProblem(
  cluster: ClusterImage,
  replicas: readonly number[],
  expectedCount: number | null,
): Refusal | null {
  const wrong = (message: string): Refusal => refusal(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  if (replicas.length === 0) return wrong("The manual partition assignment has an empty replica list.");
  const seen = new Set<number>();
  for (const broker of [...replicas].sort((one, other) => one - other)) {
    if (!cluster.brokers.has(broker)) {
      return wrong(`The manual partition assignment includes broker ${broker}, but no such broker is registered.`);
    }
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
