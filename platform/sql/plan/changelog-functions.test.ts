import { expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";

test("FROM_CHANGELOG: a key of op_mapping may list several codes", () => {
  const query = `SELECT * FROM FROM_CHANGELOG(input => TABLE t, op_mapping => MAP['c, r', 'INSERT', 'd', 'DELETE'])`;
  const rows = finalRows(query, {
    t: ["(op STRING, a INT) WITH ('connector' = 'rows')", ["+I", "c", 1], ["+I", "r", 2], ["+I", "d", 1]],
  });
  expect(rows).toEqual([[2]]);
});
