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
