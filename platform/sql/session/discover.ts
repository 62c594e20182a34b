// Before a statement runs, looks for the tables that it names but nobody has created: if the session's cluster has a topic of this name, the topic becomes a
// table.
import type { CatalogTable } from "../catalog/table.ts";
import type { TopicTables } from "../catalog/topic-tables.ts";
import type { Statement } from "../syntax/statements.ts";
import type { QueryNode } from "../syntax/tree.ts";
import type { Session } from "./session.ts";

/** After a topic's name, this asks for a row for each record, even if the records are changes of a table. */
const recordsSuffix = "$records";

export async function discoverTopics(topics: TopicTables, statement: Statement, session: Session): Promise<void> {
  const { catalogs, settings } = session.state;
  if (statement.kind === "show" && statement.objects === "tables" && statement.from === null) {
    catalogs.topics.names = await topics.names();
    return;
  }
  // In batch mode a query must end, so it reads only the records that are there when it starts.
  const isBatch = settings.get("execution.runtime-mode")?.toLowerCase() === "batch";
  const bounded = (table: CatalogTable): CatalogTable =>
    isBatch ? { ...table, options: new Map([...table.options, ["scan.bounded.mode", "latest-offset"]]) } : table;
  for (const name of tableNames(statement)) {
    if (catalogs.find([name]) !== null && !catalogs.topics.tables.has(name)) continue;
    const wantsRecords = name.endsWith(recordsSuffix);
    const found = await topics.tables(wantsRecords ? name.slice(0, -recordsSuffix.length) : name);
    if (found === null) continue;
    const records = bounded(found.records);
    catalogs.topics.tables.set(name, records);
    if (found.rows === null || wantsRecords) catalogs.topics.ofChanges.delete(name);
    else catalogs.topics.ofChanges.set(name, { records, rows: bounded(found.rows) });
  }
  chooseTables(statement, session);
}

/**
 * A topic with changes stands for the rows of their table. It stands for its records in a statement that is valid only
 * then, such as one that names `after` and `op`, or one that writes into the topic.
 */
function chooseTables(statement: Statement, session: Session): void {
  const { ofChanges, tables } = session.state.catalogs.topics;
  if (ofChanges.size === 0) return;
  for (const choice of ["rows", "records", "rows"] as const) {
    for (const [name, both] of ofChanges) tables.set(name, both[choice]);
    if (session.canPlan(statement)) return;
  }
}

/** The names in a statement that may be tables of the current database: those without a catalog and a database. */
const tableNames = (statement: Statement): Set<string> =>
  new Set(namedTables(statement).flatMap((path) => (path.length === 1 ? path : [])));

/** The names in a statement that may be tables: those in FROM, the target of INSERT, and what DESCRIBE, SHOW COLUMNS or SHOW CREATE TABLE is about. */
export function namedTables(statement: Statement): readonly (readonly string[])[] {
  const names: (readonly string[])[] = [];
  const add = (path: unknown) => {
    if (Array.isArray(path)) names.push(path as string[]);
  };
  /** `hidden`: the names that WITH defines for this part of the statement. They stand for queries, not for tables, so they are left out. */
  const visit = (part: unknown, hidden: ReadonlySet<string>): void => {
    if (typeof part !== "object" || part === null || part instanceof Uint8Array) return;
    if ("kind" in part && part.kind === "tableName" && "path" in part) {
      const path = part.path as readonly string[];
      if (path.length > 1 || !hidden.has(path[0]!)) add(path);
    }
    if ("target" in part) add((part.target as { path?: unknown }).path);
    const inner = new Set(hidden);
    if ("body" in part && "with" in part) {
      for (const { name, query } of (part as QueryNode).with) {
        visit(query, new Set(inner));
        inner.add(name);
      }
    }
    for (const [name, child] of Object.entries(part)) if (name !== "with") visit(child, inner);
  };
  visit(statement, new Set());
  if (statement.kind === "showColumns") add(statement.table.path);
  if ((statement.kind === "describe" || statement.kind === "showCreate") && statement.object === "table")
    add(statement.name.path);
  return names;
}
