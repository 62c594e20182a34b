// The aggregates that count and add, against the textbook formulas over all rows of a group.
import type { Row } from "@blumfeld/sql/values";
import { describe, expect, it } from "vitest";
import { AggregateCall, presentIn, rowsOf } from "./test-support/aggregate-call.ts";

const total = (numbers: readonly number[]) => numbers.reduce((sum, each) => sum + each, 0);
const mean = (numbers: readonly number[]) => (numbers.length === 0 ? 0 : total(numbers) / numbers.length);
const distances = (numbers: readonly number[]) => numbers.map((each) => each - mean(numbers));
const squares = (numbers: readonly number[]) => total(distances(numbers).map((each) => each ** 2));
const variance = (numbers: readonly number[]) => (numbers.length < 2 ? 0 : squares(numbers) / (numbers.length - 1));

function pearson(rows: readonly Row[]): number {
  const pairs = rows.filter((row) => !row.includes(null));
  const xs = pairs.map(([x]) => x as number);
  const ys = pairs.map(([, y]) => y as number);
  return total(distances(xs).map((x, index) => x * distances(ys)[index]!)) / Math.sqrt(squares(xs) * squares(ys));
}

const models: Record<string, (numbers: readonly number[]) => number> = {
  COUNT: (numbers) => numbers.length,
  SUM: total,
  AVG: mean,
  STDDEV_SAMP: variance,
  STDDEV_SAMPLE: (numbers) => Math.sqrt(variance(numbers)),
};

describe.each([
  ["INT", rowsOf(null, 7, -3, 0, null, 7, 12, 4, null)],
  ["BIGINT", rowsOf(5, 5, null, -40, 0, 31)],
  ["DOUBLE", rowsOf(2.5, null, -0.75, 0, 8, 3.25)],
])("over %s with nulls", (type, rows) => {
  it.each(Object.keys(models))("%s adds, merges and retracts", (name) => {
    const call = new AggregateCall(`${name}(x)`, type);
    const model = (group: readonly Row[]) => models[name]!(presentIn(group));
    call.expectAdds(rows, model);
    call.expectRetracts(rows, model);
  });

  it("SUM_LIST skips null arrays and null elements", () => {
    const lists = rowsOf(rows.flat(), null, [], [3, null, 4]);
    const call = new AggregateCall("SUM_LIST(x)", `ARRAY<${type}>`);
    const model = (group: readonly Row[]) => total(presentIn(rowsOf(...presentIn<Row>(group).flat())));
    call.expectAdds(lists, model);
    call.expectRetracts(lists, model);
  });

  it("CORRELATION skips the pairs with a null", () => {
    const pairs = rows.map(([x], index) => [x!, index === 2 ? null : (index * index) % 7]);
    const call = new AggregateCall("CORRELATION(x, y)", type);
    call.expectAdds(pairs, pearson);
    call.expectRetracts(pairs, pearson);
  });
});

