// Derives a schema from another one by changing its parts.
import type { Schema } from "./schema.ts";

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
