// Debezium's JDBC sink on Java's worker and this project's write the same change events with the same configurations,
// each to a database of its own. The tables must then be equal. `npm run check -- compat connect-debezium-sink` runs this.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Config } from "@blumfeld/connect";
import mysql from "mysql2/promise";
import pg from "pg";
import { expect, onTestFinished, test, vi } from "vitest";
import { fetchDebezium } from "../cdc/debezium.ts";
import { readTopics } from "../cdc/workload.ts";
import { databasePassword, startMariadb, startPostgresql } from "./databases.ts";
import { startKilledBroker } from "./killed-servers.ts";
import { startWorker, type WorkerKind } from "./workers.ts";

const patience = { timeout: 300_000, interval: 1000 };
const topic = "shop.public.orderLines2";
const columns = `id int PRIMARY KEY, "unitPrice2" numeric(10,2), note varchar(20), day date, at timestamp, zoned timestamptz,
  clock time, amount numeric, is_paid boolean, content bytea, token uuid`;
const changes = [
  `INSERT INTO "orderLines2" (id) VALUES (9)`,
  `TRUNCATE "orderLines2"`,
  `INSERT INTO "orderLines2" SELECT n, n * 1.25, 'ü' || n, '2025-01-13', '2025-01-13 10:00:00.123456', '2025-07-13 10:00:00.5+02',
    '00:00:00.001', 1.5, n > 2, '\\x41', '00000000-0000-0000-0000-000000000001' FROM generate_series(1, 4) n`,
  `UPDATE "orderLines2" SET note = NULL, day = '1969-12-31' WHERE id = 2`,
  `DELETE FROM "orderLines2" WHERE id = 3`,
  `ALTER TABLE "orderLines2" ADD added int NOT NULL DEFAULT 7`,
  `UPDATE "orderLines2" SET id = 5, added = 8 WHERE id = 4`,
];
/** One record for each row that is changed or truncated, a tombstone for each delete, and three for the new key. */
const recordCount = 12;

const byKey = { "insert.mode": "upsert", "primary.key.mode": "record_key" };
const mirror = { ...byKey, "delete.enabled": "true", "truncate.enabled": "true" };
const transforms = "io.debezium.connector.jdbc.transforms";
const styled = (style: string): Config => ({
  ...byKey,
  "quote.identifiers": "true",
  transforms: "fields,tables",
  "transforms.fields.type": `${transforms}.FieldNameTransformation`,
  "transforms.fields.column.naming.style": style,
  "transforms.fields.column.naming.prefix": "c_",
  "transforms.tables.type": `${transforms}.CollectionNameTransformation`,
  "transforms.tables.collection.naming.style": style,
  "transforms.tables.collection.naming.suffix": "_styled",
});
const cases: readonly Config[] = [
  mirror,
  { ...mirror, "quote.identifiers": "true", "table.name.format": "Quoted", "use.reduction.buffer": "true" },
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholders are part of the setting.
  { ...mirror, "collection.name.format": "${source.schema}_${source.table}" },
  { ...byKey, "collection.name.format": "kept", "field.exclude.list": `note,${topic}:day,other:at` },
  { "collection.name.format": "history", "field.include.list": "id,note" },
  // With this key, Debezium's sink fails at a new field among records that it gets together.
  { "collection.name.format": "offsets", "primary.key.mode": "kafka", "field.exclude.list": "added" },
  { ...byKey, "collection.name.format": "by_value", "primary.key.mode": "record_value", "primary.key.fields": "id" },
  styled("snake_case"),
  styled("camel_case"),
];

