// Adds values to the sums in the states of aggregates, and subtracts them. These states have ksqlDB's format, which has no
// room for a wider or an exact sum. So a sum that becomes wrong is reported to the processing log.
import { addWhole, subtractWhole, wrapLong } from "@blumfeld/sql/kernels";
import type { Whole } from "@blumfeld/sql/values";
import type { SqlType } from "../../base/types.ts";
import type { AggregateCall } from "../base/definition.ts";
import { checkedDecimal, wrapInt } from "../values/numbers.ts";

type Context = AggregateCall["context"];

/** Adds `value` to `sum` if the sign is 1, and subtracts it if it is −1. */
export type Adder<Sum = Whole> = (sum: Sum, value: Sum, sign: number) => Sum;

/** If less than this fraction of a subtracted value remains, its rounding error has spoilt most digits of the rest. */
const remainingFractionMin = 1e-9;

/** Returns the function that wraps an integer around to the range of its type, and reports it if that changes it. */
export function integerFitter(kind: "INT" | "BIGINT", context: Context): (number: Whole) => Whole {
  const wrap = kind === "INT" ? wrapInt : wrapLong;
  const wider = kind === "INT" ? "BIGINT" : "DOUBLE";
  const error = new Error(
    `A sum in an aggregate does not fit ${kind}, and has wrapped around; CAST the values to ${wider}`,
  );
  return (number) => {
    const wrapped = wrap(number);
    if (wrapped !== number) context.report(error);
    return wrapped;
  };
}

export function doubleAdder(context: Context): Adder<number> {
  const error = new Error(
    "An aggregate may stay wrong, because a table has replaced a value that was NaN, infinite or huge; " +
      "filter such values out with WHERE, and create the query again",
  );
  return (sum, value, sign) => {
    const result = sum + value * sign;
    if (sign > 0) return result;
    // Smaller values often leave almost nothing too, namely as the last one of their group.
    const isHuge = Math.abs(value) > Number.MAX_SAFE_INTEGER;
    const hasLostDigits = isHuge && Math.abs(result) < remainingFractionMin * Math.abs(value);
    if (hasLostDigits || Number.isNaN(value) || (isHuge && !Number.isFinite(result))) context.report(error);
    return result;
  };
}

/** Integers wrap around, and a DECIMAL that overflows throws. */
export function adderOf(type: SqlType, context: Context): Adder {
  if (type.kind === "DOUBLE") return doubleAdder(context) as Adder;
  const fit =
    type.kind === "DECIMAL"
      ? (sum: Whole) => checkedDecimal(sum, type)
      : integerFitter(type.kind === "INT" ? "INT" : "BIGINT", context);
  return (sum, value, sign) => fit(sign > 0 ? addWhole(sum, value) : subtractWhole(sum, value));
}
