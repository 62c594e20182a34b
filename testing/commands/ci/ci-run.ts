// One run of .ci/run: keeps the cores busy with its checks, shows the progress, and remembers each result.
import type { CheckHistory } from "./check-history.ts";
import type { Failure, Row } from "./report.ts";
import { type JobResult, nameOf } from "./run-job.ts";
import { canStart, hungSecondsOf, type Job, nextJob, reservedSecondsOf, sumOf, type Times } from "./schedule.ts";
import { type Check, installation, waitsForInstallation } from "./steps.ts";

export interface RunHost {
  readonly coreCount: number;
  readonly history: Pick<CheckHistory, "record" | "timesOf">;
  /** The time since .ci/run began, before it installed anything. */
  elapsedSeconds(): number;
  runJob(job: Job, deadlineSeconds: number): Promise<JobResult & { readonly seed: number }>;
  /** The commit that is being tested. It is null once the working tree has differed from it. */
  testedCommit(): Promise<string | null>;
  say(line: string): void;
}

const nightlySecondsMax = 5 * 3600;
const outputLinesMax = 25;
const barWidth = 20;

export class CiRun {
  readonly rows: Row[] = [];
  readonly failures: Failure[] = [];
  readonly #host: RunHost;
  readonly #checks: readonly Check[];
  readonly #times: Times;
  readonly #limitSeconds: number;

  /** The checks start in their order. One that still runs at the age `limitSeconds` fails. */
  constructor(host: RunHost, checks: readonly Check[], limitSeconds = Number.POSITIVE_INFINITY) {
    // The installation runs beside the source and seeded checks. Without system tests, each check fetches its own servers.
    const at = checks.findIndex(({ stage }) => stage !== "test");
    this.#checks = checks.some(({ stage }) => stage === "system") ? checks.toSpliced(at, 0, installation) : checks;
    this.#host = host;
    this.#times = host.history.timesOf(this.#checks);
    this.#limitSeconds = limitSeconds;
  }

  /** The checks that have no result yet. */
  get open(): Check[] {
    const ended = new Set(this.rows.map(({ check }) => check));
    return this.#checks.filter((check) => !ended.has(check));
  }

  async run(): Promise<void> {
    const running = new Map<Job, Promise<unknown>>();
    for (;;) {
      const jobs = [...running.keys()];
      const job = this.#nextJob(jobs.flat());
      if (job.length === 0 && jobs.length === 0) return;
      if (job.length > 0 && canStart(job, jobs, this.#times, this.#host.coreCount)) {
        const ended = this.#runJob(job).finally(() => running.delete(job));
        running.set(job, ended);
      } else await Promise.race(running.values());
    }
  }

  #nextJob(running: readonly Check[]): Job {
    const isInstalling = running.includes(installation);
    const isMachineBusy = running.some(({ needsDockerMachine }) => needsDockerMachine);
    const isBlocked = (check: Check): boolean =>
      (isInstalling && waitsForInstallation(check)) || (isMachineBusy && check.needsDockerMachine === true);
    const waiting = this.open.filter((check) => !running.includes(check) && !isBlocked(check));
    const leftSeconds = (this.#limitSeconds - this.#host.elapsedSeconds()) / this.#slowdown();
    const fits = (job: Job) => job[0]!.isInEveryRun === true || reservedSecondsOf(job, this.#times) <= leftSeconds;
    return nextJob(waiting, this.#times, fits);
  }

  /** How much longer than their measured times the checks of this run have taken. */
  #slowdown(): number {
    // The installation's time depends on the cache, and not on the machine's speed.
    const rows = this.rows.filter(
      ({ check, failed }) => failed === 0 && check !== installation && this.#times.has(check.name),
    );
    const usual = rows.reduce((sum, { check }) => sum + sumOf([check], this.#times), 0);
    return Math.max(1, rows.reduce((sum, { seconds }) => sum + seconds, 0) / Math.max(1, usual));
  }

  async #runJob(job: Job): Promise<void> {
    const host = this.#host;
    const isNightly = job[0]!.stage === "nightly";
    const hungSeconds = isNightly ? nightlySecondsMax : hungSecondsOf(job, this.#times) * this.#slowdown();
    const deadlineSeconds = Math.max(1, Math.min(hungSeconds, this.#limitSeconds - host.elapsedSeconds()));
    host.say(`start  ${nameOf(job)}`);
    const { output, reasons, results, seconds, seed } = await host.runJob(job, deadlineSeconds);
    const commit = await host.testedCommit();
    for (const [at, check] of job.entries()) {
      this.rows.push({ ...results[at]!, check, commit });
      // A nightly run has the name of its slice, but takes far longer.
      if (!isNightly) host.history.record(check, results[at]!, commit, seed);
    }
    const failed = job.filter((_, at) => results[at]!.failed > 0);
    if (failed.length > 0) this.failures.push({ checks: failed, reasons, seed });
    if (failed.length > 0 || isNightly) host.say(output.trimEnd().split("\n").slice(-outputLinesMax).join("\n"));
    host.say(`${failed.length > 0 ? `FAIL   ${nameOf(failed)}` : `ok     ${nameOf(job)}`}, ${Math.round(seconds)} s`);
    host.say(this.#progress());
  }

  #progress(): string {
    const elapsed = this.#host.elapsedSeconds();
    const needed = (this.#slowdown() * sumOf(this.open, this.#times, "cpuSeconds")) / this.#host.coreCount;
    const left = Math.max(0, Math.min(needed, this.#limitSeconds - elapsed));
    const bar = "█".repeat(Math.round((barWidth * elapsed) / Math.max(1, elapsed + left))).padEnd(barWidth, "░");
    const failedCount = this.rows.filter(({ failed }) => failed > 0).length;
    const counts = `${this.rows.length} of ${this.#checks.length} checks, ${failedCount} failed`;
    return `       ${bar} ${counts}, minute ${Math.ceil(elapsed / 60)} of about ${Math.ceil((elapsed + left) / 60)}`;
  }
}
