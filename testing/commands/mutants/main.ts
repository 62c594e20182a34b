// npm run check -- mutants PATH…: makes small changes to the code, one at a time, and lists those that no test notices.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { setFlagsFromString } from "node:v8";
import { optimizerFlags } from "../../support/brief-runs.ts";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { changedLines, everyLine, type LineFilter } from "./changed-lines.ts";
import { drawMutants } from "./draw.ts";
import { equivalentKeys, folderOf, shippedFolders, sourceFiles, testFiles, testIndex } from "./files.ts";
import { instrument, type Mutant } from "./instrument.ts";
import { nearestTests } from "./nearest-tests.ts";
import { reportOf } from "./report.ts";
import { type Subject, tryMutants } from "./schedule.ts";
import { TestProcesses } from "./test-processes.ts";
import { Trials, type Verdict } from "./trial.ts";
import { typedSources } from "./typed-sources.ts";

const countDefault = 100;

const usage = `npm run check -- mutants PATH…
    mutates these files and folders, and runs the quick tests beside them
npm run check -- mutants --changed [COMMIT] [PATH…]
    mutates the lines of .ts files that differ from the commit (default: HEAD), also uncommitted ones and new files,
    and runs the nearest quick tests that load each file. Default paths: ${shippedFolders.join(", ")}

  --count N      tries a sample of N mutants, or "all". Default: ${countDefault}. It replaces --minutes, which has no effect
  --seed N       draws another sample. Default: 1
  --tests PATH   runs these tests instead: a folder's quick tests, or one file of any tier. May be repeated
  --survivors    tries only the mutants that no test has noticed in an earlier run. Use it while you add tests, and to
                 continue an interrupted run
  --keys         prints survivors in the form that the lists in testing/commands/mutants/equivalent take
  --json         prints every mutant of the sample with its verdict

A mutant removes a statement, replaces a condition or a part of it by a constant, changes an operator, or uses a wrong
variable, constant or argument. Survivors do not change the exit code. It is 1 if a test fails without a mutant.
`;

const noticedFile = "node_modules/.cache/noticed-mutants.json";

const { positionals, values } = readCommandLine(usage, {
  allowPositionals: true,
  options: {
    changed: { type: "boolean", default: false },
    count: { type: "string", default: String(countDefault) },
    seed: { type: "string", default: "1" },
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
function testChoice(): (source: string) => Subject["tests"] {
  if (changes !== null && values.tests === undefined) {
    const index = testIndex((file) => changes.has(file));
    return (source) => nearestTests(source, index).map((test) => resolve(test));
  }
  const tests = testFiles(values.tests ?? paths.map(folderOf)).map((file) => resolve(file));
  if (tests.length === 0)
    refuse(`There is no quick test in ${(values.tests ?? paths).join(", ")}. Name some with --tests.`);
  return (source) => {
    const own = tests.filter((test) => test.startsWith(resolve(source).replace(/ts$/, "")));
    return [...new Set([...own, ...tests])];
  };
}

function instrumentAll() {
  let firstId = 0;
  return typedSources(new Map(sources.map((file) => [file, readFileSync(file, "utf8")]))).map((typed) => {
    const result = instrument(typed, firstId, changes?.get(typed.file) ?? everyLine);
    firstId += result.mutants.length;
    return { ...result, file: typed.file };
  });
}

function saveNoticed(): void {
  for (const [{ key }, verdict] of verdicts)
    if (verdict === "noticed") noticed.add(key);
    else noticed.delete(key);
  mkdirSync(dirname(noticedFile), { recursive: true });
  writeFileSync(noticedFile, JSON.stringify([...noticed]));
}

for (const flag of optimizerFlags) setFlagsFromString(flag);
if (!/^(all|[1-9]\d*)$/.test(values.count)) refuse(`--count ${values.count}: give an integer above 0, or "all".`);
if (!/^\d+$/.test(values.seed)) refuse(`--seed ${values.seed}: give an integer of 0 or more.`);
if (values.minutes !== undefined) console.error("--minutes has no effect. --count sets how many mutants are tried.");
const seed = Number(values.seed);

const hasCommit = values.changed && positionals.length > 0 && !existsSync(positionals[0]!);
const changes = values.changed ? changesSince(hasCommit ? positionals.shift()! : "HEAD") : null;
if (changes?.size === 0 && !hasCommit)
  refuse("No .ts file differs from HEAD. Name the commit on which your change began.");
const paths = positionals.length === 0 && values.changed ? shippedFolders : positionals;
if (paths.length === 0) refuse("Name the files or folders to mutate, or give --changed.");
const missing = [...paths, ...(values.tests ?? [])].find((path) => !existsSync(path));
if (missing !== undefined) refuse(`${missing} does not exist. Name a file or a folder from the project's root.`);
const sources = sourceFiles(paths).filter((file) => changes?.has(file) ?? true);

const testsOf = testChoice();
const files = instrumentAll();
const mutants = files.flatMap((each) => each.mutants);
if (mutants.length === 0 && !values.changed) refuse(`There is nothing to mutate in ${paths.join(", ")}.`);

const noticed = new Set<string>(existsSync(noticedFile) ? JSON.parse(readFileSync(noticedFile, "utf8")) : []);
const sample = drawMutants(mutants, values.count === "all" ? mutants.length : Number(values.count), seed);
const known = values.survivors ? sample.filter(({ key }) => noticed.has(key)) : [];
const verdicts = new Map<Mutant, Verdict>(known.map((mutant) => [mutant, "noticed"]));
const subjects = files.flatMap((each) => {
  const drawn = sample.filter((mutant) => mutant.file === each.file && !verdicts.has(mutant));
  return drawn.length === 0 ? [] : [{ ...each, drawn, tests: testsOf(each.file) }];
});
const processes = await TestProcesses.open(
  process.cwd(),
  [...new Set(subjects.flatMap(({ tests }) => tests))],
  new Map(subjects.map(({ file, text }) => [resolve(file), text])),
);
const trials = new Trials(processes);
// An interrupted run can be continued with --survivors.
const progress = setInterval(() => {
  showProgress(`${verdicts.size} of ${sample.length} mutants, ${trials.testCount} tests`);
  saveNoticed();
}, 2_000);
try {
  for await (const [mutant, verdict] of tryMutants(subjects, trials)) verdicts.set(mutant, verdict);
} finally {
  clearInterval(progress);
  showProgress("");
  saveNoticed();
  await processes.close();
}

const run = {
  mutants,
  verdicts,
  seed,
  listed: equivalentKeys(),
  wholeFiles: values.changed ? [] : sources,
  testCount: trials.testCount,
  seconds: Math.round(process.uptime()),
};
for (const failure of trials.failures) console.error(failure);
console.log(reportOf(run, (["json", "keys"] as const).find((form) => values[form]) ?? "lines"));
// Vitest sets the exit code, because its workers were killed.
process.exitCode = trials.failures.length === 0 ? 0 : 1;
