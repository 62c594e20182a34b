// Decides which long runs a commit gets.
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
