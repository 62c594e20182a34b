// The speed of a restore beside that of `cp`, and the memory of a backup of many partitions.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../compat/members/member.ts";
import { mustRun, run } from "../../compat/runner/process.ts";
import { createTopic } from "../load/drive.ts";
import type { Figure } from "../measure.ts";
import { settlePageCache } from "../page-cache.ts";
import { peakResidentMegabytes } from "../process-figures.ts";
import { blum } from "../service-process.ts";
import { blumSeconds, recordBytes, secondsOf, TwoClusters } from "./two-clusters.ts";

export const restoreFigures: readonly Figure[] = [
  { name: "restore", unit: "MB/s", better: "higher" },
  { name: "cp of the backup's files", unit: "MB/s", better: "higher" },
  { name: "restore by cp", unit: "", better: "higher", least: 0.5 },
  { name: "restore by cp, both until the data is on the disk", unit: "", better: "higher" },
];

export const memoryFigures: readonly Figure[] = [
  { name: "peak memory of a backup of 10,000 partitions", unit: "MB", better: "lower", bound: 200 },
];

const topic = "saved";

export async function measureRestore(bytes: number): Promise<number[]> {
  await using clusters = await TwoClusters.start();
  const partitionCount = 12;
  const place = join(clusters.folder, "backup");
  const copy = join(clusters.folder, "copy");
  await createTopic(clusters.source.target, topic, partitionCount);
  await clusters.writer(topic, partitionCount, 64_000).send({ bytesMax: bytes, secondsMax: 600 });
  await blumSeconds("backup", "start", place, "--once", "-b", clusters.source.broker.bootstrap);
  const timed = async (work: () => Promise<number>) => {
    await mustRun("sync", []);
    await settlePageCache(bytes);
    const seconds = await work();
    return { seconds, durableSeconds: seconds + (await secondsOf("sync", [])) };
  };
  const copied = await timed(() => secondsOf("cp", ["-r", "--reflink=never", place, copy]));
  rmSync(copy, { recursive: true });
  const restored = await timed(() => blumSeconds("restore", place, "-b", clusters.target.broker.bootstrap, "--yes"));
  return [
    bytes / 1e6 / restored.seconds,
    bytes / 1e6 / copied.seconds,
    copied.seconds / restored.seconds,
    copied.durableSeconds / restored.durableSeconds,
  ];
}

/** The backup first copies a backlog in every partition, and then follows 10 MB/s to all of them. */
export async function measureMemory(partitionCount: number): Promise<number[]> {
  await using clusters = await TwoClusters.start();
  const { bootstrap } = clusters.source.broker;
  const batchBytes = 10 * recordBytes;
  await createTopic(clusters.source.target, topic, partitionCount);
  const writer = clusters.writer(topic, partitionCount, batchBytes, { partitionsPerRequest: 10 });
  await writer.send({ bytesMax: 3 * partitionCount * batchBytes, secondsMax: 600 });
  const backup = clusters.startBlum("backup", "start", join(clusters.folder, "backup"), "-b", bootstrap);
  await writer.pace(100, partitionCount / 500);
  await until("the backup's end", 180_000, async () => {
    const { code, output } = await run(process.execPath, [blum, "backup", "status", "-b", bootstrap, "--json"]);
    const [status] = code === 0 ? JSON.parse(output) : [];
    return status?.lagRecords === 0 && status.lagSeconds !== null;
  });
  return [peakResidentMegabytes(backup.pid)];
}
