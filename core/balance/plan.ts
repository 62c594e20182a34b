// From a picture of a cluster to the moves that make it safe and even. The same picture gives the same plan.
import { assert } from "../base/index.ts";
import { Evening, mayLead } from "./evening.ts";
import { fill } from "./filling.ts";
import { amount, isDemoted, Layout, laggardOf, type Placed } from "./layout.ts";
import { isStill, leaderMeasures, type Measure, replicaMeasures, Scale, standingOf } from "./measures.ts";
import {
  type ClusterPicture,
  isSameList,
  type Move,
  type Obstacle,
  type Plan,
  type PlanOptions,
  partitionName,
  rules,
  type Standing,
} from "./picture.ts";
import { Safety } from "./safety.ts";

export const planDefaults: PlanOptions = {
  evensOut: true,
  brokerDownMs: 900_000,
  diskPercentMax: 80,
  imbalancePercent: 10,
};

/** A later measure's moves can make room for an earlier one's, so all are tried again, but at most this often. */
const passesMax = 50;

export function planMoves(picture: ClusterPicture, options: PlanOptions): Plan {
  const layout = new Layout(picture, options);
  const before = layout.figures();
  const safety = new Safety(layout);
  safety.apply();
  const { obstacles, settled } = options.evensOut ? evenOut(layout) : { obstacles: [], settled: null };
  const urgency = ({ cause }: Placed): number => rules.indexOf(cause!.rule);
  const moves = layout.partitions
    .filter(({ cause }) => cause !== null)
    .sort((a, b) => urgency(a) - urgency(b) || a.picture.isr.length - b.picture.isr.length)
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

/** The first step of a drain, which copies nothing: in-sync replicas on other brokers take over the leadership. */
export function planHandovers({ brokers, partitions }: ClusterPicture): Move[] {
  const draining = new Set(brokers.filter(({ isDraining }) => isDraining).map(({ nodeId }) => nodeId));
  if (draining.size === 0) return [];
  const unfit = new Set(brokers.filter((one) => one.isDraining || one.isDemoted).map(({ nodeId }) => nodeId));
  const led = new Map(brokers.map(({ nodeId }) => [nodeId, 0]));
  for (const { leader } of partitions) if (led.has(leader)) led.set(leader, led.get(leader)! + 1);
  return partitions.flatMap(({ freedom, isr, leader, partition, replicas: from, topic }): Move[] => {
    if (!draining.has(leader) || freedom === "moving" || from.some((id) => !led.has(id))) return [];
    const [heir] = from.filter((id) => isr.includes(id) && !unfit.has(id)).sort((a, b) => led.get(a)! - led.get(b)!);
    if (heir === undefined) return [];
    led.set(heir, led.get(heir)! + 1);
    const replicas = [heir, ...from.filter((id) => id !== heir)];
    const reason = `broker ${leader} is being drained, and gives up its leadership first`;
    return [{ topic, partition, from, replicas, directories: [], bytes: 0, rule: "drain", reason }];
  });
}

/** Why this is not the time to even out the brokers, as during a rolling restart; null if it is. */
export function unrestIn(picture: ClusterPicture): string | null {
  return unrest(new Layout(picture, planDefaults));
}

function unrest({ brokers, partitions }: Layout): string | null {
  for (const one of partitions) {
    const laggard = one.picture.freedom === "moving" ? undefined : laggardOf(one);
    if (laggard !== undefined) return `${partitionName(one.picture)} is out of sync on broker ${laggard}`;
  }
  const silent = brokers.find(({ directories, held }) => directories.length === 0 && held.size > 0);
  return silent === undefined ? null : `broker ${silent.nodeId} does not describe its log directories`;
}

function evenOut(layout: Layout): { obstacles: Obstacle[]; settled: Standing | null } {
  const pause = unrest(layout);
  if (pause !== null)
    return {
      obstacles: [{ rule: "load", brokerId: null, reason: `balancing waits, because ${pause}` }],
      settled: null,
    };
  const { settled } = layout.options;
  const isSettled = settled != null && isStill(layout, settled);
  if (!isSettled) {
    fill(layout);
    settle(layout, replicaMeasures);
  }
  // Leaders come last, because a replica that moves takes its leadership with it.
  const misplaced = leadInRacks(layout);
  if (!isSettled) settle(layout, leaderMeasures);
  const obstacles = [...hotPartitions(layout), ...cordons(layout), ...misplaced];
  return { obstacles, settled: isSettled ? settled : standingOf(layout) };
}

function settle(layout: Layout, measures: readonly Measure[]): void {
  for (let pass = 0; pass < passesMax; pass++) {
    const changes = measures.map((measure, at) => new Evening(layout, measure, measures.slice(0, at)).apply());
    if (!changes.includes(true)) return;
  }
}

function leadInRacks(layout: Layout): Obstacle[] {
  return layout.partitions.flatMap((one): Obstacle[] => {
    const { freedom, leaderRacks } = one.picture;
    if (freedom !== "free" || mayLead(one, one.brokers[0]!)) return [];
    const racks = `rack ${leaderRacks.join(" or ")}`;
    const at = one.brokers.findIndex((broker) => !broker.isLeaving && !isDemoted(broker) && mayLead(one, broker));
    if (at < 0) {
      const demoted = one.brokers.find((broker) => isDemoted(broker) && mayLead(one, broker));
      const except = demoted === undefined ? "" : `, except on the demoted broker ${demoted.nodeId}`;
      const reason = `${partitionName(one.picture)} has no replica in ${racks}${except}`;
      return [{ rule: "leaders", brokerId: null, reason }];
    }
    layout.lead(one, at, { rule: "leaders", reason: `its leader belongs in ${racks}` });
    return [];
  });
}

function hotPartitions(layout: Layout): Obstacle[] {
  const { mean, tolerance, unit } = new Scale(layout, leaderMeasures[0]!);
  const hot = layout.partitions.filter(({ amounts }) => mean > 0 && amounts[amount.leaderLoad]! > unit + tolerance);
  return hot.map(({ amounts, brokers, picture }) => ({
    rule: "load",
    brokerId: brokers[0]!.nodeId,
    reason: `${partitionName(picture)} is hot: alone it has ${Math.round((100 * amounts[amount.leaderLoad]!) / mean)} % of a broker's share of the traffic; \`blum topic hot ${picture.topic}\` says why`,
  }));
}

function cordons({ brokers, takers }: Layout): Obstacle[] {
  const cordoned = brokers.filter((one) => one.directories.length > 0 && !one.isLeaving && !takers.includes(one));
  return cordoned.map(({ nodeId }) => ({
    rule: "count",
    brokerId: nodeId,
    reason: `broker ${nodeId} is cordoned and gets no replicas; \`blum cluster drain ${nodeId}\` empties it, and --cancel lifts the cordon`,
  }));
}

function moveOf({ brokers, cause, directories, picture }: Placed): Move {
  const { partition, paths, replicas: from, sizeBytes, topic } = picture;
  assert(cause !== null, "a partition that moves has a cause");
  const copies = brokers
    .map((broker, at) => ({ broker, path: directories[at]?.picture.path, was: from.indexOf(broker.nodeId) }))
    .filter(({ path, was }) => was < 0 || (path !== undefined && paths[was] != null && path !== paths[was]));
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
