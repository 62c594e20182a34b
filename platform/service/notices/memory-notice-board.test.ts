// Tests the notice board that other tests use.
import { expect, test } from "vitest";
import { MemoryNoticeBoard } from "./memory-notice-board.ts";

test("raising a subject again replaces the text and keeps the time, until it is withdrawn", async () => {
  let nowMs = 0;
  const board = new MemoryNoticeBoard(() => ++nowMs);
  await board.raise({ subject: "a", kind: "doubtful", text: "one", table: "t" });
  await board.raise({ subject: "a", kind: "missing", text: "two" });
  expect(board.list()).toEqual([{ subject: "a", kind: "missing", text: "two", sinceMs: 1 }]);
  await board.withdraw("a");
  await board.withdraw("never raised");
  expect(board.list()).toEqual([]);
});
