// The moments at which a step changes its state.
import { expect, test } from "vitest";
import type { TaskEvidence } from "./evidence.ts";
import { absentStep, allowedLagMs, delayOf, type Step } from "./step.ts";

const absent = absentStep("job", "a", { state: "paused", reason: "It is paused." });
const idle = { proofs: [], startedMs: 0, movedMs: 0, intervalMs: 0, waitReason: null, droppedInRow: 0 };
const stepOf = (...tasks: Partial<TaskEvidence>[]): Step => ({
  ...absent,
  obstacle: null,
  tasks: tasks.map((task) => ({ ...idle, ...task })),
});
const proving = (timeMs: number, all = 1) => ({
  proofs: [{ timeMs, provenMs: timeMs + 1, partitions: { own: 1, all } }],
});
const statesAround = (step: Step, nowMs: number) => [nowMs, nowMs + 1].map((atMs) => delayOf(step, atMs)?.state);

test("each stage may take the longest interval of the tasks and two marks", () => {
  expect([absent.kind, absent.name, allowedLagMs(absent)]).toEqual(["job", "a", 40_000]);
  expect(allowedLagMs({ ...stepOf({ intervalMs: 7 }, {}), stageCount: 3 })).toBe(60_021);
});

test("a late task is behind for as long as its last progress is recent", () => {
  expect(statesAround(stepOf({ movedMs: 5 }), 40_005)).toEqual(["behind", "stalled"]);
});

test("the reason comes from the task that is late", () => {
  const step = stepOf({ ...proving(50_000), waitReason: "Early." }, { movedMs: 50_000, waitReason: "Late." });
  expect(delayOf(step, 60_000)).toEqual({ state: "behind", reason: "Late." });
});

test("partitions without an owner are tolerated from the start of the newest task, and stall ten minutes later", () => {
  const uncovered = (timeMs: number) => stepOf(proving(timeMs, 3), { ...proving(timeMs, 3), startedMs: 5 });
  expect(statesAround(uncovered(40_000), 40_005)).toEqual(["starting", "behind"]);
  expect(statesAround(uncovered(640_000), 640_005)).toEqual(["behind", "stalled"]);
});

test("a step whose last stage is just in time is catching up", () => {
  expect(delayOf({ ...stepOf(proving(5)), stageCount: 2 }, 50_005)?.reason).toBe("It is catching up.");
});
