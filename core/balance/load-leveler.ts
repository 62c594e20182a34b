// Evens out one measure, such as the stored bytes, between the brokers. It never undoes a safety rule or a more important
// measure.
//
// Leveling begins when a broker is outside the tolerance, and continues until all are within half of it. The moves are
// kept only if together they gain more than the random fluctuation of the load could take back. Both rules keep
// replicas from moving back and forth.
//
// A `Scale` applies one measure to the planned layout. Its `excess` is how much more than its fair share a broker has,
// and its `tolerance` is how far from that share a broker may be. "Earlier" measures are the more important ones.
import { assert, sum } from "../base/index.ts";
import { amount, type Broker, type Cause, isDemoted, type Layout, type PlacedPartition } from "./layout.ts";
import { leaderMeasures, type Measure, replicaMeasures, Scale } from "./measures.ts";

/** The least gain of a broker that is worth any moves, as a fraction of the tolerance. */
const gainMin = 0.2;
/** Moving a partition with more than this fraction of the gap between two brokers would mostly swap their roles. */
const gapPartMax = 0.8;
/** How much of an earlier measure's tolerance a later one may use. */
const tolerancePartMax = 0.8;
/** What a move costs apart from its bytes, as a fraction of the mean partition's size. */
const moveOverhead = 0.1;
/** The least gain for each byte copied, where moving a mean partition has about 1. */
const efficiencyMin = 0.1;
/** How much more a measure weighs than the next. */
const precedence = 30;
/** The weight of spreading a topic over the brokers. It is only large enough to decide between equal choices. */
const topicWeight = 1e-4;

export class LoadLeveler {
  private readonly layout: Layout;
  private readonly scale: Scale;
  /** The more important measures, which must stay even. */
  private readonly earlier: readonly Scale[];
  /** Whether the measure is changed by elections, and not by copying replicas. */
  private readonly isOfLeaders: boolean;
  /** The cost of a move for each byte and by itself, in this measure's amounts. */
  private readonly byteCost: number;
  private readonly moveCost: number;
  /** The broker to which this leveler has last moved a replica of each partition. */
  private readonly copiedTo = new Map<PlacedPartition, Broker>();

  /**
   * Prepares the leveling of one measure. It also converts the cost of a move, both per byte copied and per move, into
   * the units of this measure, so that a move's gain can be divided by its cost. Changing a leader copies no bytes.
   */
  constructor(layout: Layout, measure: Measure, earlier: readonly Measure[]) {
    this.layout = layout;
    this.scale = new Scale(layout, measure);
    this.earlier = earlier.map((one) => new Scale(layout, one));
    this.isOfLeaders = measure.index >= amount.leaderLoad;
    const unitsPer = (index: number): number => this.scale.unit / new Scale(layout, replicaMeasures[index]!).unit;
    this.byteCost = this.isOfLeaders ? 0 : unitsPer(amount.size);
    this.moveCost = moveOverhead * unitsPer(amount.count);
  }

  /**
   * Levels the brokers, and undoes the moves unless they gain enough. Returns whether the layout has changed. For the
   * stored bytes there is a second attempt, `exchange`, which trades busy partitions for large ones.
   */
  apply(): boolean {
    const { layout, scale } = this;
    // The moves are kept only if one of the brokers outside the tolerance gets this close to its share.
    const goals = layout.eligibleBrokers.flatMap((broker) => {
      const distance = Math.abs(scale.excess(broker));
      if (distance <= scale.tolerance) return [];
      return [{ broker, distanceMax: distance - gainMin * scale.tolerance - scale.noise(broker) }];
    });
    if (goals.length === 0) return false;
    const measures = this.isOfLeaders ? leaderMeasures : replicaMeasures;
    const before = unevenness(layout, measures);
    const hasGained = () =>
      goals.some(({ broker, distanceMax }) => Math.abs(scale.excess(broker)) <= distanceMax) &&
      unevenness(layout, measures) < before;
    const directly = (): boolean => {
      this.level();
      return hasGained();
    };
    const byExchange = (): boolean => {
      // The exchange must leave the more important measures, such as the traffic, as even as they were.
      const keepsLoad = this.exchange();
      return keepsLoad && hasGained();
    };
    const isKept = layout.tentatively(directly);
    // Only the measure of stored bytes has this second way.
    if (isKept || scale.index !== amount.size) return isKept;
    return layout.tentatively(byExchange);
  }

