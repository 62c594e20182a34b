// A value that its type cannot hold matches nothing in a search, and is reported wherever it is changed.
import { afterAll, describe, expect, test } from "vitest";
import { plainEngine } from "../../session/test-support/plain-engine.ts";

const engine = plainEngine();
const runner = engine.openRunner(new Map([["execution.runtime-mode", "batch"]]));
afterAll(async () => {
  await runner.close();
  await engine.close();
});

/** Computes an expression of the column `x`, which has one row. The warnings are the plan's and the job's. */
async function compute(expression: string, x: string) {
  const execution = await runner.execute(`SELECT CAST(${expression} AS STRING) FROM (VALUES (${x})) AS t (x)`);
  const texts: unknown[] = [];
  for (let page = await execution.take(10, 1000); page !== null; page = await execution.take(10, 1000))
    texts.push(...page.map(({ row }) => row[0]));
  const { changedValues } = engine.jobs.all().at(-1)!.status;
  const counted = changedValues.map(({ reason, sample }) => `${reason} (${sample})`);
  return { text: texts[0], warnings: [...(execution.warnings ?? []), ...counted] };
}

test.each([
  ["ARRAY_CONTAINS(ARRAY[1.0, 2.5], x)", "2.54", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY[1.0, 2.5], x)", "2.50", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[1.0, 2.5], x)", "2.54E0", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY[0.1, 2.5], x)", "0.1E0", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[0.0], x)", "-0E0", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[1.0, NULL], x)", "100", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY[1.0, NULL], x)", "CAST(NULL AS INT)", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[CAST(0.1 AS FLOAT)], x)", "0.1", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY['DE', 'FR'], x)", "'DEU'", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY['D', 'FR'], x)", "CAST('FRA' AS STRING)", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY[ARRAY[2.5]], ARRAY[x])", "2.54", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY[ARRAY[2.5]], ARRAY[x])", "2.50", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[ROW(2.5, CAST(NULL AS INT))], ROW(x, NULL))", "2.54", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY[ROW(2.5, CAST(NULL AS INT))], ROW(x, NULL))", "2.50", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[MAP[1, 2.5]], MAP[1, x])", "2.54", "FALSE"],
  ["ARRAY_CONTAINS(ARRAY[ARRAY[CAST(0.1 AS FLOAT)]], ARRAY[x])", "0.1000000000", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[DATE '2020-01-01'], x)", "TIMESTAMP '2020-01-01 10:00:00'", "TRUE"],
  ["ARRAY_CONTAINS(ARRAY[TIME '10:00:00'], x)", "TIMESTAMP '2020-01-01 10:00:00'", "TRUE"],
  ["ARRAY_POSITION(ARRAY[1.0, 2.5], x)", "2.54", "0"],
  ["ARRAY_POSITION(ARRAY[2.5, 1.0], x)", "1", "2"],
  ["ARRAY_REMOVE(ARRAY[1.0, 2.5], x)", "2.54", "[1.0, 2.5]"],
  ["ARRAY_REMOVE(ARRAY[1.0, 2.5], x)", "1", "[2.5]"],
  ["MAP[2, 'a'][x]", "2.5", null],
  ["MAP[2, 'a'][x]", "2.0", "a"],
  ["MAP[1, 'a'][x]", "4294967297.0", null],
  ["MAP[2.5, 'a'][x]", "2.54", null],
  ["MAP[CAST(0.1 AS FLOAT), 'a'][x]", "0.1E0", "a"],
  ["MAP[CAST(0.1 AS FLOAT), 'a'][x]", "0.1000000001E0", null],
  ["MAP[TIMESTAMP '2020-01-01 00:00:00', 'a'][x]", "TIMESTAMP '2020-01-01 00:00:00.250'", null],
])("%s searches for %s as it is", async (expression, x, text) => {
  expect(await compute(expression, x)).toEqual({ text, warnings: [] });
});

test.each([
  "JSON_STRING(MAP[x, 1])",
  "JSON_OBJECT('a' VALUE MAP[x, 1, 'null', 2])",
  "JSON_ARRAY(ARRAY[MAP[x, 1]])",
  "JSON_ARRAYAGG(MAP[x, 1])",
  "JSON_OBJECTAGG('a' VALUE MAP[x, 1])",
])("%s refuses a NULL key instead of writing it as a text", async (expression) => {
  await expect(compute(expression, "CAST(NULL AS STRING)")).rejects.toThrow("a map has a NULL key");
  expect((await compute(expression, "CAST('key' AS STRING)")).text).toContain('"key":1');
});

const intMin = "CAST(-2147483648 AS INT)";
const year = (number: number): string => `TIMESTAMP '${number}-01-01 00:00:00'`;

