// The CPU time with which `blum topic repartition` and `blum mirror` copy the same topic, each with its start.
import { Admin, Producer } from "@blumfeld/client";
import { sleep, sum } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { Figure } from "./measure.ts";
import { childrenCpuSeconds, cpuSeconds } from "./process-figures.ts";
import { blumSeconds, TwoClusters } from "./standby/two-clusters.ts";

const partitionCount = 12;
const keyCount = 10_000;
const mirrorMsMax = 300_000;

export const repartitionFigures: readonly Figure[] = [
  { name: "CPU time from 12 to 3 partitions", unit: "s", better: "lower" },
  { name: "CPU time of blum mirror", unit: "s", better: "lower" },
  { name: "CPU time relative to blum mirror", unit: "times", better: "lower", bound: 2 },
];

export async function measureRepartition(recordCount: number): Promise<number[]> {
  await using clusters = await TwoClusters.start();
  const { bootstrap } = clusters.source.broker;
  await fill(bootstrap, recordCount);
  const before = childrenCpuSeconds();
  await blumSeconds("topic", "repartition", "orders", "fewer", "--partitions", "3", "-b", bootstrap);
  const ownSeconds = childrenCpuSeconds() - before;
  const mirrorSeconds = await mirrorCpuSeconds(clusters, recordCount);
  return [ownSeconds, mirrorSeconds, ownSeconds / mirrorSeconds];
}

async function fill(bootstrapServers: string, recordCount: number): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  await using producer = new Producer({ bootstrapServers });
  await admin.createTopic({ name: "orders", partitions: partitionCount });
  const value = Buffer.alloc(100, "v");
  const records = Array.from({ length: keyCount }, (_, index) => ({
    topic: "orders",
    key: `customer-${index}`,
    value,
  }));
  for (let sent = 0; sent < recordCount; sent += keyCount) await producer.send(records);
}

async function mirrorCpuSeconds(clusters: TwoClusters, recordCount: number): Promise<number> {
  const { source, target } = clusters;
  const flow = ["--from", `east=${source.broker.bootstrap}`, "--to", `west=${target.broker.bootstrap}`];
  const mirror = clusters.startBlum("mirror", "start", ...flow, "--topics", "orders");
  await using admin = new Admin({ bootstrapServers: target.broker.bootstrap });
  const ends = Array.from({ length: partitionCount }, (_, partition) => ({
    topic: "east.orders",
    partition,
    spec: "latest" as const,
  }));
  const deadlineMs = performance.now() + mirrorMsMax;
  while (sum(await admin.findOffsets(ends), ({ offset }) => offset) < recordCount) {
    if (mirror.exitCode() !== undefined || performance.now() > deadlineMs)
      throw new Error("blum mirror has not copied the topic");
    await sleep(systemTimers, 100);
  }
  return cpuSeconds(mirror.pid);
}
