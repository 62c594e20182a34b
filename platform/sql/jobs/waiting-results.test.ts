import { mebibyte } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { WaitingResults } from "./waiting-results.ts";

test("results count beyond 4 MB, and only until the sinks have room", () => {
  const results = new WaitingResults(() => {});
  const row = ["x".repeat(mebibyte / 100)];
  const megabytesAfter = (rowCount: number): number => {
    for (let count = 0; count < rowCount; count++) results.onRow(row);
    return Math.round(results.heapBytes / mebibyte);
  };
  expect([megabytesAfter(300), megabytesAfter(700)]).toEqual([0, 6]);
  results.onRoom();
  expect(megabytesAfter(300)).toBe(0);
});
