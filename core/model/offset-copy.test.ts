// When the copy of an offset gets a new date.
import { expect, test } from "vitest";
import { needsNewDate, offsetCopyAgeMsMax } from "./offset-copy.ts";

test("a copy is dated anew if its date is missing, old, or from a clock that was ahead", () => {
  const ages = [-offsetCopyAgeMsMax, 1 - offsetCopyAgeMsMax, offsetCopyAgeMsMax - 1, offsetCopyAgeMsMax];
  expect(ages.map((ageMs) => needsNewDate({ committedMs: 1e12 }, 1e12 + ageMs))).toEqual([true, false, false, true]);
  expect(needsNewDate({}, 0)).toBe(true);
});
