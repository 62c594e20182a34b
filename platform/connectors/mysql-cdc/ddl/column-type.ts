// Reads the type of a column, such as `INT(10) UNSIGNED` or `ENUM('a','b')`.
import type { TokenReader } from "./token-reader.ts";

export interface ColumnType {
  readonly typeName: string;
  readonly jdbcType: number;
  readonly length: number | null;
  readonly scale: number | null;
  readonly values: readonly string[];
  /** Whether the column holds text, and so has a character set. */
  readonly isText: boolean;
}

/** The numbers that types have in `java.sql.Types`. */
const jdbc = {
  bit: -7,
  smallint: 5,
  integer: 4,
  bigint: -5,
  real: 7,
  float: 6,
  double: 8,
  numeric: 2,
  decimal: 3,
  char: 1,
  nchar: -15,
  varchar: 12,
  nvarchar: -9,
  binary: -2,
  varbinary: -3,
  blob: 2004,
  date: 91,
  time: 92,
  datetime: 93,
  timestamp: 2014,
  boolean: 16,
  other: 1111,
} as const;

const types: Readonly<Record<string, number>> = {
  BIT: jdbc.bit,
  TINYINT: jdbc.smallint,
  INT1: jdbc.smallint,
  SMALLINT: jdbc.smallint,
  INT2: jdbc.smallint,
  MEDIUMINT: jdbc.integer,
  INT3: jdbc.integer,
  MIDDLEINT: jdbc.integer,
  INT: jdbc.integer,
  INT4: jdbc.integer,
  INTEGER: jdbc.integer,
  BIGINT: jdbc.bigint,
  INT8: jdbc.bigint,
  SERIAL: jdbc.bigint,
  REAL: jdbc.real,
  FLOAT: jdbc.float,
  FLOAT4: jdbc.float,
  DOUBLE: jdbc.double,
  "DOUBLE PRECISION": jdbc.double,
  FLOAT8: jdbc.double,
  NUMERIC: jdbc.numeric,
  NUMBER: jdbc.decimal,
  DECIMAL: jdbc.decimal,
  DEC: jdbc.decimal,
  FIXED: jdbc.decimal,
  BOOL: jdbc.boolean,
  BOOLEAN: jdbc.boolean,
  DATE: jdbc.date,
  TIME: jdbc.time,
  DATETIME: jdbc.datetime,
  TIMESTAMP: jdbc.timestamp,
  YEAR: jdbc.integer,
  BINARY: jdbc.binary,
  RAW: jdbc.varbinary,
  VARBINARY: jdbc.varbinary,
  "LONG VARBINARY": jdbc.blob,
  TINYBLOB: jdbc.blob,
  BLOB: jdbc.blob,
  MEDIUMBLOB: jdbc.blob,
  LONGBLOB: jdbc.blob,
};
const textTypes: Readonly<Record<string, number>> = {
  CHAR: jdbc.char,
  CHARACTER: jdbc.char,
  NCHAR: jdbc.nchar,
  "NATIONAL CHAR": jdbc.nchar,
  "NATIONAL CHARACTER": jdbc.nchar,
  VARCHAR: jdbc.varchar,
  VARCHAR2: jdbc.varchar,
  "CHAR VARYING": jdbc.varchar,
  "CHARACTER VARYING": jdbc.varchar,
  VARCHARACTER: jdbc.varchar,
  NVARCHAR: jdbc.nvarchar,
  "NCHAR VARYING": jdbc.nvarchar,
  "NCHAR VARCHAR": jdbc.nvarchar,
  "NATIONAL VARCHAR": jdbc.nvarchar,
  "NATIONAL CHAR VARYING": jdbc.nvarchar,
  "NATIONAL CHARACTER VARYING": jdbc.nvarchar,
  TINYTEXT: jdbc.varchar,
  TEXT: jdbc.varchar,
  CLOB: jdbc.varchar,
  MEDIUMTEXT: jdbc.varchar,
  LONGTEXT: jdbc.varchar,
  LONG: jdbc.varchar,
  "LONG VARCHAR": jdbc.varchar,
  "LONG VARCHARACTER": jdbc.varchar,
  "LONG CHAR VARYING": jdbc.varchar,
  "LONG CHARACTER VARYING": jdbc.varchar,
  ENUM: jdbc.char,
  SET: jdbc.char,
};
const secondWords = new Set(["VARYING", "VARCHAR", "VARCHARACTER", "PRECISION", "VARBINARY", "CHAR", "CHARACTER"]);
const firstWords = new Set(["DOUBLE", "CHAR", "CHARACTER", "NCHAR", "NATIONAL", "LONG"]);
const decimals = new Set(["DECIMAL", "DEC", "FIXED", "NUMERIC", "NUMBER"]);
const decimalDigits = 10;

