// The client knows Drizzle, Kysely and Zod only by their shapes. This installs the real ones, and uses them on PostgreSQL.
import { type Database, drizzleDatabase, kyselyDatabase, Outbox, topic } from "@blumfeld/client";
import { outboxRelayConfig } from "@blumfeld/operations/outbox-relay";
import { startCluster } from "@blumfeld/testkit";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PostgresRuns } from "../../commands/compat/cdc/postgres-runs.ts";
import { databasePassword } from "../../commands/compat/connect/databases.ts";
import { startWorker } from "../../commands/compat/connect/workers.ts";
import { newFolder, patiently } from "../../commands/compat/standby/processes.ts";
import { installDatabaseLibraries } from "../../support/database-libraries.ts";
import { installMsMax } from "../../support/installed-packages.ts";
import { testDatabaseRuns } from "../client/database-runs.ts";

let load: NodeJS.Require;
let postgres: PostgresRuns;
beforeAll(async () => {
  load = await installDatabaseLibraries();
  postgres = await PostgresRuns.start();
}, installMsMax);
afterAll(() => postgres?.close());

interface Library {
  readonly database: Database<unknown>;
  /** Inserts a row with the library's own query builder. */
  insert(transaction: unknown, table: string, row: unknown): Promise<unknown>;
}

const libraries: Readonly<Record<string, (pool: pg.Pool) => Library>> = {
  drizzle(pool) {
    const db = load("drizzle-orm/node-postgres").drizzle(pool);
    const { integer, pgTable } = load("drizzle-orm/pg-core");
    return {
      database: drizzleDatabase(db, load("drizzle-orm").sql),
      insert: (transaction: typeof db, table, row) =>
        transaction.insert(pgTable(table, { orderId: integer("order_id") })).values(row),
    };
  },
  kysely(pool) {
    const { CamelCasePlugin, Kysely, PostgresDialect, sql } = load("kysely");
    // The plug-in also renames the columns in the results of the client's own statements.
    const db = new Kysely({ dialect: new PostgresDialect({ pool }), plugins: [new CamelCasePlugin()] });
    return {
      database: kyselyDatabase(db, sql),
      insert: (transaction: typeof db, table, row) => transaction.insertInto(table).values(row).execute(),
    };
  },
};

describe.each(Object.keys(libraries))("%s", (name) => {
  let url: string;
  let pool: pg.Pool;
  let library: Library;
  beforeAll(async () => {
    await postgres.client.query(`CREATE DATABASE ${name}`);
    url = `postgresql://postgres:${encodeURIComponent(databasePassword)}@127.0.0.1:${postgres.server.port}/${name}`;
    pool = new pg.Pool({ connectionString: url });
    library = libraries[name]!(pool);
  });
  afterAll(() => pool.end());

  describe("run", () => testDatabaseRuns(() => library.database));

  test("an order that Zod accepts is charged once, and one that it refuses is rolled back", async () => {
    const { database, insert } = library;
    const { z } = load("zod");
    await using cluster = await startCluster();
    const orders = topic((await cluster.createTopic()).name, z.object({ orderId: z.number().positive() }));
    await pool.query("CREATE TABLE orders (order_id int); CREATE TABLE charges (order_id int)");
    const idsIn = async (table: string) =>
      (await pool.query(`SELECT * FROM ${table} ORDER BY 1`)).rows.map((row) => row.order_id);
    const outbox = new Outbox(database);
    const place = (orderId: number) =>
      database.transaction(async (transaction) => {
        await insert(transaction, "orders", { orderId });
        await outbox.send(transaction, { topic: orders, key: "c", value: { orderId } });
      });
    await expect(place(9)).rejects.toThrow("relay has never run");

    await using worker = await startWorker({
      kind: "blumfeld",
      folder: newFolder(),
      bootstrap: cluster.bootstrapServers,
      group: "relay",
    });
    await worker.ask("PUT", "/connectors/shop/config", outboxRelayConfig("shop", url));
    await outbox.ready();
    await expect(place(-1)).rejects.toThrow(/orderId.*Too small/);
    for (const orderId of [1, 2, 3]) await place(orderId);
    expect(await idsIn("orders")).toEqual([1, 2, 3]);

    await using consumer = cluster.consumer({
      groupId: "billing",
      isolationLevel: "read_committed",
      autoOffsetReset: "earliest",
    });
    consumer.subscribe([orders]);
    let callCount = 0;
    const running = consumer.run({
      database,
      retry: { delays: [1], deadLetter: "billing-dead" },
      eachMessage: orders.handler(async ({ value }, { transaction }) => {
        await insert(transaction, "charges", value);
        if (++callCount === 2) throw new Error("the bank is busy");
      }),
    });
    await expect.poll(() => idsIn("charges"), patiently).toEqual([1, 2, 3]);
    await Promise.all([consumer.close(), running]);
    expect(callCount).toBe(4);
  });
});
