// Tests tables whose rows are in a database, and tables that connectors of Kafka Connect read and write.
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectors } from "@blumfeld/connectors";
import { openSqlite, type SqliteFile } from "@blumfeld/connectors/jdbc/dialect/sqlite-driver.ts";
import { SearchDouble } from "@blumfeld/testing/support/connect/search-double.ts";
import { expect, test } from "vitest";
import type { Execution, SqlEngine } from "../session/index.ts";
import { plainEngine } from "../session/test-support/plain-engine.ts";

interface Subject {
  readonly engine: SqlEngine;
  readonly folder: string;
  run(sql: string): Promise<Execution>;
}

async function withEngine(work: (subject: Subject) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "sql-systems-"));
  const engine = plainEngine({ ofConnect: connectors });
  const runner = engine.openRunner();
  try {
    await work({ engine, folder, run: (sql) => runner.execute(sql) });
  } finally {
    await runner.close();
    await engine.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The next `count` rows of a query's result. Each begins with the number that stands for the kind of its change. Without `count`: all rows. */
async function rowsOf(execution: Execution, count = Number.POSITIVE_INFINITY): Promise<unknown[][]> {
  const rows: unknown[][] = [];
  while (rows.length < count) {
    const changes = await execution.take(1000, 1000);
    if (changes === null) break;
    rows.push(...changes.map(({ kind, row }) => [kind, ...row]));
  }
  return rows;
}

function select(database: SqliteFile, sql: string, ...values: number[]): unknown[][] {
  const statement = database.prepare(sql);
  return Array.from({ [Symbol.iterator]: () => statement.rows(values) });
}

test("a database's table is read, looked up and changed by its primary key", async () => {
  await withEngine(async ({ engine, folder, run }) => {
    const file = join(folder, "shop.db");
    const database = openSqlite(file);
    try {
      database.execute("CREATE TABLE buyers (id INTEGER PRIMARY KEY, name TEXT, credit DECIMAL(10, 2), born DATE)");
      database.execute(
        "INSERT INTO buyers VALUES (1, 'Ada', 10.5, NULL), (2, 'Bo ''B''', NULL, NULL), (3, 'Cy', 7, NULL)",
      );
      database.execute("CREATE TABLE totals (name TEXT PRIMARY KEY, total INTEGER)");
      database.execute("INSERT INTO totals VALUES ('Ada', -1), ('other', 5)");
      const jdbc = `'connector' = 'jdbc', 'url' = 'jdbc:sqlite:${file}'`;
      await run(`CREATE TABLE buyers (id BIGINT, name STRING, credit DECIMAL(10, 2), PRIMARY KEY (id) NOT ENFORCED)
        WITH (${jdbc}, 'table-name' = 'buyers')`);
      await run(`CREATE TABLE totals (name STRING, total BIGINT, PRIMARY KEY (name) NOT ENFORCED)
        WITH (${jdbc}, 'table-name' = 'totals')`);
      expect(await rowsOf(await run("SELECT name, credit, id FROM buyers"))).toEqual([
        [0, "Ada", 1050, 1],
        [0, "Bo 'B'", null, 2],
        [0, "Cy", 700, 3],
      ]);
      await run(
        "CREATE VIEW orders AS SELECT *, PROCTIME() AS p FROM (VALUES (1, 4), (2, 5), (1, 6), (9, 7)) AS t(buyer, total)",
      );
      const { jobId } = await run(`INSERT INTO totals SELECT b.name, SUM(o.total) FROM orders AS o
        JOIN buyers FOR SYSTEM_TIME AS OF o.p AS b ON b.id = o.buyer GROUP BY b.name`);
      await engine.jobs.find(jobId!)!.done;
      expect(select(database, "SELECT name, total FROM totals ORDER BY name")).toEqual([
        ["Ada", 10n],
        ["Bo 'B'", 5n],
        ["other", 5n],
      ]);
    } finally {
      database.close();
    }
  });
});

test("connectors of Kafka Connect read and write tables", async () => {
  await withEngine(async ({ engine, folder, run }) => {
    const input = join(folder, "in.txt");
    const output = join(folder, "out.txt");
    writeFileSync(input, "one\ntwo\n");
    await run(`CREATE TABLE lines (line STRING)
      WITH ('connector' = 'connect', 'connector.class' = 'FileStreamSource', 'file' = '${input}')`);
    const query = await run("SELECT UPPER(line) FROM lines");
    expect(await rowsOf(query, 2)).toEqual([
      [0, "ONE"],
      [0, "TWO"],
    ]);
    writeFileSync(input, "three\n", { flag: "a" });
    expect(await rowsOf(query, 1)).toEqual([[0, "THREE"]]);
    await query.close();
    await run(`CREATE TABLE written (n INT, t STRING)
      WITH ('connector' = 'connect', 'connector.class' = 'FileStreamSink', 'file' = '${output}')`);
    const { jobId } = await run("INSERT INTO written VALUES (1, 'a'), (2, 'b')");
    await engine.jobs.find(jobId!)!.done;
    expect(readFileSync(output, "utf8").trimEnd().split("\n")).toHaveLength(2);
    expect(readFileSync(output, "utf8")).toContain("b");
  });
});

test.each([
  [
    "with a cache gives the row that it found first",
    "'lookup.cache' = 'PARTIAL', 'lookup.partial-cache.max-rows' = '10'",
    "old",
  ],
  ["with the older options of a cache does too", "'lookup.cache.max-rows' = '10', 'lookup.cache.ttl' = '1 h'", "old"],
  ["without a cache gives the present row", "'lookup.cache' = 'NONE'", "new"],
])("a lookup join %s", async (_name, cache, lastName) => {
  await withEngine(async ({ folder, run }) => {
    const file = join(folder, "shop.db");
    const orders = join(folder, "orders");
    const database = openSqlite(file);
    try {
      database.execute("CREATE TABLE buyers (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO buyers VALUES (1, 'old')");
      mkdirSync(orders);
      writeFileSync(join(orders, "a.csv"), "1\n2\n1\n");
      const watched = `'path' = '${orders}', 'format' = 'csv', 'source.monitor-interval' = '10 ms'`;
      await run(`CREATE TABLE orders (buyer INT, p AS PROCTIME()) WITH ('connector' = 'filesystem', ${watched})`);
      const jdbc = `'connector' = 'jdbc', 'url' = 'jdbc:sqlite:${file}', 'table-name' = 'buyers'`;
      await run(`CREATE TABLE buyers (id INT, name STRING) WITH (${jdbc}, ${cache})`);
      const query = await run("SELECT name FROM orders LEFT JOIN buyers FOR SYSTEM_TIME AS OF p ON buyer = id");
      expect((await rowsOf(query, 3)).map(([, name]) => name)).toEqual(["old", null, "old"]);
      database.execute("UPDATE buyers SET name = 'new'");
      writeFileSync(join(folder, "b.csv"), "1\n");
      renameSync(join(folder, "b.csv"), join(orders, "b.csv"));
      expect(await rowsOf(query, 1)).toEqual([[0, lastName]]);
    } finally {
      database.close();
    }
  });
});

test.each([
  ["integers", "INTEGER", "(1, 'a'), (2, 'b'), (2, 'c'), (-3, 'd'), (40, 'e'), (NULL, 'f'), (2.5, 'g')"],
  ["texts", "TEXT", "('1', 'a'), ('02', 'b'), ('2', 'c'), ('40', 'd')"],
  ["texts that equal a key without being its text", "TEXT COLLATE RTRIM", "('1', 'a'), ('2 ', 'b'), ('2', 'c')"],
])("lookups that wait together find what the database finds for each key, among %s", async (_name, type, rows) => {
  await withEngine(async ({ folder, run }) => {
    const file = join(folder, "shop.db");
    const database = openSqlite(file);
    database.execute(`CREATE TABLE buyers (id ${type}, name TEXT); INSERT INTO buyers VALUES ${rows}`);
    const keys = [2, ...Array.from({ length: 45 }, (_, at) => at - 4), 2];
    const byKey = "SELECT name FROM buyers WHERE id = ?";
    const expected = keys.flatMap((key) => select(database, byKey, key).map(([name]) => [0, key, name]));
    database.close();
    await run(`CREATE TABLE buyers (id INT, name STRING)
      WITH ('connector' = 'jdbc', 'url' = 'jdbc:sqlite:${file}', 'table-name' = 'buyers')`);
    const orders = `SELECT *, PROCTIME() AS p FROM (VALUES (${keys.join("), (")})) AS t(buyer)`;
    const query = await run(`SELECT buyer, name FROM (${orders}) JOIN buyers FOR SYSTEM_TIME AS OF p ON buyer = id`);
    expect(await rowsOf(query)).toEqual(expected);
  });
});

test("a database's table is read within its bounds, and whole for each place that reads it", async () => {
  await withEngine(async ({ folder, run }) => {
    const file = join(folder, "shop.db");
    const database = openSqlite(file);
    database.execute("CREATE TABLE t (id INTEGER, tags TEXT, word TEXT)");
    database.execute("INSERT INTO t VALUES (1, '[1,2]', 'x'), (2, NULL, '7'), (3, '[]', '8'), (4, NULL, '9')");
    database.close();
    const table = (name: string, more: string) =>
      run(`CREATE TABLE ${name} (id INT, tags ARRAY<INT>, word INT)
        WITH ('connector' = 'jdbc', 'url' = 'jdbc:sqlite:${file}', 'table-name' = 't', ${more})`);
    const valuesOf = async (query: string) => (await rowsOf(await run(query))).map(([, value]) => value).sort();
    const bounds = ["column' = 'id", "num' = '2", "lower-bound' = '2", "upper-bound' = '3"];
    await table("bounded", bounds.map((each) => `'scan.partition.${each}'`).join(", "));
    expect(await valuesOf("SELECT id FROM bounded")).toEqual([2, 3]);
    await table("t", "'filter.handling.policy' = 'always'");
    expect(await valuesOf("SELECT id FROM t WHERE id = 1 UNION ALL SELECT id FROM t WHERE 3 < id")).toEqual([1, 4]);
    expect(await valuesOf("SELECT id FROM t WHERE id = 1 UNION ALL SELECT id FROM t")).toEqual([1, 1, 2, 3, 4]);
    expect(await valuesOf("SELECT tags FROM t WHERE id = 1")).toEqual([[1, 2]]);
    // The first row cannot be read, so this query succeeds only if the database leaves it out.
    expect(await valuesOf("SELECT word FROM t WHERE id IN (2, 3)")).toEqual([7, 8]);
    await run("SET 'restart-strategy.type' = 'none'");
    await expect(valuesOf("SELECT word FROM t")).rejects.toThrow(
      "the column word cannot be read as INT: it has the value x",
    );
  });
});

test("elasticsearch-7 writes, changes and deletes documents by the primary key", async () => {
  await using search = await SearchDouble.start();
  await withEngine(async ({ run }) => {
    await run("SET 'table.dml-sync' = 'true'");
    await run("SET 'restart-strategy.type' = 'none'");
    await run(`CREATE TABLE counts (name STRING, ts TIMESTAMP(3), n BIGINT, PRIMARY KEY (name, ts) NOT ENFORCED) WITH (
      'connector' = 'elasticsearch-7', 'hosts' = '${search.url}', 'index' = 'counts-{ts|yyyy-MM}',
      'document-id.key-delimiter' = '$', 'sink.bulk-flush.max-actions' = '2')`);
    const insert = (names: string) =>
      run(`INSERT INTO counts SELECT name, TIMESTAMP '2026-03-01 12:00:00', COUNT(*)
        FROM (VALUES ${names}) AS t(name) GROUP BY name HAVING COUNT(*) < 3`);
    const document = (name: string, n: number) => [
      `counts-2026-03/${name}$2026-03-01T12:00`,
      { name, ts: "2026-03-01 12:00:00", n },
    ];
    await insert("('x'), ('y'), ('x'), ('z'), ('y'), ('y')");
    expect([...search.documents].sort()).toEqual([document("x", 2), document("z", 1)]);
    // A new job counts its rows from 0 again, and its changes must still win.
    await insert("('x'), ('z'), ('z'), ('z')");
    expect([...search.documents]).toEqual([document("x", 1)]);
    search.faults.push({ items: { 0: 400 } });
    await expect(insert("('w')")).rejects.toThrow("the index counts-2026-03 refuses");
  });
});
