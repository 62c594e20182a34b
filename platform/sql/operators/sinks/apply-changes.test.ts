import { expect, test } from "vitest";
import { Backlogs } from "../base/backlog.ts";
import { type Row, rowKindNames, rowKinds } from "../base/row.ts";
import { ApplyChanges, asTombstone, incompleteRowWaitMs } from "./apply-changes.ts";

const { delete: remove, insert, updateAfter, updateBefore } = rowKinds;

function subject({ isNew = true, readsFromBeginning = true, ttlMs = 0 }) {
  const operator = new ApplyChanges({
    columns: ["id", "note"],
    key: [0],
    readsFromBeginning,
    placeholders: [[1, (value) => value === "?"]],
    changeColumns: [],
    ttlMs,
    missingValue: ([id]) => `no value for ${id}`,
    missingOldRow: ([id]) => `no old row for ${id}`,
  });
  if (isNew) operator.start();
  const sent: string[] = [];
  const onRow = (kind: number, row: Row) => void sent.push(`${rowKindNames[kind]} ${row.join(" ")}`);
  return { operator, sent, input: operator.open({ onRow, onWatermark() {}, onIdle() {} }) };
}

test("a row with an unknown value waits for a change that completes or deletes it, and then fails the job", () => {
  const { input, operator, sent } = subject({});
  for (const id of [1, 2, 3]) input.onRow(updateAfter, [id, "?"]);
  operator.onClock(1000);
  input.onRow(remove, [1, null]);
  input.onRow(updateAfter, [2, "known"]);
  operator.onClock(1000 + incompleteRowWaitMs - 1);
  expect(sent).toEqual(["+I 2 known"]);
  expect(() => operator.onClock(1000 + incompleteRowWaitMs)).toThrow("no value for 3");
});

test("a job that starts late trusts the old row of an unknown key once", () => {
  const { input, sent } = subject({ readsFromBeginning: false });
  for (let repeat = 0; repeat < 2; repeat++) {
    input.onRow(updateBefore, [1, "old"]);
    input.onRow(updateAfter, [1, "new"]);
    input.onRow(remove, [2, "gone"]);
    input.onRow(remove, asTombstone([3, null]));
    input.onRow(updateAfter, [4, "first seen"]);
  }
  expect(sent).toEqual(["-U 1 old", "+U 1 new", "-D 2 gone", "+I 4 first seen"]);
});

test("a job that resumes without kept rows refuses an update of an unknown key without its old row", () => {
  const { input, sent } = subject({ isNew: false });
  input.onRow(insert, [1, "a"]);
  input.onRow(updateAfter, [1, "b"]);
  expect(sent).toEqual(["+I 1 a", "-U 1 a", "+U 1 b"]);
  expect(() => input.onRow(updateAfter, [2, "b"])).toThrow("no old row for 2");
});

test("a truncate pauses between its deletions, and later changes wait for it", () => {
  const { input, operator, sent } = subject({});
  for (const id of [1, 2, 3, 4, 5]) input.onRow(insert, [id, "a"]);
  sent.length = 0;
  const backlogs = new Backlogs(2);
  operator.backlog.all = backlogs;
  input.kept!.truncate("first");
  input.onRow(insert, [5, "b"]);
  input.kept!.truncate("second");
  input.onRow(insert, [1, "c"]);
  expect(sent.length).toBeLessThan(5);
  while (!backlogs.isEmpty) backlogs.resumeNext();
  expect(sent).toEqual(["-D 1 a", "-D 2 a", "-D 3 a", "-D 4 a", "-D 5 a", "+I 5 b", "-D 5 b", "+I 1 c"]);
});

test("with a time to live, all rows are known until the first one since the last truncate can have expired", () => {
  const { input, operator, sent } = subject({ ttlMs: 100 });
  let nowMs = 1000;
  operator.host = { now: () => nowMs, onDropped() {} };
  const isCompleteAt = (ms: number): boolean => {
    nowMs = ms;
    return input.kept!.isComplete;
  };
  input.onRow(insert, [1, "a"]);
  expect([isCompleteAt(1100), isCompleteAt(1099)]).toEqual([false, true]);
  input.kept!.truncate("first");
  // The source repeats an update from before the truncate, whose old row is gone.
  input.onRow(updateBefore, [1, "old"]);
  input.onRow(updateAfter, [1, "a"]);
  expect(sent).toEqual(["+I 1 a", "-D 1 a", "+I 1 a"]);
  expect([isCompleteAt(1198), isCompleteAt(1199)]).toEqual([true, false]);
});
