import { expect, test } from "vitest";
import { CheckPace } from "./check-pace.ts";

test.each([
  ["a pause of the worker does not put off the next check", [10, 600_000, 10], [3000, 3000, 3000]],
  ["checks that are always slow run less often", [200, 200, 10], [3000, 10_000, 3000]],
  ["a migration is found within ten intervals, however slow the checks are", [5000, 5000], [3000, 30_000]],
])("%s", (_, durations, intervals) => {
  const pace = new CheckPace(3000);
  expect(durations.map((tookMs) => pace.intervalAfter(tookMs))).toEqual(intervals);
});
