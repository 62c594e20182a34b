// What the values of a field in Debezium's records mean, as the name of its schema says, and the SQL type for them.

import { Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { dayOf } from "@blumfeld/core/java";
import {
  arrayType,
  bigintType,
  booleanType,
  bytesType,
  dateType,
  decimalDigitsMax,
  doubleType,
  floatType,
  intType,
  mapType,
  rowType,
  type SqlType,
  smallintType,
  stringType,
  timestampLtzType,
  timestampType,
  timeType,
  tinyintType,
} from "../../types/index.ts";
import { decimalColumnType, variableDecimalType } from "../base/decimal-columns.ts";

/** A date, a time of day, or both. */
export interface TimeMeaning {
  readonly type: SqlType;
  /** The nanoseconds since 1970, or since midnight for a time of day. Null for a string such as `infinity`. */
  nanosOf(value: unknown): bigint | null;
}

export const dayNanos = 86_400_000_000_000n;

const counted = (type: SqlType, unitNanos: bigint): TimeMeaning => ({
  type,
  nanosOf: (value) => BigInt(value as number | bigint) * unitNanos,
});

const ofDate = (type: SqlType): TimeMeaning => ({
  type,
  nanosOf: (value) => BigInt((value as Date).getTime()) * 1_000_000n,
});

const isoPattern =
  /^(?:([+-]?\d{4,9})-(\d\d)-(\d\d)T?)?(?:(\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?)?(?:Z|([+-])(\d\d):(\d\d))$/;

function isoNanos(value: unknown): bigint | null {
  const found = isoPattern.exec(value as string);
  if (found === null) return null;
  const [, year, month, day, hour = 0, minute = 0, second = 0, fraction = "", sign, hours = 0, minutes = 0] = found;
  const days = year === undefined ? 0 : dayOf(Number(year), Number(month), Number(day));
  const offset = (sign === "-" ? -60 : 60) * (Number(hours) * 60 + Number(minutes));
  const seconds = (Number(hour) * 60 + Number(minute)) * 60 + Number(second) - offset;
  return BigInt(days) * dayNanos + BigInt(seconds) * 1_000_000_000n + BigInt(fraction.padEnd(9, "0"));
}

const times: ReadonlyMap<string | undefined, TimeMeaning> = new Map([
  [logicalNames.date, ofDate(dateType)],
  [logicalNames.time, ofDate(timeType(3))],
  [logicalNames.timestamp, ofDate(timestampType(3))],
  ["io.debezium.time.Date", counted(dateType, dayNanos)],
  ["io.debezium.time.Time", counted(timeType(3), 1_000_000n)],
  ["io.debezium.time.MicroTime", counted(timeType(3), 1000n)],
  ["io.debezium.time.NanoTime", counted(timeType(3), 1n)],
  ["io.debezium.time.Timestamp", counted(timestampType(3), 1_000_000n)],
  ["io.debezium.time.MicroTimestamp", counted(timestampType(6), 1000n)],
  ["io.debezium.time.NanoTimestamp", counted(timestampType(9), 1n)],
  ["io.debezium.time.IsoDate", { type: dateType, nanosOf: isoNanos }],
  ["io.debezium.time.IsoTime", { type: timeType(3), nanosOf: isoNanos }],
  ["io.debezium.time.IsoTimestamp", { type: timestampType(6), nanosOf: isoNanos }],
  ["io.debezium.time.ZonedTimestamp", { type: timestampLtzType(6), nanosOf: isoNanos }],
]);

export const timeMeaningOf = ({ name }: Schema): TimeMeaning | undefined => times.get(name);

/** In Protobuf, the name of a struct has no namespace. */
const hasVariableScale = ({ name, type }: Schema): boolean =>
  type === "struct" && /^(io\.debezium\.data\.)?VariableScaleDecimal$/.test(name ?? "");

/** Returns the function that makes a Decimal of a field's values. Undefined: the field has no decimals. */
export function decimalReaderOf(schema: Schema): ((value: unknown) => Decimal) | undefined {
  if (schema.name === logicalNames.decimal) return (value) => value as Decimal;
  if (!hasVariableScale(schema)) return undefined;
  return (given) => {
    const { scale, value } = given as { readonly scale: number; readonly value: Uint8Array };
    return Decimal.fromBytes(value, scale);
  };
}

function decimalTypeOf({ parameters = {} }: Schema): SqlType {
  const precision = Number(parameters["connect.decimal.precision"] ?? decimalDigitsMax);
  return decimalColumnType(precision, Number(parameters.scale ?? 0));
}

const plainTypes = {
  boolean: booleanType,
  int8: tinyintType,
  int16: smallintType,
  int32: intType,
  int64: bigintType,
  float32: floatType,
  float64: doubleType,
  string: stringType,
  bytes: bytesType,
} as const;

/** The SQL type for a field. It is nullable, because records from before a column was added do not have it. */
export function sqlTypeOf(schema: Schema): SqlType {
  const time = timeMeaningOf(schema);
  if (time !== undefined) return time.type;
  if (hasVariableScale(schema)) return variableDecimalType;
  if (schema.name === logicalNames.decimal) return decimalTypeOf(schema);
  switch (schema.type) {
    case "array":
      return arrayType(sqlTypeOf(schema.valueSchema!));
    case "map":
      return mapType(sqlTypeOf(schema.keySchema!), sqlTypeOf(schema.valueSchema!));
    case "struct":
      return rowType(schema.fields!.map((field) => ({ name: field.name, type: sqlTypeOf(field.schema) })));
    default:
      return plainTypes[schema.type];
  }
}
