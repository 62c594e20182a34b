// Streams applications that fail, are fenced, or are closed at a bad moment: nothing is counted twice, and everything is released.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, int64Number, Producer, string } from "@blumfeld/client";
import { KafkaStreams, StreamsBuilder, type StreamsState } from "@blumfeld/streams";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";

const text = { key: string(), value: string() };
const directory = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
let broker: Subject;
let admin: Admin;
let bootstrapServers: string;

beforeAll(async () => {
  broker = await startSubject({
    "auto.create.topics.enable": "false",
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

/** Waits until a topic has at least `count` committed records, and returns their values. */
async function valuesOf<Value>(topic: string, count: number, read: (value: Buffer) => Value): Promise<Value[]> {
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  const values: Value[] = [];
  await consumer.assignTopics([topic], "beginning");
  while (values.length < count) for (const { value } of await consumer.poll(100)) values.push(read(value!));
  return values;
}

test("an application that is closed early or cannot start releases its state", { timeout: 30_000 }, async () => {
  const builder = new StreamsBuilder();
  builder.globalTable("countries", text);
  builder.stream("letters", text).to("copies", text);
  const topology = builder.build();
  const stateDirectory = join(directory, "early");
  const newApp = (options: { readonly apiTimeoutMs?: number } = {}) =>
    new KafkaStreams(topology, { applicationId: "early", bootstrapServers, stateDirectory, ...options });

  const unused = newApp();
  await unused.close();
  expect(unused.state).toBe("closed");
  await expect(unused.start()).rejects.toThrow("already started or closed");

  // Let the application wait only a second for a missing topic before it fails.
  const tooEarly = newApp({ apiTimeoutMs: 1000 });
  await expect(tooEarly.start()).rejects.toThrow("countries");
  expect(tooEarly.state).toBe("error");

  for (const name of ["countries", "letters", "copies"]) await admin.createTopic({ name, partitions: 1 });
  const hasty = newApp();
  const started = expect(hasty.start()).rejects.toThrow("the application was closed");
  await hasty.close();
  expect(hasty.state).toBe("closed");
  await started;

  const last = newApp();
  await last.start();
  await expect.poll(() => last.state).toBe("running");
  await Promise.all([last.close(), last.close()]);
  expect(last.state).toBe("closed");
});

test("a fenced application goes on with a new producer, and counts each record once that it has left out", {
  timeout: 30_000,
}, async () => {
  for (const name of ["numbers", "kept"]) await admin.createTopic({ name, partitions: 1 });
  const builder = new StreamsBuilder();
  builder
    .stream("numbers", text)
    .mapValues((value) => {
      if (value.startsWith("bad")) throw new Error(value);
      return value;
    })
    .to("kept", text);
  await using app = new KafkaStreams(builder.build(), {
    applicationId: "fenced",
    bootstrapServers,
    stateDirectory: join(directory, "fenced"),
    processingGuarantee: "exactly_once_v2",
    processingErrorHandler: () => "continue",
  });
  await app.start();
  await using producer = new Producer({ bootstrapServers });
  const add = (value: string) => producer.send({ topic: "numbers", key: "k", value });
  await add("bad 1");
  await add("one");
  await valuesOf("kept", 1, String);

  const { transactionalId } = (await admin.listTransactions()).find((each) =>
    each.transactionalId.startsWith("fenced-"),
  )!;
  await using other = new Producer({ bootstrapServers, transactionalId });
  await other.initTransactions();
  const states: StreamsState[] = [];
  app.onStateChange((state) => states.push(state));
  // The application writes nothing for this record and only commits its offset. So it notices only at the end of the transaction that it was fenced.
  await add("bad 2");
  await expect.poll(() => states).toEqual(["rebalancing", "running"]);
  await add("two");
  expect(await valuesOf("kept", 2, String)).toEqual(["one", "two"]);
  expect(app.droppedRecords()).toMatchObject([{ reason: "failed", count: 2 }]);
});

test("a record that fails while the application is closed is not counted", { timeout: 30_000 }, async () => {
  for (const name of ["votes", "results"]) await admin.createTopic({ name, partitions: 1 });
  let onCount = () => {};
  const builder = new StreamsBuilder();
  builder
    .stream("votes", text)
    .groupByKey(text)
    .count()
    .toStream()
    .peek(() => onCount())
    .to("results", { key: string(), value: int64Number() as never });
  const topology = builder.build();
  const newApp = () =>
    new KafkaStreams(topology, {
      applicationId: "votes",
      bootstrapServers,
      stateDirectory: join(directory, "votes"),
      processingGuarantee: "exactly_once_v2",
      cacheBytesMax: 0,
    });
  const first = newApp();
  let closed: Promise<void> | null = null;
  onCount = () => {
    closed = first.close();
    throw new Error("the program fails here");
  };
  await first.start();
  await using producer = new Producer({ bootstrapServers });
  await producer.send({ topic: "votes", key: "yes", value: "" });
  await expect.poll(() => closed).not.toBeNull();
  await closed;
  expect(String(first.failure)).toContain("the program fails here");

  onCount = () => {};
  await using second = newApp();
  await second.start();
  expect(await valuesOf("results", 1, (value) => value.readBigInt64BE())).toEqual([1n]);
});
