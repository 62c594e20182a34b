import { MemoryDisk } from "@blumfeld/host/disk";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { batchAt } from "../../model/index.ts";
import { flippedBatchSize, hasWrongLength, isOneBit, sectorEndOf } from "./flipped-bit.ts";

const batchFrom = (baseOffset: number, value = "value") => batchOf([{ value }, { value }], { baseOffset });
const sound = batchFrom(6);

function fileWith(position: number, ...batches: Buffer[]) {
  const disk = new MemoryDisk();
  disk.writeFileAtomic("/log", Buffer.concat([Buffer.alloc(position, 9), ...batches]));
  return disk.open("/log", "read");
}

function flipped(batch: Buffer, ...flips: [at: number, mask: number][]): Buffer {
  const copy = Buffer.from(batch);
  for (const [at, mask] of flips) copy[at]! ^= mask;
  return copy;
}

test("single bits, and the ends of sectors", () => {
  expect([0n, 1n, 2n, 3n, 4n, 6n].filter(isOneBit)).toEqual([1n, 2n, 4n]);
  expect([0, 511, 512].map(sectorEndOf)).toEqual([512, 512, 1024]);
});

test("one wrong bit is recognised in each byte, unless only zeros follow it in its sector", () => {
  for (let at = 0; at < sound.length; at++) {
    if (at >= batchAt.partitionLeaderEpoch && at < batchAt.magic) continue;
    for (const mask of [1, 2, 0x80]) {
      const bytes = flipped(sound, [at, mask]);
      // The wrong byte is the last of its sector.
      const position = 511 - at;
      const size = flippedBatchSize(fileWith(position, bytes, batchFrom(8)), position, 6);
      expect(size, `${at} ${mask}`).toBe(bytes[at] === 0 ? null : sound.length);
    }
  }
});

test.each<[string, Buffer[], number | null]>([
  ["no wrong bit", [sound], null],
  ["two in the offset", [flipped(sound, [6, 3])], null],
  ["one in the offset and one in the magic byte", [flipped(sound, [7, 1], [16, 1])], null],
  ["one in the offset and one in a record", [flipped(sound, [6, 1], [70, 1])], null],
  ["one in the length and one in a record", [flipped(sound, [10, 1], [70, 1])], null],
  ["two in the checksum", [flipped(sound, [18, 3])], null],
  ["one in the offset, and no last byte", [flipped(sound, [6, 1]).subarray(0, -1)], null],
  ["one in a record, and no last byte", [flipped(sound, [70, 1]).subarray(0, -1)], null],
  ["one in the length, before a gap", [flipped(sound, [10, 1]), batchFrom(9)], null],
  ["one in the length, at the file's end", [flipped(sound, [10, 1])], sound.length],
  ["one beside an empty sector", [flipped(batchFrom(6, "\0".repeat(512)), [30, 1])], null],
])("a batch with %s", (_name, batches, size) => {
  expect(flippedBatchSize(fileWith(100, ...batches), 100, 6)).toBe(size);
});

test("a batch that is too long only by its length field is told from a cut one", () => {
  const long = flipped(sound, [9, 7]);
  const isWhole = (...batches: Buffer[]) => hasWrongLength(fileWith(100, ...batches), 100);
  expect([isWhole(long), isWhole(long, batchFrom(8))]).toEqual([true, true]);
  expect([isWhole(long.subarray(0, -1)), isWhole(long.subarray(0, 20))]).toEqual([false, false]);
  expect(isWhole(long, Buffer.of(1))).toBe(false);
});
