// What a running application tells: the content of its stores, where they are, and what it has measured.
import { Producer, type Serde, string } from "@blumfeld/client";
import { type KafkaStreams, SessionWindows, type StorePage, StreamsBuilder, TimeWindows } from "@blumfeld/streams";
import { expect, test } from "vitest";
import { freePort } from "../../commands/compat/runner/process.ts";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const timeout = 60_000;
const world = new World();

test("a store is read from the instance that has the key", async () => {
  await world.createTopics({ asked: 4, answers: 1, towns: 1 });
  const builder = new StreamsBuilder();
  builder
    .table("asked", { ...text, store: "asked", type: "memory" })
    .toStream()
    .to("answers", text);
  builder.globalTable("towns", { ...text, store: "towns" });
  const topology = builder.build();
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "towns", key: "a", value: "Ulm" });
  const ports: number[] = [];
  const apps: KafkaStreams[] = [];
  for (const folder of ["asked-1", "asked-2"]) {
    const port = await freePort();
    ports.push(port);
    const applicationServer = { host: "127.0.0.1", port };
    const app = world.newApp(topology, { applicationId: "asked", applicationServer }, folder);
    await app.start();
    apps.push(app);
  }
  await until(() => apps.every((app) => app.stores("asked").length === 2));
  const keys = Array.from({ length: 20 }, (_, index) => `key ${index}`);
  await producer.send(keys.map((key) => ({ topic: "asked", key, value: `value of ${key}`, timestamp: 5 })));
  await world.recordsOf("answers", keys.length);
  for (const app of apps) {
    const query = app.query<string, { value: string; timestamp: number }>("asked");
    const found = await Promise.all(keys.map((key) => query.get(key)));
    expect(found).toEqual(keys.map((key) => ({ value: `value of ${key}`, timestamp: 5 })));
    expect(await query.get("nobody")).toBeNull();
    expect((await query.all()).map(({ key }) => key).sort()).toEqual([...keys].sort());
    expect((await query.reverseRange("key 3", null)).length).toBe(7);
    expect(await query.approximateNumEntries()).toBe(keys.length);
    expect(await app.query<string, { value: string }>("towns").get("a")).toMatchObject({ value: "Ulm" });
  }

  const [first, second] = apps as [KafkaStreams, KafkaStreams];
  for (const app of apps) {
    const instances = app.streamsMetadataForStore("asked");
    expect(instances.map(({ port }) => port).sort()).toEqual([...ports].sort());
    expect(instances.map(({ stateStoreNames }) => stateStoreNames)).toEqual([
      ["asked", "towns"],
      ["asked", "towns"],
    ]);
    expect(app.metadataForAllStreamsClients()).toEqual(instances);
  }
  for (const key of keys) {
    const { activeHost, partition } = await first.queryMetadataForKey("asked", key);
    const owner = apps[ports.indexOf(activeHost!.port)]!;
    const inputs = owner.metadataForLocalThreads().flatMap(({ activeTasks }) => activeTasks);
    expect(inputs.flatMap(({ topicPartitions }) => topicPartitions)).toContainEqual({ topic: "asked", partition });
    expect((await second.query("asked", { partition }).all()).map((entry) => entry.key)).toContain(key);
  }
  expect(() => first.query("nothing")).toThrow("there is no store nothing");

  const metrics = (await Promise.all(apps.map((app) => app.metrics()))).flat();
  const sumOf = (group: string, name: string) =>
    metrics.reduce((sum, each) => sum + (each.group === group && each.name === name ? Number(each.value) : 0), 0);
  expect(sumOf("stream-thread-metrics", "process-total")).toBe(keys.length);
  expect(sumOf("stream-task-metrics", "process-total")).toBe(keys.length);
  expect(metrics).toContainEqual({
    group: "stream-metrics",
    name: "state",
    tags: { "client-id": "asked" },
    value: "RUNNING",
  });
  expect((await first.allLocalStorePartitionLags()).map(({ offsetLag, store }) => [store, offsetLag])).toEqual([
    ["asked", 0],
    ["asked", 0],
  ]);
  expect(sumOf("stream-state-metrics", "put-total")).toBe(keys.length);
  expect(sumOf("stream-state-metrics", "estimate-num-keys")).toBe(keys.length);
  for (const app of apps) await app.close();
});

test("a global table can be read only when it is complete", async () => {
  await world.createTopics({ rivers: 1, unread: 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "rivers", key: "a", value: "Danube" });
  const builder = new StreamsBuilder();
  builder.globalTable("rivers", { ...text, store: "rivers" });
  builder.stream("unread", text).foreach(() => {});
  await using app = world.newApp(builder.build(), { applicationId: "rivers" });
  const storeCounts: number[] = [];
  const count = () => storeCounts.push(app.stores("rivers").length);
  app.setGlobalStateRestoreListener({ onRestoreStart: count, onBatchRestored: count });
  await app.start();
  expect([...storeCounts, app.stores("rivers").length]).toEqual([0, 0, 1]);
});

