// The attempts to lock tables, with a session that only notes its statements.
import { RetriableError } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import { blockingCheck, lockAllOrNone } from "./locks.ts";

/** Returns the statements and pauses, and the error if there is one. Each attempt fails with the next state. */
async function stepsOf(timeoutMs: number, ...states: string[]): Promise<unknown[]> {
  const steps: unknown[] = [];
  const query = async (sql: string): Promise<never[]> => {
    steps.push(sql);
    return [];
  };
  const after = (delayMs: number, callback: () => void) => {
    steps.push(delayMs);
    callback();
    return { cancel() {} };
  };
  await lockAllOrNone({ session: { query }, timers: { after }, waitMs: 50, timeoutMs }, async () => {
    if (states.length > 0) throw new Error(`SQLSTATE ${states.shift()}`);
  }).catch((error: Error) => steps.push(error.message));
  return steps;
}

const begin = "SET LOCAL lock_timeout = 50; SAVEPOINT locks";
const unlock = "ROLLBACK TO locks";

test("no lock is held during a pause", async () => {
  expect(await stepsOf(0, "55P03", "40P01")).toEqual([begin, unlock, 50, unlock, 100, "RELEASE locks"]);
});

test("the attempts end at the timeout, and at any other error", async () => {
  expect(await stepsOf(150, "55P03", "55P03")).toEqual([begin, unlock, 50, "SQLSTATE 55P03"]);
  expect(await stepsOf(0, "42501")).toEqual([begin, "SQLSTATE 42501"]);
});

test("another session is asked who waits for the snapshot, whose own session is busy", async () => {
  const own = vi.fn().mockResolvedValue([{ pid: "42" }]);
  const outside = vi.fn().mockResolvedValueOnce([]).mockResolvedValueOnce([{}]);
  const isBlocking = await blockingCheck({ query: own }, { query: outside });
  expect([await isBlocking(), await isBlocking()]).toEqual([false, true]);
  expect(own).toHaveBeenCalledOnce();
  expect(outside).toHaveBeenCalledWith(expect.stringContaining("pg_blocking_pids"), ["42"]);
  outside.mockRejectedValueOnce(new RetriableError("lost")).mockRejectedValueOnce(new Error("denied"));
  expect(await isBlocking()).toBe(true);
  await expect(isBlocking()).rejects.toThrow("denied");
});
