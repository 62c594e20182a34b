// Reads and converts numbers as Java does.
import { decimalText } from "@blumfeld/core/java";
import { fitsDecimal, int64Max, int64Min, parseDecimal, parseFloating, whole } from "@blumfeld/sql/kernels";
import type { Whole } from "@blumfeld/sql/values";
import { type SqlType, typeText } from "../../base/types.ts";
import type { DecimalType } from "./families.ts";
import { decimalDigitsMax, quotedExcerpt } from "./limits.ts";

const invalidNumber = (text: string, type: SqlType): Error =>
  new Error(`${quotedExcerpt(text)} is not a valid ${typeText(type)}`);

const overflow = (text: string, type: DecimalType): Error =>
  new Error(
    `numeric overflow: ${typeText(type)} has room for ${type.precision - type.scale} digits before the point, and ${text} has more; CAST to a wider DECIMAL`,
  );

/** Returns an unscaled DECIMAL as it is, or throws if it has more digits than its type. */
export function checkedDecimal(value: Whole, type: DecimalType): Whole {
  if (!fitsDecimal(value, type.precision)) throw overflow(decimalText(value, type.scale), type);
  return value;
}

/** Converts an integer to an INT as Java does, by keeping its lowest 32 bits. */
export const wrapInt = (value: Whole): number =>
  typeof value === "number" ? value | 0 : Number(BigInt.asIntN(32, value));

/**
 * Converts a DOUBLE to a BIGINT as Java does: the fraction is cut off, a number out of range becomes the nearest
 * BIGINT, and NaN becomes 0. Adding 0 turns -0 into 0.
 */
export function doubleToLong(value: number): Whole {
  if (Number.isNaN(value)) return 0;
  if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return Math.trunc(value) + 0;
  return value >= 2 ** 63 ? int64Max : value <= -(2 ** 63) ? int64Min : BigInt(value);
}

/** Converts a DOUBLE to an INT, by the rules of `doubleToLong`. */
export const doubleToInt = (value: number): number => Math.max(-(2 ** 31), Math.min(2 ** 31 - 1, value)) | 0;

/** Reads a number of any type. A DECIMAL is rounded half up. */
export function parseNumber(text: string, type: SqlType): Whole {
  if (text.length > 2 * decimalDigitsMax)
    throw new Error(`a number may have ${2 * decimalDigitsMax} characters at most`);
  if (type.kind === "DOUBLE") {
    const value = parseFloating(text);
    if (value === undefined || !Number.isFinite(value)) throw invalidNumber(text, type);
    return value;
  }
  if (type.kind === "DECIMAL") {
    const value = parseDecimal(text, type.precision, type.scale);
    if (value === undefined) throw invalidNumber(text, type);
    if (value === null) throw overflow(quotedExcerpt(text), type);
    return value;
  }
  if (!/^[+-]?\d+$/.test(text)) throw invalidNumber(text, type);
  // A double holds 15 digits exactly. Adding 0 turns -0 into 0.
  const value = text.length < 16 ? Number(text) + 0 : whole(BigInt(text));
  const bound = type.kind === "INT" ? 2 ** 31 : 2 ** 63;
  if (value >= bound || value < -bound) throw invalidNumber(text, type);
  return value;
}
