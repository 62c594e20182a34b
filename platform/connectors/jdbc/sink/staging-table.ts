// The table beside a copy that collects the rows of a resync, until they replace those of the copy in one transaction.
import { createHash } from "node:crypto";
import type { TableChange } from "../../base/copy-watch.ts";
import type { StagedRows } from "../../base/last-truncate.ts";
import { resyncRowCountOf } from "../../base/resync-end.ts";
import { type QuoteNames, quoteName, quoteTable, type TableName } from "../base/table-name.ts";
import { type Column, DatabaseError, type Dialect, type Session } from "../dialect/dialect.ts";
import type { InsertMode } from "./settings.ts";
import { rowsOf } from "./truncate-table.ts";

interface StagingOptions {
  readonly dialect: Dialect;
  readonly quoteNames: QuoteNames;
  readonly mode: InsertMode;
  readonly recreates: boolean;
}

/** Whether an earlier batch has had this row of the resync. */
export const isCounted = ({ offsets }: StagedRows, { partition, record }: TableChange): boolean =>
  record.original.offset < (offsets[partition] ?? 0);

/** Counts further rows of the resync. In a single partition the last row ends it, even if others were lost. */
export function withRows(staged: StagedRows, rows: readonly TableChange[], partitionCount: number): StagedRows {
  const offsets = { ...staged.offsets };
  let { count, total } = staged;
  for (const row of rows) {
    if (isCounted(staged, row)) continue;
    offsets[row.partition] = row.record.original.offset + 1;
    count++;
    total ??= resyncRowCountOf(row.whole);
  }
  return { offsets, count, total: total !== null && partitionCount === 1 ? count : total };
}

export class StagingTable {
  readonly table: TableName;
  readonly #quoted: string;
  readonly #copy: TableName;
  readonly #quotedCopy: string;
  readonly #options: StagingOptions;

  /** `id` names the sink, the copy and the resync, so a task that lags cannot write into the table of a later resync. */
  constructor(options: StagingOptions, copy: TableName, id: string) {
    this.#options = options;
    this.table = { ...copy, name: `blumfeld_staged_${createHash("sha256").update(id).digest("hex").slice(0, 16)}` };
    this.#quoted = this.#quote(this.table);
    this.#copy = copy;
    this.#quotedCopy = this.#quote(copy);
  }

