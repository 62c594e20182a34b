// Decides by the measured times which checks start next, and when one has hung.
import type { CheckTime } from "../../support/recorded-times.ts";
import type { Check } from "./steps.ts";

/** What one process runs: one check, or several files of system tests, which share the loaded modules. */
export type Job = readonly Check[];
export type Times = ReadonlyMap<string, ExpectedTime>;

export interface ExpectedTime extends CheckTime {
  /** Whether the time is from another machine. The check may then have to download and build its programs first. */
  readonly isFirstRun?: boolean;
}

const systemJobSecondsMax = 180;
/** The times of a check that was never measured. */
const newFileTime = { seconds: 15, cpuSeconds: 12 };
const newCheckTime = { seconds: 240, cpuSeconds: 190 };
/**
 * A check that mostly waits still needs a core in bursts. And one that was measured on busy cores seems to need less than
 * it does, so without this bound each run would start more at once than the last.
 */
const loadMin = 0.75;
/** The loads are averages, so some more work is needed to keep the cores busy. */
const loadPerCore = 1.1;

function timeOf({ name, stage }: Check, times: Times): CheckTime {
  return times.get(name) ?? (stage === "system" ? newFileTime : newCheckTime);
}

export function sumOf(checks: readonly Check[], times: Times, key: keyof CheckTime = "seconds"): number {
  return checks.reduce((sum, check) => sum + timeOf(check, times)[key], 0);
}

const isFirstRun = (job: Job, times: Times): boolean =>
  job.some(({ name }) => !times.has(name) || times.get(name)!.isFirstRun === true);

/** A job that runs for longer has hung. */
export function hungSecondsOf(job: Job, times: Times): number {
  // The last installation may have found everything in the cache, so its time says nothing about the next.
  const mayInstall = job[0]!.stage === "install" || isFirstRun(job, times);
  return (mayInstall ? 1800 : 600) + 3 * sumOf(job, times);
}

/** A job that is cut off fails its run. So it starts only if so much time is left. */
export function reservedSecondsOf(job: Job, times: Times): number {
  const installSeconds = job[0]!.stage === "system" || job[0]!.stage === "seeded" ? 60 : 330;
  return 90 + (isFirstRun(job, times) ? installSeconds : 0) + 2 * sumOf(job, times);
}

/** The first of the waiting checks that fits, with further files if it is a system test. It is empty if none fits. */
export function nextJob(waiting: readonly Check[], times: Times, fits: (job: Job) => boolean): Job {
  const first = waiting.find((check) => fits([check]));
  if (first === undefined) return [];
  const job = [first];
  if (first.stage !== "system") return job;
  for (const file of waiting.filter((check) => check.stage === "system" && check !== first && fits([check]))) {
    const longer = [...job, file];
    if (sumOf(longer, times) > systemJobSecondsMax || !fits(longer)) break;
    job.push(file);
  }
  return job;
}

export function canStart(job: Job, running: readonly Job[], times: Times, coreCount: number): boolean {
  if (running.length === 0) return true;
  if ([job, ...running].flat().some(({ isAlone }) => isAlone === true)) return false;
  const loads = running.map((each) => sumOf(each, times, "cpuSeconds") / Math.max(1, sumOf(each, times)));
  return loads.reduce((sum, load) => sum + Math.max(loadMin, load), 0) < loadPerCore * coreCount;
}

/**
 * The order in which a whole list ends soonest. The cores drain before a check that runs alone, so these come early,
 * and the short jobs come last. The checks that take turns on one machine are like one long job. Short files of system
 * tests stay beside their neighbours, which load the same modules.
 */
export function longestFirst(checks: readonly Check[], times: Times): Check[] {
  const rankOf = (check: Check): number => {
    if (check.isInEveryRun === true) return Number.MAX_SAFE_INTEGER;
    if (check.isAlone === true) return Number.MAX_SAFE_INTEGER - 1;
    if (check.needsDockerMachine === true) return Number.MAX_SAFE_INTEGER - 2;
    return Math.max(sumOf([check], times), check.stage === "system" ? systemJobSecondsMax : 0);
  };
  return checks.toSorted((one, other) => rankOf(other) - rankOf(one));
}