test("windows and sessions are read from the instance that has the key", async () => {
  await world.createTopics({ clicks: 2 });
  const builder = new StreamsBuilder();
  const clicks = builder.stream("clicks", text).groupByKey();
  clicks.windowedBy(TimeWindows.ofSizeAndGrace(10, 100)).count({ store: "windows" });
  clicks.windowedBy(SessionWindows.ofInactivityGapAndGrace(5, 100)).count({ store: "sessions" });
  const topology = builder.build();
  const started = async (folder: string) => {
    const applicationServer = { host: "127.0.0.1", port: await freePort() };
    const app = world.newApp(topology, { applicationId: "clicks", applicationServer }, folder);
    await app.start();
    return app;
  };
  await using first = await started("clicks-1");
  await using second = await started("clicks-2");
  await until(() => [first, second].every((app) => app.stores("windows").length === 1));
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send([1, 2, 25].map((timestamp) => ({ topic: "clicks", key: "ada", value: "", timestamp })));
  await expect.poll(() => first.query("sessions").fetch("ada"), { timeout: 30_000 }).toHaveLength(2);
  for (const app of [first, second]) {
    const windows = app.query("windows");
    expect(await windows.fetch("ada", 0)).toEqual({ value: 2, timestamp: 2 });
    expect(await windows.fetch("ada", 5, 30)).toEqual([{ key: 20, value: { value: 1, timestamp: 25 } }]);
    expect((await windows.fetchAll(0, 5)).map(({ key }) => key)).toEqual([
      { key: "ada", window: { start: 0, end: 10 } },
    ]);
    expect(await app.query("sessions").findSessions("ada", 0, 10)).toEqual([
      { key: { key: "ada", window: { start: 1, end: 2 } }, value: 2 },
    ]);
    expect(await windows.fetchAll(0, Number.POSITIVE_INFINITY)).toHaveLength(2);
    for (const query of [windows, app.query("sessions")]) {
      const one = await query.page({ limit: 1 });
      const two = await query.page({ limit: 5, after: one.next });
      const all = query === windows ? await query.fetchAll(0, 100) : await query.fetch("ada");
      expect([one.entries, two.entries, two.next]).toEqual([[all[0]], [all[1]], null]);
    }
  }
});

test("keys and values arrive as their serdes read them, page by page, and only with the login", async () => {
  await world.createTopics({ days: 2 });
  class Day {
    readonly date: Date;
    constructor(time: number) {
      this.date = new Date(time);
    }
  }
  const day: Serde<Day> = {
    name: "day",
    serialize: ({ date }) => String(date.getTime()),
    deserialize: (bytes) => new Day(Number(bytes)),
  };
  const builder = new StreamsBuilder();
  builder.table("days", { key: day, value: day, store: "days" });
  const queryLogin = { username: "app", password: "for the test" };
  const started = async (folder: string) => {
    const applicationServer = { host: "127.0.0.1", port: await freePort() };
    const app = world.newApp(builder.build(), { applicationId: "days", applicationServer, queryLogin }, folder);
    await app.start();
    return app;
  };
  await using first = await started("days-1");
  await using second = await started("days-2");
  await until(() => [first, second].every((app) => app.stores("days").length === 1));
  const times = [10, 11, 12, 13, 14, 15, 16];
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(times.map((time) => ({ topic: "days", key: `${time}`, value: `${-time}`, timestamp: 1 })));
  const queries = [first, second].map((app) => app.query<Day, unknown>("days"));
  await expect.poll(() => queries[0]!.all(), { timeout }).toHaveLength(times.length);
  for (const query of queries)
    for (const time of times)
      expect(await query.get(new Day(time))).toStrictEqual({ value: new Day(-time), timestamp: 1 });
  const pages: number[][] = [];
  let after: string | null = null;
  do {
    const { entries, next }: StorePage<Day, unknown> = await queries[pages.length % 2]!.page({
      after,
      limit: 2,
      from: new Day(12),
    });
    pages.push(entries.map(({ key }) => key.date.getTime()));
    after = next;
  } while (after !== null);
  expect([pages.map(({ length }) => length), pages.flat().sort()]).toEqual([[2, 2, 1], times.slice(2)]);
  await expect(queries[0]!.page({ after: "2" })).rejects.toThrow("the value `next` of the page before");
  const { host, port } = first.metadataForAllStreamsClients()[0]!;
  expect((await fetch(`http://${host}:${port}/stores/days`, { method: "POST" })).status).toBe(401);
});
