// Pairs the schemas of two lists so that as many pairs as possible fit (a maximum bipartite matching).
import type { Steps } from "../steps.ts";

/**
 * Returns, for each index in the first list (left), the index of its partner in the second list (right), or -1 if it has none. `order`: the partners to try for
 * an index on the left, the likely ones first. `fits`: whether two may be partners. It is not called for all pairs: if the lists are nearly the same, only
 * about once for each entry.
 */
export function* maximumMatching(
  leftCount: number,
  rightCount: number,
  order: (left: number) => Iterable<number>,
  fits: (left: number, right: number) => Steps<boolean>,
): Steps<readonly number[]> {
  const partnerOfLeft = new Array<number>(leftCount).fill(-1);
  const partnerOfRight = new Array<number>(rightCount).fill(-1);
  const reachedFrom = new Array<number>(rightCount);
  for (let start = 0; start < leftCount; start++) {
    reachedFrom.fill(-1);
    const queue = [start];
    for (let free = -1; queue.length > 0 && free < 0;) {
      const left = queue.shift()!;
      for (const right of order(left)) {
        if (reachedFrom[right] !== -1 || !(yield* fits(left, right))) continue;
        reachedFrom[right] = left;
        const other = partnerOfRight[right]!;
        if (other >= 0) queue.push(other);
        else {
          free = right;
          break;
        }
      }
      // The search has found an entry of the right list that has no partner: `free`. It becomes the partner of the left entry from which the search reached it.
      // If that left entry had another partner, the former partner is free now, and gets a new partner in the same way. The loop ends at `start`, the left
      // entry that had no partner before. There is now one more pair.
      while (free >= 0) {
        const from = reachedFrom[free]!;
        const next = partnerOfLeft[from]!;
        partnerOfLeft[from] = free;
        partnerOfRight[free] = from;
        if (from === start) break;
        free = next;
      }
    }
  }
  return partnerOfLeft;
}
