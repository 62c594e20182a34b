import { int64Number, string } from "@blumfeld/client";
import { DiskError } from "@blumfeld/core/base";
import { MemoryStore, StateWriteError } from "@blumfeld/state";
import { expect, test } from "vitest";
import { type KeyValueStore, type Processor, Stores, StreamsBuilder, TimeWindows } from "../index.ts";
import { type Headers, noHeaders, type Operator, PassThrough } from "../operators/index.ts";
import { RecordCache } from "../stores/record-cache.ts";
import type { NodeDefinition, TopologyDefinition } from "../topology/definition.ts";
import { subtopologiesOf } from "../topology/subtopologies.ts";
import type { TaskContext } from "./context.ts";
import type { InputRecord } from "./input-queue.ts";
import { Task } from "./task.ts";
import type { TaskOptions } from "./task-options.ts";

interface Sent {
  readonly topic: string;
  readonly key: string;
  readonly value: Buffer;
  readonly time: number;
}

const text = { key: string(), value: string() };

function taskOf(
  topology: TopologyDefinition,
  nodes: Iterable<NodeDefinition>,
  sent: Sent[] = [],
  options: Partial<TaskOptions> = {},
): Task {
  const send = (topic: string, key: unknown, value: unknown, time: number): void => {
    sent.push({ topic, key: String(key), value: Buffer.from(value as string), time });
  };
  return new Task(topology, nodes, {
    taskId: "0_0",
    streams: { applicationId: "app" },
    collector: { send, log: (topic, { key, timestamp, value }) => send(topic, key, value, timestamp) },
    openBytes: () => new MemoryStore(),
    cache: null,
    globalStores: new Map(),
    ...options,
  });
}

function record(topic: string, offset: number, key: string, value: Buffer, timestamp: number): InputRecord {
  const headers: Headers = noHeaders;
  return { topic, partition: 0, offset, timestamp, key: Buffer.from(key), value, headers, header: () => undefined };
}

test("the parts of a topology run as tasks of their own, joined by the repartition topic", () => {
  const builder = new StreamsBuilder();
  builder
    .stream("in", text)
    .groupBy((_key, value) => value, text)
    .count({ store: "counts" })
    .toStream()
    .to("out");
  const topology = builder.build().definition;
  const sent: Sent[] = [];
  const [first, second] = subtopologiesOf(topology).map((nodes) => taskOf(topology, nodes, sent)) as [Task, Task];

  first.add("in", [record("in", 7, "k", Buffer.from("x"), 5), record("in", 8, "k", Buffer.from("x"), 3)]);
  while (first.isReady(0)) first.processNext();
  expect(sent.map(({ key, topic }) => [topic, key])).toEqual(Array(2).fill(["app-counts-repartition", "x"]));
  expect(first.flush()).toEqual(new Map([["in", 9]]));

  const between = sent.splice(0).map(({ key, time, topic, value }, offset) => record(topic, offset, key, value, time));
  second.add("app-counts-repartition", between);
  while (second.isReady(0)) second.processNext();
  const count = (value: Buffer) =>
    int64Number().deserialize(value, { topic: "out", part: "value" }, { header: () => undefined });
  expect(sent.map(({ time, topic, value }) => [topic, count(value), time])).toEqual([
    ["app-counts-changelog", 1, 5],
    ["out", 1, 5],
    ["app-counts-changelog", 2, 5],
    ["out", 2, 5],
  ]);
});

test("timers run after the record that made them due, and by the wall clock", () => {
  const calls: string[] = [];
  const builder = new StreamsBuilder();
  builder.stream("in", text).to("out");
  const topology = builder.build().definition;
  const create = (context: TaskContext): Operator => {
    context.streamTimers.schedule(0, 10, (time) => calls.push(`stream ${time}`));
    context.wallClockTimers.schedule(10, 10, (time) => calls.push(`wall ${time}`));
    return new PassThrough();
  };
  const output = { changes: "append" } as const;
  topology.addNode({
    kind: "processor",
    name: "timed",
    parents: ["KSTREAM-SOURCE-0000000000"],
    output,
    stores: [],
    create,
  });
  const task = taskOf(topology, topology.nodes.values());
  task.add(
    "in",
    [3, 4, 25].map((time, offset) => record("in", offset, "k", Buffer.from("x"), time)),
  );
  while (task.isReady(0)) task.processNext();
  task.advanceWallClock(9);
  task.advanceWallClock(31);
  expect(calls).toEqual(["stream 3", "stream 25", "wall 31"]);
});

