// The metadata of a committed offset which says that its partition was added to a topic that the group was reading.

export interface GrowthMark {
  /** How many partitions the topic had before. */
  readonly parentCount: number;
  /** When the partition was added, in milliseconds since 1970. */
  readonly timeMs: number;
}

export function growthMarkText({ parentCount, timeMs }: GrowthMark): string {
  return `blumfeld.added:${parentCount}:${Math.floor(timeMs)}`;
}

export function parseGrowthMark(metadata: string | null | undefined): GrowthMark | null {
  const match = /^blumfeld\.added:(\d+):(\d+)$/.exec(metadata ?? "");
  return match === null ? null : { parentCount: Number(match[1]), timeMs: Number(match[2]) };
}
