// Tests the way from one PostgreSQL transaction to another: the outbox, its relay on a worker with default settings, and
// `run` with the option `database`.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Consumer, type Database, json, Outbox, pgDatabase, topic } from "@blumfeld/client";
import { outboxRelayConfig } from "@blumfeld/operations/outbox-relay";
import { startCluster } from "@blumfeld/testkit";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { PostgresRuns } from "../../commands/compat/cdc/postgres-runs.ts";
import { databasePassword } from "../../commands/compat/connect/databases.ts";
import { startWorker } from "../../commands/compat/connect/workers.ts";
import { testDatabaseRuns } from "../client/database-runs.ts";

let runs: PostgresRuns;
let url: string;
let pool: pg.Pool;
let database: Database<pg.PoolClient>;
beforeAll(async () => {
  runs = await PostgresRuns.start();
  url = `postgresql://postgres:${encodeURIComponent(databasePassword)}@127.0.0.1:${runs.server.port}/postgres`;
  pool = new pg.Pool({ connectionString: url });
  // The tests end connections on purpose.
  pool.on("error", () => {});
  database = pgDatabase(pool);
});
afterAll(async () => {
  await pool?.end();
  await runs?.close();
});

const patiently = { timeout: 60_000 };
const member = { isolationLevel: "read_committed", autoOffsetReset: "earliest" } as const;
const column = async (text: string) => (await runs.client.query({ text, rowMode: "array" })).rows.flat();

describe("run", () => testDatabaseRuns(() => database));

test("a stalled member commits nothing, and does not hold up its successor", async () => {
  await using cluster = await startCluster();
  const payments = await cluster.createTopic();
  await payments.send(["1", "2", "3", "4"].map((value) => ({ value })));
  await pool.query("CREATE TABLE amounts (amount int)");
  const total = () => column("SELECT sum(amount)::int FROM amounts");
  const start = (stall: () => unknown) => {
    const consumer = cluster.consumer({ ...member, groupId: "ledger" });
    // With manual assignments, only the database can tell the first member that it was replaced.
    consumer.assign([{ topic: payments.name, partition: 0 }]);
    const done = consumer.run({
      database,
      async eachMessage(message, { transaction }) {
        await transaction.query("INSERT INTO amounts VALUES ($1)", [message.valueText()]);
        if (message.offset === 1) await stall();
      },
    });
    return () => Promise.all([consumer.close(), done]);
  };
  const stalled: (() => void)[] = [];
  const stopFirst = start(() => new Promise<void>((resume) => stalled.push(resume)));
  await expect.poll(() => stalled.length, patiently).toBe(1);
  const stopSecond = start(() => {});
  await expect.poll(total, patiently).toEqual([10]);
  await stopSecond();
  stalled[0]!();
  await payments.send({ value: "100" });
  await expect.poll(total, patiently).toEqual([110]);
  await stopFirst();
});

