// A batch statement is refused if it would wait for the end of a table that has none.
import { expect, test } from "vitest";
import { runCase } from "./test-support/run-case.ts";

const setup = [
  "CREATE TABLE bounded (n INT, now AS PROCTIME())",
  "CREATE TABLE endless (n INT) WITH ('endless' = 'true', 'lookup' = 'true')",
  "CREATE TABLE upserts (n INT, PRIMARY KEY (n) NOT ENFORCED) WITH ('endless' = 'true', 'changelog' = 'UA,D')",
  "CREATE TABLE target (n INT)",
];

function errorOf(query: string): unknown {
  const sources = { bounded: [], endless: [], upserts: [] };
  return runCase({ id: "", setup, sources, query, mode: "batch", config: {} }, () => []).error?.cause;
}

test.each([
  "SELECT n FROM endless LIMIT 1",
  "SELECT SUM(n) FROM (SELECT n FROM endless LIMIT 1)",
  "SELECT e.n FROM bounded b JOIN endless FOR SYSTEM_TIME AS OF b.now e ON b.n = e.n",
  "INSERT INTO target SELECT n FROM endless",
])("%s runs", (query) => {
  expect(errorOf(query)).toBeUndefined();
});

test.each([
  ["SELECT n FROM endless OFFSET 1 ROWS", "endless"],
  ["SELECT e.n FROM bounded b JOIN endless e ON b.n = e.n", "endless"],
  ["INSERT INTO target SELECT SUM(n) FROM endless", "endless"],
  ["SELECT n FROM (SELECT n FROM endless UNION ALL SELECT n FROM upserts) LIMIT 1", "upserts"],
])("%s is refused because of %s", (query, table) => {
  expect(String(errorOf(query))).toContain(`the table ${table} has no end`);
});
