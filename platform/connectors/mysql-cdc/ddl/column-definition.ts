// Reads the definition of a column: its type, and everything that may stand behind it.
import type { ColumnDefinition } from "../tables/definitions.ts";
import { readColumnType } from "./column-type.ts";
import type { TokenReader } from "./token-reader.ts";

export interface ReadColumn {
  readonly column: ColumnDefinition;
  /** Whether the column's own definition has PRIMARY KEY or UNIQUE; null if neither. */
  readonly key: "primary" | "unique" | null;
  /** Whether the column is the `ROW END` column of MariaDB's system versioning, which says until when a row is valid. */
  readonly isRowEnd: boolean;
}

export interface ColumnContext {
  /** The table's character set, which a column has if it names none. */
  readonly charsetName: string | null;
  /** `explicit_defaults_for_timestamp`: whether a TIMESTAMP column that says neither NULL nor NOT NULL may be null. */
  readonly hasExplicitTimestamps: boolean;
}

/** The character set to which a collation belongs. Null if the collation's name does not tell it, as with MariaDB's `uca1400_ai_ci`. */
export function charsetOfCollation(collation: string): string | null {
  const first = collation.toLowerCase().split("_")[0]!;
  return first === "uca1400" || first === "default" ? null : first;
}

export function acceptCharset(reader: TokenReader): boolean {
  return reader.accept("CHARACTER", "SET") || reader.accept("CHAR", "SET") || reader.accept("CHARSET");
}

export function readColumnDefinition(name: string, reader: TokenReader, context: ColumnContext): ReadColumn {
  const type = readColumnType(reader);
  const isSerial = type.typeName === "SERIAL";
  const found: Attributes = {
    isOptional: isSerial ? false : null,
    isAutoIncremented: isSerial,
    charsetName: null,
    defaultValue: null,
    comment: null,
    key: isSerial ? "unique" : null,
    isRowEnd: false,
  };
  while (!isColumnEnd(reader)) readAttribute(reader, found);
  const isImplicitlySet = type.typeName === "TIMESTAMP" && !context.hasExplicitTimestamps;
  const { comment, defaultValue, isAutoIncremented, key } = found;
  return {
    key,
    isRowEnd: found.isRowEnd,
    column: {
      name,
      jdbcType: type.jdbcType,
      typeName: type.typeName,
      charsetName: type.isText
        ? (found.charsetName ?? (isNational(type.typeName) ? "utf8mb3" : context.charsetName))
        : null,
      length: type.length,
      scale: type.scale,
      isOptional: key !== "primary" && (found.isOptional ?? !isImplicitlySet),
      isAutoIncremented,
      defaultValue,
      values: type.values,
      comment,
    },
  };
}

/** Whether the column's definition ends here. FIRST and AFTER do not belong to it: they say where ALTER TABLE puts the column. */
const isColumnEnd = (reader: TokenReader): boolean =>
  reader.isAtEnd || [",", ")", "FIRST", "AFTER"].includes(reader.next.key);

/** Whether a type has its own character set, whatever the table's is, as NCHAR has. */
const isNational = (typeName: string): boolean => /^(NCHAR|NVARCHAR|NATIONAL)\b/.test(typeName);

interface Attributes {
  isOptional: boolean | null;
  isAutoIncremented: boolean;
  charsetName: string | null;
  defaultValue: string | null;
  comment: string | null;
  key: ReadColumn["key"];
  isRowEnd: boolean;
}

function readAttribute(reader: TokenReader, found: Attributes): void {
  if (reader.accept("NOT", "NULL")) found.isOptional = false;
  else if (reader.accept("NULL")) found.isOptional = true;
  else if (reader.accept("DEFAULT")) found.defaultValue = readDefault(reader);
  else if (reader.accept("ROW", "END")) found.isRowEnd = true;
  else if (reader.accept("AUTO_INCREMENT")) Object.assign(found, { isAutoIncremented: true, isOptional: false });
  else if (reader.accept("SERIAL", "DEFAULT", "VALUE"))
    Object.assign(found, { isAutoIncremented: true, isOptional: false, key: found.key ?? "unique" });
  else if (reader.accept("PRIMARY")) {
    reader.accept("KEY");
    found.key = "primary";
  } else if (reader.accept("UNIQUE")) {
    reader.accept("KEY");
    found.key ??= "unique";
  } else if (reader.accept("KEY")) found.key = "primary";
  else if (reader.accept("COMMENT")) found.comment = reader.take().text;
  else if (acceptCharset(reader)) {
    reader.accept("=");
    found.charsetName = reader.name().toLowerCase();
  } else if (reader.accept("COLLATE")) found.charsetName ??= charsetOfCollation(reader.name());
  else if (reader.accept("ASCII")) found.charsetName = "latin1";
  else if (reader.accept("BYTE")) found.charsetName = "binary";
  else if (reader.accept("UNICODE")) found.charsetName = "ucs2";
  // A foreign key is skipped as a whole: the SET NULL and SET DEFAULT in it say what happens to rows, and nothing about the column's own default.
  else if (reader.accept("REFERENCES")) while (!isColumnEnd(reader)) reader.skip();
  else if (reader.acceptAny("COLUMN_FORMAT", "STORAGE")) reader.take();
  else reader.skip();
}

/**
 * The default that schemas show for a column with CURRENT_TIMESTAMP or a similar function. It is a fixed time, because all records of a table must have the
 * same schema.
 */
const currentTimeDefault = "1970-01-01 00:00:00";
const currentTimes = new Set(["CURRENT_TIMESTAMP", "NOW", "LOCALTIME", "LOCALTIMESTAMP", "CURRENT_DATE", "CURDATE"]);

/** Reads what stands after DEFAULT. Null for NULL and for expressions, whose value differs from row to row. */
export function readDefault(reader: TokenReader): string | null {
  const token = reader.take();
  if (token.key === "(") {
    // An expression in brackets. Its opening bracket is taken already.
    while (!reader.isAtEnd && reader.next.key !== ")") reader.skip();
    reader.expect(")");
    return null;
  }
  if (token.key === "-" || token.key === "+") return `${token.key === "-" ? "-" : ""}${reader.take().text}`;
  if (token.kind === "text" || token.kind === "number") return token.text;
  const following = reader.next;
  const isAdjacent = following.kind === "text" && following.start === token.end;
  // `b'101'` is a number, and `x'ff'` is bytes. Any other word before a text names the text's character set.
  if (token.key === "B" && isAdjacent) return String(BigInt(`0b${reader.take().text}`));
  if (token.key === "X" && isAdjacent) return Buffer.from(reader.take().text, "hex").toString("latin1");
  if (following.kind === "text" && (token.key.startsWith("_") || token.key === "N")) return reader.take().text;
  if (/^0B[01]+$/.test(token.key)) return String(BigInt(token.text.toLowerCase()));
  if (token.key === "TRUE") return "1";
  if (token.key === "FALSE") return "0";
  if (following.key === "(") reader.skipBrackets();
  return currentTimes.has(token.key) ? currentTimeDefault : null;
}
