import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Config, runSource } from "@blumfeld/connect";
import { parseSettings } from "@blumfeld/core/settings";
import Database from "libsql";
import { afterAll, expect, test } from "vitest";
import { jdbcSource } from "./connector.ts";
import { sourceProblems, sourceSettings } from "./settings.ts";
import { isListed, mappedColumns } from "./table-patterns.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-patterns-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const base = { "connection.url": "jdbc:postgresql://127.0.0.1/shop", "topic.prefix": "db-", mode: "bulk" };
const orders = { catalog: null, schema: "public", name: "orders" };

function settingsOf(config: Config) {
  const outcome = parseSettings(sourceSettings, { ...base, ...config });
  if (!outcome.ok) throw new Error(outcome.problems[0]!.message);
  return outcome.settings;
}

test("patterns choose the tables, and each table is read by its own columns", async () => {
  const file = join(folder, "shop.db");
  const database = new Database(file);
  database.exec(`
    CREATE TABLE orders (number INTEGER NOT NULL, changed TIMESTAMP, made TIMESTAMP NOT NULL);
    CREATE TABLE order_lines (line INTEGER NOT NULL, at TIMESTAMP NOT NULL);
    CREATE TABLE orders_old (id INTEGER); CREATE TABLE users (id INTEGER);
    INSERT INTO orders VALUES (7, NULL, '2024-01-01 00:00:01'); INSERT INTO order_lines VALUES (3, '2024-01-01 00:00:02');
    INSERT INTO orders_old VALUES (1); INSERT INTO users VALUES (1)`);
  database.close();
  const config = {
    ...base,
    "connection.url": `jdbc:sqlite:${file}`,
    mode: "timestamp+incrementing",
    "table.include.list": ".*order.*",
    "table.exclude.list": ".*_old",
    "timestamp.columns.mapping": ".*orders:[changed|made], .*lines:[at]",
    "incrementing.column.mapping": ".*orders:number, .*lines:[line]",
  };
  const { records } = await runSource(jdbcSource, config, { recordsMax: 3, emptyPollsMax: 1 });
  const read = records.map(({ sourceOffset: { incrementing, timestamp }, topic }) =>
    [topic, incrementing, new Date(Number(timestamp)).getUTCSeconds()].join(" "),
  );
  expect(read.sort()).toEqual(["db-order_lines 3 2", "db-orders 7 1"]);
});

test("a pattern matches a whole name, with or without the schema and the database", () => {
  const isRead = (pattern: string): boolean => isListed(settingsOf({ "table.include.list": pattern }), orders);
  expect(["orders", "public\\.orders", "shop.public.ord.*"].map(isRead)).toEqual([true, true, true]);
  expect(["order", "other.orders", "other.public.orders"].map(isRead)).toEqual([false, false, false]);
});

test.each([
  ["users:id", "0 entries"],
  [".*:id,orders:number", "2 entries"],
])("the mapping %s does not say which column counts", (mapping, complaint) => {
  const settings = settingsOf({ "incrementing.column.mapping": mapping });
  expect(() => mappedColumns(settings, "incrementing.column.mapping", orders)).toThrow(complaint);
});

test("wrong patterns and mappings are all named", () => {
  const wrong = {
    "table.include.list": "(",
    "timestamp.columns.mapping": "at",
    "incrementing.column.mapping": "t:a|b",
  };
  const problems = sourceProblems(settingsOf(wrong), { ...base, ...wrong });
  expect(problems.map(({ name }) => name)).toEqual(Object.keys(wrong));
});
