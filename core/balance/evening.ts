// Evens out one measure between the brokers, without undoing a safety rule or a measure that comes before it.
//
// It begins when a broker is outside the tolerance, and continues until all are within half of it. The moves are kept
// only if together they gain more than chance could take back. Both keep a cluster from moving back and forth.
import { assert } from "../base/index.ts";
import { amount, type Broker, type Cause, isDemoted, type Layout, type Placed } from "./layout.ts";
import { leaderMeasures, type Measure, replicaMeasures, Scale } from "./measures.ts";

/** The least gain of a broker that is worth any moves, as a part of the tolerance. */
const gainMin = 0.2;
/** A partition with more than this part of the gap between two brokers would mostly make them change places. */
const gapPartMax = 0.8;
/** How much of an earlier measure's tolerance a later one may use. */
const tolerancePartMax = 0.8;
/** What a move costs apart from its bytes, as a part of the mean partition's size. */
const moveOverhead = 0.1;
/** The least gain for each byte copied, where moving a mean partition has about 1. */
const efficiencyMin = 0.1;
/** How much more a measure weighs than the next. */
const precedence = 30;
/** Large enough to decide between equal choices, and no others. */
const topicWeight = 1e-4;

export class Evening {
  private readonly layout: Layout;
  private readonly scale: Scale;
  private readonly earlier: readonly Scale[];
  private readonly isOfLeaders: boolean;
  /** The cost of a move for each byte and by itself, in this measure's amounts. */
  private readonly byteCost: number;
  private readonly moveCost: number;
  private readonly copiedTo = new Map<Placed, Broker>();

  constructor(layout: Layout, measure: Measure, earlier: readonly Measure[]) {
    this.layout = layout;
    this.scale = new Scale(layout, measure);
    this.earlier = earlier.map((one) => new Scale(layout, one));
    this.isOfLeaders = measure.index >= amount.leaderLoad;
    const per = (index: number): number => this.scale.unit / new Scale(layout, replicaMeasures[index]!).unit;
    this.byteCost = this.isOfLeaders ? 0 : per(amount.size);
    this.moveCost = moveOverhead * per(amount.count);
  }

