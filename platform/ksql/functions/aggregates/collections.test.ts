// The aggregates that collect values, against plain lists, sets and counts.
import type { MapValue, Row, Value } from "@blumfeld/sql/values";
import { describe, expect, it } from "vitest";
import { AggregateCall, rowsOf, valuesIn } from "./test-support/aggregate-call.ts";

const letters = rowsOf("b", null, "a", "b", "", null, "a", "b");
const distinctIn = (rows: readonly Row[]) => [...new Set(valuesIn(rows))];

describe("COLLECT_LIST and COLLECT_SET", () => {
  it("keep the order of arrival, and nulls", () => {
    new AggregateCall("COLLECT_LIST(x)", "STRING").expectAdds(letters, valuesIn);
    new AggregateCall("COLLECT_SET(x)", "STRING").expectAdds(letters, distinctIn);
  });

  it("compare arrays by their elements", () => {
    const arrays = rowsOf([1, 2], [1], [1, 2]);
    expect(new AggregateCall("COLLECT_SET(x)", "ARRAY<INT>").resultOf(arrays)).toEqual([[1, 2], [1]]);
    expect(new AggregateCall("COLLECT_LIST(x)", "ARRAY<INT>").fn.retract!([[1, 2], [1]], [[1, 2]])).toEqual([[1]]);
  });

  it.each([
    ["a", [null, "b", "c", "b"]],
    ["b", ["a", null, "b", "c"]],
    [null, ["a", "b", "c", "b"]],
    ["d", ["a", null, "b", "c", "b"]],
  ])("retract the last %s from a list, if it has one", (value, rest) => {
    const { fn } = new AggregateCall("COLLECT_LIST(x)", "STRING");
    expect(fn.retract!(Object.freeze(["a", null, "b", "c", "b"]), [value])).toEqual(rest);
  });

  it.each([
    ["list", valuesIn],
    ["set", distinctIn],
  ])("cut a %s at its own limit, and report each value that is dropped", (kind, model) => {
    const limits = { "ksql.functions.collect_list.limit": "1", "ksql.functions.collect_set.limit": "1" };
    const setting = `ksql.functions.collect_${kind}.limit`;
    const call = new AggregateCall(`COLLECT_${kind}(x)`, "STRING", { ...limits, [setting]: "3" });
    call.stateOf(rowsOf("a", "b", "c"));
    expect(call.reported).toEqual([]);
    call.stateOf(rowsOf("a", "b", "c", "d"));
    expect(call.reported).toEqual([expect.stringContaining(`has 3; raise ${setting}`)]);
    call.expectAdds(letters, (rows) => model(rows).slice(0, 3));
  });

  it("cannot retract from a set, which does not know how often it has a value", () => {
    expect(new AggregateCall("COLLECT_SET(x)", "STRING").fn.retract).toBeNull();
  });
});

describe("HISTOGRAM", () => {
  function countsIn(rows: readonly Row[], order = rows): MapValue {
    const values = valuesIn(rows).map(String);
    const keys = distinctIn(order)
      .map(String)
      .filter((key) => values.includes(key));
    return { keys, values: keys.map((key) => values.filter((value) => value === key).length) };
  }

  it("counts each string, and null as a word", () => {
    const call = new AggregateCall("HISTOGRAM(x)", "STRING");
    expect(call.stateType).toBe("MAP<STRING, BIGINT>");
    call.expectAdds(letters, countsIn);
    call.expectRetracts(letters, (rows) => countsIn(rows, letters));
  });

  it("counts only the first 1000 strings, and retracts no other", () => {
    const call = new AggregateCall("HISTOGRAM(x)", "STRING");
    const keys = Array.from({ length: 999 }, (_, index) => `k${index}`);
    const full = call.stateOf(rowsOf("last", "surplus", "last"), { keys, values: keys.map(() => 1) });
    expect(full).toEqual({ keys: [...keys, "last"], values: [...keys.map(() => 1), 2] });
    expect(call.fn.retract!(call.fn.create(), ["surplus"])).toEqual({ keys: [], values: [] });
    expect(call.reported).toEqual([expect.stringContaining("has 1000 others")]);
  });
});

describe("ATTR", () => {
  const soleIn = (rows: readonly Row[]): Value => (distinctIn(rows).length === 1 ? rows[0]![0]! : null);

  it.each([[[7, 7, 8, 7, 7]], [[null, 7, 7]], [[7, null, null]], [[0, 0]]])("has the one value of %j", (values) => {
    const call = new AggregateCall("ATTR(x)", "INT");
    call.expectAdds(rowsOf(...values), soleIn);
    call.expectRetracts(rowsOf(...values), soleIn);
  });

  it("stores how often each value occurs, and drops those that are gone", () => {
    const call = new AggregateCall("ATTR(x)", "INT");
    expect(call.stateType).toBe("ARRAY<STRUCT<`VALUE` INTEGER, `COUNT` INTEGER>>");
    const state = call.fn.merge(call.stateOf(rowsOf(7, 8)), call.stateOf(rowsOf(7, 7)));
    expect(call.fn.retract!(state, [8])).toEqual([[7, 3]]);
  });

  it("ignores a stored value with the count 0", () => {
    const state = [
      [7, 0],
      [8, 1],
    ];
    expect(new AggregateCall("ATTR(x)", "INT").fn.result(state)).toBe(8);
  });
});
