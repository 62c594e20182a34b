// Measures the state store on disk by itself: how many entries a second of CPU time restores, reads and changes, the memory that it takes, the longest
// time for which writes stop the program while files are merged, and how long it takes to open the store again.
import { mustRun } from "../compat/runner/process.ts";
import { Bundles } from "../exactly-once/processes.ts";
import type { Figure } from "./measure.ts";

export const stateFigures: readonly Figure[] = [
  { name: "restored entries, per CPU second", unit: "/s", better: "higher" },
  { name: "read at random, per CPU second", unit: "/s", better: "higher" },
  { name: "read and changed, the same 1,000 keys, per CPU second", unit: "/s", better: "higher" },
  { name: "changed at random, per CPU second", unit: "/s", better: "higher" },
  { name: "– the longest ten of these writes, CPU time", unit: "ms", better: "lower", bound: 250 },
  { name: "entries of a range, per CPU second", unit: "/s", better: "higher" },
  { name: "opened again", unit: "ms", better: "lower" },
  { name: "resident memory", unit: "MB", better: "lower", bound: 500 },
];

const program = "bench/state-process";
const deadlineMs = 3_600_000;

/**
 * Measures the state store on disk with `entryCount` entries. Returns a value for each of `stateFigures`. `isSorted`: the entries are restored in the order of
 * their keys, which takes less time.
 */
export async function measureState(entryCount: number, isSorted = false): Promise<number[]> {
  const bundles = await Bundles.create([program]);
  try {
    const argument = JSON.stringify({ entryCount, isSorted });
    return JSON.parse(await mustRun(process.execPath, [bundles.file(program), argument], { deadlineMs })) as number[];
  } finally {
    bundles.remove();
  }
}
