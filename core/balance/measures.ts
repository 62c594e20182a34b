// The quantities that the planner evens out between brokers, and how far each broker is from its share of one.
import { amount, type Broker, type Layout } from "./layout.ts";
import type { Rule, Standing } from "./picture.ts";

export interface Measure {
  readonly index: number;
  readonly rule: Rule;
  readonly name: string;
  /** Percentages are of the mean, or of this if the mean is smaller: a nearly empty or idle cluster is even enough. */
  readonly unitMin: number;
  /** By which part the amount of one partition changes by itself from one minute to the next. */
  readonly fluctuation: number;
}

const rate = { unitMin: 100 * 1024, fluctuation: 0.2 };
const steady = { unitMin: 1, fluctuation: 0 };

/** What only copying changes, the most important first. */
export const replicaMeasures: readonly Measure[] = [
  { index: amount.load, rule: "load", name: "bytes in", ...rate },
  { index: amount.size, rule: "size", name: "bytes stored", ...steady, unitMin: 4 * 1024 * 1024 },
  { index: amount.count, rule: "count", name: "replica count", ...steady },
];

/** What an election changes. */
export const leaderMeasures: readonly Measure[] = [
  { index: amount.leaderLoad, rule: "leaders", name: "client traffic", ...rate },
  { index: amount.leaderCount, rule: "leaders", name: "leader count", ...steady },
];

/** A measure in one layout. */
export class Scale {
  readonly measure: Measure;
  readonly index: number;
  /** What a broker with a whole share should have. */
  readonly mean: number;
  readonly unit: number;
  /** How far a broker may be from its share. */
  readonly tolerance: number;

  constructor({ options, takers }: Layout, measure: Measure) {
    const total = takers.reduce((sum, { sums }) => sum + sums[measure.index]!, 0);
    const shares = takers.reduce((sum, { picture }) => sum + picture!.share, 0);
    this.measure = measure;
    this.index = measure.index;
    this.mean = shares === 0 ? 0 : total / shares;
    this.unit = Math.max(this.mean, measure.unitMin);
    this.tolerance = (this.unit * options.imbalancePercent) / 100;
  }

  /** Negative if the broker has less than its share. */
  excess({ picture, sums }: Broker): number {
    return sums[this.index]! - this.mean * picture!.share;
  }

  /** How much the broker's sum changes by chance, if its partitions fluctuate independently. */
  noise(broker: Broker): number {
    let squares = 0;
    for (const { amounts, brokers } of broker.held)
      if (this.index < amount.leaderLoad || brokers[0] === broker) squares += amounts[this.index]! ** 2;
    return this.measure.fluctuation * Math.sqrt(squares);
  }
}

const scalesOf = (layout: Layout): Scale[] =>
  [...replicaMeasures, ...leaderMeasures].map((one) => new Scale(layout, one));

export function standingOf(layout: Layout): Standing {
  const scales = scalesOf(layout);
  return new Map(layout.takers.map((one) => [one.nodeId, scales.map((scale) => scale.excess(one) / scale.unit)]));
}

/** Whether every broker still stands where it did, apart from half the tolerance and from chance. */
export function isStill(layout: Layout, standing: Standing): boolean {
  if (layout.takers.map(({ nodeId }) => nodeId).join() !== [...standing.keys()].join()) return false;
  return scalesOf(layout).every((scale, at) =>
    layout.takers.every((broker) => {
      const drift =
        Math.abs(scale.excess(broker) - standing.get(broker.nodeId)![at]! * scale.unit) - scale.tolerance / 2;
      return drift <= 0 || drift <= scale.noise(broker);
    }),
  );
}
