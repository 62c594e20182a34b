// Sums and products of floating point numbers, without any rounding, and the way back to a DOUBLE.

/** The number `digits` × 2 ^ `exponent`. Checkpoints contain this form. */
export type ExactNumber = readonly [digits: bigint, exponent: number];

/** The number must be finite. */
export function exactOf(number: number | bigint): ExactNumber {
  if (typeof number === "bigint") return [number, 0];
  let digits = number;
  let exponent = 0;
  while (!Number.isInteger(digits)) {
    digits *= 2 ** 16;
    exponent -= 16;
  }
  return [BigInt(digits), exponent];
}

export function exactSum(left: ExactNumber, right: ExactNumber): ExactNumber {
  const shift = left[1] - right[1];
  if (shift < 0) return exactSum(right, left);
  const aligned = shift === 0 ? left[0] : left[0] << BigInt(shift);
  return [aligned + right[0], right[1]];
}

export const exactProduct = (left: ExactNumber, right: ExactNumber): ExactNumber => [
  left[0] * right[0],
  left[1] + right[1],
];

export const exactNegation = ([digits, exponent]: ExactNumber): ExactNumber => [-digits, exponent];

/** Divides by an integer. The result has far more digits than a DOUBLE. */
export const quotientOf = ([digits, exponent]: ExactNumber, divisor: number): ExactNumber => [
  (digits << 128n) / BigInt(divisor),
  exponent - 128,
];

export function roundedOf([digits, exponent]: ExactNumber): number {
  const rounded = Number(digits);
  if (!Number.isFinite(rounded)) return roundedOf([digits >> 512n, exponent + 512]);
  // The whole power of two may be beyond the range of a DOUBLE although the result is not.
  const half = exponent >> 1;
  return rounded * 2 ** half * 2 ** (exponent - half);
}
