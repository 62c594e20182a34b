import { markIntervalMs } from "@blumfeld/core/freshness";
import { expect, test } from "vitest";
import { TaskCounts } from "./task-counts.ts";

test("a source whose end is hidden is judged only while it has a recent proof", () => {
  let nowMs = 1000;
  const counts = new TaskCounts({ wallMs: () => nowMs, monotonicMs: () => 0 });
  expect(counts.canProve).toBe(true);
  counts.isEndHidden = () => true;
  expect(counts.canProve).toBe(false);
  counts.evidence.intervalMs = 7;
  counts.evidence.prove({ timeMs: nowMs });
  nowMs += 7 + 3 * markIntervalMs;
  expect(counts.canProve).toBe(true);
  nowMs++;
  expect(counts.canProve).toBe(false);
});
