// The program behind .ci/run. It ends with the time of each step and one line `N passed, N failed`.
import { readCommandLine } from "../../support/command-line.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { type Part, runParts } from "../compat/runner/parts.ts";
import { mustRun, run } from "../compat/runner/process.ts";
import { type Choice, chooseLongRuns, hasTimeFor } from "./choice.ts";
import { type LongRun, longRuns } from "./long-runs.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";
import { installation, type Step, stages } from "./steps.ts";

const stageNames = [...Object.keys(stages), "long"];
const usage = `.ci/run                  all stages, in at most 30 minutes
.ci/run STAGE…           some of: ${stageNames.join(", ")}
.ci/run slice [NAME…]    the short form of these long runs, or of all
.ci/run nightly [NAME…]  the full form of these long runs, or of all, which takes hours
.ci/run list             the names of the long runs, as JSON

The stage "long" runs the slice that the commit's hash selects, and the slices that cover the files changed since the
commit CI_BASE. Without that variable, the changes are those of the four hours before the last commit. A slice
for which no time is left is named at the end.
`;

const stepMsMax = 40 * 60_000;
const nightlyStepMsMax = 5 * 3_600_000;
const stepsAtOnce = 2;

const results: (Outcome & { readonly name: string; readonly seconds: number })[] = [];
const leftOut: string[] = [];
const say = (line: string): void => void process.stdout.write(`${line}\n`);
const git = async (...args: string[]): Promise<string> => (await mustRun("git", args, { cwd: projectDir })).trim();

function partOf({ command, isAlone, name }: Step, deadlineMs = stepMsMax): Part {
  const env = { BLUMFELD_CHECK_SKIPS: "1" };
  return {
    name,
    places: isAlone === true ? stepsAtOnce : 1,
    async run(print) {
      print(`\n== ${name} (at ${Math.round(process.uptime())} s)`);
      const { code, output, seconds, timedOut } = await run("bash", ["-c", command], {
        cwd: projectDir,
        env,
        deadlineMs,
      });
      const text = timedOut ? `${output}\nFAIL  no end after ${deadlineMs / 1000} s` : output;
      print(text.trimEnd().split("\n").slice(-25).join("\n"));
      results.push({ name, seconds, ...outcomeOf(text, code) });
      return [];
    },
  };
}

const sliceOf = ({ full, isAlone, name, slice = full }: LongRun): Part =>
  partOf({ name: `slice ${name}`, command: slice, isAlone });

function sliceIfTimeIsLeft(longRun: LongRun, reason: keyof Choice): Part {
  const part = sliceOf(longRun);
  return {
    ...part,
    async run(print) {
      if (hasTimeFor(longRun, reason, process.uptime())) return part.run(print);
      leftOut.push(longRun.name);
      return [];
    },
  };
}

async function changedFiles(): Promise<string[]> {
  const given = process.env.CI_BASE ?? "";
  const isKnown = given !== "" && (await run("git", ["cat-file", "-e", given], { cwd: projectDir })).code === 0;
  const since = Number(await git("log", "-1", "--format=%ct")) - 4 * 3600;
  const commits = isKnown ? `${given}..HEAD` : `--since=@${since}`;
  return [...new Set((await git("log", "--name-only", "--format=", commits)).split("\n"))];
}

async function partsOfStage(stage: string, chosen: readonly string[]): Promise<Part[]> {
  if (stage === "promises" && chosen.includes("system")) {
    // A part without a place starts together with the part before it.
    const [first, ...others] = stages.promises!.map((step) => partOf(step));
    return [first!, { ...partOf(installation), places: 0 }, ...others];
  }
  if (stage !== "long") return stages[stage]!.map((step) => partOf(step));
  const { byChange, byHash } = chooseLongRuns(longRuns, await git("rev-parse", "HEAD"), await changedFiles());
  return [sliceIfTimeIsLeft(byHash, "byHash"), ...byChange.map((each) => sliceIfTimeIsLeft(each, "byChange"))];
}

/** Returns the names, or all known names if there are none. Ends the process at an unknown name. */
function checked(names: readonly string[], known: readonly string[]): readonly string[] {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return names.length === 0 ? known : names;
  process.stderr.write(`${unknown} is not one of ${known.join(", ")}\n\n${usage}`);
  process.exit(2);
}

async function partsOf(words: readonly string[]): Promise<Part[]> {
  const [form, ...rest] = words;
  if (form !== "slice" && form !== "nightly") {
    const named = checked(words, stageNames);
    return (await Promise.all(named.map((stage) => partsOfStage(stage, named)))).flat();
  }
  const names = checked(rest, longRunNames);
  const chosen = longRuns.filter(({ name }) => names.includes(name));
  if (form === "slice") return chosen.map(sliceOf);
  return chosen.map(({ full, name }) => partOf({ name, command: full, isAlone: true }, nightlyStepMsMax));
}

function report(): boolean {
  for (const { name, reasons } of results)
    if (reasons.length > 0) say(`\n== What failed in ${name}\n${reasons.join("\n")}`);
  const row = (name: string, ...cells: readonly (number | string)[]): void =>
    say(`${name.padEnd(36)}${cells.map((cell) => String(cell).padStart(9)).join("")}`);
  say("");
  row("step", "seconds", "passed", "failed");
  for (const { failed, name, passed, seconds } of results) row(name, Math.round(seconds), passed, failed);
  row("all, some side by side", Math.round(process.uptime()));
  if (leftOut.length > 0) say(`\nNo time was left for these slices: .ci/run slice ${leftOut.join(" ")}`);
  const sum = (key: "passed" | "failed"): number => results.reduce((count, result) => count + result[key], 0);
  say(`\n${sum("passed")} passed, ${sum("failed")} failed`);
  return sum("failed") === 0;
}

const longRunNames = longRuns.map(({ name }) => name);
const { positionals } = readCommandLine(usage, { allowPositionals: true });
if (positionals[0] === "list") say(JSON.stringify(longRunNames));
else {
  const broken = await runParts(await partsOf(positionals), stepsAtOnce, say);
  for (const { client, outcomes, seconds } of broken)
    results.push({ name: client, seconds, passed: 0, failed: 1, reasons: outcomes.map(({ why }) => why) });
  process.exitCode = report() ? 0 : 1;
}
