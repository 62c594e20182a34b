// A restored copy, missing objects and a failing store on real directories, as `blum doctor` and `blum tier` show and repair them.
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { checkTiering } from "@blumfeld/operations/doctor/tiering";
import { BucketDouble } from "@blumfeld/testing/support/connect/bucket-double.ts";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { afterEach, beforeEach, expect, test } from "vitest";

const timeout = 60_000;
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-repair-"));
});
afterEach(() => {
  process.exitCode = undefined;
  rmSync(folder, { recursive: true, force: true });
});

async function start(name: string, store: Record<string, string> = { "rsm.config.dir": join(folder, "bucket") }) {
  const properties = {
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": "50",
    "log.retention.check.interval.ms": "50",
    "log.initial.task.delay.ms": "0",
    "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    ...store,
  };
  const broker = await startBroker({ dataDirectory: join(folder, name), port: 0, properties });
  const bootstrapServers = broker.bootstrap;
  const admin = new Admin({ bootstrapServers });
  const producer = new Producer({ bootstrapServers });
  const blum = async (words: string) => (await runBlumWith({}, ...words.split(" "), "-b", bootstrapServers)).out;
  const create = async (topic: string) => {
    const configs = { "remote.storage.enable": "true", "segment.bytes": "1048576", "local.retention.bytes": "0" };
    await admin.createTopic({ name: topic, partitions: 1, configs });
  };
  /** Each of these records fills a segment. */
  const fill = async (topic: string, count: number) => {
    for (let done = 0; done < count; done++) await producer.send({ topic, value: Buffer.alloc(600_000) });
  };
  const untilTiered = (topic: string, offset: number) =>
    expect
      .poll(async () => (await admin.listOffsets([{ topic, partition: 0, spec: "earliest-local" }]))[0]?.offset, {
        timeout,
      })
      .toBeGreaterThanOrEqual(offset);
  const read = async (topic: string) => {
    await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
    consumer.assign([{ topic, partition: 0, startAt: "beginning" }]);
    const offsets: number[] = [];
    for await (const batch of consumer.batches({ until: "end" })) for (const { offset } of batch) offsets.push(offset);
    return offsets;
  };
  const close = () => Promise.all([admin.close(), producer.close()]).then(() => broker.close());
  return { broker, admin, blum, create, fill, untilTiered, read, [Symbol.asyncDispose]: close };
}

const objects = (pattern: RegExp): string[] =>
  (readdirSync(join(folder, "bucket"), { recursive: true }) as string[]).filter((name) => pattern.test(name)).sort();

function lose(pattern: RegExp): void {
  for (const name of objects(pattern)) rmSync(join(folder, "bucket", name));
}

test("a restored copy changes nothing in the bucket until it takes it over", { timeout }, async () => {
  {
    await using first = await start("original");
    for (const topic of ["deleted", "cut", "grown"]) {
      await first.create(topic);
      await first.fill(topic, 3);
      await first.untilTiered(topic, 2);
    }
  }
  cpSync(join(folder, "original"), join(folder, "copy"), { recursive: true });
  const before = objects(/\.log$/);
  await using copy = await start("copy");
  expect(await copy.read("deleted")).toEqual([0, 1, 2]);
  await copy.admin.deleteTopics(["deleted"]);
  await copy.blum("topic truncate cut --before 2 --yes");
  await copy.fill("grown", 1);
  await letTimePass(500, "the copy has ten rounds in which it must do nothing");
  expect(await copy.blum("doctor --sample 0")).toMatch(/✗ tiering .*read-only, because its log directories are a copy/);
  expect(await copy.broker.metrics()).toMatch(/^blumfeld_bucket_read_only 1$/m);
  expect(await copy.blum("tier take-over")).toContain("Nothing was changed. Add --yes");
  expect(objects(/\.log$/)).toEqual(before);

  await using original = await start("original");
  expect(await original.blum("doctor --sample 0")).toContain("✓ tiering");
  expect(await original.blum("tier take-over --yes")).toContain("No handover");
  expect(JSON.parse(await copy.blum("tier take-over --yes --json"))).toMatchObject({
    executed: true,
    brokers: [{ refusal: null }],
  });
  expect(await original.blum("doctor --sample 0")).toContain("handed over to another cluster");
  const topics = () => objects(/\.log$/).map((name) => name.split("-")[0]);
  await expect.poll(topics, { timeout }).toEqual(["grown", "grown", "grown"]);
});

