// Lookup joins on a real PostgreSQL, which refuses a parameter that does not fit the type of its column.
import { SqlEngine } from "@blumfeld/sql/session";
import pg from "pg";
import { expect, test } from "vitest";
import { databasePassword, startPostgresql } from "../../commands/compat/connect/databases.ts";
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
