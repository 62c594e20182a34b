// The command line that all seeded checks share.
import { availableParallelism } from "node:os";
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { seededChecks } from "./checks.ts";
import { rareBranchesOf } from "./rare-branches.ts";
import { runSeeds } from "./run-seeds.ts";
import { freshSeed } from "./seeds.ts";

const jobsDefaultMax = 4;
/** No seed takes a minute on an idle machine. The rest is for a hunt, which gets only the CPU time that others leave. */
const seedMsMax = 10 * 60_000;

const seedOptionsHelp = `  --seed N      alone: repeats this seed, with its trace. Otherwise the first of the seeds (default: a fresh one)
  --seeds N     runs so many seeds (default: as many as CI takes)
  --seconds N   starts seeds for so long
  --long        runs as many seeds as the nightly run. A run of that length fails if a rare branch is never reached
  --jobs N      uses so many processes (default: one for each core, at most ${jobsDefaultMax})
`;

/** Runs the checks whose words begin with `command` and the word that follows it, and sets the exit code. */
export async function runSeededCommand(command: string, usageStart: string): Promise<void> {
  const usage = `${usageStart}\n${seedOptionsHelp}`;
  const text = { type: "string" } as const;
  const { positionals, values } = readCommandLine(usage, {
    allowPositionals: true,
    options: { seed: text, seeds: text, seconds: text, jobs: text, long: { type: "boolean", default: false } },
  });
  const words = [command, ...positionals].join(" ");
  const checks = seededChecks.filter((check) => `${check.words} `.startsWith(`${words} `));
  if (checks.length === 0) refuseCommandLine(usage, `There is no check "${words}".`);
  const seed = wholeNumberOption(usage, "seed", values.seed, 0, 2 ** 31 - 1);
  const seedCount = wholeNumberOption(usage, "seeds", values.seeds, 1);
  const seconds = wholeNumberOption(usage, "seconds", values.seconds, 1);
  const jobs =
    wholeNumberOption(usage, "jobs", values.jobs, 1, 256) ?? Math.min(availableParallelism(), jobsDefaultMax);
  if (values.long && (seedCount ?? seconds) !== undefined)
    refuseCommandLine(usage, "--long sets the number of seeds, so it cannot be combined with --seeds or --seconds.");
  const isSingle = seed !== undefined && (seedCount ?? seconds) === undefined && !values.long;

  for (const check of checks) {
    const usualCount = values.long ? check.longSeeds : check.ciSeeds;
    const plan = {
      firstSeed: seed ?? freshSeed(),
      seedCount: isSingle ? 1 : (seedCount ?? (seconds === undefined ? usualCount : Number.POSITIVE_INFINITY)),
      seconds: seconds ?? Number.POSITIVE_INFINITY,
      jobs: check.isTimed === true ? 1 : jobs,
      isTraced: isSingle,
      rareBranches: isSingle ? [] : rareBranchesOf(check.name),
      seedMsMax,
    };
    if (!(await runSeeds(check, plan, console.log))) process.exitCode = 1;
  }
}
