// Makes the Iceberg schemas that ordinary schema evolution cannot lead to: that of a new table, of an emptied one whose
// source is read again, and of one with a retyped column. `wantedType` infers the columns that a value needs, with the
// help of `samples`, the values of the records around it.
import type { SchemaAndValue } from "@blumfeld/connect";
import { fieldOf, isFields } from "@blumfeld/connect/data";
import {
  allFields,
  currentSchema,
  type Field,
  nextSchemaId,
  parsePartitionBy,
  recordNameOf,
  renumbered,
  type Schema,
  type StructType,
  type TableMetadata,
  type Type,
  withDistinctNames,
} from "@blumfeld/iceberg/format";
import { typeText } from "./retypes.ts";
import { fits, type TableRules, wantedType } from "./table-rows.ts";

/**
 * Whether the table is or was partitioned or sorted by this column, or by a field in it. Such a column must keep its
 * id, so it cannot be retyped or dropped.
 */
export function isPinned(metadata: TableMetadata, column: Field): boolean {
  const ids = [column, ...allFields(column.type)].map(({ id }) => id);
  return [...metadata["partition-specs"], ...metadata["sort-orders"]].some(({ fields }) =>
    fields.some((one) => ids.includes(one["source-id"])),
  );
}

/**
 * Declares these columns as the table's key, Iceberg's identifier fields, and makes them required. If one is nested or
 * a floating-point number, the schema gets no identifier fields at all.
 */
export function withIdentifiers({ "identifier-field-ids": _, ...schema }: Schema, keyIds: readonly number[]): Schema {
  const keys = schema.fields.filter(({ id, type }) => keyIds.includes(id) && type !== "float" && type !== "double");
  if (keys.length < keyIds.length) return schema;
  const fields = schema.fields.map((field) => (keys.includes(field) ? { ...field, required: true } : field));
  return { ...schema, fields, "identifier-field-ids": keyIds };
}

/**
 * Returns the schema of a new table, with the columns that its first value needs. A null in a value without a schema
 * shows no type, and usually gets no column yet. But a partition column has to exist at once, so its type is guessed: a
 * timestamp for a transform such as `day`, or else the type that another record shows, or else a string.
 */
export function firstSchema(
  data: SchemaAndValue,
  rules: TableRules,
  samples: readonly unknown[],
  partitionBy: string,
): Schema {
  const { fields } = wantedType(data, rules, samples);
  const guessedColumns = new Map<string, Field>();
  for (const { column: name, transform } of parsePartitionBy(partitionBy)) {
    const isNamedSo = (field: Field): boolean => field.name === name;
    if (data.schema !== null || !isFields(data.value) || fields.some(isNamedSo)) continue;
    const sample = samples.filter(isFields).find((value) => fieldOf(value, name) !== null);
    // No column is made up for a field that is neither in a sample nor, as a null, in the first value.
    if (sample === undefined && data.value[name] !== null) continue;
    const sampleField = sample && wantedType({ schema: null, value: sample }, rules, samples).fields.find(isNamedSo);
    const type = /^(year|month|day|hour)$/.test(transform) ? "timestamptz" : (sampleField?.type ?? "string");
    guessedColumns.set(name, { id: 0, name, required: false, type });
  }
  let lastId = 0;
  const struct = renumbered({ type: "struct", fields: [...fields, ...guessedColumns.values()] }, () => ++lastId);
  return { ...withDistinctNames(struct as StructType, 0), "schema-id": 0 };
}

/**
 * The current schema with another type, and so another id, for one column. Iceberg finds a column in files by its id,
 * so the old id would make readers misread the old values.
 */
export function retypedSchema(metadata: TableMetadata, columnId: number, type: Type): Schema {
  const schema = currentSchema(metadata);
  let lastId = metadata["last-column-id"];
  const id = ++lastId;
  const fields = schema.fields.map((one) =>
    one.id === columnId ? { ...one, id, type: renumbered(type, () => ++lastId) } : one,
  );
  const identifiers = schema["identifier-field-ids"]?.map((one) => (one === columnId ? id : one));
  const retyped = { ...schema, fields, ...(identifiers && { "identifier-field-ids": identifiers }) };
  return { ...withDistinctNames(retyped, metadata["last-column-id"]), "schema-id": nextSchemaId(metadata) };
}

/**
 * The schema for an emptied table that will be filled with rows like `data`. Columns whose type still fits keep their
 * ids, others get new ones, and those that the row lacks are dropped. A pinned column, by which the table is
 * partitioned or sorted, always stays.
 */
export function renewedSchema(
  metadata: TableMetadata,
  data: SchemaAndValue,
  rules: TableRules,
  samples: readonly unknown[],
): Schema {
  const { nameKey } = rules;
  const unmatchedColumns = new Map(
    currentSchema(metadata).fields.map((column) => [nameKey(recordNameOf(column)), column]),
  );
  const wantedByName = new Map(wantedType(data, rules, samples).fields.map((column) => [column.name, column]));
  let lastId = metadata["last-column-id"];
  const names = data.schema === null ? Object.keys(data.value as object) : [...wantedByName.keys()];
  const fields = names.flatMap((name): Field[] => {
    const oldColumn = unmatchedColumns.get(nameKey(name));
    const wantedColumn = wantedByName.get(name);
    unmatchedColumns.delete(nameKey(name));
    // With a schema, the names are those of `wantedByName`, so `wantedColumn` exists.
    const stillFits = (column: Field): boolean =>
      data.schema === null ? fits(column, data, rules) : typeText(column.type) === typeText(wantedColumn!.type);
    if (oldColumn !== undefined && (isPinned(metadata, oldColumn) || stillFits(oldColumn)))
      return [{ ...oldColumn, required: oldColumn.required && wantedColumn?.required === true }];
    return wantedColumn === undefined
      ? []
      : [{ ...wantedColumn, id: ++lastId, type: renumbered(wantedColumn.type, () => ++lastId) }];
  });
  const pinnedWithoutField = [...unmatchedColumns.values()].filter((column) => isPinned(metadata, column));
  const struct: StructType = {
    type: "struct",
    fields: [...fields, ...pinnedWithoutField.map((column) => ({ ...column, required: false }))],
  };
  return { ...withDistinctNames(struct, metadata["last-column-id"]), "schema-id": nextSchemaId(metadata) };
}
