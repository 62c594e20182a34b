// npm run check -- mutants PATH…: makes small changes to the code, one at a time, and lists those that no test notices.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { setFlagsFromString } from "node:v8";
import { optimizerFlags } from "../../support/brief-runs.ts";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { changedLines, everyLine, type LineFilter } from "./changed-lines.ts";
import { equivalentKeys, folderOf, shippedFolders, sourceFiles, testFiles, testIndex } from "./files.ts";
import { instrument, type Mutant } from "./instrument.ts";
import { nearestTests } from "./nearest-tests.ts";
import { reportOf } from "./report.ts";
import { type Outcomes, type Subject, tryMutants } from "./schedule.ts";
import { TestProcesses } from "./test-processes.ts";
import { Trials } from "./trial.ts";
import { typedSources } from "./typed-sources.ts";

const usage = `npm run check -- mutants PATH…
    mutates these files and folders, and runs the quick tests beside them
npm run check -- mutants --changed [COMMIT] [PATH…]
    mutates the lines of .ts files that differ from the commit (default: HEAD), also uncommitted ones and new files,
    and runs the nearest quick tests that load each file. Default paths: ${shippedFolders.join(", ")}

  --minutes N    ends after this time, which the files share equally, and lists what is left. Default with --changed: 10
  --tests PATH   runs these tests instead: a folder's quick tests, or one file of any tier. May be repeated
  --survivors    tries only the mutants that no test has noticed in an earlier run. Use it while you add tests, and to
                 continue a run whose time has ended
  --keys         prints survivors in the form that the lists in testing/commands/mutants/equivalent take
  --json         prints every mutant with its verdict

A mutant removes a statement, replaces a condition or a part of it by a constant, changes an operator, or uses a wrong
variable, constant or argument. The exit code is 0 if tests notice at least 90 % of the mutants that were tried and are
not listed as equivalent.
`;

const noticedPercentMin = 90;
const changedMinutes = 10;
/** The trials end so much earlier, which leaves time to end the test process and to report. */
const closingMs = 2_000;
const noticedFile = "node_modules/.cache/noticed-mutants.json";

const { positionals, values } = readCommandLine(usage, {
  allowPositionals: true,
  options: {
    changed: { type: "boolean", default: false },
    minutes: { type: "string" },
    tests: { type: "string", multiple: true },
    survivors: { type: "boolean", default: false },
    keys: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
  },
});

function refuse(reason: string): never {
  refuseCommandLine(usage, reason);
}

function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text}`);
}

function changesSince(commit: string): Map<string, LineFilter> {
  try {
    return changedLines(".", commit);
  } catch (error) {
    const { message, stderr } = error as Error & { stderr?: string };
    refuse(
      `git cannot compare the files with ${commit} (${stderr?.trim() ?? message}). Name a commit, such as HEAD~1.`,
    );
  }
}

/** Returns the function that chooses the tests of a source file. */
function testChoice(): (source: string) => Subject["stages"] {
  if (changes !== null && values.tests === undefined) {
    const index = testIndex((file) => changes.has(file));
    return (source) => nearestTests(source, index).map((test) => [resolve(test)]);
  }
  const tests = testFiles(values.tests ?? paths.map(folderOf)).map((file) => resolve(file));
  if (tests.length === 0)
    refuse(`There is no quick test in ${(values.tests ?? paths).join(", ")}. Name some with --tests.`);
  return (source) => {
    const own = tests.filter((test) => test.startsWith(resolve(source).replace(/ts$/, "")));
    return [own, tests.filter((test) => !own.includes(test))].filter((stage) => stage.length > 0);
  };
}

function instrumentAll() {
  const stagesOf = testChoice();
  const mutants: Mutant[] = [];
  const subjects: Subject[] = [];
  const instrumented = new Map<string, string>();
  for (const typed of typedSources(new Map(sources.map((file) => [file, readFileSync(file, "utf8")])))) {
    if (leftMs() <= 0) break;
    const result = instrument(typed, mutants.length, changes?.get(typed.file) ?? everyLine);
    mutants.push(...result.mutants);
    subjects.push({ mutants: result.mutants, stages: stagesOf(typed.file) });
    instrumented.set(resolve(typed.file), result.text);
  }
  return { instrumented, mutants, subjects };
}

function saveNoticed(): void {
  for (const [{ key }, { verdict }] of outcomes)
    if (verdict === "noticed") noticed.add(key);
    else noticed.delete(key);
  mkdirSync(dirname(noticedFile), { recursive: true });
  writeFileSync(noticedFile, JSON.stringify([...noticed]));
}

for (const flag of optimizerFlags) setFlagsFromString(flag);
const minutes = Number(values.minutes ?? (values.changed ? changedMinutes : Number.POSITIVE_INFINITY));
if (!(minutes > 0)) refuse(`--minutes ${values.minutes}: give a number above 0.`);
const leftMs = (): number => minutes * 60_000 - closingMs - performance.now();

const hasCommit = values.changed && positionals.length > 0 && !existsSync(positionals[0]!);
const changes = values.changed ? changesSince(hasCommit ? positionals.shift()! : "HEAD") : null;
if (changes?.size === 0 && !hasCommit)
  refuse("No .ts file differs from HEAD. Name the commit on which your change began.");
const paths = positionals.length === 0 && values.changed ? shippedFolders : positionals;
if (paths.length === 0) refuse("Name the files or folders to mutate, or give --changed.");
const missing = [...paths, ...(values.tests ?? [])].find((path) => !existsSync(path));
if (missing !== undefined) refuse(`${missing} does not exist. Name a file or a folder from the project's root.`);
const sources = sourceFiles(paths).filter((file) => changes?.has(file) ?? true);

const { instrumented, mutants, subjects } = instrumentAll();
const unreadFiles = sources.slice(subjects.length);
if (mutants.length + unreadFiles.length === 0 && !values.changed)
  refuse(`There is nothing to mutate in ${paths.join(", ")}.`);

const noticed = new Set<string>(existsSync(noticedFile) ? JSON.parse(readFileSync(noticedFile, "utf8")) : []);
const known = values.survivors ? mutants.filter(({ key }) => noticed.has(key)) : [];
const outcomes: Outcomes = new Map(known.map((mutant) => [mutant, { verdict: "noticed", isFinal: true }]));
const processes = await TestProcesses.open(process.cwd(), instrumented);
const trials = new Trials(processes, leftMs);
// An interrupted run can be continued with --survivors.
const progress = setInterval(() => {
  showProgress(`${outcomes.size} of ${mutants.length} mutants`);
  saveNoticed();
}, 2_000);
try {
  await tryMutants(subjects, trials, outcomes, () => performance.now());
} finally {
  clearInterval(progress);
  showProgress("");
  saveNoticed();
  await processes.close();
}

const run = {
  mutants,
  outcomes,
  listed: equivalentKeys(),
  wholeFiles: values.changed ? [] : sources.slice(0, subjects.length),
  unreadFiles,
  testCount: trials.testCount,
  seconds: Math.round(process.uptime()),
};
const { percent, text } = reportOf(run, (["json", "keys"] as const).find((form) => values[form]) ?? "lines");
for (const failure of trials.failures) console.error(failure);
console.log(text);
// Remembered verdicts alone would make a run that had no time for any survivor look perfect.
const hasTriedNone = outcomes.size === known.length && known.length < mutants.length;
if (hasTriedNone) console.error("There was no time to try a mutant. Give more --minutes.");
// Vitest sets the exit code, because its workers were killed.
process.exitCode =
  percent !== null && percent >= noticedPercentMin && trials.failures.length === 0 && !hasTriedNone ? 0 : 1;
