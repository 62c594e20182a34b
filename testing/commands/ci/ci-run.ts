// One run of .ci/run: starts its steps, collects their results and what was left out, and prints the summary.
import { projectDir } from "../compat/runner/cache.ts";
import { runParts } from "../compat/runner/parts.ts";
import { run } from "../compat/runner/process.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";
import type { Step } from "./steps.ts";

export interface PlannedStep {
  readonly stage: string;
  readonly isAlone?: boolean;
  readonly isInBackground?: boolean;
  /** Is called when the step's turn comes, so it can look at the clock. Null leaves the step out. */
  readonly decide: () => Step | null;
  readonly deadlineMs?: number;
  /** If this is given, the step is stopped at this age of the run, and counts as left out unless it has failed so far. */
  readonly cutOffSeconds?: number;
}

interface Result extends Outcome {
  readonly stage: string;
  readonly step: Pick<Step, "name" | "command">;
  readonly startSeconds: number;
  readonly seconds: number;
}

const stepMsMax = 40 * 60_000;
const stepsAtOnce = 2;
const outputLinesMax = 25;
const commandLengthMax = 400;
const failureSign = /^ ?(FAIL |❯ .* failed)/m;

export const say = (line: string): void => void process.stdout.write(`${line}\n`);

export function always(stage: string, step: Step, deadlineMs?: number): PlannedStep {
  return { stage, isAlone: step.isAlone, isInBackground: step.isInBackground, decide: () => step, deadlineMs };
}

function placesOf({ isAlone, isInBackground }: PlannedStep): number {
  if (isInBackground === true) return 0;
  return isAlone === true ? stepsAtOnce : 1;
}

export class CiRun {
  readonly leftOut: string[] = [];
  readonly #results: Result[] = [];
  readonly #startedMs: number;

  /** `startedMs` is the wall clock's time at which .ci/run began, before it installed anything. */
  constructor(startedMs: number) {
    this.#startedMs = startedMs;
  }

  get elapsedSeconds(): number {
    return (Date.now() - this.#startedMs) / 1000;
  }

  async runAll(steps: readonly PlannedStep[]): Promise<void> {
    const parts = steps.map((planned) => ({
      name: planned.stage,
      places: placesOf(planned),
      run: (print: (line: string) => void) => this.#runOne(planned, print).then(() => []),
    }));
    for (const { client: stage, outcomes, seconds } of await runParts(parts, stepsAtOnce, say)) {
      const reasons = outcomes.map(({ why }) => why);
      const step = { name: stage, command: `.ci/run ${stage}` };
      this.#results.push({ stage, step, startSeconds: this.elapsedSeconds, seconds, passed: 0, failed: 1, reasons });
    }
  }

  async #runOne(planned: PlannedStep, print: (line: string) => void): Promise<void> {
    const step = planned.decide();
    if (step === null) return;
    const { cutOffSeconds, stage } = planned;
    const startSeconds = this.elapsedSeconds;
    const deadlineMs =
      cutOffSeconds === undefined
        ? (planned.deadlineMs ?? stepMsMax)
        : Math.max(1, (cutOffSeconds - startSeconds) * 1000);
    print(`\n== ${step.name} (at ${Math.round(startSeconds)} s)`);
    const options = { cwd: projectDir, env: { BLUMFELD_CHECK_SKIPS: "1" }, deadlineMs };
    const { code, output, seconds, timedOut } = await run("bash", ["-c", step.command], options);
    if (timedOut && cutOffSeconds !== undefined && !failureSign.test(output)) {
      this.leftOut.push(`the end of ${step.name}, which was stopped when the time was over`);
      return;
    }
    const text = timedOut ? `${output}\nFAIL  no end after ${Math.round(deadlineMs / 1000)} s` : output;
    print(text.trimEnd().split("\n").slice(-outputLinesMax).join("\n"));
    this.#results.push({ stage, step, startSeconds, seconds, ...outcomeOf(text, code) });
  }

  /** Prints the failures, the times, what was left out, and the totals. Returns whether nothing has failed. */
  report(): boolean {
    const results = this.#results;
    for (const { reasons, step } of results.filter(({ failed }) => failed > 0)) {
      say(`\n== What failed in ${step.name}\n${reasons.join("\n")}`);
      if (step.command.length <= commandLengthMax) say(`The whole step: ${step.command}`);
    }
    say("");
    row("stage and step", "seconds", "passed", "failed");
    for (const stage of new Set(results.map((result) => result.stage))) {
      const own = results.filter((result) => result.stage === stage);
      const start = Math.min(...own.map(({ startSeconds }) => startSeconds));
      const end = Math.max(...own.map(({ seconds, startSeconds }) => startSeconds + seconds));
      row(stage, Math.round(end - start), sumOf(own, "passed"), sumOf(own, "failed"));
      for (const { failed, passed, seconds, step } of own) row(`  ${step.name}`, Math.round(seconds), passed, failed);
    }
    row("all, some side by side", Math.round(this.elapsedSeconds));
    if (this.leftOut.length > 0) say(`\nThis run has left out:\n${this.leftOut.map((line) => `- ${line}`).join("\n")}`);
    say(`\n${sumOf(results, "passed")} passed, ${sumOf(results, "failed")} failed`);
    return sumOf(results, "failed") === 0;
  }
}

function row(name: string, ...cells: readonly (number | string)[]): void {
  say(`${name.padEnd(38)}${cells.map((cell) => String(cell).padStart(9)).join("")}`);
}

function sumOf(results: readonly Result[], key: "passed" | "failed"): number {
  return results.reduce((count, result) => count + result[key], 0);
}
