// What queue workers acquire and when they acknowledge, on a real broker with a simulated clock.
import { sleep, sum } from "@blumfeld/core/base";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, onTestFinished, test } from "vitest";
import type { ShareConsumerOptions } from "./options.ts";
import { ShareConsumer } from "./share-consumer.ts";
import type { ShareMessage } from "./share-message.ts";
import type { ShareRunOptions } from "./share-run.ts";

async function newQueue(partitions = 3) {
  const cluster = await startCluster({ properties: { "group.share.partition.max.record.locks": 100 } });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const admin = cluster.admin();
  await admin.createTopics([{ name: "jobs", partitions }]);
  const work = (workMs: number) => sleep(cluster.clientOptions.ports!.timers!, workMs);
  const pass = (ms: number) => cluster.clock.until(work(ms));
  const stops: (() => Promise<void>)[] = [];
  function start(options: ShareRunOptions, more: Partial<ShareConsumerOptions> = {}): ShareConsumer {
    const client = { ...cluster.clientOptions, logger: lineLogger(), groupId: "workers" };
    const worker = new ShareConsumer({ ...client, autoOffsetReset: "earliest", ...more });
    worker.subscribe(["jobs"]);
    const running = worker.run(options);
    stops.push(() => worker.close().then(() => running));
    return worker;
  }
  return {
    admin,
    cluster,
    pass,
    start,
    work,
    send: (count: number) =>
      cluster.producer().send(Array.from({ length: count }, () => ({ topic: "jobs", partition: 0, value: "job" }))),
    stopAll: () => cluster.clock.until(Promise.all(stops.map((stop) => stop()))),
  };
}

test("three workers share the slow jobs of one partition, also after quick ones have raised what they take", async () => {
  const { pass, send, start, stopAll, work } = await newQueue();
  const counts = [0, 0, 0];
  const deliveryCounts = new Set<number>();
  for (const at of counts.keys())
    start({
      async eachMessage({ deliveryCount, offset }) {
        deliveryCounts.add(deliveryCount);
        if (offset >= 30) await work(1000).then(() => counts[at]!++);
      },
    });
  await pass(6000);
  for (const count of [30, 30]) await send(count).then(() => pass(1000));
  await pass(11_000);
  await stopAll();
  expect([sum(counts, (count) => count), [...deliveryCounts]]).toEqual([30, [1]]);
  expect(Math.min(...counts)).toBeGreaterThanOrEqual(8);
});

test("a job is acknowledged while the next fetch waits for records", async () => {
  const { pass, send, start, stopAll, work } = await newQueue();
  const acknowledged: number[] = [];
  const onAcknowledged: ShareConsumerOptions["onAcknowledged"] = ({ error, offsets }) =>
    acknowledged.push(...(error === null ? offsets : []));
  start({ concurrency: 2, eachMessage: () => work(200) }, { onAcknowledged, fetchWaitMsMax: 4000 });
  await pass(3000);
  await send(1);
  await pass(400);
  expect(acknowledged).toEqual([0]);
  await stopAll();
});

test("jobs that wait for a retry do not use up the limit of records in flight for the others", async () => {
  const { pass, send, start, stopAll } = await newQueue();
  await send(500);
  let doneCount = 0;
  start({
    retry: { delays: [600_000] },
    eachMessage({ offset }) {
      if (offset < 80) throw new Error("not now");
      doneCount++;
    },
  });
  await pass(4000);
  await stopAll();
  expect(doneCount).toBe(420);
});

test.each([
  [{}, {}, ["committed"]],
  [{ isolationLevel: "read_uncommitted" }, {}, ["aborted", "committed"]],
  [{}, { "share.isolation.level": "read_uncommitted" }, ["aborted", "committed"]],
] as const)("with the options %j and the group's settings %j, a run gets %j", async (options, settings, wanted) => {
  const { admin, cluster, pass, start, stopAll } = await newQueue();
  const changes = Object.entries(settings).map(([name, value]) => ({ name, value, operation: "set" as const }));
  await admin.alterConfigs([{ type: "group", name: "workers", changes }]);
  const producer = cluster.producer({ transactionalId: "shop" });
  async function write(): Promise<void> {
    await producer.initTransactions();
    const transaction = producer.beginTransaction();
    await transaction.send({ topic: "jobs", partition: 0, value: "aborted" });
    await transaction.abort();
    await producer.transaction((next) => next.send({ topic: "jobs", partition: 0, value: "committed" }));
  }
  await cluster.clock.until(write());
  const values: unknown[] = [];
  start({ eachMessage: (message) => values.push(message.valueText()) }, options);
  await pass(4000);
  await stopAll();
  expect(values).toEqual(wanted);
});

