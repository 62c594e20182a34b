// When the copy of an offset gets a new date, and what its date proves.
import { expect, test, vi } from "vitest";
import {
  continuationOf,
  needsNewDate,
  type OffsetCopy,
  offsetCopyAgeMsMax,
  offsetsRetentionMs,
} from "./offset-copy.ts";

const mayHaveExpired = (copy: OffsetCopy, nowMs: number, retentionMs: number | null): boolean =>
  continuationOf({ copy, groupOffset: null, nowMs, retentionMs }) === "copy";

test.each([
  [null, false, "anew"],
  [4, false, "group"],
  [null, true, "copy"],
  [4, true, "copy"],
  [5, true, "group"],
  [6, true, "group"],
])(
  "with the group at %s and a young copy at 5 (inherited: %s), the result is %s",
  (groupOffset, isInherited, wanted) => {
    const copy = { topicId: "a", offset: 5, committedMs: 0 };
    expect(continuationOf({ copy, groupOffset, isInherited, nowMs: 1, retentionMs: 600 })).toBe(wanted);
  },
);

test("a copy is dated anew if its date is missing, old, or from a clock that was ahead", () => {
  const ages = [-offsetCopyAgeMsMax, 1 - offsetCopyAgeMsMax, offsetCopyAgeMsMax - 1, offsetCopyAgeMsMax];
  expect(ages.map((ageMs) => needsNewDate({ committedMs: 1e12 }, 1e12 + ageMs))).toEqual([true, false, false, true]);
  expect(needsNewDate({}, 0)).toBe(true);
});

test("a date from a clock that was ahead does not show that a rest was short", () => {
  const weekMs = 7 * 86_400_000;
  const ages = [-offsetCopyAgeMsMax, 1 - offsetCopyAgeMsMax, weekMs / 2 - 1, weekMs / 2];
  const copy = { topicId: "a", offset: 1, committedMs: 1e12 };
  expect(ages.map((ageMs) => mayHaveExpired(copy, 1e12 + ageMs, weekMs))).toEqual([true, false, false, true]);
  expect(mayHaveExpired(copy, 1e12 - 30_000, 60_000)).toBe(true);
});

test("an offset may have expired after half the retention, or if its date is unknown", () => {
  const undated = { topicId: "a", offset: 1 };
  const copy = { ...undated, committedMs: 1000 };
  expect([700, 701, 1299, 1300].map((nowMs) => mayHaveExpired(copy, nowMs, 600))).toEqual([true, false, false, true]);
  expect(mayHaveExpired(undated, 1000, 600)).toBe(true);
});

test("if the retention is unknown, a deletion counts for twelve hours", () => {
  const copy = { topicId: "a", offset: 1, committedMs: 0 };
  expect([43_199_999, 43_200_000].map((nowMs) => mayHaveExpired(copy, nowMs, null))).toEqual([false, true]);
});

test.each([
  ["2", 120_000],
  [null, null],
])("one broker is asked for the retention, and %s minutes give %s", async (value, wanted) => {
  const name = "offsets.retention.minutes";
  const describeConfigs = vi.fn(async () => [
    {
      entries: [
        { name: "other", value: "9" },
        { name, value },
      ],
    },
  ]);
  const describeCluster = async () => ({ nodes: [{ nodeId: 4 }, { nodeId: 5 }] });
  expect(await offsetsRetentionMs({ describeCluster, describeConfigs })).toBe(wanted);
  expect(describeConfigs).toHaveBeenCalledWith([{ type: "broker", name: "4" }], { keys: [name] });
});
