// Tests marks as dated copies of offsets, and what becomes of them when the topic is replaced by its copy.
import { offsetCopyAgeMsMax } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import type { GapReader } from "./gap-notices.ts";
import { InputLedger, type InputMark, type InputProgress, type OpenedInput } from "./input-ledger.ts";
import { MemoryNoticeBoard } from "./memory-notice-board.ts";

const place = { topic: "events", partition: 1 };
const ancestors = [{ id: "original", ends: [99, 10] }];
const copy = { id: "copy", ancestors };
const usual: InputMark = { topicId: "original", partitionCount: 2, start: 2, offset: 5, empty: null };

function reader(stored: Partial<InputMark> | null, options: GapReader = {}) {
  const board = new MemoryNoticeBoard();
  const marks = new Map<string, InputMark>(stored && [["events-1", { ...usual, ...stored }]]);
  const state = { nowMs: 1000, writes: 0 };
  const set = (changed: ReadonlyMap<string, InputMark>): void => {
    state.writes += changed.size;
    for (const [name, mark] of changed) marks.set(name, mark);
  };
  const nowMs = () => state.nowMs;
  const ledger = new InputLedger(board, { get: (name) => marks.get(name) ?? null, set }, nowMs, nowMs, options);
  const open = (input: Partial<OpenedInput> = {}) =>
    ledger.open([{ ...place, topicId: "copy", ancestors, partitionCount: 2, firstOffset: 0, offset: null, ...input }]);
  const advance = (progress: Partial<InputProgress> = {}) =>
    ledger.advance([{ ...place, offset: null, recordsEnd: null, position: null, ...progress }], false);
  return { advance, board, ledger, marks, open, state, mark: () => marks.get("events-1")! };
}

test("a mark becomes a copy with the first stored offset, and is written at once", async () => {
  const { advance, ledger, mark, open } = reader(null);
  expect([ledger.copyOf(place, copy), ledger.offsetOf(place)]).toEqual([null, null]);
  await open();
  advance({ recordsEnd: 4 });
  expect(ledger.copyOf(place, copy)).toBeNull();
  advance({ offset: 0 });
  expect(ledger.copyOf(place, copy)).toMatchObject({ offset: 0, committedMs: 1000, isInherited: false });
  advance({ offset: 3, position: 4 });
  expect([mark().offset, ledger.offsetOf(place)]).toEqual([3, 3]);
});

test("the copy of an idle reader is written again only for a new date", async () => {
  const { advance, mark, open, state } = reader({});
  await open({ offset: 5 });
  state.nowMs++;
  advance();
  expect([mark().committedMs, state.writes]).toEqual([1000, 1]);
  state.nowMs += offsetCopyAgeMsMax;
  advance();
  expect(mark()).toMatchObject({ offset: 5, committedMs: state.nowMs });
});

test("an offset holds in a topic's copy up to where the histories part, and not in another topic", () => {
  const { ledger } = reader({ offset: 15, partitionCount: 20 });
  expect(ledger.copyOf(place, copy)).toMatchObject({ offset: 10, isInherited: true });
  expect(ledger.copyOf(place, { id: "other" })).toBeNull();
});

test.each([
  [10, [5, 10]],
  [11, null],
])("offsets that were empty up to %i count as %j in the copy", async (until, empty) => {
  for (const offset of [5, 15]) {
    const { mark, open } = reader({ empty: [5, until] });
    await open({ offset });
    expect(mark().empty).toEqual(empty);
  }
});

test.each([
  [{ offset: 15 }, null, { start: 2, offset: 10 }],
  [{ start: 12, offset: 15 }, null, { start: 10, offset: 10 }],
  [{ offset: 5 }, 15, { start: 2, offset: 10 }],
])("the mark %j with the offset %s moves back to %j", async (stored, offset, wanted) => {
  const { board, ledger, mark, open } = reader(stored, { rebuild: "rebuild" });
  await open({ offset });
  expect(mark()).toMatchObject({ ...wanted, lost: [10, 15] });
  expect([9, 15, 16].map((each) => ledger.rewound(place, each))).toEqual([9, 10, 16]);
  expect(board.list()).toMatchObject([{ repair: "rebuild" }]);
});

test("the offset of a reader whose marks lag may already be one of the copy", async () => {
  const { board, mark, open } = reader({}, { isPositionOld: true });
  await open({ offset: 15 });
  expect([mark().offset, board.list()]).toEqual([15, []]);
});

test("lost offsets are remembered until the reader has got a record among them", async () => {
  const { advance, mark, open, state } = reader({ offset: 15 });
  await open({ offset: 15 });
  advance({ offset: 10 });
  expect([mark().lost, state.writes]).toEqual([[10, 15], 1]);
  advance({ offset: 11 });
  expect(mark().lost).toBeUndefined();
});

test.each([
  [{ nextOffset: 10 }, [10, 15], 0],
  [{ nextOffset: 8, abortedFrom: 6 }, [10, 15], 0],
  [{ nextOffset: 11, abortedFrom: 10 }, [11, 12], 1],
  [{ nextOffset: 0 }, [0, 12], 1],
])("after a dismissed loss from offset 10, the gap %j loses %j and raises %i notices", async (gap, lost, count) => {
  const { advance, board, ledger, mark, open } = reader({ topicId: "copy", lost: [10, 15] });
  await open();
  await ledger.onGap({ ...place, reason: "diverged", offset: 12, ...gap });
  advance();
  expect([mark().lost, board.list().length, ledger.rewound(place, 12)]).toEqual([lost, count, lost[0]]);
});

test("a loss is stored also for a partition that has no mark yet, but not for a topic that was created again", async () => {
  const { board, ledger, mark } = reader(null, { rebuild: "rebuild" });
  await ledger.onGap({ ...place, reason: "recreated", offset: 15, nextOffset: 0 });
  expect([mark(), board.list()[0]!.repair]).toEqual([undefined, "rebuild"]);
  await ledger.onGap({ ...place, reason: "diverged", offset: 15, nextOffset: 10 });
  expect(mark()).toMatchObject({ topicId: "", start: 0, offset: 0, lost: [10, 15] });
});

test("an earlier topic is known by the mark, and then by the notice", async () => {
  const { board, ledger, open } = reader({}, { rebuild: "rebuild" });
  await board.raise({ subject: "rows", kind: "doubtful", text: "" });
  expect([copy, { id: "other" }].map((topic) => ledger.hasReadEarlierTopic(place, topic))).toEqual([false, true]);
  await open({ topicId: "other", ancestors: [] });
  expect([ledger.hasReadEarlierTopic(place, { id: "other" }), board.list()[1]!.repair]).toEqual([true, "rebuild"]);
});

test.each([
  ["original", 0],
  ["other", 7],
])("if the topic %s had only one partition, a second one is read from offset %i", async (topicId, start) => {
  const { mark, marks, open } = reader(null);
  marks.set("events-0", { ...usual, topicId, partitionCount: 1 });
  await open({ firstOffset: 7 });
  expect(mark().start).toBe(start);
});
