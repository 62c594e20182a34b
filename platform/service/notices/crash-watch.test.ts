// Which ends of at-least-once work raise a notice at the next start.
import { expect, test, vi } from "vitest";
import { CrashWatch } from "./crash-watch.ts";
import type { InputMarks } from "./input-ledger.ts";

async function noticesAfter(work: (watch: CrashWatch) => void): Promise<number> {
  const stored = new Map<string, ReturnType<InputMarks["get"]>>();
  const marks: InputMarks = {
    get: (name) => stored.get(name) ?? null,
    set(changed) {
      for (const [name, mark] of changed) stored.set(name, mark);
    },
  };
  const board = { raise: vi.fn(async () => {}) };
  work(new CrashWatch(board, marks, "task-0"));
  for (const runner of ["task-1", "task-0", "task-0"]) await new CrashWatch(board, marks, runner).onStart("");
  return board.raise.mock.calls.length;
}

test("only results beyond the stored position raise a notice, once, and for their own task", async () => {
  expect(await noticesAfter(() => {})).toBe(0);
  expect(await noticesAfter((watch) => watch.onResults())).toBe(1);
  const stopCleanly = (watch: CrashWatch): void => {
    watch.onResults();
    watch.onStored();
  };
  expect(await noticesAfter(stopCleanly)).toBe(0);
});
