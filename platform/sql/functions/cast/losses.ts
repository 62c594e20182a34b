// Tells whether a conversion has changed a value, and not only its type.
import type { TimeZone } from "@blumfeld/core/java";
import {
  decimalShapeOf,
  isApproximate,
  isCharacter,
  isExact,
  isInteger,
  isNumeric,
  type SqlType,
} from "../../types/index.ts";
import { cutScale } from "../../values/decimal.ts";
import { keyOf } from "../../values/key.ts";
import type { Value, Whole } from "../../values/value.ts";
import { casterOf } from "./caster.ts";
import { toDouble } from "./numbers.ts";

/** `given` is not null, and `result` is what the conversion has made of it. */
export type LossTest = (given: Value, result: Value) => boolean;

/**
 * Detects a number that is out of the range of its new type. Lost digits after the point do not count. Returns null
 * for a conversion that cannot overflow.
 */
export function overflowTestOf(from: SqlType, to: SqlType): LossTest | null {
  if (to.kind === "DECIMAL") return (_, result) => result === null;
  if (!isInteger(to) || !isNumeric(from)) return null;
  if (isApproximate(from)) return (given, result) => Math.trunc(given as number) !== Number(result);
  const { scale } = decimalShapeOf(from);
  return (given, result) => cutScale(given as Whole, scale, 0) !== result;
}

/** Detects every change of the value, except for the rounding to a floating point number, which `=` does too. */
export function changeTestOf(from: SqlType, to: SqlType, zone: TimeZone): LossTest {
  if (isCharacter(from) && isExact(to)) {
    const numberOf = toDouble(to);
    return (given, result) => result === null || Number(given) !== numberOf(result);
  }
  // A value has many spellings, so a parsed string need not be printed as it was written.
  const isParsed = isCharacter(from) && !isCharacter(to);
  const back = isParsed || isApproximate(to) ? null : casterOf(to, from, zone);
  if (back === null) return (_, result) => result === null;
  const key = keyOf(from);
  return (given, result) => {
    const restored = result === null ? undefined : back(result);
    return restored === undefined || !isSameKey(key(restored), key(given));
  };
}

/** Both zeros are the same value here, and so are two NaN. */
const isSameKey = (one: unknown, other: unknown): boolean => one === other || Object.is(one, other);
