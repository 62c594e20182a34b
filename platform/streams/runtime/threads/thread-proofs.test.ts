import { expect, test, vi } from "vitest";
import { StreamsBuilder } from "../../dsl/streams-builder.ts";
import type { DroppedReason, DroppedRecords } from "../../task/dropped-records.ts";
import { provenMs, stageCountOf } from "../evidence.ts";
import { taskParts } from "../group-topology.ts";
import type { StreamsState } from "./application-thread.ts";
import { ThreadProofs } from "./thread-proofs.ts";

const at = (offset: number) => [{ topic: "t", partition: 0, offset }];

function setUp(all = 1) {
  const builder = new StreamsBuilder();
  builder.stream("t").to("u");
  const list = taskParts(builder.build().definition, "app");
  const state = { nowMs: 0, position: 5, dropped: [] as DroppedRecords[] };
  const counts = { processedCount: 0, surplusDropCount: 0, droppedRecords: () => state.dropped };
  const task = { part: list[0]!, inputs: at(0), committedOffsets: at(5), task: counts };
  const running = { tasks: [task], closedCount: 0 };
  const thread = { state: "running" as StreamsState, isIdle: false };
  const consumer = {
    inputEnds: async () => ({ timeMs: state.nowMs + 1, ends: at(5), partitions: { own: 1, all } }),
    positions: () => at(state.position),
  };
  const parts = { consumer, running, parts: { list, update: async () => {} }, commits: { intervalMs: 7 } };
  const proofs = new ThreadProofs(parts, thread, { wallMs: () => state.nowMs });
  const markAt = (nowMs: number) => {
    state.nowMs = nowMs;
    return proofs.takeMark(new AbortController().signal);
  };
  return { markAt, parts, proofs, running, state, task, thread };
}

const timeOf = (...all: ThreadProofs[]) =>
  provenMs(
    all.map((proofs) => ({ threads: [proofs.report()], stageCount: 1 })),
    1000,
  );

test("records count when they are committed, and not while they are read again", async () => {
  const { markAt, proofs, state, task } = setUp();
  task.committedOffsets = at(4);
  expect([await markAt(10), timeOf(proofs)]).toEqual([true, null]);
  task.committedOffsets = at(5);
  proofs.onCommitted();
  expect(timeOf(proofs)).toBe(10);
  expect([await markAt(20), timeOf(proofs)]).toEqual([false, 20]);
  state.position = 2;
  expect([await markAt(30), timeOf(proofs)]).toEqual([true, 20]);
  expect(proofs.report()).toMatchObject({ intervalMs: 7, partitionCount: 1 });
});

test("the brokers are asked only if the shared version or the assignment has changed", async () => {
  const { proofs, state, task } = setUp();
  const timeAfter = async (version: string, partitionCount = 1) => {
    state.nowMs += 10;
    await proofs.takeMark(new AbortController().signal, async () => ({
      timeMs: state.nowMs - 1,
      version,
      partitionCount,
    }));
    return timeOf(proofs);
  };
  expect([await timeAfter("a"), await timeAfter("a"), await timeAfter("b")]).toEqual([10, 19, 30]);
  task.inputs = [];
  expect([await timeAfter("b"), await timeAfter("c", 2), await timeAfter("c", 2)]).toEqual([40, 50, 60]);
});

test("a partition that moves does not count twice", async () => {
  const fast = setUp(2);
  const slow = setUp(2);
  await Promise.all([fast.markAt(100), slow.markAt(10)]);
  fast.state.nowMs = 101;
  fast.running.closedCount++;
  await slow.markAt(105);
  expect(timeOf(fast.proofs, slow.proofs)).toBe(10);
});

test.each([
  [false, 10, "It is restoring its tasks."],
  [true, 0, "It waits for its group or its topics."],
])("a thread that rebalances proves nothing (idle: %s)", async (isIdle, movedMs, waitReason) => {
  const { markAt, proofs, thread } = setUp();
  Object.assign(thread, { state: "rebalancing", isIdle });
  expect(await markAt(10)).toBe(false);
  expect(proofs.report()).toMatchObject({ proofs: [], movedMs, waitReason, partitionCount: null });
});

test.each<[DroppedReason, number, number]>([
  ["unreadable", 0, 12],
  ["unreadable", 1, 12],
  ["unreadable", 2, 0],
  ["late", 12, 12],
  ["nullValue", 12, 0],
])(
  "12 records that are %s, with %i processed, are %i dropped in a row",
  async (reason, processedCount, droppedInRow) => {
    const { markAt, proofs, state, task } = setUp();
    state.dropped = [{ processor: "p", reason, count: 12, last: null, sample: null }];
    task.task.processedCount = processedCount;
    await markAt(10);
    expect(proofs.report()).toMatchObject({ droppedInRow, processedCount });
  },
);

test("each topic that an application writes and reads is a further stage", () => {
  const builder = new StreamsBuilder();
  builder.stream("a").repartition().to("b");
  builder.stream(/b/).to("c");
  expect(stageCountOf(builder.build().definition)).toBe(3);
});

test("a record that is late for many windows does not count for the others", async () => {
  const { markAt, proofs, state, task } = setUp();
  state.dropped = [{ processor: "p", reason: "late", count: 15, last: null, sample: null }];
  Object.assign(task.task, { processedCount: 10, surplusDropCount: 14 });
  await markAt(10);
  expect(proofs.report().droppedInRow).toBe(0);
});

test("a mark covers the topics that the thread finds just before it, and a failed one gives the reason", async () => {
  const { markAt, parts, proofs } = setUp();
  const found = parts.parts.list.splice(0);
  parts.parts.update = async () => void parts.parts.list.push(...found);
  using inputEnds = vi.spyOn(parts.consumer, "inputEnds");
  proofs.onError(new Error("refused"));
  expect(proofs.report()).toMatchObject({ droppedInRow: 0, waitReason: expect.stringContaining("refused") });
  await markAt(10);
  expect(inputEnds.mock.calls).toMatchObject([[{ topics: ["t"] }]]);
});

test("a closed task withdraws a proof once, and only if there is one", async () => {
  const { markAt, proofs, running, state } = setUp();
  running.closedCount++;
  await markAt(10);
  running.closedCount++;
  state.nowMs = 20;
  proofs.onCommitted();
  await markAt(30);
  expect(proofs.report().proofs.map(({ partitions }) => partitions?.own)).toEqual([1, 0, 1]);
});

test("the instance with the most stages decides", async () => {
  const { markAt, proofs, state, task } = setUp();
  task.committedOffsets = at(4);
  await markAt(10);
  task.committedOffsets = at(5);
  state.nowMs = 20;
  proofs.onCommitted();
  const instances = [
    { threads: [proofs.report()], stageCount: 1 },
    { threads: [], stageCount: 2 },
  ];
  expect([timeOf(proofs), provenMs(instances, 1000)]).toEqual([10, null]);
});

test("records that were kept earlier do not hide a row of drops", async () => {
  const { markAt, proofs, state, task } = setUp();
  task.task.processedCount = 100;
  await markAt(10);
  state.dropped = [{ processor: "p", reason: "unreadable", count: 12, last: null, sample: null }];
  await markAt(20);
  expect(proofs.report().droppedInRow).toBe(12);
});
