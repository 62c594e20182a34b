import type { Step } from "@blumfeld/core/freshness";
import { HttpError } from "@blumfeld/service";
import { expect, test } from "vitest";
import { joinedStep, obstacleOf, ownShareOf, stepsAfterFailure } from "./pipeline-steps.ts";

const task = { proofs: [], startedMs: 0, movedMs: 0, intervalMs: 0, waitReason: null, droppedInRow: 0 };
const step: Step = {
  kind: "query",
  name: "Q",
  reads: [],
  writes: [],
  tasks: [task],
  stageCount: 1,
  obstacle: null,
  losses: [],
};
const healthy = { state: "RUNNING", isRebuilding: false, hasThreads: true } as const;

test.each([
  [{}, undefined],
  [{ state: "ERROR" }, "stalled"],
  [{ state: "PAUSED" }, "paused"],
  [{ isRebuilding: true }, "behind"],
  [{ hasThreads: false }, "starting"],
] as const)("the obstacle of %o is %s", (change, state) => {
  expect(obstacleOf({ ...healthy, ...change })?.state).toBe(state);
});

test("the servers' tasks are joined, and a failure on one of them counts", () => {
  const failed = { ...step, stageCount: 2, obstacle: obstacleOf({ ...healthy, state: "ERROR" }) };
  const starting = { ...step, obstacle: obstacleOf({ ...healthy, hasThreads: false }) };
  const others = new Map([["b:1", [failed, { ...step, name: "OTHER" }]]]);
  expect(joinedStep(starting, others)).toEqual({ ...failed, tasks: [task, task] });
  expect(joinedStep(starting, new Map())).toEqual(starting);
});

test("a server that does not respond is named", () => {
  const obstacle = { state: "stalled", reason: "The server b:1 does not respond." };
  expect(joinedStep(step, new Map([["b:1", null]]))).toEqual({ ...step, tasks: [], obstacle });
});

test("a thread's own share has only the proofs since it got its present partitions", () => {
  const proofs = [1, 0, 1].map((own, timeMs) => ({ timeMs, provenMs: timeMs, partitions: { own, all: 2 } }));
  const thread = { ...task, proofs, processedCount: 0 };
  expect(ownShareOf({ ...thread, partitionCount: 1 }).proofs).toEqual([{ timeMs: 2, provenMs: 2 }]);
  expect(ownShareOf({ ...thread, partitionCount: null }).proofs).toEqual([]);
});

test.each([
  [new HttpError(404, "no such route"), "RUNNING", "unknown"],
  [new HttpError(404, "no such route"), "ERROR", "stalled"],
  [new HttpError(500, "broken"), "RUNNING", "stalled"],
  [new Error("timeout"), "RUNNING", "stalled"],
] as const)("after %s from another server, a query in the state %s is %s", (error, state, wanted) => {
  const own = { ...step, obstacle: obstacleOf({ ...healthy, state }) };
  const others = new Map([["b:1", stepsAfterFailure(error)]]);
  expect(joinedStep(own, others)).toMatchObject({ tasks: [], obstacle: { state: wanted } });
});
