// How a log is divided into ranges, and that an object holds exactly their bytes or is not stored.
import { DiskError, mebibyte } from "@blumfeld/core/base";
import type { LogSlice } from "@blumfeld/core/log";
import { crc32c, offsetOf } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { type Cargo, cargoOf, ship } from "./shipment.ts";
import { bucketWorld, LedPartition } from "./test-support/index.ts";
import { Uploads } from "./uploads.ts";

const offsetsOf = (cargo: readonly Cargo[]) => cargo.map(({ firstOffset, nextOffset }) => [firstOffset, nextOffset]);
const throwing = (error: Error) => (): never => {
  throw error;
};
const diskError = new DiskError("EIO", "/data", "read");

function setUp(...valueBytes: number[]) {
  const world = bucketWorld();
  const partition = new LedPartition();
  partition.write(...valueBytes);
  const send = (cargo: readonly Cargo[]) => ship(world.parts, new Uploads(world.parts), cargo, world.time.nowMs + 1);
  return { ...world, partition, log: partition.leaderLog, send };
}

test("ranges have whole batches and at most 512 KiB, unless one batch is larger, and arrive unchanged", async () => {
  const { bucket, log, partition, parts, send } = setUp(200_000, 200_000, 200_000, 600_000, 10, 10);
  const cargo = cargoOf(log, 0, 5, 8 * mebibyte);
  expect(offsetsOf(cargo).join(" ")).toBe("0,2 2,3 3,4 4,5");
  const places = await send(cargo);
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
  expect([firstBytes, firstBytes + 1].map((bytesMax) => cargoOf(log, 0, 5, bytesMax).length)).toEqual([1, 2]);
});

test.each([1, 2, 3, 7, 1000])("a range before a gap of %i offsets ends where the follower's log will end", (gap) => {
  const { log, partition } = setUp(10, 10, 10, 10, 300_000);
  partition.append(300_000, 5 + gap);
  partition.flush();
  expect(offsetsOf(cargoOf(log, 0, 6 + gap, mebibyte))).toEqual([
    [0, 5],
    [5, 6 + gap],
  ]);
  expect(offsetsOf(cargoOf(log, 4, 5 + gap, mebibyte))).toEqual([[4, 5]]);
});

test("ranges end where the log cannot be read, but a bug is not hidden", () => {
  const { log } = setUp(10);
  expect(offsetsOf(cargoOf(log, 0, 9, mebibyte))).toEqual([[0, 1]]);
  expect(cargoOf(log, 5, 9, mebibyte)).toEqual([]);
  log.endOffsetOf = () => offsetOf(0);
  expect(cargoOf(log, 0, 1, mebibyte)).toEqual([]);
  log.read = throwing(diskError);
  expect(cargoOf(log, 0, 1, mebibyte)).toEqual([]);
  log.read = throwing(new TypeError("bug"));
  expect(() => cargoOf(log, 0, 1, mebibyte)).toThrow("bug");
});

function cargoReadBy(read: (how: string) => number, sizeBytes = 10, isRecent = true): Cargo[] {
  const file = { path: "log", read: () => read("at once"), readLater: async () => read("later") };
  const slice = { file, position: 0, sizeBytes, isRecent } as unknown as LogSlice;
  return [{ firstOffset: 0, nextOffset: 1, slice }];
}

test("nothing is stored if the file is shorter or fails, and nothing is pointed to if the upload fails", async () => {
  const { bucket, parts, send } = setUp();
  expect(await send(cargoReadBy(() => 9))).toBeNull();
  expect(await send(cargoReadBy(throwing(diskError)))).toBeNull();
  await expect(send(cargoReadBy(throwing(new TypeError("bug"))))).rejects.toThrow("bug");
  expect(bucket.puts).toEqual([]);
  bucket.usual = "refusal";
  expect(await send(cargoReadBy(() => 10))).toBeNull();
  expect(parts.buffers.givenBytes).toBe(0);
});

test.each([
  [65_535, true, "at once"],
  [65_536, true, "later"],
  [10, false, "later"],
])("%i bytes (in the page cache: %s) are read %s", async (sizeBytes, isRecent, expected) => {
  const reads: string[] = [];
  await setUp().send(cargoReadBy((how) => reads.push(how), sizeBytes, isRecent));
  expect(reads).toEqual([expected]);
});
