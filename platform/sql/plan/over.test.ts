// Tests functions with OVER where no answer of Flink is recorded.
import { describe, expect, test } from "vitest";
import { parseQuery } from "../syntax/index.ts";
import { planQuery } from "./index.ts";
import { finalRows } from "./test-support/final-rows.ts";
import type { InputItem } from "./test-support/golden-case.ts";
import { TestSession } from "./test-support/test-session.ts";

test.each([
  ["SUM", "NaN", [6, 7]],
  ["SUM", "Infinity", [6, 7]],
  ["SUM", 1e20, [6, 7]],
  ["SUM", 1e300, [6, 7]],
  ["AVG", "-Infinity", [3, 3.5]],
  ["AVG", -1e20, [3, 3.5]],
  ["VAR_POP", "NaN", [4, 2.25]],
  ["VAR_POP", 1e20, [4, 2.25]],
  ["VAR_SAMP", 1e20, [8, 4.5]],
])("in batch mode, %s forgets the value %s when it leaves the frame", (name, first, wanted) => {
  const rows: InputItem[] = [first, 1, 5, 2].map((a, id) => ["+I", id, a]);
  const results = finalRows(
    `SELECT id, ${name}(a) OVER (ORDER BY id ROWS 1 PRECEDING) FROM t`,
    { t: ["(id INT, a DOUBLE) WITH ('connector' = 'rows')", ...rows] },
    "batch",
  );
  expect((results as unknown[]).slice(2)).toEqual(wanted.map((result, at) => [at + 2, result]));
});

test.each(["INTERVAL '-1' DAY PRECEDING", "-INTERVAL '0.001' SECOND PRECEDING"])(
  "in streaming mode, a frame that begins after the current row, at %s, is refused",
  (start) => {
    const query = `SELECT COUNT(*) OVER (ORDER BY ts RANGE BETWEEN ${start} AND CURRENT ROW) FROM t`;
    const table = "(ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'rows')";
    expect(() => finalRows(query, { t: [table] })).toThrow("the current row and at least one before it");
  },
);

test.each([
  ["shrink a hundredfold with each row", [1e20, 1e18, 1e16, 1e14, 1e12, 1e10, 1e8, 1e6, 1e4, 100, 1, 5, 2]],
  ["overflow together", [1.5e308, 1.5e308, 1, 5, 2]],
])("in batch mode, a moving sum recovers from values that %s", (_, values) => {
  const rows: InputItem[] = values.map((a, id) => ["+I", id, a]);
  const results = finalRows(
    "SELECT SUM(a) OVER (ORDER BY id ROWS 1 PRECEDING) FROM t",
    { t: ["(id INT, a DOUBLE) WITH ('connector' = 'rows')", ...rows] },
    "batch",
  );
  expect(results).toEqual(expect.arrayContaining([[6], [7]]));
});

describe("ranks in the order of a column that is no time attribute", () => {
  const rows: InputItem[] = [3, 1, 2, 1, 3].map((a, id) => ["+I", id, a]);
  const ranks = (name: string, mode: "streaming" | "batch"): unknown =>
    finalRows(
      `SELECT id, ${name}() OVER (ORDER BY a) FROM t`,
      { t: ["(id INT, a INT) WITH ('connector' = 'rows')", ...rows] },
      mode,
    );

  test.each([
    ["RANK", ["4", "1", "3", "1", "4"]],
    ["DENSE_RANK", ["3", "1", "2", "1", "3"]],
  ])("%s is the same in streaming and batch mode", (name, wanted) => {
    const result = wanted.map((rank, id) => [id, rank]);
    expect(ranks(name, "streaming")).toEqual(result);
    expect(ranks(name, "batch")).toEqual(result);
  });
});

test.each(["a", "a DESC", "a NULLS LAST", "a DESC NULLS FIRST"])(
  "with ORDER BY %s, a RANGE with a distance has no rows with NULL",
  (order) => {
    const rows: InputItem[] = [3, null, 2, 1].map((a, id) => ["+I", id, a]);
    const frame = "RANGE BETWEEN 5 PRECEDING AND 5 FOLLOWING";
    const counts = finalRows(
      `SELECT id, COUNT(*) OVER (ORDER BY ${order} ${frame}) FROM t`,
      { t: ["(id INT, a INT) WITH ('connector' = 'rows')", ...rows] },
      "batch",
    );
    expect(counts).toEqual([3, 1, 3, 3].map((count, id) => [id, String(count)]));
  },
);

