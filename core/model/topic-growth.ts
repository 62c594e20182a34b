// The topic setting that remembers when partitions were added, so that later readers can keep each key's order.
import type { GrowthMark } from "./commit-metadata.ts";

/** For each growth, the number of partitions before it and its time in milliseconds: `3@1767225600000,6@1769904000000`. */
export const growthSetting = "blumfeld.growth";

/** How long producers may still use the old number of partitions: the default age of their metadata, and a minute. */
export const producerSwitchMsMax = 360_000;

/** Returns the growths in their order, or null if the text is not valid. A missing time means long ago. */
export function parseGrowths(text: string): GrowthMark[] | null {
  const matches =
    text.trim() === "" ? [] : text.split(",").map((part) => /^([1-9]\d{0,8})(?:@(\d{1,15}))?$/.exec(part.trim()));
  if (matches.includes(null)) return null;
  return matches
    .map((match) => ({ parentCount: Number(match![1]), timeMs: Number(match![2] ?? 0) }))
    .sort((one, other) => one.parentCount - other.parentCount);
}

export const growthsText = (growths: readonly GrowthMark[]): string =>
  growths.map(({ parentCount, timeMs }) => `${parentCount}@${Math.floor(timeMs)}`).join();

/** The growth that has added this partition. Undefined: the topic has always had it. */
export const growthOf = (growths: readonly GrowthMark[], partition: number): GrowthMark | undefined =>
  growths.findLast(({ parentCount }) => parentCount <= partition);
