// Functions that choose one of their arguments.
import type { Value } from "@blumfeld/sql/values";
import {
  bigintType,
  bytesType,
  dateType,
  doubleType,
  intType,
  type SqlType,
  stringType,
  timestampType,
  timeType,
} from "../../base/types.ts";
import { loose, perCall, type ScalarVariant, scalarsOf } from "../base/definition.ts";
import { anyDecimal, T } from "../base/signature.ts";
import { casterOf } from "../values/cast.ts";
import { widerNumber } from "../values/families.ts";
import { orderOf, sameOf } from "../values/order.ts";

const scalar = scalarsOf("CONDITIONAL");

const firstValue = (...values: Value[]): Value => values.find((value) => value !== null) ?? null;

/** Returns the type to which all these types of numbers widen. NULLs are ignored. */
const widest = (types: readonly SqlType[]): SqlType =>
  types.reduce((one, other) => (one.kind === "NULL" ? other : other.kind === "NULL" ? one : widerNumber(one, other)));

/**
 * Returns the overloads of GREATEST for the sign 1, and those of LEAST for -1: one for each type. All share one body,
 * which `perCall` makes once for each call in a statement, when the types of its arguments and its result are known.
 * `loose` declares an overload whose body also gets null arguments, which this one skips.
 */
function extremes(sign: number): ScalarVariant[] {
  const body = perCall(({ result, types }) => {
    const order = orderOf(result)!;
    const casters = types.map((type) => casterOf(type, result)!);
    return (...values: Value[]) =>
      values.reduce((best, given, index) => {
        const value = casters[index]!(given);
        return value !== null && (best === null || order(value, best) * sign > 0) ? value : best;
      }, null);
  });
  // These are the types that have an overload of their own. DECIMALs share one, whose result is the widest argument's.
  const types = [intType, bigintType, doubleType, stringType, bytesType, dateType, timeType, timestampType];
  return [
    ...types.map((type) => loose({ value: type, "others...": type }, type, body)),
    { ...loose({ value: anyDecimal, "others...": anyDecimal }, anyDecimal, body), resultOf: widest },
  ];
}

export const conditionFunctions = [
  scalar("COALESCE", "The first argument that is not null.", loose({ value: T, "others...": T }, T, firstValue)),
  scalar("IFNULL", "The value, or `otherwise` if it is null.", loose({ value: T, otherwise: T }, T, firstValue)),
  scalar(
    "NULLIF",
    "Null if the arguments are equal, and otherwise the first.",
    loose(
      { value: T, other: T },
      T,
      perCall(({ result }) => {
        const isSame = sameOf(result);
        return (value: Value, other: Value) => (isSame(value, other) ? null : value);
      }),
    ),
  ),
  scalar("GREATEST", "The greatest argument. Nulls are ignored.", ...extremes(1)),
  scalar("LEAST", "The least argument. Nulls are ignored.", ...extremes(-1)),
  scalarsOf("OTHER")(
    "AS_VALUE",
    "A copy of a key column, which is written to the record's value.",
    loose({ key: T }, T, firstValue),
  ),
];
