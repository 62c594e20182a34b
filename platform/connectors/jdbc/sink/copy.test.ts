// Tests how `blum verify` reads a table of SQLite.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Cell, type Schema, schemaOf } from "@blumfeld/connect";
import { expect, onTestFinished, test } from "vitest";
import { dialectFor } from "../dialect/dialects.ts";
import { openCopy } from "./copy.ts";

const column = (name: string, schema: Schema) => ({ name, field: name, schema, exactSchema: schema, show: String });
const columns = [column("id", schemaOf("int64")), column('a"b', schemaOf("float64"))];
const numbers = "WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 4000) SELECT id";

/** `meanwhile` runs on another connection after the first page. */
async function read(statements: readonly string[], meanwhile?: string): Promise<Cell[][]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-copy-"));
  const dialect = dialectFor({
    "connection.url": `jdbc:sqlite:${join(folder, "copy.db")}`,
    "connection.synchronous": "OFF",
  });
  const writer = await dialect.connect();
  for (const sql of statements) await writer.run(sql);
  const copy = await openCopy("orders", { dialect, quoteNames: "always", zoneName: "UTC" });
  onTestFinished(async () => {
    await Promise.all([copy.close(), writer.close()]);
    rmSync(folder, { recursive: true });
  });
  const rows: Cell[][] = [];
  let writing: Promise<number> | undefined;
  await copy.read({
    columns,
    signal: new AbortController().signal,
    onRow(cell) {
      if (meanwhile !== undefined) writing ??= writer.run(meanwhile);
      rows.push([cell(0), cell(1)]);
    },
  });
  await writing;
  return rows;
}

test.for([
  '(id INTEGER PRIMARY KEY, "a""b" REAL)',
  '(id INT, "a""b" REAL, rowid TEXT)',
  '(id INT, "a""b" REAL, PRIMARY KEY ("a""b", id)) WITHOUT ROWID',
])("each row of %s is read once, and a writer is not locked out", async (definition) => {
  const filling = [`CREATE TABLE orders ${definition}`, `INSERT INTO orders (id, "a""b") ${numbers}, id % 3 FROM n`];
  const rows = await read(filling, `INSERT INTO orders (id, "a""b") VALUES (4001, 7)`);
  expect([rows.length, new Set(rows.map(([id]) => id)).size]).toEqual([4001, 4001]);
});

test("a string in a column for numbers is not taken for 0 or NaN", async () => {
  const rows = await read([
    `CREATE TABLE orders (id INT, "a""b" REAL)`,
    "INSERT INTO orders VALUES (1, ''), (2, 'x'), (3, 0)",
  ]);
  expect(rows.filter(([, cell]) => cell === "0" || cell === "NaN")).toEqual([["3", "0"]]);
});

test("a missing table has no rows, and a view is refused", async () => {
  expect(await read([])).toEqual([]);
  await expect(read([`CREATE VIEW orders AS SELECT 1 AS id, 2 AS "a""b"`])).rejects.toThrow("orders has no rowid");
});
