// npm run check -- hunt: searches for faults on fresh seeds, and runs the checks for which CI has had no time.
import { rmSync } from "node:fs";
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { filesBelow } from "../../support/project-files.ts";
import { CheckHistory } from "../ci/check-history.ts";
import { allChecks } from "../ci/checks.ts";
import { commandOf, type JobResult, nameOf, runJob } from "../ci/run-job.ts";
import { hungSecondsOf, type Job } from "../ci/schedule.ts";
import { type Check, check as checkCommand } from "../ci/steps.ts";
import { cacheDir } from "../compat/runner/cache.ts";
import { run } from "../compat/runner/process.ts";
import { ciSeedsSeconds, seededChecks } from "../seeded/checks.ts";
import { killTests } from "../seeded/kill-tests.ts";
import { freshSeed, shuffled } from "../seeded/seeds.ts";
import { findingsOfTurn, writeFinding } from "./findings.ts";
import { folderForCopy, makePrivateCopy } from "./private-copy.ts";
import { nextTurn } from "./turns.ts";

const usage = `npm run check -- hunt    shares its time between fresh seeds and the checks that have waited longest
  --minutes N      ends after so long (default: when it is stopped)
  --seconds N      the length of a seeded check's turn (default 30)
  --only NAME,…    takes only these checks. "seeded" stands for the seeded checks, "fresh" for those and the kill
                   tests, and "overdue" for all others, which \`.ci/run queue\` lists
  --output DIR     the folder for the failures (default hunt-findings)

It runs at normal priority, in a private copy of the project as it is at the start. Each failure becomes a file whose
first line is the command that repeats it. The exit code is 1 if there was a failure.
`;

/** A check that has failed so often on fresh seeds gets no further turn, because more failures would be the same. */
const findingsPerCheckMax = 5;

const text = { type: "string" } as const;
const { values } = readCommandLine(usage, {
  options: { minutes: text, seconds: text, only: text, output: { type: "string", default: "hunt-findings" } },
});
const minutes = wholeNumberOption(usage, "minutes", values.minutes, 1) ?? Number.POSITIVE_INFINITY;
const turnSeconds = wholeNumberOption(usage, "seconds", values.seconds, 1) ?? 30;

const history = new CheckHistory();
const listed = allChecks(filesBelow("."), false).filter(({ isInEveryRun }) => isInEveryRun !== true);
const times = history.timesOf(listed);

/** A form of a check that only the hunt has. `seconds` says how long it takes, unless CI has measured that. */
function ownForm(name: string, words: string, seconds?: number): Check {
  if (seconds !== undefined) times.set(name, { seconds, cpuSeconds: seconds });
  return { stage: "seeded", name, command: checkCommand(words) };
}

const onFreshSeed = (name: string, words: string, seconds?: number): Check =>
  ownForm(name, `${words} --seed $BLUMFELD_SEED`, seconds);

const seeded = [
  ...seededChecks.map(({ name, words }) =>
    onFreshSeed(name, `${words} --jobs 1 --seconds ${turnSeconds}`, turnSeconds),
  ),
  onFreshSeed("properties", "properties --jobs 1", 120),
];
const fresh = [
  ...seeded,
  ...killTests.map(({ name, short }) => onFreshSeed(name, short)),
  ...listed.filter(({ name }) => ["sql-queries", "streams-topologies", "types", "soak"].includes(name)),
  onFreshSeed("world-steps", "world --steps 8", 360),
];
const overdue = [
  ...listed.filter(({ name }) => !fresh.some((check) => check.name === name)),
  ownForm("lake-kills-long", "compat lake-kills", 480),
  onFreshSeed("world-round", "world", 1500),
  // Only a long run demands that every rare branch is reached. It uses both cores.
  ...seededChecks.map(({ ciSeeds, longSeeds, name, words }) =>
    onFreshSeed(`${name}-long`, `${words} --long`, (ciSeedsSeconds * longSeeds) / ciSeeds / 2),
  ),
];

function chosenChecks(): Check[] {
  const all = [...fresh, ...overdue];
  const sets = new Map(Object.entries({ seeded, fresh, overdue }));
  const named = (name: string): readonly Check[] => {
    const found = sets.get(name) ?? all.filter((check) => check.name === name);
    const known = all.filter(({ stage }) => stage !== "system").map((check) => check.name);
    if (found.length === 0) refuseCommandLine(usage, `--only ${name}: choose from ${known.join(", ")}.`);
    return found;
  };
  // Chance decides among the checks that have never run.
  return shuffled([...new Set(values.only?.split(",").flatMap(named) ?? all)], freshSeed());
}

async function describeCode(): Promise<string> {
  const commit = await run("git", ["describe", "--always", "--abbrev=9", "--exclude=*", "--dirty= with changes"]);
  return commit.code === 0 ? commit.output.trim() : "not in a repository";
}

const chosen = chosenChecks();
const freshShare = { checks: chosen.filter((check) => fresh.includes(check)), usedSeconds: 0 };
const overdueShare = { checks: chosen.filter((check) => overdue.includes(check)), usedSeconds: 0 };
const tallies = new Map<string, { seconds: number; seedCount: number; findingCount: number }>();
const code = await describeCode();
const commit = /^\w+$/.test(code) ? code : null;
const copy = folderForCopy();
const leftSeconds = (): number => minutes * 60 - process.uptime();

