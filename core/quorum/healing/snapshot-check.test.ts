import { MemoryDisk } from "@blumfeld/host/disk";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { mebibyte } from "../../base/index.ts";
import { batchSizeAt, batchStamp } from "../../model/index.ts";
import { writeSnapshotNow } from "../base/snapshot-writer.ts";
import { isSnapshotSound, isSnapshotSoundAsync } from "./snapshot-check.ts";

const disk = new MemoryDisk();
disk.makeDirectory("/log");
writeSnapshotNow(
  disk,
  "/log",
  { id: { endOffset: 4, epoch: 1 }, lastContainedMs: 0, nowMs: 0, quorum: null },
  [],
  "empty",
);
const empty = Buffer.from(disk.readFile("/log/empty"));
const header = empty.subarray(0, batchSizeAt(empty, 0));
const footer = empty.subarray(header.length);
batchStamp(footer, 0, 2, 1);
const body = (length: number) => batchOf([{ value: Buffer.alloc(length, 9) }], { baseOffset: 1 });

test.each([
  ["a batch that is larger than a piece", [header, body(mebibyte), footer], true],
  ["a missing batch", [header, footer], false],
  ["no footer", [header, body(1)], false],
  ["only a header", [header], false],
  ["a byte behind its footer", [header, body(1), footer, Buffer.of(1)], false],
])("a snapshot with %s", async (_name, batches, isSound) => {
  disk.writeFileAtomic("/log/file", Buffer.concat(batches));
  const paced: number[] = [];
  expect(await isSnapshotSoundAsync(disk, "/log/file", async (bytes) => void paced.push(bytes))).toBe(isSound);
  expect([isSnapshotSound(disk, "/log/file"), paced.length]).toEqual([isSound, isSound ? 3 : 1]);
});
