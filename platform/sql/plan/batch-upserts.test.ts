// A batch query of a table with changes gives the rows that the same streaming query is left with.
import { expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";
import type { InputItem } from "./test-support/golden-case.ts";
import { runCase } from "./test-support/run-case.ts";

const columns = "(k STRING, n INT, PRIMARY KEY (k) NOT ENFORCED)";
const upserts = "'changelog' = 'UA,D', 'key-only-deletes' = 'true'";
const changes: InputItem[] = [
  ["+U", "a", 10],
  ["+U", "b", 5],
  ["+U", "c", 7],
  ["+U", "a", 100],
  ["-D", "c", null],
  ["-D", "never", null],
  ["-D", "b", null],
  ["+U", "b", 5],
  ["+U", "b", 5],
];

test.each([
  "SELECT * FROM t",
  "SELECT COUNT(*), SUM(n), MIN(n) FROM t",
  "SELECT COUNT(*) FROM t",
  "SELECT n FROM t WHERE n < 50",
  "SELECT n FROM t WHERE k <> 'b'",
  "SELECT k FROM t WHERE n IS NULL",
  "SELECT n FROM t LIMIT 2",
  "SELECT n FROM t ORDER BY n DESC LIMIT 2",
  "SELECT x.k, y.k FROM t x LEFT JOIN t y ON x.n = y.n * 20",
  "SELECT n FROM t UNION ALL SELECT n FROM t WHERE n > 6",
])("%s", (query) => {
  const expected = finalRows(query, { t: [columns, ["+I", "a", 100], ["+I", "b", 5]] }, "batch");
  for (const mode of ["batch", "streaming"] as const)
    expect(finalRows(query, { t: [`${columns} WITH (${upserts})`, ...changes] }, mode)).toEqual(expected);
});

function run(query: string, options: string, config = {}) {
  const setup = [
    `CREATE TABLE t ${columns} WITH (${options})`,
    `CREATE TABLE keyed ${columns} WITH ('accepts' = 'I,UA,D')`,
    "CREATE TABLE appended (k STRING, n INT) WITH ('accepts' = 'I')",
  ];
  const { error, results } = runCase(
    { id: "", setup, sources: { t: changes }, query, mode: "batch", config },
    () => [],
  );
  if (error !== null) throw error.cause;
  return results[0]!.table ?? Object.values(results[0]!.sinks!)[0]!.table;
}

test("an INSERT writes the final rows", () => {
  expect(run("INSERT INTO appended SELECT * FROM t WHERE n < 50", upserts)).toEqual([["b", 5]]);
});

test("repeated changes count once if the setting says that there are some", () => {
  const config = { "table.exec.source.cdc-events-duplicate": "true" };
  expect(run("SELECT SUM(n) FROM t", "'changelog' = 'I,UB,UA,D'", config)).toEqual([[105]]);
});

test("upserts without an end go only into a table that takes changes", () => {
  const endless = `${upserts}, 'endless' = 'true'`;
  expect(run("INSERT INTO keyed SELECT * FROM t WHERE n < 50", endless)).toEqual([["b", 5]]);
  expect(() => run("INSERT INTO appended SELECT * FROM t", endless)).toThrow("appended");
  expect(() => run("SELECT * FROM t LIMIT 1", endless)).toThrow("the table t has no end");
});
