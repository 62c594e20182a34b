// Tests up to when a copy counts as complete, and when that is too long ago.
import { expect, test } from "vitest";
import { Cursor } from "../copy/cursor.ts";
import { StoredState } from "./stored-state.ts";
import { dismissCommand, restoreOwner, summariesOf } from "./summary.ts";

test("a copy whose time stands still has a problem, although its process counts as running", () => {
  const summaryAt = (nowMs: number, more: object = {}) => {
    const status = { intervalMs: 600_000, updatedMs: 1000, completeMs: 0, topicCount: 1, problems: [], ...more };
    const tables = { standby: new Map(), backup: new Map([["folder", status]]) };
    return summariesOf({ tables, noticesOf: () => [] } as never, nowMs)[0]!;
  };
  expect(summaryAt(660_000)).toMatchObject({ lagSeconds: 1, problems: [] });
  expect(summaryAt(661_000)).toMatchObject({ isRunning: true, lagSeconds: 661, problems: [{ subject: "behind" }] });
  expect(summaryAt(661_000, { updatedMs: 661_000 }).problems[0]!.text).toContain("complete only up to 1970");
  expect(summaryAt(0, { completeMs: 661_000 }).problems[0]!.text).toContain("future time");
  const isLate = (nowMs: number, checkpointDurationMs: number) =>
    summaryAt(nowMs, { checkpointDurationMs }).problems.length > 0;
  expect([isLate(750_000, 90_000), isLate(751_000, 90_000), isLate(1_261_000, 900_000)]).toEqual([false, true, true]);
  for (const more of [{ topicCount: 0 }, { completeMs: null }]) expect(summaryAt(661_000, more).problems).toEqual([]);
});

test("a partition that never reaches the latest end is complete up to the last one that it has passed", () => {
  const cursor = new Cursor("orders", "id" as never, 0);
  const timesMs = [9, 10, 19, 30].map((endOffset, round) => {
    cursor.agree(0);
    Object.assign(cursor, { endOffset, sourceEnd: 10 * (round + 1), sourceEndMs: round + 1 });
    cursor.noteProgress();
    return cursor.completeMs;
  });
  expect(timesMs).toEqual([null, 1, 1, 3]);
});

test("a standby that has stopped or is silent has a problem, unless it has nothing to copy", async () => {
  const state = new StoredState();
  const problem = { subject: "own", kind: "missing", text: "Lost." } as const;
  const subjectsAt = (nowMs: number, more: object = {}) => {
    const status = {
      sourceAddress: "east",
      intervalMs: 1_000,
      updatedMs: 1,
      completeMs: 0,
      topicCount: 1,
      problems: [problem],
    };
    state.tables.standby.set("id", { ...status, ...more } as never);
    return summariesOf(state, nowMs).map(({ problems }) => problems.map(({ subject }) => subject).join());
  };
  expect([subjectsAt(15_000), subjectsAt(30_000, { intervalMs: 10_000 })].flat()).toEqual(["own", "own"]);
  for (const found of [
    subjectsAt(15_001),
    subjectsAt(30_001, { intervalMs: 10_000 }),
    subjectsAt(1, { isStopped: true }),
  ])
    expect(found).toEqual(["not-running,own"]);
  await state.notices.boardOf(restoreOwner).raise(problem);
  expect(subjectsAt(15_001, { topicCount: 0 })).toEqual(["", "own"]);
  const summaries = summariesOf(state, 20_000);
  expect(summaries).toMatchObject([
    { title: "the standby of east", lagSeconds: 20 },
    { kind: "restore", isRunning: false },
  ]);
  expect(summaries.map((one) => dismissCommand(one, problem))).toEqual([
    "blum standby dismiss own",
    "blum backup dismiss own",
  ]);
});

test("a summary has its owner's notices, the lag at its last report, and the time at which it fell silent", async () => {
  const state = new StoredState();
  const notice = { subject: "own", kind: "missing", text: "Lost." } as const;
  for (const owner of ["/folder", "restore"]) await state.notices.boardOf(owner).raise(notice);
  const summariesWith = (more: object, nowMs = 102_000) => {
    state.tables.backup.set("/folder", {
      intervalMs: 1_000,
      updatedMs: 101_000,
      completeMs: 100_500,
      topicCount: 1,
      problems: [notice],
      ...more,
    } as never);
    return summariesOf(state, nowMs);
  };
  expect(summariesWith({})).toMatchObject([
    { kind: "backup", owner: "/folder", lagSeconds: 0.5, problems: [{ sinceMs: null }, { owner: "/folder" }] },
    { owner: "restore", title: "a restore" },
  ]);
  expect([null, 101_001].map((completeMs) => summariesWith({ completeMs })[0]?.lagSeconds)).toEqual([null, 0]);
  expect([
    summariesWith({ isStopped: true })[0]?.problems[0],
    summariesWith({ completeMs: 5 })[0]?.problems[1],
  ]).toMatchObject([
    { kind: "doubtful", text: expect.stringContaining("00:01:41.000Z") },
    { kind: "doubtful", text: expect.stringContaining("more than 61 s") },
  ]);
});
