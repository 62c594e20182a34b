// A notice about values lasts as long as the copy is wrong.
import { MemoryNoticeBoard } from "@blumfeld/connect";
import { silentLogger } from "@blumfeld/host/logging";
import { NoticeStore } from "@blumfeld/service/notices";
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

test.each([
  ["on an empty board", 0, "a"],
  ["on a full board", 200, "a"],
  ["with a long subject", 0, "a".repeat(500)],
])("a loss %s is stored once, and again after its dismissal", async (_, otherCount, about) => {
  const store = NoticeStore.inDocument(null, { clock: { wallMs: () => 0 }, logger: silentLogger });
  const board = store.boardOf("shop");
  for (let count = 0; count < otherCount; count++)
    await board.raise({ subject: `${count}`, kind: "doubtful", text: "another loss" });
  const raise = vi.spyOn(board, "raise");
  const notices = new Notices(undefined, { board, connector: "shop" });
  async function loseInThreePolls(): Promise<void> {
    for (let poll = 0; poll < 3; poll++) {
      notices.loseValues("s.t", about, "one value");
      await notices.store();
    }
  }
  await loseInThreePolls();
  expect(raise).toHaveBeenCalledOnce();
  await store.dismiss("shop", null);
  await loseInThreePolls();
  expect(board.list()).toMatchObject([{ text: "one value" }]);
});
