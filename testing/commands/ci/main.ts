// The program behind .ci/run. It ends with a report of its checks, and the line `N passed, N failed`.

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, relative } from "node:path";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { filesBelow } from "../../support/project-files.ts";
import { writeRecordedTimes } from "../../support/recorded-times.ts";
import { cloneCacheDir, projectDir } from "../compat/runner/cache.ts";
import { seedOf } from "../seeded/seeds.ts";
import { testsAffectedBy } from "./affected.ts";
import { Change } from "./change.ts";
import { CheckHistory } from "./check-history.ts";
import { allChecks } from "./checks.ts";
import { CiRun, type RunHost } from "./ci-run.ts";
import {
  cleanCommit,
  committedChanges,
  filesChangedSince,
  git,
  isStillAt,
  ownChanges,
  rememberPassed,
} from "./git-changes.ts";
import { importersByFile } from "./import-graph.ts";
import { allLongRuns } from "./long-runs.ts";
import { changedPlan, completePlan, type Plan, passesWithFailedSeeds, plainPlan } from "./plans.ts";
import { reportOf } from "./report.ts";
import { nameOf, runJob } from "./run-job.ts";
import { type Check, installation, judges, stageNames } from "./steps.ts";

const usage = `.ci/run                  as many checks as fit into 30 minutes, the affected ones first
.ci/run changed          what your changes can affect, in at most 10 minutes
.ci/run all              the whole list of behaviour. You can stop it, and continue it with the same command
  --release              also the list of a release
  --status               only prints the report, and fails if a check has still to run
.ci/run STAGE…           like the first form, for some of: ${stageNames.join(", ")}
.ci/run queue            prints both lists, in the order of the first form, and runs nothing
.ci/run slice [NAME…]    these checks, or all but the system tests, without a time limit
.ci/run nightly [NAME…]  the full form of these long runs, or of all, which takes hours
.ci/run list             the names of the long runs, as JSON
.ci/run times            writes this machine's times of the checks into testing/times.txt

Seeds come from the commit's hash, so a commit's verdict can be repeated. The nightly run takes them from the date.
"all" and "slice" repeat a check that has failed on this machine with the seed of that failure.

"all" skips a check that has passed on this machine, unless a change since that commit can affect it.

"changed" compares the working tree with the first of these that exists: the commit CI_BASE; the last commit that
passed in this clone; the upstream branch, if you are ahead of it; the last commit, if there are uncommitted changes;
the commit before it.

The first form begins with the checks that cover the files changed since CI_BASE. Without that variable, the
changes are those of the four hours before the last commit. The hash orders the other checks.
`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

const flag = { type: "boolean" } as const;
const { positionals, values } = readCommandLine(usage, {
  allowPositionals: true,
  options: { release: flag, status: flag },
});
const [form = "", ...names] = positionals;
if (form !== "all" && Object.keys(values).length > 0) refuseCommandLine(usage, "Only .ci/run all takes options.");
if (["all", "changed", "queue", "list", "times"].includes(form) && names.length > 0)
  refuseCommandLine(usage, `.ci/run ${form} takes no names, but has got ${names.join(" ")}.`);

const startedMs = Number(process.env.BLUMFELD_CI_STARTED ?? Date.now() / 1000) * 1000;
const commit = await git("rev-parse", "HEAD");
const seedText = form === "nightly" ? new Date().toISOString().slice(0, 10) : commit;
const seed = seedOf(seedText);
const files = filesBelow(".");
const history = new CheckHistory();
// A second clone in another folder must not pass without the cases that this machine has.
const hasJudges = existsSync(judges) || (form === "all" && history.lastRunOf("reference-cases").endedMs > 0);
const checks = allChecks(files, hasJudges);
const logsDir = join(cloneCacheDir, "logs");
let importers: Map<string, string[]> | undefined;
// With these variables, the checks test another broker or other faults than they usually do.
const variation = ["BLUMFELD_SUBJECT", "COMPAT_FAULTS"].find((name) => process.env[name]);
if (form === "all" && variation !== undefined) refuseCommandLine(usage, `Unset ${variation} for .ci/run all.`);
let isUnchanged = variation === undefined && (await cleanCommit()) === commit;

const host: RunHost = {
  coreCount: availableParallelism(),
  history,
  say,
  elapsedSeconds: () => (Date.now() - startedMs) / 1000,
  async runJob(job, deadlineSeconds) {
    // A new commit has a new seed, with which a failure could vanish although nothing has fixed it.
    const repeatsFailures = form === "all" || form === "slice";
    const [jobSeed = seed] = repeatsFailures
      ? job.flatMap(({ name }) => history.lastRunOf(name).failedSeeds ?? [])
      : [];
    if (jobSeed !== seed) say(`       ${nameOf(job)} gets the seed of an earlier failure, ${jobSeed}.`);
    const env = { BLUMFELD_SEED: String(jobSeed) };
    const result = await runJob(job, { cwd: projectDir, env, deadlineMs: deadlineSeconds * 1000 });
    mkdirSync(logsDir, { recursive: true });
    for (const { name } of job) writeFileSync(join(logsDir, `${name.replaceAll("/", "--")}.log`), result.output);
    return { ...result, seed: jobSeed };
  },
  async testedCommit() {
    if (!(await isStillAt(commit))) isUnchanged = false;
    return isUnchanged ? commit : null;
  },
};

