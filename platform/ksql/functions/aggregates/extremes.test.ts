// The aggregates that keep the least or the greatest values, against sorting all values.
import type { Row, Value } from "@blumfeld/sql/values";
import { describe, expect, it } from "vitest";
import { AggregateCall, presentIn, rowsOf } from "./test-support/aggregate-call.ts";

/** Each type with values in the rising order that Java gives them. */
const rising: [string, Value[]][] = [
  ["INT", [-5, 0, 2, 10]],
  ["BIGINT", [-(2n ** 60n), -1, 2n ** 60n, 2n ** 60n + 1n]],
  ["DOUBLE", [Number.NEGATIVE_INFINITY, -0.5, 3, Number.NaN]],
  ["STRING", ["", "B", "a", "ab"]],
  ["BYTES", [Uint8Array.of(0x80), Uint8Array.of(0), Uint8Array.of(0, 0), Uint8Array.of(0x7f)]],
];

describe.each(rising)("over %s with nulls and repeated values", (type, values) => {
  const rows = rowsOf(...[null, 1, 2, null, 1, 0, 3, 2, null].map((index) => (index === null ? null : values[index]!)));
  const falling = (group: readonly Row[]) =>
    presentIn<Value>(group).sort((one, other) => values.findIndex(is(other)) - values.findIndex(is(one)));
  const is = (value: Value) => (each: Value) => Object.is(each, value);

  it.each([
    ["MIN(x)", (group: readonly Row[]) => falling(group).at(-1) ?? null],
    ["MAX(x)", (group: readonly Row[]) => falling(group)[0] ?? null],
    ["TOPK(x, 1)", (group: readonly Row[]) => falling(group).slice(0, 1)],
    ["TOPK(x, 3)", (group: readonly Row[]) => falling(group).slice(0, 3)],
    ["TOPKDISTINCT(x, 3)", (group: readonly Row[]) => [...new Set(falling(group))].slice(0, 3)],
  ])("%s adds and merges, and cannot retract", (text, model) => {
    const call = new AggregateCall(text, type);
    call.expectAdds(rows, model);
    expect(call.fn.retract).toBeNull();
    expect(call.stateType).toBe(call.resultType);
  });
});

it("keeps the other columns of the greatest rows, and of equal rows the earlier", () => {
  const call = new AggregateCall("TOPK(x, y, CAST(y AS STRING), 3)", "INT");
  expect(call.resultType).toBe("ARRAY<STRUCT<`sort_col` INTEGER, `col0` INTEGER, `col1` STRING>>");
  const rows = [9, null, 10, 9, 2, 9, 100].map((x, index) => [x, index === 2 ? null : 7 - index, `row ${index}`]);
  const model = (group: readonly Row[]) =>
    group
      .filter(([x]) => x !== null)
      .sort(([one], [other]) => (other as number) - (one as number))
      .slice(0, 3);
  call.expectAdds(rows, model);
});

it("keeps rows with other columns even if they are equal", () => {
  const row = [Uint8Array.of(1), Uint8Array.of(2)];
  expect(new AggregateCall("TOPK(x, y, 2)", "BYTES").resultOf([row, row])).toEqual([row, row]);
});

it.each([
  ["MAX(x)", "BOOLEAN"],
  ["MIN(x)", "ARRAY<INT>"],
  ["TOPK(x, 2)", "STRUCT<a INT>"],
])("refuses %s of %s, which has no order", (text, type) => {
  expect(() => new AggregateCall(text, type)).toThrow(text.split("(")[0]);
});
