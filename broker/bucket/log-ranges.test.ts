// How a log is divided into ranges, and that an object holds exactly their bytes or is not stored.
import { DiskError, mebibyte } from "@blumfeld/core/base";
import type { LogSlice } from "@blumfeld/core/log";
import { crc32c, offsetOf } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { type LogRange, logRangesOf, uploadRanges } from "./log-ranges.ts";
import { ObjectUploader } from "./object-uploader.ts";
import { bucketWorld, LedPartition } from "./test-support/index.ts";

const offsetsOf = (logRanges: readonly LogRange[]) =>
  logRanges.map(({ firstOffset, nextOffset }) => [firstOffset, nextOffset]);
const throwing = (error: Error) => (): never => {
  throw error;
};
const diskError = new DiskError("EIO", "/data", "read");

function setUp(...valueBytes: number[]) {
  const world = bucketWorld();
  const partition = new LedPartition();
  partition.write(...valueBytes);
  const send = (logRanges: readonly LogRange[]) =>
    uploadRanges(world.parts, new ObjectUploader(world.parts), logRanges, world.time.nowMs + 1);
  return { ...world, partition, log: partition.leaderLog, send };
}

test("ranges have whole batches and at most 512 KiB, unless one batch is larger, and arrive unchanged", async () => {
  const { bucket, log, partition, parts, send } = setUp(200_000, 200_000, 200_000, 600_000, 10, 10);
  const logRanges = logRangesOf(log, 0, 5, 8 * mebibyte);
  expect(offsetsOf(logRanges).join(" ")).toBe("0,2 2,3 3,4 4,5");
  const places = await send(logRanges);
  const object = await bucket.readWhole("transit/c/2/7-0");
  expect(object.equals(partition.bytesOf({ firstOffset: 0, nextOffset: 5 }))).toBe(true);
  expect(places).toHaveLength(4);
  for (const place of places!) {
    const bytes = partition.bytesOf(place);
    expect(object.subarray(place.position, place.position + place.sizeBytes).equals(bytes)).toBe(true);
    expect(place).toMatchObject({ object: "7-0", crc: crc32c(bytes) });
  }
  expect(parts.buffers.givenBytes).toBe(0);
  const firstBytes = places![0]!.sizeBytes;
  expect([firstBytes, firstBytes + 1].map((bytesMax) => logRangesOf(log, 0, 5, bytesMax).length)).toEqual([1, 2]);
});

test.each([1, 2, 3, 7, 1000])("a range before a gap of %i offsets ends where the follower's log will end", (gap) => {
  const { log, partition } = setUp(10, 10, 10, 10, 300_000);
  partition.append(300_000, 5 + gap);
  partition.flush();
  expect(offsetsOf(logRangesOf(log, 0, 6 + gap, mebibyte))).toEqual([
    [0, 5],
    [5, 6 + gap],
  ]);
  expect(offsetsOf(logRangesOf(log, 4, 5 + gap, mebibyte))).toEqual([[4, 5]]);
});

test("ranges end where the log cannot be read, but a bug is not hidden", () => {
  const { log } = setUp(10);
  expect(offsetsOf(logRangesOf(log, 0, 9, mebibyte))).toEqual([[0, 1]]);
  expect(logRangesOf(log, 5, 9, mebibyte)).toEqual([]);
  log.endOffsetOf = () => offsetOf(0);
  expect(logRangesOf(log, 0, 1, mebibyte)).toEqual([]);
  log.read = throwing(diskError);
  expect(logRangesOf(log, 0, 1, mebibyte)).toEqual([]);
  log.read = throwing(new TypeError("bug"));
  expect(() => logRangesOf(log, 0, 1, mebibyte)).toThrow("bug");
});

test("a damaged batch is not uploaded", async () => {
  const { bucket, log, send } = setUp(10, 10);
  log.forCleaner.segments[0]!.log.write([Buffer.from("damage")], 68);
  expect([await send(logRangesOf(log, 0, 2, mebibyte)), bucket.puts]).toEqual([null, []]);
});

function rangesReadBy(read: (how: string) => number, sizeBytes = 10, isRecent = true): LogRange[] {
  const file = { path: "log", read: () => read("at once"), readAsync: async () => read("later") };
  const slice = { file, position: 0, sizeBytes, isRecent } as unknown as LogSlice;
  return [{ firstOffset: 0, nextOffset: 1, slice, isSound: () => true }];
}

test("nothing is stored if the file is shorter or fails, and nothing is pointed to if the upload fails", async () => {
  const { bucket, parts, send } = setUp();
  expect(await send(rangesReadBy(() => 9))).toBeNull();
  expect(await send(rangesReadBy(throwing(diskError)))).toBeNull();
  await expect(send(rangesReadBy(throwing(new TypeError("bug"))))).rejects.toThrow("bug");
  expect(bucket.puts).toEqual([]);
  bucket.usual = "refusal";
  expect(await send(rangesReadBy(() => 10))).toBeNull();
  expect(parts.buffers.givenBytes).toBe(0);
});

test.each([
  [65_535, true, "at once"],
  [65_536, true, "later"],
  [10, false, "later"],
])("%i bytes (in the page cache: %s) are read %s", async (sizeBytes, isRecent, expected) => {
  const reads: string[] = [];
  await setUp().send(rangesReadBy((how) => reads.push(how), sizeBytes, isRecent));
  expect(reads).toEqual([expected]);
});
