// The types that users declare for the arguments and results of their functions: `sql.int`, `sql.decimal(10, 2)`. Each has a SQL type and a TypeScript type, so
// the compiler can check the function.
import { Decimal, decimalText, isoDate } from "@blumfeld/core/java";
import * as types from "../../types/index.ts";
import { msOf, timestampOf } from "../../values/calendar.ts";
import { parseDate, parseTime, parseTimestamp, timestampText, timeText } from "../../values/date-time-text.ts";
import type { MapValue, Row, Value, Whole } from "../../values/value.ts";
import { whole } from "../../values/whole.ts";

/**
 * The names by which the compiler tells SQL types apart. The TypeScript types of their values are not enough for this: the values of DATE and STRING, for
 * example, are both strings. INT stands for all integers up to 32 bits, and DOUBLE for both floating point types.
 */
export type TypeName =
  | "BOOLEAN"
  | "INT"
  | "BIGINT"
  | "DECIMAL"
  | "DOUBLE"
  | "STRING"
  | "BYTES"
  | "DATE"
  | "TIME"
  | "TIMESTAMP"
  | "TIMESTAMP_LTZ"
  | "INTERVAL"
  | "ARRAY"
  | "MAP"
  | "ROW";

/** A SQL type whose values are of the type `Js` in TypeScript. */
export interface DataType<Js, Name = unknown> {
  readonly type: types.SqlType;
  /** Exists only for the compiler: at run time, no value has this property. */
  readonly name?: Name;
  toJs(value: Value): Js;
  /** Converts what a user's function returned. Throws a TypeError if it does not fit the SQL type. */
  fromJs(js: Js): Value;
}

/** The TypeScript type of a DataType's values. */
export type JsOf<Type> = Type extends DataType<infer Js> ? Js : never;

const plain = <Js, Name extends TypeName>(type: types.SqlType, name: string): DataType<Js, Name> => ({
  type: types.notNull(type),
  toJs: (value) => value as Js,
  fromJs(js) {
    if (typeof js === name) return js as Value;
    throw misfit(js, type);
  },
});

const misfit = (js: unknown, type: types.SqlType): TypeError =>
  new TypeError(
    `${typeof js === "string" ? `'${js}'` : String(js)} is not a valid ${types.typeText(types.orNull(type))}`,
  );

function integer(type: types.SqlType, bits: number): DataType<number, "INT"> {
  const limit = 2 ** (bits - 1);
  return {
    type: types.notNull(type),
    toJs: (value) => value as number,
    fromJs(js) {
      if (Number.isInteger(js) && js >= -limit && js < limit) return js;
      throw misfit(js, type);
    },
  };
}

/** A type whose values are strings in TypeScript. `read` returns undefined or null for a string that does not fit. */
const textual = <Name extends TypeName>(
  type: types.SqlType,
  write: (value: Value) => string,
  read: (text: string) => Value | undefined,
): DataType<string, Name> => ({
  type: types.notNull(type),
  toJs: write,
  fromJs(js) {
    const value = typeof js === "string" ? read(js) : undefined;
    if (value === undefined || value === null) throw misfit(js, type);
    return value;
  },
});

export const boolean: DataType<boolean, "BOOLEAN"> = plain(types.booleanType, "boolean");
export const tinyint: DataType<number, "INT"> = integer(types.tinyintType, 8);
export const smallint: DataType<number, "INT"> = integer(types.smallintType, 16);
export const int: DataType<number, "INT"> = integer(types.intType, 32);
export const float: DataType<number, "DOUBLE"> = plain(types.floatType, "number");
export const double: DataType<number, "DOUBLE"> = plain(types.doubleType, "number");
export const string: DataType<string, "STRING"> = plain(types.stringType, "string");

/** BIGINT. Values beyond 2^53 are bigints in TypeScript, others are numbers. */
export const bigint: DataType<number | bigint, "BIGINT"> = {
  type: types.notNull(types.bigintType),
  toJs: (value) => value as Whole,
  fromJs(js) {
    if (typeof js === "bigint" && BigInt.asIntN(64, js) === js) return whole(js);
    if (Number.isSafeInteger(js)) return js;
    throw misfit(js, types.bigintType);
  },
};

