// Runs streams applications on a broker: work is shared and handed over, state survives, and with "exactly_once_v2" no result is lost or repeated.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, int64Number, Producer, string } from "@blumfeld/client";
import {
  EmitStrategy,
  KafkaStreams,
  type KafkaStreamsOptions,
  type ReadOnlyKeyValueStore,
  StreamsBuilder,
  TimeWindows,
  timeWindowed,
} from "@blumfeld/streams";
import { afterAll, beforeAll, expect, test } from "vitest";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";

const text = { key: string(), value: string() };
const directory = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
let broker: Subject;
let admin: Admin;
let bootstrapServers: string;
let instanceCount = 0;

beforeAll(async () => {
  broker = await startSubject({
    ...keepsOldRecords,
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.min.heartbeat.interval.ms": 50,
    "group.streams.heartbeat.interval.ms": 100,
  });
  bootstrapServers = broker.bootstrap;
  admin = new Admin({ bootstrapServers });
}, startMsMax);
afterAll(async () => {
  await admin.close();
  await broker.close();
  rmSync(directory, { recursive: true });
});

/** Creates a topology that counts words. It changes the records' keys, so it has a repartition topic, and a store with a changelog. */
function wordCount(input: string, output: string) {
  const builder = new StreamsBuilder();
  builder
    .stream(input, text)
    .flatMapValues((line) => line.split(" "))
    .groupBy((_key, word) => word, text)
    .count({ store: "counts", key: string() })
    .toStream()
    .to(output, { key: string(), value: int64Number() as never });
  return builder.build();
}

function newApp(name: string, topology: ReturnType<typeof wordCount>, options: Partial<KafkaStreamsOptions> = {}) {
  const stateDirectory = join(directory, `instance-${++instanceCount}`);
  return new KafkaStreams(topology, {
    applicationId: name,
    bootstrapServers,
    stateDirectory,
    commitIntervalMs: 50,
    ...options,
  });
}

/** Reads the topic until `isDone` returns true. Returns the newest value of each key, and all records in order. */
async function latest(topic: string, isDone: (counts: ReadonlyMap<string, number>) => boolean) {
  const consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  const counts = new Map<string, number>();
  const all: string[] = [];
  await consumer.assignTopics([topic], "beginning");
  while (!isDone(counts)) {
    for (const { key, value } of await consumer.poll(100)) {
      counts.set(String(key), Number(value!.readBigInt64BE()));
      all.push(`${key}=${value!.readBigInt64BE()}`);
    }
  }
  await consumer.close();
  return { counts, all };
}

async function produce(topic: string, lines: readonly string[]) {
  await using producer = new Producer({ bootstrapServers });
  await producer.send(lines.map((value, index) => ({ topic, key: String(index), value })));
}

test("words are counted, and another instance takes over with the state", async () => {
  await admin.createTopic({ name: "lines", partitions: 3 });
  await admin.createTopic({ name: "word-counts", partitions: 1 });
  const topology = wordCount("lines", "word-counts");
  const first = newApp("words", topology);
  await first.start();
  await produce("lines", ["a b a", "b c", "a"]);
  const { counts } = await latest("word-counts", (found) => found.get("a") === 3 && found.get("b") === 2);
  expect(Object.fromEntries(counts)).toEqual({ a: 3, b: 2, c: 1 });
  const stored = first
    .stores("counts")
    .flatMap((store) => [...(store as ReadOnlyKeyValueStore<string, { value: number }>).all()]);
  expect(Object.fromEntries(stored.map(({ key, value }) => [key, value.value]))).toEqual({ a: 3, b: 2, c: 1 });
  const second = newApp("words", topology);
  await second.start();
  await first.close();
  expect(first.state).toBe("closed");
  await produce("lines", ["a c"]);
  const after = await latest("word-counts", (found) => found.get("a") === 4 && found.get("c") === 2);
  expect(after.counts.get("b")).toBe(2);
  await second.close();
});

test("with exactly_once_v2 each result comes once, although instances fail again and again", async () => {
  await admin.createTopic({ name: "votes", partitions: 2 });
  await admin.createTopic({ name: "results", partitions: 1 });
  const voters = 200;
  /** The records are votes, with the number of the voter as the key. At the record of each of these voters, the program fails once. */
  const failing = new Set(["50", "100", "150"]);
  const builder = new StreamsBuilder();
  builder
    .stream("votes", text)
    .peek((voter) => {
      if (failing.delete(voter!)) throw new Error("the program fails here");
    })
    .groupBy((_key, choice) => choice, text)
    .count({ store: "votes", key: string() })
    .toStream()
    .to("results", { key: string(), value: int64Number() as never });
  const topology = builder.build();
  const choices = ["yes", "no", "perhaps"];
  const options = { processingGuarantee: "exactly_once_v2", cacheBytesMax: 0 } as const;
  let app = newApp("election", topology, options);
  await app.start();
  const produced = produce(
    "votes",
    Array.from({ length: voters }, (_, index) => choices[index % choices.length]!),
  );
  const restarts = (async () => {
    for (let count = 1; count <= 3; count++) {
      while (app.state !== "error") await new Promise((resolve) => setTimeout(resolve, 10));
      expect(String(app.failure)).toContain("the program fails here");
      await app.close();
      app = newApp("election", topology, options);
      await app.start();
    }
  })();
  await produced;
  const isDone = (counts: ReadonlyMap<string, number>) =>
    [...counts.values()].reduce((sum, count) => sum + count, 0) === voters;
  const { all } = await latest("results", isDone);
  await restarts;
  await app.close();
  const expected = choices.flatMap((choice, index) => {
    const count = Math.ceil((voters - index) / choices.length);
    return Array.from({ length: count }, (_, number) => `${choice}=${number + 1}`);
  });
  expect([...all].sort()).toEqual(expected.sort());
});

