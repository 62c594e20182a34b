// What the sink knows about the database's tables. Creates tables and adds columns where the user allows it.
import type { Logger } from "@blumfeld/core/base";
import type { TimeZone } from "@blumfeld/core/java";
import { plainTable, type QuoteNames, quoteName, quoteTable, type TableName } from "../base/table-name.ts";
import type { Column, Dialect, Session, TableFacts } from "../dialect/dialect.ts";
import { DatabaseError } from "../dialect/dialect.ts";
import { defaultClause } from "./column-default.ts";
import { type Cell, RecordRefused, type Row } from "./row.ts";
import type { SettingNames } from "./settings.ts";
import { createTable } from "./statements.ts";

export interface TableOptions {
  readonly dialect: Dialect;
  readonly quoteNames: QuoteNames;
  readonly canCreate: boolean;
  readonly canEvolve: boolean;
  readonly zone: TimeZone;
  readonly words: SettingNames;
  readonly logger: Logger;
  /** Called before the rows that a table has get the defaults of these new columns. */
  readonly onFilling: (
    session: Session,
    quoted: string,
    rows: readonly Row[],
    names: readonly string[],
  ) => Promise<void>;
}

/** A table as the database defines it. */
export interface KnownTable {
  /** The table's name, quoted for SQL statements. */
  readonly quoted: string;
  readonly columns: readonly Column[];
  /** The columns by their names. A column can also be found by its name in lower case, unless another column has the same name in lower case. */
  readonly byName: ReadonlyMap<string, NamedColumn>;
  readonly facts: TableFacts;
}

export interface NamedColumn {
  readonly column: Column;
  /** The column's name in quotes. It is the name that the database has, so quotes are always right. */
  readonly quoted: string;
}

function columnsByName(columns: readonly NamedColumn[]): Map<string, NamedColumn> {
  const byName = new Map<string, NamedColumn>();
  const shared = new Set<string>();
  for (const named of columns) {
    const lower = named.column.name.toLowerCase();
    if (byName.has(lower)) shared.add(lower);
    byName.set(lower, named);
  }
  for (const lower of shared) byName.delete(lower);
  for (const named of columns) byName.set(named.column.name, named);
  return byName;
}

export class KnownTables {
  readonly #options: TableOptions;
  readonly #tables = new Map<string, KnownTable>();

  constructor(options: TableOptions) {
    this.#options = options;
  }

  /** Forgets the columns of all tables, because a table may have changed in the database. They are read again when they are needed. */
  forget(): void {
    this.#tables.clear();
  }

  /**
   * Returns what is known about the table for these rows. Where the user allows it, creates the table if it is missing, and adds columns that the rows need.
   * Returns null if the table is not created yet and all rows are deletes, which do not show its columns.
   */
  async find(session: Session, table: TableName, rows: readonly Row[]): Promise<KnownTable | null> {
    const { canCreate, dialect, quoteNames } = this.#options;
    const name = plainTable(table);
    if (canCreate && !this.#tables.has(name) && rows.every(({ isDelete }) => isDelete))
      if ((await session.columns(table, quoteTable(table, dialect, quoteNames))) === null) return null;
    const known = this.#tables.get(name) ?? (await this.#load(session, table, rows));
    let missing = this.#missingCells(known, rows);
    if (missing.length > 0) {
      // Somebody else may have added the missing columns since the table's columns were last read, so read them again.
      const fresh = await this.#load(session, table, rows);
      missing = this.#missingCells(fresh, rows);
      if (missing.length > 0 && this.#options.canEvolve) return this.#evolve(session, table, fresh, rows, missing);
      return fresh;
    }
    return known;
  }

  async #load(session: Session, table: TableName, rows: readonly Row[]): Promise<KnownTable> {
    const { canCreate, dialect, logger, quoteNames, words } = this.#options;
    const quoted = quoteTable(table, dialect, quoteNames);
    let columns = await session.columns(table, quoted);
    if (columns === null) {
      const name = plainTable(table);
      if (!canCreate) throw new Error(`${dialect.address} has no table ${name}; create it, or set ${words.create}`);
      await this.#change(session, await this.createStatement(session, quoted, name, rows));
      columns = await session.columns(table, quoted);
      if (columns === null) throw new Error(`${dialect.address} has no table ${name} although it was created`);
    }
    const named = columns.map((column) => ({ column, quoted: quoteName(column.name, dialect) }));
    const facts = (await session.facts?.(table, quoted)) ?? { uniqueCount: 0, isPlain: false, hidesRows: false };
    if (facts.hidesRows)
      logger.warn(
        { table: plainTable(table) },
        "row-level security applies: rows that it hides are not updated or deleted",
      );
    const known = { quoted, columns, byName: columnsByName(named), facts };
    this.#tables.set(plainTable(table), known);
    return known;
  }

  /** Returns the statement that creates a table for these rows. */
  async createStatement(session: Session, quoted: string, name: string, rows: readonly Row[]): Promise<string> {
    const { dialect, quoteNames } = this.#options;
    const row = rows.find(({ isDelete }) => !isDelete) ?? rows[0]!;
    const collation = await session.keyCollation?.();
    const typed = (cell: Cell, isKey: boolean) => {
      if (cell.schema === null)
        throw new Error(
          `table ${name} cannot be created, because the records have no schema; create it, or use a converter with schemas`,
        );
      const type = dialect.columnType(cell.schema, isKey) ?? "TEXT";
      return {
        quoted: quoteName(dialect.shortName(cell.name), dialect, quoteNames),
        type: isKey && type.includes("CHARACTER SET") ? `${type} COLLATE ${collation}` : type,
        isOptional: cell.schema.isOptional,
      };
    };
    const keys = row.keys.map((cell) => typed(cell, true));
    const others = row.others.map((cell) => typed(cell, false));
    return createTable(quoted, keys, others);
  }

  async #evolve(
    session: Session,
    table: TableName,
    known: KnownTable,
    rows: readonly Row[],
    missing: readonly Cell[],
  ): Promise<KnownTable> {
    const { dialect, quoteNames, zone } = this.#options;
    const typed = missing.filter(({ schema }) => schema !== null);
    if (typed.length === 0) return known;
    // The rows that are already in the table may have no value for the new column, so it always allows null.
    const filled: string[] = [];
    const definitions = typed.map(({ name, schema }) => {
      const type = dialect.columnType(schema!, false) ?? "TEXT";
      const quoted = quoteName(dialect.shortName(name), dialect, quoteNames);
      const clause = defaultClause(name, schema!, type, dialect, zone);
      if (clause !== "") filled.push(name);
      return `${quoted} ${type} NULL${clause}`;
    });
    if (filled.length > 0) await this.#options.onFilling(session, known.quoted, rows, filled);
    for (const sql of dialect.addColumns(known.quoted, definitions)) await this.#change(session, sql);
    const evolved = await this.#load(session, table, rows);
    // If another task has just added one of the columns, the database refuses the statement with all the others.
    // If it has created the table anew, others are missing now.
    const left = this.#missingCells(evolved, rows);
    const isSame = left.length === missing.length && left.every(({ name }, at) => name === missing[at]!.name);
    return isSame ? evolved : this.#evolve(session, table, evolved, rows, left);
  }

