import { expect, test } from "vitest";
import { DiskError } from "../../base/index.ts";
import { SectorReader } from "./sector-reader.ts";

const content = Buffer.alloc(13_000, "abcdefg");

test("a bad sector reads as zeros, and is not asked for again", async () => {
  let sectorReadCount = 0;
  const readAsync = async (target: Buffer, position: number): Promise<number> => {
    if (position === 4096) sectorReadCount++;
    if (position < 8192 && position + target.length > 4096) throw new DiskError("EIO", "file", "read");
    return content.copy(target, 0, position);
  };
  const reader = new SectorReader();
  for (const length of [9000, 20_000]) {
    const target = Buffer.alloc(length, 1);
    const count = await reader.read({ file: { readAsync } as never, position: 100, target });
    const expected = Buffer.from(content).fill(0, 4096, 8192);
    expect(target.subarray(0, count).equals(expected.subarray(100, 100 + length))).toBe(true);
  }
  const isBad = (position: number) => reader.hasBadSector({ position, endPosition: position + 1 });
  expect([[4095, 4096, 8191, 8192].filter(isBad), sectorReadCount]).toEqual([[4096, 8191], 2]);
});

test("more than 64 bad sectors, and other errors, are failures of the device", async () => {
  const read = (code: "EIO" | "EMFILE", sectorCount: number) => {
    const error = new DiskError(code, "file", "read");
    const file = { path: "file", readUncached: () => Promise.reject(error) } as never;
    return new SectorReader().read({ file, position: 0, target: Buffer.alloc(sectorCount * 4096) });
  };
  expect(await read("EIO", 64)).toBe(64 * 4096);
  await expect(read("EIO", 65)).rejects.toMatchObject({ code: "EIO", path: "file" });
  await expect(read("EMFILE", 1)).rejects.toMatchObject({ code: "EMFILE" });
});
