// Compares the types that the binlog has for a table's columns with the table's definition. They differ if the table was
// altered without a trace in the binlog (`sql_log_bin=0`). Values would then be read as something that they are not.
import { columnTypes as t } from "../binlog/event-types.ts";
import type { TableMap } from "../binlog/table-map.ts";
import type { ColumnDefinition, TableDefinition } from "./definitions.ts";

const strings = [
  ...[t.varchar, t.varString, t.string, t.blob, t.tinyBlob, t.mediumBlob, t.longBlob],
  ...[t.mariadbCompressedBlob, t.mariadbCompressedVarchar],
];

/** The binlog's types for the first word of a type's name. Types that are not listed are not compared. */
const loggedTypes = new Map(
  (
    [
      ["TINYINT INT1 BOOL BOOLEAN", [t.tiny]],
      ["SMALLINT INT2", [t.short]],
      ["MEDIUMINT INT3 MIDDLEINT", [t.int24]],
      ["INT INT4 INTEGER", [t.long]],
      ["BIGINT INT8 SERIAL", [t.longLong]],
      ["FLOAT FLOAT4 FLOAT8 DOUBLE REAL", [t.float, t.double]],
      ["DECIMAL DEC FIXED NUMERIC NUMBER", [t.newDecimal]],
      ["BIT", [t.bit]],
      ["YEAR", [t.year]],
      ["DATE", [t.date, t.newDate]],
      ["TIME", [t.time, t.time2]],
      ["DATETIME", [t.datetime, t.datetime2]],
      ["TIMESTAMP", [t.timestamp, t.timestamp2]],
      ["ENUM", [t.enum]],
      ["SET", [t.set]],
      ["CHAR VARCHAR TINYTEXT TEXT MEDIUMTEXT LONGTEXT BINARY VARBINARY TINYBLOB BLOB MEDIUMBLOB LONGBLOB", strings],
    ] as readonly (readonly [string, readonly number[]])[]
  ).flatMap(([names, types]) => names.split(" ").map((name) => [name, types] as const)),
);

/** Says which column does not fit. Null if all do, and if the binlog has fewer columns, which is checked elsewhere. */
export function typeMismatch(map: TableMap, { columns, database, name }: TableDefinition): string | null {
  if (map.types.length < columns.length) return null;
  const column = columns.find((each, index) => !fits(each, map.types[index]!, map.metadata[index] ?? 0));
  if (column === undefined) return null;
  return `the column ${column.name} of ${database}.${name} is ${column.typeName} in the schema history, and has another type or precision in the binlog`;
}

function fits({ length, scale, typeName }: ColumnDefinition, type: number, metadata: number): boolean {
  // ENUM and SET are logged as strings, with their own type in the metadata.
  const inner = metadata & 0xff;
  const logged = type === t.string && (inner === t.enum || inner === t.set) ? inner : type;
  if (loggedTypes.get(typeName.split(" ")[0]!)?.includes(logged) === false) return false;
  if (type === t.newDecimal) return metadata >> 8 === (scale ?? 0);
  // MariaDB's old format for fractions of a second cannot be read, because the binlog does not give its size.
  return (type !== t.time && type !== t.datetime && type !== t.timestamp) || (length ?? 0) <= 0;
}
