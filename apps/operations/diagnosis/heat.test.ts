// Which partitions are hot by their bytes.
import { expect, test } from "vitest";
import { byteHeats } from "./heat.ts";

test.each<[string, number[], number[] | null, object[]]>([
  ["large records", [500, 500, 500], [1e4, 5e6, 1e4], [{ partition: 1, recordBytes: 10_000, otherRecordBytes: 20 }]],
  ["a few huge records", [50, 1], [5e7, 1e6], [{ partition: 0, otherRecordBytes: 1e6 }]],
  ["the only records", [0, 9, 0], [0, 9e6, 0], [{ partition: 1, topicShare: 1, otherRecordBytes: null }]],
  ["a few records that are uneven by chance", [9, 3, 3], [9e6, 3e6, 3e6], []],
  ["a partition that is hot by its records", [5000, 100, 100], [5e7, 1e3, 1e3], []],
  ["too few bytes", [50, 50, 50], [2e5, 1e3, 1e3], []],
  ["a single partition", [9], [9e6], []],
  ["unknown sizes", [500, 500], null, []],
])("%s", (_, counts, bytes, heats) => {
  expect(byteHeats(counts, bytes)).toMatchObject(heats);
});
