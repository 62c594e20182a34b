import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { IndexCheck } from "./index-check.ts";

function int32s(numbers: number[]): Buffer {
  const bytes = Buffer.alloc(4 * numbers.length);
  for (const [index, value] of numbers.entries()) bytes.writeInt32BE(value, 4 * index);
  return bytes;
}

/** The batches have two offsets each from 10 on, and lie 100 bytes apart. A timestamp in `times` takes two numbers. */
function checked(offsets: number[], times: number[], timestamps = [50, 70, 60]): IndexCheck {
  const check = new IndexCheck({ offsets: int32s(offsets), times: int32s(times), aborted: int32s([]) }, 10);
  for (const [index, timestamp] of timestamps.entries()) {
    const batch = batchOf([{ timestamp }, { timestamp }], { baseOffset: 10 + 2 * index });
    check.visit(Buffer.concat([Buffer.alloc(3), batch]), 100 * index, 3);
  }
  return check;
}

test.each([
  [[], [], true, false],
  [[3, 100, 5, 200, 0, 0], [], true, true],
  [[5, 100], [], true, false],
  [[3, 200], [], false, true],
  [[3, 101], [], false, false],
  [[4, 100], [], false, false],
  [[], [0, 50, 0, 0, 70, 3, 0, 0, 0], true, false],
  [[], [0, 70, 4], true, true],
  [[], [0, 60, 5], false, false],
  [[], [0, 70, 1], false, false],
  [[], [0, 50, 2], false, false],
])("the indexes %j and %j are right: %s; name the last batch: %s", (offsets, times, isRight, namesLastBatch) => {
  const check = checked(offsets, times);
  expect([check.isRight, check.namesLastBatch]).toEqual([isRight, namesLastBatch]);
});

test.each([
  [[3, 100], [0, 70, 3], false],
  [[3, 100, 6, 300], [], true],
  [[6, 299], [], false],
  [[5, 300], [], false],
  [[10, 300], [], false],
  [[], [0, 70, 3, 0, 71, 9], true],
  [[], [0, 70, 9], false],
  [[], [0, 71, 5], false],
])("the indexes %j and %j name a lost batch: %s", (offsets, times, isLost) => {
  expect(checked(offsets, times).namesLostBatch(300, 16, 20)).toBe(isLost);
});

test("preallocated zeros name no batch, and a first batch needs no entry", () => {
  expect(checked([0, 0], [0, 0, 0], []).namesLostBatch(0, 10, 20)).toBe(false);
  expect(checked([], [0, 1, 0], []).namesLostBatch(0, 10, 20)).toBe(true);
  expect([[], [50]].map((timestamps) => checked([], [], timestamps).namesLastBatch)).toEqual([true, true]);
});
