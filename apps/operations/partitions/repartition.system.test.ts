import { crc32 } from "node:zlib";
import { type ClientOptions, type Message, type Partitioner, Producer, replayDeadLetters } from "@blumfeld/client";
import { partitioners } from "@blumfeld/core/protocol";
import { systemTimers } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { growthWarnings } from "./growth.ts";
import { estimateLeft, type RepartitionOptions, repartition } from "./repartition.ts";
import { expectRounds, startOrders } from "./test-support/orders.ts";

const finish = { quietMs: 0, copiesLate: false };
const copy = (client: ClientOptions, options: Partial<RepartitionOptions> = {}) =>
  repartition({
    client,
    timers: systemTimers,
    wallMs: () => 0,
    source: "orders",
    target: { name: "copy", count: 3 },
    ...options,
  });

test("groups continue in the copy without a loss or a repeat", async () => {
  const { client, read, write } = await startOrders(4);
  await write();
  await read("orders", "stopped");
  await write("orders", { transactionalId: "shop" });
  await read("orders", "slow");
  expect(await copy(client)).toMatchObject({ partitioner: "murmur2", recordCount: 40, isFinished: false, groups: [] });
  await write();
  await copy(client);
  await read("orders", "slow");
  await write();
  await copy(client, { finish });
  await write("copy");
  expectRounds(await read("copy", "stopped"), [1, 2, 3, 4]);
  expectRounds(await read("copy", "slow"), [3, 4]);
  expect((await copy(client)).groups).toMatchObject([{ state: "moved" }, { state: "moved" }]);
  expect(await read("copy", "stopped")).toEqual([]);
  expectRounds(await read("copy"), [0, 1, 2, 3, 4]);
});

test("a group between two cuts waits, and late records are copied only on request", async () => {
  const { admin, client, read, write } = await startOrders(4);
  await write();
  await copy(client);
  await admin.alterGroupOffsets("behind", [{ topic: "orders", partition: 0, offset: 1 }]);
  expect((await copy(client, { finish })).groups).toMatchObject([{ state: "waiting" }]);
  await read("orders", "behind");
  await write();
  await read("orders", "beyond");
  await expect(copy(client, { finish })).rejects.toThrow("was written after the switch");
  const { groups } = await copy(client, { finish: { ...finish, copiesLate: true } });
  expect(groups).toMatchObject([{ state: "moved" }, { state: "manual" }]);
  expectRounds(await read("copy", "behind"), [1]);
});

test("a topic of librdkafka that has grown keeps its order, times, headers and settings", async () => {
  const configs = { "message.timestamp.type": "LogAppendTime", "retention.bytes": "1000000", "retention.ms": "-1" };
  const { admin, client, read, write } = await startOrders(2, configs);
  const partitioner: Partitioner = ({ key }, count) => crc32(key!) % count;
  await write("orders", { partitioner });
  await admin.createPartitions([{ name: "orders", count: 6 }]);
  await write("orders", { partitioner });
  expect(await copy(client, { finish })).toMatchObject({ partitioner: "crc32", misplacedCount: 0 });
  const copied = await read("copy");
  expectRounds(copied, [0, 1]);
  expect(copied.filter(({ key, partition }) => crc32(key!) % 3 !== partition)).toEqual([]);
  const facts = (all: Message[]) => all.map((one) => `${one.key} ${one.timestamp} ${one.header("value")}`).sort();
  expect(facts(copied)).toEqual(facts(await read("orders")));
  const [described] = await admin.describeConfigs([{ type: "topic", name: "copy" }]);
  const settings = Object.fromEntries(described!.entries.map(({ name, value }) => [name, value]));
  expect(settings).toMatchObject({ ...configs, "retention.bytes": "2000000" });
});

test.each([
  [{ operation: "delete" }, { value: "3600000", source: "default" }],
  [
    { operation: "set", value: "5000" },
    { value: "5000", source: "dynamic-topic" },
  ],
] as const)(
  "a record from a fast clock keeps its time, and then the target has the bound after %j",
  async (change, bound) => {
    const name = "message.timestamp.after.max.ms";
    const { admin, client, read } = await startOrders(2, { [name]: "9223372036854775807" });
    const timestamp = Date.UTC(2100, 0);
    await using producer = new Producer(client);
    await producer.send({ topic: "orders", value: "early", timestamp });
    await admin.alterConfigs([{ type: "topic", name: "orders", changes: [{ name, ...change }] }]);
    await copy(client, { finish });
    expect((await read("copy")).map((message) => message.timestamp)).toEqual([timestamp]);
    const [described] = await admin.describeConfigs([{ type: "topic", name: "copy" }], { keys: [name] });
    expect(described!.entries).toMatchObject([bound]);
  },
);

test("what would make the copy wrong is refused", async () => {
  const { admin, client, write } = await startOrders(4);
  await write();
  await copy(client);
  await expect(copy(client, { target: { name: "copy", count: 5 } })).rejects.toThrow(
    "4 to 3 partitions, not from 4 to 5",
  );
  await expect(copy(client, { partitioner: "crc32" })).rejects.toThrow("begun with the partitioner murmur2");
  await expect(copy(client, { source: "copy", target: { name: "orders", count: 4 } })).rejects.toThrow("not an empty");
  await write("orders", { partitioner: () => 3 });
  await expect(copy(client)).rejects.toThrow("is not where murmur2 puts it");
  await expect(copy(client, { target: { name: "other", count: 2 } })).rejects.toThrow("no known partitioner");
  expect((await copy(client, { partitioner: "murmur2" })).misplacedCount).toBeGreaterThan(0);
  await write("copy");
  await expect(copy(client, { finish })).rejects.toThrow("another producer has written");
  await write();
  await expect(copy(client)).rejects.toThrow("another producer has written");
  await admin.deleteRecords([{ topic: "orders", partition: 3, beforeOffset: -1 }]);
  await expect(copy(client)).rejects.toThrow("deleted before they were copied");
});

