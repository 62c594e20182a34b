// Tests what the JDBC source asks a database, with a stand-in for the connection.

import { utc } from "@blumfeld/core/java";
import { parseSettings } from "@blumfeld/core/settings";
import { silentLogger } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseInstant, zoneOf } from "../base/instant.ts";
import type { Column, Session, SqlValue } from "../dialect/dialect.ts";
import { dialectFor } from "../dialect/dialects.ts";
import { RowReader } from "./rows.ts";
import { sourceSettings } from "./settings.ts";
import { rowLimitOf, TableReader } from "./table-reader.ts";

test("a query with two columns of one name is refused, because one of them would be lost", () => {
  const column = { name: "id", kind: "int64", typeName: "bigint" } as Column;
  const options = { granularity: "connect_logical", numericMapping: "none", zone: utc };
  expect(() => new RowReader([column, { ...column }], options, undefined)).toThrow("two columns named id");
});

test("the columns of the user's own query decide how their times are compared", async () => {
  const outcome = parseSettings(sourceSettings, {
    "connection.url": "jdbc:mysql://db/shop",
    "topic.prefix": "changes",
    mode: "timestamp",
    "timestamp.column.name": "o.CHANGED",
    query: "SELECT * FROM orders o",
  });
  if (!outcome.ok) throw new Error(outcome.problems[0]!.message);
  const column = { name: "changed", kind: "timestamp", typeName: "timestamp", precision: 0 } as Column;
  const asked: (readonly SqlValue[])[] = [];
  const session = {
    now: async () => parseInstant("2024-01-01 00:00:05.7", utc)!,
    async open(_sql: string, values: readonly SqlValue[]) {
      asked.push(values);
      return { columns: [column], next: async () => [], close: async () => {} };
    },
  } as Partial<Session> as Session;
  const reader = new TableReader({
    dialect: dialectFor({ "connection.url": "jdbc:mysql://db/shop" }),
    settings: outcome.settings,
    zone: zoneOf("Europe/Berlin")!,
    quoteNames: "never",
    table: null,
    partition: { query: "query" },
    progress: { incrementing: null, timestamp: parseInstant("2024-01-01 00:00:01", utc)! },
    logger: silentLogger,
  });
  await reader.read(session);
  // The column has whole seconds, and more rows may still be added in the present second, so the query ends before it. A TIMESTAMP is compared as a point in
  // time, whatever db.timezone says.
  expect(asked.at(-1)).toEqual(["2024-01-01 00:00:01", "2024-01-01 00:00:05"].map((text) => parseInstant(text, utc)));
});

test("if the connection is lost at the end of a result, its last rows are read again", async () => {
  const config = { "connection.url": "jdbc:postgresql://127.0.0.1/shop", query: "SELECT * FROM orders" };
  const more = { "topic.prefix": "orders", mode: "incrementing", "incrementing.column.name": "id" };
  const outcome = parseSettings(sourceSettings, { ...config, ...more });
  if (!outcome.ok) throw new Error(outcome.problems[0]!.message);
  let closings = 0;
  const session = {
    open: async (_sql: string, [after]: readonly SqlValue[]) => ({
      columns: [{ name: "id", kind: "int64", typeName: "bigint" } as Column],
      next: async () => [["6"], ["7"]].filter(([id]) => Number(id) > Number(after)),
      async close() {
        if (closings++ === 0) throw new Error("the connection is lost");
      },
    }),
  } as Partial<Session> as Session;
  const reader = new TableReader({
    dialect: dialectFor(config),
    settings: outcome.settings,
    zone: utc,
    quoteNames: "never",
    table: null,
    partition: { query: "query" },
    progress: { incrementing: 5n, timestamp: null },
    logger: silentLogger,
  });
  await expect(reader.read(session)).rejects.toThrow("the connection is lost");
  reader.forget();
  expect((await reader.read(session)).map(({ value }) => value)).toEqual([{ id: 6n }, { id: 7n }]);
});

test.each([
  [{}, 9000],
  [{ "query.suffix": "LIMIT 4" }, 9000],
  [{ "query.suffix": "LIMIT 3" }, null],
  [{ "query.suffix": "LIMIT 3", mode: "bulk" }, 9000],
  [{ mode: "timestamp", "timestamp.column.name": "at", "timestamp.delay.interval.ms": "500" }, 7500],
])("with %j, a result that is read to its end proves the time %s", async (more, expected) => {
  const now = vi.spyOn(Date, "now").mockReturnValue(9000);
  onTestFinished(() => now.mockRestore());
  const config = { "connection.url": "jdbc:postgresql://127.0.0.1/shop", query: "SELECT * FROM orders" };
  const reading = {
    "topic.prefix": "t",
    mode: "incrementing",
    "incrementing.column.name": "id",
    "batch.max.rows": "2",
  };
  const outcome = parseSettings(sourceSettings, { ...config, ...reading, ...more });
  if (!outcome.ok) throw new Error(outcome.problems[0]!.message);
  const columns = [
    { name: "id", kind: "int64", typeName: "bigint" },
    { name: "at", kind: "timestamp", typeName: "timestamp", precision: 0 },
  ] as Column[];
  const session = {
    now: async () => parseInstant("2024-01-01 00:00:05", utc)!,
    async open() {
      const rows = ["1", "2", "3"].map((id) => [id, `2024-01-01 00:00:0${id}`]);
      return { columns, next: async (count: number) => rows.splice(0, count), close: async () => {} };
    },
  } as Partial<Session> as Session;
  const reader = new TableReader({
    dialect: dialectFor(config),
    settings: outcome.settings,
    zone: utc,
    quoteNames: "never",
    table: null,
    partition: {},
    progress: null,
    logger: silentLogger,
  });
  await reader.read(session);
  expect(reader.completeUpToMs).toBeNull();
  now.mockReturnValue(20_000);
  await reader.read(session);
  expect(reader.completeUpToMs).toBe(expected);
});

test("the limit of a query's suffix is found in each dialect", () => {
  const suffixes = ["FETCH FIRST 20 ROWS ONLY", "limit 0, 30", "LIMIT (SELECT 5)", "FOR SHARE"];
  expect(suffixes.map(rowLimitOf)).toEqual([20, 30, 1, Number.POSITIVE_INFINITY]);
});
