// Tests joins whose rows are a bounded time apart, where no answer of Flink is recorded.
import { expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";

const definition = "(id INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'rows')";

test.each([
  ["MONTH", "2020-01-31 12:00:00.000"],
  ["YEAR", "2020-12-31 12:00:00.000"],
])("a bound of one %s has the length that the calendar gives it", (unit, later) => {
  const rows = finalRows(`SELECT a.id, b.id FROM a JOIN b ON b.ts BETWEEN a.ts AND a.ts + INTERVAL '1' ${unit}`, {
    a: [definition, ["+I", 1, "2020-01-01 00:00:00.000"]],
    b: [definition, ["+I", 2, later]],
  });
  expect(rows).toEqual([[1, 2]]);
});

test.each([
  ["JOIN", "INTERVAL '30' DAY", [["2020-01-01 00:00:00.000", "1"]]],
  ["JOIN", "INTERVAL '1' MONTH", [["2020-01-01 00:00:00.000", "1"]]],
  [
    "LEFT JOIN",
    "INTERVAL '30' DAY",
    [
      ["2020-01-01 00:00:00.000", "1"],
      ["2020-01-10 00:00:00.000", "1"],
      ["2020-06-01 00:00:00.000", "1"],
    ],
  ],
])("a window after a %s within %s gets the rows that have waited", (join, bound, wanted) => {
  const at = (day: string): string => `2020-${day} 00:00:00.000`;
  const joined = `SELECT a.ts FROM a ${join} b ON a.id = b.id AND b.ts BETWEEN a.ts AND a.ts + ${bound}`;
  const window = "ts, INTERVAL '1' DAY";
  const rows = finalRows(`SELECT TUMBLE_START(${window}), COUNT(*) FROM (${joined}) GROUP BY TUMBLE(${window})`, {
    a: [definition, ["+I", 1, at("01-01")], ["+I", 7, at("01-10")], ["+I", 8, at("06-01")]],
    b: [definition, ["+I", 21, at("01-10")], ["+I", 1, at("01-20")], ["+I", 22, at("06-01")]],
  });
  expect(rows).toEqual(wanted);
});
