// The program behind .ci/run. It ends with the time of each stage, what it has left out, and `N passed, N failed`.

import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { filesBelow } from "../../support/project-files.ts";
import { seedOf } from "../seeded/seeds.ts";
import { runChanged } from "./changed-run.ts";
import { git, rememberPassed } from "./changes.ts";
import { CheckHistory } from "./check-history.ts";
import { allChecks, type Check } from "./checks.ts";
import { always, CiRun, say } from "./ci-run.ts";
import { allLongRuns } from "./long-runs.ts";
import { QueueRun } from "./run-queue.ts";
import { installation, judges, type RunFacts } from "./steps.ts";
import { queueOfCommit, runStages, stageNames } from "./whole-run.ts";

const usage = `.ci/run                  all stages, in at most 30 minutes
.ci/run changed          what your changes can affect, in at most 10 minutes
.ci/run STAGE…           some of: ${stageNames.join(", ")}
.ci/run queue            prints the queue of this commit, and runs nothing
.ci/run slice [NAME…]    these checks of the queue, or all but the system tests, without a time limit
.ci/run nightly [NAME…]  the full form of these long runs, or of all, which takes hours
.ci/run list             the names of the long runs, as JSON

Seeds come from the commit's hash, so a commit's verdict can be repeated. The nightly run takes them from the date.

"changed" compares the working tree with the first of these that exists: the commit CI_BASE; the last commit that
passed in this clone; the upstream branch, if you are ahead of it; the last commit, if there are uncommitted changes;
the commit before it.

The queue of a whole run begins with the checks that cover the files changed since CI_BASE. Without that variable, the
changes are those of the four hours before the last commit. The hash orders the other checks.
`;

const nightlyStepMsMax = 5 * 3_600_000;

/** Returns the names, or all known names if there are none. Ends the process at an unknown name. */
function checked(names: readonly string[], known: readonly string[]): readonly string[] {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) refuseCommandLine(usage, `${unknown} is not one of ${known.join(", ")}`);
  return names.length === 0 ? known : names;
}

function runSlices(run: CiRun, queueRun: QueueRun, names: readonly string[], { hasJudges }: RunFacts): Promise<void> {
  const queued = allChecks(filesBelow("."), hasJudges);
  // The seeded checks are in every run and not in the queue, but they have a short form too.
  const seeded = allLongRuns
    .filter(({ isOnlyNightly, name }) => isOnlyNightly !== true && !queued.some((check) => check.name === name))
    .map((longRun): Check => ({ ...longRun, stage: "seeded", command: longRun.slice ?? longRun.full }));
  const files = queued.filter(({ name, stage }) => stage === "system" && names.includes(name));
  const known = [...seeded, ...files, ...queued.filter(({ stage }) => stage !== "system")];
  const wanted = checked(
    names,
    known.map(({ name }) => name),
  ).map((name) => known.find((check) => check.name === name)!);
  const others = wanted.filter(({ stage }) => stage !== "system").map((check) => [check]);
  return run.runAll([
    ...(wanted.some(({ needsServers }) => needsServers === true) ? [always("install", installation)] : []),
    ...queueRun.stepsOf(files.length > 0 ? [files, ...others] : others, { plannedSeconds: Number.POSITIVE_INFINITY }),
  ]);
}

function runNightly(run: CiRun, names: readonly string[]): Promise<void> {
  const wanted = checked(
    names,
    allLongRuns.map(({ name }) => name),
  );
  return run.runAll(
    allLongRuns
      .filter(({ name }) => wanted.includes(name))
      .map(({ full, name }) => always("nightly", { name, command: full, isAlone: true }, nightlyStepMsMax)),
  );
}

async function printQueue(facts: RunFacts): Promise<void> {
  const { affected, inTurn } = await queueOfCommit(stageNames, facts);
  say("why       stage     seconds  check");
  for (const [why, batches] of Object.entries({ affected, "in turn": inTurn }))
    for (const { name, seconds, stage } of batches.flat())
      say(`${why.padEnd(10)}${stage.padEnd(10)}${String(seconds).padStart(7)}  ${name}`);
}

async function main(words: readonly string[]): Promise<boolean> {
  const [form, ...rest] = words;
  const commit = await git("rev-parse", "HEAD");
  const seedText = form === "nightly" ? new Date().toISOString().slice(0, 10) : commit;
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-ci-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  const isFreshClone = process.env.BLUMFELD_CI_FRESH === "1";
  const facts = { seed: seedOf(seedText), hasJudges: existsSync(judges), folder, isFreshClone };
  const run = new CiRun(Number(process.env.BLUMFELD_CI_STARTED ?? Date.now() / 1000) * 1000, facts.seed);
  const queueRun = new QueueRun(run, new CheckHistory(commit));
  say(`The seed of ${seedText} is ${facts.seed}.`);
  if (form === "queue") return printQueue(facts).then(() => true);
  if (form === "slice") await runSlices(run, queueRun, rest, facts);
  else if (form === "nightly") await runNightly(run, rest);
  else if (form === "changed" && rest.length === 0) await runChanged(run, queueRun, facts);
  else await runStages(run, queueRun, checked(words, stageNames), facts);
  const hasPassed = run.report();
  if (hasPassed && (form === undefined || form === "changed")) await rememberPassed(commit);
  return hasPassed;
}

const { positionals } = readCommandLine(usage, { allowPositionals: true });
if (positionals[0] === "list") say(JSON.stringify(allLongRuns.map(({ name }) => name)));
else process.exitCode = (await main(positionals)) ? 0 : 1;
