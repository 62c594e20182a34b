// A batch goes to the producer only after its sent mark is stored.
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { RetriableError } from "../../api/connector.ts";
import { type SourceTaskParts, SourceTaskRun } from "./source-task-run.ts";

test.each([
  ["is sent after the next write", false, ["mark", "wait", "mark", "send"]],
  ["is left to the next task if this one ends", true, ["mark", "wait"]],
])("a batch whose mark was not stored %s", async (_, endsInWait, expected) => {
  const stop = new AbortController();
  const steps: string[] = [];
  function beforeSend(): void {
    if (steps.push("mark") === 1) throw new RetriableError("away");
  }
  function failed(): number {
    steps.push("wait");
    if (endsInWait) stop.abort();
    return 0;
  }
  function send(): null {
    steps.push("send");
    stop.abort();
    return null;
  }
  const parts = {
    control: { clock: systemClock, timers: systemTimers, signal: stop.signal, noticed: vi.fn(), resumed: vi.fn() },
    task: {},
    marks: { beforeSend, settle: vi.fn() },
    retrier: { call: () => [{ isOffsetOnly: true }], failed, succeeded: vi.fn() },
    delivery: { send, afterPoll: () => [], finish: () => [], afterFailure: vi.fn() },
    counts: { onBatch: vi.fn(), evidence: { onProgress: vi.fn(), onTotals: vi.fn() }, errors: {} },
  };
  await new SourceTaskRun(parts as unknown as SourceTaskParts).run();
  expect(steps).toEqual(expected);
});
