// The program behind .ci/run. It ends with the time of each stage, what it has left out, and `N passed, N failed`.

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { changedFilesName, leftOutName, waitingFilesName } from "../../support/rotation.ts";
import { seedOf } from "../seeded/seeds.ts";
import { testsAffectedBy } from "./affected.ts";
import { runChanged } from "./changed-run.ts";
import { committedChanges, git, rememberPassed } from "./changes.ts";
import { type Choice, chooseLongRuns, hasTimeFor } from "./choice.ts";
import { always, CiRun, type PlannedStep, say } from "./ci-run.ts";
import { waitingFiles } from "./long-files.ts";
import { allLongRuns, type LongRun, longRuns, sliceOf } from "./long-runs.ts";
import { downloads, judges, type RunFacts, type Step, stages, systemTestsName } from "./steps.ts";

const stageNames = [...Object.keys(stages), "long"];
const usage = `.ci/run                  all stages, in at most 40 minutes
.ci/run changed          what your changes can affect, in at most 10 minutes
.ci/run STAGE…           some of: ${stageNames.join(", ")}
.ci/run slice [NAME…]    the short form of these long runs, or of all
.ci/run nightly [NAME…]  the full form of these long runs, or of all, which takes hours
.ci/run list             the names of the long runs, as JSON

Seeds come from the commit's hash, so a commit's verdict can be repeated. The nightly run takes them from the date.

"changed" compares the working tree with the first of these that exists: the commit CI_BASE; the last commit that
passed in this clone; the upstream branch, if you are ahead of it; the last commit, if there are uncommitted changes;
the commit before it.

The stage "long" runs the slice that the hash selects, and the slices that cover the files changed since CI_BASE.
Without that variable, the changes are those of the four hours before the last commit.
`;

const nightlyStepMsMax = 5 * 3_600_000;

/** Returns the names, or all known names if there are none. Ends the process at an unknown name. */
function checked(names: readonly string[], known: readonly string[]): readonly string[] {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) refuseCommandLine(usage, `${unknown} is not one of ${known.join(", ")}`);
  return names.length === 0 ? known : names;
}

async function runStages(run: CiRun, names: readonly string[], facts: RunFacts, commit: string): Promise<void> {
  const changed = await committedChanges();
  writeFileSync(join(facts.rotationFolder, changedFilesName), changed.join("\n"));
  writeFileSync(join(facts.rotationFolder, leftOutName), "");
  const slicesRun = new Set<LongRun>();
  const ifTimeIsLeft = (longRun: LongRun, reason: keyof Choice): PlannedStep => ({
    stage: "long",
    isAlone: longRun.isAlone,
    decide() {
      if (!hasTimeFor(longRun, reason, run.elapsedSeconds)) return null;
      slicesRun.add(longRun);
      return sliceOf(longRun, facts.seed);
    },
  });
  const systemTests = (step: Step): PlannedStep => ({
    ...always("system", step),
    decide() {
      const waiting = waitingFiles(facts.seed, testsAffectedBy(changed).system, run.elapsedSeconds);
      writeFileSync(join(facts.rotationFolder, waitingFilesName), waiting.join("\n"));
      if (waiting.length > 0)
        run.leftOut.push(`${waiting.length} long files of system tests: npx vitest run ${waiting.join(" ")}`);
      return step;
    },
  });
  const { byChange, byHash } = chooseLongRuns(longRuns, commit, changed);
  const stepsOf = (name: string): PlannedStep[] => {
    if (name === "long")
      return [ifTimeIsLeft(byHash, "byHash"), ...byChange.map((each) => ifTimeIsLeft(each, "byChange"))];
    const { leftOut = [], steps } = stages[name]!(facts);
    run.leftOut.push(...leftOut);
    const planned = steps.map((step) => (step.name === systemTestsName ? systemTests(step) : always(name, step)));
    // As the stage's first step, the downloads would start at once, and run beside `npm test`.
    if (name === "seeded" && names.includes("system")) planned.splice(1, 0, always("downloads", downloads));
    return planned;
  };
  await run.runAll(names.flatMap(stepsOf));

  const waitingCases = readFileSync(join(facts.rotationFolder, leftOutName), "utf8").split("\n").slice(0, -1);
  run.leftOut.push(...new Set(waitingCases.map((line) => `in npm run test:system, ${line}`)));
  const listSlices = (what: string, some: readonly LongRun[]): void => {
    const others = some.filter((each) => !slicesRun.has(each)).map(({ name }) => name);
    if (others.length > 0) run.leftOut.push(`${others.length} slices ${what}: .ci/run slice ${others.join(" ")}`);
  };
  if (names.includes("long")) {
    const wanted = [byHash, ...byChange];
    listSlices("that cover changed files or had their turn, for lack of time", wanted);
    listSlices(
      "that cover no changed file",
      longRuns.filter((each) => !wanted.includes(each)),
    );
  }
  const otherStages = stageNames.filter((name) => !names.includes(name));
  if (otherStages.length > 0) run.leftOut.push(`the other stages: .ci/run ${otherStages.join(" ")}`);
}

function runLong(run: CiRun, form: "slice" | "nightly", names: readonly string[], seed: number): Promise<void> {
  const known = allLongRuns.filter(({ isOnlyNightly }) => form === "nightly" || isOnlyNightly !== true);
  const wanted = checked(
    names,
    known.map(({ name }) => name),
  );
  const stepOf = (longRun: LongRun): PlannedStep => {
    if (form === "slice") return always(form, sliceOf(longRun, seed));
    const command = `export BLUMFELD_SEED=${seed}; ${longRun.full}`;
    return always(form, { name: longRun.name, command, isAlone: true }, nightlyStepMsMax);
  };
  return run.runAll(known.filter(({ name }) => wanted.includes(name)).map(stepOf));
}

async function main(words: readonly string[]): Promise<boolean> {
  const [form, ...rest] = words;
  const run = new CiRun(Number(process.env.BLUMFELD_CI_STARTED ?? Date.now() / 1000) * 1000);
  const commit = await git("rev-parse", "HEAD");
  const seedText = form === "nightly" ? new Date().toISOString().slice(0, 10) : commit;
  const rotationFolder = mkdtempSync(join(tmpdir(), "blumfeld-ci-"));
  process.once("exit", () => rmSync(rotationFolder, { recursive: true, force: true }));
  const facts = { seed: seedOf(seedText), hasJudges: existsSync(judges), rotationFolder };
  say(`The seed of ${seedText} is ${facts.seed}.`);
  if (form === "slice" || form === "nightly") await runLong(run, form, rest, facts.seed);
  else if (form === "changed" && rest.length === 0) await runChanged(run, facts);
  else await runStages(run, checked(words, stageNames), facts, commit);
  const hasPassed = run.report();
  if (hasPassed && (form === undefined || form === "changed")) await rememberPassed(commit);
  return hasPassed;
}

const { positionals } = readCommandLine(usage, { allowPositionals: true });
if (positionals[0] === "list") say(JSON.stringify(allLongRuns.map(({ name }) => name)));
else process.exitCode = (await main(positionals)) ? 0 : 1;