test("a task ends if its state cannot be written, whatever the handler says about failed records", () => {
  class FullStore extends MemoryStore {
    override put(): void {
      throw new StateWriteError("state/counts", new DiskError("ENOSPC", "state/counts/log-1", "write"));
    }
  }
  const builder = new StreamsBuilder();
  builder.stream("in", text).groupByKey(text).count({ store: "counts" }).toStream();
  const { definition } = builder.build();
  const task = new Task(definition, definition.nodes.values(), {
    taskId: "0_0",
    streams: { applicationId: "app", processingErrorHandler: () => "continue" },
    collector: { send: () => {}, log: () => {} },
    openBytes: () => new FullStore(),
    cache: null,
    globalStores: new Map(),
  });
  task.add("in", [record("in", 0, "k", Buffer.from("x"), 5)]);
  expect(task.isReady(0)).toBe(true);
  expect(() => task.processNext()).toThrow("the disk is full");
});

test("a flush also writes what it changes in a store that was flushed before", () => {
  const builder = new StreamsBuilder();
  const note = { name: "note", ...text, caching: true };
  builder.addStateStore(Stores.keyValueStoreBuilder(note));
  const noting = (): Processor<unknown, unknown, never, never> => {
    let store: KeyValueStore<string, string>;
    return {
      init(context) {
        store = context.getStateStore("note");
      },
      process({ key, value }) {
        store.put(String(key), String(value));
      },
    };
  };
  // Stores are opened in the order in which processors need them, and are flushed in the same order. This processor makes `note` the first store, before
  // `counts`.
  builder.stream("notes", text).process(noting, { stores: ["note"] });
  builder
    .stream("in", text)
    .groupByKey(text)
    .count({ store: "counts" })
    .toStream()
    .process(noting, { stores: ["note"] });
  const { definition } = builder.build();
  const sent: Sent[] = [];
  const task = taskOf(definition, definition.nodes.values(), sent, { cache: new RecordCache(1000) });
  task.add("in", [record("in", 0, "k", Buffer.from("x"), 5)]);
  while (task.isReady(0)) task.processNext();
  task.flush();
  expect(sent.map(({ topic }) => topic)).toEqual(["app-counts-changelog", "app-note-changelog"]);
});

test("a record waits for earlier ones that the broker has of another input", () => {
  const builder = new StreamsBuilder();
  builder.stream(["one", "other"], text).to("out");
  const { definition } = builder.build();
  const behind = new Set(["other"]);
  const sent: Sent[] = [];
  const task = taskOf(definition, definition.nodes.values(), sent, { isBehind: (topic) => behind.has(topic) });
  task.add("one", [record("one", 0, "late", Buffer.from("x"), 5)]);
  expect(task.isReady(0)).toBe(false);
  behind.clear();
  task.add("other", [record("other", 0, "early", Buffer.from("x"), 3)]);
  while (task.isReady(0)) task.processNext();
  expect(sent.map(({ key }) => key)).toEqual(["early", "late"]);
});

test.each([
  [100, 0, 0],
  [85, 15, 15],
  [0, 1, 0],
  [30, 31, 30],
])("a record of the time %i is late for %i windows, of which %i are surplus", (lateTime, lateCount, surplus) => {
  const builder = new StreamsBuilder();
  builder.stream("in", text).groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(60).advanceBy(1)).count();
  const topology = builder.build().definition;
  const task = taskOf(topology, subtopologiesOf(topology)[0]!);
  const records = [100, lateTime, 100].map((time, offset) => record("in", offset, "k", Buffer.from("x"), time));
  task.add("in", records);
  while (task.isReady(0)) task.processNext();
  expect([task.droppedRecords()[0]?.count ?? 0, task.surplusDropCount]).toEqual([lateCount, surplus]);
});
