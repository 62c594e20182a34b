// Real databases that vanish without a reset, or make a statement wait for longer than that takes to notice.
import { drizzleDatabase, kyselyDatabase, pgDatabase } from "@blumfeld/client";
import { expect, test } from "vitest";
import {
  type DatabaseOf,
  sinkAfterFailover,
  sinkBehindLock,
  withPeerNames,
  workerAfterFailover,
  workerBehindLock,
} from "../../commands/distance/database/silences.ts";
import { installDatabaseLibraries } from "../../support/database-libraries.ts";

const lockMs = 40_000;
const engines = ["postgresql", "mariadb"] as const;

async function installedLibraries(): Promise<DatabaseOf[]> {
  const load = await installDatabaseLibraries();
  const { Kysely, PostgresDialect, sql } = load("kysely");
  return [
    pgDatabase,
    (pool) => drizzleDatabase(load("drizzle-orm/node-postgres").drizzle(pool), load("drizzle-orm").sql),
    (pool) => kyselyDatabase(new Kysely({ dialect: new PostgresDialect({ pool }) }), sql),
  ];
}

// The cases mostly wait, so they run side by side. Each one checks its rows.
test("work continues after a failover, and a wait for a lock is not broken off", { timeout: 300_000 }, async () => {
  const libraries = await installedLibraries();
  const [repeats] = await withPeerNames(() =>
    Promise.all([
      Promise.all([...engines.map((engine) => sinkBehindLock(engine, lockMs)), workerBehindLock(lockMs)]),
      ...engines.map(sinkAfterFailover),
      ...libraries.map((databaseOf) => workerAfterFailover(databaseOf)),
    ]),
  );
  expect(repeats).toEqual([0, 0, 0]);
});
