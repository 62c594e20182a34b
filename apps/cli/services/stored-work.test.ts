import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ApiKey } from "@blumfeld/core/protocol";
import { startCluster } from "@blumfeld/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { serviceTable } from "./service-table.ts";
import { StoredWork } from "./stored-work.ts";

const placesOf = (name: string) => serviceTable.find((row) => row.name === name)!.onDemand!.work!;

test("a connector is work until it is deleted, and an unchanged topic is read once", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  const work = new StoredWork(admin, null);
  const hasWork = () => work.isIn(placesOf("connect"));
  expect(await hasWork()).toBe(false);
  const topic = await cluster.createTopic("connect-configs", { isExactName: true, partitions: 1 });
  await topic.send({ key: "session-key", value: "{}" });
  const reading = vi.spyOn(admin, "readLogs");
  expect([await hasWork(), await hasWork(), reading.mock.calls.length]).toEqual([false, false, 1]);
  await topic.send({ key: "connector-a", value: "{}" });
  expect(await hasWork()).toBe(true);
  await topic.send({ key: "connector-a", value: null });
  expect(await hasWork()).toBe(false);
  const secrets = await cluster.createTopic("_secrets", { isExactName: true, partitions: 1 });
  await secrets.send({ key: "password", value: "{}" });
  expect(await hasWork()).toBe(true);
  await cluster.createTopic("_sql_jobs", { isExactName: true, partitions: 2 });
  expect(await work.isIn(placesOf("sql"))).toBe(true);
  await expect(work.isIn({ topics: ["no topic"] })).rejects.toThrow();
});

test("anything but the lock in the folder of jobs is work", async () => {
  await using cluster = await startCluster();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-work-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const work = new StoredWork(cluster.admin(), folder);
  expect(await work.isIn(placesOf("sql"))).toBe(false);
  mkdirSync(join(folder, "sql"));
  writeFileSync(join(folder, "sql", ".lock"), "");
  expect(await work.isIn(placesOf("sql"))).toBe(false);
  mkdirSync(join(folder, "sql", "job"));
  expect(await work.isIn(placesOf("sql"))).toBe(true);
});

test.each([
  [{}, ["_schemas", "orders"]],
  [{ "blumfeld.services": "" }, ["orders"]],
])("with %j, a client's look creates %j", async (properties, created) => {
  await using cluster = await startCluster({ properties });
  const admin = cluster.admin();
  const topics = [{ name: "_schemas" }, { name: "orders" }];
  await admin.request({ nodeId: 1 }, ApiKey.Metadata, { topics, allowAutoTopicCreation: true });
  await expect.poll(async () => (await admin.listTopics()).map(({ name }) => name)).toEqual(created);
});
