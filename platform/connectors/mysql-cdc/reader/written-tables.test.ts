import { expect, test } from "vitest";
import { writtenBetween } from "./written-tables.ts";

const tables = ["A", "ab", "b", "c", "longé"].map((name) => ({ database: "shop", name }));
const events = [
  ["100", "Table_map", "table_id: 1 (shop.A)"],
  ["120", "Query", "DO (shop.b)"],
  ["140", "Table_map", "table_id: 2 (shop.long\uFFFD"],
  ["200", "Table_map", "table_id: 3 (shop.c)"],
] as const;
async function* rows(sql: string) {
  expect(sql).toMatch(/log\.1.* FROM 100$/);
  yield events.map(([position, kind, info]) => ["", position, kind, "", "", info].map((text) => Buffer.from(text)));
}

test.each([
  ["log.1", 100, ""],
  ["log.1", 200, "A longé"],
  ["log.2", 100, "A ab b c longé"],
])("the tables written up to %s:%d", async (file, position, expected) => {
  const written = await writtenBetween({ rows }, { file: "log.1", position: 100 }, { file, position }, tables);
  expect(written.map(({ name }) => name).join(" ")).toBe(expected);
});
