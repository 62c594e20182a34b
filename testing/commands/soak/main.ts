// npm run check -- soak [-- --minutes 20 --rate 2000]: runs a client in this process with a low, steady load for a long
// time, with a broker in another process. The client's heap after garbage collection must stay flat, because a leak
// would end a service that runs for months.
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { median } from "../bench/measure.ts";
import { startSubject } from "../bench/subject.ts";

const usage = `npm run check -- soak [options]
  --minutes N   how long (default 1; 0.2 tells whether it runs, not whether the heap is flat; 20 is the measure)
  --rate N      records a second (default 1000)
`;
const partitions = 4;
const looksPerRun = 60;
/**
 * How many bytes the heap may grow between the second and the last quarter of the run. This much is noise, because Node.js compiles some code only late in the
 * run.
 */
const growthBytesMax = 1024 * 1024;

interface Look {
  readonly heapBytes: number;
  readonly externalBytes: number;
}

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

function look(): Look {
  // Collects garbage twice, because finalizers of the first collection may release more memory.
  collect();
  collect();
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return { heapBytes: heapUsed, externalBytes: arrayBuffers };
}

/** Writes records at a steady rate. Each producer lives only for some seconds, so that leaks after closing are found too. */
async function produce(bootstrapServers: string, perSecond: number, stop: AbortSignal): Promise<number> {
  let count = 0;
  for (let round = 0; !stop.aborted; round++) {
    await using producer = new Producer({ bootstrapServers, compression: round % 2 === 0 ? "none" : "gzip" });
    for (let turn = 0; turn < 100 && !stop.aborted; turn++) {
      const sends = Array.from({ length: Math.ceil(perSecond / 20) }, () =>
        producer.send({
          topic: "soak",
          key: String(count % 1000),
          value: `value ${count++}`,
          headers: { round: String(round) },
        }),
      );
      await Promise.all(sends);
      await sleep(50);
    }
  }
  return count;
}

async function consume(bootstrapServers: string, stop: AbortSignal): Promise<number> {
  let count = 0;
  while (!stop.aborted) {
    await using consumer = new Consumer({ bootstrapServers, groupId: "soak", autoOffsetReset: "earliest" });
    consumer.subscribe(["soak"]);
    const member = AbortSignal.any([stop, AbortSignal.timeout(15_000)]);
    const eachMessage = (): void => void count++;
    await consumer.run({ eachMessage, concurrency: 4, orderBy: "key", signal: member });
  }
  return count;
}

async function main(): Promise<void> {
  const { values } = readCommandLine(usage, {
    options: {
      minutes: { type: "string", default: "1" },
      rate: { type: "string", default: "1000" },
    },
  });
  const runMs = Number(values.minutes) * 60_000;
  const perSecond = Number(values.rate);
  if (!(runMs > 0 && perSecond > 0)) refuseCommandLine(usage, "--minutes and --rate take numbers above 0.");
  const subject = await startSubject("blumfeld", {
    properties: { "log.retention.bytes": 16 << 20, "log.segment.bytes": 4 << 20 },
  });
  const bootstrapServers = subject.broker.bootstrap;
  try {
    await using admin = new Admin({ bootstrapServers });
    await admin.createTopic({ name: "soak", partitions });
    const stop = new AbortController();
    const work = Promise.all([
      produce(bootstrapServers, perSecond, stop.signal),
      consume(bootstrapServers, stop.signal),
    ]);
    let isWorking = true;
    const failed = work.finally(() => {
      isWorking = false;
    });
    failed.catch(() => {});
    const looks: Look[] = [];
    for (let at = 0; at < looksPerRun && isWorking; at++) {
      await sleep(runMs / looksPerRun);
      const { externalBytes, heapBytes } = look();
      looks.push({ externalBytes, heapBytes });
      process.stdout.write(
        `${Math.round(((at + 1) * runMs) / looksPerRun / 1000)} s  heap ${mebibytes(heapBytes)}  buffers ${mebibytes(externalBytes)}\n`,
      );
    }
    stop.abort();
    const [sent, handled] = await failed;
    report(looks, sent, handled);
  } finally {
    await subject.stop();
  }
}

function report(looks: readonly Look[], sent: number, handled: number): void {
  const quarter = Math.floor(looks.length / 4);
  const heapOf = (from: number): number => median(looks.slice(from, from + quarter).map(({ heapBytes }) => heapBytes));
  const early = heapOf(quarter);
  const late = heapOf(looks.length - quarter);
  const isFlat = late - early <= growthBytesMax;
  process.stdout.write(`${sent} records sent, ${handled} handled\n`);
  process.stdout.write(
    `heap ${mebibytes(early)} in the second quarter, ${mebibytes(late)} in the last: ${isFlat ? "flat" : "it GROWS"}\n`,
  );
  if (!isFlat || handled === 0) process.exitCode = 1;
}

function mebibytes(bytes: number): string {
  return `${(bytes / 1024 / 1024).toFixed(2)} MiB`;
}

await main();
