// Tests what a writer does about times from the future, and about commits whose number the cluster has forgotten.
import { Admin, describeTable, originalTimestampHeader, Transaction } from "@blumfeld/client";
import { systemTimers } from "@blumfeld/host/process";
import { startCluster, type TestCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { KafkaWriter } from "./kafka-writer.ts";
import { declareResult } from "./result-topic.ts";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster.close());

async function openWriter(topic: string) {
  await cluster.admin().createTopics([{ name: topic }]);
  const raise = vi.fn(async () => {});
  const host = { timers: systemTimers, now: () => 5000, notices: { raise, withdraw: raise, list: () => [] } };
  const properties = new Map([
    ["bootstrap.servers", String(cluster.bootstrapServers)],
    ["group.id", "readers"],
  ]);
  const writer = new KafkaWriter({ properties, transactionalId: topic, topic, host });
  onTestFinished(() => writer.close());
  await writer.open();
  return { raise, writer };
}

test.each([
  ["committed", true, 0],
  ["aborted", false, 0],
  ["empty", false, 0],
  ["deleted", false, 1],
  ["recreated", false, 1],
  ["without-receipt", false, 1],
])("a transaction that is %s counts: %s, with %i notices", async (topic, wanted, noticeCount) => {
  const { writer: earlier } = await openWriter(topic);
  earlier.send({ topic, value: "a" });
  await earlier.flush();
  if (topic === "empty") await earlier.commit(1);
  const receipt = topic === "without-receipt" ? null : earlier.receipt();
  await (topic === "aborted" ? earlier.close() : earlier.commit(2));
  if (topic === "deleted") await cluster.admin().deleteRecords([{ topic, partition: 0, beforeOffset: 1 }]);
  if (topic === "recreated") await cluster.admin().deleteTopics([topic]);
  const { raise, writer } = await openWriter(topic);
  expect([await writer.wasCommitted(receipt), raise.mock.calls.length]).toEqual([wanted, noticeCount]);
});

test("a writer that was fenced before it stored the number knows that its transaction cannot commit", async () => {
  const topic = "fenced";
  const { writer } = await openWriter(topic);
  writer.send({ topic, value: "a" });
  await writer.flush();
  await openWriter(topic);
  await expect(writer.commit(1)).rejects.toThrow("another producer");
  expect(writer.isAbandoned).toBe(true);
});

test("a writer whose request to commit fails leaves the outcome open", async () => {
  const topic = "unanswered";
  const { writer } = await openWriter(topic);
  writer.send({ topic, value: "a" });
  await writer.flush();
  const commit = vi.spyOn(Transaction.prototype, "commit").mockRejectedValueOnce(new Error("the answer is lost"));
  onTestFinished(() => commit.mockRestore());
  await expect(writer.commit(1)).rejects.toThrow("the answer is lost");
  expect(writer.isAbandoned).toBe(false);
});

test("a time that the topic would refuse is replaced with a notice, and the records keep their order", async () => {
  const topic = "times";
  const { raise, writer } = await openWriter(topic);
  for (const timestamp of [9e12, 7]) writer.sendNow([{ topic, value: "a", timestamp }]);
  await writer.flush();
  await writer.commit(1);
  const consumer = cluster.consumer();
  consumer.assign([{ topic, partition: 0, startAt: 0 }]);
  const read: unknown[] = [];
  for await (const message of consumer.messages({ until: [{ topic, partition: 0, offset: 2 }] }))
    read.push(message.timestamp, message.header(originalTimestampHeader)?.toString());
  expect([read, raise.mock.calls.length]).toEqual([[5000, "9000000000000", 7, undefined], 1]);
});

test("a table's topic that is deleted and auto-created is declared again, with a warning", async () => {
  const topic = "totals";
  const admin = cluster.admin();
  const address = String(cluster.bootstrapServers);
  const host = { timers: systemTimers, now: () => 5000, warn: vi.fn() };
  const options = new Map(Object.entries({ topic, "properties.bootstrap.servers": address }));
  const ids = new Map();
  const declare = () => declareResult({ columns: [], primaryKey: { columns: [] }, options } as never, host, ids);
  const properties = new Map([["bootstrap.servers", address]]);
  const writer = new KafkaWriter({ properties, transactionalId: null, topic, host });
  onTestFinished(() => writer.close());
  writer.onFirstRecord.set(topic, declare);
  await declare();
  for (const isDeleted of [false, true, false]) {
    if (isDeleted) await admin.deleteTopics([topic]);
    writer.send({ topic, key: "a", value: "b" });
    await writer.flush();
  }
  await expect
    .poll(() => describeTable(admin, topic))
    .toMatchObject({ definition: { writer: "sql" }, readsRecords: false, isCompacted: true });
  expect(host.warn.mock.calls.filter(([text]) => text.includes("created again"))).toHaveLength(1);
});

test("an auto-created topic means its rows although the broker's metadata lags", async () => {
  const topic = "lagging";
  const missing = await cluster.admin().describeTopics([topic]);
  await cluster.producer().send({ topic, key: "a", value: "b" });
  const describe = vi.spyOn(Admin.prototype, "describeTopics").mockResolvedValueOnce(missing);
  onTestFinished(() => describe.mockRestore());
  const options = new Map(Object.entries({ topic, "properties.bootstrap.servers": String(cluster.bootstrapServers) }));
  await declareResult({ columns: [], primaryKey: { columns: [] }, options } as never, {}, new Map([[topic, null]]));
  await expect
    .poll(() => describeTable(cluster.admin(), topic))
    .toMatchObject({ definition: { writer: "sql" }, readsRecords: false, isCompacted: true });
});
