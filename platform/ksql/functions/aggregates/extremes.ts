// Aggregates that keep the least or the greatest values.
import type { Row, Value } from "@blumfeld/sql/values";
import { arrayType, intType, type SqlType, structType } from "../../base/types.ts";
import { type AggregateCall, type Aggregator, aggregate, aggregating } from "../base/definition.ts";
import { anyType, arrayOf, structOf, type TypePattern } from "../base/signature.ts";
import { isNested } from "../values/families.ts";
import { distinctOf, orderOf } from "../values/order.ts";

const ordered: TypePattern = {
  kind: "variable",
  name: "T",
  accepts: (type) => !isNested(type) && type.kind !== "BOOLEAN",
};

/** Implements MAX with the sign 1, and MIN with -1. */
function extreme(type: SqlType, sign: number): Aggregator {
  const order = orderOf(type)!;
  const merge = (one: Value, other: Value) =>
    one === null || (other !== null && order(other, one) * sign > 0) ? other : one;
  return {
    accumulatorType: type,
    create: () => null,
    add: (state, args) => merge(state, args[0]!),
    retract: null,
    merge,
    result: (state) => state,
  };
}

/**
 * Implements TOPK and TOPKDISTINCT. The state is the result: the `k` greatest entries so far, the greatest first. With
 * further columns, as in `TOPK(PRICE, NAME, 3)`, an entry is a row of which the first value is compared.
 */
function topK({ literals, result, types }: AggregateCall, isDistinct: boolean): Aggregator {
  const k = literals.k as number;
  const order = orderOf(types[0]!)!;
  const hasFurtherColumns = types.length > 1;
  const sortValue = (entry: Value) => (hasFurtherColumns ? (entry as Row)[0]! : entry);
  const distinct = isDistinct ? distinctOf(types[0]!) : (entries: Value[]) => entries;
  const merge = (one: Value, other: Value): Value =>
    distinct([...(one as Row), ...(other as Row)])
      .sort((left, right) => order(sortValue(right), sortValue(left)))
      .slice(0, k);
  return {
    accumulatorType: result,
    create: () => [],
    add(state, args) {
      // Once there are `k` entries, a value that is not greater than the last one changes nothing.
      const last = (state as Row)[k - 1];
      if (args[0] === null || (last !== undefined && order(args[0]!, sortValue(last)) <= 0)) return state;
      return merge(state, [hasFurtherColumns ? [...args] : args[0]!]);
    },
    retract: null,
    merge,
    result: (state) => state,
  };
}

/** Returns the result's type for TOPK with further columns. The last of `types` is that of `k`. */
const topRowsType = (types: readonly SqlType[]): SqlType =>
  arrayType(
    structType(types.slice(0, -1).map((type, index) => ({ name: index === 0 ? "sort_col" : `col${index - 1}`, type }))),
  );

export const extremeAggregates = [
  aggregate(
    "MIN",
    "The least number, string, bytes or time. Nulls are ignored.",
    aggregating({ value: ordered }, ordered, ({ result }) => extreme(result, -1)),
  ),
  aggregate(
    "MAX",
    "The greatest number, string, bytes or time. Nulls are ignored.",
    aggregating({ value: ordered }, ordered, ({ result }) => extreme(result, 1)),
  ),
  aggregate(
    "TOPK",
    "The `k` greatest values, the greatest first. With further columns, each value comes in a struct with those of its row. `k` is a literal.",
    { ...aggregating({ value: ordered, k: intType }, arrayOf(ordered), (call) => topK(call, false)), literals: ["k"] },
    {
      ...aggregating(
        { value: ordered, column: anyType, "columns...": anyType, k: intType },
        arrayOf(structOf({ sort_col: ordered, col0: anyType })),
        (call) => topK(call, false),
      ),
      resultOf: topRowsType,
      literals: ["k"],
    },
  ),
  aggregate("TOPKDISTINCT", "The `k` greatest distinct values, the greatest first. `k` is a literal.", {
    ...aggregating({ value: ordered, k: intType }, arrayOf(ordered), (call) => topK(call, true)),
    literals: ["k"],
  }),
];
