// Runs statements that change the catalogs of a session, and looks at what they leave there.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { SqlEngine } from "./engine.ts";
import type { StatementRunner } from "./execution.ts";
import { plainEngine } from "./test-support/plain-engine.ts";

let folder: string;
let engine: SqlEngine;
let runner: StatementRunner;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "sql-session-"));
  engine = plainEngine();
  runner = engine.openRunner(new Map([["table.dml-sync", "true"]]));
});

afterEach(async () => {
  await runner.close();
  await engine.close();
  rmSync(folder, { recursive: true, force: true });
});

async function rowsOf(statement: string): Promise<unknown[]> {
  const execution = await runner.execute(statement);
  const rows: unknown[] = [];
  for (;;) {
    const changes = await execution.take(100, 1_000);
    if (changes === null) return rows;
    rows.push(...changes.map(({ row }) => row));
  }
}

const namesOf = async (statement: string) => (await rowsOf(statement)).map((row) => (row as unknown[])[0]);
const file = (name: string) => `WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '${join(folder, name)}')`;

test("CREATE TABLE … AS puts each value into the column of its name", async () => {
  await rowsOf(`CREATE TABLE typed (note STRING, a BIGINT, twice AS a * 2) ${file("typed")} AS SELECT 1 AS a, 2 AS b`);
  expect(await namesOf("DESCRIBE typed")).toEqual(["note", "twice", "a", "b"]);
  expect(await rowsOf("SELECT * FROM typed")).toEqual([[null, 2, 1, 2]]);
  await rowsOf(`CREATE TABLE named (b, a) ${file("named")} AS SELECT 1 AS a, 2 AS b`);
  expect(await namesOf("DESCRIBE named")).toEqual(["b", "a"]);
  expect(await rowsOf("SELECT * FROM named")).toEqual([[2, 1]]);
  await expect(rowsOf(`CREATE TABLE few (b) ${file("few")} AS SELECT 1 AS a, 2 AS b`)).rejects.toThrow(
    "its query has 2",
  );
});

test("A table stays as it is if its replacement has no plan", async () => {
  await rowsOf(`CREATE TABLE kept (n INT) ${file("kept")}`);
  for (const start of ["CREATE OR REPLACE", "REPLACE"]) {
    await expect(rowsOf(`${start} TABLE kept WITH ('connector' = 'datagen') AS SELECT 1 AS x`)).rejects.toThrow();
    expect(await namesOf("DESCRIBE kept")).toEqual(["n"]);
  }
  await rowsOf(`REPLACE TABLE kept ${file("new")} AS SELECT 1 AS x`);
  expect(await rowsOf("SELECT x FROM kept")).toEqual([[1]]);
});

test("ALTER MODEL … RENAME replaces no other model", async () => {
  for (const name of ["m1", "m2"])
    await rowsOf(`CREATE MODEL ${name} INPUT (${name} INT) OUTPUT (y INT) WITH ('provider' = 'x')`);
  await expect(rowsOf("ALTER MODEL m1 RENAME TO m2")).rejects.toThrow("There is a model m2 already");
  expect(await namesOf("DESCRIBE MODEL m2")).toEqual(["m2", "y"]);
  expect(await namesOf("SHOW MODELS")).toEqual(["m1", "m2"]);
});

test("SHOW FUNCTIONS FROM lists the functions of this database", async () => {
  await rowsOf("CREATE DATABASE other");
  await rowsOf("CREATE FUNCTION here AS 'com.example.Here'");
  await rowsOf("CREATE FUNCTION other.there AS 'com.example.There'");
  await rowsOf("CREATE TEMPORARY FUNCTION other.passing AS 'com.example.Passing'");
  expect(await namesOf("SHOW USER FUNCTIONS")).toEqual(["here"]);
  expect(await namesOf("SHOW USER FUNCTIONS FROM other")).toEqual(["passing", "there"]);
  expect(await namesOf("SHOW FUNCTIONS FROM other LIKE '%here'")).toEqual(["there"]);
  expect(await namesOf("SHOW USER FUNCTIONS FROM missing")).toEqual([]);
});

test("The hint OPTIONS changes a table for one place in a statement", async () => {
  const other = `/*+ OPTIONS('path' = '${join(folder, "other")}') */`;
  await rowsOf(`CREATE TABLE t (n INT) ${file("own")}`);
  await rowsOf("INSERT INTO t VALUES (1)");
  await rowsOf(`INSERT INTO t ${other} VALUES (2)`);
  expect(await rowsOf(`SELECT a.n, b.n FROM t AS a, t ${other} AS b`)).toEqual([[1, 2]]);
  await expect(rowsOf("SELECT * FROM t /*+ OPTIONS('nope' = '1') */")).rejects.toThrow("nope");
});

test("In batch mode, a table without an end is read only with LIMIT", async () => {
  await rowsOf("SET 'execution.runtime-mode' = 'batch'");
  await rowsOf("CREATE TABLE g (n INT) WITH ('connector' = 'datagen')");
  await rowsOf("CREATE TABLE o (n BIGINT) WITH ('connector' = 'blackhole')");
  expect(await rowsOf("SELECT COUNT(*) FROM (SELECT * FROM g LIMIT 3)")).toEqual([[3]]);
  for (const statement of [
    "SELECT * FROM g",
    "SELECT * FROM g ORDER BY n LIMIT 1",
    "INSERT INTO o SELECT COUNT(*) FROM g",
  ])
    await expect(rowsOf(statement)).rejects.toThrow("the table g has no end");
});

test("A module whose package is missing says what to install", async () => {
  const path = join(folder, "functions.mjs");
  writeFileSync(path, 'import "@blumfeld/sql/functions";');
  await expect(rowsOf(`CREATE FUNCTION f AS '${path}#f'`)).rejects.toThrow(
    `@blumfeld/sql is not installed. Run npm run package in a clone of Blumfeld, and npm install CLONE/dist/packages/*.tgz in ${folder}`,
  );
});
