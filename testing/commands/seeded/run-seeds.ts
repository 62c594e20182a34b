// Runs many seeds of a check in child processes, prints each failure with the command that repeats it, and counts the
// rare branches that the seeds reach.
import { Bundles } from "../exactly-once/processes.ts";
import { repeatCommand, type SeededCheck } from "./checks.ts";
import { SeedRunner } from "./seed-runner.ts";

export interface SeedPlan {
  readonly firstSeed: number;
  /** The run ends after so many seeds or so many seconds. Either may be infinite. */
  readonly seedCount: number;
  readonly seconds: number;
  readonly jobs: number;
  /** Whether each seed's whole trace is printed. */
  readonly isTraced: boolean;
  /** The branches to count, each as `CHECK: DESCRIPTION`. */
  readonly rareBranches: readonly string[];
  readonly seedMsMax: number;
}

const failuresMax = 3;
const barWidth = 30;
const progressEveryMs = 200;
const seedsProcess = "seeded/seeds-process";

class Tally {
  seedCount = 0;
  failureCount = 0;
  /** For each rare branch, how many seeds have reached it. */
  readonly seedsByBranch: Map<string, number>;
  readonly startedMs = performance.now();
  #shownMs = 0;

  constructor(rareBranches: readonly string[]) {
    this.seedsByBranch = new Map(rareBranches.map((branch) => [branch, 0]));
  }

  get seconds(): number {
    return (performance.now() - this.startedMs) / 1000;
  }

  add(hasFailed: boolean, branches: readonly string[]): void {
    this.seedCount++;
    if (hasFailed) this.failureCount++;
    for (const branch of branches) {
      const count = this.seedsByBranch.get(branch);
      if (count !== undefined) this.seedsByBranch.set(branch, count + 1);
    }
  }

  showProgress(name: string, plan: SeedPlan): void {
    if (!process.stderr.isTTY || performance.now() - this.#shownMs < progressEveryMs) return;
    this.#shownMs = performance.now();
    const share = Math.min(1, Math.max(this.seedCount / plan.seedCount, this.seconds / plan.seconds));
    const bar = "█".repeat(Math.round(share * barWidth)).padEnd(barWidth, "░");
    process.stderr.write(`\x1b[K${name} ${bar} ${this.seedCount} seeds, ${this.failureCount} failed\r`);
  }
}

/** Resolves with whether every seed passed and, in a long run, every rare branch was reached. */
export async function runSeeds(check: SeededCheck, plan: SeedPlan, say: (line: string) => void): Promise<boolean> {
  const [module, exportName] = check.runSeed;
  // A bundle starts and runs faster than the sources, and does not change while they are edited.
  const bundles = await Bundles.create([seedsProcess, module], { keepsModuleUrls: true });
  const tally = new Tally(plan.rareBranches);
  let startedCount = 0;
  const goesOn = (): boolean =>
    startedCount < plan.seedCount && tally.failureCount < failuresMax && tally.seconds < plan.seconds;

  const lane = async (): Promise<void> => {
    const runner = new SeedRunner(bundles.file(seedsProcess), [bundles.file(module), exportName], plan.seedMsMax);
    while (goesOn()) {
      const seed = plan.firstSeed + startedCount;
      startedCount++;
      const { branches, failure, trace } = await runner.run({ seed, isTraced: plan.isTraced });
      tally.add(failure !== null, branches);
      if (trace !== undefined && trace !== "") say(trace);
      if (failure !== null)
        say(`FAIL  ${check.name}, seed ${seed}: ${failure}\nREPEAT  ${repeatCommand(check, seed)}\n`);
      tally.showProgress(check.name, plan);
    }
    runner.close();
  };
  try {
    await Promise.all(Array.from({ length: plan.jobs }, lane));
  } finally {
    bundles.remove();
  }
  if (process.stderr.isTTY) process.stderr.write("\x1b[K");
  return report(check, plan, tally, say);
}

function report(check: SeededCheck, plan: SeedPlan, tally: Tally, say: (line: string) => void): boolean {
  const { failureCount, seedCount, seedsByBranch } = tally;
  if (seedCount > 1 && seedsByBranch.size > 0) {
    say("  seeds  rare branch");
    for (const [branch, count] of seedsByBranch)
      say(`${String(count).padStart(7)}  ${branch.slice(check.name.length + 2)}`);
  }
  const isLongRun = seedCount >= check.longSeeds;
  const missed = [...seedsByBranch].filter(([, count]) => isLongRun && count === 0);
  for (const [branch] of missed)
    say(`FAIL  ${branch}: none of ${seedCount} seeds reached this branch. Let the simulation cause that situation.`);
  const seeds = `${seedCount} seed${seedCount === 1 ? "" : "s"} from ${plan.firstSeed}`;
  say(`${check.name}: ${seeds}, ${failureCount} failed, ${tally.seconds.toFixed(1)} s`);
  return seedCount > 0 && failureCount === 0 && missed.length === 0;
}
