// Tests after how many rows a mini-batch ends. With two phases, Flink counts the groups among the rows and not the rows themselves. It needs two phases only
// if all aggregate functions can merge their accumulators.
import { expect, test } from "vitest";
import type { GoldenRows, InputItem } from "./test-support/golden-case.ts";
import { runCase } from "./test-support/run-case.ts";

const rows: InputItem[] = [1, 2, 3, 4].map((a) => ["+I", "x", a]);

/** Returns the index of the row after which the first result comes; null if it comes at the end of the input. */
function firstResultAfter(value: string, strategy: string): unknown {
  const { error, results } = runCase(
    {
      id: "",
      setup: ["CREATE TABLE t (b STRING, a INT) WITH ('connector' = 'rows')"],
      sources: { t: rows },
      query: `SELECT b, ${value} FROM t GROUP BY b`,
      config: {
        "table.exec.mini-batch.enabled": "true",
        "table.exec.mini-batch.allow-latency": "5 s",
        "table.exec.mini-batch.size": "3",
        "table.optimizer.agg-phase-strategy": strategy,
      },
    },
    () => [],
  );
  expect(error).toBeNull();
  const { changelog } = results[0] as GoldenRows;
  return changelog![0]![0];
}

test.each([
  ["SUM(a)", "TWO_PHASE", null],
  ["SUM(a)", "ONE_PHASE", 2],
  ["FIRST_VALUE(a)", "TWO_PHASE", 2],
  ["LAST_VALUE(a)", "TWO_PHASE", 2],
  ["JSON_ARRAYAGG(a)", "TWO_PHASE", 2],
  ["JSON_OBJECTAGG(KEY CAST(a AS STRING) VALUE a)", "TWO_PHASE", null],
])("%s with the strategy %s", (value, strategy, row) => {
  expect(firstResultAfter(value, strategy)).toBe(row);
});
