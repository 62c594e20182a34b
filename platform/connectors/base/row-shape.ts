// Finds the changes of a table's columns that leave the older rows of its copy wrong.
import type { Schema } from "@blumfeld/connect";
import { perSchema } from "@blumfeld/connect/data";

/** The type of each column, by its name. Rows without a schema have empty types. */
export type RowShape = ReadonlyMap<string, string>;

/** Types that differ only in their width count as one, because widening keeps the values. */
const shapeOfSchema = perSchema(
  ({ fields = [] }): RowShape =>
    new Map(
      fields.map(({ name, schema }) => [
        name,
        `${schema.name ?? schema.type.replace(/\d+$/, "")} ${schema.parameters?.scale ?? ""}`,
      ]),
    ),
);

export function fieldNamesOf(value: unknown): string[] {
  if (value instanceof Map) return [...value.keys()].map(String);
  return typeof value === "object" && value !== null && !(value instanceof Uint8Array) ? Object.keys(value) : [];
}

/** Returns `former` itself if the row has that shape, and null if there is no row. */
export function shapeOf(row: unknown, schema: Schema | null, former: RowShape | null): RowShape | null {
  if (typeof row !== "object" || row === null) return null;
  if (schema !== null) return shapeOfSchema(schema);
  const names = fieldNamesOf(row);
  if (former?.size === names.length && names.every((name) => former.has(name))) return former;
  return new Map(names.map((name) => [name, ""]));
}

/** Says for each column what has happened to it, if that may have changed rows without a record. */
export function shapeChanges(former: RowShape, present: RowShape): string[] {
  return [...former].flatMap(([name, type]) => {
    if (!present.has(name)) return `the column ${name} was dropped or renamed`;
    return present.get(name) === type ? [] : `the column ${name} has another type`;
  });
}