  /** Returns whether anything has changed. */
  apply(): boolean {
    const { layout, scale } = this;
    const goals = layout.takers.flatMap((broker) => {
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
      const keepsLoad = this.exchange();
      return keepsLoad && hasGained();
    };
    const isKept = layout.tentatively(directly);
    if (isKept || scale.index !== amount.size) return isKept;
    return layout.tentatively(byExchange);
  }

  /**
   * For a broker that has its share of the load but not of the bytes: large partitions go one way, and busy ones the
   * other. Returns whether the load is as even as before.
   */
  private exchange(): boolean {
    const { layout } = this;
    const distances = (scale: Scale): number[] =>
      layout.takers.map((one) => Math.max(scale.tolerance, Math.abs(scale.excess(one))));
    const before = this.earlier.flatMap(distances);
    for (const { measure } of [this.scale, ...this.earlier]) new Evening(layout, measure, []).level();
    return this.earlier.flatMap(distances).every((distance, at) => distance <= before[at]!);
  }

  /** Each transfer lowers the sum of the squared excesses, so this ends. */
  private level(): void {
    const { layout, scale } = this;
    const { name, rule } = scale.measure;
    const percents = new Map(
      layout.takers.map((one) => [one, Math.round((100 * one.sums[scale.index]!) / scale.mean)]),
    );
    const exhausted = new Map(layout.takers.map((one) => [one, new Set<Broker>()]));
    const ranked = () => layout.takers.toSorted((a, b) => scale.excess(a) - scale.excess(b));
    for (let isChanged = true; isChanged; ) {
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

  /** Saves the search where racks of different sizes keep brokers uneven: every partition is in both racks once. */
  private mayCrossRacks({ rack: from }: Broker, { rack: to }: Broker): boolean {
    if (this.isOfLeaders || from === to) return true;
    const { brokers, partitions } = this.layout;
    const countIn = (rack: number) => brokers.reduce((sum, one) => sum + (one.rack === rack ? one.held.size : 0), 0);
    return countIn(from) !== partitions.length || countIn(to) !== partitions.length;
  }

  private isUneven(source: Broker, target: Broker): boolean {
    const high = this.scale.excess(source);
    const low = this.scale.excess(target);
    const goal = this.scale.tolerance / 2;
    return high - low > goal && (high > goal || low < -goal);
  }

  /** Moves the best partitions from one broker to the other, until one of the two has its share. */
  private transfer(source: Broker, target: Broker, cause: Cause): boolean {
    const { layout, scale } = this;
    const high = scale.excess(source);
    const low = scale.excess(target);
    const wanted = high > 0 && low < 0 ? Math.min(high, -low) + scale.tolerance / 4 : Number.POSITIVE_INFINITY;
    let left = Math.min(wanted, (high - low) / 2);
    let isChanged = false;
    for (const one of this.candidates(source, target, left, high - low)) {
      const value = one.amounts[scale.index]!;
      if ((isChanged && value > left) || !this.keepsEarlier(one, source, target)) continue;
      const at = one.brokers.indexOf(source);
      if (this.isOfLeaders) layout.lead(one, one.brokers.indexOf(target), cause);
      else {
        const directory = layout.directoryFor(one, at, target, layout.options.diskPercentMax);
        if (directory === null) continue;
        layout.move(one, at, target, directory, cause);
        this.copiedTo.set(one, target);
      }
      left -= value;
      isChanged = true;
      if (left < scale.tolerance / 4) break;
    }
    return isChanged;
  }

  /** What may move, by its gain for each byte copied; of equal ones, first what spreads its topic. */
  private candidates(source: Broker, target: Broker, wanted: number, gap: number): Placed[] {
    const found: { one: Placed; score: number }[] = [];
    for (const one of source.held) {
      if (!this.mayMove(one, source, target)) continue;
      const value = one.amounts[this.scale.index]!;
      const gain = value <= wanted ? value : (wanted * (gap - value)) / (gap - wanted);
      const score = gain / (this.moveCost + this.byteCost * one.picture.sizeBytes);
      if (value > gapPartMax * gap || score < efficiencyMin || !this.keepsEarlier(one, source, target)) continue;
      // A replica that is copied anyway goes elsewhere for nothing.
      found.push({ one, score: this.copiedTo.get(one) === source ? 2 * score : score });
    }
    if (found.length === 0) return [];
    const byScore = () => found.toSorted((a, b) => b.score - a.score || a.one.index - b.one.index);
    const atSource = this.topicCounts(source);
    const atTarget = this.topicCounts(target);
    for (const candidate of byScore()) {
      const { topic } = candidate.one.picture;
      candidate.score *= 1 + topicWeight * (atSource.get(topic)! - (atTarget.get(topic) ?? 0));
      atSource.set(topic, atSource.get(topic)! - 2);
    }
    return byScore().map(({ one }) => one);
  }

  private topicCounts(broker: Broker): Map<string, number> {
    const counts = new Map<string, number>();
    for (const { brokers, picture } of broker.held)
      if (!this.isOfLeaders || brokers[0] === broker) counts.set(picture.topic, (counts.get(picture.topic) ?? 0) + 1);
    return counts;
  }

  private mayMove(one: Placed, source: Broker, target: Broker): boolean {
    if (!this.isOfLeaders) return mayCopy(this.layout, one, source, target);
    return one.brokers[0] === source && one.brokers.includes(target) && isFree(one, source, target);
  }

  private keepsEarlier(one: Placed, source: Broker, target: Broker): boolean {
    for (const scale of this.earlier) if (!keeps(scale, one, source, target)) return false;
    return true;
  }
}

/** One number for all measures, which everything that is kept must lower. So two measures cannot undo each other forever. */
function unevenness(layout: Layout, measures: readonly Measure[]): number {
  return measures.reduce((earlier, measure) => {
    const scale = new Scale(layout, measure);
    const beyond = (one: Broker) => Math.max(0, Math.abs(scale.excess(one)) - tolerancePartMax * scale.tolerance);
    return layout.takers.reduce((sum, one) => sum + (beyond(one) / scale.unit) ** 2, earlier * precedence);
  }, 0);
}

/** Whether a replica may go from `source` to `target` only to even them out. */
export function mayCopy(layout: Layout, one: Placed, source: Broker, target: Broker): boolean {
  const { brokers, picture } = one;
  const at = brokers.indexOf(source);
  if (brokers.includes(target) || layout.distance(one, at, target) < layout.distance(one, at, source)) return false;
  const isShunned = picture.avoided.includes(target.nodeId) || picture.offlineReplicas.includes(target.nodeId);
  return !isShunned && isFree(one, source, target);
}

function isFree(one: Placed, source: Broker, target: Broker): boolean {
  if (one.brokers[0] === source && isDemoted(target)) return false;
  return one.picture.freedom === "free" && (mayLead(one, target) || !mayLead(one, source));
}

export function mayLead({ picture: { leaderRacks } }: Placed, { picture }: Broker): boolean {
  return leaderRacks.length === 0 || leaderRacks.includes(picture?.rack ?? "");
}

/** Whether a measure stays even: the move improves it, or leaves both brokers near their shares or near each other. */
function keeps(scale: Scale, one: Placed, source: Broker, target: Broker): boolean {
  const value = one.amounts[scale.index]!;
  const low = scale.excess(source) - value;
  const high = scale.excess(target) + value;
  const limit = tolerancePartMax * scale.tolerance;
  return value === 0 || high - low <= Math.max(value, scale.tolerance / 2) || (high <= limit && low >= -limit);
}
