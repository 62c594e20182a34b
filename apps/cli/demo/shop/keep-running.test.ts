// Tests after which failures a part of the demo starts again.
import { clientError } from "@blumfeld/client/base/errors.ts";
import { systemTimers } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { keepRunning } from "./keep-running.ts";

const atOnce = { after: (_delayMs: number, callback: () => void) => systemTimers.after(0, callback) };

test("a part goes on after the timeouts that a sleep causes", async () => {
  const work = vi
    .fn()
    .mockRejectedValueOnce(clientError("CLIENT_DELIVERY_TIMEOUT", "late"))
    .mockRejectedValueOnce(clientError("CLIENT_TIMEOUT", "late"));
  await keepRunning(work, atOnce, new AbortController().signal);
  expect(work).toHaveBeenCalledTimes(3);
});

test.each([
  clientError("UNKNOWN_TOPIC_OR_PARTITION", "deleted"),
  clientError("CLIENT_RECORD_TOO_LARGE", "large"),
  new Error("the disk is full"),
])("%s ends a part, and is reported unless the demo is stopping", async (error) => {
  const stopping = new AbortController();
  const run = () => keepRunning(() => Promise.reject(error), atOnce, stopping.signal);
  await expect(run()).rejects.toBe(error);
  const running = run();
  stopping.abort();
  await expect(running).resolves.toBeUndefined();
});
