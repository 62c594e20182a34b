// How the tasks of an application get their state and their inputs: restores beside running tasks, standby tasks, new partitions, old state.

import { Producer, type Serde, string } from "@blumfeld/client";
import {
  type FixedKeyProcessorContext,
  type KeyValueStore,
  type Processor,
  type ReadOnlyKeyValueStore,
  Stores,
  StreamsBuilder,
  TimeWindows,
  type Topology,
} from "@blumfeld/streams";
import { expect, test } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const timeout = 60_000;
const world = new World();
/** Brokers delete records on request only if a topic's policy includes "delete". */
const deletable = { "cleanup.policy": "compact,delete" };

/** Creates a topology that counts the records of each key. A count is a text with one `|` for each record. */
function counting(input: string, output: string): Topology {
  const builder = new StreamsBuilder();
  builder
    .stream(input, text)
    .groupByKey(text)
    .aggregate(
      () => "",
      (_key, _value, count) => `${count}|`,
      { store: "counts", ...text, type: "memory", logging: deletable },
    )
    .toStream()
    .to(output, text);
  return builder.build();
}

/** For the tests that name a changelog's offsets, which transactions would shift. */
const withoutMarkers = { processingGuarantee: "at_least_once" } as const;

test("a task that waits for its state does not stop the others", { timeout }, async () => {
  await world.createTopics({ waiting: 2, waited: 1 });
  const topology = counting("waiting", "waited");
  const options = { applicationId: "waiting", processingGuarantee: "exactly_once_v2", cacheBytesMax: 0 } as const;
  const { bootstrapServers } = world;
  await using producer = new Producer({ bootstrapServers });
  const first = world.newApp(topology, options);
  await first.start();
  await until(() => first.state === "running");
  await first.close();

  // This record in the changelog of the second task belongs to a transaction that stays open. Until the transaction ends, it is not known whether the record is
  // a part of the task's state.
  await using other = new Producer({ bootstrapServers, transactionalId: "open" });
  await other.initTransactions();
  const transaction = other.beginTransaction();
  await transaction.send({ topic: "waiting-counts-changelog", partition: 1, key: "b", value: "|||" });
  await using app = world.newApp(topology, options);
  await app.start();
  await producer.send({ topic: "waiting", partition: 0, key: "a", value: "" });
  await producer.send({ topic: "waiting", partition: 1, key: "b", value: "" });
  expect(await world.recordsOf("waited", 1)).toEqual(["a=|"]);
  expect(app.state).toBe("rebalancing");
  await transaction.commit();
  expect(await world.recordsOf("waited", 2)).toEqual(["a=|", "b=||||"]);
  expect(app.state).toBe("running");
});

test("a standby task has the state when its instance takes over", async () => {
  await world.createTopics({ copied: 1, copies: 1 });
  const replicas = { name: "streams.num.standby.replicas", operation: "set", value: "1" } as const;
  await world.admin.alterConfigs([{ type: "group", name: "copied", changes: [replicas] }]);
  const topology = counting("copied", "copies");
  const newApp = (folder: string) => world.newApp(topology, { applicationId: "copied", ...withoutMarkers }, folder);
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  const instances = [newApp("copied-1"), newApp("copied-2")];
  const events: unknown[][][] = [[], []];
  for (const [index, instance] of instances.entries()) {
    const note = (name: string) => ({
      [name]: (...args: unknown[]) => void events[index]!.push([name, ...args.slice(1)]),
    });
    instance.setGlobalStateRestoreListener({ ...note("onRestoreStart"), ...note("onRestoreEnd") });
    instance.setStandbyUpdateListener({
      ...note("onUpdateStart"),
      ...note("onBatchLoaded"),
      ...note("onUpdateSuspended"),
    });
    await instance.start();
  }
  const countsOf = (index: number, includesStandby: boolean) =>
    instances[index]!.stores("counts", { includesStandby }).flatMap((store) => [
      ...(store as KeyValueStore<string, { value: string }>).all(),
    ]);
  await until(() => instances.some(({ state }) => state === "running"));
  await producer.send({ topic: "copied", key: "a", value: "" });
  await until(() => [0, 1].every((index) => countsOf(index, true).length === 1));
  const active = [0, 1].findIndex((index) => countsOf(index, false).length === 1);
  // Close the instance that runs the task and delete its records in the changelog. Then the standby copy is the only state that is left.
  const changelog = { topic: "copied-counts-changelog", partition: 0 };
  await instances[active]!.close();
  expect(await world.admin.deleteRecords([{ ...changelog, beforeOffset: 1 }])).toMatchObject([{ error: null }]);
  await producer.send({ topic: "copied", key: "a", value: "" });
  expect(await world.recordsOf("copies", 2)).toEqual(["a=|", "a=||"]);
  expect(events[1 - active]).toEqual([
    ["onUpdateStart", "counts", 0],
    ["onBatchLoaded", "counts", "0_0", 0, 1, 1],
    ["onUpdateSuspended", "counts", 1, 1, "promoted"],
    ["onRestoreStart", "counts", 1, 1],
    ["onRestoreEnd", "counts", 0],
  ]);
  await instances[1 - active]!.close();
});

