// Tests up to when a copy counts as complete, and when that is too long ago.
import { expect, test } from "vitest";
import { Cursor } from "../copy/cursor.ts";
import { summariesOf } from "./summary.ts";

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
