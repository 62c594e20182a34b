// Tests which value a subquery such as `(SELECT COUNT(*) FROM …)` has if it finds no rows.
import { expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";

const answers = (value: string): unknown =>
  finalRows(`SELECT a, (SELECT ${value} FROM i WHERE i.a = o.a) FROM o`, {
    i: ["(a INT, b INT) WITH ('connector' = 'rows')", ["+I", 1, 10]],
    o: ["(a INT) WITH ('connector' = 'rows')", ["+I", 1], ["+I", 2]],
  });

test.each([
  ["COUNT(*)", "1", "0"],
  ["COUNT(*) + 1", "2", "1"],
  ["NULLIF(COUNT(*), 1)", null, "0"],
  ["COALESCE(MAX(b), 5)", 10, 5],
  ["MAX(b) + 1", 11, null],
])("%s", (value, found, missing) => {
  expect(answers(value)).toEqual([
    [1, found],
    [2, missing],
  ]);
});