test("a standby task keeps nothing of a changelog that was created again", { timeout }, async () => {
  await world.createTopics({ renewed: 1, renewals: 1 });
  const replicas = { name: "streams.num.standby.replicas", operation: "set", value: "1" } as const;
  await world.admin.alterConfigs([{ type: "group", name: "renewed", changes: [replicas] }]);
  const topology = counting("renewed", "renewals");
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await using first = world.newApp(topology, { applicationId: "renewed" }, "renewed-1");
  await using second = world.newApp(topology, { applicationId: "renewed" }, "renewed-2");
  await first.start();
  await until(() => first.state === "running");
  await second.start();
  const copiedKeys = () =>
    second
      .stores("counts", { includesStandby: true })
      .flatMap((store) => [...(store as KeyValueStore<string, unknown>).all()].map(({ key }) => key));
  await producer.send({ topic: "renewed", key: "old", value: "" });
  await expect.poll(copiedKeys, { timeout: timeout / 3 }).toEqual(["old"]);
  await world.admin.deleteTopic("renewed-counts-changelog");
  await producer.send({ topic: "renewed", key: "new", value: "" });
  await expect.poll(copiedKeys, { timeout: timeout / 3 }).toEqual(["new"]);
});

test("partitions that are added to a topic are read by the running tasks", async () => {
  await world.createTopics({ wide: 2, narrow: 1, merged: 1 });
  const builder = new StreamsBuilder();
  builder.stream(["wide", "narrow"], text).to("merged", text);
  await using app = world.newApp(builder.build(), { applicationId: "merged", metadataAgeMsMax: 200 });
  await app.start();
  await until(() => app.state === "running");
  await world.admin.createPartitions([{ name: "narrow", count: 2 }]);
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "narrow", partition: 1, key: "a", value: "late" });
  expect(await world.recordsOf("merged", 1)).toEqual(["a=late"]);
});

test("state that is older than the deletions in its changelog is built again", { timeout }, async () => {
  await world.createTopics({ seen: 1, "seen-again": 1 });
  const builder = new StreamsBuilder();
  builder
    .table("seen", { ...text, store: "seen", logging: { ...deletable, "delete.retention.ms": "1000" } })
    .toStream()
    .to("seen-again", text);
  const topology = builder.build();
  const newApp = () => world.newApp(topology, { applicationId: "old-state", ...withoutMarkers });
  const keys = (app: ReturnType<typeof newApp>) =>
    app.stores("seen").flatMap((store) => [...(store as KeyValueStore<string, string>).all()].map(({ key }) => key));
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "seen", key: "gone", value: "1" });
  const first = newApp();
  await first.start();
  await until(() => keys(first).length === 1);
  await first.close();
  // Delete the first record of the changelog. The topic is then as after a compaction that has removed both the key's value and its tombstone.
  const deletion = { topic: "old-state-seen-changelog", partition: 0, beforeOffset: 1 };
  expect(await world.admin.deleteRecords([deletion])).toMatchObject([{ error: null }]);
  await letTimePass(1100, "the state becomes older than delete.retention.ms");
  const second = newApp();
  await second.start();
  await until(() => second.state === "running");
  expect(keys(second)).toEqual([]);
  await expect(second.cleanUp()).rejects.toThrow("the application runs");
  await producer.send({ topic: "seen", key: "new", value: "1" });
  await until(() => keys(second).length === 1);
  await second.close();
  // Delete the record of the key "new" from the changelog, and then the state on disk. After that, the third instance has nothing from which it could restore
  // this key.
  expect(await world.admin.deleteRecords([{ ...deletion, beforeOffset: 2 }])).toMatchObject([{ error: null }]);
  await second.cleanUp();
  await using third = newApp();
  await third.start();
  await until(() => third.state === "running");
  expect(keys(third)).toEqual([]);
});