test("both sinks make the same tables of the same change events", { timeout: 1_500_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-debezium-sink-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  await using broker = await startKilledBroker(folder);
  await using postgres = await startPostgresql(["wal_level=logical", "max_connections=200"]);
  await using mariadb = await startMariadb(["--character-set-server=utf8mb4"]);
  const login = { host: "127.0.0.1", password: databasePassword };
  const inPostgres = async (database: string, text: string): Promise<Record<string, unknown>[]> => {
    const types = { getTypeParser: () => (value: string) => value } as unknown as pg.CustomTypesConfig;
    const client = new pg.Client({ ...login, port: postgres.port, user: "postgres", database, types });
    await client.connect();
    return (await client.query(text).finally(() => client.end())).rows;
  };
  const inMariadb = async (database: string, sql: string): Promise<Record<string, unknown>[]> => {
    const connection = await mysql.createConnection({
      ...login,
      port: mariadb.port,
      user: "blumfeld",
      database,
      dateStrings: true,
    });
    const [rows] = await connection
      .query({ sql, decimalNumbers: true } as mysql.QueryOptions)
      .finally(() => connection.end());
    return rows as Record<string, unknown>[];
  };
  const targets = [
    {
      url: `postgresql://127.0.0.1:${postgres.port}`,
      user: "postgres",
      ask: inPostgres,
      first: "postgres",
      quote: '"',
    },
    { url: `mariadb://127.0.0.1:${mariadb.port}`, user: "blumfeld", ask: inMariadb, first: "test", quote: "`" },
  ];
  const json = "org.apache.kafka.connect.json.JsonConverter";
  const start = (kind: WorkerKind, more: Config) => {
    const properties = { "key.converter": json, "value.converter": json, "offset.flush.interval.ms": 500, ...more };
    return startWorker({ kind, folder: join(folder, kind), bootstrap: broker.bootstrap, group: kind, properties });
  };
  await using ours = await start("blumfeld", {});
  await using java = await start("java", { "plugin.path": await fetchDebezium("jdbc") });

  await inPostgres("postgres", `CREATE TABLE "orderLines2" (${columns})`);
  await inPostgres("postgres", changes[0]!);
  await ours.ask("PUT", "/connectors/changes/config", {
    "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
    "topic.prefix": "shop",
    "database.hostname": "127.0.0.1",
    "database.port": String(postgres.port),
    "database.user": "postgres",
    "database.password": databasePassword,
    "database.dbname": "postgres",
    "skipped.operations": "none",
    // Without the markers of transactions, the sinks' last offset is the number of records.
    "blumfeld.exactly.once": "false",
  });
  const hasRecords = (count: number) =>
    vi.waitFor(async () => expect(await readTopics(broker.bootstrap, [topic])).toHaveLength(count), patience);
  await hasRecords(1);
  for (const change of changes.slice(1)) await inPostgres("postgres", change);
  await hasRecords(recordCount);

  for (const [index, { ask, first, quote, url, user }] of targets.entries()) {
    const tablesOf = async (worker: typeof ours): Promise<Record<string, unknown[]>> => {
      const database = worker.kind;
      await ask(first, `CREATE DATABASE ${database}`);
      const names = cases.map((_, at) => `${database}-${index}-${at}`);
      for (const [at, name] of names.entries()) {
        const config = {
          "connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector",
          topics: topic,
          "connection.url": `jdbc:${url}/${database}`,
          "connection.username": user,
          "connection.password": databasePassword,
          "connection.pool.min_size": "1",
          "connection.pool.acquire_increment": "1",
          "schema.evolution": "basic",
          ...cases[at],
        };
        await vi.waitFor(() => worker.ask("PUT", `/connectors/${name}/config`, config), patience);
      }
      for (const name of names) {
        const trace = await vi.waitFor(async () => {
          const { tasks } = (await worker.ask("GET", `/connectors/${name}/status`)) as { tasks: { trace?: string }[] };
          if (tasks[0]?.trace !== undefined) return tasks[0].trace;
          const done = { offsets: [{ offset: { kafka_offset: recordCount } }] };
          expect(await worker.ask("GET", `/connectors/${name}/offsets`)).toMatchObject(done);
          return "";
        }, patience);
        expect.soft(trace.replace(/\n\t.*/g, ""), name).toBe("");
      }
      const listed = `SELECT table_name AS name FROM information_schema.tables WHERE table_schema IN ('public', '${database}')`;
      const tables: Record<string, unknown[]> = {};
      for (const { name } of await ask(database, listed))
        tables[String(name)] = (await ask(database, `SELECT * FROM ${quote}${name}${quote}`)).sort((one, other) =>
          JSON.stringify(one) < JSON.stringify(other) ? -1 : 1,
        );
      return tables;
    };
    const expected = await tablesOf(java);
    expect.soft(Object.keys(expected)).toHaveLength(cases.length);
    expect.soft(await tablesOf(ours)).toEqual(expected);
  }
});
