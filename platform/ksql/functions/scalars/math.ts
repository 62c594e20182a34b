// Functions of numbers.
import { decimalParts } from "@blumfeld/core/java";
import {
  addWhole,
  divideWhole,
  multiplyWhole,
  negateWhole,
  powerOfTenWhole,
  remainderWhole,
  whole,
  wrapLong,
} from "@blumfeld/sql/kernels";
import type { Whole } from "@blumfeld/sql/values";
import { bigintType, decimalType, doubleType, intType, type SqlType, stringType } from "../../base/types.ts";
import { loose, perCall, type ScalarVariant, scalarsOf, strict } from "../base/definition.ts";
import { anyDecimal } from "../base/signature.ts";
import { asDecimal, type DecimalType } from "../values/families.ts";
import { quotedExcerpt } from "../values/limits.ts";
import { checkedDecimal, doubleToLong } from "../values/numbers.ts";
import { exp, log, power } from "../values/powers.ts";

const scalar = scalarsOf("MATHEMATICAL");

/** What to add to a quotient that was cut towards zero. The remainder has the sign of the dividend. */
type Rounding = (remainder: Whole, divisor: Whole) => number;

const towardsZero: Rounding = () => 0;
const up: Rounding = (remainder) => (remainder > 0 ? 1 : 0);
const down: Rounding = (remainder) => (remainder < 0 ? -1 : 0);
/** Rounds to the nearest integer, and a half towards positive infinity: 2.5 becomes 3, and -2.5 becomes -2. */
const halfUp: Rounding = (remainder, divisor) => {
  const twice = multiplyWhole(remainder, 2);
  return twice >= divisor ? 1 : negateWhole(twice) > divisor ? -1 : 0;
};

/** Removes the last `count` digits of an integer, and rounds what is left. */
function withoutDigits(value: Whole, count: number, rounding: Rounding): Whole {
  const divisor = powerOfTenWhole(count);
  return addWhole(divideWhole(value, divisor), rounding(remainderWhole(value, divisor), divisor));
}

/**
 * Rounds an integer so that its last `count` digits are 0: 1234 with the count 2 becomes 1200. The value has at most
 * `digitsMax` digits, so a higher count gives 0 at once, without computing a huge power of ten.
 */
function withZeros(value: Whole, count: number, digitsMax: number, rounding: Rounding): Whole {
  if (count <= 0) return value;
  return count > digitsMax ? 0 : multiplyWhole(withoutDigits(value, count, rounding), powerOfTenWhole(count));
}

/**
 * Rounds a DOUBLE to `places` digits after the point. It works on the decimal digits that are printed, and not on the
 * binary value, so 1.005 to two places is 1.01.
 */
function roundedDouble(value: number, places: number, rounding: Rounding): number {
  const parts = decimalParts(String(value));
  if (parts === null) throw new Error(`${value} has no digits to round`);
  const scale = parts.fractionLength - parts.exponent;
  const digits = whole(BigInt(`${parts.isNegative ? "-" : ""}${parts.digits}`));
  // The value is `digits` × 10^-scale. Rounding turns the digits beyond `places` into zeros.
  const rounded = withZeros(digits, scale - places, parts.digits.length, rounding);
  return Number(`${rounded}e${-scale}`);
}

/** Returns the type of a DECIMAL without its digits after the point. */
function wholePartType([type]: readonly SqlType[]): SqlType {
  const { precision, scale } = asDecimal(type!);
  return decimalType(Math.max(1, precision - scale), 0);
}

/**
 * Declares the body that rounds a DECIMAL to `places` digits after the point. Its type stays, so the later digits are
 * 0.
 */
const decimalRounder = (rounding: Rounding) =>
  perCall(({ result }) => {
    const type = result as DecimalType;
    return (value: Whole, places = 0) =>
      checkedDecimal(withZeros(value, type.scale - places, type.precision, rounding), type);
  });

/**
 * Returns the variants of ROUND or TRUNC, which take a number of places. `roundDouble` rounds a DOUBLE to an integer.
 * Each `strict` declares one overload by its parameters, its result and its body, and gives null for a null argument.
 */
function toPlaces(rounding: Rounding, roundDouble: (value: number) => number): ScalarVariant[] {
  // Only negative places change an integer, as in ROUND(1234, -2). A BIGINT has at most 19 digits.
  const ofWhole = (value: Whole, places = 0) => wrapLong(withZeros(value, -places, 19, rounding));
  const toWholePart = perCall(({ result, types }) => {
    const { scale } = asDecimal(types[0]!);
    return (value: Whole) => checkedDecimal(withoutDigits(value, scale, rounding), result as DecimalType);
  });
  return [
    strict({ value: intType, "places?": intType }, bigintType, ofWhole),
    strict({ value: bigintType, "places?": intType }, bigintType, ofWhole),
    strict({ value: doubleType }, bigintType, (value: number) => doubleToLong(roundDouble(value))),
    strict({ value: doubleType, places: intType }, doubleType, (value: number, places: number) =>
      roundedDouble(value, places, rounding),
    ),
    { ...strict({ value: anyDecimal }, anyDecimal, toWholePart), resultOf: wholePartType },
    strict({ value: anyDecimal, places: intType }, anyDecimal, decimalRounder(rounding)),
  ];
}

/** Returns the variants of CEIL or FLOOR, whose result has the type of their argument. */
const toWhole = (rounding: Rounding, roundDouble: (value: number) => number): ScalarVariant[] => [
  ...[intType, bigintType].map((type) => strict({ value: type }, type, (value: Whole) => value)),
  strict({ value: doubleType }, doubleType, roundDouble),
  strict({ value: anyDecimal }, anyDecimal, decimalRounder(rounding)),
];

