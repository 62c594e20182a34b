// One run of .ci/run: starts its steps, collects their results and what was left out, and prints the summary.
import { projectDir } from "../compat/runner/cache.ts";
import { run } from "../compat/runner/process.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";
import type { Step } from "./steps.ts";

export interface PlannedStep {
  readonly stage: string;
  readonly isAlone?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  /** Is called when the step is next, and again when it can start, so it can look at the clock. Null leaves it out. */
  readonly decide: () => Step | null;
  /** Is called unless the step was left out or cut off. */
  readonly onEnd?: (hasPassed: boolean) => void;
  /** A step that runs for so long has hung, and fails. */
  readonly deadlineMs?: number;
  /** If this is given, the step is stopped at this age of the run, and counts as left out unless it has failed so far. */
  readonly cutOffSeconds?: number;
}

interface Result extends Outcome {
  readonly stage: string;
  readonly step: Pick<Step, "name" | "command">;
  readonly seconds: number;
  /** Its share of the run's time: a step that runs beside another counts half. */
  readonly machineSeconds: number;
}

const stepMsMax = 20 * 60_000;
const graceMs = 5_000;
const stepsAtOnce = 2;
const outputLinesMax = 25;
const commandLengthMax = 400;
const failureSign = /^ ?(FAIL |❯ .* failed)/m;

export const say = (line: string): void => void process.stdout.write(`${line}\n`);

export function always(stage: string, step: Step, deadlineMs?: number): PlannedStep {
  return { stage, isAlone: step.isAlone, decide: () => step, deadlineMs };
}

export class CiRun {
  readonly leftOut: string[] = [];
  readonly #results: Result[] = [];
  readonly #startedMs: number;
  readonly #preparedSeconds: number;
  readonly #seed: number;
  readonly #say: typeof say;

  /** `startedMs` is the wall clock's time at which .ci/run began, before it installed anything. */
  constructor(startedMs: number, seed: number, print = say) {
    this.#startedMs = startedMs;
    this.#preparedSeconds = this.elapsedSeconds;
    this.#seed = seed;
    this.#say = print;
  }

  get elapsedSeconds(): number {
    return (Date.now() - this.#startedMs) / 1000;
  }

  /** Starts the steps in their order, two at a time unless one needs to be alone. */
  async runAll(steps: readonly PlannedStep[]): Promise<void> {
    const running = new Set<Promise<void>>();
    for (const planned of steps) {
      // A step that is too late already must not make the next ones wait for a free machine.
      if (planned.decide() === null) continue;
      while (running.size >= (planned.isAlone === true ? 1 : stepsAtOnce)) await Promise.race(running);
      const ended: Promise<void> = this.#runOne(planned).finally(() => running.delete(ended));
      running.add(ended);
      if (planned.isAlone === true) await ended;
    }
    await Promise.all(running);
  }

  async #runOne(planned: PlannedStep): Promise<void> {
    const step = planned.decide();
    if (step === null) return;
    const { cutOffSeconds = Number.POSITIVE_INFINITY, deadlineMs: hungMs = stepMsMax, stage } = planned;
    const startSeconds = this.elapsedSeconds;
    const deadlineMs = Math.max(1, Math.min(hungMs, (cutOffSeconds - startSeconds) * 1000));
    const env = { BLUMFELD_CHECK_SKIPS: "1", BLUMFELD_SEED: String(this.#seed), ...planned.env };
    const options = { cwd: projectDir, env, deadlineMs, graceMs };
    this.#say(`\n${step.name} starts at ${Math.round(startSeconds)} s.`);
    const { code, output, seconds, timedOut } = await run("bash", ["-c", step.command], options);
    if (timedOut && deadlineMs < hungMs && !failureSign.test(output)) {
      this.leftOut.push(`the end of ${step.name}, which was stopped when the time was over`);
      return;
    }
    const text = timedOut ? `${output}\nFAIL  no end after ${Math.round(deadlineMs / 1000)} s` : output;
    this.#say([`\n== ${step.name}`, ...text.trimEnd().split("\n").slice(-outputLinesMax)].join("\n"));
    const outcome = outcomeOf(text, code);
    this.#results.push({
      stage,
      step,
      seconds,
      machineSeconds: seconds / (planned.isAlone === true ? 1 : stepsAtOnce),
      ...outcome,
    });
    planned.onEnd?.(outcome.failed === 0);
  }

  /** Prints the failures, the times, what was left out, and the totals. Returns whether nothing has failed. */
  report(): boolean {
    const results = this.#results;
    const say = this.#say;
    const row = (name: string, ...cells: readonly (number | string)[]): void =>
      say(`${name.padEnd(38)}${cells.map((cell) => String(cell).padStart(9)).join("")}`);
    const failures = results.filter(({ failed }) => failed > 0);
    for (const { reasons, step } of failures) {
      say(`\n== What failed in ${step.name}\n${reasons.join("\n")}`);
      if (step.command.length <= commandLengthMax)
        say(`The whole step: export BLUMFELD_SEED=${this.#seed}; ${step.command}`);
    }
    say("");
    row("stage and step", "seconds", "passed", "failed");
    row("npm ci, or the build", Math.round(this.#preparedSeconds));
    for (const stage of new Set(results.map((result) => result.stage))) {
      const own = results.filter((result) => result.stage === stage);
      row(stage, Math.round(sumOf(own, "machineSeconds")), sumOf(own, "passed"), sumOf(own, "failed"));
      for (const { failed, passed, seconds, step } of own) row(`  ${step.name}`, Math.round(seconds), passed, failed);
    }
    row("all, some side by side", Math.round(this.elapsedSeconds));
    if (this.leftOut.length > 0) say(`\nThis run has left out:\n${this.leftOut.map((line) => `- ${line}`).join("\n")}`);
    // A viewer may show only the end of a long output.
    for (const { reasons, step } of failures) say(`\nFailed: ${step.name}\n${reasons.slice(0, 3).join("\n")}`);
    say(`\n${sumOf(results, "passed")} passed, ${sumOf(results, "failed")} failed`);
    return sumOf(results, "failed") === 0;
  }
}

function sumOf(results: readonly Result[], key: "passed" | "failed" | "machineSeconds"): number {
  return results.reduce((count, result) => count + result[key], 0);
}
