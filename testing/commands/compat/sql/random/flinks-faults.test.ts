// Tests that a fault of Flink excuses only the rows in which its cause occurs.

import { differencesIn } from "@blumfeld/sql/expressions/test-support/golden-expressions.ts";
import type { PlainJson } from "@blumfeld/sql/values/plain-json.ts";
import { expect, test } from "vitest";
import { isAllowed, withTrueSamples } from "./flinks-faults.ts";

/** How many differences are left if Flink gives `flinks` for an expression of the column `x`. */
function differenceCount(expr: string, types: readonly [x: string, result: string], x: PlainJson, flinks: PlainJson) {
  const results = [{ expr, type: types[1], values: [flinks] }];
  return differencesIn({ id: "", columns: [["x", types[0]]], rows: [[x]], results }, isAllowed)!.length;
}

type Pair = readonly [x: PlainJson, flinks: PlainJson];

test.each<[string, readonly [string, string], Pair, Pair]>([
  [
    "CAST(x AS TIME)",
    ["TIMESTAMP(0)", "TIME(0)"],
    ["1960-05-05 12:00:00", "-12:00:00.000"],
    ["1980-05-05 12:00:00", "-12:00:00.000"],
  ],
  ["YEAR(x)", ["TIMESTAMP(0)", "BIGINT"], ["1969-12-31 12:00:00", "1970"], ["1979-12-31 12:00:00", "1980"]],
  ["FLOOR(x TO DAY)", ["DATE", "DATE"], ["1582-10-10", "1582-09-30"], ["1960-10-10", "1960-09-30"]],
  ["TIMESTAMPDIFF(WEEK, x, DATE '2020-01-01')", ["DATE", "INT"], ["1950-01-01", -3448], ["1960-01-01", -3448]],
  ["TO_DATE(x, 'yyyy')", ["STRING", "DATE"], ["abc", "5471-09-27"], ["abc", "2020-01-01"]],
  ["TO_DATE(x, 'yyyy-MM')", ["STRING", "DATE"], ["abc", "+1705471-09-27"], ["2020-01", "+1705471-09-27"]],
  ["MAP_VALUES(MAP['a', 5])[x]", ["INT", "INT"], [2, -1], [1, -1]],
  ["(ARRAY[-3, 0])[x]", ["INT", "INT"], [3, -1], [2, -1]],
  ["ARRAY_SLICE(ARRAY[1, 2, 2], x, 0)[1]", ["INT", "INT"], [2, -1], [1, -1]],
  ["ARRAY_SLICE(ARRAY[1, 2, 2], 1, x)[2]", ["INT", "INT"], [null, -1], [2, -1]],
  ["ARRAY_SLICE(ARRAY[1, 2], x, 0)[1]", ["INT", "INT"], [2, -1], [2, 2]],
  ["ARRAY_SLICE(ARRAY[1, 2], 1, x)[2]", ["INT", "INT"], [null, -1], [null, 77]],
  [
    "JSON_ARRAY(LN(x), 1.5)",
    ["INT", "STRING NOT NULL"],
    [3, "[1.0986122886681098,1.5]"],
    [3, "[1.0986122886681098,1.50]"],
  ],
  ["ARRAY_SLICE(ARRAY['a', 'b'], 1, x)[2]", ["INT", "CHAR(1)"], [null, ""], [null, "b"]],
  ["JSON_ARRAY(-LN(x))", ["INT", "STRING NOT NULL"], [3, "[-1.0986122886681098]"], [3, "[-1.0986122886691098]"]],
  ["CEIL(TO_DATE(x, 'yyyy-MM') TO WEEK)", ["STRING", "DATE"], ["a,b", "2337-05-28"], ["2020-01", "2337-05-28"]],
  ["JSON_ARRAY(LN(x))", ["INT", "STRING NOT NULL"], [3, "[1.0986122886681098]"], [3, "[1.0986122886691098]"]],
  ["CARDINALITY(MAP['a', 1, x, 2])", ["STRING", "INT NOT NULL"], ["a", 2], ["b", 1]],
  ["POWER(CAST(x AS DECIMAL(2, 0)), 2)", ["INT NOT NULL", "DOUBLE NOT NULL"], [100, -1], [10, -1]],
  ["MAP['a', 5][x]", ["STRING", "INT"], ["b", -1], ["a", -1]],
  ["TIMESTAMPADD(YEAR, x, DATE '2020-01-01')", ["INT", "DATE"], [2_147_483_647, "2019-01-01"], [70_000, "2019-01-01"]],
  ["x IN (1.5, 7)", ["INT", "BOOLEAN"], [1, true], [2, true]],
  ["'a' IN (x)", ["STRING", "BOOLEAN"], ["ab", true], ["ba", true]],
  ["'a ' IN (x)", ["STRING", "BOOLEAN"], ["a b", true], ["", true]],
  ["ARRAY_CONTAINS(ARRAY['a'], x)", ["CHAR(2)", "BOOLEAN NOT NULL"], ["ab", true], ["ba", true]],
  ["ROUND(2.45, x)", ["INT", "DECIMAL(3, 2)"], [1, "2.5"], [1, "2.4"]],
  ["ROUND(10.25, x)", ["INT", "DECIMAL(4, 2)"], [0, "10"], [0, "1"]],
  ["ROUND(9.95, x)", ["INT", "DECIMAL(3, 2)"], [1, "10.0"], [null, "9.0"]],
  ["ROUND(ROUND(9.95, x), 1)", ["INT", "DECIMAL(3, 1)"], [1, "10.0"], [2, "9.0"]],
  ["LOCATE('a', 'a', x)", ["INT", "INT"], [-2_147_483_648, 0], [-1, 0]],
])("%s", (expr, types, withCause, withoutCause) => {
  expect(differenceCount(expr, types, ...withCause)).toBe(0);
  expect(differenceCount(expr, types, ...withoutCause)).toBe(1);
});

