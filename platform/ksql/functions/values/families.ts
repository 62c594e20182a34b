// Groups of types, and how numbers widen: INT, BIGINT, DECIMAL, DOUBLE.
import { decimalType, type SqlType } from "../../base/types.ts";

export type DecimalType = SqlType & { readonly kind: "DECIMAL" };

const numberKinds: readonly string[] = ["INT", "BIGINT", "DECIMAL", "DOUBLE"];

/** Returns the position of a number's type in the order of widening, from 0 for INT. It is -1 for any other type. */
export const numberRank = ({ kind }: SqlType): number => numberKinds.indexOf(kind);
export const isNumber = (type: SqlType): boolean => numberRank(type) >= 0;
export const isTime = ({ kind }: SqlType): boolean => kind === "DATE" || kind === "TIME" || kind === "TIMESTAMP";
export const isNested = ({ kind }: SqlType): boolean => kind === "ARRAY" || kind === "MAP" || kind === "ROW";

/** The DECIMAL that holds all values of an INT, a BIGINT or a DECIMAL. */
export const asDecimal = (type: SqlType): DecimalType =>
  (type.kind === "DECIMAL" ? type : decimalType(type.kind === "INT" ? 10 : 19, 0)) as DecimalType;

/** The narrowest type to which two types of numbers widen. */
export function widerNumber(one: SqlType, other: SqlType): SqlType {
  const wider = numberRank(one) >= numberRank(other) ? one : other;
  if (wider.kind !== "DECIMAL") return wider;
  const left = asDecimal(one);
  const right = asDecimal(other);
  const scale = Math.max(left.scale, right.scale);
  return decimalType(Math.max(left.precision - left.scale, right.precision - right.scale) + scale, scale);
}