test("a store without a changelog keeps what only a timer has written, and the time of a partition goes on", {
  timeout,
}, async () => {
  await world.createTopics({ ticks: 1, tocks: 1 });
  const times: number[] = [];
  const starts = { name: "starts", ...text, logging: false } as const;
  const topology = () => {
    const builder = new StreamsBuilder();
    builder.addStateStore(Stores.keyValueStoreBuilder(starts));
    const timestampExtractor = ({ timestamp }: { timestamp: number }, partitionTime: number) => {
      times.push(partitionTime);
      return timestamp;
    };
    const processor = (): Processor<string | null, string, string, string> => ({
      init(context) {
        const store = context.getStateStore<KeyValueStore<string, string>>("starts");
        context.schedule(10, "wallClock", () => {
          if (store.get("first") === null) store.put("first", String(Date.now()));
        });
      },
      process() {},
    });
    builder.stream("ticks", { ...text, timestampExtractor }).process(processor, { stores: ["starts"] });
    return builder.build();
  };
  const firstOf = (app: ReturnType<World["newApp"]>) =>
    app.stores("starts").map((store) => (store as KeyValueStore<string, string>).get("first"))[0] ?? null;
  const first = world.newApp(topology(), { applicationId: "ticks" });
  await first.start();
  await until(() => firstOf(first) !== null);
  const noted = firstOf(first);
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "ticks", key: "a", value: "", timestamp: 7000 });
  await until(() => times.length === 1);
  await first.close();
  await using second = world.newApp(topology(), { applicationId: "ticks" });
  await second.start();
  await until(() => firstOf(second) !== null);
  expect(firstOf(second)).toBe(noted);
  await producer.send({ topic: "ticks", key: "a", value: "", timestamp: 5000 });
  await until(() => times.length === 2);
  expect(times).toEqual([-1, 7000]);
});

test("an error that comes again with each attempt ends an application with exactly_once_v2", { timeout }, async () => {
  await world.createTopics({ large: 1 });
  await world.admin.createTopic({ name: "small", partitions: 1, configs: { "max.message.bytes": "200" } });
  const builder = new StreamsBuilder();
  builder
    .stream("large", text)
    .mapValues((value) => value.repeat(1000))
    .to("small", text);
  const options = { applicationId: "large", processingGuarantee: "exactly_once_v2" } as const;
  await using app = world.newApp(builder.build(), options);
  await app.start();
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "large", key: "a", value: "x" });
  await until(() => app.state === "error");
  expect(app.failure).toMatchObject({ code: "MESSAGE_TOO_LARGE" });
});

test("a join of topics with unequal partitions is refused with their names and counts", async () => {
  await world.createTopics({ "left-3": 3, "right-5": 5, joined: 1 });
  const builder = new StreamsBuilder();
  builder
    .stream("left-3", text)
    .join(builder.table("right-5", text), (left, right) => left + right, text)
    .to("joined", text);
  await using app = world.newApp(builder.build(), { applicationId: "unequal" });
  await app.start();
  await until(() => app.state === "error");
  expect(String(app.failure)).toContain("left-3 has 3 and right-5 has 5: put a repartition");
});

test("records that a broker refuses go to the dead letters if the handler says so", async () => {
  await world.createTopics({ growing: 1, dead: 1 });
  await world.admin.createTopic({ name: "tight", partitions: 1, configs: { "max.message.bytes": "200" } });
  const builder = new StreamsBuilder();
  builder
    .stream("growing", text)
    .mapValuesAsync(async (value) => value.repeat(value === "x" ? 1000 : 1))
    .to("tight", text);
  const options = { productionErrorHandler: () => "continue" as const, deadLetterTopic: "dead" };
  await using app = world.newApp(builder.build(), { applicationId: "tight", ...options });
  await app.start();
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "growing", key: "a", value: "x" });
  expect(await world.recordsOf("dead", 1)).toEqual([`a=${"x".repeat(1000)}`]);
  await producer.send({ topic: "growing", key: "b", value: "y" });
  expect(await world.recordsOf("tight", 1)).toEqual(["b=y"]);
  expect(app.droppedRecords()).toMatchObject([{ processor: "tight", reason: "refused", count: 1 }]);
});

