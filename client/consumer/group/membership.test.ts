import { expect, test } from "vitest";
import { PollWatch } from "./membership.ts";

test("a program is late if it has neither waited for a message nor taken one for more than the interval", () => {
  let nowMs = 1000;
  const watch = new PollWatch({ monotonicMs: () => nowMs, wallMs: () => nowMs });
  const isLateAfter = (ms: number): boolean => {
    nowMs += ms;
    return watch.isLate(100);
  };
  watch.asking();
  nowMs += 500;
  watch.asked();
  expect(isLateAfter(101)).toBe(true);
  watch.asking();
  expect(isLateAfter(500)).toBe(false);
  watch.asked();
  expect([isLateAfter(100), isLateAfter(1)]).toEqual([false, true]);
  watch.wasAsked = true;
  expect([isLateAfter(500), isLateAfter(100), isLateAfter(1)]).toEqual([false, false, true]);
});
