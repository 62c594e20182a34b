import type { ChangeItem, GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { expect, test } from "vitest";
import { differsByCutVariances } from "./cut-variances.ts";

const answerWith = (greatest: number, variance: number): GoldenCase => ({
  id: "",
  setup: [],
  sources: {},
  query: "SELECT MAX(a) AS a0, VAR_POP(a) AS a1 FROM t",
  schema: [
    ["a0", "INT"],
    ["a1", "INT"],
  ],
  changelog: [
    [0, "+I", greatest, variance],
    [1, "-U", greatest, variance],
    [1, "+U", 9, 9],
  ] as ChangeItem[],
});

test.each([
  [6, 3, true],
  [6, 2, false],
  [6, 5, false],
  [5, 4, false],
])("Flink's row (%i, %i) instead of (6, 4) is excused: %s", (greatest, variance, isExcused) => {
  expect(differsByCutVariances(answerWith(6, 4), answerWith(greatest, variance))).toBe(isExcused);
});

test("a null that does not stand for 0 is not excused", () => {
  const inserting = (variance: number | null): GoldenCase => ({
    ...answerWith(6, 0),
    changelog: [[0, "+I", 6, variance]] as ChangeItem[],
  });
  expect(differsByCutVariances(inserting(1), inserting(0))).toBe(true);
  expect(differsByCutVariances(inserting(1), inserting(null))).toBe(false);
});
