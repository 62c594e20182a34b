// Runs many seeds of a simulation one after another in this process. Either the code is as it is, or it has a bug that was put into it on purpose. In the
// second case, seeds are run only until one of them shows the bug. `main` starts several such processes, and gives each a share of the seeds.

import { runBucketSeed, runClusterSeed } from "./cluster/cluster-sim.ts";
import { runConnectSeed } from "./connect/workers-sim.ts";
import { runLakeSeed } from "./lake/lake-sim.ts";
import { balancerBugs } from "./planted/balancer-bugs.ts";
import { bucketBugs } from "./planted/bucket-bugs.ts";
import { type ClusterBug, clusterBugs } from "./planted/cluster-bugs.ts";
import { lakeBugs } from "./planted/lake-bugs.ts";
import { quorumBugs } from "./planted/quorum-bugs.ts";
import { runQuorumSeed } from "./quorum/quorum-sim.ts";

export const suiteNames = ["quorum", "cluster", "connect", "lake", "bucket"] as const;
export type SuiteName = (typeof suiteNames)[number];

/**
 * Some of the bugs that are put into the code on purpose have a scenario that was written to show them. That scenario is tried with this many seeds. If it does
 * not show the bug, random scenarios are tried.
 */
const historySeeds = 4;

export const suites = {
  quorum: { run: runQuorumSeed, bugs: quorumBugs, plantedSeeds: 400 },
  cluster: { run: runClusterSeed, bugs: [...clusterBugs, ...balancerBugs], plantedSeeds: 200 },
  connect: { run: runConnectSeed, bugs: [], plantedSeeds: 0 },
  bucket: { run: runBucketSeed, bugs: bucketBugs, plantedSeeds: 400 },
  lake: { run: runLakeSeed, bugs: lakeBugs, plantedSeeds: 400 },
} as const;

/** The part of the simulations that one process runs: every `step`th seed, or every `step`th of the bugs that are put into the code on purpose. */
export interface Share {
  readonly suite: SuiteName;
  /** The known bugs that are planted in the code to test whether the runs find them: null for none, "all", or the name of one. */
  readonly planted: string | null;
  readonly from: number;
  readonly seeds: number;
  readonly first: number;
  readonly step: number;
}

export type Report =
  | {
      readonly kind: "seed";
      readonly seed: number;
      readonly failure: string | null;
      /** What happened in the run of a failed seed, event by event; empty if the seed passed. */
      readonly trace: string;
      readonly simulatedMs: number;
      readonly eventCount: number;
      readonly committedCount: number;
    }
  | { readonly kind: "planted"; readonly name: string; readonly seed: number | null; readonly failure: string };

export async function runShare(share: Share, print: (report: Report) => void): Promise<void> {
  if (share.planted !== null) return runPlanted(share, print);
  const { run } = suites[share.suite];
  for (let seed = share.from + share.first; seed < share.from + share.seeds; seed += share.step) {
    const { committedCount, eventCount, failure, simulatedMs, trace } = await run(seed);
    const text = failure === null ? "" : trace;
    print({ kind: "seed", seed, failure, trace: text, simulatedMs, eventCount, committedCount });
  }
}

async function runPlanted({ first, from, planted, seeds, step, suite }: Share, print: (report: Report) => void) {
  const { bugs, run } = suites[suite];
  const wanted = (bugs as readonly ClusterBug[]).filter(({ name }) => planted === "all" || name === planted);
  for (let index = first; index < wanted.length; index += step) {
    const { history, name, plant } = wanted[index]!;
    const runHistory = (seed: number) => runClusterSeed(seed, false, history, suite === "bucket");
    // `history` is a simulated run that must fail once the bug is planted. Run it first without the bug: it must pass. Otherwise, a later failure would not
    // prove that the bug was found.
    const problem = history === undefined ? null : (await runHistory(1)).failure;
    if (problem !== null) throw new Error(`the history of ${name} fails without the fault: ${problem}`);
    const takeOut = plant();
    let found: { readonly seed: number; readonly failure: string } | null = null;
    for (let seed = 1; history !== undefined && seed <= historySeeds && found === null; seed++) {
      const { failure } = await runHistory(seed);
      if (failure !== null) found = { seed, failure: `in its history: ${failure}` };
    }
    for (let seed = from; seed < from + seeds && found === null; seed++) {
      const { failure } = await run(seed);
      if (failure !== null) found = { seed, failure };
    }
    takeOut();
    print({ kind: "planted", name, seed: found?.seed ?? null, failure: found?.failure ?? "" });
  }
}
