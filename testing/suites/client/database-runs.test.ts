// Tests `run` with the option `database`. SQLite stands in for PostgreSQL, with one transaction at a time.
import type { Database } from "@blumfeld/client";
import { OneAtATime } from "@blumfeld/core/base";
import Sqlite from "libsql";
import { testDatabaseRuns } from "./database-runs.ts";

const sqlite = new Sqlite(":memory:");
const turns = new OneAtATime();

const database: Database<unknown> = {
  transaction: (work) =>
    turns.run(async () => {
      sqlite.exec("BEGIN");
      try {
        const result = await work(sqlite);
        sqlite.exec("COMMIT");
        return result;
      } catch (error) {
        sqlite.exec("ROLLBACK");
        throw error;
      }
    }),
  async query(_, text, values) {
    if (/to_regclass|pg_advisory|idle_in_transaction/.test(text)) return [];
    return sqlite.prepare(text.replaceAll("$", "?").replace("now()", "CURRENT_TIMESTAMP")).all([...values]);
  },
};

testDatabaseRuns(() => database);
