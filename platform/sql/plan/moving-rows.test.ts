// Tests queries whose updates change more than a value: the row takes another place, gets another key, or leaves the result.
import { describe, expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";
import type { GoldenCase, InputItem } from "./test-support/golden-case.ts";
import { runCase } from "./test-support/run-case.ts";

const inserts = (...rows: (number | null)[][]): InputItem[] => rows.map((row) => ["+I", ...row]);

/** Runs an INSERT into the table `o`, which replaces rows by their primary key, and returns the rows that it has at the end. */
function written(query: string, key: string, setup: readonly string[], sources: GoldenCase["sources"]) {
  const sink = `CREATE TABLE o (a INT, b BIGINT, PRIMARY KEY (${key}) NOT ENFORCED) WITH ('connector' = 'rows', 'accepts' = 'I,UA,D')`;
  const statements = [`INSERT INTO o ${query}`];
  const { error, results } = runCase({ id: "", setup: [...setup, sink], sources, statements }, () => []);
  if (error !== null) throw error.cause;
  return results[0]!.sinks!.o!.table;
}

describe("a sink that replaces rows by their key has no old row left", () => {
  const setup = ["CREATE TABLE t (a INT, g INT, v INT, PRIMARY KEY (a) NOT ENFORCED) WITH ('connector' = 'rows')"];
  const sources = { t: inserts([1, 1, 1], [2, 1, 2], [3, 1, 3]) };
  const ranked = "(SELECT *, ROW_NUMBER() OVER (PARTITION BY g ORDER BY v DESC) AS n FROM t)";

  test.each([
    ["of a Top-N with row numbers", `SELECT a, n FROM ${ranked} WHERE n <= 2`, [2, "2"], [3, "1"]],
    ["of the second place", `SELECT a, v FROM ${ranked} WHERE n = 2`, [2, "2"]],
    ["of the first place", `SELECT a, v FROM ${ranked} WHERE n = 1`, [3, "3"]],
    ["of LIMIT 1", "SELECT a, v FROM t ORDER BY v DESC LIMIT 1", [3, "3"]],
  ])("%s", (_, query, ...rows) => {
    expect(written(query, "a", setup, sources)).toEqual(rows);
  });

  test("of a group whose result belongs to the sink's key", () => {
    expect(written("SELECT g, COUNT(*) FROM t GROUP BY g", "a, b", setup, sources)).toEqual([[1, "3"]]);
  });
});

describe("a row that leaves a table also leaves the first N of it", () => {
  const t: [string, ...InputItem[]] = ["(g INT) WITH ('connector' = 'rows')", ...inserts([1], [2], [3], [1])];
  const counts = "(SELECT g, COUNT(*) AS c FROM t GROUP BY g)";

  test("because of a filter", () => {
    expect(finalRows(`SELECT g FROM ${counts} WHERE c < 2 ORDER BY g LIMIT 2`, { t })).toEqual([[2], [3]]);
  });

  test("because of the condition of a join", () => {
    const l: [string, ...InputItem[]] = [
      "(a INT, m INT) WITH ('connector' = 'rows')",
      ...inserts([1, 2], [2, 2], [3, 2]),
    ];
    const query = `SELECT g FROM l JOIN ${counts} ON g = a AND c < m ORDER BY g LIMIT 2`;
    expect(finalRows(query, { l, t })).toEqual([[2], [3]]);
  });
});

test.each(["MIN(v) ASC", "MAX(v) DESC NULLS FIRST"])(
  "ORDER BY %s: a group moves back when it gets its first value",
  (order) => {
    const t: [string, ...InputItem[]] = [
      "(g INT, v INT) WITH ('connector' = 'rows')",
      ...inserts([1, null], [2, 5], [3, 5], [1, 5]),
    ];
    const [call, ...direction] = order.split(" ");
    const query = `SELECT g FROM (SELECT g, ${call} AS m FROM t GROUP BY g) ORDER BY m ${direction.join(" ")} LIMIT 2`;
    expect(finalRows(query, { t })).toEqual([[2], [3]]);
  },
);

describe("a join as of an event time", () => {
  const at = (second: number): string => `2026-01-01 00:00:0${second}`;
  const table = (columns: string): string =>
    `(${columns}, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, PRIMARY KEY (a) NOT ENFORCED) WITH ('connector' = 'rows', 'changelog' = 'I,UB,UA,D')`;
  const r: InputItem[] = [
    ["+I", 1, 1, at(1)],
    ["-U", 1, 1, at(2)],
    ["+U", 1, 2, at(2)],
    ["+I", 9, 0, at(9)],
  ];

  test("compares other columns than the key with the valid version only", () => {
    const l: InputItem[] = [
      ["+I", 1, 1, 1, at(3)],
      ["+I", 2, 1, 2, at(3)],
      ["+I", 9, 0, 9, at(9)],
    ];
    const query = "SELECT l.a FROM l JOIN r FOR SYSTEM_TIME AS OF l.ts ON l.c = r.a AND l.b = r.b";
    const tables = { l: [table("a INT, c INT, b INT"), ...l], r: [table("a INT, b INT"), ...r] } as const;
    expect(finalRows(query, tables)).toEqual([[2]]);
  });

  test("withdraws the result of a left row that has no match any more", () => {
    const l: InputItem[] = [
      ["+I", 7, 1, at(3)],
      ["-U", 7, 1, at(5)],
      ["+U", 7, 8, at(5)],
      ["+I", 9, 0, at(9)],
    ];
    const setup = [`CREATE TABLE l ${table("a INT, c INT")}`, `CREATE TABLE r ${table("a INT, b INT")}`];
    const query = "SELECT l.a, r.b FROM l JOIN r FOR SYSTEM_TIME AS OF l.ts ON l.c = r.a";
    expect(written(query, "a", setup, { l, r })).toEqual([]);
  });
});

describe("after a restart", () => {
  const changesOf = (each: Partial<GoldenCase>) => {
    const setup = ["CREATE TABLE t (g INT, v INT) WITH ('connector' = 'rows')"];
    const { error, results } = runCase({ id: "", setup, sources: {}, ...each }, () => []);
    if (error !== null) throw error.cause;
    return results[0]!;
  };

  test("a mini-batch is complete, because the checkpoint has ended it as in Flink", () => {
    const config = {
      "table.exec.mini-batch.enabled": "true",
      "table.exec.mini-batch.allow-latency": "1 min",
      "table.exec.mini-batch.size": "100",
    };
    const sources = { t: inserts([1, 1], [2, 2], [1, 3]) };
    const { changelog } = changesOf({ config, sources, restoreAt: 2, query: "SELECT g, SUM(v) FROM t GROUP BY g" });
    expect(changelog?.map(([, ...change]) => change)).toEqual([
      ["+I", 1, 1],
      ["+I", 2, 2],
      ["-U", 1, 1],
      ["+U", 1, 4],
    ]);
  });

  test("rows with equal ranks keep their places", () => {
    const sources = { t: inserts([1, 1], [2, 1], [2, 1], [1, 1], [3, 1], [3, 1], [3, 1]) };
    const counts = "(SELECT g, COUNT(*) AS c FROM t GROUP BY g)";
    const query = `SELECT * FROM (SELECT g, ROW_NUMBER() OVER (ORDER BY c DESC) AS n FROM ${counts}) WHERE n <= 3`;
    expect(changesOf({ sources, query, restoreAt: 4 }).changelog).toEqual(changesOf({ sources, query }).changelog);
  });
});
