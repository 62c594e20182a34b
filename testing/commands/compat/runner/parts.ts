// Runs the parts of `npm run check -- compat` side by side. Each part starts brokers of its own, and waits for much of
// its time, such as for sessions that time out.
import { availableParallelism, totalmem } from "node:os";
import type { ClientReport } from "./report.ts";

export type Say = (line: string) => void;

export interface Part {
  /** The name of this part of the run, for its messages and, if it fails as a whole, for the report. */
  readonly name: string;
  /**
   * How many of the places for parallel work (`--jobs`) this part of the run takes. Default: 1. A part takes 2 if it keeps several processors busy or has tight
   * time-outs, so that no two such parts run at the same time on a small machine.
   */
  readonly places?: number;
  readonly run: (say: Say) => Promise<readonly ClientReport[]>;
}

/**
 * How much memory to reserve for each part of `npm run check -- compat` that runs at the same time as others. A part
 * can start brokers and ten JVMs with group members.
 */
const placeBytesMax = 4 * 1024 ** 3;

/**
 * How many places for parallel work this machine has: one more than it has processors, because the parts of a run wait a lot, but no more than fit into its
 * memory.
 */
export function placesOfMachine(processors = availableParallelism(), memoryBytes = totalmem()): number {
  return Math.max(1, Math.min(processors + 1, Math.floor(memoryBytes / placeBytesMax)));
}

/**
 * Runs the parts and returns their reports in the order of the parts. The parts also start in this order, each as soon as enough of the `jobs` places are free.
 * If a part needs more places than that, it runs alone.
 *
 * The printed lines of different parts are never mixed. The first part that is still running prints its lines at once. A later part's lines are printed when
 * all parts before it have ended.
 */
export async function runParts(parts: readonly Part[], jobs: number, say: Say): Promise<ClientReport[]> {
  const entries = parts.map((part) => ({
    part,
    places: Math.min(part.places ?? 1, jobs),
    lines: [] as string[],
    reports: null as readonly ClientReport[] | null,
  }));
  let first = 0;
  /** Prints the lines that wait to be printed: those of the first part that still runs, and of all parts before it. */
  const print = (): void => {
    for (; first < entries.length; first++) {
      const { lines, reports } = entries[first]!;
      for (const line of lines.splice(0)) say(line);
      if (reports === null) return;
    }
  };
  const running = new Set<Promise<void>>();
  let free = jobs;
  for (const entry of entries) {
    while (free < entry.places) await Promise.race(running);
    free -= entry.places;
    const ended = outcome(entry.part, (line) => {
      entry.lines.push(line);
      print();
    }).then((reports) => {
      entry.reports = reports;
      free += entry.places;
      running.delete(ended);
      print();
    });
    running.add(ended);
  }
  await Promise.all(running);
  return entries.flatMap(({ reports }) => reports ?? []);
}

/** Runs the part and returns its reports. If the part throws an error, that is reported as one failed check, and the other parts continue. */
async function outcome({ name, run }: Part, say: Say): Promise<readonly ClientReport[]> {
  const startedMs = performance.now();
  try {
    return await run(say);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    say(`${name}: ${why}`);
    const failed = { name: "run", ok: false, known: false, why: why.replaceAll("\n", " ") };
    return [{ client: name, outcomes: [failed], seconds: (performance.now() - startedMs) / 1000 }];
  }
}
