// Tests values in whole queries: constants, which the planner leaves to the job, and the cases in which Flink's own answer is wrong and cannot be recorded.
import { expect, test } from "vitest";
import { finalRows } from "../test-support/final-rows.ts";

const columns = "(i INT, t STRING, e DATE, p TIMESTAMP(3)) WITH ('connector' = 'rows')";
const row = ["+I", 2_147_483_647, "ab", "9999-12-31", "1960-05-05 00:00:00.000"] as const;

test.each<[string, unknown]>([
  ["TRY_CAST(-12345678.9 AS FLOAT)", -12_345_680],
  ["TIME '10:11:12' + INTERVAL '1.5' SECOND", "10:11:13.000"],
  ["CAST(i AS DOUBLE) * 0.5 > CAST(i AS DOUBLE) * 0.05", true],
  ["CAST(i AS DOUBLE) + 1.5 = CAST(i AS DOUBLE) + 15", false],
  ["CAST(i AS DOUBLE) * 0.5 IS DISTINCT FROM CAST(i AS DOUBLE) * 5", true],
  ["TO_TIMESTAMP('2026-01-02 03:04:05 PM', 'yyyy-MM-dd HH:mm:ss a')", null],
  ["UPPER('straße')", "STRASS"],
  ["CAST(p AS DATE)", "1960-05-05"],
  ["CAST(TIMESTAMPADD(YEAR, -1962, p) AS STRING)", "-0002-05-05 00:00:00.000"],
  ["TIMESTAMPADD(YEAR, i, e)", null],
  ["TIMESTAMPADD(DAY, i, e)", null],
  ["TIMESTAMPADD(MONTH, i, p)", null],
  ["TIMESTAMPADD(DAY, i, p)", null],
  ["MAP['a', 5][t]", null],
  ["MAP[CAST(1 AS TINYINT), 5][257]", null],
  ["MAP[1, 5][CAST(1 AS BIGINT)]", 5],
])("%s", (expression, value) => {
  expect(finalRows(`SELECT ${expression} FROM x`, { x: [columns, row] })).toEqual([[value]]);
});