export const bytes: DataType<Uint8Array, "BYTES"> = {
  type: types.notNull(types.bytesType),
  toJs: (value) => value as Uint8Array,
  fromJs(js) {
    if (js instanceof Uint8Array) return js;
    throw misfit(js, types.bytesType);
  },
};

/** DECIMAL. Values are strings such as `12.50`. */
export function decimal(precision: number, scale: number): DataType<string, "DECIMAL"> {
  const type = types.decimalType(precision, scale);
  return textual(
    type,
    (value) => decimalText(value as Whole, scale),
    (text) => {
      const { scale: own, unscaled } = Decimal.parse(text);
      if (own > scale) return undefined;
      const value = unscaled * 10n ** BigInt(scale - own);
      return String(value).replace("-", "").length > precision ? undefined : whole(value);
    },
  );
}

/** DATE. Values are strings such as `2020-02-29`. */
export const date: DataType<string, "DATE"> = textual(types.dateType, (value) => isoDate(value as number), parseDate);

/** TIME. Values are strings such as `13:14:15.000`. */
export const time: DataType<string, "TIME"> = textual(
  types.timeType(3),
  (value) => timeText(value as number, 3),
  parseTime,
);

/** TIMESTAMP, a date and time without a time zone. Values are strings such as `2020-02-29 13:14:15.000`. */
export const timestamp = (precision = 3): DataType<string, "TIMESTAMP"> =>
  textual(
    types.timestampType(precision),
    (value) => timestampText(value as Whole, precision),
    (text) => {
      const found = parseTimestamp(text);
      return found === null ? undefined : timestampOf(found.ms, found.nanos, precision);
    },
  );

/** TIMESTAMP_LTZ(3): a moment, whose values are Dates in TypeScript. */
export const instant: DataType<Date, "TIMESTAMP_LTZ"> = {
  type: types.notNull(types.timestampLtzType(3)),
  toJs: (value) => new Date(msOf(value as Whole, 3)),
  fromJs(js) {
    if (js instanceof Date && !Number.isNaN(js.getTime())) return js.getTime();
    throw misfit(js, types.timestampLtzType(3));
  },
};

/** The same type, but null is allowed. If an argument is null and its type does not allow that, the function is not called, and the result is null. */
export const nullable = <Js, Name>(inner: DataType<Js, Name>): DataType<Js | null, Name> => ({
  type: types.orNull(inner.type),
  toJs: (value) => (value === null ? null : inner.toJs(value)),
  fromJs: (js) => (js === null ? null : inner.fromJs(js)),
});

export const array = <Js>(element: DataType<Js>): DataType<readonly Js[], "ARRAY"> => ({
  type: types.notNull(types.arrayType(element.type)),
  toJs: (value) => (value as readonly Value[]).map((each) => element.toJs(each)),
  fromJs: (js) => js.map((each) => element.fromJs(each)),
});

export const map = <Key, Js>(key: DataType<Key>, value: DataType<Js>): DataType<ReadonlyMap<Key, Js>, "MAP"> => ({
  type: types.notNull(types.mapType(key.type, value.type)),
  toJs(given) {
    const { keys, values } = given as MapValue;
    return new Map(keys.map((each, index) => [key.toJs(each), value.toJs(values[index]!)]));
  },
  fromJs: (js) => ({
    keys: [...js.keys()].map((each) => key.fromJs(each)),
    values: [...js.values()].map((each) => value.fromJs(each)),
  }),
});

// biome-ignore lint/suspicious/noExplicitAny: a list has types whose values differ.
export type AnyType = DataType<any>;
export type JsRow<Types> = { readonly [Name in keyof Types]: JsOf<Types[Name]> };

/** A ROW. `fields` has the types of its fields. */
export interface RowType<Types> extends DataType<JsRow<Types>, "ROW"> {
  readonly fields: Types;
}

export function row<Types extends Readonly<Record<string, AnyType>>>(fields: Types): RowType<Types> {
  const entries = Object.entries(fields);
  return {
    fields,
    type: types.notNull(types.rowType(entries.map(([name, { type }]) => ({ name, type })))),
    toJs: (value) =>
      Object.fromEntries(
        entries.map(([name, each], index) => [name, each.toJs((value as Row)[index]!)]),
      ) as JsRow<Types>,
    fromJs: (js) => entries.map(([name, each]) => each.fromJs(js[name])),
  };
}
