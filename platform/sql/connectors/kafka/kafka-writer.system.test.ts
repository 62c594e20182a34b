// Tests when the writer of a job's transaction commits without a checkpoint, and how it fits its cluster, with a real broker.

import { Admin, Consumer, Producer } from "@blumfeld/client";
import { systemTimers } from "@blumfeld/host/process";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import type { KafkaTableOptions } from "./kafka-options.ts";
import { KafkaWriter } from "./kafka-writer.ts";
import { clusterObstacle, defaultTransactionalId, newTransactionKey } from "./transaction-obstacle.ts";

test("a transaction is committed early only if it is old and no checkpoint is possible", async () => {
  const broker = await startSubject({});
  onTestFinished(() => broker.close());
  const bootstrapServers = broker.bootstrap;
  const topic = "snapshot";
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name: topic, partitions: 1 });
  const state = { nowMs: Date.now(), isIndivisible: true };
  const onEarlyCommit = vi.fn(async () => {});
  const writer = new KafkaWriter({
    properties: new Map([["bootstrap.servers", bootstrapServers]]),
    transactionalId: "job",
    topic,
    mayCommitEarly: () => state.isIndivisible,
    onEarlyCommit,
    host: { now: () => state.nowMs, timers: systemTimers },
  });
  writer.use();
  await writer.open();
  expect(writer.isEmpty).toBe(true);
  writer.send({ topic, value: "first" });
  expect([writer.room(), writer.isEmpty]).toEqual([null, false]);
  state.nowMs += 60_000;
  state.isIndivisible = false;
  expect(writer.room()).toBeNull();
  state.isIndivisible = true;
  const committing = writer.room();
  writer.sendNow([{ topic, value: "aborted" }]);
  await committing;
  await writer.flush();
  await writer.close();
  expect(onEarlyCommit).toHaveBeenCalledOnce();
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: string[] = [];
  for await (const batch of consumer.batches({ until: "end" }))
    for (const { value } of batch) values.push(String(value));
  expect(values).toEqual(["first"]);
});

async function clusterWith(settings: Record<string, string>, topic: string) {
  const broker = await startSubject(settings);
  const admin = new Admin({ bootstrapServers: broker.bootstrap });
  onTestFinished(async () => {
    await admin.close();
    await broker.close();
  });
  await admin.createTopic({ name: topic, partitions: 1 });
  const host = { now: Date.now, timers: systemTimers, login: undefined, warn: () => {} };
  return { admin, host, bootstrapServers: broker.bootstrap };
}

test("the default timeout of a transaction follows the brokers' limit, and a user's timeout does not", async () => {
  const { admin, bootstrapServers, host } = await clusterWith({ "transaction.max.timeout.ms": "120000" }, "rows");
  const open = async (more: Record<string, string>): Promise<void> => {
    const properties = new Map(Object.entries({ "bootstrap.servers": bootstrapServers, ...more }));
    const writer = new KafkaWriter({ properties, transactionalId: "job", topic: "rows", host });
    writer.use();
    await writer.open().finally(() => writer.close());
  };
  await open({});
  expect((await admin.describeTransaction("job")).timeoutMs).toBe(112_500);
  await expect(open({ "transaction.timeout.ms": "200000" })).rejects.toMatchObject({
    code: "INVALID_TRANSACTION_TIMEOUT",
  });
});

test("a new job aborts the transaction that an ended job has left open, and no other", async () => {
  const topic = "rows";
  const { admin, bootstrapServers, host } = await clusterWith({}, topic);
  const idOf = (jobId: string) => defaultTransactionalId(topic, newTransactionKey(jobId, 0.5));
  for (const jobId of ["ended", "running"]) {
    const producer = new Producer({ bootstrapServers, transactionalId: idOf(jobId) });
    onTestFinished(() => producer.close());
    await producer.initTransactions();
    await producer.beginTransaction().send({ topic, value: jobId });
  }
  const table = { properties: new Map([["bootstrap.servers", bootstrapServers]]), topics: [topic] };
  const transaction = { key: newTransactionKey("new", 0.5), hasEnded: (jobId: string) => jobId === "ended" };
  const { signal } = new AbortController();
  expect(await clusterObstacle(table as unknown as KafkaTableOptions, transaction, host, signal)).toBeNull();
  const open = await admin.listTransactions({ states: ["Ongoing"] });
  expect(open.map(({ transactionalId }) => transactionalId)).toEqual([idOf("running")]);
});
