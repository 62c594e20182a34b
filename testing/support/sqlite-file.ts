// Opens a file that a connector in this process uses too. Two copies of SQLite in one process do not see each other's
// locks, so the test must use the same one as the connector.
import { openSqlite } from "@blumfeld/connectors/jdbc/dialect/sqlite-driver.ts";

export function sharedSqlite(path: string) {
  const file = openSqlite(path);
  return {
    ...file,
    /** Runs one statement, and returns its rows with each value as a string or null. */
    texts(sql: string): (string | null)[][] {
      const statement = file.prepare(sql);
      if (statement.columns().length === 0) {
        statement.run([]);
        return [];
      }
      const rows = { [Symbol.iterator]: () => statement.rows([]) };
      return Array.from(rows, (row) => row.map((value) => (value === null ? null : String(value))));
    },
  };
}
