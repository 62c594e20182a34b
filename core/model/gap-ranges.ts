// The ranges of missing offsets in the notice of a partition, to which each further gap is added.

/** How many ranges of offsets a notice names. Beyond that, it keeps the first ones and the latest. */
const rangeCountMax = 8;
const andOthers = " and others";

type Range = readonly [first: number, last: number];

/**
 * Returns the list of missing offsets for a notice: the ranges that its earlier text names, and the added one. Ranges
 * that touch are merged. The text is the only place in which they are stored.
 */
export function gapRangesText(before: string, added: Range): string {
  const named = [...before.matchAll(/(\d+) to (\d+)/g)].map(([, first, last]): Range => [Number(first), Number(last)]);
  const ranges: Range[] = [];
  for (const [first, last] of [...named, added].sort((one, other) => one[0] - other[0])) {
    const previous = ranges.at(-1);
    if (previous === undefined || first > previous[1] + 1) ranges.push([first, last]);
    else ranges[ranges.length - 1] = [previous[0], Math.max(previous[1], last)];
  }
  const omitted = ranges.splice(rangeCountMax - 1, Math.max(0, ranges.length - rangeCountMax));
  const more = omitted.length > 0 || before.includes(andOthers) ? andOthers : "";
  return ranges.map(([first, last]) => `${first} to ${last}`).join(", ") + more;
}
