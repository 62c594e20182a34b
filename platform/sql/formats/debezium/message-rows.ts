// Makes rows of records that were decoded into Connect's data: Debezium's messages, plain structs, and keys.
import type { Schema } from "@blumfeld/connect";
import { asTombstone, rowKinds } from "../../operators/index.ts";
import type { Field } from "../../types/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { FormatTable, RowTaker } from "../format.ts";
import { debeziumChanges } from "../json/debezium-changes.ts";
import { type OnMisfit, rowConverter } from "./values.ts";

export type StructReader = (struct: unknown, take: RowTaker) => void;

export interface RowTarget {
  readonly table: FormatTable;
  /** The columns that the rows have. */
  readonly columns: readonly Field[];
  readonly onMisfit: OnMisfit;
}

/** Gives the value of a column that a record's schema has no field for. */
type Missing = (column: Field) => Value;

/** Reads each struct as one inserted row. */
export function structReader(schema: Schema, { columns, onMisfit }: RowTarget, missing: Missing): StructReader {
  const convert = rowConverter(schema, columns, onMisfit, missing);
  return (struct, take) => take(rowKinds.insert, convert(struct));
}

export function messageReader(
  message: Schema,
  { columns, onMisfit, table }: RowTarget,
  missing: Missing,
): StructReader {
  const rowOf = (field: string): ((struct: unknown) => Row | null) => {
    const schema = message.fields?.find((each) => each.name === field)?.schema;
    if (schema === undefined) return () => null;
    const convert = rowConverter(schema, columns, onMisfit, missing);
    return (struct) => (struct === null ? null : convert(struct));
  };
  const toBefore = rowOf("before");
  const toAfter = rowOf("after");
  return (struct, take) => {
    const { after, before, op } = struct as Readonly<Record<string, Value>>;
    debeziumChanges({ op, before: toBefore(before), after: toAfter(after) }, take, table);
  };
}

/** Reads the key of a tombstone as a deletion. */
export function keyReader(schema: Schema, { columns, onMisfit, table }: RowTarget): StructReader {
  const key = table.appliedKey ?? [];
  // A tombstone says nothing about a table whose primary key has other columns than the record's key.
  if (schema.fields?.length !== key.length || !schema.fields.every((field) => key.includes(field.name)))
    return () => {};
  const convert = rowConverter(schema, columns, onMisfit, () => null);
  return (struct, take) => take(rowKinds.delete, asTombstone(convert(struct)));
}
