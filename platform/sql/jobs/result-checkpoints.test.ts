// When results in a transaction cause a checkpoint.
import type { Clock, Timers } from "@blumfeld/core/base";
import { expect, test, vi } from "vitest";
import { ResultCheckpoints } from "./result-checkpoints.ts";

function setUp() {
  const cancel = vi.fn();
  const delays: number[] = [];
  const after = (delayMs: number) => {
    delays.push(delayMs);
    return { cancel };
  };
  const clock = { monotonicMs: () => 1000 } as Clock;
  const checkpoints = new ResultCheckpoints({ clock, timers: { after } as unknown as Timers, take: async () => {} });
  return { cancel, checkpoints, delays };
}

test.each([
  [[10], 400],
  [[1000], 8000],
  [[10, 1000, 1000], 400],
  [[10, 1000, 900, 1000], 7200],
])("after checkpoints of %j ms, results wait for %i ms", (durations, delayMs) => {
  const { checkpoints, delays } = setUp();
  for (const tookMs of durations) checkpoints.onCheckpoint(tookMs);
  expect(delays).toEqual([]);
  checkpoints.onResults();
  checkpoints.onResults();
  expect(delays).toEqual([delayMs]);
});

test("the first results cause a checkpoint at once, and none follows the end", () => {
  const { cancel, checkpoints, delays } = setUp();
  checkpoints.onResults();
  checkpoints.cancel();
  expect(cancel).toHaveBeenCalledOnce();
  checkpoints.onCheckpoint(0);
  checkpoints.onResults();
  expect(delays).toEqual([0]);
});
