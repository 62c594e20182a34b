// Exact decimal arithmetic for the numbers in schemas and values: 0.5 is a multiple of 0.1, and 1e400 is more than 1e399. The time depends on the number of
// digits that are written, never on the size of an exponent.
import { decimalParts } from "@blumfeld/core/java";

/** An exact decimal number: `digits` × 10^`exponent`. `digits` has no zeros at its end. */
export interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

const zero: Decimal = { digits: 0n, exponent: 0 };
/** A larger exponent in a number's text is replaced by this one, so that exponents stay integers with which JavaScript computes exactly. */
const exponentMax = 1e9;

/** Parses a number as JSON and JavaScript write it. */
export function decimalOf(text: string): Decimal {
  const found = decimalParts(text, Number.POSITIVE_INFINITY);
  if (found === null) throw new RangeError(`${text} is not a valid decimal number`);
  const { digits: all, exponent: power, fractionLength, isNegative } = found;
  let end = all.length;
  while (end > 0 && all.charCodeAt(end - 1) === 0x30) end--;
  const digits = BigInt(all.slice(0, end) || "0");
  if (digits === 0n) return zero;
  const exponent = Math.max(-exponentMax, Math.min(exponentMax, power)) - fractionLength + all.length - end;
  return { digits: isNegative ? -digits : digits, exponent };
}

export const isWhole = ({ exponent }: Decimal): boolean => exponent >= 0;

/** Returns a number below 0 if `a` is less than `b`, 0 if they are equal, and a number above 0 if `a` is more. */
export function compareDecimals(a: Decimal, b: Decimal): number {
  const sign = signOf(a.digits);
  if (sign !== signOf(b.digits) || sign === 0) return sign - signOf(b.digits);
  const magnitude = magnitudeOf(a) - magnitudeOf(b);
  if (magnitude !== 0) return magnitude > 0 ? sign : -sign;
  const least = Math.min(a.exponent, b.exponent);
  return signOf(scaled(a, least) - scaled(b, least));
}

/** Whether `value` is a multiple of `divisor`, which must not be 0. */
export function isMultipleOf(value: Decimal, divisor: Decimal): boolean {
  if (value.digits === 0n) return true;
  const shift = value.exponent - divisor.exponent;
  // Where the value has its last digit other than 0, every multiple of the divisor has a 0. For example, 0.25 is no multiple of 0.1.
  if (shift < 0) return false;
  const size = absolute(divisor.digits);
  return (absolute(value.digits) * powerOfTen(shift, size)) % size === 0n;
}

const signOf = (digits: bigint): number => (digits > 0n ? 1 : digits < 0n ? -1 : 0);
const absolute = (digits: bigint): bigint => (digits < 0n ? -digits : digits);
const magnitudeOf = ({ digits, exponent }: Decimal): number => absolute(digits).toString().length + exponent;
const scaled = ({ digits, exponent }: Decimal, to: number): bigint => digits * 10n ** BigInt(exponent - to);

/** Returns the remainder of 10^`exponent` divided by `modulus`. */
function powerOfTen(exponent: number, modulus: bigint): bigint {
  let result = 1n % modulus;
  let factor = 10n % modulus;
  for (let rest = exponent; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) result = (result * factor) % modulus;
    factor = (factor * factor) % modulus;
  }
  return result;
}
