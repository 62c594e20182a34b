// Tests when a broker's metadata counts as stale, with a session of 9 s.
import { expect, test } from "vitest";
import { MetadataLag } from "./metadata-lag.ts";

type Response = readonly [seconds: number, committed: number, applied: number];

/** The times of the responses after which the metadata is stale. */
function staleAt(...responses: Response[]): number[] {
  const lag = new MetadataLag(9000);
  return responses.flatMap(([seconds, committed, applied]) => {
    lag.onResponse(committed, applied, seconds * 1000);
    return lag.isStale ? [seconds] : [];
  });
}

test("a broker that is always a little behind a busy controller is current", () => {
  expect(staleAt(...[0, 4, 8, 12, 16, 20].map((at): Response => [at, 100 * at + 500, 100 * at]))).toEqual([]);
});

test("so is one whose controller writes nothing, or names no offset", () => {
  expect(staleAt([0, 7, 7], [8, 7, 7], [16, 7, 7])).toEqual([]);
  expect(staleAt([0, -1, 7], [8, -1, 7], [16, -1, 7])).toEqual([]);
});

test("it is stale a session after the first offset that it has missed, even if it creeps on", () => {
  expect(staleAt([0, 10, 10], [2, 20, 10], [10, 30, 11], [11, 40, 12])).toEqual([11]);
});

test("it stays stale until it has what the previous response named", () => {
  expect(staleAt([0, 10, 5], [9, 20, 5], [11, 30, 10], [13, 40, 29], [15, 50, 40])).toEqual([9, 11, 13]);
});

test("a time without a controller neither makes it stale nor cures it", () => {
  expect(staleAt([0, 10, 9], [30, 12, 9], [38, 13, 9], [39, 14, 9], [70, -1, 9], [72, -1, 14])).toEqual([39, 70]);
});
