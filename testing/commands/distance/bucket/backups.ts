// A restore from a distant bucket, and a backup that deletes an expired generation there.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { Admin, Producer } from "@blumfeld/client";
import { hourMs, minuteMs } from "@blumfeld/core/java";
import { silentLogger } from "@blumfeld/host/logging";
import { Backup, type FileHeader, folderOf, removeGeneration } from "@blumfeld/standby/backup";
import { BucketStore } from "@blumfeld/standby/stores";
import { batchOf, WrittenBackup } from "@blumfeld/standby/test-support/written-backup.ts";
import { until } from "../../../support/waiting.ts";
import { blum } from "../../bench/service-process.ts";
import { distances } from "../work.ts";
import { bucketName, type Cost, credentials, DistantBucket, withBroker } from "./site.ts";

/** Writes a generation from an hour ago, with one record in each checkpoint. */
async function writeGeneration(
  { double }: DistantBucket,
  generation: number,
  checkpointCount: number,
  fields: Partial<FileHeader> = {},
): Promise<void> {
  const backup = Object.assign(new WrittenBackup(), { generation });
  const beganMs = Date.now() - hourMs;
  for (let at = 0; at < checkpointCount; at++) await backup.add(beganMs + at, [[batchOf(at, beganMs + at)]], fields);
  for (const file of await backup.store.files(folderOf(generation))) {
    const name = `${folderOf(generation)}/${file}`;
    double.objects.set(name, (await backup.store.read(name))!);
  }
}

const hasGeneration = ({ double }: DistantBucket, generation: number): boolean =>
  [...double.objects.keys()].some((key) => key.startsWith(`${folderOf(generation)}/`));

/** Runs `blum restore` once at each distance. */
export async function restoreCosts(checkpointCount: number, roundTripsMs: readonly number[]): Promise<Cost[]> {
  await using bucket = await DistantBucket.start();
  await writeGeneration(bucket, 1, checkpointCount);
  const { accessKeyId, secretAccessKey } = credentials;
  const env = { ...process.env, AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  return await withBroker({}, async (bootstrapServers) => {
    await using admin = new Admin({ bootstrapServers });
    const costs: Cost[] = [];
    for (const roundTripMs of roundTripsMs) {
      const topic = `copy-${costs.length}`;
      const from = [`s3://${bucketName}`, "--s3-endpoint", bucket.endpoint, "--topics", "orders"];
      const words = [blum, "restore", ...from, "--as", topic, "--bootstrap", bootstrapServers, "--yes"];
      costs.push(await bucket.costOf(roundTripMs, () => promisify(execFile)(process.execPath, words, { env })));
      const [end] = await admin.listOffsets([{ topic, partition: 0, spec: "latest" }]);
      if (end?.offset !== checkpointCount) throw new Error(`the restore has brought ${end?.offset} records`);
    }
    return costs;
  });
}

export async function removalCost(fileCount: number): Promise<Cost> {
  await using bucket = await DistantBucket.start();
  await writeGeneration(bucket, 1, fileCount);
  const store = new BucketStore(bucket.place);
  const cost = await bucket.costOf(distances.bucket, () => removeGeneration(store, 1)).finally(() => store.close());
  if (hasGeneration(bucket, 1)) throw new Error("files of the generation are left");
  return cost;
}

/** The longest time without a new file, from a backup's start until it has deleted a generation, in intervals. */
export async function longestPause(fileCount: number, intervalMs: number): Promise<number> {
  await using bucket = await DistantBucket.start();
  return await withBroker({}, async (bootstrapServers) => {
    await using admin = new Admin({ bootstrapServers });
    await using producer = new Producer({ bootstrapServers });
    await admin.createTopic({ name: "clicks", partitions: 1 });
    const clusterId = (await admin.describeCluster()).clusterId!;
    await writeGeneration(bucket, 1, fileCount, { clusterId });
    await writeGeneration(bucket, 2, 1, { clusterId });
    const times = [performance.now()];
    bucket.double.fault = (request) => {
      if (/^PUT .*\.backup/.test(request)) times.push(performance.now());
      return null;
    };
    // Without new records, a backup writes no file.
    const isDeleted = async (): Promise<boolean> => {
      await producer.send({ topic: "clicks", value: "x" });
      return !hasGeneration(bucket, 1);
    };
    await bucket.costOf(distances.bucket, async () => {
      const options = { source: { bootstrapServers }, intervalMs, retentionMs: 10 * minuteMs, logger: silentLogger };
      const backup = await Backup.open({ ...options, store: new BucketStore(bucket.place) });
      await Promise.all([backup.run(), until(isDeleted, { interval: 100 }).finally(() => backup.stop())]);
    });
    times.push(performance.now());
    return Math.max(...times.slice(1).map((ms, at) => ms - times[at]!)) / intervalMs;
  });
}
