// The measured times of the checks, for a machine that has not run them yet. `.ci/run times` writes their file.
import { readFileSync, writeFileSync } from "node:fs";

export interface CheckTime {
  /** The duration, beside the other checks of its run. */
  readonly seconds: number;
  /** The CPU time of all its processes. */
  readonly cpuSeconds: number;
}

const file = new URL("../times.txt", import.meta.url);
const heading = "# The seconds and the CPU seconds of each check. `.ci/run times` writes this file.\n";

export function recordedTimes(): Map<string, CheckTime> {
  const rows = [...readFileSync(file, "utf8").matchAll(/^ *([\d.]+) +([\d.]+) +(\S+)/gm)];
  return new Map(rows.map(([, seconds, cpu, name]) => [name!, { seconds: Number(seconds), cpuSeconds: Number(cpu) }]));
}

export function writeRecordedTimes(times: ReadonlyMap<string, CheckTime>): void {
  const cell = (seconds: number): string => seconds.toFixed(1).padStart(7);
  const rows = [...times].map(([name, { cpuSeconds, seconds }]) => `${cell(seconds)}${cell(cpuSeconds)}  ${name}\n`);
  writeFileSync(file, heading + rows.join(""));
}
