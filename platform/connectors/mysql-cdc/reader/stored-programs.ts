// Finds the tables that a statement changes without naming them: through views, triggers, stored functions and
// procedures. Asks the server for these only if the binlog has a change as a statement, and sees them as they are now.
import { type Dialect, tokensOf } from "../ddl/lexer.ts";
import { calledNames, changedTables, readReferences, rowWords } from "../ddl/row-statements.ts";
import type { RowStatement } from "../ddl/statements.ts";
import { TokenReader } from "../ddl/token-reader.ts";
import type { Catalog } from "../tables/catalog.ts";
import type { TableName } from "../tables/definitions.ts";

const programsQuery = `
SELECT 'view', TABLE_SCHEMA, TABLE_NAME, VIEW_DEFINITION FROM information_schema.VIEWS WHERE TABLE_SCHEMA <> 'sys'
UNION ALL SELECT 'trigger', EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE, ACTION_STATEMENT FROM information_schema.TRIGGERS
UNION ALL SELECT 'routine', ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_DEFINITION FROM information_schema.ROUTINES
WHERE ROUTINE_SCHEMA <> 'sys'`;

interface Program {
  readonly kind: string;
  /** The view or routine, or the table of a trigger. */
  readonly name: TableName;
  /** Empty if the connector's user may not see it. */
  readonly body: string;
}

const keyOf = ({ database, name }: TableName): string => `${database}.${name}`.toLowerCase();

export class StoredPrograms {
  readonly #query: (sql: string) => Promise<(string | null)[][]>;
  readonly #catalog: Catalog;
  readonly #dialect: Dialect;
  #programs: readonly Program[] | null = null;

  constructor(query: (sql: string) => Promise<(string | null)[][]>, catalog: Catalog, dialect: Dialect) {
    this.#query = query;
    this.#catalog = catalog;
    this.#dialect = dialect;
  }

  /** Call this after a statement that may have created or dropped a program. */
  forget(): void {
    this.#programs = null;
  }

  /** The tables that the statement may have changed besides those that it names. */
  async tablesBehind({ calls, tables }: RowStatement): Promise<TableName[]> {
    this.#programs ??= (await this.#query(programsQuery)).map(([kind, database, name, body]) => ({
      kind: kind!,
      name: { database: database!, name: name! },
      body: body ?? "",
    }));
    const found: TableName[] = [];
    const changed = new Set(tables.map(keyOf));
    const called = new Set(calls.map(keyOf));
    const left = new Set(this.#programs);
    for (let count = -1; count !== left.size;) {
      count = left.size;
      for (const program of left) {
        if (!(program.kind === "routine" ? called : changed).has(keyOf(program.name))) continue;
        left.delete(program);
        const reach = this.#reachOf(program);
        found.push(...reach.tables);
        for (const table of reach.tables) changed.add(keyOf(table));
        for (const call of reach.calls) called.add(keyOf(call));
      }
    }
    return found;
  }

  #reachOf({ body, kind, name: { database } }: Program): Pick<RowStatement, "calls" | "tables"> {
    const catalog = this.#catalog;
    // What cannot be seen may change any table of its database.
    if (body === "") return { calls: [], tables: catalog.tables.filter((table) => table.database === database) };
    const context = { catalog, database };
    const reader = new TokenReader(body, tokensOf(body, this.#dialect));
    const calls = calledNames(reader.copy(), context);
    const tables: TableName[] = [];
    for (let last = ""; reader.next.kind !== "end"; last = reader.take().key) {
      const { key } = reader.next;
      if (kind === "view") {
        if (last === "FROM") tables.push(...readReferences(reader.copy(), context).map(({ table }) => table));
        continue;
      }
      // INSERT and REPLACE are also functions, and UPDATE also stands in FOR UPDATE and ON DUPLICATE KEY UPDATE.
      const isOther =
        last === "FOR" || last === "KEY" || last === "." || (key !== "UPDATE" && reader.later(1).key === "(");
      if (rowWords.includes(key) && !isOther) tables.push(...changedTables(reader.copy(), context));
    }
    return { calls, tables };
  }
}
