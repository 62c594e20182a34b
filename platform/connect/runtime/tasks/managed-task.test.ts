// The status of a task says that it waits for as long as it does.
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { waitingText, waitReasonOf } from "../../client/waiting.ts";
import { Secrets } from "../config/secrets.ts";
import { ManagedTask, type ManagedTaskOptions } from "./managed-task.ts";

test("neither a pause nor a slow call hides that a task waits", async () => {
  const onTaskState = vi.fn();
  const run = vi.fn().mockRejectedValueOnce(new Error("no login"));
  const restarted = new Promise((resolve) => run.mockImplementation(resolve));
  const options = {
    id: { connector: "shop", task: 0 },
    resolve: async () => ({ config: {}, secrets: new Secrets([]), actor: null }),
    restarts: { failed: () => ({ delayMs: 0 }), describe: () => "" },
    listener: { onTaskState },
    logger: silentLogger,
    clock: systemClock,
    timers: systemTimers,
    run,
  };
  const task = new ManagedTask(options as unknown as ManagedTaskOptions, false);
  const reason = () => waitReasonOf([{ trace: onTaskState.mock.lastCall![2] }]);
  task.start();
  await restarted;
  task.started({ reportsPolls: true });
  expect(reason()).toContain("no login");
  task.waiting("slow");
  expect(reason()).toBe("slow");
  task.waiting(null);
  task.noticed(null);
  expect(reason()).toBeNull();
  task.waiting(waitingText);
  task.setPaused(true);
  expect(reason()).toBeNull();
  task.setPaused(false);
  expect(reason()).toBe(waitingText);
  await task.stop(1000);
});
