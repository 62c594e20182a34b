// Reads a table of a JDBC sink for `blum verify`.
import type { Cell, ComparedColumn, RowsRequest, TableCopy } from "@blumfeld/connect";
import { kindOf } from "../../compare/cells.ts";
import { parseTable, type QuoteNames, quoteName, quoteTable, type TableName } from "../base/table-name.ts";
import type { Dialect, Session, SqlValue } from "../dialect/dialect.ts";
import { columnCellOf } from "./copy-cells.ts";
import { sqlitePages, whenUnlocked } from "./sqlite-pages.ts";

const fetchRowsMax = 2000;

export interface CopyRules {
  readonly dialect: Dialect;
  readonly quoteNames: QuoteNames;
  /** The time zone in which the sink writes times to columns without one. */
  readonly zoneName: string;
}

/** Returns the name of the sink's table, or throws if that table cannot be compared. */
export function copyName(name: string, dialect: Dialect): string {
  if (parseTable(name, dialect) === null) throw new Error(`${name} has too many dots for a table's name`);
  return name;
}

export const openCopy = async (name: string, rules: CopyRules): Promise<TableCopy> =>
  new JdbcCopy(await rules.dialect.connect(), name, rules);

class JdbcCopy implements TableCopy {
  readonly #session: Session;
  readonly #name: string;
  readonly #table: TableName;
  readonly #quoted: string;
  readonly #rules: CopyRules;

  constructor(session: Session, name: string, rules: CopyRules) {
    this.#session = session;
    this.#name = name;
    this.#rules = rules;
    this.#table = parseTable(name, rules.dialect)!;
    this.#quoted = quoteTable(this.#table, rules.dialect, rules.quoteNames);
  }

  /** Null if the table does not exist. */
  #columns() {
    const ask = () => this.#session.columns(this.#table, this.#quoted);
    return this.#rules.dialect.name === "SQLite" ? whenUnlocked(ask) : ask();
  }

  /** For each of the source's columns: the table's, or why there is none. Null if the table does not exist. */
  async #match(columns: readonly ComparedColumn[]) {
    const { dialect, zoneName } = this.#rules;
    const stored = await this.#columns();
    if (stored === null) return null;
    if (dialect.name === "PostgreSQL" && (await this.#session.facts?.(this.#table, this.#quoted))?.hidesRows)
      throw new Error(`Row-level security may hide rows of ${this.#name} from the sink's user. Give it BYPASSRLS.`);
    return columns.map(({ exactSchema, field, schema }) => {
      const wanted = dialect.shortName(field);
      const column =
        stored.find(({ name }) => name === wanted) ??
        stored.find(({ name }) => name.toLowerCase() === wanted.toLowerCase());
      if (column === undefined) return "the copy has no such column";
      const [kind, exact] =
        column.kind === "array" ? [column.elementKind!, exactSchema.valueSchema] : [column.kind, exactSchema];
      if (/^time/.test(kind) && zoneName !== "UTC" && !(column.hasZone && exact && kindOf(exact) === "instant"))
        return `the sink writes times in the zone ${zoneName}, and only UTC can be compared`;
      const cellOf = columnCellOf(column, exactSchema, schema);
      return cellOf === null ? `the copy's column has the type ${column.typeName}` : { column, cellOf };
    });
  }

  async skipped(columns: readonly ComparedColumn[]): Promise<ReadonlyMap<string, string>> {
    const matches = (await this.#match(columns)) ?? [];
    return new Map(matches.flatMap((match, at) => (typeof match === "string" ? [[columns[at]!.name, match]] : [])));
  }

  async otherFields(fields: readonly string[]): Promise<readonly string[]> {
    const known = new Set(fields.map((name) => this.#rules.dialect.shortName(name).toLowerCase()));
    const stored = (await this.#columns()) ?? [];
    return stored.filter(({ isKey, name }) => !isKey && !known.has(name.toLowerCase())).map(({ name }) => name);
  }

  async read({ columns, onRow, signal }: RowsRequest): Promise<void> {
    const matches = (await this.#match(columns))?.map((match, at) => {
      if (typeof match !== "string") return match;
      throw new Error(`${this.#name} has changed in the column ${columns[at]!.name}: ${match}. Compare it again.`);
    });
    if (matches === undefined) return;
    const { dialect } = this.#rules;
    const list = matches.map(({ column }) => {
      const name = quoteName(column.name, dialect);
      // The cursor would turn infinity into a date, and refuse a zero date.
      if (dialect.name === "SQLite" || !/^(date|timestamp)$/.test(column.kind)) return name;
      return `CAST(${name} AS ${dialect.name === "MySQL" ? "CHAR" : "TEXT"})`;
    });
    // A request without columns only counts the rows.
    if (list.length === 0) list.push("1");
    const batches =
      dialect.name === "SQLite"
        ? sqlitePages(this.#session, { table: this.#table, quoted: this.#quoted, list, rules: dialect })
        : this.#batches(`SELECT ${list.join(", ")} FROM ${this.#quoted}`);
    let row: readonly SqlValue[] = [];
    const cell = (at: number): Cell => (row[at] === null ? null : matches[at]!.cellOf(row[at]));
    for await (const rows of batches) {
      signal.throwIfAborted();
      for (row of rows) onRow(cell);
    }
  }

  async *#batches(sql: string) {
    const cursor = await this.#session.open(sql, []);
    try {
      for (let rows = await cursor.next(fetchRowsMax); rows.length > 0; rows = await cursor.next(fetchRowsMax))
        yield rows;
    } finally {
      await cursor.close();
    }
  }

  close(): Promise<void> {
    return this.#session.close();
  }
}
