// Turns the state of a cluster into the moves that make it safe and even. The same state gives the same plan.
import { assert } from "../base/index.ts";
import {
  type ClusterState,
  type Deviations,
  isSameList,
  type Move,
  type Obstacle,
  type Plan,
  type PlanOptions,
  partitionName,
  rules,
} from "./cluster-state.ts";
import { fill } from "./filling.ts";
import { amount, isDemoted, Layout, outOfSyncReplicaOf, type PlacedPartition } from "./layout.ts";
import { LoadLeveler, mayLead } from "./load-leveler.ts";
import { deviationsOf, hasNotDrifted, leaderMeasures, type Measure, replicaMeasures, Scale } from "./measures.ts";
import { Safety } from "./safety.ts";

export const planDefaults: PlanOptions = {
  evensOut: true,
  brokerDownMs: 900_000,
  diskPercentMax: 80,
  imbalancePercent: 10,
};

/** A later measure's moves can make room for an earlier one's, so all are tried again, but at most this often. */
const passesMax = 50;

/**
 * Applies the safety rules to a copy of the cluster, evens it out if the options say so, and returns the difference as
 * moves. The safety rules replace lost replicas, spread replicas over racks, empty drained brokers and relieve full
 * disks. Obstacles are what a rule asks for but cannot do. `settled` records how even the cluster is when nothing needs
 * to move, so that the next plan can skip balancing until that changes.
 */
export function planMoves(clusterState: ClusterState, options: PlanOptions): Plan {
  const layout = new Layout(clusterState, options);
  const before = layout.figures();
  const safety = new Safety(layout);
  safety.apply();
  const { obstacles, settled } = options.evensOut ? evenOut(layout) : { obstacles: [], settled: null };
  // Only the changed partitions are sorted, and each of them has a cause.
  const urgency = ({ cause }: PlacedPartition): number => rules.indexOf(cause!.rule);
  // The most urgent rule comes first, and within a rule the partition with the fewest replicas in sync.
  const moves = layout.partitions
    .filter(({ cause }) => cause !== null)
    .sort((a, b) => urgency(a) - urgency(b) || a.state.isr.length - b.state.isr.length)
    .map(moveOf)
    .filter(({ directories, from, replicas }) => directories.length > 0 || !isSameList(from, replicas));
  return {
    moves,
    obstacles: [...safety.obstacles, ...obstacles],
    before,
    after: layout.figures(),
    settled: moves.length === 0 ? settled : null,
  };
}

/**
 * Plans the first step of a drain, which copies nothing. Each partition that a draining broker leads goes to the
 * in-sync replica that leads the fewest partitions. Brokers that are draining, or that an operator has demoted from
 * leading, take none. Partitions that are moving or have a replica on an unregistered broker are skipped.
 */
export function planHandovers({ brokers, partitions }: ClusterState): Move[] {
  const draining = new Set(brokers.filter(({ isDraining }) => isDraining).map(({ nodeId }) => nodeId));
  if (draining.size === 0) return [];
  const unfit = new Set(brokers.filter((one) => one.isDraining || one.isDemoted).map(({ nodeId }) => nodeId));
  const leaderCounts = new Map(brokers.map(({ nodeId }) => [nodeId, 0]));
  const countOf = (id: number): number => leaderCounts.get(id) ?? 0;
  for (const { leader } of partitions) if (leaderCounts.has(leader)) leaderCounts.set(leader, countOf(leader) + 1);
  return partitions.flatMap(({ freedom, isr, leader, partition, replicas: from, topic }): Move[] => {
    if (!draining.has(leader) || freedom === "moving" || from.some((id) => !leaderCounts.has(id))) return [];
    const candidates = from.filter((id) => isr.includes(id) && !unfit.has(id));
    const [successor] = candidates.sort((a, b) => countOf(a) - countOf(b));
    if (successor === undefined) return [];
    leaderCounts.set(successor, countOf(successor) + 1);
    const replicas = [successor, ...from.filter((id) => id !== successor)];
    const reason = `broker ${leader} is being drained, and gives up its leadership first`;
    return [{ topic, partition, from, replicas, directories: [], bytes: 0, rule: "drain", reason }];
  });
}

/** Why this is not the time to even out the brokers, as during a rolling restart; null if it is. */
export function instabilityIn(clusterState: ClusterState): string | null {
  return instability(new Layout(clusterState, planDefaults));
}

/**
 * Why balancing should wait: a replica is out of sync although its partition is not moving, or a broker with replicas
 * has reported no log directories. Null if the cluster is stable.
 */
function instability({ brokers, partitions }: Layout): string | null {
  for (const partition of partitions) {
    const outOfSync = partition.state.freedom === "moving" ? undefined : outOfSyncReplicaOf(partition);
    if (outOfSync !== undefined) return `${partitionName(partition.state)} is out of sync on broker ${outOfSync}`;
  }
  const silent = brokers.find(({ directories, hosted }) => directories.length === 0 && hosted.size > 0);
  return silent === undefined ? null : `broker ${silent.nodeId} does not describe its log directories`;
}

/**
 * Evens out replicas and then leaders, unless the cluster is unstable. `settled` has each broker's distance from its
 * fair share at the last plan that found nothing to move. If no broker has drifted since, this only puts leaders into
 * their racks. The obstacles tell the operator what no move can fix.
 */
