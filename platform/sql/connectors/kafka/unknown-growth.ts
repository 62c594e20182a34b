// Tells from where a topic's keys lie whether it has grown in a way across which its readers cannot keep their order.
import type { GrowthMark } from "@blumfeld/core/model";
import { fits, fittingLayouts, type PlacedKey, partitionerNames, partitioners } from "@blumfeld/core/protocol";

export interface UnknownGrowth {
  /** The numbers of partitions that would explain the keys, each a multiple of the one before. Null if there are none. */
  readonly earlierCounts: readonly number[] | null;
}

/** Null if the keys are where the recorded growths put them, or if no known partitioner has placed them. */
export function unknownGrowthOf(
  keys: readonly PlacedKey[],
  count: number,
  recorded: readonly GrowthMark[],
): UnknownGrowth | null {
  // Every key once belonged to partition 0, so keys that are only there show nothing.
  if (keys.every(({ partition }) => partition === 0)) return null;
  const counts = [count];
  for (const { parentCount } of recorded.filter((each) => each.parentCount < count).reverse()) {
    if (counts.at(-1)! % parentCount !== 0) break;
    counts.push(parentCount);
  }
  const explains = (partitioner: (typeof partitionerNames)[number]) =>
    keys.every(({ key, partition }) => fits({ partitioner, counts }, key, partition));
  if (partitionerNames.some(explains)) return null;
  const [layout] = fittingLayouts(keys, count);
  if (layout !== undefined) return { earlierCounts: layout.counts.slice(1).reverse() };
  const hasGrown = partitionerNames.some((name) =>
    keys.every(({ key, partition }) => {
      for (let earlier = count; earlier > partition; earlier--)
        if ((partitioners[name](key, earlier) ?? partition) === partition) return true;
      return false;
    }),
  );
  return hasGrown ? { earlierCounts: null } : null;
}
