// Tests sink tasks on a running broker: what a sink gets, in which order it is called, and which offsets its group has.
import { randomBytes } from "node:crypto";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { MetricRegistry } from "@blumfeld/host/metrics";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { RetriableError } from "../api/connector.ts";
import { ListSink } from "./test-support/list-connectors.ts";
import { TestWorker } from "./test-support/test-worker.ts";

let broker: Subject;
let producer: Producer;
const soon = { timeout: 50_000, interval: 50 };
let count = 0;

beforeAll(async () => {
  broker = await startSubject({ ...keepsOldRecords, "group.initial.rebalance.delay.ms": 0 });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await producer.close();
  await broker.close();
});

async function newTopic(values: readonly string[], partitions = 1): Promise<string> {
  const topic = `sink-${++count}`;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: topic, partitions });
  await producer.send(values.map((value, index) => ({ topic, partition: index % partitions, value })));
  return topic;
}

async function committed(connector: string): Promise<number[]> {
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  return (await admin.listGroupOffsets(`connect-${connector}`)).map(({ offset }) => offset);
}

test("after a RetriableError the sink gets the same records again, and nothing is committed before it accepts them", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(["a", "b", "drop"]);
  const attempts: string[] = [];
  sink.beforePut = async (records) => {
    attempts.push(records.map(({ value }) => value).join());
    if (attempts.length === 1) await producer.send({ topic, value: "later" });
    if (attempts.length < 3) throw new RetriableError("the database is away");
    expect(await committed("patient")).toEqual([]);
    sink.beforePut = () => {};
  };
  await worker.run("patient", { "connector.class": "ListSink", topics: topic });
  await vi.waitFor(async () => expect(await committed("patient")).toEqual([4]), soon);
  expect(attempts).toEqual(["a,b", "a,b", "a,b"]);
  expect(sink.values).toEqual(["a", "b", "later"]);
  expect(worker.reports.some(({ state, trace }) => state === "RUNNING" && trace?.includes("is away"))).toBe(true);
});

test("at the end, what the sink has not accepted is not committed", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector], {
    "offset.flush.interval.ms": "60000",
  });
  const topic = await newTopic(["a", "b"]);
  await worker.run("ending", {
    "connector.class": "ListSink",
    topics: topic,
    "consumer.override.max.poll.records": "1",
  });
  await vi.waitFor(() => expect(sink.values).toEqual(["a", "b"]), soon);
  sink.beforePut = () => {
    throw new RetriableError("the disk is full");
  };
  await producer.send({ topic, value: "c" });
  await vi.waitFor(() => expect(worker.stateOf("ending-0")?.trace).toContain("disk is full"), soon);
  await worker.stop("ending");
  expect(await committed("ending")).toEqual([2]);
  expect(sink.events.slice(-2)).toEqual(["0: flush", `0: close ${topic}-0`]);
});

test("a failed flush reads the records again from the committed offsets", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(["a", "b"]);
  let failures = 0;
  sink.beforeFlush = () => {
    if (failures++ === 0) throw new RetriableError("half of it is written");
  };
  await worker.run("flushing", { "connector.class": "ListSink", topics: topic });
  await vi.waitFor(async () => expect(await committed("flushing")).toEqual([2]), soon);
  expect(sink.values).toEqual(["a", "b", "a", "b"]);
});

test("records that the sink has refused for now are read again after a failed flush, also if their partition is new", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(["a"], 2);
  await worker.run("new-partition", { "connector.class": "ListSink", topics: topic });
  await vi.waitFor(async () => expect(sink.values).toEqual(["a"]), soon);
  let isAway = true;
  const failed = { put: 0, flush: 0 };
  const fail = (call: keyof typeof failed) => () => {
    if (!isAway) return;
    failed[call]++;
    throw new RetriableError("the database is away");
  };
  sink.beforePut = fail("put");
  sink.beforeFlush = fail("flush");
  await producer.send([
    { topic, partition: 1, value: "first" },
    { topic, partition: 0, value: "b" },
  ]);
  await vi.waitFor(() => expect(Math.min(failed.put, failed.flush)).toBeGreaterThan(1), soon);
  isAway = false;
  await producer.send({ topic, partition: 1, value: "second" });
  await vi.waitFor(async () => expect((await committed("new-partition")).toSorted()).toEqual([2, 2]), soon);
  expect(new Set(sink.values)).toEqual(new Set(["a", "first", "b", "second"]));
});

