import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkDatabase } from "@blumfeld/testing/suites/connect/jdbc-checks.ts";
import { sharedSqlite } from "@blumfeld/testing/support/sqlite-file.ts";
import { afterAll } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-jdbc-"));
const file = join(folder, "shop.db");
const database = sharedSqlite(file);
afterAll(() => {
  database.close();
  rmSync(folder, { recursive: true, force: true });
});

checkDatabase({
  name: "SQLite",
  config: { "connection.url": `jdbc:sqlite:${file}` },
  quote: (name) => `"${name.replaceAll('"', '""')}"`,
  symbol: "😀",
  timestampType: "TIMESTAMP",
  now: "strftime('%Y-%m-%d %H:%M:%f', 'now')",
  async execute(sql) {
    // A connection to SQLite does not notice that another connection has altered a table until it reads something. ALTER TABLE alone is not enough, so this
    // query reads something first.
    database.texts("SELECT count(*) FROM sqlite_master");
    return database.texts(sql);
  },
});
