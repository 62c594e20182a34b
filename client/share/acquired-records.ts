// Reads the ranges of records that a broker has acquired for a member. Checks the ranges first, because the result has one entry for each offset: a faulty
// range of 2^62 records would exhaust the memory.
import type { ShareFetchResponse } from "@blumfeld/core/protocol";

export type AcquiredRange = ShareFetchResponse["responses"][number]["partitions"][number]["acquiredRecords"][number];

/** The most records of one partition that a response may report as acquired. A response with more is refused. Brokers acquire 2,000 at a time by default. */
const acquiredRecordsMax = 100_000;

/** Returns the offsets in these ranges or, if the ranges are impossible, what is wrong with them. */
export function acquiredOffsets(ranges: readonly AcquiredRange[]): Set<number> | { readonly problem: string } {
  let count = 0n;
  for (const { firstOffset, lastOffset } of ranges) {
    if (firstOffset < 0n || lastOffset < firstOffset || lastOffset > BigInt(Number.MAX_SAFE_INTEGER))
      return { problem: `the broker reported acquired offsets from ${firstOffset} to ${lastOffset}` };
    count += lastOffset - firstOffset + 1n;
    if (count > acquiredRecordsMax)
      return {
        problem: `the broker reported ${count} acquired records at once, above the maximum of ${acquiredRecordsMax}`,
      };
  }
  const offsets = new Set<number>();
  for (const { firstOffset, lastOffset } of ranges)
    for (let offset = Number(firstOffset); offset <= Number(lastOffset); offset++) offsets.add(offset);
  return offsets;
}

/** How often the record at `offset` was delivered, including this time; null if this member has not acquired it. */
export function deliveryCountOf(ranges: readonly AcquiredRange[], offset: number): number | null {
  const range = ranges.find(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset);
  return range?.deliveryCount ?? null;
}