  /**
   * Helps a broker that has its share of the load but not of the bytes: large partitions go one way, and busy ones the
   * other. It levels the bytes without regard to the load, and then the load again. Returns whether the load is as even
   * as before.
   */
  private exchange(): boolean {
    const { layout } = this;
    // All distances within the tolerance count as equal, so a broker may drift as long as it stays inside.
    const distances = (scale: Scale): number[] =>
      layout.eligibleBrokers.map((broker) => Math.max(scale.tolerance, Math.abs(scale.excess(broker))));
    const before = this.earlier.flatMap(distances);
    for (const { measure } of [this.scale, ...this.earlier]) new LoadLeveler(layout, measure, []).level();
    return this.earlier.flatMap(distances).every((distance, at) => distance <= before[at]!);
  }

  /**
   * Pairs the least loaded brokers with the most loaded ones, and transfers partitions until no pair can improve. Each
   * transfer lowers the sum of the squared excesses, so the loop ends.
   */
  private level(): void {
    const { layout, scale } = this;
    const { name, rule } = scale.measure;
    const percents = new Map(
      layout.eligibleBrokers.map((broker) => [broker, Math.round((100 * broker.sums[scale.index]!) / scale.mean)]),
    );
    // For each target, the sources that had nothing to give it.
    const exhausted = new Map(layout.eligibleBrokers.map((broker) => [broker, new Set<Broker>()]));
    const ranked = () => layout.eligibleBrokers.toSorted((a, b) => scale.excess(a) - scale.excess(b));
    let isChanged = true;
    while (isChanged) {
      isChanged = false;
      for (const target of ranked()) {
        const tried = exhausted.get(target);
        assert(tried !== undefined, "a target is a broker that takes replicas");
        for (const source of ranked().reverse()) {
          if (!this.isUneven(source, target)) break;
          if (tried.has(source) || !this.mayCrossRacks(source, target)) continue;
          const reason = `${name}: broker ${source.nodeId} has ${percents.get(source)} % of the mean, broker ${target.nodeId} has ${percents.get(target)} %`;
          const hasMoved = this.transfer(source, target, { rule, reason });
          if (hasMoved) isChanged = true;
          else tried.add(source);
        }
      }
    }
  }

  /**
   * Whether it is worth searching for a replica to move between two brokers. It is not if they are in different racks
   * that each have as many replicas as there are partitions. Each partition then has one replica in either rack, and a
   * move would put two into one. This only saves time where racks of different sizes keep brokers uneven.
   */
  private mayCrossRacks({ rack: from }: Broker, { rack: to }: Broker): boolean {
    if (this.isOfLeaders || from === to) return true;
    const { brokers, partitions } = this.layout;
    const countIn = (rack: number) => sum(brokers, (one) => (one.rack === rack ? one.hosted.size : 0));
    return countIn(from) !== partitions.length || countIn(to) !== partitions.length;
  }

  /** Whether two brokers are more than half the tolerance apart, and one of them is that far from its share. */
  private isUneven(source: Broker, target: Broker): boolean {
    const sourceExcess = this.scale.excess(source);
    const targetExcess = this.scale.excess(target);
    const halfTolerance = this.scale.tolerance / 2;
    return (
      sourceExcess - targetExcess > halfTolerance && (sourceExcess > halfTolerance || targetExcess < -halfTolerance)
    );
  }

