// How a further gap is added to the ranges of a notice.
import { expect, test } from "vitest";
import { gapRangesText, withGapRange } from "./gap-ranges.ts";

test.each([
  [1, 8, "1 to 8, 10 to 20, 30 to 40"],
  [1, 9, "1 to 20, 30 to 40"],
  [12, 13, "10 to 20, 30 to 40"],
  [21, 29, "10 to 40"],
  [5, 50, "5 to 50"],
  [41, 45, "10 to 20, 30 to 45"],
])("the gap from %i to %i gives %s", (first, last, wanted) => {
  expect(gapRangesText(withGapRange({ text: "offsets 10 to 20, 30 to 40" }, [first, last]))).toBe(wanted);
});

test("beyond eight ranges the first ones and the latest stay, and the text remembers that there were others", () => {
  let offsets = withGapRange(undefined, [0, 1]);
  for (let first = 10; first <= 80; first += 10) {
    expect(offsets.hasMore).toBe(false);
    offsets = withGapRange({ text: "", offsets }, [first, first + 1]);
  }
  expect(offsets.ranges.map(([first]) => first)).toEqual([0, 10, 20, 30, 40, 50, 60, 80]);
  expect(gapRangesText(withGapRange({ text: gapRangesText(offsets) }, [0, 99]))).toBe("0 to 99 and others");
});
