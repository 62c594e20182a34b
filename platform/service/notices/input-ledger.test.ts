// Tests what counts as a gap. Each call of `start` is a new run of the same reader.
import { expect, test } from "vitest";
import { InputLedger, type InputMark, type OpenedInput } from "./input-ledger.ts";
import { MemoryNoticeBoard } from "./memory-notice-board.ts";

const place = { topic: "events", partition: 0 };
const deleted = (offset: number, nextOffset: number) => ({ ...place, reason: "deleted", offset, nextOffset }) as const;

function reader() {
  const board = new MemoryNoticeBoard();
  const marks = new Map<string, InputMark>();
  const state = { nowMs: 0, writes: 0 };
  const set = (changed: ReadonlyMap<string, InputMark>): void => {
    state.writes += changed.size;
    for (const [name, mark] of changed) marks.set(name, mark);
  };
  const start = async (input: Partial<OpenedInput> = {}) => {
    const ledger = new InputLedger(board, { get: (name) => marks.get(name) ?? null, set }, () => state.nowMs);
    await ledger.open([{ ...place, topicId: "one", partitionCount: 1, firstOffset: 0, offset: null, ...input }]);
    return ledger;
  };
  return {
    start,
    state,
    board,
    said: () =>
      board
        .list()
        .map(({ text }) => text)
        .join("\n"),
  };
}

test("a first start is no gap, even if the sink asks for offset 0 each time", async () => {
  const { said, start } = reader();
  for (let run = 0; run < 2; run++) await (await start({ firstOffset: 150 })).onGap(deleted(0, 150));
  expect(said()).toBe("");
});

test("the lost beginning of a table's changes is a gap, also after a crash before the first record", async () => {
  const { board, said, start } = reader();
  await (await start({ firstOffset: 150 })).onFirstRecord(place, false);
  expect(said()).toBe("");
  await (await start({ firstOffset: 150 })).onFirstRecord(place, true);
  expect(said()).toContain("offsets 0 to 149 of partition 0");
  await board.withdraw("gap:events-0");
  await (await start({ firstOffset: 150, offset: 160 })).onFirstRecord(place, true);
  expect(said()).toBe("");
});

test("gaps of one partition add up in one notice, whose length is bounded", async () => {
  const { board, said, start } = reader();
  const ledger = await start({ offset: 100 });
  for (const gap of [deleted(100, 120), deleted(100, 150), deleted(300, 301)]) await ledger.onGap(gap);
  expect(said()).toContain("offsets 100 to 149, 300 to 300 of partition 0 of the topic events");
  for (let at = 4; at < 50; at++) await ledger.onGap(deleted(at * 100, at * 100 + 10));
  expect(said()).toMatch(/offsets 100 to 149, (\d+ to \d+, ){6}4900 to 4909 and others of/);
  expect(board.list()).toMatchObject([{ subject: "gap:events-0", kind: "missing" }]);
});

test("a reader without an offset has a gap if it had begun before the first record that is left", async () => {
  const neverCommitted = reader();
  await neverCommitted.start();
  await neverCommitted.start({ firstOffset: 50 });
  expect(neverCommitted.said()).toContain("offsets 0 to 49 of");
  for (const [firstOffset, text] of [[100, /^$/] as const, [150, /offsets 100 to 149 of/] as const]) {
    const expired = reader();
    (await expired.start()).advance([{ ...place, offset: 100, recordsEnd: 100, position: 100 }], true);
    await expired.start({ firstOffset });
    expect(expired.said()).toMatch(text);
  }
});

test("a partition that was added later has to be read from offset 0, unlike one of the first start", async () => {
  const { said, start } = reader();
  await start({ partitionCount: 2 });
  await start({ partition: 1, partitionCount: 2, firstOffset: 9 });
  expect(said()).toBe("");
  await start({ partition: 2, partitionCount: 3, firstOffset: 9 });
  expect(said()).toContain("offsets 0 to 8 of partition 2");
});

test("deleted transaction markers are no gap, but records behind them are", async () => {
  const { said, start } = reader();
  (await start()).advance([{ ...place, offset: 100, recordsEnd: 100, position: 101 }], true);
  await (await start({ offset: 100, firstOffset: 101 })).onGap(deleted(100, 101));
  expect(said()).toBe("");
  await (await start({ offset: 100, firstOffset: 110 })).onGap(deleted(100, 110));
  expect(said()).toContain("offsets 101 to 109 of");
});

test("a dismissed gap does not come back at the next start, although no record has come since", async () => {
  const { board, said, start } = reader();
  const ledger = await start({ offset: 100, firstOffset: 150 });
  await ledger.onGap(deleted(100, 150));
  ledger.advance([{ ...place, offset: null, recordsEnd: null, position: 150 }], true);
  await board.withdraw("gap:events-0");
  await (await start({ offset: 100, firstOffset: 150 })).onGap(deleted(100, 150));
  expect(said()).toBe("");
});

test("another topic of the same name is noticed once", async () => {
  const { board, said, start } = reader();
  await start({ offset: 100 });
  await start({ topicId: "two" });
  expect(said()).toMatch(/topic events was deleted and created again, when its partition 0 .* up to offset 100/);
  await board.withdraw("recreated:events-0");
  await start({ topicId: "two" });
  expect(said()).toBe("");
});

test("the mark of a busy partition is stored once an hour, and when it comes to rest", async () => {
  const { start, state } = reader();
  const ledger = await start();
  const reach = (offset: number) => ledger.advance([{ ...place, offset, recordsEnd: offset, position: offset }], false);
  for (let minute = 1; minute <= 90; minute++, state.nowMs += 60_000) reach(minute);
  expect(state.writes).toBe(2);
  for (let times = 0; times < 3; times++) reach(90);
  expect(state.writes).toBe(3);
});
