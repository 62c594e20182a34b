// Tests source tasks on a running broker, by what is in their topics afterwards.

import { Admin, Consumer } from "@blumfeld/client";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { RetriableError } from "../api/connector.ts";
import { waitReasonOf } from "../client/waiting.ts";
import { TaskSuperseded } from "./base/task-control.ts";
import { ListSource } from "./test-support/list-connectors.ts";
import { TestWorker } from "./test-support/test-worker.ts";

let broker: Subject;
const soon = { timeout: 50_000, interval: 50 };
let count = 0;

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
}, startMsMax);
afterAll(() => broker.close());

const nextTopic = (): string => `source-${++count}`;
const numbers = (length: number): string[] => Array.from({ length }, (_, index) => String(index));

/** The values that a reader of committed records sees in the topic now. */
async function valuesIn(topic: string): Promise<string[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: string[] = [];
  for await (const message of consumer.messages({ until: "end" })) values.push(message.valueText()!);
  return values;
}

test("after a kill the records since the last flush come again, and none is missing", async () => {
  const topic = nextTopic();
  const source = new ListSource(numbers(500));
  const config = { "connector.class": "ListSource", topic };
  const reached: number[] = [];
  source.beforePoll = (next) => void reached.push(next);
  const flushes = { "offset.flush.interval.ms": "1" };
  const killed = await TestWorker.start(broker.bootstrap, [source.connector], {
    ...flushes,
    "task.shutdown.graceful.timeout.ms": "0",
  });
  source.beforePoll = async (next) => {
    reached.push(next);
    // The task hangs in the middle of its work, so that it cannot end in time.
    if (next === 300) await new Promise(() => {});
  };
  await killed.run("killed", config);
  await vi.waitFor(() => expect(reached).toContain(300), soon);
  await killed.runtime.close();
  source.beforePoll = () => {};
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector], flushes);
  await worker.run("killed", config);
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(500), soon);
  const values = await valuesIn(topic);
  expect(new Set(values)).toEqual(new Set(source.values));
  expect(source.commits).toEqual(source.commits.toSorted((left, right) => left - right));
});

test("a source of changes learns how far its killed task has sent", async () => {
  const values = numbers(100);
  const source = new ListSource(values);
  const config = { "connector.class": "ListSource", topic: nextTopic() };
  const marks: unknown[] = [];
  const connector: typeof source.connector = {
    ...source.connector,
    capturedTables: () => expect.unreachable(),
    async startTask(context) {
      const task = await source.connector.startTask(context);
      marks.push(context.sentMark!());
      return task;
    },
  };
  await using worker = await TestWorker.start(broker.bootstrap, [connector]);
  await worker.run("marked", config);
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(100), soon);
  await worker.stop("marked");

  values.push("more");
  let isHanging = false;
  source.beforePoll = async (next) => {
    isHanging = next > 100;
    if (isHanging) await new Promise(() => {});
  };
  const properties = { "offset.flush.interval.ms": "600000", "task.shutdown.graceful.timeout.ms": "0" };
  const killed = await TestWorker.start(broker.bootstrap, [connector], properties);
  await killed.run("marked", config);
  await vi.waitFor(() => expect(isHanging).toBe(true), soon);
  await killed.runtime.close();
  source.beforePoll = () => {};
  await worker.run("marked", config);
  await vi.waitFor(() => expect(marks).toEqual([null, null, { offset: { next: 101 }, isExact: true }]), soon);
});

test("a record that is refused fails the task for good, and is skipped with errors.tolerance=all", async () => {
  const source = new ListSource(["a", "bad", "drop", "b"]);
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector]);
  const strict = nextTopic();
  const tolerant = nextTopic();
  await worker.run("strict", { "connector.class": "ListSource", topic: strict });
  await vi.waitFor(() => expect(worker.stateOf("strict-0")?.state).toBe("FAILED"), soon);
  expect(worker.stateOf("strict-0")!.trace).toContain("errors.tolerance=all");
  await worker.run("tolerant", { "connector.class": "ListSource", topic: tolerant, "errors.tolerance": "all" });
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(4), soon);
  expect(await valuesIn(tolerant)).toEqual(["a", "b"]);
  expect(worker.reports.filter(({ task }) => task === "strict-0")).toHaveLength(2);
});

test("a task that fails keeps the offsets of what Kafka has, so that its next run repeats nothing", async () => {
  const source = new ListSource(["a", "b", "bad", "c"], 1);
  const rarely = { "offset.flush.interval.ms": "60000" };
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector], rarely);
  const config = { "connector.class": "ListSource", topic: nextTopic() };
  await worker.run("failing", config);
  await vi.waitFor(() => expect(worker.stateOf("failing-0")?.state).toBe("FAILED"), soon);
  expect(await worker.runtime.offsets("failing", config)).toEqual([
    { partition: { list: "only" }, offset: { next: 2 } },
  ]);
});

