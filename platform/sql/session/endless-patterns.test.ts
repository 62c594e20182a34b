// A pattern of MATCH_RECOGNIZE that never ends: the warning before the query starts, and the limit while it runs.

import { afterAll, expect, test } from "vitest";
import { plainEngine } from "./test-support/plain-engine.ts";

const engine = plainEngine();
afterAll(() => engine.close());

const endless = "'rows-per-second' = '1'";
const thousand = "'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '1000'";

/** Starts a query in which each row fits A and B, and only the row 0 fits C. */
async function start(rows: string, pattern: string, settings: Readonly<Record<string, string>> = {}) {
  const runner = engine.openRunner(new Map(Object.entries(settings)));
  await runner.execute(`CREATE TABLE numbers (n INT, t AS TO_TIMESTAMP_LTZ(n, 3), WATERMARK FOR t AS t)
    WITH ('connector' = 'datagen', ${rows})`);
  return runner.execute(`SELECT * FROM numbers MATCH_RECOGNIZE (
    ORDER BY t MEASURES A.n AS a AFTER MATCH SKIP PAST LAST ROW PATTERN ${pattern} DEFINE C AS C.n = 0)`);
}

test.each<readonly [string, string, Readonly<Record<string, string>>, number]>([
  ["(A B+ C)", endless, {}, 1],
  ["(A (B D)* C)", endless, {}, 1],
  ["(A B+ C)", endless, { "table.exec.state.ttl": "1 d" }, 1],
  ["(A B+ C) WITHIN INTERVAL '1' HOUR", endless, {}, 0],
  ["(A B{1,5} C)", endless, {}, 0],
  ["(A C B+?)", endless, {}, 0],
  ["(A B+ C)", thousand, {}, 0],
])("the warnings of %s with %s and %j", async (pattern, rows, settings, count) => {
  const query = await start(rows, pattern, settings);
  await query.close();
  expect(query.warnings).toEqual(new Array(count).fill(expect.stringMatching(/^MATCH_RECOGNIZE keeps .* WITHIN/)));
});

test("the rows of open matches count for the limit of the state, and those of ended ones do not", async () => {
  const limit = { "blumfeld.state.records.max": "5000" };
  const ended = async (pattern: string) => engine.jobs.find((await start(thousand, pattern, limit)).jobId!)!.done;
  await expect(ended("(A B+ C)")).rejects.toThrow(/records\.max allows 5000\. .*MATCH_RECOGNIZE.*WITHIN/);
  await ended("(A B{1,20} C)");
});
