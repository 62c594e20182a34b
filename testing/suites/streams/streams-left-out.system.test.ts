// Records that a running application leaves out where no ordinary task sees them: in global tables, and on the way to a topic.

import { json, Producer, type Serde, string, withFailureClass } from "@blumfeld/client";
import { StreamsBuilder } from "@blumfeld/streams";
import { expect, test } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const world = new World({ "log.retention.ms": 604_800_000 });

test("a global table counts the records that it leaves out, and writes them to no topic", async () => {
  await world.createTopics({ towns: 1, unread: 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  const rows = [
    { key: null, value: '"Ulm"' },
    { key: "a", value: "no JSON" },
    { key: "b", value: '"Bonn"' },
  ];
  await producer.send(rows.map((row) => ({ topic: "towns", ...row })));
  const builder = new StreamsBuilder();
  builder.globalTable("towns", { key: string(), value: json<string>(), store: "towns" });
  builder.stream("unread", text).foreach(() => {});
  await using app = world.newApp(builder.build(), {
    applicationId: "towns",
    deserializationErrorHandler: () => "continue",
    deadLetterTopic: "dead",
    droppedRecordsTopic: "dropped",
  });
  await app.start();
  expect(await app.query("towns").all()).toMatchObject([{ key: "b", value: { value: "Bonn" } }]);
  expect(
    app
      .droppedRecords()
      .map(({ count, reason }) => `${count} ${reason}`)
      .sort(),
  ).toEqual(["1 nullKey", "1 unreadable"]);
});

test("a global table whose serde fetches schemas is complete when the application has started", async () => {
  await world.createTopics({ rivers: 1, idle: 1 });
  const fetched = new Set<string>();
  const fetch = (schema: string) =>
    fetched.has(schema) ? null : letTimePass(20, "the registry is slow").then(() => void fetched.add(schema));
  const fetching: Serde<string> = {
    name: "fetching",
    prepareWrite: (_value, { topic }) => fetch(`write ${topic}`),
    serialize: (value) => Buffer.from(value),
    prepareRead: (_bytes, { topic }) => fetch(`read ${topic}`),
    deserialize: (bytes) => String(bytes),
  };
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(["Danube", "Elbe", "Rhine"].map((name) => ({ topic: "rivers", key: name, value: name })));
  const builder = new StreamsBuilder();
  builder.globalTable("rivers", { key: string(), value: fetching, store: "rivers" });
  builder.stream("idle", text).foreach(() => {});
  await using app = world.newApp(builder.build(), { applicationId: "rivers" });
  await app.start();
  expect((await app.query("rivers").all()).map(({ key }) => key)).toEqual(["Danube", "Elbe", "Rhine"]);
});

test("results that are refused or have no partition are written to the topic for dropped records", async () => {
  await world.createTopics({ sizes: 1, unwritten: 1 });
  await world.admin.createTopic({ name: "tight", partitions: 1, configs: { "max.message.bytes": "200" } });
  const builder = new StreamsBuilder();
  builder.stream("sizes", text).to("tight", { ...text, partitioner: (_topic, key) => (key === "nowhere" ? [] : 0) });
  const options = { productionErrorHandler: () => "continue" as const, droppedRecordsTopic: "unwritten" };
  await using app = world.newApp(builder.build(), { applicationId: "sizes", ...options });
  await app.start();
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  const large = "x".repeat(500);
  await producer.send({ topic: "sizes", key: "nowhere", value: "x" });
  await producer.send({ topic: "sizes", key: "large", value: large });
  expect(await world.recordsOf("unwritten", 2)).toEqual(["nowhere=x", `large=${large}`]);
});

test("the topics for left-out records get the retention of the input, not that of a repartition topic", async () => {
  const value = "2592000000";
  await world.admin.createTopic({ name: "month", partitions: 1, configs: { "retention.ms": value } });
  await world.createTopics({ "month-dead": 1 });
  const builder = new StreamsBuilder();
  builder
    .stream("month", text)
    .repartition(text)
    .foreach(() => {});
  const topics = { deadLetterTopic: "month-dead", droppedRecordsTopic: "month-dropped" };
  await using app = world.newApp(builder.build(), { applicationId: "month", ...topics });
  await app.start();
  const resources = Object.values(topics).map((name) => ({ type: "topic", name }) as const);
  const described = await world.admin.describeConfigs(resources, { keys: ["retention.ms"] });
  expect(described.flatMap(({ entries }) => entries)).toMatchObject([{ value }, { value }]);
});

test("no record is left out because the registry is unavailable for reading or writing", async () => {
  await world.createTopics({ waiting: 1, waited: 1 });
  const outage = withFailureClass(new Error("the registry is away"), "unavailable");
  const failingTwice = () => {
    let calls = 0;
    return () => (calls++ < 2 ? Promise.reject(outage) : null);
  };
  const builder = new StreamsBuilder();
  builder
    .stream("waiting", { key: string(), value: { ...string(), prepareRead: failingTwice() } })
    .to("waited", { key: string(), value: { ...string(), prepareWrite: failingTwice() } });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(["1", "2"].map((value) => ({ topic: "waiting", key: "a", value })));
  const skip = () => "continue" as const;
  const handlers = { deserializationErrorHandler: skip, processingErrorHandler: skip };
  await using app = world.newApp(builder.build(), { applicationId: "waiting", ...handlers });
  await app.start();
  expect(await world.recordsOf("waited", 2)).toEqual(["a=1", "a=2"]);
});

test("a record above the default size limits becomes a dead letter", async () => {
  await world.admin.createTopic({ name: "large", partitions: 1, configs: { "max.message.bytes": "3000000" } });
  await world.createTopics({ "large-dead": 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers, requestBytesMax: 3e6 });
  await producer.send({ topic: "large", key: "a", value: "x".repeat(2e6) });
  const builder = new StreamsBuilder();
  builder.stream("large", { key: string(), value: json() }).foreach(() => {});
  const options = { deserializationErrorHandler: () => "continue" as const, deadLetterTopic: "large-dead" };
  await using app = world.newApp(builder.build(), { applicationId: "large", ...options });
  await app.start();
  expect((await world.recordsOf("large-dead", 1))[0]!.length).toBe(2e6 + 2);
});