test("an open transaction prevents the switch, and aborted records are not copied", async () => {
  const { client, read, write } = await startOrders(1);
  await write();
  await expect(copy(client)).rejects.toThrow("fit several partitioners");
  await using producer = new Producer({ ...client, transactionalId: "open" });
  await producer.transaction(async (transaction) => {
    await transaction.send({ topic: "orders", value: "aborted" });
    await expect(copy(client, { finish, partitioner: "murmur2" })).rejects.toThrow("has an open transaction");
    await transaction.abort();
  });
  await read("orders");
  expect(await copy(client, { finish })).toMatchObject({ recordCount: 20, isFinished: true });
});

test("a copy that may have missed tombstones is refused", async () => {
  const { client, read, write } = await startOrders(2, { "cleanup.policy": "compact", "delete.retention.ms": "1000" });
  await write();
  await copy(client);
  await write("orders", { transactionalId: "shop" });
  await read("orders");
  await expect(copy(client, { wallMs: () => 1001 })).rejects.toThrow("may lack tombstones");
  expect(await copy(client, { wallMs: () => 1000 })).toMatchObject({ recordCount: 40 });
});

test("a worker moves only at the end, and when its retries are done", async () => {
  const { admin, client, read, write } = await startOrders(2);
  await admin.createTopic({ name: "orders.bill.retry-1", partitions: 1 });
  await Promise.all([write(), write("orders.bill.retry-1")]);
  await admin.alterGroupOffsets("bill", [{ topic: "orders", partition: 0, offset: 1, metadata: "blumfeld-worker::" }]);
  const move = async () => (await copy(client, { finish })).groups[0]!;
  expect((await move()).nextStep).toContain("read to the end");
  await read("orders", "bill");
  expect((await move()).nextStep).toContain("orders.bill.retry-1");
  await read("orders.bill.retry-1", "bill");
  expect((await move()).state).toBe("moved");
});

test("dead letters of a repartitioned topic are replayed only to its successor", async () => {
  const { admin, client, read, write } = await startOrders(2);
  await admin.createTopics([{ name: "dead" }, { name: "bill-blumfeld-redelivery" }]);
  await using producer = new Producer(client);
  const headers = { "__dlq.errors.topic": "orders", "__dlq.errors.group": "bill" };
  await Promise.all([write(), producer.send({ topic: "dead", value: "a", headers })]);
  await read("orders", "bill");
  await copy(client, { finish });
  const options = { ...client, deadLetter: "dead" };
  for (const audience of ["group", "topic"] as const)
    await expect(replayDeadLetters({ ...options, audience })).rejects.toThrow("--moved orders=copy");
  await expect(replayDeadLetters({ ...options, audience: "group", to: () => "typo" })).rejects.toThrow(
    "--moved orders=NEW_TOPIC`, or with the `to` function",
  );
  await admin.deleteTopics(["orders"]);
  await expect(replayDeadLetters(options)).rejects.toThrow("it does not exist");
  expect(await replayDeadLetters({ ...options, audience: "group", to: () => "copy" })).toMatchObject({ sent: 1 });
});

test("FNV-1a is taken as a signed integer, and librdkafka spreads empty keys", () => {
  expect(partitioners.fnv1a(Buffer.from("foobar"), 1000)).toBe((2 ** 32 - 0xbf9cf968) % 1000);
  expect(partitioners.crc32(Buffer.alloc(0), 3)).toBeNull();
});

test("ksqlDB's queries get their own advice, before the change", async () => {
  const { admin, client, write } = await startOrders(2);
  await write();
  for (const id of ["CST_A_1", "CTAS_B_2", "INSERTQUERY_3"]) {
    const groupId = `_confluent-ksql-default_query_${id}`;
    await admin.createTopic({ name: `${groupId}-store-changelog` });
    await admin.alterGroupOffsets(groupId, [{ topic: "orders", partition: 0, offset: 0 }]);
  }
  expect((await growthWarnings(admin, "orders", 4)).join()).toMatch(
    /`blum ksql rebuild CTAS_B_2 --set blumfeld.ksql.repartition=true`.*INSERTQUERY_3 will stop.*terminate/,
  );
  const { queries } = await copy(client);
  expect(queries).toMatchObject([
    { precedesProducers: false, nextStep: expect.stringContaining("drop its source table") },
    { precedesProducers: false, nextStep: expect.stringContaining("KAFKA_TOPIC='copy' and apply") },
    { precedesProducers: true, nextStep: expect.stringContaining("TERMINATE INSERTQUERY_3") },
  ]);
  const { groups } = await copy(client, { finish });
  expect(groups).toMatchObject(queries.map(({ nextStep }) => ({ state: "manual", nextStep })));
});

test("the markers of transactions do not count as records that are left", () => {
  const start = { recordCount: 20, source: [1000, 0] };
  expect(estimateLeft(start, { recordCount: 200, source: [1300, 60] }, [1290, 300])).toBe(120);
  expect(estimateLeft(start, start, [1005, 2])).toBe(7);
});
