// A notice about values lasts as long as the copy is wrong.
import { MemoryNoticeBoard } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { Notices } from "./notices.ts";

test("a notice about values outlives its task, until the table is read again", async () => {
  const board = new MemoryNoticeBoard();
  const first = new Notices(undefined, { board, connector: "shop" });
  first.setUntilRead("s.t", "values of a", "one value");
  first.setUntilRead("s.t", "values of a", "another value");
  await first.store();
  const restarted = new Notices(undefined, { board, connector: "shop" });
  await restarted.store();
  expect(board.list()).toMatchObject([{ kind: "doubtful", text: "one value", repair: "blum resync shop s.t" }]);
  restarted.repair("s.t", "rows");
  await restarted.store();
  expect(board.list()).toEqual([]);
});