  /**
   * Creates or changes a table. Another task may do the same at the same moment, so an error which says that the table or column exists is ignored. The table's
   * columns are read from the database afterwards in any case.
   */
  async #change(session: Session, sql: string): Promise<void> {
    const { logger } = this.#options;
    logger.info({ sql }, "changing a table");
    try {
      await session.run(sql);
    } catch (error) {
      const isDone = error instanceof DatabaseError && /already exists|duplicate (column|key)/i.test(error.message);
      if (!isDone) throw error;
    }
  }

  /**
   * Returns the column for each of the row's keys and other cells: the one with the same name, or else the only one whose
   * name differs in case or is cut off. Two cells never get the same column.
   */
  #columnsOf(row: Row, { byName }: KnownTable): (NamedColumn | undefined)[] {
    const { shortName } = this.#options.dialect;
    const cells = [...row.keys, ...row.others];
    const found = cells.map(({ name }) => byName.get(name));
    const isExact = (at: number): boolean => found[at]?.column.name === cells[at]!.name;
    if (cells.every((_, at) => isExact(at))) return found;
    const taken = new Set(found.filter((_, at) => isExact(at)));
    return cells.map(({ name }, at) => {
      if (isExact(at)) return found[at];
      const near = found[at] ?? byName.get(name.toLowerCase());
      const column = near ?? byName.get(shortName(name)) ?? byName.get(shortName(name).toLowerCase());
      if (taken.has(column)) return undefined;
      taken.add(column);
      return column;
    });
  }

  /** Finds the columns that the rows need and the table lacks. Returns the first cell for each of them. */
  #missingCells(known: KnownTable, rows: readonly Row[]): Cell[] {
    const missing = new Map<string, Cell>();
    for (const row of rows) {
      const columns = this.#columnsOf(row, known);
      if (!columns.includes(undefined)) continue;
      for (const [at, cell] of [...row.keys, ...row.others].entries())
        if (columns[at] === undefined && !missing.has(cell.name)) missing.set(cell.name, cell);
    }
    return [...missing.values()];
  }

  /** Returns the columns for the row's keys and then for its other cells. Throws RecordRefused if one is missing. */
  columnsFor(row: Row, known: KnownTable): NamedColumn[] {
    const columns = this.#columnsOf(row, known);
    const at = columns.indexOf(undefined);
    if (at < 0) return columns as NamedColumn[];
    const { evolve, fields } = this.#options.words;
    const { name } = [...row.keys, ...row.others][at]!;
    const names = known.columns.map((column) => column.name).join(", ");
    throw new RecordRefused(
      `table ${plainTable(row.table)} has no column ${name}, only ${names.slice(0, 500)}; add it, set ${evolve}, or choose the fields with ${fields}`,
    );
  }
}