describe("the limits of numbers", () => {
  it.each([
    ["INT", 2 ** 31 - 1, -(2 ** 31)],
    ["BIGINT", 2n ** 63n - 1n, -(2n ** 63n)],
  ])("wraps a sum of %s around, in both directions", (type, greatest, least) => {
    const call = new AggregateCall("SUM(x)", type);
    expect(call.resultOf(rowsOf(greatest, 1))).toBe(least);
    expect(call.fn.merge(greatest, 1)).toBe(least);
    expect(call.fn.retract!(least, [1])).toBe(greatest);
    const report = expect.stringContaining(`does not fit ${type}, and has wrapped around`);
    expect(call.reported).toEqual([report, report, report]);
  });

  it.each([
    ["AVG(x)", "INT", [2e9, 2e9]],
    ["STDDEV_SAMPLE(x)", "INT", [2e9, 2e9, 2e9]],
    ["STDDEV_SAMPLE(x)", "BIGINT", [2n ** 62n + 1n, -(2n ** 62n)]],
    ["SUM_LIST(ARRAY[x])", "INT", [[2e9, 2e9]]],
  ])("reports it if %s of %s is wrong after an overflow", (text, type, values) => {
    const call = new AggregateCall(text, type);
    call.resultOf(rowsOf(...values));
    expect(call.reported).toEqual([expect.stringContaining(`does not fit ${type}`)]);
  });

  describe.each(["SUM(x)", "AVG(x)", "STDDEV_SAMPLE(x)", "CORRELATION(x, y)"])("%s of a table", (text) => {
    const reportsAfter = (values: readonly number[], retracted: readonly number[]): readonly string[] => {
      const call = new AggregateCall(text, "DOUBLE");
      const state = call.stateOf(values.map((value, index) => [value, index]));
      expect(call.reported).toEqual([]);
      retracted.reduce((rest, value) => call.fn.retract!(rest, [value, values.indexOf(value)]), state);
      return call.reported;
    };

    it.each([Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 1e20, -1e200])(
      "reports that the value %d has left an error",
      (value) => expect(reportsAfter([1, value, 2], [value])).toContainEqual(expect.stringContaining("may stay wrong")),
    );

    it("does not report a group that becomes empty, or huge values among their like", () => {
      expect(reportsAfter([0.1, 0.2, 12_345.67], [12_345.67, 0.1, 0.2])).toEqual([]);
      expect(reportsAfter([1e20, 2e20, 4e20], [4e20])).toEqual([]);
    });
  });

  it.each([
    ["INT", [2 ** 31 - 2, 1, -(2 ** 31), -(2 ** 31) + 1]],
    ["BIGINT", [2 ** 53 - 1, 2, -2, 2n ** 62n, -(2n ** 62n)]],
  ])("does not report a sum that fits %s", (type, values) => {
    const call = new AggregateCall("SUM(x)", type);
    call.resultOf(rowsOf(...values));
    expect(call.reported).toEqual([]);
  });

  it("keeps all digits of a BIGINT", () => {
    expect(new AggregateCall("SUM(x)", "BIGINT").resultOf(rowsOf(2 ** 53 - 1, 2))).toBe(2n ** 53n + 1n);
    const close = rowsOf(2n ** 60n, 2n ** 60n + 2n, 2n ** 60n + 4n);
    expect(new AggregateCall("STDDEV_SAMP(x)", "BIGINT").resultOf(close)).toBe(4);
  });

  it("keeps the type of a DECIMAL, and fails if the sum has too many digits", () => {
    const call = new AggregateCall("SUM(x)", "DECIMAL(3, 1)");
    expect(call.resultType).toBe("DECIMAL(3, 1)");
    // A DECIMAL is its digits without the point.
    expect(call.resultOf(rowsOf(995, null, 4))).toBe(999);
    expect(call.fn.retract!(999, [4])).toBe(995);
    expect(() => call.resultOf(rowsOf(995, 5))).toThrow("overflow");
  });

  it("counts values that are false or empty", () => {
    expect(new AggregateCall("COUNT(x)", "BOOLEAN").resultOf(rowsOf(false, null, true))).toBe(2);
    expect(new AggregateCall("COUNT(x)", "STRING").fn.retract!(2, [""])).toBe(1);
  });

  it("has no negative variance, and none of a single value, whatever rounding has left", () => {
    const call = new AggregateCall("STDDEV_SAMPLE(x)", "DOUBLE");
    for (const other of [0.1, 0.7, 1e8 / 3, 123.456]) {
      const ofEqual = call.fn.retract!(call.stateOf(rowsOf(other, 0.3, 0.3)), [other]);
      expect(call.fn.result(ofEqual)).toBeGreaterThanOrEqual(0);
      const ofOne = call.fn.retract!(call.stateOf(rowsOf(0.3, other, 9.1)), [9.1]);
      expect((call.fn.retract!(ofOne, [other]) as Row).slice(1)).toEqual([1, 0]);
    }
  });

  it("has no correlation of one pair, whatever rounding has left", () => {
    const call = new AggregateCall("CORRELATION(x, y)", "DOUBLE");
    const state = call.stateOf([
      [0.1, 0.1],
      [0.7, 0.7],
    ]);
    expect(call.fn.result(call.fn.retract!(state, [0.7, 0.7]))).toBeNaN();
  });
});

const sumAndCount = (type: string) => `\`SUM\` ${type}, \`COUNT\` BIGINT`;
const sums = ["X_SUM", "Y_SUM", "X_SQUARED_SUM", "Y_SQUARED_SUM", "XY_SUM"].map((name) => `\`${name}\` DOUBLE`);

it.each([
  ["COUNT(x)", "BIGINT", "BIGINT", 2],
  ["SUM(x)", "INTEGER", "INTEGER", 8],
  ["AVG(x)", "DOUBLE", `STRUCT<${sumAndCount("INTEGER")}>`, [8, 2]],
  ["STDDEV_SAMP(x)", "DOUBLE", `STRUCT<${sumAndCount("INTEGER")}, \`M2\` DOUBLE>`, [8, 2, 8]],
  ["CORRELATION(x, y)", "DOUBLE", `STRUCT<${sums.join(", ")}, \`COUNT\` BIGINT>`, [8, 4, 40, 10, 20, 2]],
])("stores the state of %s as ksqlDB does", (text, resultType, stateType, state) => {
  const call = new AggregateCall(text, "INT");
  const stored = call.stateOf([
    [2, 1],
    [6, 3],
  ]);
  expect([call.resultType, call.stateType, stored]).toEqual([resultType, stateType, state]);
});
