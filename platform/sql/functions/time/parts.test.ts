// Compares the parts and the edges of times with those of JavaScript's calendar, also where Flink's are wrong.
import { expect, test } from "vitest";
import { differencesIn } from "../../expressions/test-support/golden-expressions.ts";

/** Expects that each expression of the column `x` gives its text. */
function expectTexts(type: string, x: string, expected: Record<string, string | number>, zone = "UTC"): void {
  const results = Object.entries(expected).map(([expression, text]) => ({
    expr: `CAST(${expression} AS STRING)`,
    type: "STRING",
    values: [String(text)],
  }));
  const config = { "table.local-time-zone": zone };
  expect(differencesIn({ id: "", columns: [["x", type]], rows: [[x]], config, results })).toEqual([]);
}

const sqlText = (ms: number): string => new Date(ms).toISOString().slice(0, -1).replace("T", " ");

test.each([
  "1969-12-31T23:59:59.999Z",
  "1969-12-30T12:00:00.000Z",
  "1955-02-28T08:15:30.250Z",
  "1899-12-31T00:00:00.001Z",
  "1582-10-10T10:10:10.010Z",
  "1970-01-01T00:00:00.000Z",
  "2024-02-29T23:59:59.999Z",
])("the parts of %s", (text) => {
  const date = new Date(text);
  const year = date.getUTCFullYear();
  const month = date.getUTCMonth();
  const day = date.getUTCDate();
  const seconds = Math.floor(date.getTime() / 1000);
  expectTexts("TIMESTAMP(3)", sqlText(date.getTime()), {
    "CAST(x AS DATE)": text.slice(0, 10),
    "CAST(x AS TIME)": text.slice(11, 19),
    "CAST(x AS TIMESTAMP(0))": sqlText(date.getTime()).slice(0, 19),
    "YEAR(x)": year,
    "MONTH(x)": month + 1,
    "DAYOFMONTH(x)": day,
    "DAYOFWEEK(x)": date.getUTCDay() + 1,
    "HOUR(x)": date.getUTCHours(),
    "MINUTE(x)": date.getUTCMinutes(),
    "SECOND(x)": date.getUTCSeconds(),
    "EXTRACT(MILLISECOND FROM x)": date.getUTCMilliseconds(),
    "EXTRACT(MICROSECOND FROM x)": date.getUTCMilliseconds() * 1000,
    "EXTRACT(NANOSECOND FROM x)": date.getUTCMilliseconds() * 1_000_000,
    "EXTRACT(EPOCH FROM x)": seconds,
    "FLOOR(x TO WEEK)": sqlText(Date.UTC(year, month, day - date.getUTCDay())),
    "FLOOR(x TO MONTH)": sqlText(Date.UTC(year, month)),
    "FLOOR(x TO YEAR)": sqlText(Date.UTC(year, 0)),
    "TIMESTAMPDIFF(WEEK, x, TIMESTAMP '2030-01-01 00:00:00')": Math.floor(
      (Date.UTC(2030, 0) - date.getTime()) / (7 * 24 * 3_600_000),
    ),
  });
});

test.each([
  ["1969-12-01 12:00:00.000000", "MONTH", "1970-01-01 00:00:00.000000"],
  ["1969-12-28 12:00:00.000000", "WEEK", "1970-01-04 00:00:00.000000"],
  ["2024-01-01 12:00:00.000000", "YEAR", "2025-01-01 00:00:00.000000"],
  ["2024-01-01 12:00:00.000000", "QUARTER", "2024-04-01 00:00:00.000000"],
  ["2024-03-31 23:59:59.999500", "QUARTER", "2024-04-01 00:00:00.000000"],
  ["2024-03-01 00:00:00.000000", "MONTH", "2024-03-01 00:00:00.000000"],
  ["2024-03-01 00:00:00.000500", "MONTH", "2024-04-01 00:00:00.000000"],
  ["2024-03-01 00:00:00.000500", "SECOND", "2024-03-01 00:00:01.000000"],
  ["2024-03-01 00:00:00.000500", "MILLISECOND", "2024-03-01 00:00:00.001000"],
])("CEIL of %s to %s is not before its argument", (x, unit, expected) => {
  expectTexts("TIMESTAMP(6)", x, { [`CEIL(x TO ${unit})`]: expected });
});

test("CEIL does not go back to the first of two midnights", () => {
  const expected = { "TIMESTAMPDIFF(MINUTE, x, CEIL(x TO DAY))": 0 };
  expectTexts("TIMESTAMP_LTZ(3)", "2026-11-01 05:00:00.000Z", expected, "America/Havana");
});

test("TIMESTAMPADD reads a DECIMAL with its fraction, and refuses a part of a month", () => {
  const start = "TIMESTAMP '2020-01-31 00:00:00'";
  expectTexts("DECIMAL(4, 2)", "1.50", {
    [`TIMESTAMPADD(HOUR, x, ${start})`]: "2020-01-31 01:30:00",
    [`TIMESTAMPADD(YEAR, x, ${start})`]: "2021-07-31 00:00:00",
  });
  const results = [{ expr: `TIMESTAMPADD(MONTH, 1.5, ${start})` }];
  expect(differencesIn({ id: "", results })).toEqual([expect.stringContaining("only whole months, not 1.5")]);
});

test("UNIX_TIMESTAMP counts the last second of 1969 as -1", () => {
  expectTexts("STRING", "1969-12-31 23:59:59.500", { "UNIX_TIMESTAMP(x, 'yyyy-MM-dd HH:mm:ss.SSS')": -1 });
});

test("a day, a month and a year begin at local midnight, although the clock has been changed since", () => {
  const expected = {
    "FLOOR(x TO DAY)": "2026-03-29 00:00:00.000",
    "FLOOR(x TO MONTH)": "2026-03-01 00:00:00.000",
    "FLOOR(x TO YEAR)": "2026-01-01 00:00:00.000",
    "CEIL(x TO YEAR)": "2027-01-01 00:00:00.000",
  };
  expectTexts("TIMESTAMP_LTZ(3)", "2026-03-29 12:00:00.000Z", expected, "Europe/Berlin");
});

test.each(["00", "01"])("the hour that occurs twice keeps its own beginning, at %s:30 UTC", (hour) => {
  const expected = { "TIMESTAMPDIFF(MINUTE, FLOOR(x TO HOUR), x)": 30 };
  expectTexts("TIMESTAMP_LTZ(3)", `2026-10-25 ${hour}:30:00.000Z`, expected, "Europe/Berlin");
});
