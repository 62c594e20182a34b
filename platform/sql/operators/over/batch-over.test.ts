// Compares moving frames with their rows, and counts the work that they take.
import { sum } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { Aggregates, type Aggregation } from "../aggregates/aggregates.ts";
import { rowKinds } from "../base/row.ts";
import { endOfInput } from "../base/row-operator.ts";
import { BatchOver } from "./batch-over.ts";

const numbers = Array.from({ length: 30 }, (_, at) => at);

function movingSums(from: number, to: number, canRetract: boolean) {
  let addCount = 0;
  const aggregation: Aggregation = {
    create: () => 0,
    add(total, [value]) {
      addCount++;
      return (total as number) + (value as number);
    },
    retract: canRetract ? (total, [value]) => (total as number) - (value as number) : null,
    merge: (total, other) => (total as number) + (other as number),
    result: (total) => total,
  };
  const operator = new BatchOver({
    partitionBy: [],
    order: (one, other) => (one[0] as number) - (other[0] as number),
    frame: { unit: "ROWS", from, to },
    rangeOf: null,
    calls: [0],
    aggregates: new Aggregates([{ aggregation, args: [(row) => row[0]], filter: null }]),
  });
  const sums: unknown[] = [];
  operator.inlineCountMax = Number.POSITIVE_INFINITY;
  operator.output = { onRow: (_, row) => void sums.push(row[1]), onWatermark() {}, onIdle() {} };
  for (const number of numbers) operator.onRow(rowKinds.insert, [number]);
  operator.onWatermark(endOfInput);
  return { addCount, sums };
}

test.each([
  ["a running total", Number.NEGATIVE_INFINITY, 0],
  ["the rest of the partition", 0, Number.POSITIVE_INFINITY],
  ["a narrow frame", -2, 0],
  ["a frame that becomes empty", 2, 4],
])("%s has its own rows, and adds each only once if it can retract", (_, from, to) => {
  const wanted = numbers.map((at) => sum(numbers, (number) => (number >= at + from && number <= at + to ? number : 0)));
  const retracting = movingSums(from, to, true);
  expect(retracting.sums).toEqual(wanted);
  expect(retracting.addCount).toBeLessThanOrEqual(numbers.length);
  expect(movingSums(from, to, false).sums).toEqual(wanted);
});
