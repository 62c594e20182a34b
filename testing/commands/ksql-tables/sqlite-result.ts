// What SQLite computes for a query from the records that it has been given.
import Database from "libsql";
import type { Query } from "./queries.ts";
import { columns, type InputRecord } from "./sources.ts";

export class SqliteResult {
  readonly #database = new Database(":memory:");
  readonly #query: Query;
  #recordCount = 0;

  constructor(query: Query) {
    this.#query = query;
    for (const { name } of query.relation.sources)
      this.#database.exec(`CREATE TABLE ${name} (n, t, gone, ${columns.join(", ")})`);
  }

  /** The values are written as literals, because libsql binds every number as a fraction. */
  add(records: readonly InputRecord[]): void {
    for (const { key, source, time, value } of records) {
      const cells = columns.map((column) => key?.[column] ?? value?.[column] ?? null);
      const literals = cells.map((cell) => (typeof cell === "string" ? `'${cell}'` : String(cell)));
      this.#recordCount++;
      const row = [this.#recordCount, time, value === null, ...literals];
      this.#database.exec(`INSERT INTO ${source.name} VALUES (${row.join(", ")})`);
    }
  }

  rows(): unknown[][] {
    const { keyCount, sqlite, window } = this.#query;
    return this.#select(sqlite, keyCount + (window === null ? 0 : 2));
  }

  /** The values of a group that has lost all its rows. Undefined if the query keeps no such group. */
  emptyGroup(): unknown[] | undefined {
    const { emptyGroup } = this.#query;
    return emptyGroup === null ? undefined : this.#select(emptyGroup, 0)[0];
  }

  #select(sql: string, firstValue: number): unknown[][] {
    const rows = this.#database.prepare(sql).raw().all() as unknown[][];
    return rows.map((row) =>
      row.map((cell, index) => {
        const convert = this.#query.values[index - firstValue]?.ofSqlite;
        return convert === undefined ? cell : convert(cell);
      }),
    );
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}