  /** Creates the table with the copy's definition. Resolves with null, or with why it could not stand in for the copy. */
  async create(session: Session): Promise<string | null> {
    const obstacle = this.#options.recreates ? null : await this.#obstacle(session);
    if (obstacle !== null) return obstacle;
    try {
      await session.run(`CREATE TABLE ${this.#quoted} ${await this.#definition(session)}`);
    } catch (error) {
      if (!(error instanceof DatabaseError) || error.refusal === "away") throw error;
      // Another task may have come first.
      if ((await session.columns(this.table, this.#quoted)) === null) return error.message;
    }
    return null;
  }

  /**
   * Gives the copy the staged rows. Call it in the transaction of `holder` that ends the staging. In MySQL, a change of
   * a table would end that transaction, so there `session` is another one.
   */
  async replaceCopy(session: Session, holder: Session): Promise<void> {
    const { dialect, recreates } = this.#options;
    const staged = await session.columns(this.table, this.#quoted);
    // A task has renamed the table in MySQL, and was killed before its commit.
    if (staged === null) return;
    const present = await session.columns(this.#copy, this.#quotedCopy);
    if (recreates || present === null) return this.#rename(session, present !== null);
    const added = staged
      .filter(({ name }) => !present.some((column) => column.name === name))
      .map((column) => this.#definitionOf(column));
    if (added.length > 0) for (const sql of dialect.addColumns(this.#quotedCopy, added)) await session.run(sql);
    const names = staged.flatMap(({ isComputed, name }) => (isComputed ? [] : quoteName(name, dialect))).join(", ");
    const overriding = present.some(({ needsOverride }) => needsOverride) ? " OVERRIDING SYSTEM VALUE" : "";
    await holder.run(`DELETE FROM ${this.#quotedCopy}`);
    await holder.run(`INSERT INTO ${this.#quotedCopy} (${names})${overriding} SELECT ${names} FROM ${this.#quoted}`);
  }

  async drop(session: Session): Promise<void> {
    for (const quoted of [this.#quoted, this.#quotedFormer]) await session.run(`DROP TABLE IF EXISTS ${quoted}`);
  }

  /** The name that MySQL's exchange of the tables gives to the former copy. */
  get #quotedFormer(): string {
    return this.#quote({ ...this.table, name: `${this.table.name}_former` });
  }

  #quote(table: TableName): string {
    return quoteTable(table, this.#options.dialect, this.#options.quoteNames);
  }

  #definitionOf({ name, typeName }: Column): string {
    const { dialect } = this.#options;
    const hasCharset = dialect.name === "MySQL" && /char|text/.test(typeName);
    return `${quoteName(name, dialect)} ${typeName}${hasCharset ? " CHARACTER SET utf8mb4" : ""} NULL`;
  }

  async #rename(session: Session, hasCopy: boolean): Promise<void> {
    if (this.#options.dialect.name === "MySQL") {
      const aside = hasCopy ? `${this.#quotedCopy} TO ${this.#quotedFormer}, ` : "";
      await session.run(`RENAME TABLE ${aside}${this.#quoted} TO ${this.#quotedCopy}`);
      return;
    }
    await session.run(`DROP TABLE IF EXISTS ${this.#quotedCopy}`);
    const name = this.#quote({ catalog: null, schema: null, name: this.#copy.name });
    await session.run(`ALTER TABLE ${this.#quoted} RENAME TO ${name}`);
  }

  /** Finds what would make the copy refuse or change a row that a table with its definition takes. */
  async #obstacle(session: Session): Promise<string | null> {
    const { dialect, mode } = this.#options;
    if (dialect.name === "SQLite") {
      const extras = await this.#sqliteDefinitions(
        session,
        "type IN ('trigger', 'view') OR sql LIKE 'CREATE UNIQUE%' OR sql LIKE '% REFERENCES %'",
      );
      return extras.length === 0 ? null : "it has triggers, foreign keys or a separate unique index";
    }
    const facts = await session.facts?.(this.#copy, this.#quotedCopy);
    if (!facts?.isPlain || facts.hidesRows) return "it has triggers, rules, foreign keys or row-level security";
    // A second table would number its rows with a sequence of its own, and the copy's would repeat those numbers.
    const isKeyGiven = mode !== "insert" && facts.uniqueCount === 1;
    const columns = await session.columns(this.#copy, this.#quotedCopy);
    const numbered = columns?.find(
      ({ isComputed, isGenerated, isKey }) => isGenerated && !isComputed && !(isKey && isKeyGiven),
    );
    return numbered === undefined ? null : `the database generates its column ${numbered.name}`;
  }

  async #definition(session: Session): Promise<string> {
    const { name } = this.#options.dialect;
    if (name === "PostgreSQL") return `(LIKE ${this.#quotedCopy} INCLUDING ALL)`;
    if (name === "MySQL") return `LIKE ${this.#quotedCopy}`;
    const [sql = ""] = await this.#sqliteDefinitions(session, "type = 'table'");
    return sql.slice(sql.indexOf("("));
  }

  async #sqliteDefinitions(session: Session, condition: string): Promise<string[]> {
    const catalog = this.#quote({ ...this.#copy, name: "sqlite_master" });
    const query = `SELECT sql FROM ${catalog} WHERE tbl_name = ? COLLATE NOCASE AND (${condition}) LIMIT 1`;
    return (await rowsOf(session, query, [this.#copy.name])).map(([sql]) => String(sql));
  }
}
