// The table `blumfeld_truncates`, in which the tasks of a sink share the last truncate of each copy. A task locks a
// copy's row in every transaction that writes to the copy, so that no truncate comes between its check and its writes.
import { createHash } from "node:crypto";
import { type LastTruncate, parseTruncate, truncateText } from "../../base/last-truncate.ts";
import { quoteTable, type TableName } from "../base/table-name.ts";
import { DatabaseError, type Dialect, type Session, type SqlValue } from "../dialect/dialect.ts";

export const truncateTableName = "blumfeld_truncates";

/** Thrown in a transaction that finds that another task has followed a truncate. */
export class Overtaken extends Error {
  override name = "Overtaken";
}

/** The row of one copy. */
export class TruncateRow {
  /** What the row had when it was last read or written. */
  last: LastTruncate | null = null;
  readonly id: string;
  #text = "";
  readonly #dialect: Dialect;
  readonly #table: TableName;
  readonly #quoted: string;

  /** `name` tells the row from those of other connectors, topics and copies. It is beside the copy, in its schema. */
  constructor(dialect: Dialect, copy: TableName, name: string) {
    this.id = createHash("sha256").update(name).digest("hex");
    this.#dialect = dialect;
    this.#table = { ...copy, name: truncateTableName };
    this.#quoted = quoteTable(this.#table, dialect, "always");
  }

  get createStatement(): string {
    return `CREATE TABLE IF NOT EXISTS ${this.#quoted} (id VARCHAR(64) NOT NULL PRIMARY KEY, last_truncate TEXT NOT NULL)`;
  }

  /** Reads the row. Creates it and its table if they are missing. */
  async load(session: Session): Promise<void> {
    const { parameter, upsertEnd } = this.#dialect;
    if ((await session.columns(this.#table, this.#quoted)) === null)
      await session.run(this.createStatement).catch(async (error: unknown) => {
        // PostgreSQL refuses the second of two tasks that create the table at the same moment.
        if (!(error instanceof DatabaseError) || (await session.columns(this.#table, this.#quoted)) === null)
          throw error;
      });
    const insert = `INSERT INTO ${this.#quoted} (id, last_truncate) VALUES (${parameter(0)}, '')`;
    await session.run(`${insert} ${upsertEnd(["id"], [], false)}`, [this.id]);
    this.#text = await this.#read(session);
    this.last = parseTruncate(this.#text);
  }

  /** Whether the row says that a resync is being staged. Unlike `load`, this creates nothing. */
  async isStaging(session: Session): Promise<boolean> {
    if ((await session.columns(this.#table, this.#quoted)) === null) return false;
    return parseTruncate(await this.#read(session))?.staged !== undefined;
  }

  async #read(session: Session): Promise<string> {
    const select = `SELECT last_truncate FROM ${this.#quoted} WHERE id = ${this.#dialect.parameter(0)}`;
    return String((await rowsOf(session, select, [this.id]))[0]?.[0] ?? "");
  }

  /** Whether the row is as it was read. In a transaction, this locks it. */
  isCurrent(session: Session): Promise<boolean> {
    return this.#swap(session, this.#text);
  }

  async lock(session: Session): Promise<void> {
    if (!(await this.isCurrent(session))) throw new Overtaken();
  }

  /** Call this in the transaction that empties the copy, and `load` after it. */
  async replace(session: Session, next: LastTruncate | null): Promise<void> {
    if (!(await this.#swap(session, truncateText(next)))) throw new Overtaken();
  }

  async #swap(session: Session, text: string): Promise<boolean> {
    const [next, id, former] = [0, 1, 2].map((index) => this.#dialect.parameter(index));
    const sql = `UPDATE ${this.#quoted} SET last_truncate = ${next} WHERE id = ${id} AND last_truncate = ${former}`;
    return (await session.run(sql, [text, this.id, this.#text])) > 0;
  }
}

/** Runs a query that has at most one row. */
export async function rowsOf(session: Session, sql: string, values: readonly SqlValue[] = []) {
  const cursor = await session.open(sql, values);
  try {
    return await cursor.next(2);
  } finally {
    await cursor.close();
  }
}
