// The types of Flink SQL. Other names for them (INTEGER, DEC, VARCHAR without a length …) are replaced when a script is parsed.

interface Nullable {
  /** Whether the value of the column or expression may be null. False: it is NOT NULL. */
  readonly nullable: boolean;
  /** The type is NOT NULL, as in Flink, although the value may be null. Stored jobs find their state by the type as it is declared. */
  readonly hidesNulls?: boolean;
}

/** The types without parameters. STRING and BYTES are not among them: they are VARCHAR and VARBINARY with the length `unbounded`. */
export type PlainName =
  "BOOLEAN" | "TINYINT" | "SMALLINT" | "INT" | "BIGINT" | "FLOAT" | "DOUBLE" | "DATE" | "NULL" | "VARIANT" | "BITMAP";

export const unbounded = 2_147_483_647;

export interface Field {
  readonly name: string;
  readonly type: SqlType;
  readonly comment?: string;
}

export type SqlType = Nullable &
  (
    | { readonly kind: PlainName }
    | { readonly kind: "DECIMAL"; readonly precision: number; readonly scale: number }
    | { readonly kind: "CHAR" | "VARCHAR" | "BINARY" | "VARBINARY"; readonly length: number }
    /** `precision` is the number of digits after the second, 0 to 9. TIMESTAMP_LTZ is a moment; TIMESTAMP is a local date and time. */
    | { readonly kind: "TIME" | "TIMESTAMP" | "TIMESTAMP_LTZ"; readonly precision: number }
    /** An interval of months, or of milliseconds. `text` is the type as Flink prints it, for example `INTERVAL DAY(3) TO SECOND(3)`. */
    | { readonly kind: "INTERVAL_MONTH" | "INTERVAL_TIME"; readonly text: string }
    | { readonly kind: "ARRAY" | "MULTISET"; readonly element: SqlType }
    | { readonly kind: "MAP"; readonly key: SqlType; readonly value: SqlType }
    | { readonly kind: "ROW"; readonly fields: readonly Field[] }
    /** A structured type: like ROW, but with the name of a class. */
    | { readonly kind: "STRUCTURED"; readonly className: string; readonly fields: readonly Field[] }
    /** A list of column names, as in `DESCRIPTOR(ts)`. */
    | { readonly kind: "DESCRIPTOR" }
  );

export type TypeKind = SqlType["kind"];
