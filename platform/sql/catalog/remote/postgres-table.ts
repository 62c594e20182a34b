// Writes the statement that creates a table in PostgreSQL, with types that hold every value of its SQL columns.

import { SqlError } from "../../errors.ts";
import { type SqlType, typeText } from "../../types/index.ts";
import type { CatalogTable, Column } from "../table.ts";

/** PostgreSQL would cut a longer name. */
const nameBytesMax = 63;
const secondDigitsMax = 6;

const plainTypes: Partial<Record<SqlType["kind"], string>> = {
  BOOLEAN: "boolean",
  TINYINT: "smallint",
  SMALLINT: "smallint",
  INT: "integer",
  BIGINT: "bigint",
  FLOAT: "real",
  DOUBLE: "double precision",
  CHAR: "text",
  VARCHAR: "text",
  BINARY: "bytea",
  VARBINARY: "bytea",
  DATE: "date",
  TIME: "time(3)",
};

function postgresTypeOf(type: SqlType): string | undefined {
  switch (type.kind) {
    case "DECIMAL":
      return `numeric(${type.precision}, ${type.scale})`;
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      if (type.precision > secondDigitsMax) return undefined;
      return `${type.kind === "TIMESTAMP" ? "timestamp" : "timestamptz"}(${type.precision <= 3 ? 3 : secondDigitsMax})`;
    case "ARRAY":
      return type.element.kind === "ARRAY" ? undefined : postgresTypeOf(type.element)?.concat("[]");
    default:
      return plainTypes[type.kind];
  }
}

function quoted(name: string): string {
  const bytes = Buffer.byteLength(name);
  if (bytes > nameBytesMax)
    throw new SqlError(
      "validate",
      `The name ${name} has ${bytes} bytes, and PostgreSQL allows ${nameBytesMax}. Choose a shorter one.`,
    );
  return `"${name.replaceAll('"', '""')}"`;
}

export function postgresNameOf(given: string) {
  const [, schema = "public", name = given] = /^(.+?)\.(.+)$/s.exec(given) ?? [];
  return { catalog: null, schema, name };
}

export function quotedPostgresName(given: string): string {
  const { name, schema } = postgresNameOf(given);
  return `${quoted(schema)}.${quoted(name)}`;
}

export function columnDefinition({ name, type }: Pick<Column, "name" | "type">): string {
  const own = postgresTypeOf(type);
  if (own !== undefined) return `${quoted(name)} ${own}`;
  throw new SqlError(
    "validate",
    `PostgreSQL has no type for the column ${name}, which is ${typeText(type)}. Convert it with CAST or JSON_STRING.`,
  );
}

const keyOf = ({ primaryKey }: CatalogTable): string => JSON.stringify([...(primaryKey?.columns ?? [])].sort());

/**
 * What keeps a table that exists from taking the rows of a changed query. Null: nothing, although it may lack columns.
 * `filled` are the columns of the former query.
 */
export function postgresObstacleOf(existing: CatalogTable, filled: readonly Column[], wanted: CatalogTable) {
  if (keyOf(existing) !== keyOf(wanted)) return `its key (${existing.primaryKey?.columns.join(", ") ?? "none"})`;
  const lost = existing.columns.find(({ name, type }) => {
    const next = wanted.columns.find((each) => each.name === name);
    if (next === undefined) return filled.some((each) => each.name === name);
    return postgresTypeOf(next.type) !== postgresTypeOf(type);
  });
  return lost === undefined ? null : `its column ${lost.name} ${postgresTypeOf(lost.type)}`;
}

/** Whether a table that exists has the key of the wanted one, and its columns with their types. */
export function fitsPostgresTable(existing: CatalogTable, wanted: CatalogTable): boolean {
  const has = ({ name, type }: Column): boolean =>
    existing.columns.some((each) => each.name === name && postgresTypeOf(each.type) === postgresTypeOf(type));
  return keyOf(existing) === keyOf(wanted) && wanted.columns.every(has);
}

export function createPostgresTable(name: string, { columns, primaryKey }: CatalogTable): string {
  const key = primaryKey === null ? [] : [`PRIMARY KEY (${primaryKey.columns.map(quoted).join(", ")})`];
  return `CREATE TABLE ${quotedPostgresName(name)} (${[...columns.map(columnDefinition), ...key].join(", ")})`;
}
