import type { ChangeItem, GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { expect, test } from "vitest";
import { hasFaultyRows } from "./query-faults.ts";

const streaming: GoldenCase = { id: "", setup: [], mode: "streaming", sources: {} };

test.each([
  ["streaming", "LIMIT 1 OFFSET 1", "-D", [2], true],
  ["streaming", "LIMIT 1 OFFSET 1", "+U", [2], true],
  ["streaming", "LIMIT 1 OFFSET 1", "+I", [2], false],
  ["streaming", "LIMIT 1", "-D", [2], false],
  ["batch", "LIMIT 1 OFFSET 1", "-D", [2], false],
  ["streaming", "WHERE r = 2", "-D", [1, 2], true],
  ["streaming", "WHERE r = 2", "-D", [2, 3], false],
  ["streaming", "WHERE r = 2", "-D", [1], false],
  ["streaming", "WHERE r <= 2", "-D", [1, 2], false],
] as const)("retracted rows in %s mode with %s after %s, if Flink has %j", (mode, query, kind, values, isFaulty) => {
  const flinks = { ...streaming, mode, query, sources: { t: [[kind, 1] as const] }, table: values.map((a) => [a]) };
  expect(hasFaultyRows(flinks, { table: [[1]] })).toBe(isFaulty);
});

test.each<[string, ChangeItem, boolean]>([
  ["WHERE FALSE", [null, "+I", null], true],
  ["WHERE FALSE", [null, "+I", "5"], false],
  ["WHERE c IS NULL", [3, "+I", null], false],
  ["WHERE FALSE GROUP BY b", [null, "+I", null], false],
])("an aggregate of no rows with %s, if Flink sends %j", (rest, change, isFaulty) => {
  const flinks = { ...streaming, query: `SELECT SUM(c) AS a0 FROM t ${rest}`, changelog: [change] };
  expect(hasFaultyRows(flinks, { changelog: [] })).toBe(isFaulty);
});
