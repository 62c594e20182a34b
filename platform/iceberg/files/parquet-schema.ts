// Iceberg's types as Parquet's, and its values in the form that the Parquet library takes.
import { RowGroup } from "@blumfeld/file-formats/parquet-writer";
import type { SchemaElement } from "hyparquet";
import {
  childrenOf,
  decimalBytes,
  type Field,
  kindOf,
  parametersOf,
  type Row,
  type StructType,
  TableProblem,
  type Type,
} from "../format/index.ts";

type Physical = Omit<SchemaElement, "name">;

const micros = (type: "TIME" | "TIMESTAMP", isAdjustedToUTC: boolean): Physical => ({
  type: "INT64",
  logical_type: { type, isAdjustedToUTC, unit: "MICROS" },
});

const physicals: Readonly<Record<string, Physical>> = {
  boolean: { type: "BOOLEAN" },
  int: { type: "INT32" },
  long: { type: "INT64" },
  float: { type: "FLOAT" },
  double: { type: "DOUBLE" },
  date: { type: "INT32", converted_type: "DATE" },
  time: micros("TIME", false),
  timestamp: micros("TIMESTAMP", false),
  timestamptz: micros("TIMESTAMP", true),
  string: { type: "BYTE_ARRAY", converted_type: "UTF8" },
  binary: { type: "BYTE_ARRAY" },
  uuid: { type: "FIXED_LEN_BYTE_ARRAY", type_length: 16, logical_type: { type: "UUID" } },
};

/** How Parquet stores a primitive type of Iceberg. */
function physicalOf(type: string): Physical {
  if (Object.hasOwn(physicals, type)) return physicals[type]!;
  // What remains is `decimal(PRECISION, SCALE)` or `fixed[LENGTH]`. For the latter, `precision` holds the length.
  const [precision = 0, scale = 0] = parametersOf(type);
  if (kindOf(type) === "fixed") return { type: "FIXED_LEN_BYTE_ARRAY", type_length: precision };
  if (kindOf(type) !== "decimal") throw new TableProblem(`columns of type ${type} cannot be written`);
  const decimal = { converted_type: "DECIMAL", precision, scale } as const;
  // Up to 9 digits fit into 32 bits, and up to 18 into 64. Longer decimals are stored as bytes.
  if (precision <= 18) return { ...decimal, type: precision <= 9 ? "INT32" : "INT64" };
  return { ...decimal, type: "FIXED_LEN_BYTE_ARRAY", type_length: decimalBytes(precision) };
}

/** A field and all fields inside it, as the flat list that a Parquet schema is. */
function elementsOf({ id, name, required, type }: Field): SchemaElement[] {
  const own = { name, field_id: id, repetition_type: required ? "REQUIRED" : "OPTIONAL" } as const;
  if (typeof type === "string") return [{ ...own, ...physicalOf(type) }];
  const children = childrenOf(type);
  const inner = children.flatMap(elementsOf);
  if (type.type === "struct") return [{ ...own, num_children: children.length }, ...inner];
  return [
    { ...own, num_children: 1, converted_type: type.type === "list" ? "LIST" : "MAP" },
    { name: type.type === "list" ? "list" : "key_value", repetition_type: "REPEATED", num_children: children.length },
    ...inner,
  ];
}

export const parquetSchema = ({ fields }: StructType): SchemaElement[] => [
  { name: "table", num_children: fields.length },
  ...fields.flatMap(elementsOf),
];

/** An empty row group that takes rows of this schema. */
export const rowGroupOf = (schema: StructType): RowGroup =>
  new RowGroup(
    parquetSchema(schema),
    schema.fields.map(({ type }) => parquetValues(type)),
  );

/**
 * Returns the function that gives a value the form that the Parquet library takes: objects instead of arrays for
 * structs and for the entries of maps.
 */
function parquetValues(type: Type): (value: unknown) => unknown {
  if (typeof type === "string") return (value) => value;
  const children = childrenOf(type).map(({ name, type: inner }) => ({ name, convert: parquetValues(inner) }));
  const toObject = (row: unknown) =>
    Object.fromEntries(children.map(({ convert, name }, at) => [name, convert((row as Row)[at])]));
  if (type.type === "struct") return (value) => value && toObject(value);
  const convertItem = type.type === "list" ? children[0]!.convert : toObject;
  return (value) => value && (value as Row).map(convertItem);
}
