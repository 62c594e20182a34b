// Measures the CPU share of brokers whose only work is the scrubber's, at its default rate. The four brokers run at the
// same time, because each of them sleeps nearly always.
import { setTimeout as sleep } from "node:timers/promises";
import { ourCommand } from "../compat/runner/broker.ts";
import { freePort } from "../compat/runner/process.ts";
import { createTopic, produce } from "./load/drive.ts";
import type { Figure } from "./measure.ts";
import { cpuSeconds } from "./process-figures.ts";
import { type Subject, startSubject } from "./subject.ts";

export const scrubFigures: readonly Figure[] = [
  { name: "CPU, batches of 16 KiB", unit: "%", better: "lower", bound: 3 },
  { name: "checked, batches of 16 KiB", unit: "MB/s", better: "higher" },
  { name: "CPU, batches of one 100 B record", unit: "%", better: "lower", bound: 3 },
  { name: "checked, batches of one 100 B record", unit: "MB/s", better: "higher" },
  { name: "CPU, idle with 1 MB, during its pass", unit: "%", better: "lower", bound: 1 },
  { name: "CPU, idle with 1 MB, scrubber off", unit: "%", better: "lower" },
];

const ordinaryBatchBytes = 16_384;
/** A pass over these bytes takes this long at the default rate, so one pass follows another. */
const pass = { bytes: 48 * 2 ** 20, ms: 8000 };
/** Includes the pass that begins 30 s after a start. */
const idleWindow = { startMs: 20_000, ms: 25_000 };

async function fill({ target }: Subject, batchBytes: number, bytesMax: number): Promise<void> {
  const topic = "bench-scrub";
  await createTopic(target, topic, 1);
  const shape = { partitionCount: 1, connectionCount: 4, inFlight: 20, acks: 1 };
  await produce(target, { ...shape, topic, batchBytes, recordBytes: 100, bytesMax, secondsMax: 20 });
}

async function cpuPercent({ broker }: Subject, durationMs: number): Promise<number> {
  const before = cpuSeconds(broker.pid);
  await sleep(durationMs);
  return (100_000 * (cpuSeconds(broker.pid) - before)) / durationMs;
}

async function measureBusy(batchBytes: number, command: string): Promise<number[]> {
  const metrics = `127.0.0.1:${await freePort()}`;
  const checkedBytes = async (): Promise<number> => {
    const page = await (await fetch(`http://${metrics}/metrics`)).text();
    return Number(/^blumfeld_scrub_bytes_total (\S+)/m.exec(page)![1]);
  };
  const properties = { "blumfeld.log.scrub.interval.ms": pass.ms };
  const subject = await startSubject("blumfeld", { command: `${command} --metrics ${metrics}`, properties });
  try {
    await fill(subject, batchBytes, pass.bytes);
    // The pass that is under way ends where the log ended when it began.
    await sleep(pass.ms);
    const before = await checkedBytes();
    const durationMs = 3 * pass.ms;
    const percent = await cpuPercent(subject, durationMs);
    return [percent, ((await checkedBytes()) - before) / 1000 / durationMs];
  } finally {
    await subject.stop();
  }
}

async function measureIdle(properties: Readonly<Record<string, number>>, command: string): Promise<number> {
  const subject = await startSubject("blumfeld", { command, properties });
  try {
    await Promise.all([fill(subject, ordinaryBatchBytes, 1e6), sleep(idleWindow.startMs)]);
    return await cpuPercent(subject, idleWindow.ms);
  } finally {
    await subject.stop();
  }
}

/** Returns a value for each of `scrubFigures`. */
export async function measureScrub(command = ourCommand): Promise<number[]> {
  const runs = [
    measureBusy(ordinaryBatchBytes, command),
    measureBusy(0, command),
    measureIdle({}, command),
    measureIdle({ "blumfeld.log.scrub.bytes.per.second": 0 }, command),
  ];
  // All brokers have to stop before a failure ends the program.
  await Promise.allSettled(runs);
  return (await Promise.all(runs)).flat();
}
