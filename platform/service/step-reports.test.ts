// Tests the gauges that say up to when an output is complete.
import { expect, test, vi } from "vitest";
import { freshnessGauges } from "./step-reports.ts";

test("an output has one state, and a time in seconds only if one is proven", () => {
  const time = vi.fn();
  const state = vi.fn();
  const add = freshnessGauges(time, state);
  add({ state: "current", isCurrent: true, completeUpToMs: 1500 }, { job: "a" });
  add({ state: "starting", isCurrent: false, completeUpToMs: null }, { job: "b" });
  expect(time.mock.calls).toEqual([[1.5, { job: "a" }]]);
  expect(state.mock.calls.filter(([value]) => value !== 0)).toEqual([
    [1, { job: "a", state: "current" }],
    [1, { job: "b", state: "starting" }],
  ]);
});
