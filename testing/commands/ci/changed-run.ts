// .ci/run changed: runs what the changed files can affect, the quickest and closest first, within ten minutes.
import { existsSync } from "node:fs";
import { filesBelow } from "../../support/project-files.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { seededChecks } from "../seeded/checks.ts";
import { killTests } from "../seeded/kill-tests.ts";
import { isBelow, isCode, testsAffectedBy, testsWithin } from "./affected.ts";
import { ownChanges } from "./changes.ts";
import { type CiRun, type PlannedStep, say } from "./ci-run.ts";
import { distancesFrom, importersByFile } from "./import-graph.ts";
import { longRuns } from "./long-runs.ts";
import { judges, killStep, npmRun, type RunFacts, type Step, seededSteps } from "./steps.ts";

/** The run is stopped at this age, which leaves time for its summary. */
const cutOffSeconds = 10 * 60 - 15;
/** Steps are only chosen if they usually end before this age. */
const plannedSeconds = 8.5 * 60;
const seededSeconds = 30;
const judgesSeconds = 90;
/** A seeded check that loads a changed file through more imports than this mostly does not run its code. */
const seededDistanceMax = 4;

export async function runChanged(run: CiRun, { hasJudges, seed }: RunFacts): Promise<void> {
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
    return isCovered(check) || distance <= seededDistanceMax;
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
  const vitest = (name: string, testFiles: readonly string[]): Step => ({
    name: `${testFiles.length} files of ${name}`,
    command: `BLUMFELD_SEED=${seed} npx vitest run ${testFiles.join(" ")}`,
    isAlone: true,
  });
  const systemTests = (): Step | null => {
    const chosen = testsWithin(tests.system, plannedSeconds - run.elapsedSeconds);
    const others = tests.system.filter((test) => !chosen.includes(test));
    if (others.length > 0)
      run.leftOut.push(`${others.length} files of system tests: npx vitest run ${others.join(" ")}`);
    return chosen.length === 0 ? null : vitest("system tests", chosen);
  };
  const judgesKsql = hasJudges && isCovered({ folders: ["platform/ksql"] });

  await run.runAll([
    ...sourceSteps(changed).map((step) => planned("source", step)),
    ...(tests.quick.length === 0 ? [] : [planned("test", vitest("quick tests", tests.quick))]),
    ...seededSteps(seed, seeded).map((step) => planned("seeded", step, seededSeconds)),
    ...(judgesKsql ? [planned("seeded", { name: "reference cases", command: judges }, judgesSeconds)] : []),
    { stage: "system", isAlone: true, cutOffSeconds, decide: systemTests },
    ...killTests.filter(isCovered).map((test) => planned("kills", killStep(test), test.seconds)),
  ]);
  const slices = longRuns.filter(isCovered).map(({ name }) => name);
  if (slices.length > 0) run.leftOut.push(`the slices that cover the change: .ci/run slice ${slices.join(" ")}`);
  run.leftOut.push("the manual's site, the promises to users, and the fresh clone: .ci/run source test released");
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
