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

test("the notices of a changed topic say how far the reader was, and what it does next", async () => {
  const board = new MemoryNoticeBoard();
  const gap = { topic: "a", partition: 1, offset: 15, nextOffset: 10 };
  await raiseGap(board, { ...gap, reason: "recreated" }, { isPositionOld: true, rebuild: "rebuild" });
  await raiseGap(board, { ...gap, reason: "diverged" }, { continuation: "It goes on." });
  await raiseGap(board, { ...gap, reason: "deleted", offset: 8 });
  expect(board.list()).toMatchObject([
    { kind: "missing", repair: "rebuild", text: expect.stringMatching(/had been read at least up to offset 15\. /) },
    {
      text: expect.stringMatching(/had been read up to offset 15, but .* 10\. It goes on\. /),
      offsets: { topic: "a", partition: 1, ranges: [[10, 14]], hasMore: false },
    },
    { offsets: { ranges: [[8, 9]] } },
  ]);
});
