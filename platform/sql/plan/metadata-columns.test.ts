// Tests which columns with METADATA are refused when a query is planned. The tables' connector has the metadata `timestamp`, and `offset`, which is read-only.
import { expect, test } from "vitest";
import { runCase } from "./test-support/run-case.ts";

function errorOf(column: string, statement: string): string | null {
  const setup = [`CREATE TABLE t (a INT, ${column}) WITH ('connector' = 'rows')`];
  return runCase({ id: "", setup, sources: {}, statements: [statement] }, () => []).error?.message ?? null;
}

const read = "SELECT * FROM t";
const write = "INSERT INTO t SELECT 1, CAST(2 AS BIGINT)";

test("a key that the connector does not have", () => {
  expect(errorOf("m BIGINT METADATA FROM 'offest' VIRTUAL", read)).toMatch(
    /^column m of .*\.t: its connector has no metadata 'offest'\. METADATA FROM can read timestamp, offset$/,
  );
});

test("a key that can only be read, in a table that is written", () => {
  expect(errorOf("m BIGINT METADATA FROM 'offset'", write)).toMatch(
    /: the metadata 'offset' can only be read, so the column must be declared VIRTUAL\. METADATA FROM can write timestamp$/,
  );
});

test("known keys are accepted, also with the prefix for metadata of the format", () => {
  expect(errorOf("m BIGINT METADATA FROM 'offset'", read)).toBeNull();
  expect(errorOf("m BIGINT METADATA FROM 'value.offset'", read)).toBeNull();
  expect(errorOf("m BIGINT METADATA FROM 'offset' VIRTUAL", "INSERT INTO t SELECT 1")).toBeNull();
});
