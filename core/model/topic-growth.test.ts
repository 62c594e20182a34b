import { expect, test } from "vitest";
import { growthOf, growthsText, parseGrowths } from "./topic-growth.ts";

test("growths are read in their order, and each partition belongs to the one that has added it", () => {
  const growths = parseGrowths(" 6@20, 3")!;
  expect(growthsText(growths)).toBe("3@0,6@20");
  expect([2, 3, 5, 6].map((partition) => growthOf(growths, partition)?.parentCount)).toEqual([undefined, 3, 3, 6]);
});

test.each(["0", "3,", "3@", "three", "-1"])("%s is not valid", (text) => {
  expect(parseGrowths(text)).toBeNull();
});
