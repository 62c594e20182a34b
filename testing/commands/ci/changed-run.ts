// .ci/run changed: runs what the changed files can affect, the quickest and closest first, within ten minutes.
import { existsSync } from "node:fs";
import { filesBelow } from "../../support/project-files.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { seededChecks } from "../seeded/checks.ts";
import { importDistanceMax, isBelow, isCode, testsAffectedBy } from "./affected.ts";
import { ownChanges } from "./changes.ts";
import { allChecks } from "./checks.ts";
import { type CiRun, type PlannedStep, say } from "./ci-run.ts";
import { distancesFrom, importersByFile } from "./import-graph.ts";
import { queueOf } from "./queue.ts";
import type { QueueRun } from "./run-queue.ts";
import { npmRun, type RunFacts, type Step, seededSteps } from "./steps.ts";

/** The run is stopped at this age, which leaves time for its summary. */
const cutOffSeconds = 10 * 60 - 15;
/** Steps are only chosen if they usually end before this age. */
const plannedSeconds = 8.5 * 60;
const seededSeconds = 30;

export async function runChanged(run: CiRun, queueRun: QueueRun, { hasJudges, seed }: RunFacts): Promise<void> {
  const { base, files: changed } = await ownChanges();
  say(`${changed.length} files have changed since ${base}.`);
  if (changed.length === 0) return;
  const importers = importersByFile(projectDir, filesBelow("."));
  const tests = testsAffectedBy(changed, importers);
  const code = changed.filter(isCode);
  const isCovered = ({ folders }: { readonly folders: readonly string[] }): boolean =>
    folders.some((folder) => code.some((file) => isBelow(file, folder)));
  const distances = distancesFrom(code, importers);
  const seeded = seededChecks.filter((check) => {
    const distance = distances.get(`testing/commands/${check.runSeed[0]}.ts`) ?? Number.POSITIVE_INFINITY;
    return isCovered(check) || distance <= importDistanceMax;
  });

  const planned = (stage: string, step: Step, seconds = 0): PlannedStep => ({
    stage,
    isAlone: step.isAlone,
    cutOffSeconds,
    decide() {
      if (run.elapsedSeconds + seconds <= plannedSeconds) return step;
      run.leftOut.push(`${step.name}: ${step.command}`);
      return null;
    },
  });
  const quickTests = {
    name: `${tests.quick.length} files of quick tests`,
    command: `npx vitest run ${tests.quick.join(" ")}`,
    isAlone: true,
  };
  const change = { files: changed, testDistances: tests.distances };
  const { affected } = queueOf(allChecks(filesBelow("."), hasJudges), change, seed);

  await run.runAll([
    ...sourceSteps(changed).map((step) => planned("source", step)),
    ...(tests.quick.length === 0 ? [] : [planned("test", quickTests)]),
    ...seededSteps(seed, seeded).map((step) => planned("seeded", step, seededSeconds)),
    ...queueRun.stepsOf(affected, { plannedSeconds, cutOffSeconds }),
  ]);
  queueRun.noteLeftOut(affected, "checks that the change can affect, for lack of time");
  run.leftOut.push(
    "the manual's site, what releases offered, the fresh clone and the found seeds: .ci/run source test seeded",
  );
}

function sourceSteps(changed: readonly string[]): Step[] {
  const present = changed.filter((file) => existsSync(file));
  const formatted = present.filter((file) => /\.(tsx?|mjs|json)$/.test(file));
  // A longer list would not fit into a command line.
  const paths = formatted.length > 500 ? "." : formatted.join(" ");
  const biome = { name: "biome", command: `npx biome check --no-errors-on-unmatched ${paths}` };
  const tidy = { name: "the project's own lint rules", command: "npx tsx tools/tidy/main.ts" };
  const hasSource = changed.some((file) => /\.(tsx?|mjs|json)$/.test(file));
  return [
    tidy,
    ...(formatted.length > 0 ? [biome] : []),
    ...(hasSource ? [npmRun("typecheck")] : []),
    npmRun("codegen -- --check"),
  ];
}
