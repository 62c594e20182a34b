// Mirrors between two brokers: records, settings and groups of the first one arrive at the second, and a group that moves there misses nothing.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { createPipelines } from "@blumfeld/connect/pipeline/index.ts";
import { builtInPlugins } from "@blumfeld/connect/plugins/built-in.ts";
import { PluginTable } from "@blumfeld/connect/plugins/index.ts";
import { TestWorker } from "@blumfeld/connect/runtime/test-support/test-worker.ts";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { connectors } from "../index.ts";

let east: Subject;
let west: Subject;
const soon = { timeout: 60_000, interval: 200 };

beforeAll(async () => {
  east = await startSubject({ ...keepsOldRecords, "group.initial.rebalance.delay.ms": 0 });
  west = await startSubject({ ...keepsOldRecords, "group.initial.rebalance.delay.ms": 0 });
}, 2 * startMsMax);
afterAll(async () => {
  await east.close();
  await west.close();
});

async function readAll(bootstrapServers: string, topic: string) {
  await using consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics([topic], "beginning");
  const found: object[][] = [];
  for await (const { headers, key, partition, timestamp, value } of consumer.messages({ until: "end" })) {
    found[partition] ??= [];
    found[partition].push({ key, value, timestamp, headers });
  }
  // Return one list for each partition, because Kafka keeps the order of records only within a partition.
  return found;
}

/** Reads as a member of the group until `isEnough` returns true for the values. Then commits the offsets and returns the values. */
async function readAsGroup(bootstrapServers: string, topic: string, isEnough: (values: Set<string>) => boolean) {
  await using consumer = new Consumer({
    bootstrapServers,
    groupId: "readers",
    autoOffsetReset: "earliest",
    pollRecordsMax: 70,
  });
  consumer.subscribe([topic]);
  const values = new Set<string>();
  while (!isEnough(values)) for (const message of await consumer.poll(1000)) values.add(message.valueText()!);
  await consumer.commit();
  return values;
}

test("topics and groups move to another cluster", async () => {
  await using eastAdmin = new Admin({ bootstrapServers: east.bootstrap });
  await using westAdmin = new Admin({ bootstrapServers: west.bootstrap });
  await eastAdmin.createTopic({ name: "orders", partitions: 2, configs: { "retention.ms": "987654321" } });
  await eastAdmin.createTopic({ name: "west.payments", partitions: 1 });
  const records = Array.from({ length: 500 }, (_, index) => ({
    topic: "orders",
    partition: index % 2,
    key: `k${index}`,
    value: `v${index}`,
    timestamp: 1_700_000_000_000 + index,
    headers: [["h", Buffer.from([1, 255])] as const],
  }));
  {
    // Each transaction ends with a marker, which takes an offset in the source's topic. The mirrored topic has no such markers.
    await using producer = new Producer({ bootstrapServers: east.bootstrap, transactionalId: "orders" });
    for (let at = 0; at < records.length; at += 100)
      await producer.transaction((tx) => void tx.send(records.slice(at, at + 100)));
  }
  const readBefore = await readAsGroup(east.bootstrap, "orders", ({ size }) => size >= 350);

  const table = new PluginTable([...builtInPlugins, ...connectors]);
  const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter";
  const converters = { "key.converter": bytes, "value.converter": bytes, "header.converter": bytes };
  const options = { plugins: table, pipelines: createPipelines(converters, table) };
  await using worker = await TestWorker.start(west.bootstrap, connectors, {}, options);
  const common = {
    "source.cluster.alias": "east",
    "target.cluster.alias": "west",
    "source.cluster.bootstrap.servers": east.bootstrap,
    "target.cluster.bootstrap.servers": west.bootstrap,
  };
  const tasks = await worker.run("records", {
    ...common,
    "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
    "tasks.max": "2",
    "replication.factor": "1",
    "offset-syncs.topic.replication.factor": "1",
  });
  expect(tasks.map((task) => task["task.assigned.partitions"])).toEqual(["orders-0", "orders-1"]);
  await worker.run("groups", {
    ...common,
    "connector.class": "MirrorCheckpointConnector",
    "checkpoints.topic.replication.factor": "1",
    "emit.checkpoints.interval.seconds": "1",
    "sync.group.offsets.enabled": "true",
    "sync.group.offsets.interval.seconds": "1",
  });
  await worker.run("heartbeats", {
    ...common,
    "connector.class": "MirrorHeartbeatConnector",
    "heartbeats.topic.replication.factor": "1",
  });

  const original = await readAll(east.bootstrap, "orders");
  await vi.waitFor(async () => expect(await readAll(west.bootstrap, "east.orders")).toEqual(original), soon);
  const [described] = await westAdmin.describeConfigs([{ type: "topic", name: "east.orders" }]);
  expect(described!.entries.find(({ name }) => name === "retention.ms")).toMatchObject({ value: "987654321" });

  await vi.waitFor(async () => {
    const offsets = await westAdmin.listGroupOffsets("readers");
    expect(offsets.filter(({ offset }) => offset > 1).map(({ topic }) => topic)).toEqual([
      "east.orders",
      "east.orders",
    ]);
  }, soon);
  await worker.stop("groups");
  const all = new Set(records.map(({ value }) => value));
  const missing = [...all].filter((value) => !readBefore.has(value));
  const readAfter = await readAsGroup(west.bootstrap, "east.orders", (values) =>
    missing.every((value) => values.has(value)),
  );
  expect(readAfter.size).toBeLessThan(all.size);

  await vi.waitFor(async () => expect((await readAll(west.bootstrap, "heartbeats"))[0]).toBeDefined(), soon);
  const names = (await westAdmin.listTopics()).map(({ name }) => name);
  expect(names.filter((name) => /east|west|heartbeats/.test(name))).toEqual([
    "east.checkpoints.internal",
    "east.orders",
    "heartbeats",
  ]);
  expect(worker.reports.filter(({ trace }) => trace !== null)).toEqual([]);
});
