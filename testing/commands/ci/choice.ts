// Decides which long runs a commit gets, and whether there is time for them.
import type { LongRun } from "./long-runs.ts";

export interface Choice {
  /** The run that the commit's hash selects, so that every run has its turn whatever changes. */
  readonly byHash: LongRun;
  /** The other runs that cover a changed file, the one with the most changed files per second of its slice first. */
  readonly byChange: readonly LongRun[];
}

export function chooseLongRuns(runs: readonly LongRun[], commit: string, changedFiles: readonly string[]): Choice {
  const byHash = runs[Number.parseInt(commit.slice(0, 8), 16) % runs.length]!;
  const code = changedFiles.filter((file) => !/\.md$|(?<!\.long)\.(test|golden)\.ts$/.test(file));
  const weighed = runs.map((run) => {
    const covered = code.filter((file) => run.folders.some((folder) => file.startsWith(`${folder}/`)));
    return { run, weight: covered.length / run.seconds };
  });
  const byChange = weighed
    .filter(({ run, weight }) => weight > 0 && run !== byHash)
    .sort((one, other) => other.weight - one.weight);
  return { byHash, byChange: byChange.map(({ run }) => run) };
}

/**
 * Whether a slice may start in a run that is `elapsedSeconds` old. Slices for changed files fill the run up to 32
 * minutes, and the one of the hash may go on to 38. Either ends before 40 even if it takes half as long again.
 */
export function hasTimeFor({ seconds }: LongRun, reason: keyof Choice, elapsedSeconds: number): boolean {
  return reason === "byHash" ? elapsedSeconds + 1.5 * seconds <= 38 * 60 : elapsedSeconds + seconds <= 32 * 60;
}
