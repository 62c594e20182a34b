// What the programs with the workloads share. They run in lock-step too, so all times here are simulated.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

export interface Workload {
  /** Says what one step does. */
  readonly name: string;
  /** The processes whose work is counted. */
  readonly processes: readonly string[];
  readonly stepCount: number;
  /** The time from one step to the next. It decides the weight of periodic work, such as heartbeats and commits. */
  readonly stepMs: number;
  /** A bound for each step that holds whatever the other build does. It shows that a service gathers its input. */
  readonly fetchRoundsMax?: number;
}

/** "end" ends the workload before it, or else the program. */
export type Mark = Workload | "end";
export const markFile = "mark.json";

export const brokerPort = Number(process.argv[2]);
export const bootstrapServers = `127.0.0.1:${brokerPort}`;
export const serviceUrl = `http://127.0.0.1:${process.argv[3]}`;

/** The scheduler reads the mark before it moves the clock. */
export async function setMark(mark: Mark): Promise<void> {
  writeFileSync(markFile, JSON.stringify(mark));
  await sleep(1);
}

/** Runs the steps after a warm-up of a quarter as many. Returns the number of all. */
export async function runWorkload(workload: Workload, step: (index: number) => unknown): Promise<number> {
  const { stepCount, stepMs } = workload;
  let index = 0;
  const repeat = async (count: number): Promise<void> => {
    for (let left = count; left > 0; left--) await Promise.all([sleep(stepMs), step(index++)]);
  };
  // A preparation that takes a few milliseconds longer in one build must not shift the steps against periodic work.
  await sleep(1000 - (Date.now() % 1000));
  await repeat(stepCount / 4);
  await setMark(workload);
  await repeat(stepCount);
  await setMark("end");
  return index;
}

/** An order as JSON of about 120 bytes. Its time is a millisecond after that of the order before. */
export function orderOf(id: number): string {
  const note = "leave the parcel at the back door";
  return JSON.stringify({ id, customer: `customer-${id % 100}`, price: id / 4, placed: 1_700_000_000_000 + id, note });
}

export const ordersOfStep = (step: number, count: number): string[] =>
  Array.from({ length: count }, (_, index) => orderOf(step * count + index));