test("the years after 9999 and before 0 may be printed otherwise in one column, but no other year", () => {
  const expr = "TIMESTAMPADD(YEAR, x, DATE '2000-01-01')";
  const values = ["+10000-01-01", "-0002-01-01", "2020-01-01"];
  const countWith = (last: string) => {
    const results = [{ expr, type: "DATE", values, text: ["0000-01-01", "000.-01-01", last] }];
    return differencesIn({ id: "", columns: [["x", "INT"]], rows: [[8000], [-2002], [20]], results }, isAllowed)!
      .length;
  };
  expect([countWith("2020-01-01"), countWith("2021-01-01")]).toEqual([0, 1]);
});

test("COALESCE may be a FLOAT in Flink only if it has a DECIMAL and then a FLOAT", () => {
  const columns = [
    ["n", "DECIMAL(38, 18)"],
    ["d", "DOUBLE"],
    ["f", "FLOAT"],
  ] as const;
  const results = ["COALESCE(n, f)", "COALESCE(d, f)", "COALESCE(n, d)"].map((expr) => ({
    expr,
    type: "FLOAT",
    values: [],
  }));
  const differences = differencesIn({ id: "", columns, rows: [], results }, isAllowed);
  expect(differences).toEqual([
    "COALESCE(d, f): has the type DOUBLE, not FLOAT",
    "COALESCE(n, d): has the type DOUBLE, not FLOAT",
  ]);
});

test("only a variance of -1 stands for null", () => {
  const query = "SELECT MIN(a) AS least, VAR_SAMP(a) AS spread FROM t GROUP BY b";
  const schema = [
    ["least", "INT NOT NULL"],
    ["spread", "INT NOT NULL"],
  ] as const;
  const { table } = withTrueSamples({
    id: "",
    setup: [],
    sources: {},
    query,
    schema,
    table: [
      [-1, -1],
      [2, 0],
    ],
  });
  expect(table).toEqual([
    [-1, null],
    [2, 0],
  ]);
});

const fractionRefusal = (type: string): string =>
  `SqlValidatorException: Cannot apply 'TIMESTAMPADD' to arguments of type 'TIMESTAMPADD(<INTERVAL DAY>, <${type}>, <DATE>)'`;
const filterRefusal = "ParseException: Incorrect syntax near the keyword 'FILTER'";
const orderRefusal =
  "ValidationException: Over Agg: The window rank function requires order by clause with non-constant fields.";
const countRefusal = "SqlValidatorException: Invalid number of arguments to function 'COUNT'";
const duplicateRefusal = (name: string): string =>
  `ValidationException: Field names must be unique. Found duplicates: [${name}]`;