test("a job without attempts left is rejected only if the group has a dead-letter topic", async () => {
  const { admin, cluster, pass, send, start, stopAll } = await newQueue();
  const place = { topic: "dlq.jobs", partition: 0 };
  await admin.createTopics([
    { name: place.topic, partitions: 1, configs: { "errors.deadletterqueue.group.enable": "true" } },
  ]);
  const changes = [{ name: "errors.deadletterqueue.topic.name", value: place.topic, operation: "set" }] as const;
  await admin.alterConfigs([{ type: "group", name: "workers", changes }]);
  await send(1);
  start({ retry: { attempts: 1 }, eachMessage: () => Promise.reject(new Error("bad")) });
  await pass(4000);
  await stopAll();
  expect(await cluster.admin().listOffsets([{ ...place, spec: "latest" }])).toMatchObject([{ offset: 1 }]);
});

test("a backlog in one partition does not keep the jobs of another waiting", async () => {
  const { cluster, pass, send, start, stopAll, work } = await newQueue(2);
  await send(50);
  await cluster.producer().send(Array.from({ length: 50 }, () => ({ topic: "jobs", partition: 1, value: "job" })));
  const partitions: number[] = [];
  async function eachMessage(message: ShareMessage): Promise<void> {
    partitions.push(message.partition);
    // This makes a request between every two fetches.
    await message.renew();
    await work(200);
  }
  start({ eachMessage });
  while (partitions.length < 10) await pass(200);
  await stopAll();
  expect(partitions.slice(0, 10).filter((partition) => partition === 1)).toHaveLength(5);
});

test("an acknowledgement that fails beside the fetch is sent again, so its job is not repeated", async () => {
  const { cluster, pass, send, start, stopAll, work } = await newQueue();
  const outcomes: unknown[] = [];
  const onAcknowledged: ShareConsumerOptions["onAcknowledged"] = ({ error, offsets }) =>
    outcomes.push([offsets, error]);
  start({ concurrency: 2, eachMessage: () => work(200) }, { onAcknowledged, fetchWaitMsMax: 1000 });
  await pass(3100);
  const fault = cluster.fault.disconnect({ api: "ShareAcknowledge" });
  await send(1);
  await pass(2000);
  expect([fault.struckCount, outcomes]).toEqual([1, [[[0], null]]]);
  await stopAll();
});

test("a job that its handler releases every time ends in the dead-letter topic", async () => {
  const { admin, pass, send, start, stopAll } = await newQueue(1);
  await send(1);
  const deliveryCounts: number[] = [];
  start({
    retry: { deadLetter: "jobs.dead" },
    eachMessage(message) {
      deliveryCounts.push(message.deliveryCount);
      message.release();
    },
  });
  await pass(4000);
  await stopAll();
  expect(deliveryCounts).toEqual([1, 2, 3, 4, 5]);
  expect(await admin.listOffsets([{ topic: "jobs.dead", partition: 0, spec: "latest" }])).toMatchObject([
    { offset: 1 },
  ]);
});

test("a group that has begun is not told that it passes over any", async () => {
  const { admin, pass, send, start, stopAll } = await newQueue(1);
  await send(3);
  await admin.alterShareGroupOffsets("workers", [{ topic: "jobs", partition: 0, startOffset: 1 }]);
  const begun = lineLogger();
  const fresh = lineLogger();
  start({ eachMessage() {} }, { autoOffsetReset: undefined, logger: begun });
  start({ eachMessage() {} }, { autoOffsetReset: undefined, logger: fresh, groupId: "others" });
  await pass(3000);
  await stopAll();
  expect([begun, fresh].map(({ lines }) => lines.join().includes("passes over"))).toEqual([false, true]);
});

test("the markers of transactions leave no lag", async () => {
  const { admin, cluster, pass, start, stopAll } = await newQueue(1);
  const producer = cluster.producer({ transactionalId: "shop" });
  for (const value of ["a", "b"])
    await cluster.clock.until(producer.transaction((open) => open.send({ topic: "jobs", partition: 0, value })));
  start({ eachMessage() {} }, { isolationLevel: "read_uncommitted" });
  await pass(4000);
  expect(await admin.describeShareGroupOffsets("workers", null)).toMatchObject([{ lag: 0 }]);
  await stopAll();
});
