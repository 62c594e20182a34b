// The operators + - * with intervals: an interval and a date or time, two intervals, or an interval and a number.

import { addMonths, dayMs } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import type { ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  isDateTime,
  isInterval,
  isNumeric,
  monthIntervalType,
  type SqlType,
  timeIntervalType,
  withNullable,
} from "../../types/index.ts";
import { distanceDaysMax, distanceMsMax, momentOf, timestampOf } from "../../values/calendar.ts";
import type { Value, Whole } from "../../values/value.ts";
import { addWhole, floorRemainderWhole, subtractWhole, whole } from "../../values/whole.ts";
import type { Call } from "../base/definition.ts";
import { type Implementation, strictly } from "../base/strict.ts";
import { toDouble } from "../cast/numbers.ts";
import { intervalFitter } from "../cast/overflow.ts";
import type { Operator } from "./arithmetic.ts";

/** The expression for an operator with an interval on at least one side. Null: the operator does not take these types. */
export function timeArithmetic(operator: Operator, { args, at }: Call): TypedExpression | null {
  const [left, right] = args as readonly [TypedExpression, TypedExpression];
  const nullable = left.type.nullable || right.type.nullable;
  const call = (fn: ScalarFunction, values: readonly TypedExpression[], type: SqlType): TypedExpression => ({
    kind: "call",
    fn,
    args: values,
    type: withNullable(type, nullable),
    at,
  });
  if (operator === "+" || operator === "-") {
    if (isDateTime(left.type) && isInterval(right.type)) return call(shifts[operator], args, left.type);
    if (operator === "+" && isInterval(left.type) && isDateTime(right.type))
      return call(shifts["+"], [right, left], right.type);
    if (isInterval(left.type) && left.type.kind === right.type.kind)
      return call(intervalSums[operator], args, plainInterval(left.type));
    return null;
  }
  if (operator === "%") return null;
  if (isInterval(left.type) && isNumeric(right.type)) {
    if (operator === "/") throw new SqlError("plan", "an interval cannot be divided", at);
    return call(multipliedInterval, args, plainInterval(left.type));
  }
  if (operator === "*" && isNumeric(left.type) && isInterval(right.type))
    return call(multipliedInterval, [right, left], plainInterval(right.type));
  return null;
}

const plainInterval = ({ kind }: SqlType): SqlType =>
  kind === "INTERVAL_MONTH" ? monthIntervalType : timeIntervalType;

const shift = (operator: "+" | "-"): ScalarFunction => ({
  name: operator,
  isDeterministic: true,
  compile(args, [time, interval]) {
    return strictly(shifted(time!, interval!.kind === "INTERVAL_MONTH", operator === "+" ? 1 : -1), args);
  },
});
const shifts = { "+": shift("+"), "-": shift("-") } as const;

/**
 * Makes the function that adds an interval to a date or time, or subtracts it if `sign` is −1. For a DATE, only the whole days of the interval count. A TIME
 * that goes beyond midnight begins at 00:00 again. A result that is too far from 1970 is null, like a DECIMAL that has too many digits.
 */
export function shifted(type: SqlType, isMonths: boolean, sign: number): Implementation {
  switch (type.kind) {
    case "DATE":
      if (isMonths) return (days: number, months: number) => within(addMonths(days, months * sign), distanceDaysMax);
      return (days: number, ms: Whole) => within(days + Math.trunc((Number(ms) * sign) / dayMs), distanceDaysMax);
    case "TIME":
      if (isMonths) return (ms: number) => ms;
      return (time: number, ms: Whole) => (time + floorRemainderWhole(ms, dayMs) * sign + dayMs) % dayMs;
    default:
      return shiftedTimestamp("precision" in type ? type.precision : 3, isMonths, sign);
  }
}

const within = (value: number, sizeMax: number): number | null => (Math.abs(value) <= sizeMax ? value : null);

function shiftedTimestamp(precision: number, isMonths: boolean, sign: number): Implementation {
  if (!isMonths && precision <= 3)
    return (value: Whole, ms: Whole) => within(Number(value) + Number(ms) * sign, distanceMsMax);
  return (value: Whole, interval: Whole) => {
    const { ms, nanos } = momentOf(value, precision);
    const result = isMonths ? msPlusMonths(ms, Number(interval) * sign) : ms + Number(interval) * sign;
    return Math.abs(result) <= distanceMsMax ? timestampOf(result, nanos, precision) : null;
  };
}

function msPlusMonths(ms: number, months: number): number {
  const days = Math.floor(ms / dayMs);
  return addMonths(days, months) * dayMs + (ms - days * dayMs);
}

const intervalSum = (operator: "+" | "-"): ScalarFunction => ({
  name: operator,
  isDeterministic: true,
  compile(args, _types, result, { changed }) {
    const compute = operator === "+" ? addWhole : subtractWhole;
    const fitted = intervalFitter(result, changed);
    return strictly((left: Whole, right: Whole) => fitted(compute(left, right)), args);
  },
});
const intervalSums = { "+": intervalSum("+"), "-": intervalSum("-") } as const;

const multipliedInterval: ScalarFunction = {
  name: "*",
  isDeterministic: true,
  compile(args, [, factor], result, { changed }) {
    const fitted = intervalFitter(result, changed);
    const factorOf = toDouble(factor!);
    const scaled = (interval: Whole, by: Value): Value => {
      const cut = Math.trunc(Number(interval) * factorOf(by)) + 0;
      return fitted(Number.isSafeInteger(cut) ? cut : whole(BigInt(Number.isFinite(cut) ? cut : 0)));
    };
    return strictly(scaled, args);
  },
};
