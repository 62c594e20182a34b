// Tests that impossible ranges of acquired records, from a faulty broker, are refused at once.

import { costOfCalls } from "@blumfeld/testing/support/counted-work.ts";
import { expect, test } from "vitest";
import { acquiredOffsets } from "./acquired-records.ts";

const range = (firstOffset: bigint, lastOffset: bigint) => ({ firstOffset, lastOffset, deliveryCount: 1 });

test("ranges that touch and gaps between them", () => {
  expect(acquiredOffsets([range(3n, 4n), range(5n, 5n), range(9n, 10n)])).toEqual(new Set([3, 4, 5, 9, 10]));
});

test.each([
  ["more than anybody acquires", [range(0n, 2n ** 40n)]],
  [
    "many ranges that are too much together",
    Array.from({ length: 200 }, (_, at) => range(BigInt(at) * 1000n, BigInt(at) * 1000n + 999n)),
  ],
  [
    "one that ends before it begins, which would make another look small",
    [range(10n ** 12n, 0n), range(0n, 10n ** 12n)],
  ],
  ["offsets beyond what a number holds", [range(2n ** 60n, 2n ** 60n)]],
  ["negative offsets", [range(-5n, -1n)]],
])("%s", (_what, ranges) => {
  let outcome: unknown;
  const addedCount = costOfCalls(Set.prototype, "add", () => {
    outcome = acquiredOffsets(ranges);
  });
  expect(outcome).toHaveProperty("problem");
  expect(addedCount).toBe(0);
});