test("a record whose report fails is not committed, even if the sink does not wait for the report", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(["a", "forgotten"]);
  await worker.run("careless", {
    "connector.class": "ListSink",
    topics: topic,
    "errors.log.enable": "true",
    "blumfeld.task.restarts.max": "0",
  });
  await vi.waitFor(() => expect(worker.stateOf("careless-0")?.state).toBe("FAILED"), soon);
  expect(worker.stateOf("careless-0")!.trace).toContain("at offset 1 was refused");
  expect(await committed("careless")).toEqual([]);
});

test("a rebalance flushes and commits before it closes, and every record arrives", async () => {
  const sink = new ListSink();
  sink.tasksMax = 2;
  const values = Array.from({ length: 2000 }, (_, index) => String(index));
  await using first = await TestWorker.start(broker.bootstrap, [sink.connector]);
  await using second = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(values.slice(0, 1000), 4);
  const config = { "connector.class": "ListSink", topics: topic, "tasks.max": "2" };
  const [taskConfig] = await first.run("shared", config);
  await vi.waitFor(() => expect(sink.values.length).toBeGreaterThan(0), soon);
  const third = { connector: "shared", task: 2 };
  await second.runtime.startTask({ id: third, connectorConfig: config, taskConfig: taskConfig!, target: "STARTED" });
  await producer.send(values.slice(1000).map((value, index) => ({ topic, partition: index % 4, value })));
  await vi.waitFor(() => expect(new Set(sink.values).size).toBe(2000), soon);
  await second.runtime.stopTasks([third]);
  await first.stop("shared");
  expect(await committed("shared")).toEqual([500, 500, 500, 500]);
  // Each partition was flushed and committed before another task got it, so no record was read twice.
  expect(sink.values).toHaveLength(2000);
  for (const task of [0, 1, 2]) {
    const events = sink.events.filter((event) => event.startsWith(`${task}:`));
    const closed = events.findLastIndex((event) => event.includes("close"));
    const put = events.findLastIndex((event) => event.includes("put"));
    if (put >= 0) expect(events.slice(put, closed)).toContain(`${task}: flush`);
  }
});

test("a record above the default size limits becomes a dead letter", async () => {
  await using worker = await TestWorker.start(broker.bootstrap, [new ListSink().connector]);
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await using large = new Producer({ bootstrapServers: broker.bootstrap, requestBytesMax: 3e6 });
  await admin.createTopic({ name: "large", partitions: 1, configs: { "max.message.bytes": "3000000" } });
  await large.send({ topic: "large", value: `bad ${randomBytes(1_500_000).toString("base64")}` });
  const queue = { "errors.tolerance": "all", "errors.deadletterqueue.topic.name": "large-dead" };
  await worker.run("large", { "connector.class": "ListSink", topics: "large", ...queue });
  await vi.waitFor(async () => expect(await committed("large")).toEqual([1]), soon);
  expect(await admin.listOffsets([{ topic: "large-dead", partition: 0, spec: "latest" }])).toMatchObject([
    { offset: 1 },
  ]);
});

test("refused records go to the dead letter queue with their bytes, time and reason", async () => {
  const sink = new ListSink();
  const meter = new MetricRegistry();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector], {}, { meter });
  const topic = await newTopic(["a"]);
  await producer.send({ topic, key: "k", value: "bad one", headers: { mine: "1" }, timestamp: 1_700_000_000_123 });
  await producer.send([
    { topic, value: "refused" },
    { topic, value: "z" },
  ]);
  await worker.run("picky", {
    "connector.class": "ListSink",
    topics: topic,
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": `${topic}-dead`,
    "errors.deadletterqueue.topic.replication.factor": "1",
    "errors.deadletterqueue.context.headers.enable": "true",
  });
  await vi.waitFor(async () => expect(await committed("picky")).toEqual([4]), soon);
  expect(sink.values).toEqual(["a", "z"]);
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap });
  await consumer.assignTopics([`${topic}-dead`], "beginning");
  const dead = [];
  for await (const message of consumer.messages({ until: "end" })) dead.push(message);
  const headers = new Map(
    dead[0]!.headers.map(({ key, value }) => [key.replace("__connect.errors.", ""), String(value)]),
  );
  expect([dead[0]!.keyText(), dead[0]!.valueText()]).toEqual(["k", "bad one"]);
  expect(dead[0]!.timestamp).toBeGreaterThan(1_700_000_000_123);
  expect(Object.fromEntries(headers)).toMatchObject({
    mine: "1",
    "__dlq.errors.timestamp": "1700000000123",
    topic,
    partition: "0",
    offset: "1",
    "connector.name": "picky",
    "task.id": "0",
    stage: "VALUE_CONVERTER",
    "class.name": "Picky",
    "exception.class.name": "TypeError",
    "exception.message": "a bad value",
  });
  expect([dead.length, dead[1]!.valueText(), String(dead[1]!.header("__connect.errors.stage"))]).toEqual([
    2,
    "refused",
    "TASK_PUT",
  ]);
  const metrics = await meter.render();
  for (const line of ["sink_task_sink_record_read_total", "task_error_total_records_skipped", "connector_task_running"])
    expect(metrics).toMatch(new RegExp(`kafka_connect_${line}{connector="picky",task="0"} [1-4]\\b`));
});

