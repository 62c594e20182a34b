import { expect, test } from "vitest";
import { readTimestamp } from "./times.ts";

const nanosecondsOf = (text: string) =>
  readTimestamp(`1970-01-01 00:00:01${text}`, { kind: "TIMESTAMP", precision: 9, nullable: true }, "SQL");

test("a timestamp has one to nine digits after the point of its second, or no point", () => {
  expect(["", ".5", ".012", ".123456789"].map(nanosecondsOf)).toEqual([1e9, 1.5e9, 1.012e9, 1_123_456_789]);
  for (const text of [".", ".1234567890", ".1x", ". 1", ",5", ".-1"]) expect(nanosecondsOf(text)).toBeUndefined();
});
