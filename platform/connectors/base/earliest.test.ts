// Tests the joint time of a source's parts.
import { expect, test } from "vitest";
import { earliestMs } from "./earliest.ts";

test("the earliest time counts, if there are parts and each has one", () => {
  expect([[7, 5, 6], [5, null], [null, 5], []].map(earliestMs)).toEqual([5, null, null, null]);
});
