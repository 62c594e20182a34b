import { fileOf, pairBytes, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test, vi } from "vitest";
import type { Offset } from "../../model/index.ts";
import { type LogSlice, soundBytes } from "../index.ts";

/** Reads from the segment at 8, which has four batches. Returns how many are sound, and whether a check was asked for. */
function read({ disk, log }: TestReplica, count: number, harm: () => void = () => {}): [number, boolean] {
  const options = { bytesMax: Math.floor(count * pairBytes), upTo: log.logEndOffset, minOneBatch: true };
  const slice = log.read(8 as Offset, options) as LogSlice;
  const suspect = vi.spyOn(log, "suspect").mockClear().mockResolvedValue();
  harm();
  const sizeBytes = soundBytes(log, slice, disk.readFile(fileOf(8)).subarray(0, slice.sizeBytes));
  return [sizeBytes / pairBytes, suspect.mock.calls.length > 0];
}

test.each([1, 1.5, 3, 4])("a read of %d sound batches causes no check", async (count) => {
  expect(read(await TestReplica.filled(), count)).toEqual([Math.floor(count), false]);
});

test.each([
  ["the first batch's length", 1, 11, 7, 0],
  ["the next batch's length", 3, 3 * pairBytes + 11, 7, 3],
  ["the sign of the next batch's length", 1, pairBytes + 8, 7, 1],
  ["a record", 4, pairBytes + 70, 0, 1],
  ["the offset of the slice's last batch", 2, pairBytes + 7, 0, 1],
  ["the offset of the segment's last batch", 4, 3 * pairBytes + 7, 0, 3],
])("a flip in %s causes a check", async (_name, count, position, bit, soundCount) => {
  const replica = await TestReplica.filled();
  expect(read(replica, count, () => replica.flip(fileOf(8), position, bit))).toEqual([soundCount, true]);
});

test("a file that is cut inside a batch causes a check", async () => {
  const replica = await TestReplica.filled();
  expect(read(replica, 4, () => replica.disk.open(fileOf(8), "append").truncate(2 * pairBytes - 1))).toEqual([1, true]);
});

test("known damage causes no further check, unless a batch reaches into its offsets", async () => {
  const replica = await TestReplica.filled();
  replica.flip(fileOf(8), 2 * pairBytes + 8);
  await replica.scrub();
  expect(read(replica, 4)).toEqual([2, false]);
  expect(read(replica, 4, () => replica.flip(fileOf(8), pairBytes + 7))).toEqual([1, true]);
});
