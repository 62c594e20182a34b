// Makes parts of SQL statements from names and values.
import type { ColumnDefinition, TableDefinition, TableName } from "../tables/definitions.ts";

export const quoteName = (name: string): string => `\`${name.replaceAll("`", "``")}\``;
export const quoteTable = ({ database, name }: TableName): string => `${quoteName(database)}.${quoteName(name)}`;

/** Returns the text as a string literal of MySQL. It escapes backslashes, so the session's `sql_mode` must not have NO_BACKSLASH_ESCAPES. */
export function quoteText(text: string): string {
  return `'${text.replace(/[\\']/g, (sign) => (sign === "'" ? "''" : "\\\\"))}'`;
}

/**
 * The columns for the SELECT that reads a table's rows. The server prints only six digits of a FLOAT, but all that are needed of a DOUBLE, so a FLOAT is read
 * as a DOUBLE.
 */
export function columnList({ columns }: TableDefinition): string {
  const expressionOf = ({ name, typeName }: ColumnDefinition): string =>
    /^FLOAT/.test(typeName) ? `${quoteName(name)} + 0e0` : quoteName(name);
  return columns.map(expressionOf).join(", ");
}
