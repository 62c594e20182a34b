// The quantities that the planner evens out between brokers, and how far each broker is from its share of one.

import { mebibyte, sum } from "../base/index.ts";
import type { Deviations, Rule } from "./cluster-state.ts";
import { amount, type Broker, type Layout } from "./layout.ts";

export interface Measure {
  readonly index: number;
  readonly rule: Rule;
  readonly name: string;
  /** Percentages are of the mean, or of this if the mean is smaller: a nearly empty or idle cluster is even enough. */
  readonly unitMin: number;
  /** By which fraction the amount of one partition changes by itself from one minute to the next. */
  readonly fluctuation: number;
}

const rate = { unitMin: 100 * 1024, fluctuation: 0.2 };
const steady = { unitMin: 1, fluctuation: 0 };

/** The measures that only copying replicas changes, the most important first. */
export const replicaMeasures: readonly Measure[] = [
  { index: amount.load, rule: "load", name: "bytes in", ...rate },
  { index: amount.size, rule: "size", name: "bytes stored", ...steady, unitMin: 4 * mebibyte },
  { index: amount.count, rule: "count", name: "replica count", ...steady },
];

/** The measures that an election changes. */
export const leaderMeasures: readonly Measure[] = [
  { index: amount.leaderLoad, rule: "leaders", name: "client traffic", ...rate },
  { index: amount.leaderCount, rule: "leaders", name: "leader count", ...steady },
];

/**
 * Applies a measure to one layout: what each broker's fair share is, and how far the broker is from it. It is asked
 * only about eligible brokers, which are registered and so have a state.
 */
export class Scale {
  readonly measure: Measure;
  readonly index: number;
  /** What a broker with a whole share should have. */
  readonly mean: number;
  /** What percentages refer to: the mean, or the measure's `unitMin` if that is larger. */
  readonly unit: number;
  /** How far a broker may be from its share. */
  readonly tolerance: number;

  /**
   * Computes the mean and the tolerance of a measure over the brokers that may get replicas. A broker's `share` is its
   * weight, which is 1 for an ordinary broker.
   */
  constructor({ options, eligibleBrokers }: Layout, measure: Measure) {
    const total = sum(eligibleBrokers, ({ sums }) => sums[measure.index]!);
    const shares = sum(eligibleBrokers, ({ state }) => state!.share);
    this.measure = measure;
    this.index = measure.index;
    this.mean = shares === 0 ? 0 : total / shares;
    this.unit = Math.max(this.mean, measure.unitMin);
    this.tolerance = (this.unit * options.imbalancePercent) / 100;
  }

  /** How much more than its share the broker has. Negative if it has less. */
  excess({ state, sums }: Broker): number {
    return sums[this.index]! - this.mean * state!.share;
  }

  /**
   * How much the broker's sum changes by chance, if its partitions fluctuate independently. It is the standard
   * deviation of the sum. The measures from `amount.leaderLoad` on count only the partitions that the broker leads.
   */
  noise(broker: Broker): number {
    let squares = 0;
    for (const { amounts, brokers } of broker.hosted)
      if (this.index < amount.leaderLoad || brokers[0] === broker) squares += amounts[this.index]! ** 2;
    return this.measure.fluctuation * Math.sqrt(squares);
  }
}

const scalesOf = (layout: Layout): Scale[] =>
  [...replicaMeasures, ...leaderMeasures].map((one) => new Scale(layout, one));

/** Records how far each broker is from its shares, so that a later plan can tell whether anything has changed. */
export function deviationsOf(layout: Layout): Deviations {
  const scales = scalesOf(layout);
  return new Map(
    layout.eligibleBrokers.map((one) => [one.nodeId, scales.map((scale) => scale.excess(one) / scale.unit)]),
  );
}

/**
 * Whether the eligible brokers are the same as when `deviations` was recorded, and none has drifted from its values by
 * more than half the tolerance plus its random fluctuation.
 */
export function hasNotDrifted(layout: Layout, deviations: Deviations): boolean {
  if (layout.eligibleBrokers.map(({ nodeId }) => nodeId).join() !== [...deviations.keys()].join()) return false;
  return scalesOf(layout).every((scale, at) =>
    layout.eligibleBrokers.every((broker) => {
      const recorded = deviations.get(broker.nodeId)![at]! * scale.unit;
      const beyondHalfTolerance = Math.abs(scale.excess(broker) - recorded) - scale.tolerance / 2;
      // The first test only saves computing the noise, which is never negative.
      return beyondHalfTolerance <= 0 || beyondHalfTolerance <= scale.noise(broker);
    }),
  );
}