test("a restarted source counts as waiting until a poll succeeds", async () => {
  const source = new ListSource([]);
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector]);
  let pollCount = 0;
  source.beforePoll = () => {
    if (++pollCount === 1) throw new Error("login refused");
  };
  await worker.run("refused", { "connector.class": "ListSource", topic: nextTopic() });
  await vi.waitFor(() => expect(pollCount).toBeGreaterThan(3), soon);
  const reports = worker.reports.filter(({ task }) => task === "refused-0");
  expect(reports.map((report) => [report.state, waitReasonOf([report])])).toEqual([
    ["RUNNING", null],
    ["FAILED", null],
    ["RUNNING", "The task was restarted after this failure: Error: login refused"],
    ["RUNNING", null],
  ]);
});

test("a failed task starts again as often as is stated; a system that is away is told in the status", async () => {
  const source = new ListSource(numbers(3));
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector]);
  const topic = nextTopic();
  source.beforePoll = () => {
    throw new Error("broken with password open-sesame");
  };
  const config = { "connector.class": "ListSource", topic, "db.password": "open-sesame" };
  await worker.run("broken", { ...config, "blumfeld.task.restarts.max": "2" });
  await vi.waitFor(() => expect(worker.stateOf("broken-0")?.trace).toContain("does so no more"), soon);
  const states = worker.reports.filter(({ task }) => task === "broken-0");
  expect(states.map(({ state }) => state)).toEqual(["RUNNING", "FAILED", "RUNNING", "FAILED", "RUNNING", "FAILED"]);
  expect(states[1]!.trace).toContain("restart 1 of 2 (blumfeld.task.restarts.max)");
  expect(states[2]!.trace).toMatch(/^The task was restarted after this failure: .*broken/);
  expect(JSON.stringify(states)).not.toContain("sesame");
  let attempts = 0;
  source.beforePoll = () => {
    if (++attempts < 3) throw new RetriableError("connection refused");
  };
  await worker.run("away", config);
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(3), soon);
  const away = worker.reports.filter(({ task }) => task === "away-0");
  expect(away.map(({ state, trace }) => [state, trace?.includes("connection refused") ?? null])).toEqual([
    ["RUNNING", null],
    ["RUNNING", true],
    ["RUNNING", true],
    ["RUNNING", null],
  ]);
});

test("new topics are made by the connector's settings, and a record that Kafka refuses is not lost unseen", async () => {
  const source = new ListSource(["a"]);
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector]);
  const topic = nextTopic();
  const config = {
    "connector.class": "ListSource",
    topic,
    "topic.creation.default.partitions": "3",
    "topic.creation.default.replication.factor": "1",
    // Kafka refuses records without a key for a compacted topic, and the records of this test have none.
    "topic.creation.default.cleanup.policy": "compact",
  };
  await worker.run("creating", config);
  await vi.waitFor(() => expect(worker.stateOf("creating-0")?.state).toBe("FAILED"), soon);
  expect(worker.stateOf("creating-0")!.trace).toContain("INVALID_RECORD");
  expect(source.commits).toEqual([]);
  await worker.stop("creating");
  await worker.run("creating", { ...config, "errors.tolerance": "all" });
  await vi.waitFor(() => expect(source.commits).toEqual([1]), soon);
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  const [described] = await admin.describeTopics([topic]);
  expect(described!.partitions).toHaveLength(3);
});

test("exactly once: a task that ends in the middle of a transaction repeats and loses nothing", async () => {
  const topic = nextTopic();
  const source = new ListSource(numbers(400));
  const config = {
    "connector.class": "ListSource",
    topic,
    "transaction.boundary": "interval",
    "transaction.boundary.interval.ms": "30",
    "offsets.storage.topic": `${topic}-offsets`,
  };
  const properties = { "exactly.once.source.support": "enabled", "task.shutdown.graceful.timeout.ms": "0" };
  for (const hangsAt of [130, 290]) {
    let hasHung = false;
    source.beforePoll = async (next) => {
      await letTimePass(2, "the polls spread over several transactions");
      if (next !== hangsAt) return;
      hasHung = true;
      await new Promise(() => {});
    };
    const killed = await TestWorker.start(broker.bootstrap, [source.connector], properties);
    await killed.run("exact", config);
    await vi.waitFor(() => expect(hasHung).toBe(true), soon);
    await killed.runtime.close();
  }
  source.beforePoll = () => {};
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector], properties);
  await worker.run("exact", config);
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(400), soon);
  expect(await valuesIn(topic)).toEqual(source.values);
  expect(await worker.runtime.offsets("exact", config)).toEqual([
    { partition: { list: "only" }, offset: { next: 400 } },
  ]);
});

