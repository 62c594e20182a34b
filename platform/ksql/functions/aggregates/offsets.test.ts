// EARLIEST_BY_OFFSET and LATEST_BY_OFFSET, against the ends of the list of all values.
import type { Row, Value } from "@blumfeld/sql/values";
import { describe, expect, it } from "vitest";
import { AggregateCall, presentIn, rowsOf, valuesIn } from "./test-support/aggregate-call.ts";

const rows = rowsOf(null, 5, 0, null, 9, 5, 3, null);

const calls: [string, (group: readonly Row[]) => Value][] = [
  ["EARLIEST_BY_OFFSET(x)", (group) => presentIn(group)[0] ?? null],
  ["EARLIEST_BY_OFFSET(x, TRUE)", (group) => presentIn(group)[0] ?? null],
  ["EARLIEST_BY_OFFSET(x, FALSE)", (group) => valuesIn(group)[0] ?? null],
  ["EARLIEST_BY_OFFSET(x, 3)", (group) => presentIn(group).slice(0, 3)],
  ["EARLIEST_BY_OFFSET(x, 2, FALSE)", (group) => valuesIn(group).slice(0, 2)],
  ["LATEST_BY_OFFSET(x)", (group) => presentIn(group).at(-1) ?? null],
  ["LATEST_BY_OFFSET(x, FALSE)", (group) => valuesIn(group).at(-1) ?? null],
  ["LATEST_BY_OFFSET(x, 3, TRUE)", (group) => presentIn(group).slice(-3)],
  ["LATEST_BY_OFFSET(x, 2, FALSE)", (group) => valuesIn(group).slice(-2)],
];

describe.each(calls)("%s", (text, model) => {
  it("adds and merges, and cannot retract", () => {
    const call = new AggregateCall(text, "INT");
    call.expectAdds(rows, model);
    call.expectAdds(rows.slice(1, -1), model);
    expect(call.fn.retract).toBeNull();
  });

  it("merges sessions by the arrival of their values, whichever session is the earlier", () => {
    const call = new AggregateCall(text, "INT");
    const sessions = [call.fn.create(), call.fn.create()];
    for (const [index, row] of rows.entries()) sessions[index % 2] = call.fn.add(sessions[index % 2]!, row);
    const [one, other] = sessions as [Value, Value];
    expect(call.fn.result(call.fn.merge(one, other))).toEqual(model(rows));
    expect(call.fn.result(call.fn.merge(other, one))).toEqual(model(rows));
  });
});

describe("the stored sequence number", () => {
  it("is the clock in microseconds, and rises within a millisecond", () => {
    const call = new AggregateCall("LATEST_BY_OFFSET(x)", "STRING");
    call.nowMs = 12;
    expect(call.stateType).toBe("STRUCT<`SEQ` BIGINT, `VAL` STRING>");
    expect(call.stateOf(rowsOf("a"))).toEqual([12_000, "a"]);
    expect(call.stateOf(rowsOf("b"))).toEqual([12_001, "b"]);
  });

  it("is not used up by a value that is not kept", () => {
    const call = new AggregateCall("EARLIEST_BY_OFFSET(x, 1)", "STRING");
    expect(call.stateOf(rowsOf("a", "b"))).toEqual([[1, "a"]]);
    expect(call.stateOf(rowsOf("c"))).toEqual([[2, "c"]]);
  });

  it("gives the earliest and the latest different values if two servers have used the same one", () => {
    const merged = (which: string) => new AggregateCall(`${which}_BY_OFFSET(x)`, "INT").fn.merge([5, 1], [5, 2]);
    expect(merged("EARLIEST")).toEqual([5, 2]);
    expect(merged("LATEST")).toEqual([5, 1]);
  });

  it("exceeds that of the group if the clock is behind", () => {
    expect(new AggregateCall("LATEST_BY_OFFSET(x)", "INT").stateOf(rowsOf(2), [500, 1])).toEqual([501, 2]);
    const stored = [
      [400, 1],
      [500, 2],
    ];
    expect(new AggregateCall("LATEST_BY_OFFSET(x, 2)", "INT").stateOf(rowsOf(3), stored)).toEqual([
      stored[1],
      [501, 3],
    ]);
  });
});

it.each(["EARLIEST", "LATEST"])("%s_BY_OFFSET takes a stored null for no value", (which) => {
  const call = new AggregateCall(`${which}_BY_OFFSET(x)`, "INT");
  expect(call.fn.result(call.stateOf(rowsOf(4), [1, null]))).toBe(4);
  for (const sequence of [1, 9]) {
    expect(call.fn.merge([sequence, null], [5, 4])).toEqual([5, 4]);
    expect(call.fn.merge([5, 4], [sequence, null])).toEqual([5, 4]);
  }
});
