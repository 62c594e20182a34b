// Tests which statements change the values of existing rows.
import { expect, test } from "vitest";
import { applyStatement } from "../ddl/statements.ts";
import { Catalog } from "./catalog.ts";
import { columnLosses } from "./definition-changes.ts";
import type { ColumnMoves } from "./definitions.ts";

const dialect = { isMariadb: false, version: 80_400, hasAnsiQuotes: false, hasPlainBackslashes: false };
const context = { database: "shop", dialect, serverCharset: "utf8mb4", hasExplicitTimestamps: true };
const name = { database: "shop", name: "t" };

test.each([
  ["ADD x int, ADD y text DEFAULT NULL FIRST, ADD INDEX (n)", ""],
  ["MODIFY n bigint, MODIFY s text, MODIFY d decimal(9, 2), MODIFY e enum('b', 'a', 'c')", ""],
  ["ALTER n SET DEFAULT 1, MODIFY s varchar(9) COMMENT 'as default' FIRST", ""],
  ["DROP secret", ""],
  ["MODIFY n int NOT NULL", ""],
  ["MODIFY at timestamp NOT NULL", "doubtful column at"],
  ["MODIFY n int AUTO_INCREMENT UNIQUE", "doubtful column n"],
  ["MODIFY n int unsigned", "missing column n"],
  ["MODIFY s varchar(8)", "missing column s"],
  ["MODIFY s blob", "missing column s"],
  ["MODIFY d decimal(9, 1)", "missing column d"],
  ["MODIFY e enum('a')", "missing column e"],
  ["CHANGE n N int", "missing column n"],
  ["DROP n, ADD n int", "missing column n"],
  ["ADD x timestamp NULL DEFAULT CURRENT_TIMESTAMP, ADD y int", "missing new column x"],
  ["ADD x int AS (n + 1)", "missing new column x"],
])("ALTER TABLE t %s", (change, expected) => {
  expect(lossesOf(change, true)).toBe(expected);
});

test("without a strict sql_mode, NOT NULL may replace values", () => {
  expect(lossesOf("MODIFY n int NOT NULL", false)).toBe("doubtful column n");
});

function lossesOf(change: string, isStrict: boolean): string {
  const catalog = new Catalog();
  applyStatement(
    "CREATE TABLE t (n int, s varchar(9), d decimal(5, 2), e enum('a', 'b'), secret int, at timestamp NULL)",
    catalog,
    context,
  );
  const before = catalog.table(name)!;
  const moves: ColumnMoves[] = [];
  applyStatement(`ALTER TABLE t ${change}`, catalog, { ...context, onMoves: (found) => moves.push(found) });
  const alteration = {
    before,
    after: catalog.table(name)!,
    moves: moves[0],
    isStrict,
    isSent: (each: string) => each !== "secret",
  };
  const losses = columnLosses({ namespace: "shop", name: "t" }, alteration);
  return losses.map(({ about, kind }) => `${kind} ${about}`).join();
}