function evenOut(layout: Layout): { obstacles: Obstacle[]; settled: Deviations | null } {
  const reasonToWait = instability(layout);
  if (reasonToWait !== null)
    return {
      obstacles: [{ rule: "load", brokerId: null, reason: `balancing waits, because ${reasonToWait}` }],
      settled: null,
    };
  const { settled } = layout.options;
  const isSettled = settled != null && hasNotDrifted(layout, settled);
  if (!isSettled) {
    // Nearly empty brokers first get a cross-section of the others' replicas.
    fill(layout);
    levelMeasures(layout, replicaMeasures);
  }
  // Leaders come last, because a replica that moves takes its leadership with it.
  const misplaced = leadInRacks(layout);
  if (!isSettled) levelMeasures(layout, leaderMeasures);
  const obstacles = [...hotPartitions(layout), ...cordons(layout), ...misplaced];
  return { obstacles, settled: isSettled ? settled : deviationsOf(layout) };
}

/** Levels one measure after another, until a whole pass changes nothing. */
function levelMeasures(layout: Layout, measures: readonly Measure[]): void {
  for (let pass = 0; pass < passesMax; pass++) {
    const changes = measures.map((measure, at) => new LoadLeveler(layout, measure, measures.slice(0, at)).apply());
    if (!changes.includes(true)) return;
  }
}

/**
 * Gives each partition a preferred leader in one of its `leader.racks`. Returns an obstacle for each that has no
 * replica there. Only "free" partitions are changed, which are not moving, excluded or in a cooldown. Brokers that are
 * being emptied, or that an operator has demoted, do not become leaders.
 */
function leadInRacks(layout: Layout): Obstacle[] {
  return layout.partitions.flatMap((partition): Obstacle[] => {
    const { freedom, leaderRacks } = partition.state;
    if (freedom !== "free" || mayLead(partition, partition.brokers[0]!)) return [];
    const racks = `rack ${leaderRacks.join(" or ")}`;
    const at = partition.brokers.findIndex(
      (broker) => !broker.isLeaving && !isDemoted(broker) && mayLead(partition, broker),
    );
    if (at < 0) {
      const demoted = partition.brokers.find((broker) => isDemoted(broker) && mayLead(partition, broker));
      const except = demoted === undefined ? "" : `, except on the demoted broker ${demoted.nodeId}`;
      const reason = `${partitionName(partition.state)} has no replica in ${racks}${except}`;
      return [{ rule: "leaders", brokerId: null, reason }];
    }
    layout.lead(partition, at, { rule: "leaders", reason: `its leader belongs in ${racks}` });
    return [];
  });
}

/** Reports the partitions that alone have more client traffic than a broker should have, which no move can fix. */
function hotPartitions(layout: Layout): Obstacle[] {
  const { mean, tolerance, unit } = new Scale(layout, leaderMeasures[0]!);
  const hot = layout.partitions.filter(({ amounts }) => mean > 0 && amounts[amount.leaderLoad]! > unit + tolerance);
  return hot.map(({ amounts, brokers, state }) => ({
    rule: "load",
    brokerId: brokers[0]!.nodeId,
    reason: `${partitionName(state)} is hot: alone it has ${Math.round((100 * amounts[amount.leaderLoad]!) / mean)} % of a broker's share of the traffic; \`blum topic hot ${state.topic}\` says why`,
  }));
}

/** Reports the brokers that run and are not drained, but get no replicas because their directories are cordoned. */
function cordons({ brokers, eligibleBrokers }: Layout): Obstacle[] {
  const cordoned = brokers.filter(
    (one) => one.directories.length > 0 && !one.isLeaving && !eligibleBrokers.includes(one),
  );
  return cordoned.map(({ nodeId }) => ({
    rule: "count",
    brokerId: nodeId,
    reason: `broker ${nodeId} is cordoned and gets no replicas; \`blum cluster drain ${nodeId}\` empties it, and --cancel lifts the cordon`,
  }));
}

/**
 * The move that takes a partition from where it is to where the layout has put it. The move names a log directory only
 * for a new copy on a broker that has several.
 */
function moveOf({ brokers, cause, directories, state }: PlacedPartition): Move {
  const { partition, paths, replicas: from, sizeBytes, topic } = state;
  assert(cause !== null, "a partition that moves has a cause");
  const replicas = brokers.map((broker, at) => ({
    broker,
    path: directories[at]?.state.path,
    oldPosition: from.indexOf(broker.nodeId),
  }));
  // A replica is copied if its broker is new, or if it changes from one known directory to another.
  const copies = replicas.filter(
    ({ path, oldPosition }) =>
      oldPosition < 0 || (path !== undefined && paths[oldPosition] != null && path !== paths[oldPosition]),
  );
  return {
    topic,
    partition,
    from,
    replicas: brokers.map(({ nodeId }) => nodeId),
    directories: copies
      .filter(({ broker }) => broker.directories.length > 1)
      .map(({ broker, path }) => {
        assert(path !== undefined, "a new copy has a directory");
        return { brokerId: broker.nodeId, path };
      }),
    bytes: sizeBytes * copies.length,
    ...cause,
  };
}