test("missing objects are named and skipped, and no aborted record passes for committed", async () => {
  await using site = await start("data");
  await site.create("t");
  await using writer = new Producer({ bootstrapServers: site.broker.bootstrap, transactionalId: "w" });
  await writer.initTransactions();
  await site.fill("t", 2);
  const transaction = writer.beginTransaction();
  await transaction.send([{ topic: "t", value: "aborted" }]);
  await site.fill("t", 1);
  await transaction.abort();
  await expect.poll(() => site.read("t"), { timeout }).toEqual([0, 1, 3]);
  await site.fill("t", 4);
  await site.untilTiered("t", 8);
  // The segments begin at 0, 1, 3, 5, 6 and 7. That at 3 has the marker of the record at 2.
  lose(/\/0+[037]-/);
  const gap = (from: number, to: number) => `t-0: the offsets ${from} to ${to} are missing in the bucket`;
  const doctor = await site.blum("doctor --sample 0");
  for (const text of [gap(0, 0), gap(3, 4), gap(7, 7)]) expect(doctor).toContain(text);
  expect(await site.broker.metrics()).toMatch(/^blumfeld_remote_missing_segments 3$/m);
  expect(await site.blum("tier skip")).toContain("Nothing was changed");
  expect(JSON.parse(await site.blum("tier skip t --yes --json"))).toMatchObject({ skippedSegments: 3 });
  expect(await site.read("t")).toEqual([1, 5, 6, 8]);
  expect(await site.blum("tier t --segments")).toContain("skipped");
  expect(await site.blum("tier t")).toMatch(/SKIPPED\n.* 3\n/);
  expect(await site.blum("doctor --sample 0")).toContain("✓ tiering");
});

test("the doctor names the store's error while uploads fail", async () => {
  await using site = await start("data");
  writeFileSync(join(folder, "bucket"), "");
  await site.create("t");
  await site.fill("t", 2);
  const doctor = () => expect.poll(() => site.blum("doctor --sample 0"), { timeout });
  await doctor().toMatch(/✗ tiering +broker \d+ cannot copy or expire the tiered segments of t-0: cannot \w+ .*bucket/);
  const found = await checkTiering(site.admin, { sampleMs: 1, onProgress: () => site.fill("t", 1) }, false);
  expect(found.at(-1)?.text).toContain("will be full in");
  rmSync(join(folder, "bucket"));
  await doctor().toContain("✓ tiering");
});

test("keys that may not list upload, restart, find gaps and delete, and a copy only reads", async () => {
  await using bucket = await BucketDouble.start();
  bucket.mayList = false;
  const store = {
    "rsm.config.storage.s3.endpoint.url": bucket.settings["store.url"]!,
    "rsm.config.storage.s3.bucket.name": bucket.settings["s3.bucket.name"]!,
    "rsm.config.storage.s3.path.style.access.enabled": "true",
    "rsm.config.storage.aws.access.key.id": "who",
    "rsm.config.storage.aws.secret.access.key": "what",
  };
  const segments = () => [...bucket.objects.keys()].filter((key) => key.endsWith(".log")).sort();
  {
    await using first = await start("original", store);
    await first.create("t");
    await first.fill("t", 3);
    await first.untilTiered("t", 2);
    expect(await first.blum("doctor --sample 0")).toContain("✓ tiering");
  }
  cpSync(join(folder, "original"), join(folder, "copy"), { recursive: true });
  await using copy = await start("copy", store);
  expect(await copy.read("t")).toEqual([0, 1, 2]);
  expect(await copy.blum("tier take-over")).toContain("only reads, because its log directories are a copy");

  bucket.objects.delete(segments()[0]!);
  await using original = await start("original", store);
  await expect.poll(() => original.blum("doctor --sample 0"), { timeout }).toContain("offsets 0 to 0 are missing");
  expect(await original.blum("tier skip t --yes")).toContain("1 segment is skipped");
  expect(await original.read("t")).toEqual([1, 2]);
  await original.admin.deleteTopics(["t"]);
  await expect.poll(segments, { timeout }).toEqual([]);
});

test("topics with the names of the commands are shown, and the commands still run", async () => {
  await using site = await start("data");
  expect(await site.blum("tier skip --segments")).toBe("nothing is in remote storage\n");
  expect((await runBlumWith({}, "tier", "take-over", "t", "-b", site.broker.bootstrap)).code).toBe(2);
  for (const topic of ["skip", "take-over"]) {
    await site.create(topic);
    await site.fill(topic, 2);
    await site.untilTiered(topic, 1);
  }
  const shown = async (words: string) =>
    JSON.parse(await site.blum(`tier ${words} --json`)).partitions.map(({ topic }: { topic: string }) => topic);
  expect([await shown("skip"), await shown("take-over --segments")]).toEqual([["skip"], ["take-over"]]);
  for (const words of ["skip take-over", "take-over skip"]) expect(await shown(words)).toEqual(["skip", "take-over"]);
  for (const option of ["--dry-run", "--yes"]) {
    expect(await site.blum(`tier skip skip ${option}`)).toContain("No segment is known to be missing");
    expect(await site.blum(`tier take-over ${option}`)).toContain("No handover");
  }
});
