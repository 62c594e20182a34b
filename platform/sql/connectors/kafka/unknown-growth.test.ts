import { partitioners } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { unknownGrowthOf } from "./unknown-growth.ts";

const keys = Array.from({ length: 60 }, (_, at) => Buffer.from(`parcel-${at}`));
const written = (counts: readonly number[], name: keyof typeof partitioners = "murmur2") =>
  counts.flatMap((count) => keys.map((key) => ({ key, partition: partitioners[name](key, count)! })));

test.each([
  [[6], [], null],
  [[3, 6], [3], null],
  [[3, 6], [], { earlierCounts: [3] }],
  [[3, 6, 12], [6], { earlierCounts: [3, 6] }],
  [[3, 4], [3], { earlierCounts: null }],
])("a topic that has had %j partitions, of which %j are recorded", (counts, recorded, wanted) => {
  const marks = recorded.map((parentCount) => ({ parentCount, timeMs: 0 }));
  for (const name of ["murmur2", "crc32"] as const)
    expect(unknownGrowthOf(written(counts, name), counts.at(-1)!, marks)).toEqual(wanted);
});

test("keys that a program has placed itself are no sign of growth", () => {
  const placed = keys.map((key, at) => ({ key, partition: at % 6 }));
  expect(unknownGrowthOf(placed, 6, [])).toBeNull();
});
