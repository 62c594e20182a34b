// Checks and converts the arguments of the functions that depend on a row's place among the others, such as RANK and LAG.
import { type Place, SqlError } from "../../errors.ts";
import { foldConstants, type TypedExpression } from "../../expressions/index.ts";
import { anyChangeOf, castTo } from "../../functions/cast/convert.ts";
import { toDouble } from "../../functions/cast/numbers.ts";
import {
  arrayType,
  bigintType,
  bytesType,
  doubleType,
  hasFraction,
  isBinary,
  isCharacter,
  isExact,
  isNumeric,
  isSameType,
  mapType,
  notNull,
  orNull,
  type SqlType,
  stringType,
  typeText,
} from "../../types/index.ts";
import type { PlanContext } from "../base/context.ts";
import type { OverCall } from "./node.ts";

type PlaceName = Extract<OverCall, { kind: "place" }>["name"];

const countType = notNull(bigintType);
const shareType = notNull(doubleType);

const resultTypes: Readonly<Record<PlaceName, SqlType | null>> = {
  ROW_NUMBER: countType,
  RANK: countType,
  DENSE_RANK: countType,
  NTILE: countType,
  PERCENT_RANK: shareType,
  CUME_DIST: shareType,
  // LAG and LEAD return the type of their argument, so no type is given here.
  LAG: null,
  LEAD: null,
};

export const isPlaceName = (name: string): name is PlaceName => Object.hasOwn(resultTypes, name);

export function typeOfPlaceCall(
  name: PlaceName,
  [value, distance, fallback]: readonly TypedExpression[],
  at: Place,
  { constants }: PlanContext,
): SqlType {
  const resultType = resultTypes[name];
  if (resultType !== null && name !== "NTILE") return resultType;
  if (value === undefined) throw new SqlError("validate", `${name} needs an argument`, at);
  if (resultType !== null) {
    requireInteger(foldConstants(value, constants), "the argument of NTILE", at, 1);
    return resultType;
  }
  if (distance !== undefined) requireInteger(foldConstants(distance, constants), `the distance of ${name}`, at);
  // If the partition has no row at this distance, LAG and LEAD return their third argument, or null without one.
  if (fallback === undefined) return orNull(value.type);
  // The job computes the default again, and counts what that changes.
  const uncounted = { ...constants, changed: undefined };
  const converted = foldConstants(convertedFallback(fallback, value.type, at), uncounted);
  if (isChanged(foldConstants(fallback, uncounted), converted)) {
    const problem = `the default of ${name} does not fit ${typeText(orNull(value.type))}`;
    throw new SqlError("validate", `${problem}; CAST the first argument to a wider type`, at);
  }
  if (fallback.type.nullable) return orNull(value.type);
  const hidesNulls = [value, fallback].some(({ type }) => type.nullable || type.hidesNulls === true);
  return { ...notNull(value.type), hidesNulls };
}

/** The arguments as they are computed. The plan keeps them as they were written, because stored jobs find their state by its text. */
export const computedArgs = (args: readonly TypedExpression[], at: Place): TypedExpression[] =>
  args.map((arg, index) => (index === 2 ? convertedFallback(arg, args[0]!.type, at) : arg));

const changedFallback = anyChangeOf("the default of LAG or LEAD");

function convertedFallback(fallback: TypedExpression, type: SqlType, at: Place): TypedExpression {
  if (isSameType(fallback.type, type, false)) return fallback;
  return castTo(fallback, withoutLengths(type), false, at, changedFallback);
}

/** A conversion to the returned type neither cuts nor pads strings and bytes. */
function withoutLengths(type: SqlType): SqlType {
  if (isCharacter(type)) return stringType;
  if (isBinary(type)) return bytesType;
  if (type.kind === "ARRAY") return arrayType(withoutLengths(type.element));
  if (type.kind === "MAP") return mapType(withoutLengths(type.key), withoutLengths(type.value));
  if (type.kind !== "ROW") return orNull(type);
  return { ...type, fields: type.fields.map((field) => ({ ...field, type: withoutLengths(field.type) })) };
}

/** Whether a constant has overflowed or lost digits in its conversion. */
function isChanged(given: TypedExpression, converted: TypedExpression): boolean {
  if (given.kind !== "literal" || converted.kind !== "literal" || given.value === null) return false;
  if (converted.value === null) return true;
  return numberIn(given) !== null && isExact(converted.type) && numberIn(given) !== numberIn(converted);
}

function requireInteger(count: TypedExpression, what: string, at: Place, least = Number.NEGATIVE_INFINITY): void {
  const number = numberIn(count);
  if (hasFraction(count.type) || (number !== null && !Number.isInteger(number)))
    throw new SqlError("validate", `${what} must be an integer, not ${typeText(orNull(count.type))}`, at);
  if (number !== null && number < least)
    throw new SqlError("validate", `${what} must be at least ${least}, not ${number}`, at);
}

/** Null unless the expression is a constant number. */
function numberIn(expression: TypedExpression): number | null {
  if (expression.kind !== "literal" || expression.value === null || !isNumeric(expression.type)) return null;
  return toDouble(expression.type)(expression.value);
}
