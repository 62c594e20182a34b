// `blum verify` on a table of PostgreSQL and its copy in the lake, beside the time in which psql gets the same table.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { startCatalog } from "@blumfeld/catalog";
import { RestCatalog } from "@blumfeld/catalog/client";
import { plainFetch } from "@blumfeld/host/http";
import { totalsOf } from "@blumfeld/iceberg";
import { startBroker } from "blumfeld";
import { databasePassword, postgresqlProgram, startPostgresql } from "../../compat/connect/databases.ts";
import { startWorker } from "../../compat/connect/workers.ts";
import { projectDir } from "../../compat/runner/cache.ts";
import { mustRun } from "../../compat/runner/process.ts";
import type { Figure } from "../measure.ts";
import { peakResidentMegabytes } from "../process-figures.ts";

export const verifyFigures: Figure[] = [
  { name: "time, by that of psql's COPY of the table", unit: "times", better: "lower", bound: 3 },
  { name: "peak memory of a worker that only compares", unit: "MB", better: "lower", bound: 200 },
  { name: "compared rows", unit: "/s", better: "higher" },
];

const fillMsMax = 3_600_000;

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

export async function measureVerify(rowCount: number): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-verify-"));
  try {
    return await measureIn(folder, rowCount);
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

async function measureIn(folder: string, rowCount: number): Promise<number[]> {
  await using database = await startPostgresql(["wal_level=logical", "fsync=off"]);
  await using broker = await startBroker({ port: 0, dataDirectory: join(folder, "data") });
  const { bootstrap } = broker;
  const properties = { warehouse: join(folder, "lake") };
  await using catalog = await startCatalog({ bootstrapServers: bootstrap, port: 0, properties });
  const url = `postgresql://postgres:${encodeURIComponent(databasePassword)}@127.0.0.1:${database.port}/postgres`;
  const psql = (sql: string) => mustRun(postgresqlProgram("psql"), ["-X", "-o", "/dev/null", "-c", sql, url]);
  await psql(`CREATE TABLE orders (id int8 PRIMARY KEY, customer text, price numeric(10, 2),
      created timestamptz, note text);
    INSERT INTO orders SELECT n, 'customer ' || n % 100000, n % 10000 / 4.0,
      timestamptz '2026-01-01Z' + n * interval '7 ms', md5(n::text) FROM generate_series(1, ${rowCount}) n`);
  await psql("VACUUM ANALYZE orders");
  const ofWorker = { "blumfeld.catalog.url": catalog.url };
  const start = () => startWorker({ kind: "blumfeld", folder, group: "verify", bootstrap, properties: ofWorker });
  const blum = (...args: string[]) => mustRun(join(projectDir, "bin", "blum"), args);
  {
    await using worker = await start();
    const places = ["--worker", `http://${worker.id}`, "--catalog", catalog.url, "--bootstrap", bootstrap];
    await blum("lake", "add", "--database", url, "--name", "shop", "--interval", "5", ...places);
    const tables = new RestCatalog({ uri: catalog.url }, plainFetch);
    for (const deadlineMs = performance.now() + fillMsMax; ; await delay(500)) {
      const table = await tables.load("shop.orders");
      if (table !== null && totalsOf(table.metadata).rows === rowCount) break;
      if (performance.now() > deadlineMs) throw new Error("the table does not fill");
    }
    for (const name of ["source", "tables"]) await worker.ask("PUT", `/connectors/lake-shop-${name}/stop`);
    await worker.stop();
  }
  await using worker = await start();
  // This waits until the worker leads, and loads the code.
  await worker.ask("GET", "/connectors/lake-shop-tables/copies");
  const readMs = await msOf(() => psql("COPY orders TO STDOUT"));
  // Its exit code is 0 only if the copy is equal.
  const verifyMs = await msOf(() => blum("verify", "shop.orders", "--worker", `http://${worker.id}`));
  return [verifyMs / readMs, peakResidentMegabytes(worker.pid), (1000 * rowCount) / verifyMs];
}
