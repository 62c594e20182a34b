// Makes types. A type is nullable unless `notNull` was applied to it.
import { type PlainName, type SqlType, unbounded } from "./type.ts";

const plain = (kind: PlainName): SqlType => ({ kind, nullable: true });

export const booleanType = plain("BOOLEAN");
export const tinyintType = plain("TINYINT");
export const smallintType = plain("SMALLINT");
export const intType = plain("INT");
export const bigintType = plain("BIGINT");
export const floatType = plain("FLOAT");
export const doubleType = plain("DOUBLE");
export const dateType = plain("DATE");
export const variantType = plain("VARIANT");
export const bitmapType = plain("BITMAP");

export const charType = (length: number): SqlType => ({ kind: "CHAR", length, nullable: true });
export const varcharType = (length: number): SqlType => ({ kind: "VARCHAR", length, nullable: true });
export const binaryType = (length: number): SqlType => ({ kind: "BINARY", length, nullable: true });
const varbinaryType = (length: number): SqlType => ({ kind: "VARBINARY", length, nullable: true });
export const stringType = varcharType(unbounded);
export const bytesType = varbinaryType(unbounded);

export const decimalType = (precision: number, scale: number): SqlType => ({
  kind: "DECIMAL",
  precision,
  scale,
  nullable: true,
});
export const timeType = (precision: number): SqlType => ({ kind: "TIME", precision, nullable: true });
export const timestampType = (precision: number): SqlType => ({ kind: "TIMESTAMP", precision, nullable: true });
export const timestampLtzType = (precision: number): SqlType => ({
  kind: "TIMESTAMP_LTZ",
  precision,
  nullable: true,
});

export const arrayType = (element: SqlType): SqlType => ({ kind: "ARRAY", element, nullable: true });
export const multisetType = (element: SqlType): SqlType => ({ kind: "MULTISET", element, nullable: true });
export const mapType = (key: SqlType, value: SqlType): SqlType => ({ kind: "MAP", key, value, nullable: true });
export const rowType = (fields: readonly { readonly name: string; readonly type: SqlType }[]): SqlType => ({
  kind: "ROW",
  fields,
  nullable: true,
});

/** The same type, nullable or NOT NULL. */
export function withNullable(type: SqlType, nullable: boolean): SqlType {
  return type.nullable === nullable ? type : { ...type, nullable };
}

export const notNull = (type: SqlType): SqlType => withNullable(type, false);
export const orNull = (type: SqlType): SqlType => withNullable(type, true);

/** The types of computed intervals. They do not depend on the units in which the script wrote the intervals. */
export const monthIntervalType: SqlType = { kind: "INTERVAL_MONTH", text: "INTERVAL MONTH", nullable: true };
export const timeIntervalType: SqlType = { kind: "INTERVAL_TIME", text: "INTERVAL SECOND(3)", nullable: true };
