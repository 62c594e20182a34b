// Reads what follows the table's name in CREATE TABLE: columns and indexes in brackets, and the options of the table.
import type { ColumnDefinition, TableDefinition, TableName } from "../tables/definitions.ts";
import { acceptCharset, type ColumnContext, charsetOfCollation, readColumnDefinition } from "./column-definition.ts";
import type { TokenReader } from "./token-reader.ts";
import { type IndexDefinition, withIndexes } from "./unique-indexes.ts";

/** In the brackets of CREATE TABLE, a definition that begins with one of these words is an index or a constraint, and no column. */
const indexWords = ["CONSTRAINT", "PRIMARY", "UNIQUE", "INDEX", "KEY", "FULLTEXT", "SPATIAL", "FOREIGN", "CHECK"];

/** Whether the next definition is an index or a constraint, and no column. */
export function isIndexNext(reader: TokenReader): boolean {
  const second = reader.later(1).key;
  if (reader.next.key === "PERIOD" && (second === "FOR" || second === "IF")) return true;
  if (reader.next.key === "VECTOR" && (second === "INDEX" || second === "KEY")) return true;
  return indexWords.includes(reader.next.key);
}

/** Reads an index or a constraint. Returns null for all but primary keys and unique indexes of plain columns: nothing else can identify a row. */
export function readIndex(reader: TokenReader): IndexDefinition | null {
  const isConstraint = reader.accept("CONSTRAINT");
  let isConditional = reader.accept("IF", "NOT", "EXISTS");
  let name =
    isConstraint && !["PRIMARY", "UNIQUE", "FOREIGN", "CHECK"].includes(reader.next.key) ? reader.name() : null;
  const kind = reader.accept("PRIMARY", "KEY") ? "primary" : reader.accept("UNIQUE") ? "unique" : null;
  if (kind !== null) {
    reader.acceptAny("INDEX", "KEY");
    if (reader.accept("IF", "NOT", "EXISTS")) isConditional = true;
    if (reader.next.key !== "(" && reader.next.key !== "USING") name = reader.name();
    while (!reader.isAtEnd && reader.next.key !== "(") reader.take();
  }
  const columns = kind === null ? null : readIndexColumns(reader);
  reader.skipItem();
  return kind === null || columns === null ? null : { kind, name, columns, isConditional };
}

/** Reads the names of an index's columns. Null if the index has an expression, because it then cannot serve as a key. */
export function readIndexColumns(reader: TokenReader): string[] | null {
  const columns: string[] = [];
  let isPlain = true;
  reader.expect("(");
  do {
    if (reader.next.key === "(") {
      reader.skipBrackets();
      isPlain = false;
    } else {
      columns.push(reader.name());
      if (reader.next.key === "(") reader.skipBrackets();
    }
    reader.skipItem();
  } while (reader.accept(","));
  reader.expect(")");
  return isPlain ? columns : null;
}

export function readTableBody(name: TableName, reader: TokenReader, context: ColumnContext): TableDefinition {
  // The options are read first: the table's character set stands behind the columns, and applies to them.
  const options = readOptions(afterBrackets(reader));
  const charsetName = options.charsetName ?? context.charsetName;
  const columns: ColumnDefinition[] = [];
  const indexes: IndexDefinition[] = [];
  let rowEnd: Pick<TableDefinition, "rowEndColumn"> = {};
  reader.expect("(");
  do {
    if (isIndexNext(reader)) {
      const index = readIndex(reader);
      if (index !== null) indexes.push(index);
    } else {
      const { column, isRowEnd, key } = readColumnDefinition(reader.name(), reader, { ...context, charsetName });
      columns.push(column);
      if (key !== null) indexes.push({ kind: key, name: null, columns: [column.name] });
      if (isRowEnd) rowEnd = { rowEndColumn: column.name };
    }
  } while (reader.accept(","));
  reader.expect(")");
  return withIndexes({ ...name, charsetName, columns, comment: options.comment, ...rowEnd }, [], indexes);
}

function afterBrackets(reader: TokenReader): TokenReader {
  const ahead = reader.copy();
  ahead.skipBrackets();
  return ahead;
}

export interface TableOptions {
  charsetName: string | null;
  comment: string | null;
}

function readOptions(reader: TokenReader): TableOptions {
  const options: TableOptions = { charsetName: null, comment: null };
  while (!reader.isAtEnd && reader.next.key !== "PARTITION" && reader.next.key !== "SELECT") {
    if (!readOption(reader, options, null)) reader.skip();
  }
  return options;
}

/**
 * Reads the table's character set or comment into `options` if one comes next. Returns whether it did. `inherited`: what
 * CHARACTER SET DEFAULT stands for.
 */
export function readOption(reader: TokenReader, options: TableOptions, inherited: string | null): boolean {
  const take = (): string => {
    reader.accept("=");
    return reader.take().text;
  };
  if (acceptCharset(reader)) {
    const charset = take().toLowerCase();
    options.charsetName = charset === "default" ? inherited : charset;
  } else if (reader.accept("COLLATE")) {
    const collation = take();
    options.charsetName ??= charsetOfCollation(collation);
  } else if (reader.accept("COMMENT")) options.comment = take();
  else return false;
  return true;
}