test.each(["a", "a DESC", "a NULLS LAST", "a DESC NULLS FIRST"])(
  "with ORDER BY %s, NULL, NaN and each infinity are within a RANGE only of their equals",
  (order) => {
    const values = [0, "NaN", 1, null, 5, "Infinity", "NaN", "-Infinity"];
    const rows: InputItem[] = values.map((a, id) => ["+I", id, a]);
    const counts = finalRows(
      `SELECT id, COUNT(*) OVER (ORDER BY ${order} RANGE BETWEEN 1 PRECEDING AND 1 FOLLOWING) FROM t`,
      { t: ["(id INT, a DOUBLE) WITH ('connector' = 'rows')", ...rows] },
      "batch",
    );
    expect(counts).toEqual([2, 2, 2, 1, 1, 1, 2, 1].map((count, id) => [id, String(count)]));
  },
);

test.each([
  ["9007199254740993 PRECEDING AND CURRENT ROW", [1, 2, 2]],
  ["'+9007199254740993' PRECEDING AND CURRENT ROW", [1, 2, 2]],
  ["CURRENT ROW AND 9007199254740993 FOLLOWING", [2, 2, 1]],
  ["9007199254740993.5 FOLLOWING AND UNBOUNDED FOLLOWING", [1, 0, 0]],
  ["0.99999999999999999999 PRECEDING AND CURRENT ROW", [1, 1, 1]],
])("RANGE BETWEEN %s uses all digits of the distance", (frame, wanted) => {
  const rows: InputItem[] = ["0", "9007199254740993", "9007199254740994"].map((a, id) => ["+I", id, a]);
  const counts = finalRows(
    `SELECT id, COUNT(*) OVER (ORDER BY a RANGE BETWEEN ${frame}) FROM t`,
    { t: ["(id INT, a BIGINT) WITH ('connector' = 'rows')", ...rows] },
    "batch",
  );
  expect(counts).toEqual(wanted.map((count, id) => [id, String(count)]));
});

test("a RANGE whose distance is NaN is refused", () => {
  const query = "SELECT COUNT(*) OVER (ORDER BY a RANGE CAST('NaN' AS DOUBLE) PRECEDING) FROM t";
  const run = () => finalRows(query, { t: ["(a DOUBLE) WITH ('connector' = 'rows')"] }, "batch");
  expect(run).toThrow("the distance of RANGE cannot be NaN");
});

test.each([
  "ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING",
  "ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
  "ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING",
  "ROWS BETWEEN 1 FOLLOWING AND 2 FOLLOWING",
])("EXPLAIN shows the frame %s as it was written", (frame) => {
  const session = new TestSession(new Map([["execution.runtime-mode", "batch"]]));
  session.run("CREATE TABLE t (a INT) WITH ('connector' = 'rows')");
  const query = parseQuery(`SELECT SUM(a) OVER (ORDER BY a ${frame}) FROM t`);
  expect(planQuery(query, session.context).explain()).toContain(frame);
});

describe("ORDER BY with several columns", () => {
  const table =
    "CREATE TABLE t (a INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, p AS PROCTIME()) WITH ('connector' = 'rows')";
  const planned = (mode: string, select: string) => (): unknown => {
    const session = new TestSession(new Map([["execution.runtime-mode", mode]]));
    session.run(table);
    return planQuery(parseQuery(`SELECT ${select} FROM t`), session.context);
  };

  // Flink refuses this too: "The window can only be ordered by a single time column."
  test.each(["ts, a", "p, a"])("OVER (ORDER BY %s) is refused in streaming mode", (order) => {
    expect(planned("streaming", `SUM(a) OVER (ORDER BY ${order})`)).toThrow("no other column in ORDER BY");
    expect(planned("batch", `SUM(a) OVER (ORDER BY ${order})`)).not.toThrow();
  });

  // Flink refuses this too: "RANGE clause cannot be used with compound ORDER BY clause".
  test("RANGE with a distance is refused", () => {
    const frame = "RANGE BETWEEN 1 PRECEDING AND CURRENT ROW";
    expect(planned("batch", `SUM(a) OVER (ORDER BY a, ts ${frame})`)).toThrow("RANGE with a distance");
    expect(planned("batch", "SUM(a) OVER (ORDER BY a, ts RANGE UNBOUNDED PRECEDING)")).not.toThrow();
  });
});

