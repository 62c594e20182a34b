// The ranges of missing offsets in the notice of a partition, to which each further gap is added.

/** How many ranges of offsets a notice names. Beyond that, it keeps the first ones and the latest. */
export const gapRangeCountMax = 8;
const andOthers = " and others";

type Range = readonly [first: number, last: number];

export interface GapRanges {
  readonly ranges: readonly Range[];
  /** Whether further ranges were omitted. */
  readonly hasMore: boolean;
}

/** Returns the ranges of a partition's earlier notice with the added one. Ranges that touch are merged. */
export function withGapRange(
  notice: { readonly text: string; readonly offsets?: GapRanges } | undefined,
  added: Range,
): GapRanges {
  const before = notice?.offsets ?? rangesInText(notice?.text ?? "");
  const ranges: Range[] = [];
  for (const [first, last] of [...before.ranges, added].sort((one, other) => one[0] - other[0])) {
    const previous = ranges.at(-1);
    if (previous === undefined || first > previous[1] + 1) ranges.push([first, last]);
    else ranges[ranges.length - 1] = [previous[0], Math.max(previous[1], last)];
  }
  const omitted = ranges.splice(gapRangeCountMax - 1, Math.max(0, ranges.length - gapRangeCountMax));
  return { ranges, hasMore: before.hasMore || omitted.length > 0 };
}

export const gapRangesText = ({ hasMore, ranges }: GapRanges): string =>
  ranges.map(([first, last]) => `${first} to ${last}`).join(", ") + (hasMore ? andOthers : "");

/** Releases up to 0.4 stored the ranges only in the notice's text. */
function rangesInText(text: string): GapRanges {
  const ranges = [...text.matchAll(/(\d+) to (\d+)/g)].map(([, first, last]): Range => [Number(first), Number(last)]);
  return { ranges, hasMore: text.includes(andOthers) };
}
