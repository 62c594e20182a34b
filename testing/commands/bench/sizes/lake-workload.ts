// A table of PostgreSQL goes through capture into the lake. Only one of the two connectors runs in each stage.
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { RestCatalog } from "@blumfeld/catalog/client";
import { Consumer } from "@blumfeld/client";
import { plainFetch } from "@blumfeld/host/http";
import { totalsOf } from "@blumfeld/iceberg";
import { startBroker } from "blumfeld";
import { databasePassword, postgresqlProgram, startPostgresql } from "../../compat/connect/databases.ts";
import { type ConnectWorker, startWorker } from "../../compat/connect/workers.ts";
import { mustRun } from "../../compat/runner/process.ts";
import { blum } from "../service-process.ts";
import { type Cost, type SmallHeaps, until } from "./cost.ts";

export const lakeStages = [
  "capture of one transaction from PostgreSQL",
  "a lake table with a key for each row",
  "– after `kill -9`, a third of its rows change, and files are merged",
  "– `blum verify`",
];

/** The table is filled by this many transactions. */
const transactionCount = 5;
const deadlineMs = 900_000;

export async function measureLake(keyCount: number, heaps: SmallHeaps): Promise<Cost[]> {
  const { folder } = heaps;
  await using database = await startPostgresql(["wal_level=logical", "fsync=off"]);
  await using broker = await startBroker({ port: 0, dataDirectory: join(folder, "data") });
  const { bootstrap } = broker;
  const ofCatalog = { warehouse: join(folder, "lake") };
  await using catalog = await startCatalog({ bootstrapServers: bootstrap, port: 0, properties: ofCatalog });
  const url = `postgresql://postgres:${encodeURIComponent(databasePassword)}@127.0.0.1:${database.port}/postgres`;
  const psql = (sql: string) => mustRun(postgresqlProgram("psql"), ["-X", "-c", sql, url], { deadlineMs });
  const insert = (first: number, last: number) =>
    psql(`INSERT INTO orders SELECT n, 'customer ' || n % 100000, n % 997 FROM generate_series(${first}, ${last}) n`);
  const properties = { "blumfeld.catalog.url": catalog.url };
  const start = () => startWorker({ kind: "blumfeld", folder, group: "sizes", bootstrap, properties });
  const metadata = async () => (await new RestCatalog({ uri: catalog.url }, plainFetch).load("shop.orders"))?.metadata;
  const untilRows = (count: number) =>
    until(`the lake has ${count} rows`, async () => {
      const found = await metadata();
      return found !== undefined && totalsOf(found).rows === count;
    });

  await psql("CREATE TABLE orders (id int8 PRIMARY KEY, customer text, amount int)");
  await insert(0, 0);
  await using first = await start();
  const places = ["--worker", `http://${first.id}`, "--catalog", catalog.url, "--bootstrap", bootstrap];
  await mustRun(blum, ["lake", "add", "--database", url, "--name", "shop", "--interval", "5", ...places]);
  await untilRows(1);
  await runOnly(first, "source");
  const perTransaction = keyCount / transactionCount;
  const captured = await heaps.costOf(first.pid, perTransaction, async () => {
    await insert(1, perTransaction);
    await untilCaptured(bootstrap, perTransaction);
  });
  for (let last = 2 * perTransaction; last <= keyCount; last += perTransaction)
    await insert(last - perTransaction + 1, last);
  await untilCaptured(bootstrap, keyCount);
  const written = await heaps.costOf(first.pid, keyCount, async () => {
    await runOnly(first, "tables");
    await untilRows(keyCount + 1);
  });

  await runOnly(first, "source");
  await psql("UPDATE orders SET amount = amount + 1 WHERE id % 3 = 0");
  await insert(keyCount + 1, keyCount + 1);
  await untilCaptured(bootstrap, keyCount + 1);
  const snapshotCount = (await metadata())!.snapshots?.length ?? 0;
  await first[Symbol.asyncDispose]();
  await using second = await start();
  await until("the new worker leads", () => runOnly(second, "tables").then(Boolean, () => false));
  const changed = await heaps.costOf(second.pid, Math.round(keyCount / 3), async () => {
    await untilRows(keyCount + 2);
    await until("files are merged", async () => {
      const later = (await metadata())!.snapshots?.slice(snapshotCount) ?? [];
      return later.some(({ summary }) => summary?.operation === "replace");
    });
  });
  await second.ask("PUT", "/connectors/lake-shop-source/resume");
  // Its exit code is 0 only if the copy is equal.
  const verify = () => mustRun(blum, ["verify", "shop.orders", "--worker", `http://${second.id}`], { deadlineMs });
  return [captured, written, changed, await heaps.costOf(second.pid, keyCount, verify)];
}

async function runOnly(worker: ConnectWorker, name: "source" | "tables"): Promise<true> {
  await worker.ask("PUT", `/connectors/lake-shop-${name === "source" ? "tables" : "source"}/stop`);
  await worker.ask("PUT", `/connectors/lake-shop-${name}/resume`);
  return true;
}

/** Resolves when the row with this id is among the last committed records. */
async function untilCaptured(bootstrapServers: string, id: number): Promise<void> {
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics(["shop.public.orders"], "beginning");
  const isWanted = (key: string | null | undefined): boolean => key?.includes(`"id":${id}}`) === true;
  await until(`the topic has the row ${id}`, async () => {
    for (let records = await consumer.poll(500); records.length > 0; records = await consumer.poll(500))
      if (isWanted(records.at(-1)!.keyText())) return true;
    return false;
  });
}
