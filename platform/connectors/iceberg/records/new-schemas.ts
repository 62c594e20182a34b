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
  const untyped = new Map<string, Field>();
  for (const { column: name, transform } of parsePartitionBy(partitionBy)) {
    if (data.schema !== null || !isFields(data.value) || fields.some((one) => one.name === name)) continue;
    // Another record may show the type. If none does, the field must at least be there as a null.
    const other = samples.filter(isFields).find((one) => fieldOf(one, name) !== null);
    if (other === undefined && data.value[name] !== null) continue;
    const seen =
      other && wantedType({ schema: null, value: other }, rules, samples).fields.find((one) => one.name === name);
    const type = /^(year|month|day|hour)$/.test(transform) ? "timestamptz" : (seen?.type ?? "string");
    untyped.set(name, { id: 0, name, required: false, type });
  }
  let lastId = 0;
  const struct = renumbered({ type: "struct", fields: [...fields, ...untyped.values()] }, () => ++lastId);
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
  const columns = new Map(currentSchema(metadata).fields.map((one) => [nameKey(recordNameOf(one)), one]));
  const wanted = new Map(wantedType(data, rules, samples).fields.map((one) => [one.name, one]));
  let lastId = metadata["last-column-id"];
  const names = data.schema === null ? Object.keys(data.value as object) : [...wanted.keys()];
  const fields = names.flatMap((name): Field[] => {
    const have = columns.get(nameKey(name));
    const want = wanted.get(name);
    columns.delete(nameKey(name));
    // With a schema, the names are those of `wanted`, so `want` exists.
    const isSame = (column: Field): boolean =>
      data.schema === null ? fits(column, data, rules) : typeText(column.type) === typeText(want!.type);
    if (have !== undefined && (isPinned(metadata, have) || isSame(have)))
      return [{ ...have, required: have.required && want?.required === true }];
    return want === undefined ? [] : [{ ...want, id: ++lastId, type: renumbered(want.type, () => ++lastId) }];
  });
  const pinned = [...columns.values()].filter((one) => isPinned(metadata, one));
  const struct: StructType = {
    type: "struct",
    fields: [...fields, ...pinned.map((one) => ({ ...one, required: false }))],
  };
  return { ...withDistinctNames(struct, metadata["last-column-id"]), "schema-id": nextSchemaId(metadata) };
}
