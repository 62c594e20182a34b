// Counts the round trips and bucket calls of work with a distant peer, at one size and at ten times that size.
import { textTable } from "@blumfeld/terminal/text-table";
import type { CountedWork } from "../distance/work.ts";

export interface PeerCount {
  readonly work: string;
  readonly size: string;
  readonly name: "roundTrips" | "calls";
  readonly count: number;
  readonly countMax: number;
}

const attemptsMax = 3;

export const isAboveBound = ({ count, countMax }: PeerCount): boolean => count > countMax;

export async function countAtBothSizes(work: CountedWork): Promise<PeerCount[]> {
  const found: PeerCount[] = [];
  for (const size of [work.size, 10 * work.size]) {
    const bounds = work.countsMax(size);
    let counts = await work.count(size, 1);
    // A busy machine can make requests that were sent side by side look sequential, but never the other way round.
    for (let attempt = 2; attempt <= attemptsMax && (counts.roundTrips ?? 0) > (bounds.roundTrips ?? 0); attempt++)
      counts = { ...counts, roundTrips: (await work.count(size, attempt)).roundTrips! };
    for (const name of ["roundTrips", "calls"] as const) {
      const count = counts[name];
      if (count === undefined) continue;
      found.push({ work: work.name, size: `${size} ${work.items}`, name, count, countMax: bounds[name] ?? 0 });
    }
  }
  return found;
}

export function peerTableOf(counts: readonly PeerCount[]): string {
  const titles = { roundTrips: "sequential round trips", calls: "calls to the bucket" };
  const table = textTable<PeerCount>(
    [
      { title: "size", cell: ({ size }) => size },
      { title: "count", cell: ({ name }) => titles[name] },
      { title: "now", cell: ({ count }) => `${count}`, align: "right" },
      { title: "at most", cell: ({ countMax }) => `${Math.floor(countMax)}`, align: "right" },
      { title: "", cell: (count) => (isAboveBound(count) ? "FAILED" : "") },
    ],
    counts,
  );
  return `${counts[0]?.work}\n${table}\n`;
}
