import { expect, test } from "vitest";
import { readTimestamp, timestampWriter } from "./times.ts";

const nanosecondsOf = (text: string) =>
  readTimestamp(`1970-01-01 00:00:01${text}`, { kind: "TIMESTAMP", precision: 9, nullable: true }, "SQL");

test("a timestamp has one to nine digits after the point of its second, or no point", () => {
  expect(["", ".5", ".012", ".123456789"].map(nanosecondsOf)).toEqual([1e9, 1.5e9, 1.012e9, 1_123_456_789]);
  for (const text of [".", ".1234567890", ".1x", ". 1", ",5", ".-1"]) expect(nanosecondsOf(text)).toBeUndefined();
});

test("a column's writer gives each timestamp the text of a Date, whichever second the one before was in", () => {
  const write = timestampWriter({ kind: "TIMESTAMP_LTZ", precision: 3, nullable: true }, "ISO-8601");
  const times = [-1001, -1000, -999, -1, 0, 1, 990, 999, 1000, 500, 86_399_999, 86_400_000, 0];
  expect(times.map(write)).toEqual(times.map((ms) => new Date(ms).toISOString().replace(/\.?0*Z$/, "Z")));
});
