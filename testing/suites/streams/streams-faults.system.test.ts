// Streams applications whose requests fail: the application goes on, and no record is lost.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Consumer, Producer, string } from "@blumfeld/client";
import { KafkaStreams, type KafkaStreamsOptions, StreamsBuilder } from "@blumfeld/streams";
import { startCluster, type TestCluster } from "@blumfeld/testkit";
import { afterAll, beforeAll, expect, test } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { until } from "../../support/waiting.ts";

const text = { key: string(), value: string() };
const timeout = 60_000;
const directory = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startCluster({
    properties: {
      "group.initial.rebalance.delay.ms": 0,
      "group.streams.initial.rebalance.delay.ms": 0,
      "group.streams.min.heartbeat.interval.ms": 50,
      "group.streams.heartbeat.interval.ms": 100,
    },
  });
});
afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true });
});

/** An application that counts the records of its input topic, and functions to write to it and to read what it has written. */
async function counting(name: string, options: Partial<KafkaStreamsOptions> = {}, offsetReset?: "latest") {
  const { bootstrapServers } = cluster;
  const input = `${name}-in`;
  const output = `${name}-out`;
  for (const topic of [input, output]) await cluster.admin().createTopic({ name: topic, partitions: 1 });
  const builder = new StreamsBuilder();
  builder
    .stream(input, { ...text, offsetReset })
    .groupByKey(text)
    .count()
    .toStream()
    .mapValues(String)
    .to(output, text);
  const topology = builder.build();
  const common = { applicationId: name, bootstrapServers, commitIntervalMs: 20, cacheBytesMax: 0, ...options };
  const newApp = (folder: string) => new KafkaStreams(topology, { ...common, stateDirectory: join(directory, folder) });
  const app = newApp(name);
  const producer = new Producer({ bootstrapServers });
  const consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics([output], "beginning");
  const counts: string[] = [];
  /** Reads the results that come within this time. */
  const read = async (waitMs: number) => {
    for (const { value } of await consumer.poll(waitMs)) counts.push(String(value));
  };
  return {
    app,
    newApp,
    counts,
    read,
    add: () => producer.send({ topic: input, key: "k", value: "" }),
    async countIs(count: string) {
      while (counts.at(-1) !== count) await read(50);
    },
    async close() {
      await app.close();
      await producer.close();
      await consumer.close();
    },
  };
}

test("after commits that are refused with STALE_MEMBER_EPOCH, the tasks go on from their last one", async () => {
  const { add, app, close, countIs, counts, read } = await counting("stale", { processingGuarantee: "at_least_once" });
  await app.start();
  await add();
  await countIs("1");
  const fault = cluster.fault.error({ api: "OffsetCommit", error: "STALE_MEMBER_EPOCH", times: 2 });
  await add();
  await until(() => fault.struckCount === 2);
  await add();
  // After the failed commits, the records since the last successful commit are counted again, because the guarantee is at_least_once.
  while (Number(counts.at(-1)) < 3) await read(50);
  await close();
  expect([app.state, app.failure]).toEqual(["closed", null]);
});

test("with the classic protocol, the leader tries again if the internal topics cannot be created yet", async () => {
  const { add, app, close, countIs } = await counting("leader", { groupProtocol: "classic", retryBackoffMs: 20 });
  const fault = cluster.fault.error({ api: "CreateTopics", error: "THROTTLING_QUOTA_EXCEEDED", times: 2 });
  await app.start();
  await add();
  await countIs("1");
  expect(fault.struckCount).toBe(2);
  await close();
});

test("with exactly_once_v2, an application outlives an outage while its producer is replaced", async () => {
  const options = { processingGuarantee: "exactly_once_v2", apiTimeoutMs: 3000, retryBackoffMs: 20 } as const;
  const { add, app, close, counts, countIs } = await counting("replaced", options);
  await app.start();
  await add();
  await countIs("1");
  // The broker fences the application's producer, and then refuses InitProducerId for longer than `apiTimeoutMs`. So the application cannot get a new producer
  // in this time.
  const fenced = cluster.fault.error({ api: "EndTxn", error: "PRODUCER_FENCED" });
  const outage = cluster.fault.error({
    api: "InitProducerId",
    error: "COORDINATOR_LOAD_IN_PROGRESS",
    times: Number.POSITIVE_INFINITY,
  });
  await add();
  await until(() => fenced.struckCount === 1 && outage.struckCount > 0);
  await letTimePass(3500, "the outage outlasts apiTimeoutMs");
  outage.remove();
  await countIs("2");
  await close();
  expect([counts, app.failure]).toEqual([["1", "2"], null]);
});

test("with offsetReset latest, only new records are read, and all of them although the first commit fails", async () => {
  const options = { processingGuarantee: "exactly_once_v2" } as const;
  const { add, app, close, counts, countIs } = await counting("latest", options, "latest");
  await add();
  await app.start();
  await until(() => app.state === "running");
  const fault = cluster.fault.error({ api: "TxnOffsetCommit", error: "STALE_MEMBER_EPOCH" });
  await add();
  await until(() => fault.struckCount === 1);
  await add();
  await countIs("2");
  await close();
  expect(counts).toEqual(["1", "2"]);
});

test("a paused application processes nothing until it is resumed", async () => {
  const { add, app, close, counts, countIs, read } = await counting("paused");
  app.pause();
  await app.start();
  await until(() => app.state === "running");
  await add();
  await read(500);
  expect([app.isPaused, app.state, counts]).toEqual([true, "running", []]);
  app.resume();
  await countIs("1");
  expect(app.isPaused).toBe(false);
  await close();
});

test("with the classic protocol, an application can be closed while another one joins", { timeout }, async () => {
  const options = { groupProtocol: "classic", processingGuarantee: "exactly_once_v2" } as const;
  const { add, app, close, counts, countIs, newApp } = await counting("closing", options);
  await app.start();
  await add();
  await countIs("1");
  const other = newApp("closing-2");
  const joining = other.start();
  await add();
  await app.close();
  await joining;
  await add();
  await countIs("3");
  await other.close();
  await close();
  expect(counts).toEqual(["1", "2", "3"]);
});

test("an application is closed when all its threads are, also those that were removed", { timeout }, async () => {
  const { add, app, close, countIs } = await counting("removed");
  await app.start();
  await add();
  await countIs("1");
  const removing = app.removeStreamThread();
  await app.close();
  // This would be refused if a thread still used the state.
  await app.cleanUp();
  expect(await removing).toBe("removed-StreamThread-1");
  await close();
});
