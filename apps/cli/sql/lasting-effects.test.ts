import { parseScript } from "@blumfeld/sql/syntax";
import { expect, test } from "vitest";
import { needsOnlyGateway } from "./lasting-effects.ts";

const create = "CREATE MATERIALIZED TABLE t AS SELECT 1 AS n";

test.each([
  [create, true],
  [`SET 'a' = 'b'; CREATE VIEW v AS SELECT 1; ${create}`, true],
  ["SHOW JOBS", true],
  ["DROP MATERIALIZED TABLE t", true],
  [`${create}; SELECT * FROM t`, false],
  [`${create}; DROP MATERIALIZED TABLE t`, false],
  ["DROP MATERIALIZED TABLE IF EXISTS t", false],
  ["CREATE VIEW v AS SELECT 1", false],
  ["SHOW TABLES", false],
])("%s goes to the gateway by itself: %s", (script, expected) => {
  expect(needsOnlyGateway(parseScript(script))).toBe(expected);
});