describe("arguments of another type than the column", () => {
  const rows: InputItem[] = ["0.10", null, "1.10", "2.60"].map((price, id) => ["+I", id, price]);
  const day = "TIMESTAMPADD(DAY, id, DATE '2020-01-01')";
  /** Times that are a second and a microsecond apart. */
  const time = (precision: number): string =>
    `CAST('2020-01-01 00:00:0' || CAST(id * 1.000001 AS STRING) AS TIMESTAMP(${precision}))`;
  const tables = { t: ["(id INT, price DECIMAL(4, 2)) WITH ('connector' = 'rows')", ...rows] } as const;
  const column = (expression: string, mode: "streaming" | "batch" = "batch"): unknown[] =>
    (finalRows(`SELECT id, ${expression} FROM t`, tables, mode) as unknown[][]).map(([, value]) => value);

  test("LAG converts its default in streaming mode too", () => {
    expect(column("LAG(price, 1, 5) OVER (ORDER BY id)", "streaming")).toEqual(["5.00", "0.10", null, "1.10"]);
  });

  test.each([
    ["<= 2.0", [0, 1]],
    ["< 2.5", [0, 1]],
    ["= 2.0", [1]],
    ["= 1.5", []],
  ])("a Top-N has the bound %s", (bound, ids) => {
    const query = `SELECT id FROM (SELECT id, ROW_NUMBER() OVER (ORDER BY id) AS n FROM t) WHERE n ${bound}`;
    expect(finalRows(query, tables)).toEqual(ids.map((id) => [id]));
  });

  test.each([
    ["LAG(price, 1, 5) OVER (ORDER BY id)", ["5.00", "0.10", null, "1.10"]],
    ["LEAD(CAST(id AS DOUBLE), 1, 0.5) OVER (ORDER BY id)", [1, 2, 3, 0.5]],
    ["LAG(id, 1, '-7') OVER (ORDER BY id)", [-7, 0, 1, 2]],
    ["COALESCE(LAG(price, 1, 0) OVER (ORDER BY id), price)", ["0.00", "0.10", "1.10", "1.10"]],
    ["COALESCE(LAG(price, 1, 0) OVER (ORDER BY id) * 2E0 + 1, 9)", [1, 1.2, 9, 3.2]],
    ["COALESCE(CAST(LAG(price, 1, 0) OVER (ORDER BY id) AS DOUBLE), 9)", [0, 0.1, 9, 1.1]],
    ["LAG(ARRAY['a'], 1, ARRAY['long']) OVER (ORDER BY id)", [["long"], ["a"], ["a"], ["a"]]],
    ["IFNULL(LAG(CAST(price AS STRING), 1, 'x') OVER (ORDER BY id), 'y')", ["x", "0.10", "y", "1.10"]],
    ["COUNT(*) OVER (ORDER BY 9000000000000000000 + id RANGE 1 PRECEDING)", ["1", "2", "2", "2"]],
    [`COUNT(*) OVER (ORDER BY ${day} RANGE INTERVAL '1' DAY PRECEDING)`, ["1", "2", "2", "2"]],
    ["COUNT(*) OVER (ORDER BY id RANGE 1.5 PRECEDING)", ["1", "2", "2", "2"]],
    ["COUNT(*) OVER (ORDER BY id RANGE '1' PRECEDING)", ["1", "2", "2", "2"]],
    ["COUNT(*) OVER (ORDER BY price RANGE 1 PRECEDING)", ["1", "1", "2", "1"]],
    ["COUNT(*) OVER (ORDER BY price RANGE 1.5 PRECEDING)", ["1", "1", "2", "2"]],
    ["COUNT(*) OVER (ORDER BY CAST(price AS DECIMAL(30, 24)) RANGE 1 PRECEDING)", ["1", "1", "2", "1"]],
    ["COUNT(*) OVER (ORDER BY 9000000000000000000 + id RANGE 1.5 PRECEDING)", ["1", "2", "2", "2"]],
    ["COUNT(*) OVER (ORDER BY id RANGE BETWEEN 0.5 FOLLOWING AND 1.5 FOLLOWING)", ["1", "1", "1", "0"]],
    ["COUNT(*) OVER (ORDER BY id DESC RANGE BETWEEN 2 PRECEDING AND 0.5 PRECEDING)", ["2", "2", "1", "0"]],
    ["COUNT(*) OVER (ORDER BY id * 0.5E0 RANGE 0.75 PRECEDING)", ["1", "2", "2", "2"]],
    [`COUNT(*) OVER (ORDER BY ${time(6)} RANGE INTERVAL '1' SECOND PRECEDING)`, ["1", "1", "1", "1"]],
    [`COUNT(*) OVER (ORDER BY ${time(9)} RANGE INTERVAL '2' SECOND PRECEDING)`, ["1", "2", "2", "2"]],
  ])("%s", (expression, wanted) => expect(column(expression)).toEqual(wanted));

  test.each([
    "SELECT id, price AS x FROM t WHERE id = 0 UNION ALL SELECT id, x FROM lags WHERE id = 2",
    "SELECT id, 0.1 AS x FROM t WHERE id = 0 UNION ALL SELECT id, x FROM lags WHERE id = 2",
    "SELECT id, MAX(x) + 0.1 AS x FROM lags WHERE id IN (0, 2) GROUP BY id",
    "SELECT id, SUM(x) + 0.1 AS x FROM lags WHERE id IN (0, 2) GROUP BY id",
    "SELECT id, AVG(x) + 0.1 AS x FROM lags WHERE id IN (0, 2) GROUP BY id",
    "SELECT * FROM (SELECT id, LAG(x, 0, 0) OVER (ORDER BY id) + 0.1 AS x FROM lags) WHERE id IN (0, 2)",
    `SELECT id, s.r.f + 0.1 AS x
      FROM (SELECT id, CAST(ROW(x) AS ROW<f DECIMAL(4, 2) NOT NULL>) AS r FROM lags) AS s WHERE id IN (0, 2)`,
  ])("COALESCE sees the NULL of a LAG in %s", (inner) => {
    const lags = "SELECT id, LAG(price, 1, 0) OVER (ORDER BY id) AS x FROM t";
    const query = `WITH lags AS (${lags}) SELECT id, CAST(COALESCE(x, 9) AS DOUBLE) FROM (${inner})`;
    expect(finalRows(query, tables, "batch")).toEqual([
      [0, 0.1],
      [2, 9],
    ]);
  });

  test.each([
    ["LAG(id, 1, 2.5)", "the default of LAG does not fit INT"],
    ["LEAD(price, 1, 100)", "the default of LEAD does not fit DECIMAL(4, 2)"],
    ["LEAD(price, 1, '100')", "the default of LEAD does not fit DECIMAL(4, 2)"],
    ["LAG(id, 1.5E0)", "the distance of LAG must be an integer"],
    ["NTILE(0)", "the argument of NTILE must be at least 1, not 0"],
    ["LAG(id, 1.0)", "the distance of LAG must be an integer"],
    ["NTILE(2.0)", "the argument of NTILE must be an integer"],
    ["LAG()", "LAG needs an argument"],
  ])("%s is refused", (call, message) => expect(() => column(`${call} OVER (ORDER BY id)`)).toThrow(message));

  test.each([
    [`COUNT(*) OVER (ORDER BY ${day} RANGE INTERVAL '1' MONTH PRECEDING)`, "cannot be months or years"],
    ["COUNT(*) OVER (ORDER BY id RANGE CAST(NULL AS INT) PRECEDING)", "cannot be NULL"],
    ["COUNT(*) OVER (ORDER BY id RANGE 'x' PRECEDING)", "a number or an interval, not CHAR(1)"],
    ["COUNT(*) OVER (ORDER BY CAST(id AS STRING) RANGE 1 PRECEDING)", "a number or a time in ORDER BY, not STRING"],
    ["PARSE_JSON('[1, 2]')[1.0]", "array[integer]"],
  ])("%s is refused", (expression, message) => expect(() => column(expression)).toThrow(message));
});