test("each committed order is charged once and in order, although the relay is killed", async () => {
  await using cluster = await startCluster();
  const { bootstrapServers } = cluster;
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-outbox-"));
  // These only make the killed worker leave its group sooner.
  const properties = { "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000 };
  const newWorker = () =>
    startWorker({ kind: "blumfeld", folder, bootstrap: bootstrapServers, group: "relay", properties });
  let worker = await newWorker();
  onTestFinished(async () => {
    await worker[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  }, 60_000);
  const stored = await cluster.createTopic("orders");
  const orders = topic(stored.name, json<{ id: number; note?: string }>());
  const outbox = new Outbox(database, { recordBytesMax: 3_000_000 });
  const timestamp = Date.now();
  const place = (id: number, note?: string) =>
    database.transaction((transaction) =>
      outbox.send(transaction, {
        topic: orders,
        key: "c",
        value: { id, note },
        timestamp,
        headers: { a: "é", b: null },
      }),
    );
  await expect(place(0)).rejects.toThrow("relay has never run");
  await worker.ask("PUT", "/connectors/shop/config", outboxRelayConfig("shop", url));
  await outbox.ready();

  await pool.query("CREATE TABLE charges (turn serial, id int)");
  const charged = () => column("SELECT id FROM charges ORDER BY turn");
  const cuts = new Set([10, 50]);
  await using consumer = new Consumer({ ...member, bootstrapServers, groupId: "billing" });
  consumer.subscribe([orders]);
  const running = consumer.run({
    database,
    eachMessage: orders.handler(async ({ value }, { transaction }) => {
      await transaction.query("INSERT INTO charges (id) VALUES ($1)", [value.id]);
      if (cuts.delete(value.id)) await transaction.query("SELECT pg_terminate_backend(pg_backend_pid())");
    }),
  });
  const ids = Array.from({ length: 120 }, (_, index) => index + 1);
  for (const id of ids) {
    await place(id);
    if (id === 40) await expect.poll(charged, patiently).toHaveLength(40);
    if (id === 80) process.kill(worker.pid, "SIGKILL");
  }
  const rolledBack = database.transaction(async (transaction) => {
    await outbox.send(transaction, { topic: orders, value: { id: -1 } });
    throw new Error("out of stock");
  });
  await expect(rolledBack).rejects.toThrow("out of stock");
  const client = await pool.connect();
  await client.query("BEGIN");
  const overtaken = outbox.send(client, { topic: orders, value: { id: -2 } });
  await client.query("ROLLBACK");
  await expect(overtaken.finally(() => client.release())).rejects.toThrow("its transaction is not open");
  worker = await newWorker();
  await expect.poll(charged, patiently).toEqual(ids);

  await place(0, "x".repeat(2_000_000));
  await place(121);
  const status = async (name = "shop") => JSON.stringify(await worker.ask("GET", `/connectors/${name}/status`));
  await expect.poll(() => status(), patiently).toContain("add 122 to blumfeld.outbox.skip.ids");
  await worker.ask("PUT", "/connectors/shop/config", outboxRelayConfig("shop", `${url}?skip=122`));
  await expect.poll(charged, patiently).toEqual([...ids, 121]);
  await expect.poll(() => column("SELECT id::int FROM blumfeld_outbox"), patiently).toEqual([122]);
  const first = (await stored.records())[0]!;
  expect([first.keyText(), first.valueText(), first.timestamp]).toEqual(["c", '{"id":1}', timestamp]);
  expect(first.headers.map(({ key, value }) => `${key}=${value}`)).toEqual(["a=é", "b=null"]);

  const plan = async (name: string, to = url) => {
    const path = "/connector-plugins/PostgresCdc/config/validate?plannedTasks=0";
    return worker.ask("PUT", path, { ...outboxRelayConfig(name, to), name }).then(JSON.stringify, String);
  };
  expect(await plan("shop")).toContain('"error_count":0');
  expect(await plan("other", `${url}_missing`)).toContain("does not exist");
  expect(await plan("renamed", `${url}?resume=slot`)).toContain("belongs to the relay shop");
  await worker.ask("DELETE", "/connectors/shop");
  await expect.poll(() => plan("renamed", `${url}?resume=slot`), patiently).toContain('"error_count":0');
  expect(await plan("renamed")).toContain("belongs to the relay shop");
  await place(122);
  await worker.ask("PUT", "/connectors/renamed/config", outboxRelayConfig("renamed", url));
  await expect.poll(() => status("renamed"), patiently).toMatch(/FAILED.*Keep the name shop/);
  await worker.ask("PUT", "/connectors/renamed/config", outboxRelayConfig("renamed", `${url}?resume=slot`));
  await expect.poll(charged, patiently).toEqual([...ids, 121, 122]);
  await expect.poll(() => plan("shop"), patiently).toContain("belongs to the relay renamed");

  // The log has no row of a table that its publication lacks, so the relay must not delete such a row.
  const [publication] = await column("SELECT pubname FROM pg_publication_tables WHERE tablename = 'blumfeld_outbox'");
  await pool.query(`ALTER PUBLICATION "${publication}" DROP TABLE blumfeld_outbox`);
  await pool.query(`INSERT INTO blumfeld_outbox (id, topic, headers, timestamp_ms)
    OVERRIDING SYSTEM VALUE VALUES (9000, 'a', '[]', 0)`);
  await pool.query(`ALTER PUBLICATION "${publication}" ADD TABLE blumfeld_outbox`);
  await place(123);
  await expect.poll(charged, patiently).toContain(123);
  await expect.poll(() => status("renamed"), patiently).toMatch(/publication lacked the table[^"]*9000/);
  expect(await column("SELECT id::int FROM blumfeld_outbox")).toContain(9000);
  await Promise.all([consumer.close(), running, worker.stop()]);
});
