// The column type for a decimal of another system, which may have more digits than SQL's DECIMAL.
import { decimalDigitsMax, decimalType, type SqlType } from "../../types/index.ts";

/** The scale for a column whose values each have their own, such as PostgreSQL's `numeric` without a precision. */
const variableScale = 18;

export const variableDecimalType = decimalType(decimalDigitsMax, variableScale);

/** Databases report the precision 0 for a column that has none. `scale` is then only that of some of its values. */
export function decimalColumnType(precision: number, scale: number): SqlType {
  if (precision === 0) return variableDecimalType;
  // PostgreSQL allows a negative scale, and a scale above the precision.
  const digits = Math.max(precision - Math.min(scale, 0), scale);
  if (digits <= decimalDigitsMax) return decimalType(digits, Math.max(scale, 0));
  const scaleMax = Math.max(variableScale, decimalDigitsMax - (precision - scale));
  return decimalType(decimalDigitsMax, Math.min(Math.max(scale, 0), scaleMax));
}
