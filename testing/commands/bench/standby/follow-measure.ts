// What it costs to follow 30 MB/s, and how far the copy is behind, for a standby and for MirrorMaker 2.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Admin } from "@blumfeld/client";
import { mirrorProperties, startMirrorMaker } from "../../compat/connect/mirror-makers.ts";
import { propertiesText } from "../../compat/connect/workers.ts";
import { until } from "../../compat/members/member.ts";
import type { Service } from "../../compat/runner/process.ts";
import { createTopic, latencyOf } from "../load/drive.ts";
import type { Figure } from "../measure.ts";
import { warmUp, workSeconds } from "../warm-up.ts";
import { recordBytes, TwoClusters } from "./two-clusters.ts";

export const followFigures: readonly Figure[] = [
  { name: "CPU time of the copying process", unit: "s/GB", better: "lower", ratio: 0.3 },
  { name: "CPU time with both brokers", unit: "s/GB", better: "lower" },
  { name: "lag at 30 MB/s, p99", unit: "ms", better: "lower", bound: 1000 },
];

const topic = "followed";
const partitionCount = 12;
const batchBytes = 64_000;
const batchesPerSecond = 30e6 / batchBytes;
const samplePauseMs = 40;
const waitMsMax = 180_000;

interface Sample {
  readonly atMs: number;
  readonly ends: readonly number[];
}

async function sampleOf(admin: Admin, name: string): Promise<Sample> {
  const asked = Array.from({ length: partitionCount }, (_, partition) => ({
    topic: name,
    partition,
    spec: "latest" as const,
  }));
  const ends = (await admin.listOffsets(asked)).map(({ offset }) => Number(offset));
  return { atMs: performance.now(), ends };
}

const covers = (copy: Sample, source: Sample): boolean => source.ends.every((end, at) => (copy.ends[at] ?? 0) >= end);
const recordCountOf = ({ ends }: Sample): number => ends.reduce((sum, end) => sum + end, 0);

async function startMirror(clusters: TwoClusters): Promise<Service> {
  const file = join(clusters.folder, "mm2.properties");
  const { source, target } = clusters;
  writeFileSync(file, propertiesText(mirrorProperties(source.broker.bootstrap, target.broker.bootstrap, topic)));
  // Kafka's own start script sets this heap.
  return clusters.keep(await startMirrorMaker("java", file, join(clusters.folder, "log"), ["-Xms256M", "-Xmx2G"]));
}

export async function measureFollowing(kind: "standby" | "mirrormaker", isQuick: boolean): Promise<number[]> {
  await using clusters = await TwoClusters.start();
  await using source = new Admin({ bootstrapServers: clusters.source.broker.bootstrap });
  await using target = new Admin({ bootstrapServers: clusters.target.broker.bootstrap });
  await createTopic(clusters.source.target, topic, partitionCount);
  const copier = kind === "standby" ? clusters.startStandby() : await startMirror(clusters);
  const copy = kind === "standby" ? topic : `from.${topic}`;
  await until("the copy's topic", waitMsMax, async () => (await target.listTopics()).some(({ name }) => name === copy));
  const writer = clusters.writer(topic, partitionCount, batchBytes);
  const caughtUp = async (): Promise<Sample> => {
    const wanted = await sampleOf(source, topic);
    await until("the end of the copy", waitMsMax, async () => covers(await sampleOf(target, copy), wanted));
    return wanted;
  };
  await warmUp({ pids: [copier.pid], isQuick, secondsMin: 8 }, () => writer.pace(batchesPerSecond, 4).then(caughtUp));

  const pids = [copier.pid, clusters.source.broker.pid, clusters.target.broker.pid];
  const first = await caughtUp();
  const cpuBefore = pids.map(workSeconds);
  const ofSource: Sample[] = [];
  const ofCopy: Sample[] = [];
  let isWriting = true;
  const writing = writer.pace(batchesPerSecond, isQuick ? 2 : 10).finally(() => {
    isWriting = false;
  });
  const sample = async (): Promise<void> => {
    for (let last = first; isWriting || !covers(ofCopy.at(-1) ?? first, last); await delay(samplePauseMs)) {
      if (isWriting) {
        last = await sampleOf(source, topic);
        ofSource.push(last);
      }
      ofCopy.push(await sampleOf(target, copy));
    }
  };
  await Promise.all([writing, sample()]);
  const gigabytes = ((recordCountOf(await caughtUp()) - recordCountOf(first)) * recordBytes) / 1e9;
  const [own = 0, ...ofBrokers] = pids.map((pid, at) => (workSeconds(pid) - (cpuBefore[at] ?? 0)) / gigabytes);
  const lagsMs = ofSource.map((wanted) => {
    const reachedMs = ofCopy.find((one) => covers(one, wanted))?.atMs ?? Number.POSITIVE_INFINITY;
    return Math.max(0, reachedMs - wanted.atMs);
  });
  return [own, ofBrokers.reduce((sum, seconds) => sum + seconds, own), latencyOf(lagsMs).p99Ms];
}
