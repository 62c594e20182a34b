// npm run check -- mutants PATH…: makes small changes to the code, one at a time, and lists those that no test notices.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { readCommandLine } from "../../support/command-line.ts";
import { equivalentKeys, folderOf, sourceFiles, testFiles } from "./files.ts";
import { instrument, type Mutant } from "./instrument.ts";
import { TestProcesses } from "./test-processes.ts";
import { Trials, type Verdict } from "./trial.ts";

const usage = `npm run check -- mutants PATH…    mutates these files and folders, and runs the quick tests beside them
  --tests PATH   runs these tests instead: a folder's quick tests, or one file of any tier. May be repeated
  --survivors    tries only the mutants that no test has noticed in an earlier run. Use it while you add tests
  --keys         prints survivors in the form that the lists in testing/commands/mutants/equivalent take
  --json         prints every mutant with its verdict

A mutant removes a statement, replaces a condition or a part of it by a constant, or changes an operator. The exit code
is 0 if tests notice at least 90 % of the mutants that are not listed as equivalent.
`;

const noticedPercentMin = 90;
const noticedFile = "node_modules/.cache/noticed-mutants.json";

const { positionals: paths, values } = readCommandLine(usage, {
  allowPositionals: true,
  options: {
    tests: { type: "string", multiple: true },
    survivors: { type: "boolean", default: false },
    keys: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
  },
});

function refuse(reason: string): never {
  process.stderr.write(`${reason}\n\n${usage}`);
  process.exit(2);
}

function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text}`);
}

async function tryAll(mutants: readonly Mutant[], trials: Trials): Promise<Map<Mutant, Verdict>> {
  const noticed = new Set<string>(existsSync(noticedFile) ? JSON.parse(readFileSync(noticedFile, "utf8")) : []);
  const verdicts = new Map<Mutant, Verdict>();
  mkdirSync(dirname(noticedFile), { recursive: true });
  for (const mutant of mutants) {
    showProgress(`mutant ${verdicts.size + 1} of ${mutants.length}: ${mutant.file}:${mutant.line}`);
    const verdict = values.survivors && noticed.has(mutant.key) ? "noticed" : await trials.verdictOn(mutant);
    verdicts.set(mutant, verdict);
    if (verdict === "noticed") noticed.add(mutant.key);
    else noticed.delete(mutant.key);
    const isLastOfFile = mutants[verdicts.size]?.file !== mutant.file;
    if (isLastOfFile) writeFileSync(noticedFile, JSON.stringify([...noticed]));
  }
  showProgress("");
  return verdicts;
}

function report(verdicts: ReadonlyMap<Mutant, Verdict>, sources: readonly string[], testCount: number): boolean {
  const listed = equivalentKeys();
  const all = [...verdicts].map(([mutant, verdict]) => ({ ...mutant, verdict, isListed: listed.has(mutant.key) }));
  const noticed = all.filter(({ verdict }) => verdict === "noticed");
  const survivors = all.filter(({ isListed, verdict }) => verdict !== "noticed" && !isListed);
  const percent = (100 * noticed.length) / (noticed.length + survivors.length);
  if (values.json) {
    console.log(JSON.stringify({ percent, mutants: all }));
    return percent >= noticedPercentMin;
  }
  for (const { change, file, key, line, verdict } of survivors)
    console.log(values.keys ? key : `${file}:${line}  ${change}${verdict === "survived" ? "" : "  (not reached)"}`);
  for (const { key } of noticed.filter(({ isListed }) => isListed))
    console.log(`listed, but a test notices it: ${key}`);
  const keys = new Set(all.map(({ key }) => key));
  for (const key of listed)
    if (sources.includes(key.split(" ")[0]!) && !keys.has(key)) console.log(`listed, but its code is gone: ${key}`);
  const equivalentCount = all.length - noticed.length - survivors.length;
  console.log(
    `${all.length} mutants, ${testCount} tests, ${Math.round(process.uptime())} s: ${noticed.length} noticed, ` +
      `${survivors.length} not noticed, ${equivalentCount} equivalent. Score: ${percent.toFixed(1)} %`,
  );
  return percent >= noticedPercentMin;
}

if (paths.length === 0) refuse("Name the files or folders to mutate.");
const missing = [...paths, ...(values.tests ?? [])].find((path) => !existsSync(path));
if (missing !== undefined) refuse(`${missing} does not exist. Name a file or a folder from the project's root.`);
const sources = sourceFiles(paths);
const tests = testFiles(values.tests ?? paths.map(folderOf)).map((file) => resolve(file));
if (tests.length === 0)
  refuse(`There is no quick test in ${(values.tests ?? paths).join(", ")}. Name some with --tests.`);

const mutants: Mutant[] = [];
const instrumented = new Map<string, string>();
for (const file of sources) {
  const result = instrument(file, readFileSync(file, "utf8"), mutants.length);
  mutants.push(...result.mutants);
  instrumented.set(resolve(file), result.text);
}
if (mutants.length === 0) refuse(`There is nothing to mutate in ${paths.join(", ")}.`);

const processes = await TestProcesses.open(process.cwd(), instrumented, tests[0]!);
let isEnough: boolean;
try {
  const trials = new Trials(processes);
  for (const file of tests) {
    showProgress(`running ${file} without a mutant`);
    await trials.learn(file);
  }
  isEnough = report(await tryAll(mutants, trials), sources, trials.testCount);
} finally {
  await processes.close();
}
// Vitest sets the exit code, because its workers were killed.
process.exitCode = isEnough ? 0 : 1;