test("on one broker, the dead letter queue gets one replica, unless the user has asked for more", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(["bad", "a"]);
  const config = { "connector.class": "ListSink", topics: topic, "errors.tolerance": "all" };
  await worker.run("modest", { ...config, "errors.deadletterqueue.topic.name": `${topic}-dead` });
  await vi.waitFor(async () => expect(await committed("modest")).toEqual([2]), soon);
  await worker.run("demanding", {
    ...config,
    "errors.deadletterqueue.topic.name": `${topic}-safe`,
    "errors.deadletterqueue.topic.replication.factor": "3",
    "blumfeld.task.restarts.max": "0",
  });
  const nextStep = "set errors.deadletterqueue.topic.replication.factor";
  await vi.waitFor(() => expect(worker.stateOf("demanding-0")?.trace).toContain(nextStep), soon);
});

test("a dead letter that cannot be written fails the task, and its record is not committed", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(["a", "bad"]);
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: `${topic}-dead`, partitions: 1, configs: { "max.message.bytes": "1" } });
  await worker.run("stuck", {
    "connector.class": "ListSink",
    topics: topic,
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": `${topic}-dead`,
    "blumfeld.task.restarts.max": "0",
  });
  await vi.waitFor(() => expect(worker.stateOf("stuck-0")?.state).toBe("FAILED"), soon);
  expect(worker.stateOf("stuck-0")!.trace).toContain(`dead letter queue ${topic}-dead`);
  expect(await committed("stuck")).toEqual([]);
});

test("a paused task reads nothing and keeps its place; offsets are changed while it is stopped", async () => {
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  const topic = await newTopic(["a", "b", "c"]);
  const config = { "connector.class": "ListSink", topics: topic };
  await worker.run("resting", config);
  await vi.waitFor(() => expect(sink.values).toHaveLength(3), soon);
  const id = { connector: "resting", task: 0 };
  await worker.runtime.setTaskTarget(id, "PAUSED");
  await vi.waitFor(async () => expect(await committed("resting")).toEqual([3]), soon);
  await producer.send({ topic, value: "d" });
  expect(worker.stateOf("resting-0")?.state).toBe("PAUSED");
  await worker.runtime.setTaskTarget(id, "STARTED");
  await vi.waitFor(() => expect(sink.values).toEqual(["a", "b", "c", "d"]), soon);
  await worker.stop("resting");
  const partition = { kafka_topic: topic, kafka_partition: "0" };
  await worker.runtime.alterOffsets("resting", config, [{ partition, offset: { kafka_offset: "2" } }]);
  await worker.run("resting", config);
  await vi.waitFor(() => expect(sink.values).toEqual(["a", "b", "c", "d", "c", "d"]), soon);
  await worker.stop("resting");
  await worker.runtime.resetOffsets("resting", config);
  expect(await worker.runtime.offsets("resting", config)).toEqual([]);
  const wrong = worker.runtime.alterOffsets("resting", config, [{ partition: { topic }, offset: null }]);
  await expect(wrong).rejects.toMatchObject({ isRequestWrong: true });
});

test("a pattern for topics that takes too long fails the task with the reason, and holds up nothing else", async () => {
  const topic = "a".repeat(60);
  await producer.send({ topic, value: "1" });
  const sink = new ListSink();
  await using worker = await TestWorker.start(broker.bootstrap, [sink.connector]);
  await worker.run("slow", { "connector.class": "ListSink", "topics.regex": "(?=a)(a+)+b" });
  await vi.waitFor(() => expect(worker.stateOf("slow-0")?.trace).toContain("takes longer than 100 ms"), soon);
});
