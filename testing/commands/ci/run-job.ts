// Runs one job, measures it, and ends whatever it has left running.
import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { type CommandOptions, type CommandResult, run } from "../compat/runner/process.ts";
import type { CheckResult } from "./check-history.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";
import type { Job } from "./schedule.ts";

export interface JobResult extends CommandResult, Pick<Outcome, "reasons"> {
  /** One for each check of the job, in its order. */
  readonly results: readonly CheckResult[];
}

const graceMs = 5_000;
const exitGraceMs = 1_500;
/** Bash's `times` prints the user and system time of the shell, and then those of its children. */
const timesLines = /^CPU \S+ \S+\n(\d+)m([\d.]+)s (\d+)m([\d.]+)s\n/m;
/** testing/support/test-reporter.ts prints these. */
const fileLine = /^FILE {2}(\S+) (\{.*\})\n/gm;

export function nameOf(job: Job): string {
  return job.length === 1 ? job[0]!.name : `${job[0]!.name} and ${job.length - 1} more`;
}

export function commandOf(job: Job): string {
  if (job[0]!.stage !== "system") return job[0]!.command;
  const files = job.map(({ name }) => name).join(" ");
  return `BLUMFELD_REPORT_FILES=1 node_modules/.bin/vitest run --project 'system-*' --maxWorkers=1 ${files}`;
}

/** Servers have process groups of their own, so only a variable that they have inherited tells whose they are. */
function signalMarked(mark: string, signal: NodeJS.Signals): void {
  const pids = existsSync("/proc") ? readdirSync("/proc").filter((name) => /^\d+$/.test(name)) : [];
  for (const pid of pids) {
    try {
      if (readFileSync(`/proc/${pid}/environ`).includes(mark)) process.kill(Number(pid), signal);
    } catch (error) {
      // The process has ended, or belongs to another user.
      if (!/^(ENOENT|ESRCH|EACCES|EPERM)$/.test((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }
}

const runningMarks = new Set<string>();
process.prependOnceListener("exit", () => {
  if (runningMarks.size === 0) return;
  for (const mark of runningMarks) signalMarked(mark, "SIGTERM");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, exitGraceMs);
  for (const mark of runningMarks) signalMarked(mark, "SIGKILL");
});

export async function runJob(job: Job, options: CommandOptions): Promise<JobResult> {
  const mark = randomUUID();
  const env = { BLUMFELD_CHECK_SKIPS: "1", BLUMFELD_SHARED_BUNDLE: "1", BLUMFELD_CI_JOB: mark, ...options.env };
  const script = `(${commandOf(job)}) 2>&1; code=$?; printf '\\nCPU '; LC_ALL=C; times; exit $code`;
  runningMarks.add(mark);
  const ended = await run("bash", ["-c", script], { ...options, env, graceMs });
  signalMarked(mark, "SIGKILL");
  runningMarks.delete(mark);
  return resultOf(job, ended);
}

export function resultOf(job: Job, ended: CommandResult): JobResult {
  const { code, seconds, timedOut } = ended;
  const [, userMinutes = 0, user = 0, systemMinutes = 0, system = 0] = timesLines.exec(ended.output)?.map(Number) ?? [];
  const cpuSeconds = 60 * (userMinutes + systemMinutes) + user + system;
  const output = ended.output.replace(timesLines, "").replace(fileLine, "");
  const hang = timedOut ? `\nFAIL  no end after ${Math.round(seconds)} s` : "";
  const { failed, passed, reasons } = outcomeOf(output + hang, code);
  const whole = { passed, failed, seconds, cpuSeconds };
  const results = job[0]!.stage === "system" ? resultsOfFiles(job, ended.output, whole) : [whole];
  return { ...ended, output, reasons, results };
}

function resultsOfFiles(job: Job, output: string, whole: CheckResult): CheckResult[] {
  const lines = [...output.matchAll(fileLine)];
  const reported = new Map(lines.map(([, name, json]): [string, CheckResult] => [name!, JSON.parse(json!)]));
  const files = job.map(({ name }) => reported.get(name) ?? { passed: 0, failed: 1, seconds: 0, cpuSeconds: 0 });
  // If the run has failed although no file has, any of them may be the cause.
  const isUnexplained = whole.failed > 0 && files.every(({ failed }) => failed === 0);
  // The files share the cost of starting Vitest and of loading the modules.
  const shareOf = (key: "seconds" | "cpuSeconds"): number =>
    Math.max(0, whole[key] - files.reduce((sum, file) => sum + file[key], 0)) / files.length;
  return files.map((file) => ({
    passed: file.passed,
    failed: isUnexplained ? 1 : file.failed,
    seconds: file.seconds + shareOf("seconds"),
    cpuSeconds: file.cpuSeconds + shareOf("cpuSeconds"),
  }));
}
