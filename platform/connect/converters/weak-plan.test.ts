// A plan is made once, and again after the garbage collector has taken it.
import { expect, onTestFinished, test, vi } from "vitest";
import { weakPlan } from "./weak-plan.ts";

test("a plan is made again only if it is gone", () => {
  let madeCount = 0;
  const plan = weakPlan(() => [++madeCount]);
  expect([plan(), plan()]).toEqual([[1], [1]]);
  const deref = vi.spyOn(WeakRef.prototype, "deref").mockReturnValueOnce(undefined);
  onTestFinished(() => deref.mockRestore());
  expect([plan(), plan()]).toEqual([[2], [2]]);
});
