// What `blum sql check` prints. `npm run check -- compat sql` holds its verdicts against the real Flink.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-check-"));
afterAll(() => rmSync(folder, { recursive: true }));

const check = (input: string, ...flags: readonly string[]) => runBlumWith({ input }, "sql", "check", "-", ...flags);
const rows =
  "CREATE TABLE g (a INT, s STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen');";

test("each finding has its line and its effect, and nothing runs", async () => {
  const made = join(folder, "made");
  const module = join(folder, "f.cjs");
  writeFileSync(module, `require("node:fs").mkdirSync(${JSON.stringify(made)});`);
  const script = [
    rows,
    `CREATE FUNCTION f AS '${module}#f';`,
    `CREATE CATALOG c WITH ('type' = 'file', 'path' = '${made}');`,
    "CREATE TABLE u (a INT PRIMARY KEY NOT ENFORCED) WITH ('connector' = 'upsert-kafka', 'topic' = 'u',",
    "  'properties.bootstrap.servers' = '127.0.0.1:1', 'key.format' = 'json', 'value.format' = 'json');",
    "INSERT INTO u VALUES (1);",
    "SELECT JSON_VALUE(s, '$.a' RETURNING BIGINT) FROM g;",
    "SELECT * FROM orders;",
    "SELECT COUNT(*) FROM g GROUP BY TUMBLE(ts, INTERVAL '1' SECOND);",
    "SELECT nope FROM g;",
    `CREATE TABLE o WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '${made}') AS SELECT NOW() AS t;`,
  ];
  const { code, out } = await check(script.join("\n"), "--json");
  const found = (JSON.parse(out) as { line: number; effect: string }[]).map(({ effect, line }) => `${line} ${effect}`);
  expect(found.join(", ")).toBe(
    "2 fails, 3 fails, 4 needs, 6 fails, 7 fails, 8 fails, 9 differs, 10 unchecked, 11 differs",
  );
  expect([code, existsSync(made)]).toEqual([1, false]);
});

test("what older scripts and Blumfeld's own options of files need is named", async () => {
  const script = [
    "CREATE TABLE j (a INT PRIMARY KEY) WITH ('connector' = 'jdbc', 'url' = 'jdbc:sqlite:x', 'table-name' = 'j');",
    "CREATE TABLE k (a INT) WITH ('connector' = 'kafka', 'topic' = 'k', 'format' = 'csv', 'properties.bootstrap.servers' = '127.0.0.1:1');",
    "CREATE TABLE o (a INT) WITH ('connector' = 'filesystem', 'path' = 'o', 'format' = 'csv', 'csv.header' = 'true');",
    "SELECT TO_TIMESTAMP('03', 'hh') FROM k;",
    "INSERT OVERWRITE o VALUES (1);",
  ];
  const { out } = await check(script.join("\n"));
  for (const part of ["NOT ENFORCED", "'csv.header'", "Write HH", "scan.startup.mode", "only in batch mode"])
    expect(out).toContain(part);
});

test("a script that may differ passes, and one without a finding says so", async () => {
  expect(await check("SELECT 1;\nSELECT NOW();")).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^standard input:2:8: may differ: .*table\.local-time-zone\.\n$/),
  });
  expect(await check(`${rows} WITH w AS (SELECT a FROM g) SELECT * FROM w`)).toMatchObject({
    code: 0,
    out: "No known difference in 2 statements.\n",
  });
});
