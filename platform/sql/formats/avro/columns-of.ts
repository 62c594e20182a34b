// Finds the columns of a table for records with a given Avro schema. Each Avro type becomes the same SQL type as in Flink.

import type { AvroSchema } from "@blumfeld/schemas";
import {
  arrayType,
  bigintType,
  booleanType,
  bytesType,
  dateType,
  doubleType,
  type Field,
  floatType,
  intType,
  mapType,
  notNull,
  type SqlType,
  stringType,
  timestampType,
  timeType,
} from "../../types/index.ts";
import { decimalColumnType } from "../base/decimal-columns.ts";
import { NestedFields } from "../base/nested-fields.ts";
import { decimalOf } from "./units.ts";

type AvroType = AvroSchema["root"];
/** An Avro type that is no union. The branches of a union are always such types. */
type SingleType = Exclude<AvroType, { kind: "union" }>;
type RecordType = Extract<AvroType, { kind: "record" }>;

/** The columns for records with this schema. Null: the schema is not that of a record, but of a single value. */
export function columnsOfAvro({ root }: AvroSchema): readonly Field[] | null {
  const nested: Nested = new NestedFields();
  return root.kind === "record" ? nested.of(root, root.fields, fieldWith(nested)) : null;
}

type Nested = NestedFields<RecordType>;

const fieldWith =
  (nested: Nested) =>
  ({ name, type }: RecordType["fields"][number]): Field => ({ name, type: typeOf(type, nested) });

function typeOf(type: AvroType, nested: Nested): SqlType {
  if (type.kind !== "union") return notNull(plainType(type, nested));
  const others = type.branches.filter((branch): branch is SingleType => branch.kind !== "null");
  const found = others.length === 1 ? plainType(others[0]!, nested) : stringType;
  return others.length === type.branches.length ? notNull(found) : found;
}

function plainType(type: SingleType, nested: Nested): SqlType {
  const decimal = decimalOf(type);
  if (decimal !== null) return decimalColumnType(decimal.precision, decimal.scale);
  const logical = logicalType(type);
  if (logical !== null) return logical;
  switch (type.kind) {
    case "boolean":
      return booleanType;
    case "int":
      return intType;
    case "long":
      return bigintType;
    case "float":
      return floatType;
    case "double":
      return doubleType;
    case "bytes":
    case "fixed":
      return bytesType;
    case "array":
      return arrayType(typeOf(type.items, nested));
    case "map":
      return mapType(notNull(stringType), typeOf(type.values, nested));
    case "record":
      return nested.rowOf(type, type.fields, fieldWith(nested));
    default:
      return stringType;
  }
}

/** The SQL type for a logical type of Avro. Null: SQL has no type for what the logical type says, so the column has the type of the stored value. */
function logicalType({ logical }: SingleType): SqlType | null {
  switch (logical?.name) {
    case "date":
      return dateType;
    case "time-millis":
      return timeType(3);
    case "timestamp-millis":
    case "local-timestamp-millis":
      return timestampType(3);
    case "timestamp-micros":
    case "local-timestamp-micros":
      return timestampType(6);
    case "timestamp-nanos":
    case "local-timestamp-nanos":
      return timestampType(9);
    default:
      return null;
  }
}