function changeOf(changed: readonly string[]): Change {
  importers ??= importersByFile(projectDir, files);
  return new Change(changed, testsAffectedBy(changed, importers), importers);
}

/** The checks that the command line names, or the usual ones. Ends the process at an unknown name. */
function namedAmong(known: readonly Check[], usual: readonly Check[]): readonly Check[] {
  const choices = usual.map(({ name }) => name).join(", ");
  const named = (name: string): Check =>
    known.find((check) => check.name === name) ?? refuseCommandLine(usage, `${name} is not one of ${choices}`);
  return names.length === 0 ? usual : [...new Set(names)].map(named);
}

function planOfAll(): Promise<Plan> {
  if (!isUnchanged)
    refuseCommandLine(usage, ".ci/run all tests a commit, but the working tree has changes. Commit or stash them.");
  const listed = checks.filter(({ isForRelease }) => values.release === true || isForRelease !== true);
  return completePlan(listed, history, async (passed) => {
    const changed = await filesChangedSince(passed);
    const change = changed === null ? null : changeOf(changed);
    // Nearly every check runs most of the product, and a release must not rely on the lists of folders.
    return values.release === true && change?.hasProductCode === true ? null : change;
  });
}

async function planOf(): Promise<Plan> {
  if (form === "all") return planOfAll();
  if (form === "slice") {
    const others = allLongRuns.map(({ full, name, slice = full }): Check => ({ name, stage: "long", command: slice }));
    const usual = checks.filter(({ stage }) => !["source", "test", "system"].includes(stage));
    return { checks: namedAmong([...checks, ...others], usual) };
  }
  if (form === "nightly") {
    const runs = allLongRuns.map(({ full, name }): Check => ({ name, stage: "nightly", command: full, isAlone: true }));
    return { checks: namedAmong(runs, runs) };
  }
  if (form === "changed") {
    const { base, files: changed } = await ownChanges();
    say(`${changed.length} files have changed since ${base}.`);
    return changedPlan(checks, changeOf(changed), seed);
  }
  const unknown = positionals.find((name) => !stageNames.some((stage) => stage === name));
  if (unknown !== undefined) refuseCommandLine(usage, `${unknown} is not one of ${stageNames.join(", ")}`);
  const chosen = checks.filter(({ stage }) => form === "" || positionals.includes(stage));
  return plainPlan(chosen, changeOf(await committedChanges()), seed);
}

async function printLists(): Promise<void> {
  const change = changeOf(await committedChanges());
  const times = history.timesOf(checks);
  say("list       affected  stage     seconds  check");
  for (const check of new Set([...plainPlan(checks, change, seed).checks, ...checks])) {
    const list = check.isForRelease === true ? "release" : "behaviour";
    const affected = change.affects(check) ? "yes" : "no";
    const seconds = times.get(check.name)?.seconds.toFixed(0) ?? "?";
    say(`${list.padEnd(11)}${affected.padEnd(10)}${check.stage.padEnd(10)}${seconds.padStart(7)}  ${check.name}`);
  }
}

/** Prints the report, and returns whether the run has passed. */
function report(plan: Plan, run: CiRun, hasEnded: boolean): boolean {
  const notes = [...(plan.notes ?? [])];
  // What ran on a changed tree proves nothing about the commit.
  const voided = run.rows.filter((row) => form === "all" && row.commit === null && row.failed === 0);
  const unrepeated = form === "all" ? passesWithFailedSeeds(run.rows, history) : [];
  const unproven = new Set([...voided, ...unrepeated].map(({ check }) => check));
  const omitted = [...run.open, ...unproven].filter((check) => check !== installation);
  if (voided.length > 0) notes.push("The working tree changed during the run. Use a second clone for .ci/run all.");
  if (omitted.length > 0)
    notes.push(`To run what has not passed yet: .ci/run all${values.release ? " --release" : ""}`);
  if (!hasJudges) notes.push(`The reference cases are on no list, because ${judges} does not exist.`);
  if (run.rows.length > 0)
    notes.push(`The run took ${Math.round(host.elapsedSeconds())} s. Its logs are in ${relative(".", logsDir)}.`);
  const rows = [...(plan.earlier ?? []), ...run.rows];
  const mayOmit = hasEnded && plan.limitSeconds !== undefined;
  const { hasPassed, text } = reportOf({ rows, failures: run.failures, omitted, mayOmit, notes });
  say(text);
  return hasPassed;
}

async function runPlan(plan: Plan): Promise<boolean> {
  say(`The seed of ${seedText} is ${seed}.`);
  if (plan.earlier !== undefined) say(`${plan.earlier.length} checks have passed, and ${plan.checks.length} are open.`);
  const run = new CiRun(host, plan.checks, plan.limitSeconds);
  const reportStop = (): boolean => report(plan, run, false);
  process.once("exit", reportStop);
  if (values.status !== true) await run.run();
  process.off("exit", reportStop);
  const hasPassed = report(plan, run, true);
  if (hasPassed && ["", "changed", "all"].includes(form)) await rememberPassed(commit);
  return hasPassed;
}

if (form === "list") say(JSON.stringify(allLongRuns.map(({ name }) => name)));
else if (form === "queue") await printLists();
else if (form === "times") writeRecordedTimes(history.timesOf([installation, ...checks]));
else process.exitCode = (await runPlan(await planOf())) ? 0 : 1;
