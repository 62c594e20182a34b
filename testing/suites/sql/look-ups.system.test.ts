// Lookup joins on a real PostgreSQL, which refuses a parameter that does not fit the type of its column.

import { SqlEngine } from "@blumfeld/sql/session";
import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { databasePassword, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { startSite } from "../../commands/distance/database/site.ts";
import { finalRows } from "../../support/sql-change-topics.ts";

test("a key that is too large for the database's column has no match", async () => {
  await using server = await startPostgresql(["fsync=off"]);
  const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "postgres", password: databasePassword });
  const engine = new SqlEngine({});
  await client.connect();
  try {
    await client.query(`CREATE TABLE names (id integer, name text); INSERT INTO names VALUES (1, 'one'), (2, 'two');
      CREATE VIEW overflowing AS SELECT id, (id + 2147483647)::text AS name FROM names;
      CREATE TABLE probes (id bigint); INSERT INTO probes VALUES (1), (2147483648), (2), (-9007199254740993)`);
    const runner = engine.openRunner(new Map());
    const declare = (table: string, columns: string) =>
      runner.execute(`CREATE TABLE ${table} (${columns}) WITH ('connector' = 'jdbc', 'table-name' = '${table}',
        'url' = 'jdbc:postgresql://127.0.0.1:${server.port}/postgres', 'lookup.max-retries' = '0',
        'username' = 'postgres', 'password' = '${databasePassword}')`);
    await declare("probes", "id BIGINT, arrival AS PROCTIME()");
    await declare("names", "id BIGINT, name STRING");
    await declare("overflowing", "id BIGINT, name STRING");
    const joined = async (table: string) =>
      finalRows(
        await runner.execute(`SELECT p.id, COALESCE(t.name, 'none') FROM probes AS p
          LEFT JOIN ${table} FOR SYSTEM_TIME AS OF p.arrival AS t ON p.id = t.id`),
      );
    expect(await joined("names")).toEqual(["-9007199254740993 | none", "1 | one", "2 | two", "2147483648 | none"]);
    await expect(joined("overflowing")).rejects.toThrow("integer out of range");
  } finally {
    await engine.close();
    await client.end();
  }
});

test.each([
  [
    "postgresql",
    "CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false)",
    "COLLATE loose",
  ],
  ["mariadb", "DO 1", ""],
] as const)(
  "in a batch, %s decides which rows equal each key",
  { timeout: 120_000 },
  async (kind, first, collation) => {
    await using site = await startSite(kind);
    const ids = Array.from({ length: 130 }, (_, id) => id);
    await site.query(first);
    await site.query(`CREATE TABLE names (code varchar(9) ${collation}, id int)`);
    await site.query(`INSERT INTO names VALUES ${ids.map((id) => `('c${id}', ${id})`)}, ('C7', 1000)`);
    await site.query("CREATE TABLE probes (code varchar(9), id int)");
    await site.query(`INSERT INTO probes VALUES ${ids.map((id) => `('c${id}', ${id})`)}, ('C8', 8), ('none', 9)`);
    const engine = new SqlEngine({});
    onTestFinished(() => engine.close());
    const runner = engine.openRunner(new Map());
    const { database, password, user } = site.login;
    for (const table of ["names", "probes"])
      await runner.execute(`CREATE TABLE ${table} (code STRING, id INT, arrival AS PROCTIME()) WITH ('connector' = 'jdbc',
      'table-name' = '${table}', 'url' = 'jdbc:${kind}://127.0.0.1:${site.port}/${database}', 'username' = '${user}', 'password' = '${password}')`);
    const joined = async (condition: string) =>
      finalRows(
        await runner.execute(
          `SELECT p.code, n.id FROM probes AS p JOIN names FOR SYSTEM_TIME AS OF p.arrival AS n ON ${condition}`,
        ),
      );
    const wanted = [...ids.map((id) => `c${id} | ${id}`), "C8 | 8"];
    expect(await joined("p.code = n.code")).toEqual([...wanted, "c7 | 1000"].sort());
    expect(await joined("p.code = n.code AND p.id = n.id")).toEqual(wanted.sort());
  },
);

test.each([
  ["postgresql", "uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "'nope'"],
  ["postgresql", "int", "0", "'abc'"],
  ["postgresql", "text", "a", "CONCAT('a', CHR(0))"],
  ["mariadb", "int", "0", "'abc'"],
  ["mariadb", "decimal(5, 2)", "1.5", "'1.5x'"],
  ["mariadb", "date", "2024-01-01", "'2024-01-01x'"],
  ["mariadb", "time", "00:00:00", "'abc'"],
  ["mariadb", "varchar(9) CHARACTER SET latin1", "ä", "'😀'"],
] as const)("in %s, a string that a column of %s cannot hold has no match", async (kind, type, stored, other) => {
  await using site = await startSite(kind);
  await site.query(`CREATE TABLE names (code ${type}, id int)`);
  await site.query(`INSERT INTO names VALUES ('${stored}', 7)`);
  const engine = new SqlEngine({});
  onTestFinished(() => engine.close());
  const runner = engine.openRunner(new Map());
  const { database, password, user } = site.login;
  await runner.execute(`CREATE TABLE names (code STRING, id INT) WITH ('connector' = 'jdbc', 'table-name' = 'names',
    'url' = 'jdbc:${kind}://127.0.0.1:${site.port}/${database}', 'username' = '${user}', 'password' = '${password}')`);
  const joined = await runner.execute(`SELECT p.place, COALESCE(n.id, -1)
    FROM (SELECT *, PROCTIME() AS arrival FROM (VALUES (1, CAST('${stored}' AS STRING)), (2, ${other})) AS v (place, code)) AS p
    LEFT JOIN names FOR SYSTEM_TIME AS OF p.arrival AS n ON p.code = n.code`);
  expect(await finalRows(joined)).toEqual(["1 | 7", "2 | -1"]);
});