export function readColumnType(reader: TokenReader): ColumnType {
  let name = reader.name().toUpperCase();
  // MariaDB writes a schema before a type whose name the session's `sql_mode` would take for another one.
  if (name.endsWith("_SCHEMA") && reader.accept(".")) {
    const aliases =
      name === "ORACLE_SCHEMA" ? { DATE: "DATETIME" } : name === "MAXDB_SCHEMA" ? { TIMESTAMP: "DATETIME" } : {};
    name = reader.name().toUpperCase();
    name = (aliases as Readonly<Record<string, string>>)[name] ?? name;
  } else name = reader.typeAliases[name] ?? name;
  if (name === "NUMBER" && reader.next.key !== "(") name = "DOUBLE";
  if (name === "SQL_TSI_YEAR") name = "YEAR";
  // Some types have two words, such as `DOUBLE PRECISION`. In `char CHARACTER SET latin1`, however, the second word begins the character set.
  while (firstWords.has(name.split(" ")[0]!) && secondWords.has(reader.next.key) && reader.later(1).key !== "SET")
    name += ` ${reader.take().key}`;
  if (name === "ENUM" || name === "SET") return valuesType(name, reader);
  let length: number | null = null;
  let scale: number | null = null;
  if (reader.accept("(")) {
    length = Number(reader.take().text);
    if (reader.accept(",")) scale = Number(reader.take().text);
    // Skips the unit in `char(5 char)`, which MariaDB's Oracle mode allows.
    reader.skipItem();
    reader.expect(")");
  }
  if (decimals.has(name)) {
    length ??= decimalDigits;
    scale ??= 0;
  }
  // BIT without a length has one bit. The server prints it as `bit(1)`.
  if (name === "BIT") length ??= 1;
  let typeName = name;
  for (
    ;
    reader.next.key === "UNSIGNED" || reader.next.key === "ZEROFILL" || reader.next.key === "SIGNED";
    reader.take()
  )
    if (reader.next.key !== "SIGNED") typeName += ` ${reader.next.key}`;
  const textType = textTypes[name];
  const jdbcType = textType ?? types[name] ?? jdbc.other;
  return { typeName, jdbcType, length, scale, values: [], isText: textType !== undefined };
}

function valuesType(typeName: string, reader: TokenReader): ColumnType {
  const values: string[] = [];
  reader.expect("(");
  do {
    // The name of a character set may stand before a value: `_utf8mb4'a'`.
    if (reader.next.key.startsWith("_")) reader.take();
    // MySQL prints a value in hexadecimal digits if it has characters beyond three bytes of UTF-8.
    const hex = reader.next.key === "X" ? reader.later(1).text : /^0X(\w+)$/.exec(reader.next.key)?.[1];
    if (hex !== undefined) {
      if (reader.take().key === "X") reader.take();
      values.push(Buffer.from(hex, "hex").toString("utf8"));
      continue;
    }
    if (reader.next.kind === "word" && reader.later(1).kind === "text") reader.take();
    if (reader.next.kind !== "text") reader.fail("a value of the type is missing");
    // The server removes the spaces at the end of each value of an ENUM or SET.
    values.push(reader.take().text.replace(/ +$/, ""));
  } while (reader.accept(","));
  reader.expect(")");
  // As in Debezium, the length of a SET counts one for each value and one for each comma between them.
  const length = typeName === "ENUM" ? 1 : Math.max(0, values.length * 2 - 1);
  return { typeName, jdbcType: textTypes[typeName]!, length, scale: null, values, isText: true };
}