describe("a computed value", () => {
  test.each([
    ["x * 1000", "3000000", "-1294967296", /^a result of \* has overflowed INT .*BIGINT \(3000000000\)$/],
    ["x + 1", "9223372036854775807", "-9223372036854775808", /\+ has overflowed BIGINT .*DECIMAL/],
    ["x * x", "CAST(1E20 AS DECIMAL(38, 0))", null, /\* does not fit DECIMAL\(38, 0\), and became NULL/],
    ["-x", intMin, "-2147483648", /- has overflowed INT/],
    ["ABS(x)", intMin, "-2147483648", /ABS has overflowed INT/],
    ["ROUND(x, -1)", "2147483647", "-2147483646", /ROUND has overflowed INT/],
    ["CAST(x AS INT)", "4294967297", "1", /converted to INT, which is too small.*\(4294967297\)/],
    ["TRY_CAST(x AS TINYINT)", "300.5", "44", /converted to TINYINT.*\(300\.5\)/],
    ["CAST(x AS INT)", "1E10", "2147483647", /converted to INT/],
    ["CAST(x AS BIGINT)", "9223372036854775808E0", "9223372036854775807", /converted to BIGINT/],
    ["CAST(ARRAY[x] AS ARRAY<INT>)", "4294967297", "[1]", /converted to ARRAY<INT>/],
    ["CAST(MAP[x, 1] AS MAP<INT, INT>)", "4294967297", "{1=1}", /converted to MAP<INT, INT>/],
    ["CAST(ROW(1, x) AS ROW<a INT, b DECIMAL(3, 0)>)", "1000", "(1, NULL)", /converted to ROW/],
    ["ROUND(x, -1)", `CAST('${"9".repeat(38)}' AS DECIMAL(38, 0))`, null, /ROUND does not fit DECIMAL\(38, 0\)/],
    ["DATE '2020-01-01' + x * INTERVAL '1' MONTH", "4294967297", "2020-02-01", /an interval has overflowed/],
    ["-(x * INTERVAL '1' MONTH) < INTERVAL '0' MONTH", intMin, "TRUE", /an interval has overflowed.*\(2147483648\)/],
    [`LAG(${year(2020)}, 1, x) OVER (ORDER BY x)`, "'2020-01-01 10:00:00.987'", "2020-01-01 10:00:00", /LAG/],
    ["LAG(x > 1, 1, 7) OVER (ORDER BY x)", "1", "TRUE", /^the default of LAG/],
    ["CAST(x AS DECIMAL(3, 1))", "100", null, /converted to DECIMAL\(3, 1\)/],
    [`TIMESTAMPDIFF(SECOND, x, ${year(2050)})`, year(1970), "-1770359296", /TIMESTAMPDIFF.*\(2524608000\)/],
    ["ARRAY_APPEND(ARRAY[1.0], x)", "2.54", "[1.0, 2.5]", /added to an array does not fit DECIMAL\(2, 1\).*2\.54/],
    ["ARRAY_PREPEND(ARRAY['a'], x)", "'long'", "[l, a]", /added to an array does not fit CHAR\(1\)/],
    ["LAG(1, 1, x) OVER (ORDER BY x)", "2.5", "2", /default of LAG or LEAD does not fit INT/],
    ["LEAD(1, 1, x) OVER (ORDER BY x)", "'2.5'", "2", /default of LAG or LEAD does not fit INT/],
    ["x", "30 * 24 * 3600 * 1000", "-1702967296", /^In a constant expression, a result of \* has overflowed INT/],
  ])("is reported if %s changes it for %s", async (expression, x, text, warning) => {
    expect(await compute(expression, x)).toEqual({ text, warnings: [expect.stringMatching(warning)] });
  });

  test.each([
    ["x + 1", "2147483646", "2147483647"],
    ["x * 0", "-5", "0"],
    ["CAST(x AS INT)", "-2.5", "-2"],
    ["CAST(x AS INT)", "-0.5E0", "0"],
    ["CAST(x AS BIGINT)", "9223372036854775807.9", "9223372036854775807"],
    ["CAST(x AS DECIMAL(3, 1))", "2.54", "2.5"],
    ["TRY_CAST(x AS DECIMAL(3, 1))", "100", null],
    [`TIMESTAMPDIFF(MINUTE, x, ${year(2050)})`, year(1970), "42076800"],
    ["ARRAY_APPEND(ARRAY[1.0], x)", "2", "[1.0, 2.0]"],
    ["LAG(1, 1, x) OVER (ORDER BY x)", "'05'", "5"],
    [`LAG(${year(2020)}, 1, x) OVER (ORDER BY x)`, "'2020-01-01 10:00:00.000'", "2020-01-01 10:00:00"],
    ["CAST(ARRAY[x, NULL] AS ARRAY<DECIMAL(3, 0)>)", "1", "[1, NULL]"],
    ["LAG(DATE '2020-01-01', 1, x) OVER (ORDER BY x)", "'2020-1-2'", "2020-01-02"],
  ])("is not reported if %s holds it for %s", async (expression, x, text) => {
    expect(await compute(expression, x)).toEqual({ text, warnings: [] });
  });
});

test("the plan shows a searched value as earlier releases did, because their jobs find their state by this text", async () => {
  const searches = "ARRAY_CONTAINS(a, 2), ARRAY_POSITION(a, x), m[x]";
  const execution = await runner.execute(
    `EXPLAIN SELECT ${searches} FROM (VALUES (ARRAY[2.5], MAP[2.5, 'a'], 1)) AS t (a, m, x)`,
  );
  const plan = (await execution.take(1, 1000))![0]!.row[0];
  expect(plan).toContain("ARRAY_CONTAINS(EXPR$0, CAST(2 AS DECIMAL))");
  expect(plan).toContain("ARRAY_POSITION(EXPR$0, CAST(EXPR$2 AS DECIMAL))");
  expect(plan).toContain("ITEM(EXPR$1, CAST(EXPR$2 AS DECIMAL))");
});

test("an interval as the distance of a RANGE over numbers gives a warning, and a number does not", async () => {
  const warningsOf = async (distance: string): Promise<string[]> =>
    (await compute(`COUNT(*) OVER (ORDER BY x RANGE ${distance} PRECEDING)`, "1")).warnings;
  expect(await warningsOf("INTERVAL '1' SECOND")).toEqual([expect.stringContaining("counts as milliseconds")]);
  expect(await warningsOf("1000")).toEqual([]);
});

test.each(["-", "+"])("a date after the sign %s is refused with the sign as it was written", async (sign) => {
  await expect(compute(`${sign}x`, "DATE '2020-01-01'")).rejects.toThrow(`${sign}interval`);
  await expect(compute(`${sign}x`, "DATE '2020-01-01'")).rejects.not.toThrow(/NEGATE|PLUS/);
});
