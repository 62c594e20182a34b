import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { RetriableError } from "../../api/connector.ts";
import type { TaskControl } from "../base/task-control.ts";
import { slowCallMs, TaskRetrier } from "./task-retrier.ts";

test("the status says that a call takes long until it returns, and many quick calls are no slow one", () => {
  let nowMs = 0;
  const timers = new Set<{ readonly atMs: number; readonly run: () => void }>();
  const statuses: (string | null)[] = [];
  const control = {
    id: { connector: "slow", task: 0 },
    signal: new AbortController().signal,
    logger: silentLogger,
    clock: { monotonicMs: () => nowMs },
    timers: {
      after(delayMs: number, run: () => void) {
        const timer = { atMs: nowMs + delayMs, run };
        timers.add(timer);
        return { cancel: () => timers.delete(timer) };
      },
    },
    waiting: (reason: string | null) => statuses.push(reason),
  } as unknown as TaskControl;
  const pass = (ms: number): void => {
    nowMs += ms;
    for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.run();
  };
  const retrier = new TaskRetrier(control, -1);
  retrier.peer = "mysql://db/shop";
  for (let call = 0; call < 5; call++) {
    retrier.begin();
    pass(slowCallMs - 1);
    retrier.succeeded();
  }
  expect(statuses).toEqual([]);
  retrier.begin();
  pass(slowCallMs);
  expect(statuses).toEqual(["Has waited for the other system for more than 30 s. It is mysql://db/shop."]);
  retrier.succeeded();
  expect(statuses.at(-1)).toBeNull();
  retrier.failed(new RetriableError("no connection"));
  retrier.begin();
  pass(slowCallMs);
  expect(statuses.at(-1)).toContain("no connection");
  retrier.begin();
  retrier.close();
  expect(timers.size).toBe(0);
});
