// Remembers when each check last ran, on which commit it passed, and how long that took. The folder lies outside of
// the clone, so that all clones of a machine share it.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CheckTime, recordedTimes } from "../../support/recorded-times.ts";
import { cacheDir } from "../compat/runner/cache.ts";
import type { ExpectedTime } from "./schedule.ts";
import type { Check } from "./steps.ts";

export interface Pass {
  readonly commit: string;
  readonly command: string;
  readonly caseCount: number;
}

export interface LastRun {
  /** The wall clock's time at the end of the check's last run, whatever its result. 0 if it has never run. */
  readonly endedMs: number;
  /** This is absent unless the last run on a commit has passed. */
  readonly pass?: Pass;
  /** The seeds of the runs that have failed on a commit. Each stays until the check passes with it. */
  readonly failedSeeds?: readonly number[];
  /** The time of the last run that passed. */
  readonly time?: CheckTime;
}

export interface CheckResult extends CheckTime {
  readonly passed: number;
  readonly failed: number;
}

/** A pass on one version of Node says nothing about another. */
const usualFolder = (): string =>
  join(process.env.BLUMFELD_CHECK_HISTORY ?? join(cacheDir, "checks"), `node-${process.versions.node.split(".")[0]}`);

export class CheckHistory {
  readonly #folder: string;
  readonly #wallMs: () => number;

  constructor(folder = usualFolder(), wallMs = Date.now) {
    this.#folder = folder;
    this.#wallMs = wallMs;
  }

  lastRunOf(name: string): LastRun {
    try {
      return JSON.parse(readFileSync(this.#fileOf(name), "utf8"));
    } catch (error) {
      // A crash of the machine may leave an empty file.
      const isMissing = error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === "ENOENT";
      if (!isMissing) throw error;
      return { endedMs: 0 };
    }
  }

  /** The times of these checks on this machine, or else those of the repository. A new check has none. */
  timesOf(checks: readonly Check[]): Map<string, ExpectedTime> {
    const recorded = recordedTimes();
    const times = new Map<string, ExpectedTime>();
    for (const { name } of checks) {
      const time = this.lastRunOf(name).time;
      if (time !== undefined) times.set(name, time);
      else if (recorded.has(name)) times.set(name, { ...recorded.get(name)!, isFirstRun: true });
    }
    return times;
  }

  /**
   * `commit` is null if the run has tested uncommitted changes, which neither proves nor refutes any commit. A failure
   * to write is only printed, because it must not change a run's verdict.
   */
  record(
    { command, name }: Check,
    { cpuSeconds, failed, passed, seconds }: CheckResult,
    commit: string | null,
    seed?: number,
  ): void {
    const file = this.#fileOf(name);
    try {
      let { failedSeeds = [], pass, time } = this.lastRunOf(name);
      if (commit !== null) pass = failed === 0 ? { commit, command, caseCount: passed } : undefined;
      if (commit !== null && seed !== undefined) {
        const others = failedSeeds.filter((each) => each !== seed);
        failedSeeds = failed === 0 ? others : [seed, ...others];
      }
      if (failed === 0) time = { seconds, cpuSeconds };
      mkdirSync(this.#folder, { recursive: true });
      const lastRun: LastRun = { endedMs: this.#wallMs(), pass, time, ...(failedSeeds.length > 0 && { failedSeeds }) };
      writeFileSync(`${file}.${process.pid}`, JSON.stringify(lastRun));
      renameSync(`${file}.${process.pid}`, file);
    } catch (error) {
      console.warn(`The run of ${name} could not be remembered: ${error}`);
    }
  }

  #fileOf(name: string): string {
    return join(this.#folder, `${encodeURIComponent(name)}.json`);
  }
}
