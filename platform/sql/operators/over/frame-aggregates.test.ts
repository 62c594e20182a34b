// Compares moving frames with their rows, and counts the work that they take.
import { expect, test } from "vitest";
import { Aggregates, type Aggregation } from "../aggregates/aggregates.ts";
import { FrameAggregates } from "./frame-aggregates.ts";

const rowCount = 3000;
const rows = Array.from({ length: rowCount }, (_, at) => [at]);
const sumBelow = (end: number): number => (end * (end - 1)) / 2;

test.each<[string, (at: number) => [from: number, last: number]]>([
  ["a running total", (at) => [0, at]],
  ["the rest of the partition", (at) => [at, rowCount - 1]],
  ["a narrow frame", (at) => [Math.max(at - 2, 0), at]],
  ["a frame that is wider than a block", (at) => [Math.max(at - 1100, 0), at]],
  ["a frame that jumps", (at) => [at - (at % 7), Math.min(at - (at % 7) + 20, rowCount - 1)]],
  ["a frame that becomes empty", (at) => [at + 2, Math.min(at + 4, rowCount - 1)]],
])("%s has its own rows, and adds each at most three times", (_, frameAt) => {
  let addCount = 0;
  const exact: Aggregation = {
    create: () => 0,
    add: (sum, [value]) => (sum as number) + (value as number),
    retract: (sum, [value]) => (sum as number) - (value as number),
    merge: (sum, other) => (sum as number) + (other as number),
    result: (sum) => sum,
  };
  const rounded: Aggregation = {
    ...exact,
    isRounded: true,
    retract: null,
    add(sum, args) {
      addCount++;
      return exact.add(sum, args);
    },
  };
  const frames = new FrameAggregates(
    new Aggregates([rounded, exact].map((aggregation) => ({ aggregation, args: [(row) => row[0]], filter: null }))),
  );
  const results = rows.map((_row, at) => {
    Array.from(frames.moveTo(rows, frameAt(at)));
    return [frames.result(0), frames.result(1)];
  });
  const wanted = rows.map((_row, at) => {
    const [from, last] = frameAt(at);
    const sum = last < from ? 0 : sumBelow(last + 1) - sumBelow(from);
    return [sum, sum];
  });
  expect(results).toEqual(wanted);
  expect(addCount).toBeLessThanOrEqual(3 * rowCount);
});