test("a closed window is sent once and stays closed, also after a restart", { timeout: 60_000 }, async () => {
  for (const name of ["visits", "visits-by-window"]) await admin.createTopic({ name, partitions: 1 });
  const builder = new StreamsBuilder();
  builder
    .stream("visits", text)
    .groupByKey()
    .windowedBy(TimeWindows.ofSizeWithNoGrace(10))
    .emitStrategy(EmitStrategy.onWindowClose())
    // The retention is long, so that the first window is still in the store when the application starts again.
    .count({ retentionMs: 100_000 })
    .toStream()
    .map(({ key, window }, count) => ({ key: `${key}@${window.start}`, value: count }))
    .to("visits-by-window", { key: string(), value: int64Number() });
  await using producer = new Producer({ bootstrapServers });
  const visit = (timestamp: number) => producer.send({ topic: "visits", key: "ann", value: "", timestamp });
  const first = newApp("visits", builder.build());
  await first.start();
  for (const time of [1, 2, 11]) await visit(time);
  await latest("visits-by-window", (counts) => counts.size === 1);
  await first.close();
  const second = newApp("visits", builder.build());
  await second.start();
  // The visit at time 3 comes after its window was closed, so it is left out as late.
  for (const time of [3, 12, 21]) await visit(time);
  const { all } = await latest("visits-by-window", (counts) => counts.has("ann@10"));
  expect(all).toEqual(["ann@0=2", "ann@10=2"]);
  expect(second.droppedRecords()).toMatchObject([{ reason: "late", count: 1 }]);
  await second.close();
});

test("processed records of repartition topics are deleted", async () => {
  for (const name of ["sentences", "sentence-words"]) await admin.createTopic({ name, partitions: 1 });
  const app = newApp("sentences", wordCount("sentences", "sentence-words"), { repartitionPurgeIntervalMs: 50 });
  await app.start();
  await produce("sentences", ["a b a"]);
  await latest("sentence-words", (counts) => counts.get("a") === 2);
  await using consumer = new Consumer({ bootstrapServers });
  const partition = { topic: "sentences-counts-repartition", partition: 0 };
  const beginning = async () => (await consumer.beginningOffsets([partition]))[0]!.offset;
  // The fourth offset is the marker of the transaction.
  await expect.poll(beginning, { timeout: 20_000 }).toBe(4);
  await app.close();
});

test("a stream is joined with a table and with a global table", async () => {
  for (const name of ["orders", "customers"]) await admin.createTopic({ name, partitions: 2 });
  for (const name of ["countries", "letters"]) await admin.createTopic({ name, partitions: 1 });
  const builder = new StreamsBuilder();
  const customers = builder.table("customers", text);
  const countries = builder.globalTable("countries", text);
  builder
    .stream("orders", text)
    .join(customers, (order, country) => `${order}:${country}`, text)
    .leftJoin(
      countries,
      (_key, value) => value.split(":")[1]!,
      (value, name) => `${value}:${name}`,
    )
    .to("letters", text);
  await using producer = new Producer({ bootstrapServers });
  await producer.send([
    { topic: "countries", key: "at", value: "Austria" },
    { topic: "customers", key: "ann", value: "at" },
    { topic: "customers", key: "bob", value: "nowhere" },
  ]);
  const app = newApp("letters", builder.build());
  await app.start();
  const consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics(["letters"], "beginning");
  const found = new Set<string>();
  while (found.size < 2) {
    // The application may process the first orders before it has read the customers. So orders are sent again until both customers have been found.
    await producer.send(["ann", "bob"].map((key) => ({ topic: "orders", key, value: "1" })));
    for (const { value } of await consumer.poll(200)) found.add(String(value));
  }
  expect([...found].sort()).toEqual(["1:at:Austria", "1:nowhere:null"]);
  await consumer.close();
  await app.close();
});

test("windows of one key lie in one partition, and closed windows are sent once although the instance changes", {
  timeout: 60_000,
}, async () => {
  await admin.createTopic({ name: "clicks", partitions: 1 });
  await admin.createTopic({ name: "minutes", partitions: 5 });
  const builder = new StreamsBuilder();
  builder
    .stream("clicks", text)
    .groupByKey(text)
    .windowedBy(TimeWindows.ofSizeWithNoGrace(1000))
    .emitStrategy(EmitStrategy.onWindowClose())
    .count()
    .toStream()
    .to("minutes", { key: timeWindowed(string(), 1000), value: int64Number() as never });
  const topology = builder.build();
  await using producer = new Producer({ bootstrapServers });
  const click = (timestamp: number) => producer.send({ topic: "clicks", key: "a", value: "x", timestamp });
  const consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics(["minutes"], "beginning");
  const seen: string[] = [];
  const partitions = new Set<number>();
  const read = async (count: number) => {
    while (seen.length < count) {
      for (const { key, partition, value } of await consumer.poll(100)) {
        seen.push(`${key!.readBigInt64BE(1)}=${value!.readBigInt64BE()}`);
        partitions.add(partition);
      }
    }
  };
  const first = newApp("clicks", topology);
  await first.start();
  for (const time of [100, 200, 1500, 2500]) await click(time);
  await read(2);
  await first.close();
  // Now the application writes in transactions. Its results must still go to the same partition.
  const second = newApp("clicks", topology, { processingGuarantee: "exactly_once_v2" });
  await second.start();
  for (const time of [2600, 3500, 4500]) await click(time);
  await read(4);
  expect(seen).toEqual(["0=2", "1000=1", "2000=2", "3000=1"]);
  expect(partitions.size).toBe(1);
  await consumer.close();
  await second.close();
});
