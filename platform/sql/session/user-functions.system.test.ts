// Tests functions that users write in TypeScript. They are in a file of their own, which imports a second copy of @blumfeld/sql/functions, as a user's file
// imports the installed package.
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { scalarFunction, sql } from "../functions/user/index.ts";
import { SqlEngine } from "./engine.ts";
import { workerThreads } from "./subtask-threads.ts";

const folder = mkdtempSync(join(tmpdir(), "sql-functions-"));
const file = join(folder, "functions.mjs");
const twice = scalarFunction({ takes: [sql.int], returns: sql.int, call: (value) => 2 * value });
const engine = new SqlEngine({ functions: { twice }, threads: { start: workerThreads.start, countMax: 2 } });
const runner = engine.openRunner(
  new Map([
    ["execution.runtime-mode", "batch"],
    ["restart-strategy.type", "none"],
  ]),
);

beforeAll(async () => {
  const packaged = join(folder, "node_modules", "@blumfeld", "sql");
  await build({
    entryPoints: [fileURLToPath(new URL("../functions/user/index.ts", import.meta.url))],
    outfile: join(packaged, "functions.mjs"),
    bundle: true,
    format: "esm",
    platform: "node",
    logLevel: "error",
  });
  writeFileSync(join(packaged, "package.json"), '{"exports":{"./functions":"./functions.mjs"}}');
  writeFileSync(
    file,
    `import { aggregateFunction, scalarFunction, sql, tableFunction } from "@blumfeld/sql/functions";
export const discount = scalarFunction({
  takes: [sql.int, sql.string],
  returns: sql.int,
  call: (price, code) => (code === "half" ? price / 2 : price),
});
export const words = tableFunction({
  takes: [sql.string],
  returns: sql.row({ word: sql.string }),
  call: (text) => text.split(" ").map((word) => ({ word })),
});
export const product = aggregateFunction({
  takes: [sql.int],
  state: sql.double,
  returns: sql.double,
  create: () => 1,
  add: (state, factor) => state * factor,
  result: (state) => state,
});
export const number = 7;
`,
  );
  for (const name of ["discount", "words", "product"])
    await rowsOf(`CREATE FUNCTION ${name} AS '${file}#${name}' LANGUAGE JAVASCRIPT`);
});

afterAll(async () => {
  await runner.close();
  await engine.close();
  rmSync(folder, { recursive: true, force: true });
});

async function rowsOf(statement: string): Promise<unknown[]> {
  const execution = await runner.execute(statement);
  const rows: unknown[] = [];
  for (;;) {
    const changes = await execution.take(100, 1000);
    if (changes === null) return rows;
    rows.push(...changes.map(({ row }) => row));
  }
}

test("functions in TypeScript stand where those of SQL stand", async () => {
  const prices = "(VALUES (10, 'half'), (7, 'none'), (3, NULL)) AS t (price, code)";
  expect(await rowsOf(`SELECT price, Discount(price, code) FROM ${prices}`)).toEqual([
    [10, 5],
    [7, 7],
    [3, null],
  ]);
  expect(await rowsOf(`SELECT product(price) FROM ${prices}`)).toEqual([[210]]);
  expect(await rowsOf("SELECT word FROM (VALUES ('a bc')) AS t (x), LATERAL TABLE(words(x))")).toEqual([["a"], ["bc"]]);
  expect(await rowsOf("VALUES (discount(8, 'half'), CURRENT_DATABASE())")).toEqual([[4, "default_database"]]);
  expect(await rowsOf("DESCRIBE FUNCTION discount")).toContainEqual(["function language", "TYPESCRIPT"]);
});

test("a program passes its functions to the engine, and computed columns call them too", async () => {
  await rowsOf(
    "CREATE TABLE doubled (n INT, d AS Twice(n)) WITH ('connector' = 'datagen', 'number-of-rows' = '1', 'fields.n.min' = '4', 'fields.n.max' = '4')",
  );
  expect(await rowsOf("SELECT d, twice(d) FROM doubled")).toEqual([[8, 16]]);
});

test("what is wrong with a function is said, with its place", async () => {
  await expect(rowsOf("SELECT discount('x')")).rejects.toMatchObject({
    message: "the function takes INT, STRING, not CHAR(1)",
    at: { column: 8 },
  });
  await expect(rowsOf("SELECT discount(5, 'half')")).rejects.toThrow("2.5 is not a valid INT");
  await expect(rowsOf("SELECT words('a b')")).rejects.toThrow(/words returns rows: it stands in FROM/i);
  await expect(rowsOf(`CREATE FUNCTION f AS '${file}#number'`)).rejects.toThrow("exports no number");
  await expect(rowsOf(`CREATE FUNCTION f AS '${file}'`)).rejects.toThrow("Write the file and its export");
  await expect(rowsOf(`CREATE FUNCTION f AS '${folder}/none.mjs#f'`)).rejects.toThrow("There is no file");
  await rowsOf("CREATE FUNCTION java AS 'com.example.Discount'");
  await expect(rowsOf("SELECT java(1)")).rejects.toThrow("runs on a Flink cluster only");
});

test("the threads of a job load the file of a function too, and refuse it if it has changed meanwhile", async () => {
  const sequence = "'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '6'";
  await rowsOf(`CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', ${sequence})`);
  await rowsOf("SET 'parallelism.default' = '2'");
  const query = "SELECT product(n) FROM numbers GROUP BY MOD(n, 3) ORDER BY 1";
  expect(await rowsOf(query)).toEqual([[4], [10], [18]]);
  appendFileSync(file, "export const later = 8;\n");
  await expect(rowsOf(query)).rejects.toThrow("functions.mjs was changed after this process had loaded it");
});
