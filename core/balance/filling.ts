// Gives a nearly empty broker a cross-section of the others' replicas. Filled by one measure after another, it would get
// the busiest topics alone, and then have no load to spare for its share of the bytes and the replicas.
import { mayCopy } from "./evening.ts";
import { amount, type Broker, type Layout } from "./layout.ts";
import { replicaMeasures, Scale } from "./measures.ts";

/** A broker with less than this part of its share in every measure is filled. */
const emptyPart = 0.5;
/** Fewer replicas than this are better chosen one by one. */
const sampleCountMin = 100;

export function fill(layout: Layout): void {
  const scales = replicaMeasures.map((measure) => new Scale(layout, measure));
  const count = scales[amount.count]!;
  const isEmpty = ({ picture, sums }: Broker) =>
    scales.every(({ index, mean }) => sums[index]! <= emptyPart * mean * picture!.share);
  for (const target of layout.takers.filter((one) => isEmpty(one) && -count.excess(one) >= sampleCountMin)) {
    const cause = { rule: "size" as const, reason: `broker ${target.nodeId} has less than half of its share` };
    for (const source of layout.takers.toSorted((a, b) => count.excess(b) - count.excess(a))) {
      // The rest is left to the measures, which then still have room to choose.
      const wanted = Math.min(count.excess(source), -count.excess(target) - count.tolerance / 4);
      if (wanted < 1) break;
      const movable = [...source.held].filter((one) => mayCopy(layout, one, source, target));
      for (let position = 0; position < movable.length; position += Math.max(1, movable.length / wanted)) {
        const one = movable[Math.floor(position)]!;
        const at = one.brokers.indexOf(source);
        const directory = layout.directoryFor(one, at, target, layout.options.diskPercentMax);
        const fits = (scale: Scale): boolean =>
          one.amounts[scale.index]! <= Math.min(scale.excess(source), -scale.excess(target)) + scale.tolerance / 2;
        if (directory !== null && scales.every(fits)) layout.move(one, at, target, directory, cause);
      }
    }
  }
}
