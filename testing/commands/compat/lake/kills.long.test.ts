// PostgreSQL under pgbench → change data capture → tables, while worker, broker and catalog are killed and Spark maintains them.
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ConnectClient } from "@blumfeld/connect/client";
import { seededRandom } from "@blumfeld/core/base";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { databasePassword, postgresqlProgram, startPostgresql } from "../connect/databases.ts";
import { mustRun, startService } from "../runner/process.ts";
import { startReaders } from "./readers.ts";
import { startStage } from "./stage.ts";

const killCount = Number(process.env.COMPAT_FAULTS ?? 50);
const tables = ["accounts", "tellers", "history"];
const patiently = { timeout: 300_000, interval: 500 };
const tableOf = (name: string): string => `lake.shop_public_pgbench_${name}`;

/** Tellers get a value that PostgreSQL stores apart, and does not send again with an update. */
const preparation = `
  ALTER TABLE pgbench_history ADD id bigserial PRIMARY KEY;
  ALTER TABLE pgbench_tellers ADD large text;
  UPDATE pgbench_tellers SET large = (SELECT string_agg(md5(tid || '-' || n), '') FROM generate_series(1, 300) n)`;

test(`the tables equal the database after ${killCount} kills`, { timeout: 1_700_000 }, async () => {
  await using database = await startPostgresql(["wal_level=logical", "fsync=off"]);
  await using stage = await startStage("registry,connect,catalog");
  await using readers = await startReaders(stage.url, stage.store, true);
  onTestFailed(() => void process.stdout.write(stage.command.output().slice(-8000)));
  const env = { PGHOST: "127.0.0.1", PGPORT: `${database.port}`, PGUSER: "postgres", PGPASSWORD: databasePassword };
  const psql = (text: string) => mustRun(postgresqlProgram("psql"), ["-c", text], { env });
  await mustRun(postgresqlProgram("pgbench"), ["-iq"], { env });
  await psql(preparation);
  const load = startService(postgresqlProgram("pgbench"), ["-n", "-R", "50", "-T", "1700"], {
    env,
    logFile: join(stage.folder, "pgbench.log"),
  });
  onTestFinished(() => void load.kill());
  await new ConnectClient({ url: stage.command.urls.connect }).call("PUT", "/connectors/shop/config", {
    "connector.class": "io.debezium.connector.postgresql.PostgresConnector",

    "database.hostname": env.PGHOST,
    "database.port": env.PGPORT,
    "database.user": "postgres",
    "database.password": databasePassword,
    "database.dbname": "postgres",
    "topic.prefix": "shop",
    "key.converter": "AvroConverter",
    "value.converter": "AvroConverter",
  });
  const sequenceOf = async (name: string) =>
    (await stage.catalog.load(tableOf(name)))!.metadata["last-sequence-number"];
  for (const name of tables) {
    await expect
      .poll(() => stage.command.blum("lake", "add", `shop.public.pgbench_${name}`, "--interval", "1"), patiently)
      .toContain("newest row of each key");
    await expect.poll(() => sequenceOf(name), patiently).toBeGreaterThan(0);
  }

  const { below } = seededRandom(1);
  const spark = { isWanted: true, rewritten: 0, expired: 0, failures: [] as string[] };
  const maintaining = (async () => {
    while (spark.isWanted)
      for (const table of tables.map(tableOf))
        try {
          spark.rewritten += Number(
            (
              await readers.sparkSql(
                `CALL blum.system.rewrite_data_files('${table}', options => map('min-input-files', '2'))`,
              )
            )[0]![0],
          );
          spark.expired += Number(
            (await readers.sparkSql(`CALL blum.system.expire_snapshots('${table}', TIMESTAMP '2999-01-01', 1)`))[0]![4],
          );
        } catch (error) {
          // Spark gives up if the catalog is away, or if rows of its files were deleted meanwhile.
          spark.failures.push(String(error).slice(0, 400));
          await delay(1000);
        }
  })();
  for (let kill = 0; kill < killCount; kill++) {
    const before = await sequenceOf("tellers");
    await psql(`DELETE FROM pgbench_accounts WHERE aid % 1000 = ${kill}`);
    await delay(below(1500));
    const victim = ["connect.lock", "catalog.lock", null][kill % 3]!;
    if (victim !== null)
      process.kill([...stage.command.processes()].find(([lock]) => lock.endsWith(victim))![1], "SIGKILL");
    else stage.command = await stage.command.end("SIGKILL").then(stage.start);
    await delay(1000);
    await expect.poll(() => sequenceOf("tellers"), patiently).toBeGreaterThan(before + 2);
    await expect.poll(() => [...stage.command.processes().keys()].join(), patiently).toContain("connect.lock");
  }
  await expect.poll(() => (spark.rewritten > 0 && spark.expired > 0) || spark.failures.at(-1), patiently).toBe(true);
  spark.isWanted = false;
  await Promise.all([maintaining, load.stop()]);
  await psql("UPDATE pgbench_tellers SET tid = 11 WHERE tid = 1");

  for (const name of tables) {
    const file = join(stage.folder, `${name}.csv`);
    await psql(`\\copy pgbench_${name} TO '${file}' CSV`);
    await readers.sql(
      `CREATE OR REPLACE TABLE expected AS FROM blum.${tableOf(name)} LIMIT 0; COPY expected FROM '${file}' (HEADER false)`,
    );
    await expect.poll(() => readers.differences("duckdb", tableOf(name)), patiently).toEqual([]);
    for (const reader of ["pyiceberg", "spark"] as const)
      expect(await readers.differences(reader, tableOf(name)), reader).toEqual([]);
  }
  process.stdout.write(
    `${await stage.command.blum("lake", "status")}Spark rewrote ${spark.rewritten} files and expired ${spark.expired} snapshots\n`,
  );
});
