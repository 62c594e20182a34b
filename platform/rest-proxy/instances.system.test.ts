// Tests the life of consumer instances: what they commit by themselves, changes of what they read, and their expiry. Also tests the rate limit for producing.
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import type { RunningService, User } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { answersIn, RestClient } from "@blumfeld/testing/support/service/rest-client.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ConsumerInstance } from "./consume/consumer-instance.ts";
import { DataReader } from "./consume/data-reader.ts";
import { readRecords } from "./consume/read.ts";
import { startRestProxy } from "./index.ts";
import type { SchemaStore } from "./schemas/schema-store.ts";

let broker: Subject;
let proxy: RunningService;
let rest: RestClient;
let admin: Admin;
const waiting = { timeout: 30_000 };

beforeAll(async () => {
  broker = await startSubject({
    "group.initial.rebalance.delay.ms": 0,
    "auto.create.topics.enable": "false",
    "group.consumer.min.heartbeat.interval.ms": 100,
    "group.consumer.heartbeat.interval.ms": 100,
  });
  proxy = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0 });
  rest = new RestClient(proxy.url);
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(["one", "other", "limited"].map((name) => ({ name, partitions: 1 })));
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  for (const topic of ["one", "other"]) await producer.send(["1", "2", "3"].map((value) => ({ topic, value })));
}, startMsMax);
afterAll(async () => {
  await admin?.close();
  await proxy?.close();
  await broker?.close();
});

async function created(group: string, client = rest): Promise<string> {
  const body = { format: "json", "auto.offset.reset": "earliest", "fetch.min.bytes": 0 };
  const answer = await client.ask("POST", `/consumers/${group}`, { body });
  return new URL((answer.body as { base_uri: string }).base_uri).pathname;
}

const headers = { accept: "application/vnd.kafka.json.v2+json" };

/** Reads until one record comes. The instance has then fetched more records than it has returned. */
async function readOne(path: string): Promise<unknown> {
  for (;;) {
    const { body, status } = await rest.ask("GET", `${path}/records?max_bytes=1`, { headers });
    expect(status).toBe(200);
    if ((body as unknown[]).length > 0) return (body as unknown[])[0];
  }
}

test("an instance commits by itself what it has returned, and not what it has fetched", async () => {
  const path = await created("automatic");
  await rest.ask("POST", `${path}/subscription`, { body: { topics: ["one"] } });
  expect(await readOne(path)).toMatchObject({ offset: 0 });
  await rest.ask("DELETE", path);
  expect(await admin.listGroupOffsets("automatic")).toMatchObject([{ topic: "one", offset: 1 }]);
});

test.each([
  ["assignments", (topic: string) => ({ partitions: [{ topic, partition: 0 }] })],
  ["subscription", (topic: string) => ({ topics: [topic] })],
])("after a new POST to …/%s, an instance returns no fetched records of its earlier topic", async (kind, bodyFor) => {
  const path = await created(`changed-${kind}`);
  for (const topic of ["one", "other"]) {
    expect((await rest.ask("POST", `${path}/${kind}`, { body: bodyFor(topic) })).status).toBe(204);
    expect(await readOne(path)).toMatchObject({ topic, offset: 0 });
  }
  await rest.ask("DELETE", path);
});

test("the records that an instance has not returned before its subscription changes stay for its group", async () => {
  const path = await created("back");
  const offsets: unknown[] = [];
  for (const topic of ["one", "other", "one"]) {
    await rest.ask("POST", `${path}/subscription`, { body: { topics: [topic] } });
    offsets.push(await readOne(path));
  }
  expect(offsets).toMatchObject([{ offset: 0 }, { offset: 0 }, { topic: "one", offset: 1 }]);
  await rest.ask("DELETE", path);
});

/**
 * Begins a read that waits for more records than there are, and resolves when a part of its answer has come. The part has records of both partitions of a new
 * topic.
 */
async function beginLongRead(name: string): Promise<IncomingMessage> {
  await admin.createTopics([{ name, partitions: 2 }]);
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send([0, 1].map((partition) => ({ topic: name, partition, value: Buffer.alloc(150_000) })));
  const body = { name, "auto.offset.reset": "earliest", "consumer.request.timeout.ms": 600_000 };
  await rest.ask("POST", `/consumers/${name}`, { body });
  const path = `/consumers/${name}/instances/${name}`;
  await rest.ask("POST", `${path}/subscription`, { body: { topics: [name] } });
  const [response] = await once(get(`${proxy.url}${path}/records`, { agent: false }), "response");
  return response as IncomingMessage;
}