/** CI runs a kill test on its fixed seed, which must not count as a turn on a fresh one. */
const historyNameOf = (name: string): string => (fresh.some((check) => check.name === name) ? `fresh-${name}` : name);

function runInCopy(job: Job, seed: number, hungSeconds: number): Promise<JobResult> {
  const env = {
    BLUMFELD_SEED: String(seed),
    NO_COLOR: "1",
    FORCE_COLOR: undefined,
    BLUMFELD_COMPAT_CACHE: cacheDir,
    TMPDIR: copy.temporary,
  };
  const deadlineMs = Math.max(1, 1000 * Math.min(leftSeconds(), hungSeconds));
  return runJob(job, { cwd: copy.project, env, deadlineMs });
}

async function takeTurn(job: Job): Promise<void> {
  const first = job[0]!;
  const share = fresh.includes(first) ? freshShare : overdueShare;
  const name = first.stage === "system" ? "system" : first.name;
  const tally = tallies.get(name) ?? { seconds: 0, seedCount: 0, findingCount: 0 };
  tallies.set(name, tally);
  const seed = freshSeed();
  const hungSeconds = hungSecondsOf(job, times);
  const command = `BLUMFELD_SEED=${seed} ${commandOf(job).replaceAll("$BLUMFELD_SEED", String(seed))}`;
  const lastPass = history.lastRunOf(historyNameOf(first.name)).pass?.commit.slice(0, 9) ?? "no commit on this machine";
  console.log(`${nameOf(job)}: seed ${seed}, last passed in ${lastPass}`);

  const startedSeconds = process.uptime();
  const result = await runInCopy(job, seed, hungSeconds);
  const isCutOff = result.timedOut && leftSeconds() <= 1;
  if (isCutOff) console.log(`${nameOf(job)} was stopped, because the hunt's time is over.`);
  // A check that was cut off stays first in line, unless it has had the whole hunt, and would take every later one too.
  if (!isCutOff || tallies.size === 1)
    for (const [at, check] of job.entries())
      history.record({ ...check, name: historyNameOf(check.name) }, result.results[at]!, isCutOff ? null : commit);
  tally.seedCount += Number(/^\S+: (\d+) seeds? from /m.exec(result.output)?.[1] ?? (isCutOff ? 0 : 1));
  tally.seconds += result.seconds;
  for (const [index, finding] of findingsOfTurn(result, command, isCutOff).entries()) {
    tally.findingCount++;
    const file = `${name}-${seed}-${index + 1}`;
    const facts = [`Found at ${new Date().toISOString()} in ${code}, with Node ${process.version}.`];
    console.log(`FAIL  ${writeFinding(values.output, file, finding, facts)}: ${finding.command}`);
    // A busy machine can cause timeouts, so it helps to know whether the failure repeats.
    const again = await runInCopy([{ stage: "long", name, command: finding.command }], seed, hungSeconds);
    if (again.timedOut) continue;
    facts.push(again.code === 0 ? "It passed when it was repeated, so timing is involved." : "It failed again.");
    writeFinding(values.output, file, finding, facts);
  }
  share.usedSeconds += process.uptime() - startedSeconds;
  // The copy does not change, so an overdue check needs only one turn.
  if (share === overdueShare || tally.findingCount >= findingsPerCheckMax)
    share.checks = share.checks.filter((check) => !job.includes(check));
}

function report(): void {
  const row = (name: string, ...cells: readonly (number | string)[]): void =>
    console.log(`${name.padEnd(26)}${cells.map((cell) => String(cell).padStart(10)).join("")}`);
  const sum = (key: "seedCount" | "findingCount"): number =>
    [...tallies.values()].reduce((total, tally) => total + tally[key], 0);
  if (tallies.size === 0) console.log(`No chosen check fits into ${minutes} minutes. Give more with --minutes.`);
  console.log("");
  row("check", "seconds", "seeds", "failures");
  for (const [name, { findingCount, seconds, seedCount }] of tallies)
    row(name, Math.round(seconds), seedCount, findingCount);
  const where = sum("findingCount") === 0 ? "" : `, in ${values.output}`;
  const elapsed = (process.uptime() / 60).toFixed(1);
  console.log(`\nhunt: ${elapsed} minutes, ${sum("seedCount")} seeds, ${sum("findingCount")} failures${where}`);
  if (sum("findingCount") > 0) process.exitCode = 1;
  if (tallies.size === 0) process.exitCode = 2;
}

process.once("exit", () => rmSync(copy.root, { recursive: true, force: true, maxRetries: 5 }));
console.log(`Copying and building ${code}. Ctrl+C ends the hunt.`);
await makePrivateCopy(copy.project).catch((error: Error) => {
  console.error(
    `${error.message}\nThe project does not build, so the hunt has not begun. Start it again when it does.`,
  );
  process.exit(2);
});
console.log("The copy is ready, and the project may change now.");
// This also runs after Ctrl+C.
process.prependOnceListener("exit", report);
const endedMsOf = (name: string): number => history.lastRunOf(historyNameOf(name)).endedMs;
for (;;) {
  const job = nextTurn([overdueShare, freshShare], endedMsOf, times, leftSeconds());
  if (job.length === 0) break;
  await takeTurn(job);
}
