// Tests what the cluster and a shared folder have of a job, and what another gateway makes of it.
import { createHash } from "node:crypto";
import { Producer } from "@blumfeld/client";
import { MemoryDisk } from "@blumfeld/host/disk";
import { readTable } from "@blumfeld/service/read-table";
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { type Bucket, ChunkFiles } from "./chunk-files.ts";
import { ChunkReader, chunksOf } from "./chunks.ts";
import { cacheMark } from "./folder-marks.ts";
import { isOutgrown } from "./job-chains.ts";
import { atSite, jobId, type Site } from "./test-support/site.ts";

const noise = (outputLength: number): Buffer => createHash("shake128", { outputLength }).digest();

async function tableOf(site: Site, topic: string): Promise<Map<string, string>> {
  const table = new Map<string, string>();
  await site.sites.sleep(200);
  await readTable(site.admin, topic, (key, value) => (value === null ? table.delete(key!) : table.set(key!, value)));
  return table;
}

test("an idle job writes nothing, a large change replaces the chain, and an ended job leaves no record", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    const before = await tableOf(site, "_sql_checkpoints");
    await first.checkpoint("1000");
    expect(await tableOf(site, "_sql_checkpoints")).toEqual(before);
    const { store } = first.jobs.get(jobId)!;
    store.put(Buffer.of(0, 1), noise(4_400_000));
    store.commit();
    await store.flush();
    expect((await tableOf(site, "_sql_checkpoints")).size).toBe(before.size + 9);
    store.delete(Buffer.of(0, 1));
    await first.checkpoint("1010");
    expect((await tableOf(site, "_sql_checkpoints")).size).toBe(1);
    await first.end(null);
    expect((await tableOf(site, "_sql_checkpoints")).size).toBe(0);
    expect([...(await tableOf(site, "_sql_jobs")).keys()]).toEqual(["gateway/default"]);
  }));

test("a held checkpoint arrives as held, so the sinks' transaction still decides about it", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    await first.stored.hold({ number: 2, changes: [], positions: new Map([["sales-0", 9]]), saved: [], prepared: [] });
    await first.stored.flush();
    site.sites.kill(first.process);
    const { stored } = await site.start();
    expect([stored.last, stored.heldNumber()]).toEqual([1, 2]);
    await stored.recover(2);
    expect(stored.positions().get("sales-0")).toBe(9);
  }));

test("a folder that has written another topic is replaced, and the tables get the new addresses", () =>
  atSite(async (site) => {
    const first = await site.startBusy({}, "'properties.bootstrap.servers'='east:1'");
    first.stored.notices = "ahead of the copy";
    site.sites.kill(first.process);
    const { disk } = first;
    cacheMark.write(disk, `/jobs/${jobId}`, { ...cacheMark.read(disk, `/jobs/${jobId}`)!, topicId: "original" });
    const { stored } = await site.start({
      disk,
      findHome: async () => ({ clusterId: "west", bootstrap: "west:2", registry: "" }),
    });
    expect(stored.notices).toBeNull();
    expect(stored.script).toContain("'properties.bootstrap.servers'='west:2'");
  }));

test("a job does not resume without one of its chunks, and can be given up", () =>
  atSite(async (site) => {
    await (await site.startBusy()).close();
    const record = JSON.parse((await tableOf(site, "_sql_jobs")).get(`job/default/${jobId}`)!);
    record.chain.count++;
    await new Producer(site.client).send({
      topic: "_sql_jobs",
      key: `job/default/${jobId}`,
      value: JSON.stringify(record),
    });
    const second = await site.start();
    expect(second.jobs.size).toBe(0);
    expect(second.obstacles.get(jobId)).toMatch(/cannot be loaded: the chunk .*-2 is missing/);
    await expect(second.submit("b".repeat(32))).rejects.toThrow(`${jobId} has the same name`);
    second.failover.forget(jobId);
    await second.close();
    expect((await tableOf(site, "_sql_jobs")).size).toBe(1);
  }));

test("a password is sealed, and a gateway without the key keeps the state and resumes when it gets the key", () =>
  atSite(async (site) => {
    const key = noise(32);
    await (await site.startBusy({ keys: [key] }, "WITH ('password' = 'hush')")).close();
    expect([...(await tableOf(site, "_sql_jobs")).values()].join()).not.toContain("hush");
    const keys: Buffer[] = [Buffer.alloc(32)];
    const second = await site.start({ keys });
    expect(second.obstacles.get(jobId)).toContain(`'/jobs/checkpoints/${jobId}/chk-1'`);
    keys.push(key);
    await site.until(() => second.total === "1000", 70_000);
    expect(second.stored.script).toContain("hush");
  }));

test("without a key, a password stays on the disk", () =>
  atSite(async (site) => {
    const first = await site.startBusy({}, "WITH ('password' = 'hush')");
    expect(first.failover.riskOf(jobId)).toContain("blumfeld.secrets.key.file");
    expect((await tableOf(site, "_sql_jobs")).get(`definition/default/${jobId}`)).toBe("{}");
  }));

