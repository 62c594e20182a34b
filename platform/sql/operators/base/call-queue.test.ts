// Tests the queue of asynchronous calls without a job around it.
import { expect, test } from "vitest";
import { CallQueue } from "./call-queue.ts";

const limits = { isOrdered: true, callsMax: 1, callMsMax: 0, totalMsMax: 0, retriesMax: 1, retryDelayMs: 10 };

test("calls that wait for their turn begin even if the one before them is answered at once when it is repeated", () => {
  const sent: string[] = [];
  const queue = new CallQueue(limits, () => 0);
  let tries = 0;
  queue.add((answer, fail) => {
    if (++tries === 1) fail(new Error("busy"));
    else answer(() => sent.push("first"));
  });
  queue.add((answer) => answer(() => sent.push("second")));
  queue.onClock(10);
  expect(sent).toEqual(["first", "second"]);
  expect(queue.waitingCount).toBe(0);
});
