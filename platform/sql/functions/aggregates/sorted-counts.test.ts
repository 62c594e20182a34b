import { seededRandom } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { SortedCounts } from "./sorted-counts.ts";

test("each place has the number that a sorted list has there, while numbers come and go", () => {
  const random = seededRandom(2);
  const sorted = new SortedCounts();
  const all = Array.from({ length: 6000 }, (_, at) => (at % 999 === 0 ? Number.NaN : random.below(5000) - 2500));
  for (const number of all) sorted.change(number, 1);
  for (const isGone of [(number: number) => number % 3 === 0, (number: number) => number < 1000, Number.isNaN]) {
    expect(Array.from({ length: sorted.total }, (_, at) => sorted.at(at))).toEqual([...Float64Array.from(all).sort()]);
    for (const number of all.splice(0)) isGone(number) ? sorted.change(number, -1) : all.push(number);
  }
  expect(sorted.total).toBe(all.length);
});

test("a negative zero that was taken back does not stand for a positive one", () => {
  const sorted = new SortedCounts();
  sorted.change(-0, 1);
  sorted.change(0, 1);
  sorted.change(-0, -1);
  expect([sorted.total, sorted.at(0)]).toEqual([1, 0]);
});