test("with the classic protocol, instances divide the tasks themselves and hand them over", async () => {
  await world.createTopics({ "old-lines": 4, "old-counts": 1 });
  const topology = counting("old-lines", "old-counts");
  const newApp = (folder: string) =>
    world.newApp(
      topology,
      { applicationId: "old", groupProtocol: "classic", processingGuarantee: "exactly_once_v2" },
      folder,
    );
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  const send = () =>
    producer.send(
      [0, 1, 2, 3].map((partition) => ({ topic: "old-lines", partition, key: `k${partition}`, value: "" })),
    );
  const first = newApp("old-1");
  await first.start();
  await send();
  await world.recordsOf("old-counts", 4);
  const second = newApp("old-2");
  await second.start();
  await until(() => first.stores("counts").length === 2 && second.stores("counts").length === 2);
  await send();
  await world.recordsOf("old-counts", 8);
  await first.close();
  await until(() => second.stores("counts").length === 4);
  await send();
  const records = await world.recordsOf("old-counts", 12);
  expect(records.sort()).toEqual([0, 1, 2, 3].flatMap((key) => ["|", "||", "|||"].map((count) => `k${key}=${count}`)));
  await second.close();
});

test("with the classic protocol, partitions that are added to a topic get tasks", async () => {
  await world.createTopics({ few: 1, many: 1 });
  const builder = new StreamsBuilder();
  builder.stream("few", text).to("many", text);
  const options = { applicationId: "few", groupProtocol: "classic", metadataAgeMsMax: 200 } as const;
  await using app = world.newApp(builder.build(), options);
  await app.start();
  await until(() => app.state === "running");
  await world.admin.createPartitions([{ name: "few", count: 2 }]);
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: "few", partition: 1, key: "a", value: "late" });
  expect(await world.recordsOf("many", 1)).toEqual(["a=late"]);
});

test("a table that has no changelog is restored from its own topic, as it was processed", { timeout }, async () => {
  await world.createTopics({ rates: 1, amounts: 1, euros: 1 });
  const builder = new StreamsBuilder({ topologyOptimization: "all" });
  // This serde cannot read the value "?". The test needs an unreadable record.
  const rate = { ...string(), deserialize: (bytes: Buffer) => (bytes.toString() === "?" ? refuse() : String(bytes)) };
  const refuse = (): never => {
    throw new Error("no rate");
  };
  const rates = builder.table("rates", { key: string(), value: rate, store: "rates" });
  builder
    .stream("amounts", text)
    .join(rates, (amount, factor) => `${amount}*${factor}`)
    .to("euros", text);
  const topology = builder.build();
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  const options = { applicationId: "euros", deserializationErrorHandler: () => "continue" as const };
  const first = world.newApp(topology, options);
  await first.start();
  await producer.send(["1.1", "1.2", "?"].map((value) => ({ topic: "rates", key: "usd", value })));
  const rateNow = () =>
    first.stores("rates").map((store) => (store as ReadOnlyKeyValueStore<string, { value: string }>).get("usd")?.value);
  await expect.poll(rateNow, { timeout }).toEqual(["1.2"]);
  await first.close();
  await producer.send({ topic: "rates", key: "usd", value: "1.3" });
  const second = world.newApp(topology, options, "euros-2");
  await second.start();
  await expect.poll(() => second.stores("rates").length, { timeout }).toBe(1);
  await until(() => second.state === "running");
  await producer.send({ topic: "amounts", key: "usd", value: "5" });
  expect(await world.recordsOf("euros", 1)).toEqual(["usd=5*1.3"]);
  await second.close();
  expect((await world.admin.listTopics()).map(({ name }) => name).filter((name) => /^euros-/.test(name))).toEqual([
    "euros-blumfeld-offsets-changelog",
  ]);
});

