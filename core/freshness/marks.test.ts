// When the marks of several tasks count together, and how often work takes one.
import { expect, test } from "vitest";
import type { Timers } from "../base/index.ts";
import { jointTimeMs, keepMarking, type Mark, PendingMarks } from "./marks.ts";

test("tasks have a joint time only if each partition belongs to exactly one of them", () => {
  const owner = (timeMs: number, ownHash: number) => ({ timeMs, partitions: { own: 1, all: 2, ownHash, allHash: 30 } });
  expect(jointTimeMs([owner(7, 10), owner(5, 20), { timeMs: 6 }])).toBe(5);
  expect(jointTimeMs([owner(7, 10), owner(5, 10)])).toBeNull();
  expect(jointTimeMs([{ timeMs: 5, partitions: { own: 1, all: 2 } }])).toBeNull();
  expect(jointTimeMs([])).toBeNull();
});

test("the mark that makes room is the one between the closest neighbours", () => {
  const pending = new PendingMarks<Mark>();
  const timesMs = [0, 0, 100, 200, 201, 202, ...Array.from({ length: 27 }, (_, at) => 300 + 100 * at)];
  for (const timeMs of timesMs) pending.add({ timeMs });
  const kept = timesMs.flatMap(() => pending.take((mark) => mark === pending.oldest)?.timeMs ?? []);
  expect(kept).toEqual(timesMs.filter((timeMs) => timeMs !== 201));
});

test.each([
  [0, 5000],
  [120, 6000],
  [1000, 15_000],
])("if a mark takes %i ms, the pauses grow to %i ms, and failures count until the stop", async (tookMs, pauseMs) => {
  const stop = new AbortController();
  const pausesMs: number[] = [];
  const errors: unknown[] = [];
  let nowMs = 1000;
  const after: Timers["after"] = (delayMs, callback) => {
    pausesMs.push(delayMs);
    queueMicrotask(callback);
    return { cancel() {} };
  };
  const takeMark = async () => {
    nowMs += tookMs;
    if (pausesMs.length === 40) stop.abort();
    throw new Error("refused");
  };
  const clock = { wallMs: () => 0, monotonicMs: () => nowMs };
  await keepMarking({ clock, timers: { after } as Timers, signal: stop.signal }, takeMark, (error) =>
    errors.push(error),
  );
  expect([pausesMs[0], pausesMs[1], pausesMs.at(-1), errors.length]).toEqual([500, 1000, pauseMs, 39]);
});
