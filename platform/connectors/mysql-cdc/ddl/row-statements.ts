// Finds the tables that an INSERT, REPLACE, UPDATE, DELETE or LOAD DATA changes. The binlog has such statements in place
// of rows if a session's `binlog_format` is not ROW.
import type { Catalog } from "../tables/catalog.ts";
import { sameName, type TableName } from "../tables/definitions.ts";
import type { TokenReader } from "./token-reader.ts";

export interface NameContext {
  readonly catalog: Catalog;
  /** The database of tables that are named without one. */
  readonly database: string;
}

export function readTableName(reader: TokenReader, { catalog, database }: NameContext): TableName {
  const first = catalog.written(reader.name());
  if (reader.next.key !== "." || reader.later(1).key === "*")
    return { database: catalog.written(database), name: first };
  reader.take();
  return { database: first, name: catalog.written(reader.name()) };
}

export const rowWords: readonly string[] = ["INSERT", "REPLACE", "UPDATE", "DELETE", "LOAD"];
const modifiers = ["LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "HISTORY"];

/** The reader must be at one of `rowWords`. */
export function changedTables(reader: TokenReader, context: NameContext): TableName[] {
  const word = reader.take().key;
  if (word === "LOAD") {
    while (!reader.isAtEnd && !reader.accept("INTO", "TABLE")) reader.take();
    return reader.isAtEnd ? [] : [readTableName(reader, context)];
  }
  // HISTORY is no reserved word, so it may be the name of a table.
  while ((reader.next.key !== "HISTORY" || reader.later(1).key === "FROM") && reader.acceptAny(...modifiers));
  if (word === "UPDATE") return updatedTables(reader, context);
  if (word === "DELETE") return deletedTables(reader, context);
  reader.accept("INTO");
  return [readTableName(reader, context)];
}

interface Reference {
  readonly table: TableName;
  readonly alias: string | null;
}

const clauseWords = ["SET", "WHERE", "ORDER", "LIMIT", "RETURNING"];
const joinWords = ["JOIN", "STRAIGHT_JOIN", "INNER", "CROSS", "LEFT", "RIGHT", "NATURAL", "ON", "USING"];
const noAliases = [...clauseWords, ...joinWords, "USE", "FORCE", "IGNORE", "FOR", "FROM"];
const queryWords = ["SELECT", "WITH", "VALUES", "TABLE"];

/** Reads a list of tables and joins, up to the next clause or one of `ends`. Subqueries cannot be changed. */
export function readReferences(reader: TokenReader, context: NameContext, ends: readonly string[] = []): Reference[] {
  const references: Reference[] = [];
  let isTableNext = true;
  while (!reader.isAtEnd && !clauseWords.includes(reader.next.key) && !ends.includes(reader.next.key)) {
    if (!isTableNext) {
      // FOR JOIN and FOR ORDER BY belong to an index hint.
      if (reader.accept("FOR")) reader.take();
      else if (reader.acceptAny(",", "JOIN", "STRAIGHT_JOIN")) isTableNext = true;
      else if (reader.accept(".")) reader.take();
      else reader.skip();
    } else if (reader.next.key === "(" && queryWords.includes(reader.later(1).key)) {
      reader.skipBrackets();
      isTableNext = false;
    } else if (!reader.accept("(") && !reader.accept("{", "OJ") && !reader.accept("LATERAL")) {
      const table = readTableName(reader, context);
      if (reader.accept("PARTITION")) reader.skipBrackets();
      const { key, kind } = reader.next;
      const hasAlias = reader.accept("AS") || kind === "name" || (kind === "word" && !noAliases.includes(key));
      references.push({ table, alias: hasAlias ? reader.name() : null });
      isTableNext = false;
    }
  }
  return references;
}

function tablesCalled(name: string, references: readonly Reference[]): TableName[] {
  return references.filter(({ alias, table }) => sameName(alias ?? table.name, name)).map(({ table }) => table);
}

function updatedTables(reader: TokenReader, context: NameContext): TableName[] {
  const references = readReferences(reader, context);
  const all = references.map(({ table }) => table);
  if (references.length === 1 || !reader.accept("SET")) return all;
  const changed: TableName[] = [];
  do {
    const parts = [reader.name()];
    while (reader.accept(".")) parts.push(reader.name());
    const mayHave = (table: TableName): boolean =>
      context.catalog.table(table)?.columns.some(({ name }) => sameName(name, parts[0]!)) ?? true;
    const owners = parts.length === 1 ? all.filter(mayHave) : tablesCalled(parts.at(-2)!, references);
    changed.push(...(owners.length === 0 ? all : owners));
    while (!reader.isAtEnd && reader.next.key !== "," && !clauseWords.includes(reader.next.key)) reader.skip();
  } while (reader.accept(","));
  return changed;
}

/** `DELETE FROM t`, `DELETE a, b FROM …` or `DELETE FROM a, b USING …`. */
function deletedTables(reader: TokenReader, context: NameContext): TableName[] {
  const end = reader.accept("FROM") ? "USING" : "FROM";
  const targets = readReferences(reader, context, [end]).map(({ table }) => table);
  if (!reader.accept(end)) return targets;
  const references = readReferences(reader, context);
  return targets.flatMap((target) => {
    const found = tablesCalled(target.name, references);
    return found.length === 0 ? [target] : found;
  });
}

/** The names that stand before an opening bracket. Stored functions are among them, and may change any table. */
export function calledNames(reader: TokenReader, context: NameContext): TableName[] {
  const names = new Map<string, TableName>();
  while (reader.next.kind !== "end") {
    const isName = (distance: number): boolean => ["word", "name"].includes(reader.later(distance).kind);
    const isCall = reader.accept("CALL");
    const length = isName(0) && reader.later(1).key === "." && isName(2) ? 3 : 1;
    if (isName(0) && (isCall || reader.later(length).key === "(")) {
      const name = readTableName(reader, context);
      names.set(`${name.database}.${name.name}`, name);
    } else reader.take();
  }
  return [...names.values()];
}
