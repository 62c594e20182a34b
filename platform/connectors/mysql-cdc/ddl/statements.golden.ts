// Applies the statements of a recorded schema history of Debezium, and compares the resulting tables with those that Debezium has stored for each statement.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { historyText, parseHistory } from "../history/history-record.ts";
import { Catalog } from "../tables/catalog.ts";
import { applyStatement } from "./statements.ts";

const file = "connect/cdc-mariadb.records.jsonl";

interface GoldenRecord {
  readonly topic: string;
  readonly value: { readonly ddl: string; readonly databaseName: string; readonly tableChanges: readonly object[] };
}

describe.skipIf(missingGolden(file))("the statements of Debezium's schema history", () => {
  const entries = goldenObjects<GoldenRecord>(file)
    .filter(({ topic }) => topic === "my-history")
    .map(({ value }) => value);

  test("give the same tables", () => {
    const catalog = new Catalog();
    const dialect = { isMariadb: true, version: 101_106, hasAnsiQuotes: false, hasPlainBackslashes: false };
    const context = { database: "shop", dialect, serverCharset: "utf8mb4", hasExplicitTimestamps: true };
    // The schema history of a snapshot begins with DROP TABLE for each table, before the table is known. These statements are left out.
    for (const { databaseName, ddl, tableChanges } of entries.filter(
      (entry) => !entry.ddl.startsWith("DROP TABLE IF"),
    )) {
      const effects = applyStatement(ddl, catalog, context);
      const changes = effects.flatMap((effect) => (effect.kind === "schema" ? effect.changes : []));
      const text = historyText({ source: {}, position: {}, timeMs: 0, database: databaseName, ddl, changes });
      // Only this connector writes the attribute `has.primary.key`, so it is not compared. It is `false` if a table has no primary key and a unique index
      // serves as its key. Debezium ignores attributes that it does not know.
      const own = JSON.parse(text, (key, value: unknown) =>
        key === "attributes" ? (value as { name: string }[]).filter(({ name }) => name !== "has.primary.key") : value,
      ) as GoldenRecord["value"];
      expect(own.tableChanges, ddl).toEqual(tableChanges);
    }
  });

  test("are read and written again without a difference", () => {
    for (const entry of entries) expect(JSON.parse(historyText(parseHistory(JSON.stringify(entry))!))).toEqual(entry);
  });
});
