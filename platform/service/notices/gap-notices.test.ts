// Tests which notices of gaps a new reading of a table ends.
import { expect, test } from "vitest";
import { gapsBefore, raiseGap } from "./gap-notices.ts";
import { MemoryNoticeBoard } from "./memory-notice-board.ts";

test("a truncate ends the gaps of its partition, and those of partitions that a new topic no longer has", async () => {
  const board = new MemoryNoticeBoard();
  const offsets = { offset: 1, nextOffset: 5 };
  for (const [topic, partition] of [["a", 0] as const, ["a", 1] as const, ["a", 2] as const, ["a-0", 0] as const])
    await raiseGap(board, { topic, partition, reason: "deleted", ...offsets });
  await board.raise({ subject: "copy-order:a-0", kind: "doubtful", text: "" });
  const ended = () => gapsBefore(board, { topic: "a", partition: 0 }, 2).map(({ subject }) => subject);
  expect(ended()).toEqual(["gap:a-0"]);
  await raiseGap(board, { topic: "a", partition: 0, reason: "recreated", ...offsets });
  expect(ended()).toEqual(["gap:a-0", "gap:a-2", "recreated:a-0"]);
});

test("a gap is added to the ranges of a notice that has them only in its text", async () => {
  const board = new MemoryNoticeBoard();
  await board.raise({ subject: "gap:a-0", kind: "missing", text: "offsets 1 to 2 and others of partition 0" });
  await raiseGap(board, { topic: "a", partition: 0, reason: "deleted", offset: 3, nextOffset: 6 });
  const offsets = { topic: "a", partition: 0, ranges: [[1, 5]], hasMore: true };
  expect(board.list()).toMatchObject([{ offsets, text: expect.stringContaining("offsets 1 to 5 and others of") }]);
});