test("serdes may fetch schemas, and the records of a partition stay in their order", async () => {
  await world.createTopics({ drafts: 2, texts: 1 });
  const fetched = new Set<string>();
  /**
   * Stands for a request to a schema registry: a schema that was not fetched before takes a moment to come. In this test, each topic has one schema for
   * writing. For reading it has several: one for all texts that begin with "a", one for those with "b", and so on.
   */
  const fetch = (schema: string) => {
    if (fetched.has(schema)) return null;
    return letTimePass(20, "the registry is slow").then(() => void fetched.add(schema));
  };
  const fetching: Serde<string> = {
    name: "fetching",
    prepareWrite: (_value, { topic }) => fetch(`write ${topic}`),
    serialize: (value, { topic }) => Buffer.from(fetched.has(`write ${topic}`) ? value : "too early"),
    prepareRead: (bytes, { topic }) => fetch(`${String(bytes)[0]} ${topic}`),
    deserialize: (bytes, { topic }) => (fetched.has(`${String(bytes)[0]} ${topic}`) ? String(bytes) : "too early"),
  };
  const builder = new StreamsBuilder();
  builder
    .stream("drafts", { key: string(), value: fetching })
    .groupByKey({ key: string(), value: fetching })
    .reduce((all, next) => `${all} ${next}`, { store: "joined" })
    .toStream()
    .to("texts", { key: string(), value: fetching });
  const app = world.newApp(builder.build(), { applicationId: "texts", cacheBytesMax: 0 });
  await app.start();
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(["a1", "b1", "a2", "c1", "b2"].map((value) => ({ topic: "drafts", key: "k", value })));
  expect((await world.recordsOf("texts", 5)).at(-1)).toBe("k=a1 b1 a2 c1 b2");
  await app.close();
  // The schema of the stored value is unknown again, as after a restart of the process.
  fetched.clear();
  const next = world.newApp(builder.build(), { applicationId: "texts", cacheBytesMax: 0 });
  await next.start();
  await producer.send({ topic: "drafts", key: "k", value: "d1" });
  expect((await world.recordsOf("texts", 6)).at(-1)).toBe("k=a1 b1 a2 c1 b2 d1");
  await next.close();
});

test("the program chooses the partitions of a repartition topic", async () => {
  await world.createTopics({ numbers: 1, placed: 1 });
  const builder = new StreamsBuilder();
  builder
    .stream("numbers", text)
    .repartition({ name: "spread", partitions: 3, partitioner: (_topic, _key, value, count) => Number(value) % count })
    .processValues<string>(() => {
      let context: FixedKeyProcessorContext<string, string>;
      return {
        init: (given) => {
          context = given;
        },
        process: (record) => context.forward(record.withValue(`${record.value} in ${context.taskId}`)),
      };
    })
    .to("placed", text);
  await using app = world.newApp(builder.build(), { applicationId: "placing" });
  await app.start();
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(["3", "4", "5"].map((value) => ({ topic: "numbers", key: "same", value })));
  expect((await world.recordsOf("placed", 3)).sort()).toEqual(["same=3 in 1_0", "same=4 in 1_1", "same=5 in 1_2"]);
});

test("a changed program goes on from its offsets, and a store of another kind is not read as its own", {
  timeout,
}, async () => {
  await world.createTopics({ visits: 1, visitors: 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  const topologyWith = (isWindowed: boolean, store: string) => {
    const builder = new StreamsBuilder();
    const visits = builder.stream("visits", text).groupByKey(text);
    const counts = isWindowed
      ? visits
          .windowedBy(TimeWindows.ofSizeWithNoGrace(60_000))
          .count({ store })
          .toStream()
          .selectKey(({ key }) => key)
      : visits.count({ store }).toStream();
    counts.mapValues(String).to("visitors", text);
    return builder.build();
  };
  const visit = () => producer.send({ topic: "visits", key: "ada", value: "", timestamp: 5 });
  const run = async (topology: Topology, folder: string, results: readonly string[]) => {
    const app = world.newApp(topology, { applicationId: "changing" }, folder);
    await app.start();
    await visit();
    expect(await world.recordsOf("visitors", results.length)).toEqual(results);
    await app.close();
  };
  await run(topologyWith(false, "counts"), "changing", ["ada=1"]);
  await run(topologyWith(true, "windows"), "changing", ["ada=1", "ada=1"]);
  // The changelog of the store "counts" comes from a key-value store, but this topology has a window store of that name.
  const failing = world.newApp(topologyWith(true, "counts"), { applicationId: "changing" }, "changing");
  await failing.start();
  await until(() => failing.state === "error");
  expect(String(failing.failure)).toMatch(
    /the store counts cannot be restored from changing-counts-changelog, whose records are from another kind of store/,
  );
  await failing.close();
  await run(topologyWith(false, "counts"), "changing", ["ada=1", "ada=1", "ada=2"]);
});