test("a shared folder has the chunks of three chains at most, and a rehearsal only reads it", () =>
  atSite(async (site) => {
    const files = () => site.shared.listDirectory(`/shared/${jobId}/shared`).map(({ name }) => name);
    await (await site.startBusy({ place: "/shared" })).close();
    for (let count = 0; count < 3; count++) await (await site.start({ place: "/shared" })).close();
    const before = files();
    expect([before.length, await site.endOf("_sql_checkpoints")]).toEqual([3, 0]);
    const rehearsal = await site.start({ place: "/shared", isRehearsal: () => true });
    expect(rehearsal.total).toBe("1000");
    await rehearsal.checkpoint("1010");
    await rehearsal.close();
    expect(files()).toEqual(before);
  }));

test("files stay for the retention, and then go with those that a crash has left, but not with another cluster's", () =>
  atSite(async (site) => {
    const folder = `/shared/${jobId}/shared`;
    const files = () => site.shared.listDirectory(folder).map(({ name }) => name);
    const options = { place: "/shared", replacedChainsMax: 0, retentionMs: 30_000 };
    await (await site.startBusy(options)).close();
    for (const name of [`${files()[0]}7`, "000000000000-0000000001-0-0"])
      site.shared.writeFileAtomic(`${folder}/${name}`, Buffer.of(1));
    const before = files();
    await site.sites.sleep(30_000);
    await (await site.start(options)).close();
    expect(files()).toEqual(expect.arrayContaining(before));
    await site.sites.sleep(30_000);
    const last = await site.start(options);
    expect(
      files()
        .map((name) => Number(name.split("-")[1]))
        .sort(),
    ).toEqual([1, 2, 3]);
    await last.end(null);
    expect(files()).toEqual(["000000000000-0000000001-0-0"]);
  }));

test("a bucket's files are listed over several pages, without the place's path", async () => {
  const keys = ["path/job/a-1", "path/job/a-2", "path/job/b-1"];
  const list: Bucket["list"] = async (prefix, after) => {
    const key = keys.find((each) => each.startsWith(prefix) && each > (after ?? ""));
    return key === undefined ? [] : [{ key, bytes: 1 }];
  };
  const files = new ChunkFiles(new MemoryDisk(), () => ({ list }) as Bucket);
  const names: string[] = [];
  for await (const name of files.list("s3://lake/path", "job/a-")) names.push(name);
  expect(names).toEqual(["job/a-1", "job/a-2"]);
});

test.each([true, false])("an ended job's files are deleted only by the cluster that wrote them: %s", (isOwn) =>
  atSite(async (site) => {
    await (await site.startBusy({ place: "/shared" })).close();
    const key = `job/default/${jobId}`;
    const value = (await tableOf(site, "_sql_jobs")).get(key)!.replace('"topicId":"', isOwn ? "$&" : "$&other");
    await new Producer(site.client).send({ topic: "_sql_jobs", key, value });
    await (await site.start()).end(null);
    expect(site.shared.listDirectory("/shared")).toHaveLength(isOwn ? 0 : 1);
  }),
);

test("the catalog, the expected jobs and a failed job's checkpoint move too, and a dropped table stays dropped", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    const table = "/catalog/users/ana/db.sold.table.sql";
    first.disk.makeDirectory("/catalog/users/ana");
    for (const path of [table, "/jobs/.expected.json"]) first.disk.writeFileAtomic(path, Buffer.from(path));
    await first.end("/jobs/checkpoints/failed");
    await first.close();
    const second = await site.start();
    for (const path of [table, "/jobs/.expected.json"]) expect(second.disk.readFile(path).toString()).toBe(path);
    expect(second.jobs.size).toBe(0);
    expect(second.disk.status("/jobs/checkpoints/failed/manifest")).not.toBeNull();
    second.disk.removeFile(table);
    await second.close();
    await site.start({ disk: first.disk });
    expect(first.disk.status(table)).toBeNull();
  }));

test("chunks carry a value that is larger than they are and an infinite position, and show damage", () => {
  const value = noise(600_000);
  const positions = new Map([["watermark", Number.NEGATIVE_INFINITY]]);
  const chunks = [...chunksOf([{ key: Buffer.of(1), value }], positions)];
  const store = new MemoryStore();
  const reader = new ChunkReader(store);
  for (const chunk of chunks) reader.add(chunk);
  expect([reader.count, store.get(Buffer.of(1))!.equals(value), store.offsets()]).toEqual([3, true, positions]);
  reader.add(chunks[0]!.fill(0, 100, 110));
  expect(() => reader.add(chunks[1]!)).toThrow();
});

test("a chain of many small changes is replaced too", () => {
  const chain = { id: "", number: 1, topicId: "", place: null, bytes: 1, baseBytes: 1, baseCount: 5 };
  expect([1010, 1011].map((count) => isOutgrown({ ...chain, count }))).toEqual([false, true]);
});
