import { expect, test } from "vitest";
import { type JoinSideOptions, type Row, rowKindNames, rowKinds, SemiJoin } from "../index.ts";

const side: JoinSideOptions = {
  key: [0],
  nullsMatch: [false],
  uniqueKey: [0],
  isInsertOnly: false,
  columnCount: 2,
  ttlMs: 0,
  leavesOutBefore: true,
};

test.each([
  { name: "EXISTS", isAnti: false, expected: ["+I 1 p", "-D 1 p", "+U 1 p", "-D 1 p"] },
  { name: "NOT EXISTS", isAnti: true, expected: ["+I 1 p", "-D 1 p", "+I 1 p", "-D 1 p", "+I 1 p"] },
])("$name follows updates that come without their old rows", ({ expected, isAnti }) => {
  const join = new SemiJoin({ left: side, right: side, isAnti, condition: (row) => (row[3] as number) < 12 });
  const sent: string[] = [];
  join.output = {
    onRow: (kind: number, row: Row) => sent.push(`${rowKindNames[kind]} ${row.join(" ")}`),
    onWatermark() {},
    onIdle() {},
  };
  join.onRow(0, rowKinds.insert, [1, "p"]);
  join.onRow(1, rowKinds.insert, [1, 10]);
  join.onRow(1, rowKinds.updateAfter, [1, 12]);
  join.onRow(1, rowKinds.updateAfter, [1, 11]);
  join.onRow(1, rowKinds.updateAfter, [1, 13]);
  expect(sent).toEqual(expected);
});
