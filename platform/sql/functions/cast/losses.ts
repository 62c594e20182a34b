// Tells whether a conversion has changed a value, and not only its type.
import type { TimeZone } from "@blumfeld/core/java";
import {
  decimalShapeOf,
  isApproximate,
  isCharacter,
  isConstructed,
  isExact,
  isInteger,
  isNumeric,
  isTimestamp,
  partsOf,
  type SqlType,
} from "../../types/index.ts";
import { cutScale } from "../../values/decimal.ts";
import { keyOf } from "../../values/key.ts";
import { printerOf } from "../../values/print.ts";
import type { MapValue, Row, Value, Whole } from "../../values/value.ts";
import { casterOf } from "./caster.ts";
import { toDouble } from "./numbers.ts";

/** `given` is not null, and `result` is what the conversion has made of it. */
type LossTest = (given: Value, result: Value) => boolean;

/** Returns null for a conversion that cannot have the loss. */
export type LossTestMaker = (from: SqlType, to: SqlType, zone: TimeZone) => LossTest | null;

/** Extends a test of single values to the elements and fields of arrays, maps and rows. */
function inAllParts(scalarTestOf: LossTestMaker): LossTestMaker {
  const testOf: LossTestMaker = (from, to, zone) => {
    if (from.kind === "NULL") return null;
    if (!isConstructed(from) || !isConstructed(to)) return scalarTestOf(from, to, zone);
    const toParts = partsOf(to);
    const tests = partsOf(from).map((part, index) => toParts[index] && testOf(part, toParts[index], zone));
    if (!tests.some(Boolean)) return null;
    const isLost = (part: number, given: Value, result: Value): boolean =>
      given !== null && tests[part]?.(given, result) === true;
    const isAnyLost = (part: number, given: Row, result: Row): boolean =>
      given.some((value, index) => isLost(part, value, result[index]!));
    if ("fields" in from)
      return (given, result) => (given as Row).some((value, index) => isLost(index, value, (result as Row)[index]!));
    if (from.kind === "ARRAY") return (given, result) => isAnyLost(0, given as Row, result as Row);
    return (given, result) =>
      isAnyLost(0, (given as MapValue).keys, (result as MapValue).keys) ||
      isAnyLost(1, (given as MapValue).values, (result as MapValue).values);
  };
  return testOf;
}

function integerOverflowTestOf(from: SqlType, to: SqlType): LossTest | null {
  if (!isInteger(to) || !isNumeric(from)) return null;
  if (isApproximate(from))
    // As a floating point number, the greatest BIGINT would round up to 2^63.
    return (given, result) => Math.trunc(given as number) !== Number(result) || given === 2 ** 63;
  const { scale } = decimalShapeOf(from);
  return (given, result) => cutScale(given as Whole, scale, 0) !== result;
}

const becameNull: LossTest = (_, result) => result === null;

/** Detects a number that is out of the range of its new integer type. Lost digits after the point do not count. */
export const wrapAroundTestOf = inAllParts(integerOverflowTestOf);

/** Also detects a number that is too large for its new DECIMAL type. */
export const overflowTestOf = inAllParts((from, to) =>
  to.kind === "DECIMAL" ? becameNull : integerOverflowTestOf(from, to),
);

/** Detects every change of the value that its writer would not expect. */
export const changeTestOf = inAllParts((from, to, zone) => {
  if (from.kind === "DOUBLE" && to.kind === "FLOAT") return floatTestOf(to, zone);
  // `=` rounds to a floating point number too, and the day or the time of a timestamp is taken on purpose.
  if (isApproximate(to) || (isTimestamp(from) && (to.kind === "DATE" || to.kind === "TIME"))) return null;
  if (isCharacter(from) && !isCharacter(to)) return parsingTestOf(from, to, zone);
  return roundTripTestOf(from, to, zone);
});

/** A FLOAT stands for its exact value, and for the shorter number as which it is printed. */
function floatTestOf(float: SqlType, zone: TimeZone): LossTest {
  const print = printerOf(float, { zone });
  return (given, result) => !isSameKey(given, result) && Number(print(result)) !== given;
}

/** A value has many spellings, so a string is compared by what it means. */
function parsingTestOf(from: SqlType, to: SqlType, zone: TimeZone): LossTest | null {
  if (isExact(to)) {
    const numberOf = toDouble(to);
    return (given, result) => result === null || Number(given) !== numberOf(result);
  }
  if (to.kind !== "TIMESTAMP" && to.kind !== "TIMESTAMP_LTZ") return null;
  const finest = { ...to, precision: 9 };
  const parse = casterOf(from, finest, zone)!;
  const widen = casterOf(to, finest, zone)!;
  return (given, result) => result === null || parse(given) !== widen(result);
}

function roundTripTestOf(from: SqlType, to: SqlType, zone: TimeZone): LossTest {
  const back = casterOf(to, from, zone);
  if (back === null) return becameNull;
  const key = keyOf(from);
  return (given, result) => {
    const restored = result === null ? undefined : back(result);
    return restored === undefined || !isSameKey(key(restored), key(given));
  };
}

/** Both zeros are the same value here, and so are two NaN. */
const isSameKey = (one: unknown, other: unknown): boolean => one === other || Object.is(one, other);