const absolute = (value: Whole): Whole => (value < 0 ? negateWhole(value) : value);
const radians = (degrees: number): number => degrees * (Math.PI / 180);

const ofDouble = (name: string, description: string, compute: (value: number) => number) =>
  scalar(name, description, strict({ value: doubleType }, doubleType, compute));

const logarithm = (base: number, value: number): number =>
  base <= 0 || base === 1 ? Number.NaN : log(value) / log(base);

function earthRadius(unit: string): number {
  if (/^(?:km|kilomet(?:er|re)s?)$/i.test(unit)) return 6371;
  if (/^mi(?:les?)?$/i.test(unit)) return 3959;
  throw new Error(`the unit ${quotedExcerpt(unit)} is unknown; write 'KM' or 'MILES'`);
}

type Degrees = number | null;

/** Implements GEO_DISTANCE, by the haversine formula. */
function geoDistance(lat1: Degrees, lon1: Degrees, lat2: Degrees, lon2: Degrees, unit: string | null = null) {
  if (lat1 === null || lon1 === null || lat2 === null || lon2 === null) return null;
  if (Math.max(Math.abs(lat1), Math.abs(lat2)) > 90)
    throw new Error(`the latitudes are ${lat1} and ${lat2}, but must be from -90 to 90`);
  if (Math.max(Math.abs(lon1), Math.abs(lon2)) > 180)
    throw new Error(`the longitudes are ${lon1} and ${lon2}, but must be from -180 to 180`);
  const haversine = (degrees: number) => Math.sin(radians(degrees) / 2) ** 2;
  const chord = haversine(lat2 - lat1) + haversine(lon2 - lon1) * Math.cos(radians(lat1)) * Math.cos(radians(lat2));
  return 2 * Math.asin(Math.sqrt(chord)) * earthRadius(unit ?? "km");
}

export const mathFunctions = [
  scalar(
    "ABS",
    "The absolute value. The least INTEGER and BIGINT stay negative.",
    strict({ value: intType }, intType, (value: number) => Math.abs(value) | 0),
    strict({ value: bigintType }, bigintType, (value: Whole) => wrapLong(absolute(value))),
    strict({ value: doubleType }, doubleType, Math.abs),
    strict({ value: anyDecimal }, anyDecimal, absolute),
  ),
  scalar("CEIL", "Rounds up to an integer.", ...toWhole(up, Math.ceil)),
  scalar("FLOOR", "Rounds down to an integer.", ...toWhole(down, Math.floor)),
  scalar(
    "ROUND",
    "Rounds to `places` digits after the point, or before it if negative. A half is rounded towards positive infinity.",
    ...toPlaces(halfUp, Math.round),
  ),
  scalar("TRUNC", "Like ROUND, but always towards zero.", ...toPlaces(towardsZero, Math.trunc)),
  scalar(
    "SIGN",
    "-1, 0 or 1.",
    strict({ value: doubleType }, intType, (value: number) => Math.sign(value) | 0),
  ),
  ofDouble("SQRT", "The square root.", Math.sqrt),
  ofDouble("CBRT", "The cube root.", Math.cbrt),
  ofDouble("EXP", "e to the power of the value.", exp),
  ofDouble("LN", "The natural logarithm.", log),
  ofDouble("SIN", "The sine of an angle in radians.", Math.sin),
  ofDouble("COS", "The cosine of an angle in radians.", Math.cos),
  ofDouble("TAN", "The tangent of an angle in radians.", Math.tan),
  ofDouble("COT", "The cotangent of an angle in radians.", (value) => 1 / Math.tan(value)),
  ofDouble("ASIN", "The inverse sine, in radians.", Math.asin),
  ofDouble("ACOS", "The inverse cosine, in radians.", Math.acos),
  ofDouble("ATAN", "The inverse tangent, in radians.", Math.atan),
  ofDouble("SINH", "The hyperbolic sine.", Math.sinh),
  ofDouble("COSH", "The hyperbolic cosine.", Math.cosh),
  ofDouble("TANH", "The hyperbolic tangent.", Math.tanh),
  ofDouble("DEGREES", "Converts radians to degrees.", (value) => value * (180 / Math.PI)),
  ofDouble("RADIANS", "Converts degrees to radians.", radians),
  scalar(
    "ATAN2",
    "The angle of the point (x, y), in radians.",
    strict({ y: doubleType, x: doubleType }, doubleType, Math.atan2),
  ),
  scalar(
    "POWER",
    "The base to the power of the exponent.",
    strict({ base: doubleType, exponent: doubleType }, doubleType, power),
  ),
  scalar(
    "LOG",
    "The logarithm. Without a base, the natural one.",
    strict({ value: doubleType }, doubleType, log),
    strict({ base: doubleType, value: doubleType }, doubleType, logarithm),
  ),
  scalar(
    "PI",
    "The number π.",
    strict({}, doubleType, () => Math.PI),
  ),
  scalar(
    "RANDOM",
    "A random number that is at least 0 and less than 1.",
    strict(
      {},
      doubleType,
      perCall(({ context }) => context.random),
    ),
  ),
  scalarsOf("OTHER")(
    "GEO_DISTANCE",
    "The distance between two points on a spherical Earth, in `'KM'` (the default) or `'MILES'`.",
    loose(
      { lat1: doubleType, lon1: doubleType, lat2: doubleType, lon2: doubleType, "unit?": stringType },
      doubleType,
      geoDistance,
    ),
  ),
];
