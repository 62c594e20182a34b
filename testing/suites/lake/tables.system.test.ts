// `blum start` with its catalog and a local folder. DuckDB and pyiceberg judge what the sink and SQL write.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { SqlEngine } from "@blumfeld/sql/session";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { partitions, writeEveryType } from "../../commands/compat/lake/every-type.ts";
import { type Readers, startReaders } from "../../commands/compat/lake/readers.ts";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { type StartedCommand, startCommand } from "../../support/service/started-command.ts";
import { finalRows, resultOf } from "../../support/sql-change-topics.ts";

const patiently = { timeout: 60_000, interval: 500 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld tables-"));
let command: StartedCommand;
let readers: Readers;

beforeAll(async () => {
  command = await startCommand(join(projectDir, "bin", "blum"), folder, [
    "--listen",
    "0",
    "--with",
    "connect,catalog,sql",
  ]);
  readers = await startReaders(command.urls.catalog);
});
afterAll(async () => {
  await readers?.[Symbol.asyncDispose]();
  await command?.end("SIGTERM");
  rmSync(folder, { recursive: true, force: true });
});

test.each([...partitions.entries()])(
  "every type is read as it was, also through filters: %i %s",
  async (at, partitionBy) => {
    const table = `types.t${at}`;
    const config = {
      "iceberg.catalog.uri": command.urls.catalog,
      "iceberg.tables": table,
      "iceberg.tables.default-partition-by": partitionBy,
    };
    const filtered = (await writeEveryType(readers, config)).filter((name) => at === 0 || partitionBy.includes(name));
    for (const reader of ["duckdb", "pyiceberg"] as const) {
      expect(await readers.differences(reader, table), reader).toEqual([]);
      expect(await readers.missed(reader, table, filtered), reader).toEqual([]);
    }
  },
);

test("blum lake add keeps committed records, follows new fields, refuses a misfit, and outlives its topic", async () => {
  const cluster = { bootstrapServers: command.bootstrap };
  const topic = "web-orders";
  await using admin = new Admin(cluster);
  const send = async (isAborted: boolean, ...values: string[]): Promise<void> => {
    await using producer = new Producer({ ...cluster, transactionalId: "orders" });
    await producer
      .transaction(async (transaction) => {
        await transaction.send(values.map((value) => ({ topic, value })));
        if (isAborted) throw new RangeError();
      })
      .catch((error: unknown) => expect(error).toBeInstanceOf(RangeError));
  };
  await admin.createTopic({ name: topic, partitions: 1 });
  await send(true, '{"id":0}');
  await send(false, '{"id":1,"price":3}', '{"id":2,"price":0.5,"to":{"city":"Oslo"}}', '{"id":"three"}', "no JSON");
  expect(await command.blum("lake", "add", topic, "--interval", "0.2")).toContain("lake.web_orders gets every record");
  await expect
    .poll(() => command.blum("lake", "status"), patiently)
    .toMatch(/lake\.web_orders +\d+ s ago +2 +\d .* 2 +lake-web_orders +RUNNING/);
  const rows = () => readers.sql("FROM blum.lake.web_orders ORDER BY id");
  await expect.poll(rows, patiently).toEqual([
    [1, 3, null],
    [2, 0.5, { city: "Oslo" }],
  ]);
  await admin.deleteTopics([topic]);
  await admin.createTopic({ name: topic, partitions: 1 });
  await send(false, '{"id":4}');
  await readers.sql(`DETACH blum; ${await command.blum("lake", "attach", "duckdb")}`);
  await expect.poll(rows, patiently).toHaveLength(3);
});

test("JSON that the sink decodes into columns is what DuckDB reads from the same text", async () => {
  const cluster = { bootstrapServers: command.bootstrap };
  const topic = "parcels";
  const lines = Array.from({ length: 12_000 }, (_, id) =>
    JSON.stringify({
      id: (id - 6000) * 2 ** 30,
      price: id / 7 + 0.01,
      paid: id % 5 === 1 ? null : id % 3 === 0,
      state: ["new", "bezahlt ✓", 'a "b"', null][id % 4],
      note: id % 9 === 1 ? undefined : `parcel ${id}`,
      tags: [id % 2, 7],
    }),
  );
  await using admin = new Admin(cluster);
  await using producer = new Producer(cluster);
  await admin.createTopic({ name: topic, partitions: 1 });
  await producer.send(lines.map((value) => ({ topic, value })));
  await command.blum("lake", "add", topic, "--interval", "1");
  await expect.poll(() => readers.sql("SELECT count(*) FROM blum.lake.parcels"), patiently).toEqual([[lines.length]]);
  const file = join(folder, "parcels.jsonl");
  writeFileSync(file, lines.join("\n"));
  await readers.sql(`CREATE OR REPLACE TABLE expected AS FROM read_json('${file}')`);
  for (const reader of ["duckdb", "pyiceberg"] as const) {
    expect(await readers.differences(reader, "lake.parcels"), reader).toEqual([]);
    expect(await readers.missed(reader, "lake.parcels", ["paid", "state"]), reader).toEqual([]);
  }
});

test("an SQL job keeps an aggregate in a table, and appends each row once, across a kill of its gateway", async () => {
  const iceberg = "WITH ('connector' = 'iceberg', 'catalog-database' = 'jobs')";
  await command.blum(
    "sql",
    "--detach",
    `
    SET 'execution.checkpointing.interval' = '200 ms';
    CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '250',
      'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '1000');
    CREATE TABLE sums (digit INT PRIMARY KEY NOT ENFORCED, total DECIMAL(9, 2)) ${iceberg};
    CREATE TABLE copies (n INT, made TIMESTAMP(6), odd INT) PARTITIONED BY (odd) ${iceberg};
    EXECUTE STATEMENT SET BEGIN
      INSERT INTO sums SELECT MOD(n, 10), CAST(SUM(n) AS DECIMAL(9, 2)) FROM numbers GROUP BY MOD(n, 10);
      INSERT INTO copies SELECT n, TIMESTAMP '1969-12-31 23:59:59.000001', MOD(n, 2) FROM numbers;
    END;`,
  );
  await expect
    .poll(() => readers.sql("FROM blum.jobs.copies LIMIT 1"), { ...patiently, interval: 100 })
    .toHaveLength(1);
  process.kill([...command.processes()].find(([lock]) => lock.endsWith("sql.lock"))![1], "SIGKILL");
  await readers.sql("CREATE OR REPLACE TABLE expected AS SELECT n % 10, sum(n) FROM range(1, 1001) t(n) GROUP BY 1");
  await expect.poll(() => readers.differences("duckdb", "jobs.sums"), patiently).toEqual([]);
  await readers.sql(
    "CREATE OR REPLACE TABLE expected AS SELECT n, TIMESTAMP '1969-12-31 23:59:59.000001', n % 2 FROM range(1, 1001) t(n)",
  );
  await expect.poll(() => readers.differences("pyiceberg", "jobs.copies"), patiently).toEqual([]);
});

test("SQL creates a table through a catalog, and reads what DuckDB writes and deletes there", async () => {
  const catalog = `CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'rest', 'uri' = '${command.urls.catalog}');`;
  const engine = new SqlEngine();
  onTestFinished(() => engine.close());
  const runner = engine.openRunner(new Map([["table.dml-sync", "true"]]));
  const rowsOf = async (text: string) => finalRows(await runner.execute(text));
  await runner.execute(catalog);
  await runner.execute("CREATE DATABASE lake.shop");
  await runner.execute("USE lake.shop");
  await runner.execute(
    "CREATE TABLE items (id BIGINT PRIMARY KEY NOT ENFORCED, price DECIMAL(9, 2), made TIMESTAMP(6), tags ARRAY<STRING>)",
  );
  expect(await rowsOf("SHOW TABLES")).toEqual(["items"]);
  const changes = resultOf(
    await runner.execute(
      "SELECT id, price FROM items /*+ OPTIONS('streaming' = 'true', 'monitor-interval' = '50 ms') */",
    ),
  );
  const followed = async () => (await changes(100)).lines;
  await readers.sql(`INSERT INTO blum.shop.items VALUES
    (1, 1.50, TIMESTAMP '1969-12-31 23:59:59.999999', ['a', NULL]), (9007199254740993, -0.05, NULL, []), (3, 3, NULL, NULL)`);
  await expect.poll(followed, patiently).toHaveLength(3);
  const [first] = await readers.sql("SELECT snapshot_id::VARCHAR FROM iceberg_snapshots(blum.shop.items)");
  await readers.sql("DELETE FROM blum.shop.items WHERE id = 3");
  await runner.execute("INSERT INTO items (id, price) VALUES (1, 2.25)");
  const now = await rowsOf("SELECT id, price FROM items");
  expect(now.join(" ")).toMatch(/^1\D+2\.25 9007199254740993\D+-0\.05$/);
  await expect.poll(followed, patiently).toEqual(now);
  const former = await rowsOf(
    `SELECT made, tags FROM items /*+ OPTIONS('snapshot-id' = '${first![0]}') */ WHERE id = 1`,
  );
  expect(former.join()).toMatch(/^1969-12-31 23:59:59\.999999\W+a, NULL\]$/i);

  await runner.execute("CREATE TEMPORARY TABLE appended LIKE items (EXCLUDING CONSTRAINTS)");
  const incremental = `SELECT id FROM appended /*+ OPTIONS('start-snapshot-id' = '${first![0]}') */`;
  await expect(rowsOf(incremental)).rejects.toThrow("deletes or changes rows");
  await runner.execute("CREATE TABLE cheap AS SELECT id FROM items WHERE price < 0");
  expect(await readers.sql("SELECT id::VARCHAR FROM blum.shop.cheap")).toEqual([["9007199254740993"]]);
  await runner.execute("DROP TABLE cheap");
  expect(await rowsOf("SHOW TABLES")).toEqual(["appended", "items"]);
});