/** Joins the group that has the name of this topic, and resolves when the new member has got a partition. */
async function takeOnePartition(name: string): Promise<Consumer> {
  const consumer = new Consumer({ bootstrapServers: broker.bootstrap, groupId: name, autoCommit: false });
  consumer.subscribe([name]);
  while (consumer.assignment().length === 0) await consumer.poll(50);
  return consumer;
}

test("a rebalance ends a read that waits for more records, and commits them once the answer is complete", async () => {
  const answer = text(await beginLongRead("moved"));
  await using _other = await takeOnePartition("moved");
  expect(JSON.parse(await answer)).toHaveLength(2);
  await rest.ask("DELETE", "/consumers/moved/instances/moved");
  expect(await admin.listGroupOffsets("moved")).toMatchObject([{ offset: 1 }, { offset: 1 }]);
}, 90_000);

test("a rebalance does not commit the records of an answer that is still in progress", async () => {
  await admin.createTopics([{ name: "stuck", partitions: 2 }]);
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send(["1", "2", "3"].map((value) => ({ topic: "stuck", partition: 0, value })));
  const consumer = new Consumer({
    bootstrapServers: broker.bootstrap,
    groupId: "stuck",
    autoCommit: false,
    autoOffsetReset: "earliest",
  });
  const instance = new ConsumerInstance({
    group: "stuck",
    name: "stuck",
    format: "binary",
    user: {} as User,
    isAutoCommitted: true,
    timeoutMs: null,
    bytesMin: null,
    open: () => Promise.resolve({ consumer, close: () => consumer.close() }),
    clock: systemClock,
    timers: systemTimers,
    logger: silentLogger,
  });
  await instance.subscribe(["stuck"], null);
  const endTurn = await instance.turn();
  const feed = await instance.beginRead();
  const options = { timeoutMs: 600_000, bytesMin: -1, timers: systemTimers, signal: new AbortController().signal };
  const read = (bytesMax: number) =>
    readRecords(feed, new DataReader("binary", {} as SchemaStore), { ...options, bytesMax });
  expect(await text(read(1))).toContain('"offset":0');
  // The second read takes the other records and waits for more. Its client never takes the end of the answer.
  const unfinished = read(1_000);
  const firstChunk = unfinished.next();
  await using _other = await takeOnePartition("stuck");
  expect(await admin.listGroupOffsets("stuck", [{ topic: "stuck", partition: 0 }])).toMatchObject([{ offset: 1 }]);
  expect(String((await firstChunk).value)).toContain('"offset":2');
  await unfinished.return(undefined);
  endTurn();
  await instance.close();
});

test("an instance whose pattern matches no topic yet reads nothing", async () => {
  const path = await created("early");
  expect((await rest.ask("POST", `${path}/subscription`, { body: { topic_pattern: "later.*" } })).status).toBe(204);
  expect(await rest.ask("GET", `${path}/records?timeout=50`, { headers })).toMatchObject({ status: 200, body: [] });
});

test("an instance that nobody uses is closed", async () => {
  const properties = { "consumer.instance.timeout.ms": 100 };
  await using other = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0, properties });
  const client = new RestClient(other.url);
  const path = await created("unused", client);
  const metrics = async (): Promise<string> => (await client.ask("GET", "/metrics")).text;
  await expect.poll(metrics, waiting).toMatch(/^blumfeld_rest_consumer_instances 0$/m);
  expect((await client.ask("GET", `${path}/subscription`)).body).toMatchObject({ error_code: 40403 });
});

test.each(["records", "records:batch"])("the rate limit for producing holds for …/%s", async (endpoint) => {
  // The first record uses up the allowance of more than a day.
  const properties = { "api.v3.produce.rate.limit.enabled": "true", "api.v3.produce.rate.limit.max.bytes.per.sec": 1 };
  await using other = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0, properties });
  const path = `/v3/clusters/${(await admin.describeCluster()).clusterId}/topics/limited/${endpoint}`;
  const record = { value: { type: "STRING", data: "x".repeat(100_000) } };
  const body =
    endpoint === "records"
      ? JSON.stringify(record).repeat(2)
      : { entries: ["1", "2"].map((id) => ({ id, ...record })) };
  const answer = await new RestClient(other.url).ask("POST", path, { body });
  if (endpoint === "records") expect(answersIn(answer.text)).toMatchObject([{ error_code: 200 }, { error_code: 429 }]);
  else expect(answer.body).toMatchObject({ successes: [{ id: "1" }], failures: [{ id: "2", error_code: 429 }] });
});