test("exactly once: a paused task leaves no transaction open, which readers would wait for", async () => {
  const topic = nextTopic();
  const config = { "connector.class": "ListSource", topic };
  const source = new ListSource(["a", "b", "c", "commit", "d", "e", "commit", "f"], 1);
  const properties = { "exactly.once.source.support": "enabled" };
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector], properties);
  let next = 0;
  source.beforePoll = async (reached) => {
    next = reached;
    // The task is paused while it polls for the third record, and for the sixth one.
    if (reached !== 2 && reached !== 5) return;
    await worker.runtime.setTaskTarget({ connector: reached === 2 ? "interval" : "resting", task: 0 }, "PAUSED");
  };
  const interval = { "transaction.boundary": "interval", "transaction.boundary.interval.ms": "3600000" };
  await worker.run("interval", { ...config, ...interval });
  await vi.waitFor(() => expect(source.commits).toEqual([3]), soon);
  expect(await valuesIn(topic)).toEqual(["a", "b", "c"]);
  await worker.stop("interval");
  // If the connector itself ends its transactions, a paused task goes on until the connector has ended the open one.
  await worker.run("resting", { ...config, topic: `${topic}-own`, "transaction.boundary": "connector" });
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(7), soon);
  expect(next).toBe(6);
  expect(await valuesIn(`${topic}-own`)).toEqual(["a", "b", "c", "commit", "d", "e", "commit"]);
});

test("a source that returns at once when it has no records is not asked all the time", async () => {
  const source = new ListSource([]);
  const pollTimesMs: number[] = [];
  const startTask = () => ({
    poll: () => {
      pollTimesMs.push(performance.now());
      return [];
    },
  });
  const connector = { ...source.connector, startTask };
  await using worker = await TestWorker.start(broker.bootstrap, [connector]);
  await worker.run("idle", { "connector.class": "ListSource", topic: nextTopic() });
  await vi.waitFor(() => expect(pollTimesMs.length).toBeGreaterThan(12), soon);
  // Ten polls take half a second, and a busy machine only makes that longer.
  expect(pollTimesMs[12]! - pollTimesMs[2]!).toBeGreaterThan(250);
});

test("exactly once: a newer task fences the older one, which ends without a failure", async () => {
  const topic = nextTopic();
  const source = new ListSource(numbers(200), 1);
  const properties = { "exactly.once.source.support": "enabled" };
  source.beforePoll = () => letTimePass(5, "the source is slow, so that the newer task finds records left");
  const config = { "connector.class": "ListSource", topic };
  await using older = await TestWorker.start(broker.bootstrap, [source.connector], properties);
  let isNewest = true;
  await older.run("fenced", config, async () => {
    if (!isNewest) throw new TaskSuperseded("replaced");
  });
  await vi.waitFor(() => expect(source.commits.length).toBeGreaterThan(3), soon);
  isNewest = false;
  await using newer = await TestWorker.start(broker.bootstrap, [source.connector], properties);
  await newer.run("fenced", config);
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(200), soon);
  expect(await valuesIn(topic)).toEqual(source.values);
  expect(older.reports.filter(({ task }) => task === "fenced-0").map(({ state }) => state)).toEqual(["RUNNING"]);
});

test("exactly once: the connector says where a transaction ends, and what it aborts is not sent again", async () => {
  const topic = nextTopic();
  const source = new ListSource(["a", "b", "c", "commit", "d", "abort", "e", "commit", "f"], 2);
  const properties = { "exactly.once.source.support": "enabled" };
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector], properties);
  await worker.run("own", { "connector.class": "ListSource", topic, "transaction.boundary": "connector" });
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(8), soon);
  expect(await valuesIn(topic)).toEqual(["a", "b", "c", "commit", "e", "commit"]);
});

test("exactly once: a task that cannot find out whether it is the newest one fails, and starts again", async () => {
  const topic = nextTopic();
  const source = new ListSource(["a", "b"]);
  const properties = { "exactly.once.source.support": "enabled" };
  await using worker = await TestWorker.start(broker.bootstrap, [source.connector], properties);
  let checks = 0;
  await worker.run("unsure", { "connector.class": "ListSource", topic }, async () => {
    if (checks++ === 0) throw new Error("the config topic cannot be read");
  });
  await vi.waitFor(() => expect(source.commits.at(-1)).toBe(2), soon);
  expect(worker.reports.find(({ state }) => state === "FAILED")?.trace).toContain("the config topic cannot be read");
  expect(await valuesIn(topic)).toEqual(["a", "b"]);
});
