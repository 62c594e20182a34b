// A notice about values lasts as long as the copy is wrong.
import { MemoryNoticeBoard } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import { Notices } from "./notices.ts";

test("a notice about values outlives its task, until the table is read again", async () => {
  const board = new MemoryNoticeBoard();
  const first = new Notices(undefined, { board, connector: "shop" });
  first.loseValues("s.t", "values of a", "one value");
  first.loseValues("s.t", "values of a", "another value");
  await first.store();
  const restarted = new Notices(undefined, { board, connector: "shop" });
  await restarted.store();
  expect(board.list()).toMatchObject([{ kind: "doubtful", text: "one value", repair: "blum resync shop s.t" }]);
  restarted.repair("s.t", "rows");
  await restarted.store();
  expect(board.list()).toEqual([]);
});

test("a condition of a column is shown, but not stored", async () => {
  const board = new MemoryNoticeBoard();
  const notices = new Notices(undefined, { board, connector: "shop" });
  notices.setUntilRead("s.t", "values of a", "is omitted");
  await notices.store();
  expect([notices.text, board.list()]).toEqual(["is omitted", []]);
});

test("a loss that a full board does not list is stored only once", async () => {
  const board = new MemoryNoticeBoard();
  const raise = vi.spyOn(board, "raise").mockResolvedValue();
  const notices = new Notices(undefined, { board, connector: "shop" });
  for (let poll = 0; poll < 3; poll++) {
    notices.loseValues("s.t", "values of a", "one value");
    await notices.store();
  }
  expect(raise).toHaveBeenCalledOnce();
});
