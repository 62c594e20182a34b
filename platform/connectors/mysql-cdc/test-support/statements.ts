// Applies statements in the database `shop`, for tests without a server.
import { applyStatement, type StatementEffect } from "../ddl/statements.ts";
import { dialectOf, type ServerFacts } from "../reader/server-facts.ts";
import type { Catalog } from "../tables/catalog.ts";

export const mariadbFacts: ServerFacts = {
  isMariadb: true,
  version: 101_100,
  variables: new Map([["server_id", "1"]]),
  charsets: new Map(),
};

export function effectsIn(catalog: Catalog, sql: string): StatementEffect[] {
  const dialect = dialectOf(mariadbFacts, 0n);
  return applyStatement(sql, catalog, {
    database: "shop",
    dialect,
    serverCharset: "utf8mb4",
    hasExplicitTimestamps: true,
  });
}
