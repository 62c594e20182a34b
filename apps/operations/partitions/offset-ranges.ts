// Looks up the offsets that topics hold, for lists that must also appear while some partitions have no leader.
import type { Admin } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";

/** An offset is null if its leader has not told it. */
export interface OffsetRange {
  readonly startOffset: number | null;
  readonly endOffset: number | null;
}

const answerMsMax = 2000;

/** The ranges of each topic, in the order of its partitions. */
export async function offsetRanges(
  admin: Pick<Admin, "findOffsets">,
  topics: readonly { readonly name: string; readonly partitions: number }[],
): Promise<Map<string, OffsetRange[]>> {
  const places = topics.flatMap(({ name: topic, partitions }) =>
    Array.from({ length: partitions }, (_, partition) => ({ topic, partition })),
  );
  const look = async (spec: "earliest" | "latest"): Promise<(number | null)[]> => {
    if (places.length === 0) return [];
    const asked = places.map((place) => ({ ...place, spec }));
    const found = await admin.findOffsets(asked, { timeoutMs: answerMsMax });
    return found.map(({ error, offset }) => (error === null && offset >= 0 ? offset : null));
  };
  const [starts, ends] = await Promise.all([look("earliest"), look("latest")]);
  const ranges = new Map(topics.map(({ name }) => [name, [] as OffsetRange[]]));
  for (const [at, { partition, topic }] of places.entries())
    ranges.get(topic)![partition] = { startOffset: starts[at]!, endOffset: ends[at]! };
  return ranges;
}

/** Null if an offset is unknown, because a smaller number would look like lost records. */
export function offsetCountOf(ranges: readonly OffsetRange[]): number | null {
  if (ranges.some(({ endOffset, startOffset }) => startOffset === null || endOffset === null)) return null;
  return sum(ranges, ({ endOffset, startOffset }) => Math.max(0, endOffset! - startOffset!));
}
