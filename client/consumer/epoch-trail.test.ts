// Tests which leader epoch is committed with an offset. `kafka-consumer-groups --describe --verbose` shows that epoch, and Java's client commits the same one.
import { expect, test } from "vitest";
import { EpochTrail } from "./epoch-trail.ts";

test("the epoch of the record before the offset is committed, not one that came with an offset looked up", () => {
  const epochs = new EpochTrail();
  epochs.begin(5, 3, true);
  expect([epochs.last, epochs.before(5)]).toEqual([3, -1]);
  epochs.note(4, 5);
  expect(epochs.before(6)).toBe(4);
  epochs.begin(6, 4);
  expect(epochs.before(6)).toBe(4);
});

test("a log that differs from an epoch long ago is read again from there, not from later", () => {
  for (const epochCount of [5, 33, 42, 200]) {
    const epochs = new EpochTrail();
    epochs.begin(0, -1);
    for (let epoch = 1; epoch <= epochCount; epoch++) epochs.note(epoch, 10 * epoch);
    const end = 10 * epochCount + 10;
    // The epochs that were read and those of the leader's log agree only up to the end of epoch 4, at offset 50. So the consumer has to read again from offset
    // 50, and `sameUntil` must not return a later offset.
    const same = epochs.sameUntil(end, 4, end);
    expect(same).toBeLessThanOrEqual(50);
    expect(epochs.sameUntil(end, epochCount - 1, end)).toBe(10 * epochCount);
    if (epochCount <= 32) expect(same).toBe(50);
  }
});

/** Reading has begun at offset 10, after a record of epoch 0. Epoch N begins at offset 10 × N. */
function trailUpTo(lastEpoch: number): EpochTrail {
  const epochs = new EpochTrail();
  epochs.begin(10, 0);
  for (let epoch = 1; epoch <= lastEpoch; epoch++) epochs.note(epoch, 10 * epoch);
  return epochs;
}

test("each offset gets the epoch of the record before it, and -1 if that record was never read", () => {
  const epochs = trailUpTo(3);
  expect([9, 10, 11, 20, 21, 99].map((offset) => epochs.before(offset))).toEqual([-1, 0, 1, 1, 2, 3]);
  expect([epochs.last, new EpochTrail().last]).toEqual([3, -1]);
});

test("batches without an epoch, with an earlier one or with the same one change nothing", () => {
  const epochs = trailUpTo(0);
  epochs.note(-1, 10);
  expect(epochs.last).toBe(0);
  epochs.note(2, 11);
  epochs.note(1, 12);
  expect(epochs.last).toBe(2);
  epochs.note(3, 20);
  for (let offset = 21; offset < 60; offset++) epochs.note(3, offset);
  expect(epochs.sameUntil(60, 2, 60)).toBe(20);
});

test("epoch 0 is an epoch", () => {
  const epochs = new EpochTrail();
  epochs.note(0, 0);
  expect(epochs.last).toBe(0);
});

test.each([
  [32, 1, 20],
  [33, 1, 20],
  [34, 1, 10],
  [34, 2, 30],
])("of %i epochs the last 32 are exact: a log that has none after %i agrees until %i", (count, epoch, offset) => {
  expect(trailUpTo(count).sameUntil(1000, epoch, 1000)).toBe(offset);
});

test("the logs agree neither beyond the leader's end nor beyond what was read", () => {
  expect([trailUpTo(2).sameUntil(30, 2, 25), trailUpTo(2).sameUntil(30, 2, 35)]).toEqual([25, 30]);
  expect(trailUpTo(33).before(15)).toBe(-1);
  expect(trailUpTo(32).before(15)).toBe(1);
});

test.each([
  [21, 2],
  [20, 1],
  [10, 0],
  [9, 7],
])("after a cut at %i, the last record has the epoch %i", (offset, epoch) => {
  const epochs = trailUpTo(3);
  epochs.cut(offset, 7);
  expect([epochs.last, epochs.before(offset)]).toEqual([epoch, epoch]);
});

test("a cut before an offset that was looked up gives an epoch to commit", () => {
  const epochs = new EpochTrail();
  epochs.begin(10, 3, true);
  epochs.cut(5, 2);
  expect(epochs.before(5)).toBe(2);
});

test.each([
  ["a new beginning", (epochs: EpochTrail) => epochs.begin(10, 0), 50],
  ["a cut at their start", (epochs: EpochTrail) => epochs.cut(10, 0), 50],
  ["a cut behind their start", (epochs: EpochTrail) => epochs.cut(11, 1), 10],
])("merged epochs count after %s only if their records still do", (_, change, same) => {
  const epochs = trailUpTo(40);
  change(epochs);
  expect(epochs.sameUntil(50, 0, 50)).toBe(same);
});
