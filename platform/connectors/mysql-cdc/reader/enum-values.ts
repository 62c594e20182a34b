// Servers describe tables in a character set without the characters beyond U+FFFF, so the values of an ENUM or SET have
// a question mark for each emoji. The binlog has only the values' numbers. This file finds the real values.
import type { ServerConnection } from "../protocol/connection.ts";
import type { ColumnDefinition, TableDefinition } from "../tables/definitions.ts";
import { quoteName, quoteTable } from "./sql-text.ts";

const wideCharsets = /^(utf8mb4|utf16|utf16le|utf32|gb18030)$/;

/** A column as the server describes it. */
export const asDescribed = (column: ColumnDefinition): ColumnDefinition => ({
  ...column,
  values: column.values.map((value) => value.replace(/[\u{10000}-\u{10ffff}]/gu, "?")),
});

/** MariaDB tells each value. In MySQL only those are found that a row has. */
export async function withRealValues(
  connection: ServerConnection,
  table: TableDefinition,
  isMariadb: boolean,
): Promise<TableDefinition> {
  const columns: ColumnDefinition[] = [];
  for (const column of table.columns) {
    const values = [...column.values];
    for (const [index, value] of values.entries())
      if (value.includes("?") && wideCharsets.test(column.charsetName ?? ""))
        values[index] = (await realValue(connection, table, column, index, isMariadb)) ?? value;
    columns.push({ ...column, values });
  }
  return { ...table, columns };
}

async function realValue(
  connection: ServerConnection,
  table: TableDefinition,
  column: ColumnDefinition,
  index: number,
  isMariadb: boolean,
): Promise<string | null> {
  const name = quoteName(column.name);
  const isSet = column.typeName === "SET";
  const number = isSet ? 1n << BigInt(index) : index + 1;
  if (isMariadb) {
    await connection.query(
      `BEGIN NOT ATOMIC DECLARE v TYPE OF ${quoteTable(table)}.${name} DEFAULT ${number}; SET @value = CONCAT(v); END`,
    );
    return (await connection.query("SELECT @value"))[0]![0]!;
  }
  // In a SET, the value comes after those with lower bits.
  const condition = isSet ? `${name} & ${number}` : `${name} = ${number}`;
  const place = isSet ? `BIT_COUNT(${name} & ${BigInt(number) - 1n})` : "0";
  const [row] = await connection.query(`SELECT ${name}, ${place} FROM ${quoteTable(table)} WHERE ${condition} LIMIT 1`);
  return row === undefined ? null : isSet ? row[0]!.split(",")[Number(row[1])]! : row[0]!;
}
