// Tests what the store keeps, across restarts and within its bounds.
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import type { NoticeInit } from "./notice.ts";
import { noticeCountMax, textCharsMax } from "./notice-bounds.ts";
import { markCountMax, NoticeStore } from "./notice-store.ts";
import { passingNotices } from "./shown-notices.ts";

function stored() {
  const state = { text: null as string | null, saves: 0, nowMs: 0, isFull: false, deleted: "" };
  const save = (text: string): void => {
    if (state.isFull) throw new Error("the disk is full");
    state.text = text;
    state.saves++;
  };
  const options = {
    clock: { wallMs: () => ++state.nowMs },
    logger: silentLogger,
    exists: (owner: string) => owner !== state.deleted,
  };
  return { state, open: () => NoticeStore.inDocument({ text: state.text, save }, options) };
}

const lost = (subject: string, text = "lost"): NoticeInit => ({ subject, kind: "missing", text });
const mark = { topicId: "id", partitionCount: 1, start: 0, offset: 5, empty: null };

test("a notice keeps its time across restarts and new texts, and an equal one is not written again", async () => {
  const { open, state } = stored();
  await open().boardOf("a").raise(lost("t", "one"));
  const notice = { ...lost("t", "two"), table: "shop.t", repair: "blum resync" };
  await open().boardOf("a").raise(notice);
  await open().boardOf("a").raise(notice);
  expect([open().of("a"), open().of("b"), state.saves]).toEqual([[{ ...notice, sinceMs: 1 }], [], 2]);
});

test("changes that nobody has awaited happen in their order", async () => {
  const board = stored().open().boardOf("a");
  await Promise.all([board.raise(lost("x")), board.withdraw("x"), board.withdraw("y"), board.raise(lost("y"))]);
  expect(board.list().map(({ subject }) => subject)).toEqual(["y"]);
});

test("a notice that could not be stored rejects, and the next attempt stores it", async () => {
  const { open, state } = stored();
  const board = open().boardOf("a");
  state.isFull = true;
  await expect(board.raise(lost("x"))).rejects.toThrow("the disk is full");
  state.isFull = false;
  await board.raise(lost("x"));
  expect(open().of("a")).toHaveLength(1);
});

test("beyond the bound, one notice stands for the others, and keeps their worst kind", async () => {
  const board = stored().open().boardOf("a");
  await Promise.all(Array.from({ length: noticeCountMax + 5 }, (_, at) => board.raise(lost(`t${at}`))));
  await board.raise({ subject: "last", kind: "doubtful", text: "the last one" });
  expect(board.list()).toHaveLength(noticeCountMax + 1);
  expect(board.list().at(-1)).toMatchObject({ kind: "missing", text: expect.stringContaining("the last one") });
});

test("long parts are shortened, but a command never is, and long subjects stay apart", async () => {
  const board = stored().open().boardOf("a");
  const long = "x".repeat(10_000);
  for (const end of ["1", "2"]) await board.raise({ ...lost(long + end, long), repair: long });
  expect(board.list().map(({ repair, text }) => [repair, text.length])).toEqual(
    Array(2).fill([undefined, textCharsMax]),
  );
  await board.withdraw(`${long}1`);
  expect(board.list()).toHaveLength(1);
  await expect(board.raise({ subject: "s", kind: "bad", text: "" } as never)).rejects.toThrow('has the kind "bad"');
});

test("nothing stays of a deleted connector, whatever its last task still raises", async () => {
  const { open, state } = stored();
  const store = open();
  await store.boardOf("a").raise(lost("x"));
  store.marksOf("a").set(new Map([["t-0", mark]]));
  await store.flush();
  expect(open().marksOf("a").get("t-0")).toEqual(mark);
  state.deleted = "a";
  await store.forget("a");
  await store.boardOf("a").raise(lost("y"));
  store.marksOf("a").set(new Map([["t-0", mark]]));
  expect([store.owners, state.text]).toEqual([[], "{}"]);
});

test("the oldest marks make room for new ones", async () => {
  const store = NoticeStore.inDocument(null, { clock: { wallMs: () => 0 }, logger: silentLogger });
  const marks = store.marksOf("a");
  marks.set(new Map(Array.from({ length: markCountMax + 1 }, (_, at) => [`t-${at}`, mark])));
  await store.flush();
  expect([marks.get("t-0"), marks.get("t-1")]).toEqual([null, mark]);
});

test("records of other kinds are ignored, and damaged ones throw", () => {
  const store = stored().open();
  store.replay({ key: "status-connector-a", value: "{" });
  expect(() => store.replay({ key: 'blumfeld-notice-["a","s"]', value: '{"kind":"missing"}' })).toThrow("has no time");
  expect(store.owners).toEqual([]);
});

test("each line of a task's report is a passing notice", () => {
  expect(passingNotices("task-0", "one\n\ntwo", 7)).toEqual([
    { subject: "task-0", kind: "doubtful", text: "one", sinceMs: 7, isPassing: true },
    { subject: "task-0.2", kind: "doubtful", text: "two", sinceMs: 7, isPassing: true },
  ]);
});

test("offsets that a user has chosen replace the marks, and null removes one", async () => {
  const { open, state } = stored();
  const store = open();
  await store.moveMarks("a", new Map());
  expect([store.markNamesOf("a"), state.saves]).toEqual([[], 0]);
  store.marksOf("a").set(new Map(["t-0", "t-1"].map((name) => [name, mark])));
  await store.flush();
  await store.moveMarks("a", new Map(Object.entries({ "t-0": 70, "t-1": null, "u-0": 70 })));
  const moved = { topicId: "", start: 70, offset: 70, empty: null, committedMs: state.nowMs };
  expect(open().markNamesOf("a").map(open().marksOf("a").get)).toEqual([
    { ...moved, partitionCount: 1 },
    { ...moved, partitionCount: Number.MAX_SAFE_INTEGER },
  ]);
});

test("a flush waits for a notice that nobody has awaited", async () => {
  const store = stored().open();
  for (const subject of ["x", "y"]) void store.boardOf("a").raise(lost(subject));
  await store.flush();
  expect(store.of("a")).toHaveLength(2);
});