  /**
   * Moves the best partitions, or their leadership, from `source` to `target` until one of the two has its share.
   * Returns whether it has moved any.
   */
  private transfer(source: Broker, target: Broker, cause: Cause): boolean {
    const { layout, scale } = this;
    const sourceExcess = scale.excess(source);
    const targetExcess = scale.excess(target);
    const gap = sourceExcess - targetExcess;
    // If the brokers are on opposite sides of their shares, it is enough to take the nearer one a little past its
    // share.
    const areOnOppositeSides = sourceExcess > 0 && targetExcess < 0;
    const enough = areOnOppositeSides
      ? Math.min(sourceExcess, -targetExcess) + scale.tolerance / 4
      : Number.POSITIVE_INFINITY;
    // Moving half of the gap makes the two equal, so more is never wanted.
    let remaining = Math.min(enough, gap / 2);
    let isChanged = false;
    for (const partition of this.candidates(source, target, remaining, gap)) {
      const value = partition.amounts[scale.index]!;
      // Only the first partition may be larger than what remains. Without that exception, nothing could move if all
      // partitions were large.
      const overshoots = isChanged && value > remaining;
      if (overshoots || !this.keepsEarlier(partition, source, target)) continue;
      const at = partition.brokers.indexOf(source);
      if (this.isOfLeaders) layout.lead(partition, partition.brokers.indexOf(target), cause);
      else {
        const directory = layout.directoryFor(partition, at, target, layout.options.diskPercentMax);
        if (directory === null) continue;
        layout.move(partition, at, target, directory, cause);
        this.copiedTo.set(partition, target);
      }
      remaining -= value;
      isChanged = true;
      if (remaining < scale.tolerance / 4) break;
    }
    return isChanged;
  }

  /**
   * The partitions that may move, ordered by their gain for each byte copied. Among equals, those come first that
   * spread their topic. `wanted` is the amount to move, and `gap` is the difference between the two brokers.
   */
  private candidates(source: Broker, target: Broker, wanted: number, gap: number): PlacedPartition[] {
    const scored: { partition: PlacedPartition; score: number }[] = [];
    for (const partition of source.hosted) {
      if (!this.mayMove(partition, source, target)) continue;
      const value = partition.amounts[this.scale.index]!;
      // A partition up to the wanted amount gains all of its value. A larger one overshoots, so its gain falls in a
      // straight line, to 0 for one as large as the whole gap, which would only swap the two brokers' roles.
      const gain = value <= wanted ? value : (wanted * (gap - value)) / (gap - wanted);
      const score = gain / (this.moveCost + this.byteCost * partition.state.sizeBytes);
      if (value > gapPartMax * gap || score < efficiencyMin || !this.keepsEarlier(partition, source, target)) continue;
      // A replica that this plan has only just put on the source is preferred. It has to be copied anyway, so sending
      // it elsewhere costs no further bytes.
      scored.push({ partition, score: this.copiedTo.get(partition) === source ? 2 * score : score });
    }
    if (scored.length === 0) return [];
    const byScore = () => scored.toSorted((a, b) => b.score - a.score || a.partition.index - b.partition.index);
    const sourceTopicCounts = this.topicCounts(source);
    const targetTopicCounts = this.topicCounts(target);
    for (const candidate of byScore()) {
      // The score rises if the source has more of this topic's partitions than the target, and falls if it has fewer.
      const { topic } = candidate.partition.state;
      candidate.score *= 1 + topicWeight * (sourceTopicCounts.get(topic)! - (targetTopicCounts.get(topic) ?? 0));
      // Moving this partition would narrow the topic's difference by two, which counts for its next candidate.
      sourceTopicCounts.set(topic, sourceTopicCounts.get(topic)! - 2);
    }
    return byScore().map(({ partition }) => partition);
  }

  /** How many partitions of each topic the broker hosts or, for a measure of leaders, leads. */
  private topicCounts(broker: Broker): Map<string, number> {
    const counts = new Map<string, number>();
    for (const { brokers, state } of broker.hosted)
      if (!this.isOfLeaders || brokers[0] === broker) counts.set(state.topic, (counts.get(state.topic) ?? 0) + 1);
    return counts;
  }

