// npm run check -- bench queue: a share consumer's `run` with default settings, beside BullMQ on Redis.
import { setTimeout as delay } from "node:timers/promises";
import type { Figure } from "../measure.ts";
import type { Options } from "../options.ts";
import { comparedRows } from "../rounds.ts";
import type { Suite } from "../suite.ts";
import { type JobSystem, startBlumfeld, startBullmq } from "./job-systems.ts";

const handlerCount = 16;
const slowJobMs = 200;
const sharingCount = 3;
const sendPauseMs = 3;

const figures: readonly Figure[] = [
  { name: `empty jobs with ${handlerCount} handlers`, unit: "jobs/s", better: "higher", ratio: 5 },
  {
    name: `slow jobs: the most that one of ${sharingCount} workers is off its share`,
    unit: "%",
    better: "lower",
    bound: 20,
  },
  { name: "from a send to an idle worker, p99 of the first 1,000", unit: "ms", better: "lower", ratio: 1 },
  { name: "from a send to an idle worker, p99 after 4,000", unit: "ms", better: "lower", ratio: 1 },
];

/** Resolves with the counts of the workers, once they have done `count` jobs that are sent when all are idle. */
async function shares(system: JobSystem, count: number): Promise<number[]> {
  const queue = await system.open("slow");
  const counts = Array.from({ length: sharingCount }, () => 0);
  const workers = counts.map((_, at) => queue.work(1, () => delay(slowJobMs).then(() => counts[at]!++)));
  // A worker is known to wait for jobs only when it has done one.
  while (counts.includes(0)) await queue.send(["warm"]).then(() => delay(slowJobMs / 2));
  await delay(2000);
  counts.fill(0);
  await queue.send(Array.from({ length: count }, String));
  while (counts.reduce((total, one) => total + one) < count) await delay(10);
  await Promise.all(workers.map((stop) => stop()));
  return counts;
}

/** The time counts from the first job, so that it does not include joining the group. */
async function rate(system: JobSystem, name: string, count: number): Promise<number> {
  const queue = await system.open(name);
  for (let sent = 0; sent < count; sent += 1000)
    await queue.send(Array.from({ length: 1000 }, (_, at) => `${sent + at}`));
  let doneCount = 0;
  let beganMs = 0;
  let endedMs = 0;
  const stop = queue.work(handlerCount, async () => {
    if (doneCount++ === 0) beganMs = performance.now();
    if (doneCount === count) endedMs = performance.now();
  });
  while (endedMs === 0) await delay(10);
  await stop();
  return count / ((endedMs - beganMs) / 1000);
}

/** Bulks of jobs do not make V8 optimize the path of a single one, so the first and the last are shown apart. */
async function delayP99s(system: JobSystem, count: number): Promise<number[]> {
  const queue = await system.open("single");
  let onJob: (delayMs: number) => void;
  const stop = queue.work(handlerCount, async (sentMs) => onJob(performance.now() - Number(sentMs)));
  const delays: number[] = [];
  for (let sent = 0; sent < 5 * count; sent++) {
    const arrived = new Promise<number>((resolve) => {
      onJob = resolve;
    });
    await queue.send([`${performance.now()}`]);
    delays.push(await arrived);
    await delay(sendPauseMs);
  }
  await stop();
  const parts = [delays.slice(1, 1 + count), delays.slice(-count)];
  return parts.map((part) => part.sort((one, other) => one - other)[Math.floor(0.99 * count)]!);
}

async function measure(system: JobSystem, isQuick: boolean): Promise<number[]> {
  const count = isQuick ? 3000 : 50_000;
  await rate(system, "warm-up", isQuick ? 1000 : 10_000);
  const jobsPerSecond = await rate(system, "empty", count);
  const slowCount = isQuick ? 15 : 60;
  const share = slowCount / sharingCount;
  const offPercent = Math.max(...(await shares(system, slowCount)).map((one) => (100 * Math.abs(one - share)) / share));
  return [jobsPerSecond, offPercent, ...(await delayP99s(system, isQuick ? 100 : 1000))];
}

export function queueSuite({ against, isQuick, rounds }: Options): Suite {
  return {
    names: ["queue"],
    peers: ["bullmq"],
    async *run() {
      const subjects = against === undefined ? (["blumfeld"] as const) : (["blumfeld", "kafka"] as const);
      yield comparedRows({ name: "queue", figures }, subjects, rounds, async (subject) => {
        await using system = await (subject === "blumfeld" ? startBlumfeld() : startBullmq());
        return await measure(system, isQuick);
      });
    },
  };
}
