// When work that drops its records gets a stored notice.
import { Evidence } from "@blumfeld/core/freshness";
import { expect, test } from "vitest";
import { DropNotice } from "./drop-notice.ts";
import { MemoryNoticeBoard } from "./memory-notice-board.ts";

function work() {
  const board = new MemoryNoticeBoard();
  const notice = new DropNotice(board, "Look.");
  const evidence = new Evidence({ wallMs: () => 0 });
  const subjectsAfter = async (read: number, dropped: number): Promise<string[]> => {
    evidence.onTotals(read, dropped);
    await notice.update(evidence.droppedInBulk);
    return board.list().map(({ kind, subject }) => `${kind} ${subject}`);
  };
  return { board, evidence, subjectsAfter };
}

test.each([
  [9, 9, 0],
  [10, 10, 1],
  [100, 89, 0],
  [100, 90, 1],
])("of %i records %i are dropped, which makes %i notices", async (read, dropped, count) => {
  expect(await work().subjectsAfter(read, dropped)).toHaveLength(count);
});

test("the notice returns after a dismissal only with further drops, and outlasts good records", async () => {
  const { board, subjectsAfter } = work();
  await subjectsAfter(20, 20);
  await board.withdraw("dropped");
  expect(await subjectsAfter(20, 20)).toEqual([]);
  await subjectsAfter(21, 21);
  expect(await subjectsAfter(99, 21)).toEqual(["missing dropped"]);
});

test("a row of drops gets its notice although nobody has looked at its beginning or before its end", async () => {
  const { board, evidence, subjectsAfter } = work();
  await subjectsAfter(12, 12);
  await board.withdraw("dropped");
  evidence.onTotals(13, 12);
  evidence.onTotals(18, 17);
  evidence.onTotals(23, 22);
  evidence.onTotals(25, 24);
  expect(await subjectsAfter(26, 24)).toEqual(["missing dropped"]);
  expect(board.list()[0]?.text).toContain("at least 24 were dropped");
});

test("a notice about skipped records is enough", async () => {
  const { board, subjectsAfter } = work();
  await board.raise({ subject: "skipped:orders", kind: "missing", text: "" });
  expect(await subjectsAfter(20, 20)).toEqual(["missing skipped:orders"]);
});
