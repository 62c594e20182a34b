// Tables, views and functions in a catalog's folder, as later sessions find them.
import { mkdtempSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { withoutModules } from "../gateway/without-modules.ts";
import { splitScript } from "../syntax/index.ts";
import { SqlEngine, type SqlEngineOptions } from "./engine.ts";

let root: string;
let folder: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "sql-catalog-"));
  folder = join(root, "catalog");
  writeFileSync(join(root, "rows.json"), '{"a": 1, "b": 2}\n');
});
// A job that is ended while it starts may still be syncing a file, and Wine removes no folder with an open file.
afterEach(() => rm(root, { recursive: true, maxRetries: 10 }));

/** Runs a script in a new engine, and returns the rows of its last statement. */
async function run(script: string, options: SqlEngineOptions = { catalogDirectory: folder }): Promise<unknown[]> {
  const engine = new SqlEngine(options);
  const runner = engine.openRunner();
  try {
    let rows: unknown[] = [];
    for (const { text } of splitScript(script)) {
      const execution = await runner.execute(text);
      rows = [];
      for (let page = await execution.take(100, 1000); page !== null; page = await execution.take(100, 1000))
        rows.push(...page.map(({ row }) => row));
    }
    return rows;
  } finally {
    await runner.close();
    await engine.close();
  }
}

const rows = (): string =>
  `WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '${join(root, "rows.json")}')`;

test("a later session has the tables and views, but not the temporary ones", async () => {
  const shown =
    await run(`CREATE TABLE t (a INT COMMENT 'it''s', b INT, c AS a + b, PRIMARY KEY (a) NOT ENFORCED) ${rows()};
    CREATE VIEW v AS SELECT c * 2 AS d FROM t; CREATE MATERIALIZED TABLE m AS SELECT a FROM t;
    CREATE TEMPORARY VIEW gone AS SELECT 1; SHOW CREATE TABLE t`);
  expect(await run("SHOW CREATE TABLE t")).toEqual(shown);
  expect(await run("SHOW TABLES")).toEqual([["m"], ["t"], ["v"]]);
  expect(await run("SHOW MATERIALIZED TABLES")).toEqual([["m"]]);
  expect(await run("SELECT * FROM v, m")).toEqual([[6, 1]]);
  expect(await run("DESCRIBE v")).toMatchObject([expect.arrayContaining(["d", "INT"])]);
});

test("ALTER and DROP last too, and a view can be dropped after its table", async () => {
  await run(`CREATE DATABASE shop; CREATE TABLE shop.t (a INT) ${rows()}; CREATE VIEW v AS SELECT a FROM shop.t`);
  await run("ALTER TABLE shop.t ADD b INT; ALTER TABLE shop.t RENAME TO u; CREATE FUNCTION shop.f AS 'a.B'");
  expect(await run("SELECT * FROM shop.u")).toEqual([[1, 2]]);
  expect(await run("SHOW USER FUNCTIONS FROM shop")).toEqual([["f"]]);
  await run("DROP DATABASE shop CASCADE");
  await run("DROP VIEW v");
  expect(readdirSync(folder)).toEqual(["default_database.database.sql"]);
});

test("a view with * keeps its columns when its table gets others", async () => {
  await run(`CREATE TABLE t (a INT, b INT) ${rows()}; CREATE VIEW v AS SELECT * FROM t`);
  await run("ALTER TABLE t MODIFY b INT FIRST; ALTER TABLE t ADD c INT FIRST; ALTER VIEW v RENAME TO w");
  expect(await run("SELECT a, b FROM w")).toEqual([[1, 2]]);
});

test("every name stays in the folder, and differs from the same name in another case", async () => {
  const names = ["../out", "Orders", "a.b", "orders", "ü 😀%41"];
  await run(names.map((name, n) => `CREATE VIEW \`${name}\` AS SELECT ${n} AS n`).join(";"));
  expect(await run("SHOW VIEWS")).toEqual(names.map((name) => [name]));
  expect(await run("SELECT * FROM `ü 😀%41`")).toEqual([[4]]);
  expect(new Set(readdirSync(folder).map((name) => name.toLowerCase())).size).toBe(names.length + 1);
  expect(readdirSync(root).sort()).toEqual(["catalog", "rows.json"]);
});

test("CREATE CATALOG opens a folder, and a password is readable only by the owner", async () => {
  const open = `CREATE CATALOG c WITH ('type' = 'file', 'path' = '${root}'); USE CATALOG c;`;
  await run(`${open} CREATE TABLE t (a INT) WITH ('connector' = 'jdbc', 'password' = 'x')`, {});
  expect(await run(`${open} SHOW TABLES`, {})).toEqual([["t"]]);
  if (process.platform !== "win32") expect(statSync(join(root, "default.t.table.sql")).mode & 0o077).toBe(0);
  await expect(run(`${open} ALTER CATALOG c SET ('path' = 'other')`, {})).rejects.toThrow("cannot be moved");
  const gateway = withoutModules(new SqlEngine().openRunner());
  await expect(gateway.execute(open.split(";")[0]!)).rejects.toThrow("loads no catalogs");
});

test("a damaged file is named, and leaves the other tables usable", async () => {
  await run(`CREATE TABLE t (a INT) ${rows()}`);
  writeFileSync(join(folder, "default_database.bad.table.sql"), "DROP TABLE t");
  await expect(run("SELECT * FROM bad")).rejects.toThrow("default_database.bad.table.sql");
  expect(await run("SELECT * FROM t")).toEqual([[1]]);
});

test("a stored job resumes with the tables that it began with", async () => {
  const options = { catalogDirectory: folder, directory: join(root, "jobs"), print: () => {} };
  await run(
    `CREATE CATALOG c WITH ('type' = 'file', 'path' = '${join(root, "c")}');
    CREATE TABLE c.\`default\`.g (a INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1');
    CREATE TABLE o (a INT) WITH ('connector' = 'blackhole'); INSERT INTO o SELECT a FROM c.\`default\`.g`,
    options,
  );
  const engine = new SqlEngine(options);
  await engine.continueJobs();
  expect(engine.jobs.all().map(({ status }) => status.state)).toEqual(["RUNNING"]);
  await engine.close();
});
