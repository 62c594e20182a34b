// Plants known bugs in the code, one at a time, and runs seeds until one of them shows the bug.

import { runClientSeed } from "../client/client-sim.ts";
import { runBucketSeed, runClusterSeed } from "../cluster/cluster-sim.ts";
import { runDamageSeed } from "../damage/damage-sim.ts";
import { runLakeSeed } from "../lake/lake-sim.ts";
import { runQuorumSeed } from "../quorum/quorum-sim.ts";
import { runStandbySeed } from "../standby/standby-sim.ts";
import { balancerBugs } from "./balancer-bugs.ts";
import { bucketBugs } from "./bucket-bugs.ts";
import { clientBugs } from "./client-bugs.ts";
import { type ClusterBug, clusterBugs } from "./cluster-bugs.ts";
import { damageBugs } from "./damage-bugs.ts";
import { lakeBugs } from "./lake-bugs.ts";
import { quorumBugs } from "./quorum-bugs.ts";
import { standbyBugs } from "./standby-bugs.ts";
import type { PlantedSuiteName } from "./suite-names.ts";

/** Some bugs have a history that was written to show them. It is tried with this many seeds, before random ones. */
const historySeeds = 4;

export const suites = {
  quorum: { run: runQuorumSeed, bugs: quorumBugs, seedsMax: 400 },
  cluster: { run: runClusterSeed, bugs: [...clusterBugs, ...balancerBugs], seedsMax: 200 },
  damage: { run: runDamageSeed, bugs: damageBugs, seedsMax: 200 },
  bucket: { run: runBucketSeed, bugs: bucketBugs, seedsMax: 400 },
  lake: { run: runLakeSeed, bugs: lakeBugs, seedsMax: 400 },
  standby: { run: runStandbySeed, bugs: standbyBugs, seedsMax: 100 },
  client: { run: runClientSeed, bugs: clientBugs, seedsMax: 400 },
} as const satisfies Record<PlantedSuiteName, unknown>;

/** The bugs that one process plants: every `step`th of a suite, beginning with the bug number `first`. */
export interface Share {
  readonly suite: PlantedSuiteName;
  /** The name of the only bug to plant. */
  readonly only: string | undefined;
  readonly isWholeSuite: boolean;
  readonly firstSeed: number;
  readonly seedsMax: number | undefined;
  readonly first: number;
  readonly step: number;
}

export interface Report {
  readonly name: string;
  /** The seed that found the bug, or null. */
  readonly seed: number | null;
  readonly failure: string;
}

async function search({ history, name, plant }: ClusterBug, share: Share): Promise<Report> {
  const { run, seedsMax } = suites[share.suite];
  const runHistory = (seed: number) => runClusterSeed(seed, false, history, share.suite === "bucket");
  // The history must pass without the bug. Otherwise its failure would not prove that the bug was found.
  const problem = history === undefined ? null : (await runHistory(1)).failure;
  if (problem !== null) throw new Error(`the history of ${name} fails without the fault: ${problem}`);
  const takeOut = plant();
  try {
    for (let seed = 1; history !== undefined && seed <= historySeeds; seed++) {
      const { failure } = await runHistory(seed);
      if (failure !== null) return { name, seed, failure: `in its history: ${failure}` };
    }
    for (let seed = share.firstSeed; seed < share.firstSeed + (share.seedsMax ?? seedsMax); seed++) {
      const { failure } = await run(seed);
      if (failure !== null) return { name, seed, failure };
    }
    return { name, seed: null, failure: "" };
  } finally {
    takeOut();
  }
}

export async function runShare(share: Share, onReport: (report: Report) => void): Promise<void> {
  const bugs: readonly ClusterBug[] = suites[share.suite].bugs;
  const wanted = bugs
    .filter(({ name }) => share.only === undefined || name === share.only)
    .filter(({ isNotFoundYet }) => share.isWholeSuite || isNotFoundYet !== true);
  for (let index = share.first; index < wanted.length; index += share.step)
    onReport(await search(wanted[index]!, share));
}
