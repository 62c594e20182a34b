import { expect, test } from "vitest";
import { CommitTimes } from "./commit-times.ts";

const caughtUp = { needsCommit: false, isCaughtUp: true };

function setUp(earlyCommitMs?: number) {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const times = new CommitTimes(clock, earlyCommitMs);
  times.start(2000);
  return { clock, times };
}

test("without early commits, a thread waits for its interval", () => {
  const { clock, times } = setUp();
  expect(times.limit(10_000, 100)).toBe(10_000);
  times.hasUncommitted = true;
  expect([times.isDue(caughtUp), times.limit(10_000, 100)]).toEqual([false, 2000]);
  clock.nowMs = 2000;
  expect(times.isDue(caughtUp)).toBe(true);
});

test("a thread commits early only what it has processed, and only when it has caught up", () => {
  const { times } = setUp(250);
  expect(times.isDue(caughtUp)).toBe(false);
  times.hasUncommitted = true;
  expect([times.isDue(caughtUp), times.isDue({ ...caughtUp, isCaughtUp: false })]).toEqual([true, false]);
  expect(times.limit(10_000, 100)).toBe(100);
});

test("under a steady flow, a thread rests until its next early commit", () => {
  const { clock, times } = setUp(250);
  for (times.hasUncommitted = true; times.isDue(caughtUp); times.hasUncommitted = true) times.onCommitted(0);
  clock.nowMs = 230;
  expect([times.isDue(caughtUp), times.limit(10_000, 100)]).toEqual([false, 20]);
  clock.nowMs = 250;
  expect(times.isDue(caughtUp)).toBe(true);
});

test("a slow commit makes the next early one wait eight times as long", () => {
  const { clock, times } = setUp(250);
  clock.nowMs = 1000;
  times.hasUncommitted = true;
  times.onCommitted(100);
  times.hasUncommitted = true;
  expect(times.limit(10_000, 100)).toBe(800);
});
