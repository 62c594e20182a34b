// Computes a variance from the exact totals of its values.
import { type ExactNumber, exactNegation, exactOf, exactProduct, exactSum } from "./exact-number.ts";
import type { Totals } from "./exact-totals.ts";

/** The sum of the squared distances from the mean, multiplied by the count so that it needs no division. */
export const squaresTimesCount = ([sum, sumOfSquares]: Totals, count: number): ExactNumber =>
  exactSum(exactProduct(exactOf(count), sumOfSquares!), exactNegation(exactProduct(sum, sum)));

const integerBelow = ([digits, exponent]: ExactNumber): bigint => digits << BigInt(exponent);

const nearestInteger = (number: ExactNumber): bigint => integerBelow(exactSum(number, exactOf(0.5)));

/** Returns the variance without its fraction. */
export function integerVariance(totals: Totals, count: number, divisor: number): bigint {
  const dividend = integerBelow(squaresTimesCount(totals, count));
  // Totals that began from an earlier release's rounded parts can be slightly too small.
  if (dividend < 0n) return 0n;
  return dividend / (BigInt(count) * BigInt(divisor));
}

/** Returns the square root without its fraction. */
export function integerRoot(square: bigint): bigint {
  if (square === 0n) return 0n;
  const improved = (guess: bigint): bigint => (guess + square / guess) / 2n;
  // After one step of Newton's method, the guess is never below the root.
  let root = improved(BigInt(Math.ceil(Math.sqrt(Number(square)))));
  while (root * root > square) root = improved(root);
  return root;
}

/**
 * Recovers the totals of integers from the rounded parts that an earlier release has stored. The totals are integers too,
 * so rounding them removes each error that is below one half.
 */
export function integerTotalsOf(count: number, mean: number, squares: number): Totals {
  if (count === 0) return [exactOf(0), exactOf(0), 0, 0];
  const sum = nearestInteger(exactProduct(exactOf(count), exactOf(mean)));
  const wholeMean = sum / BigInt(count);
  const rest = sum % BigInt(count);
  // This is sum² / count, in a large part that is an integer and a small part that has the fraction.
  const largePart = wholeMean * (sum + rest);
  const smallPart = Number(rest) ** 2 / count;
  return [exactOf(sum), exactOf(largePart + BigInt(Math.round(squares + smallPart))), 0, 0];
}