  /**
   * Whether the partition's replica may move from `source` to `target` for balance. For a measure of leaders, the
   * question is whether its leadership may, which needs a replica on `target` already.
   */
  private mayMove(partition: PlacedPartition, source: Broker, target: Broker): boolean {
    if (!this.isOfLeaders) return mayCopy(this.layout, partition, source, target);
    return (
      partition.brokers[0] === source && partition.brokers.includes(target) && isFreeToMove(partition, source, target)
    );
  }

  /** Whether all more important measures stay even if the partition goes from `source` to `target`. */
  private keepsEarlier(partition: PlacedPartition, source: Broker, target: Broker): boolean {
    for (const scale of this.earlier) if (!staysEven(scale, partition, source, target)) return false;
    return true;
  }
}

/**
 * The imbalance of all measures as one weighted number. Moves are kept only if they lower it, so two measures cannot
 * undo each other's moves forever.
 */
function unevenness(layout: Layout, measures: readonly Measure[]): number {
  let total = 0;
  for (const measure of measures) {
    const scale = new Scale(layout, measure);
    // The measures come in the order of their importance, so this gives all earlier ones more weight.
    total *= precedence;
    for (const broker of layout.eligibleBrokers) {
      // Squaring makes one broker that is far from its share count more than several that are a little off.
      const beyondTolerance = Math.max(0, Math.abs(scale.excess(broker)) - tolerancePartMax * scale.tolerance);
      total += (beyondTolerance / scale.unit) ** 2;
    }
  }
  return total;
}

/**
 * Whether a replica may move from `source` to `target` for balance alone. It must not get closer to the partition's
 * other replicas, or go to a broker on which it has failed.
 */
export function mayCopy(layout: Layout, partition: PlacedPartition, source: Broker, target: Broker): boolean {
  const { brokers, state } = partition;
  const at = brokers.indexOf(source);
  if (brokers.includes(target) || layout.distance(partition, at, target) < layout.distance(partition, at, source))
    return false;
  const isAvoided = state.avoided.includes(target.nodeId) || state.offlineReplicas.includes(target.nodeId);
  return !isAvoided && isFreeToMove(partition, source, target);
}

/**
 * Whether the partition may move from `source` to `target` for balance. It must be "free": not moving, excluded or in a
 * cooldown. A demoted broker, which an operator does not want to lead, gets no leadership. And a replica in one of the
 * racks that are configured for the partition's leader stays in those racks.
 */
function isFreeToMove(partition: PlacedPartition, source: Broker, target: Broker): boolean {
  if (partition.brokers[0] === source && isDemoted(target)) return false;
  return partition.state.freedom === "free" && (mayLead(partition, target) || !mayLead(partition, source));
}

/** Whether the broker is in one of the racks in which the partition's leader belongs. */
export function mayLead({ state: { leaderRacks } }: PlacedPartition, { state }: Broker): boolean {
  return leaderRacks.length === 0 || leaderRacks.includes(state?.rack ?? "");
}

/**
 * Whether moving the partition leaves an already leveled measure even: the move improves it, or leaves both brokers
 * near each other or near their shares.
 */
function staysEven(scale: Scale, partition: PlacedPartition, source: Broker, target: Broker): boolean {
  const value = partition.amounts[scale.index]!;
  const sourceExcessAfter = scale.excess(source) - value;
  const targetExcessAfter = scale.excess(target) + value;
  const gapAfter = targetExcessAfter - sourceExcessAfter;
  const excessMax = tolerancePartMax * scale.tolerance;
  // A move shifts the gap by twice its value, so a gap of at most `value` is no wider than it was before.
  const isGapAcceptable = gapAfter <= Math.max(value, scale.tolerance / 2);
  const areNearShares = targetExcessAfter <= excessMax && sourceExcessAfter >= -excessMax;
  return value === 0 || isGapAcceptable || areNearShares;
}
