// Writes the DEFAULT clause for a column that the sink adds. The rows that a table already has then get the same value
// as at the source, which sends no changes for them. Does no IO.
import type { Schema } from "@blumfeld/connect";
import type { TimeZone } from "@blumfeld/core/java";
import { instantText } from "../base/instant.ts";
import type { Column, ColumnKind, Dialect, SqlParameter } from "../dialect/dialect.ts";
import { sqlValue } from "./value.ts";

/** The kinds of the types that the dialects choose for new columns. The others take a string. */
const kinds: readonly (readonly [RegExp, ColumnKind])[] = [
  [/^(DATETIME|TIMESTAMP)/, "timestamp"],
  [/^(DATE|YEAR)/, "date"],
  [/^TIME/, "time"],
  [/^(BIGINT|INTEGER)/, "int64"],
  [/BYTEA|BLOB/, "bytes"],
];
/** Change data capture writes zero for a default that is computed for each row, such as `now()` or a random UUID. */
const computed = /^(1970-01-01|0{8}-0{4}-)/;

/** Returns the clause with a space before it, or an empty string. `type` is the column's type in SQL. */
export function defaultClause(name: string, schema: Schema, type: string, dialect: Dialect, zone: TimeZone): string {
  const given = schema.defaultValue ?? null;
  if (given === null || ["struct", "array", "map"].includes(schema.type)) return "";
  const isBits = type.includes("BIT");
  const kind =
    isBits && dialect.name === "MySQL" ? "int64" : (kinds.find(([word]) => word.test(type))?.[1] ?? "string");
  const precision = Number(/\d+/.exec(type) ?? 0);
  const column = { name, kind, precision, typeName: type.toLowerCase(), hasZone: type.endsWith("TZ") } as Column;
  const rules = { dialect, zone, hasDefaults: false };
  const asText = sqlValue(given, schema, { ...column, kind: "string", typeName: "text" }, rules);
  if (schema.name !== undefined && computed.test(String(asText))) return "";
  const text = literal(sqlValue(given, schema, column, rules), dialect, zone);
  // MySQL takes a default for these types only as an expression.
  return dialect.name === "MySQL" && /^(LONG|JSON)/.test(type) ? ` DEFAULT (${text})` : ` DEFAULT ${text}`;
}

/** Writes a value in a form that means the same in every SQL mode, because DDL takes no parameters. */
function literal(value: SqlParameter, { name }: Dialect, zone: TimeZone): string {
  const isPostgresql = name === "PostgreSQL";
  if (Buffer.isBuffer(value)) return isPostgresql ? `E'\\\\x${value.toString("hex")}'` : `X'${value.toString("hex")}'`;
  if (typeof value === "object") return value === null ? "NULL" : `'${instantText(value, zone)}'`;
  if (typeof value !== "string") return String(value);
  const quoted = `'${value.replaceAll("'", "''")}'`;
  if (name === "SQLite" || !value.includes("\\")) return quoted;
  return isPostgresql
    ? `E${quoted.replaceAll("\\", "\\\\")}`
    : `CONVERT(X'${Buffer.from(value).toString("hex")}' USING utf8mb4)`;
}
