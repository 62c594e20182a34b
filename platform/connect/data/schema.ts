// Connect's schemas: what the key, the value or a header of a record looks like. They mean the same as org.apache.kafka.connect.data.Schema in Java.
//
// This is how the values look in TypeScript:
//
//   type                      with a schema                 without a schema
//   int8, int16, int32        number                        bigint
//   int64                     bigint                        bigint
//   float32, float64          number                        number
//   boolean, string           boolean, string               the same
//   bytes                     Buffer                        Buffer
//   array                     array                         array
//   map                       Map                           plain object; Map if a key is not a string
//   struct                    plain object by field name    –
//   Decimal                   Decimal                       Decimal
//   Date, Time, Timestamp     Date                          Date
//
// Without a schema, integers are bigints so that 3 and 3.0 stay apart.

export type SchemaType =
  | "int8"
  | "int16"
  | "int32"
  | "int64"
  | "float32"
  | "float64"
  | "boolean"
  | "string"
  | "bytes"
  | "array"
  | "map"
  | "struct";

export interface Schema {
  readonly type: SchemaType;
  /** Whether the value may be null. */
  readonly isOptional: boolean;
  /** The value that is used in place of a missing one. Undefined if the schema has no default. */
  readonly defaultValue?: unknown;
  /** The schema's name, such as `shop.Order` or that of a logical type. */
  readonly name?: string | undefined;
  readonly version?: number | undefined;
  readonly doc?: string | undefined;
  readonly parameters?: Readonly<Record<string, string>> | undefined;
  /** The fields of a struct, in order. */
  readonly fields?: readonly Field[] | undefined;
  /** The schema of a map's keys. */
  readonly keySchema?: Schema | undefined;
  /** The schema of a map's values or of an array's elements. */
  readonly valueSchema?: Schema | undefined;
}

export interface Field {
  readonly name: string;
  readonly schema: Schema;
}

/** The names of Connect's logical types. */
export const logicalNames = {
  decimal: "org.apache.kafka.connect.data.Decimal",
  date: "org.apache.kafka.connect.data.Date",
  time: "org.apache.kafka.connect.data.Time",
  timestamp: "org.apache.kafka.connect.data.Timestamp",
} as const;

/** What a schema may have besides its type. */
export type SchemaDetails = Partial<
  Pick<Schema, "isOptional" | "defaultValue" | "name" | "version" | "doc" | "parameters">
>;

/**
 * Returns the schema of a value that contains no others, such as a number or a string.
 * @example schemaOf("int32", { isOptional: true })
 */
export function schemaOf(type: Exclude<SchemaType, "array" | "map" | "struct">, details: SchemaDetails = {}): Schema {
  return { type, isOptional: false, ...details };
}

/**
 * Returns the schema of a struct with these fields.
 * @example struct({ id: schemaOf("int64"), name: schemaOf("string", { isOptional: true }) }, { name: "shop.Customer" })
 */
export function struct(fields: Readonly<Record<string, Schema>>, details: SchemaDetails = {}): Schema {
  const list = Object.entries(fields).map(([name, schema]) => ({ name, schema }));
  return { type: "struct", isOptional: false, ...details, fields: list };
}

export function arrayOf(valueSchema: Schema, details: SchemaDetails = {}): Schema {
  return { type: "array", isOptional: false, ...details, valueSchema };
}

export function mapOf(keySchema: Schema, valueSchema: Schema, details: SchemaDetails = {}): Schema {
  return { type: "map", isOptional: false, ...details, keySchema, valueSchema };
}

/** The schema of a number with `scale` digits after the decimal point. */
export function decimal(scale: number, details: SchemaDetails = {}): Schema {
  const parameters = { ...details.parameters, scale: String(scale) };
  return { type: "bytes", isOptional: false, version: 1, ...details, name: logicalNames.decimal, parameters };
}

/** The schema of Connect's type Date: a day without a time of day. */
export function date(details: SchemaDetails = {}): Schema {
  return { type: "int32", isOptional: false, version: 1, ...details, name: logicalNames.date };
}

/** The schema of a time of day, in milliseconds. */
export function time(details: SchemaDetails = {}): Schema {
  return { type: "int32", isOptional: false, version: 1, ...details, name: logicalNames.time };
}

/** The schema of a point in time, in milliseconds. */
export function timestamp(details: SchemaDetails = {}): Schema {
  return { type: "int64", isOptional: false, version: 1, ...details, name: logicalNames.timestamp };
}
