import { MemoryDisk } from "@blumfeld/host/disk";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { describe, expect, test } from "vitest";
import { seededRandom } from "../../base/index.ts";
import { checkBatches, type Reading, readAsync, readNow } from "./segment-reader.ts";

/** Small and large batches, some longer than the pieces that are read, so that piece boundaries fall in headers, in records and between batches. */
function manyBatches(seed: number): Buffer[] {
  const random = seededRandom(seed);
  const lengths = Array.from({ length: 300 }, () =>
    random.below(40) === 0 ? random.below(2_500_000) : random.below(9_000),
  );
  return lengths.map((length) => batchOf([{ value: random.bytes(length) }]));
}

function fileOf(batches: readonly Buffer[]): ReturnType<MemoryDisk["open"]> {
  const file = new MemoryDisk().open("/file", "create");
  file.write(batches, 0);
  return file;
}

describe("checkBatches", () => {
  test.each([1, 2, 3])("hands out each batch once and in order, read at once or ahead (seed %d)", async (seed) => {
    const batches = manyBatches(seed);
    const file = fileOf(batches);
    const sizes = batches.map((batch) => batch.length);
    const reading = (found: number[]): Reading<void> =>
      checkBatches(file, file.sizeBytes(), (buffer, at, size) => {
        const head = buffer.subarray(at, at + Math.min(size, 1024));
        expect(head.equals(batches[found.length]!.subarray(0, head.length))).toBe(true);
        found.push(size);
        return true;
      });
    const now: number[] = [];
    readNow(reading(now));
    expect(now).toEqual(sizes);
    const later: number[] = [];
    let bytes = 0;
    await readAsync(reading(later), async (count) => {
      bytes += count;
    });
    expect(later).toEqual(sizes);
    expect(bytes).toBe(file.sizeBytes());
  });

  test("ends before the first batch with a wrong bit, wherever the bit is, and before one that is cut", () => {
    const batches = manyBatches(4);
    const random = seededRandom(5);
    for (let round = 0; round < 12; round++) {
      const damaged = random.below(batches.length);
      const bytes = Buffer.from(batches[damaged]!);
      // The checksum does not cover the first 17 bytes, which hold the offset and the leader epoch.
      const at = 17 + random.below(bytes.length - 17);
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << random.below(8)), at);
      const file = fileOf(batches.with(damaged, bytes));
      let count = 0;
      readNow(checkBatches(file, file.sizeBytes(), () => ++count > 0));
      expect(count).toBe(damaged);
      // The file now ends inside the batch with the index `damaged`, so only the batches before this one are found.
      const end = batches.slice(0, damaged + 1).reduce((sum, batch) => sum + batch.length, 0);
      count = 0;
      readNow(checkBatches(fileOf(batches), end - 1 - random.below(60), () => ++count > 0));
      expect(count).toBe(damaged);
    }
  });
});
