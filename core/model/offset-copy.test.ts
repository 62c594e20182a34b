// When the copy of an offset gets a new date, and what its date proves.
import { expect, test } from "vitest";
import { mayHaveExpired, needsNewDate, offsetCopyAgeMsMax } from "./offset-copy.ts";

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
