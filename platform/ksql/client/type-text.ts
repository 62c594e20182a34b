// Writes a type of the API's descriptions as SQL.
import type { FieldSchema } from "./entities.ts";

export function schemaTypeText({ fields, memberSchema, parameters, type }: FieldSchema): string {
  if (type === "STRUCT")
    return `STRUCT<${(fields ?? []).map(({ name, schema }) => `${name} ${schemaTypeText(schema)}`).join(", ")}>`;
  // The API does not give the type of a map's keys.
  if (memberSchema) return `${type}<${type === "MAP" ? "…, " : ""}${schemaTypeText(memberSchema)}>`;
  return parameters?.precision === undefined ? type : `${type}(${parameters.precision}, ${parameters.scale})`;
}
