// In batch mode, a query with LIMIT reads and keeps no more rows than it needs.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@blumfeld/core/base";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Row } from "../values/value.ts";
import { plainEngine } from "./test-support/plain-engine.ts";

const folder = mkdtempSync(join(tmpdir(), "sql-limits-"));
const engine = plainEngine();
const runner = engine.openRunner(new Map([["execution.runtime-mode", "batch"]]));
const random = seededRandom(1);
/** Many rows have the same price, so that the order of equal rows is tested too. */
const prices = Array.from({ length: 20_000 }, (_, id) => [id, random.below(500)] as const);

beforeAll(async () => {
  writeFileSync(join(folder, "prices.csv"), prices.map((row) => `${row.join()}\n`).join(""));
  await runner.execute(
    `CREATE TABLE prices (id INT, price INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '${folder}')`,
  );
  // No test could read this table to its end.
  await runner.execute(`CREATE TABLE huge (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100000000',
    'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '1000000000000')`);
});
afterAll(async () => {
  await runner.close();
  await engine.close();
  rmSync(folder, { recursive: true });
});

async function rowsOf(query: string): Promise<Row[]> {
  const result = await runner.execute(query);
  const rows: Row[] = [];
  for (let page = await result.take(1000, 1000); page !== null; page = await result.take(1000, 1000))
    rows.push(...page.map(({ row }) => row));
  return rows;
}

test("a query ends when its LIMIT is reached", async () => {
  expect(await rowsOf("SELECT n FROM huge WHERE MOD(n, 5000) = 0 LIMIT 2 OFFSET 1")).toEqual([[10_000], [15_000]]);
  expect(await rowsOf("SELECT SUM(n) FROM (SELECT n FROM huge LIMIT 100)")).toEqual([[5050]]);
});

test("a table that is also read without LIMIT is read to its end", async () => {
  const query = "SELECT COUNT(*) FROM ((SELECT id FROM prices LIMIT 1) UNION ALL SELECT id FROM prices)";
  expect(await rowsOf(query)).toEqual([[prices.length + 1]]);
});

test("a query with two limits ends when both are reached", async () => {
  const query = "SELECT COUNT(*) FROM ((SELECT n FROM huge LIMIT 1) UNION ALL (SELECT n FROM huge LIMIT 30000))";
  expect(await rowsOf(query)).toEqual([[30_001]]);
});

test.each([
  [1, 0],
  [10, 95],
  [3000, 0],
])("ORDER BY with LIMIT %i OFFSET %i has the rows of a sort of the whole table", async (limit, offset) => {
  const sorted = prices.toSorted(([, one], [, other]) => other - one);
  const rows = await rowsOf(`SELECT id, price FROM prices ORDER BY price DESC LIMIT ${limit} OFFSET ${offset}`);
  expect(rows).toEqual(sorted.slice(offset, offset + limit));
});
