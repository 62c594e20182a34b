// Reads CREATE, DROP, ALTER and INSERT.
import type { Reader } from "@blumfeld/sql/reading";
import { expression, valueExpression } from "./expressions.ts";
import { literal } from "./literals.ts";
import { inBrackets, isString, list, name, string } from "./parts.ts";
import { query } from "./queries.ts";
import type { ColumnNode, Declaration, Options, RowValues, SourceType, StatementBody } from "./statements.ts";
import { expressionText } from "./text.ts";
import { type } from "./types.ts";

const ifNotExists = (reader: Reader): boolean => reader.take("IF", "NOT", "EXISTS");

/** Reads what follows CREATE: a type, a connector, or a stream or a table with its columns or its query. */
export function create(reader: Reader): StatementBody {
  if (reader.take("TYPE")) {
    const head = { ifNotExists: ifNotExists(reader), name: name(reader) };
    reader.expect("AS");
    return { kind: "createType", ...head, type: type(reader) };
  }
  if (reader.is("SINK") || reader.is("SOURCE", "CONNECTOR")) {
    const direction = reader.expectOneOf("SOURCE", "SINK");
    reader.expect("CONNECTOR");
    const head = { type: direction, ifNotExists: ifNotExists(reader), name: name(reader) };
    if (!reader.is("WITH")) reader.misfit();
    return { kind: "createConnector", ...head, options: options(reader) };
  }
  const orReplace = reader.takeClause("OR", "REPLACE");
  const isSource = reader.take("SOURCE");
  const sourceType = reader.expectOneOf("STREAM", "TABLE");
  const creation = { orReplace, ifNotExists: ifNotExists(reader) };
  const { columns, ...declared } = declaration(reader, sourceType);
  if (isSource || columns.length > 0 || !reader.take("AS"))
    return { kind: "createSource", isSource, columns, ...declared, ...creation };
  return { kind: "createAs", ...declared, ...creation, query: query(reader) };
}

/** Reads the name of a stream or a table, and its columns and WITH if they follow. */
export function declaration(reader: Reader, sourceType: SourceType): Declaration {
  const sourceName = name(reader);
  const columns = reader.is("(") ? inBrackets(reader, () => list(reader, () => column(reader, sourceType))) : [];
  return { type: sourceType, name: sourceName, columns, options: options(reader) };
}

/** Reads a column's name and type, and the words that put it into the key or the headers. */
function column(reader: Reader, sourceType: SourceType): ColumnNode {
  const at = reader.token;
  const typed = { name: name(reader), type: type(reader), at };
  if (reader.take("HEADERS")) return { ...typed, part: "headers" };
  if (reader.take("HEADER")) return { ...typed, part: "headers", header: inBrackets(reader, string) };
  const isPrimary = reader.takeClause("PRIMARY", "KEY");
  if (!isPrimary && !reader.take("KEY")) return { ...typed, part: "value" };
  if (isPrimary && sourceType === "STREAM")
    reader.refuse(`Only a table has a PRIMARY KEY. Write KEY for the stream's column ${typed.name}.`, at);
  if (!isPrimary && sourceType === "TABLE")
    reader.refuse(`A table's key is unique. Write PRIMARY KEY for the column ${typed.name}.`, at);
  return { ...typed, part: "key" };
}

/** Reads WITH if it comes next. */
export function options(reader: Reader): Options {
  const found = new Map<string, { value: string; at: ColumnNode["at"] }>();
  const option = () => {
    const at = reader.token;
    const key = isString(reader) ? string(reader) : name(reader);
    if (found.has(key)) reader.refuse(`WITH has ${key} twice. Remove one of them.`, at);
    reader.expect("=");
    found.set(key, { value: optionValue(reader), at });
  };
  if (reader.take("WITH")) inBrackets(reader, () => list(reader, option));
  return found;
}

/** Reads the literal of an option in WITH, and returns it as a string. */
function optionValue(reader: Reader): string {
  const node = reader.as("a string, a number, TRUE or FALSE", () => literal(reader)) ?? reader.misfit();
  if (node.value === null) reader.refuse("An option cannot be NULL. Omit it to get its default.", node.at);
  return node.type.kind === "DECIMAL" ? expressionText(node) : String(node.value);
}

export function drop(reader: Reader): StatementBody {
  const what = reader.expectOneOf("STREAM", "TABLE", "TYPE", "CONNECTOR");
  const head = { ifExists: reader.take("IF", "EXISTS"), name: name(reader) };
  if (what === "TYPE" || what === "CONNECTOR") return { kind: what === "TYPE" ? "dropType" : "dropConnector", ...head };
  return { kind: "drop", type: what, ...head, deletesTopic: reader.takeClause("DELETE", "TOPIC") };
}

export function alter(reader: Reader): StatementBody {
  const what = reader.expectOneOf("STREAM", "TABLE", "SYSTEM");
  if (what === "SYSTEM") return { kind: "alterSystem", ...assignment(reader, string) };
  const added = (): ColumnNode => {
    reader.expect("ADD");
    reader.take("COLUMN");
    return { at: reader.token, name: name(reader), type: type(reader), part: "value" };
  };
  return { kind: "alter", type: what, name: name(reader), columns: list(reader, added) };
}

/** Reads `target = 'value'`. */
export function assignment(reader: Reader, target: (reader: Reader) => string): { name: string; value: string } {
  const targetName = target(reader);
  reader.expect("=");
  return { name: targetName, value: string(reader) };
}

/** Reads what follows INSERT. The token after the name tells INSERT … VALUES from INSERT … SELECT. */
export function insert(reader: Reader): StatementBody {
  reader.expect("INTO");
  if (!["(", "VALUES"].includes(reader.peek().key))
    return { kind: "insertSelect", name: name(reader), options: options(reader), query: query(reader) };
  return { kind: "insertValues", ...rowValues(reader, "VALUES") };
}

/** Reads `name (columns) VALUES (values)`, with `keyword` for VALUES. */
export function rowValues(reader: Reader, keyword: string): RowValues {
  const sourceName = name(reader);
  const columns = reader.is("(") ? inBrackets(reader, () => list(reader, name)) : [];
  const at = reader.expect(keyword);
  const values = inBrackets(reader, () => (reader.is(")") ? [] : list(reader, valueExpression)));
  if (columns.length > 0 && columns.length !== values.length)
    reader.refuse(`There are ${columns.length} columns and ${values.length} values. Give a value for each column.`, at);
  return { name: sourceName, columns, values };
}

export function deletion(reader: Reader): StatementBody {
  reader.expect("FROM");
  const sourceName = name(reader);
  reader.expect("WHERE");
  return { kind: "delete", name: sourceName, where: expression(reader) };
}
