// Gives a nearly empty broker a cross-section of the others' replicas. Filled by one measure after another, it would get
// the busiest topics alone, and then have no load to spare for its share of the bytes and the replicas.

import { amount, type Broker, type Layout } from "./layout.ts";
import { mayCopy } from "./load-leveler.ts";
import { replicaMeasures, Scale } from "./measures.ts";

/** A broker with less than this part of its share in every measure is filled. */
const emptyPart = 0.5;
/** Fewer replicas than this are better chosen one by one. */
const sampleCountMin = 100;

/**
 * Moves evenly spaced samples of the fullest brokers' replicas to each broker that is nearly empty. A scale compares
 * the brokers in one measure (bytes in, bytes stored or replica count), and its `excess` is how much more than its fair
 * share a broker has. A replica moves only if that takes neither broker much past its share in any measure.
 */
export function fill(layout: Layout): void {
  const scales = replicaMeasures.map((measure) => new Scale(layout, measure));
  const countScale = scales[amount.count]!;
  // Only registered brokers are eligible, so each has a state.
  const isNearlyEmpty = ({ state, sums }: Broker) =>
    scales.every(({ index, mean }) => sums[index]! <= emptyPart * mean * state!.share);
  const replicasLacking = (broker: Broker): number => -countScale.excess(broker);
  const targets = layout.eligibleBrokers.filter(
    (broker) => isNearlyEmpty(broker) && replicasLacking(broker) >= sampleCountMin,
  );
  for (const target of targets) {
    const cause = { rule: "size" as const, reason: `broker ${target.nodeId} has less than half of its share` };
    for (const source of layout.eligibleBrokers.toSorted((a, b) => countScale.excess(b) - countScale.excess(a))) {
      // The target is left a quarter of the tolerance below its share of replicas, so that the later leveling by load
      // and size still has room to add some.
      const sampleSize = Math.min(countScale.excess(source), replicasLacking(target) - countScale.tolerance / 4);
      if (sampleSize < 1) break;
      const movable = [...source.hosted].filter((partition) => mayCopy(layout, partition, source, target));
      // A replica is taken at every `stride` positions, so that the sample is spread over all of the source's topics.
      const stride = Math.max(1, movable.length / sampleSize);
      for (let position = 0; position < movable.length; position += stride) {
        const partition = movable[Math.floor(position)]!;
        const at = partition.brokers.indexOf(source);
        const directory = layout.directoryFor(partition, at, target, layout.options.diskPercentMax);
        const fits = (scale: Scale): boolean =>
          partition.amounts[scale.index]! <=
          Math.min(scale.excess(source), -scale.excess(target)) + scale.tolerance / 2;
        if (directory !== null && scales.every(fits)) layout.move(partition, at, target, directory, cause);
      }
    }
  }
}
