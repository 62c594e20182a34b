// Derives a schema from another one by changing its parts.
import type { Field, Schema } from "./schema.ts";

/** Applies `change` to the schema and to every schema inside it, the inner ones first. */
export function changedSchema(schema: Schema, change: (part: Schema) => Schema): Schema {
  const { fields, keySchema, valueSchema } = schema;
  return change({
    ...schema,
    ...(fields && { fields: fields.map((field) => ({ ...field, schema: changedSchema(field.schema, change) })) }),
    ...(keySchema && { keySchema: changedSchema(keySchema, change) }),
    ...(valueSchema && { valueSchema: changedSchema(valueSchema, change) }),
  });
}

/**
 * Removes the defaults of optional parts, which writers would put in place of null. A default is usually that of a
 * database's column, and null means that the row has NULL there.
 */
export function keepingNulls(schema: Schema): Schema {
  return changedSchema(schema, (part) => (part.isOptional ? { ...part, defaultValue: undefined } : part));
}

/**
 * Whether this is the schema of a row or an envelope of change data capture. Its defaults are those of the database's
 * columns, so they must not stand in for a null.
 */
export const isCaptured = ({ name = "" }: Schema): boolean => name.endsWith(".Value") || name.endsWith(".Envelope");

/** Like `keepingNulls`, but only for the fields of change data capture's rows. */
export function keepingCapturedNulls(schema: Schema): Schema {
  const kept = (field: Field): Field =>
    field.schema.isOptional ? { ...field, schema: { ...field.schema, defaultValue: undefined } } : field;
  return changedSchema(schema, (part) => (isCaptured(part) ? { ...part, fields: part.fields?.map(kept) } : part));
}