test.each([
  ["TIMESTAMPADD(DAY, d, x)", fractionRefusal("DOUBLE"), true],
  ["TIMESTAMPADD(DAY, s, x)", fractionRefusal("STRING"), false],
  ["JSON_ARRAYAGG(a) FILTER (WHERE b)", filterRefusal, true],
  ["COUNT(a) FILTER (WHERE b)", filterRefusal, false],
  ["ROW_NUMBER() OVER (ORDER BY b) AS r FROM t WHERE b IS NULL", orderRefusal, true],
  ["ROW_NUMBER() OVER (ORDER BY a) AS r FROM t WHERE b IS NULL", orderRefusal, false],
  ["COUNT()", countRefusal, true],
  ["COUNT(a, b)", countRefusal, false],
  ["SELECT window_start, MAX(ts) AS window_start", duplicateRefusal("window_start"), true],
  ["SELECT a, a, MAX(ts) AS window_start", duplicateRefusal("a"), false],
])("Flink's refusal of %s is excused only for its cause", (text, flinksError, isExcused) => {
  expect(isAllowed({ text, flinksError } as Parameters<typeof isAllowed>[0])).toBe(isExcused);
});

test.each([
  ["CAST(ASIN(2.5e0) AS FLOAT)", 0],
  ["CAST(ASIN(0e0) AS FLOAT)", 1],
])("Flink's refusal of a NaN leaves %s with %i differences", (expr, count) => {
  const error = { stage: "plan", message: "NumberFormatException: Infinite or NaN" };
  expect(differencesIn({ id: "", results: [{ expr, error }] }, isAllowed)).toHaveLength(count);
});

test.each([
  ["ROUND(m, CAST(1 AS INT))", "DECIMAL(10, 1)", 0],
  ["ROUND(m, CAST(1 AS INT))", "DECIMAL(10, 1) NOT NULL", 1],
  ["ROUND(m, 1)", "DECIMAL(10, 2)", 1],
])("if Flink gives %s the type %s, there are %i differences", (expr, type, count) => {
  const results = [{ expr, type, values: [] }];
  const differences = differencesIn({ id: "", columns: [["m", "DECIMAL(10, 2)"]], rows: [], results }, isAllowed);
  expect(differences).toHaveLength(count);
});

const planned = { error: { stage: "plan", message: "ValidationException: implicit type conversion" } };
const validated = { error: { stage: "validate", message: "SqlValidatorException: Cast function cannot convert" } };
const computed = { type: "BOOLEAN", values: [] };

test.each([
  ["JSON_QUERY(m, '$')", computed, true],
  ["JSON_QUERY(f, '$')", computed, false],
  ["ROW(1, 'x') = ROW(100, f)", computed, true],
  ["ROW(1, f) <> ROW(100, 'x')", computed, true],
  ["ROW(1, 'x') = ROW(1, f)", computed, false],
  ["ROW(1, 'x') = ROW(1, f)", planned, true],
  ["ROW(1, ARRAY[1]) = ROW(100, f)", computed, false],
  ["ROW(1, ARRAY[1]) = ROW(1, f)", planned, false],
  ["ROW(1, 'x') = ROW(1, f) OR ROW(2, f) = ROW(3, f)", computed, false],
  ["COALESCE(-3, CAST(l AS INT))", computed, true],
  ["COALESCE(-1e-3, CAST(l AS INT))", computed, true],
  ["COALESCE(-3, CAST(f AS INT)) + CAST(l AS INT)", computed, false],
  ["COALESCE(1, TRY_CAST(CAST(e AS TIMESTAMP_LTZ(3)) AS INT))", computed, true],
  ["COALESCE(f, CAST(l AS INT))", computed, false],
  ["TIMESTAMPDIFF(YEAR, e, TO_TIMESTAMP_LTZ('a,b', 'hh:mm a'))", computed, true],
  ["TIMESTAMPDIFF(YEAR, e, l)", computed, false],
  ["ARRAY[JSON_ARRAY(e), CAST(e AS BYTES)]", validated, true],
  ["JSON_ARRAY(e)", validated, false],
])("Blumfeld's refusal of %s is excused only for its cause", (expr, flinks, isExcused) => {
  const columns = [
    ["m", "DECIMAL(10, 2)"],
    ["e", "DATE"],
    ["l", "TIMESTAMP_LTZ(3)"],
    ["f", "FLOAT"],
  ] as const;
  const differences = differencesIn({ id: "", columns, rows: [], results: [{ expr, ...flinks }] }, isAllowed);
  expect(differences).toEqual(isExcused ? [] : [expect.stringContaining("fails in the stage")]);
});
