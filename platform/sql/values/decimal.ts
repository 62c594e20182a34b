// Arithmetic on DECIMAL values. A value is stored as an integer, which is 10^scale times as large: 1.50 with the scale 2 is 150. A result that needs more
// digits than its type has becomes null, as in Flink.
import { decimalParts } from "@blumfeld/core/java";
import type { Whole } from "./value.ts";
import { divideWhole, multiplyWhole, negateWhole, whole } from "./whole.ts";

const smallPowers: readonly number[] = Array.from({ length: 16 }, (_, exponent) => 10 ** exponent);
const largePowers: readonly bigint[] = Array.from({ length: 80 }, (_, exponent) => 10n ** BigInt(exponent));

const powerOfTen = (exponent: number): bigint => largePowers[exponent] ?? 10n ** BigInt(exponent);

/** 10 to the power of `exponent`. */
export const powerOfTenWhole = (exponent: number): Whole => smallPowers[exponent] ?? powerOfTen(exponent);

/** Whether the stored integer of a DECIMAL has at most `precision` digits. */
export function fitsDecimal(value: Whole, precision: number): boolean {
  if (typeof value === "number") return precision > 15 || Math.abs(value) < smallPowers[precision]!;
  const limit = powerOfTen(precision);
  return value < limit && value > -limit;
}

/** Converts the stored integer of a DECIMAL from one scale to another. If digits are lost, it is rounded, a half away from zero. */
export function rescale(value: Whole, from: number, to: number): Whole {
  if (from === to) return value;
  if (to > from) return multiplyWhole(value, powerOfTenWhole(to - from));
  return roundedQuotient(value, powerOfTenWhole(from - to));
}

/** Like `rescale`, but cuts the lost digits off instead of rounding. */
export function cutScale(value: Whole, from: number, to: number): Whole {
  if (to >= from) return rescale(value, from, to);
  return divideWhole(value, powerOfTenWhole(from - to));
}

/** The nearest integer to `left / right`; a half is rounded away from zero. `right` is not 0. */
function roundedQuotient(left: Whole, right: Whole): Whole {
  if (typeof left === "number" && typeof right === "number" && Math.abs(right) < 2 ** 52) {
    const remainder = left % right;
    const quotient = (left - remainder) / right;
    if (Math.abs(remainder) * 2 < Math.abs(right)) return quotient + 0;
    return quotient + (left < 0 === right < 0 ? 1 : -1);
  }
  const dividend = BigInt(left);
  const divisor = BigInt(right);
  const quotient = dividend / divisor;
  const twice = (dividend % divisor) * 2n;
  const isBelowHalf = (twice < 0n ? -twice : twice) < (divisor < 0n ? -divisor : divisor);
  if (isBelowHalf) return whole(quotient);
  return whole(quotient + (dividend < 0n === divisor < 0n ? 1n : -1n));
}

/** Divides two DECIMAL values of different scales. The result has the scale `scale`. */
export function divideDecimal(left: Whole, leftScale: number, right: Whole, rightScale: number, scale: number): Whole {
  const shift = scale + rightScale - leftScale;
  if (shift >= 0) return roundedQuotient(multiplyWhole(left, powerOfTenWhole(shift)), right);
  return roundedQuotient(left, multiplyWhole(right, powerOfTenWhole(-shift)));
}

export function decimalToNumber(value: Whole, scale: number): number {
  if (scale === 0) return Number(value);
  // A double holds both `value` and the power of ten exactly. So the result of the division is the double that is nearest to the DECIMAL.
  if (typeof value === "number" && scale <= 15) return value / smallPowers[scale]!;
  return Number(`${value}e-${scale}`);
}

/**
 * A number such as `1E500` fits no DECIMAL type, and `1E-500` is 0 in every DECIMAL type. So a number whose exponent is beyond this limit, positive or
 * negative, need not be computed.
 */
const exponentMax = 400;

/** Reads a text such as `-12.50` or `1.5E3` as a DECIMAL. Undefined: it is no number. Null: the number needs more digits than the type has. */
export function parseDecimal(text: string, precision: number, scale: number): Whole | null | undefined {
  const parts = decimalParts(text);
  if (parts === null) return undefined;
  const { digits, exponent, fractionLength, isNegative } = parts;
  const unscaled = BigInt(digits);
  if (unscaled === 0n) return 0;
  const ownScale = fractionLength - exponent;
  if (ownScale > exponentMax + digits.length) return 0;
  if (ownScale < -exponentMax) return null;
  const size = ownScale >= 0 ? whole(unscaled) : whole(unscaled * powerOfTen(-ownScale));
  const value = rescale(size, Math.max(ownScale, 0), scale);
  if (!fitsDecimal(value, precision)) return null;
  return isNegative ? negateWhole(value) : value;
}
