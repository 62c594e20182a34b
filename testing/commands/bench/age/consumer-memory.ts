// The heap and the external memory that a consumer holds while it is behind, as a multiple of its `bufferBytes`.
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import type { Figure } from "../measure.ts";
import { startBrokerProcess } from "./broker-process.ts";

const bufferBytes = 128 * 1024;
/** Several consumers read the same records, so that the heap's noise counts less. */
const consumerCount = 4;

const trickle = {
  partitions: 1,
  batches: 1400,
  records: 1,
  valueBytes: 30,
  isGzip: false,
  isSecure: false,
  pauses: false,
};
const loads = {
  "a trickle of small records": trickle,
  "over TLS": { ...trickle, isSecure: true },
  "on 100 partitions": { ...trickle, partitions: 100 },
  "batches of 10 kB": { ...trickle, partitions: 10, batches: 100, records: 10, valueBytes: 1000 },
  "50 partitions, paused within compressed batches": {
    ...trickle,
    partitions: 50,
    batches: 300,
    records: 15,
    valueBytes: 1000,
    isGzip: true,
    pauses: true,
  },
};

export const consumerMemoryFigures = Object.keys(loads).map(
  (name): Figure => ({ name, unit: "times bufferBytes", better: "lower", bound: 2 }),
);

export async function measureConsumerMemory(): Promise<number[]> {
  const shares: number[] = [];
  for (const load of Object.values(loads)) shares.push(await measure(load));
  return shares;
}

async function measure(load: typeof trickle): Promise<number> {
  await using broker = await startBrokerProcess(load);
  await using admin = new Admin(broker.client);
  await admin.createTopic({ name: "in", partitions: load.partitions });
  await using producer = new Producer({ ...broker.client, lingerMs: 0, compression: load.isGzip ? "gzip" : "none" });
  const partitions = Array.from({ length: load.partitions }, (_, partition) => ({ topic: "in", partition }));
  const consumers = Array.from(
    { length: consumerCount },
    () => new Consumer({ ...broker.client, bufferBytes, pollRecordsMax: 1 }),
  );
  for (const consumer of consumers) consumer.assign(partitions.map((one) => ({ ...one, startAt: 0 })));
  await Promise.all(consumers.map((consumer) => consumer.poll(500)));
  for (let batch = 0; batch < load.batches; batch++) {
    const record = { ...partitions[batch % load.partitions]!, value: "x".repeat(load.valueBytes) };
    await producer.send(Array.from({ length: load.records }, () => record));
    // A program's own short-lived buffers use up Node's pooled blocks.
    for (let count = 0; count < 4; count++) Buffer.allocUnsafe(2000);
    await sleep(1);
  }
  for (const consumer of consumers) await readSome(consumer, load.pauses);
  const behind = await heldBytes();
  for (const consumer of consumers) {
    consumer.pause(partitions);
    for (const partition of partitions) consumer.seek(partition, 0);
  }
  const empty = await heldBytes();
  await Promise.all(consumers.map((consumer) => consumer.close()));
  return (behind - empty) / consumerCount / bufferBytes;
}

/** Takes a message for each partition. The consumer then fills its buffer again. */
async function readSome(consumer: Consumer, pauses: boolean): Promise<void> {
  for (let count = 0; count <= consumer.positions().length; count++) {
    const messages = await consumer.poll(100);
    if (pauses) consumer.pause(messages.map(({ partition, topic }) => ({ topic, partition })));
  }
}

async function heldBytes(): Promise<number> {
  setFlagsFromString("--expose-gc");
  // Code that V8 drops between two readings would count as the consumer's.
  setFlagsFromString("--no-flush-bytecode");
  const collect = runInNewContext("gc") as () => void;
  for (let round = 0; round < 4; round++) {
    await sleep(200);
    collect();
  }
  const { external, heapUsed } = process.memoryUsage();
  return heapUsed + external;
}
