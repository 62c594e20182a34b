// Exact arithmetic on integers of any size. It runs on JavaScript numbers as long as the result is a safe integer, otherwise on bigints.
import type { Whole } from "./value.ts";

const safeMax = BigInt(Number.MAX_SAFE_INTEGER);

/** Turns a bigint into the only form that a `Whole` may have: a number if it is a safe integer, otherwise the bigint. */
export function whole(value: bigint): Whole {
  return value <= safeMax && value >= -safeMax ? Number(value) : value;
}

/** Keeps the lowest 64 bits, as Java does when a long overflows. */
export const wrapped64 = (value: bigint): Whole => whole(BigInt.asIntN(64, value));

export const int64Max = 9_223_372_036_854_775_807n;
export const int64Min = -9_223_372_036_854_775_808n;

export function addWhole(left: Whole, right: Whole): Whole {
  if (typeof left === "number" && typeof right === "number") {
    const sum = left + right;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return whole(BigInt(left) + BigInt(right));
}

export function subtractWhole(left: Whole, right: Whole): Whole {
  if (typeof left === "number" && typeof right === "number") {
    const difference = left - right;
    if (Number.isSafeInteger(difference)) return difference;
  }
  return whole(BigInt(left) - BigInt(right));
}

export function multiplyWhole(left: Whole, right: Whole): Whole {
  if (typeof left === "number" && typeof right === "number") {
    const product = left * right;
    // Adding 0 turns −0 into 0.
    if (Number.isSafeInteger(product)) return product + 0;
  }
  return whole(BigInt(left) * BigInt(right));
}

/** Divides and cuts the fraction off, so that −7 / 2 is −3. `right` is not 0. */
export function divideWhole(left: Whole, right: Whole): Whole {
  if (typeof left === "number" && typeof right === "number") {
    const remainder = left % right;
    return (left - remainder) / right + 0;
  }
  return whole(BigInt(left) / BigInt(right));
}

/** The remainder of `divideWhole`. It has the sign of `left`. `right` is not 0. */
export function remainderWhole(left: Whole, right: Whole): Whole {
  if (typeof left === "number" && typeof right === "number") return (left % right) + 0;
  return whole(BigInt(left) % BigInt(right));
}

export const negateWhole = (value: Whole): Whole => (typeof value === "number" ? 0 - value : whole(-value));

/** Divides and rounds down, so that −7 / 2 is −4. */
export function floorDivideWhole(left: Whole, right: number): Whole {
  if (typeof left === "number") return Math.floor(left / right) + 0;
  const divisor = BigInt(right);
  const quotient = left / divisor;
  return whole(left % divisor < 0n ? quotient - 1n : quotient);
}

/** The remainder of `floorDivideWhole`: from 0 up to, but not including, `right`. */
export function floorRemainderWhole(left: Whole, right: number): number {
  const remainder = typeof left === "number" ? left % right : Number(left % BigInt(right));
  return remainder < 0 ? remainder + right : remainder + 0;
}

/** Keeps the lowest 64 bits of a BIGINT result that may have overflowed. */
export const wrapLong = (value: Whole): Whole => (typeof value === "number" ? value : wrapped64(value));
