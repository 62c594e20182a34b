// A follower's reads: it gets the leader's exact bytes or none, and a failure leaves nothing behind but a pause.
import { mebibyte } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import type { Pointer } from "@blumfeld/core/replication";
import { expect, test } from "vitest";
import { heldBytesMax } from "./parts.ts";
import { PointerReads } from "./pointer-reads.ts";
import { bucketWorld } from "./test-support/index.ts";

const content = Buffer.from("abcdefghij");

function pointerTo(position: number, sizeBytes: number, more: Partial<Pointer> = {}): Pointer {
  const crc = crc32c(content.subarray(position, position + sizeBytes));
  return { leaderEpoch: 0, firstOffset: 0, nextOffset: 1, object: "7-0", position, sizeBytes, crc, ...more };
}

function setUp(settings: Record<string, number> = {}) {
  const world = bucketWorld(settings);
  const reads = new PointerReads(world.parts);
  for (const key of ["1/7-0", "1/7-1", "3/7-0"])
    world.bucket.objects.set(`transit/c/${key}`, { bytes: content, modifiedMs: 0 });
  /** Resolves with what the follower would append, or with null. */
  const read = async (pointers: Pointer[], leaderId = 1): Promise<string[] | null> => {
    let texts: string[] | null = null;
    await reads.read(leaderId, pointers, async (ranges) => {
      texts = pointers.map((pointer) => String(ranges.get(pointer)));
    });
    return texts;
  };
  return { ...world, reads, read };
}

test("each object is read once, and each pointer gets its own bytes", async () => {
  const { bucket, metric, parts, read, time } = setUp();
  const pointers = [pointerTo(7, 2), pointerTo(2, 3), pointerTo(0, 1, { object: "7-1" })];
  expect(await read(pointers)).toEqual(["hi", "cde", "a"]);
  expect(bucket.gets.toSorted()).toEqual(["transit/c/1/7-0", "transit/c/1/7-1"]);
  expect(["gets_total", "get_bytes_total", "get_failures_total"].map(metric)).toEqual([2, 8, 0]);
  await time.settle();
  expect([parts.buffers.givenBytes, time.pendingCount]).toEqual([0, 0]);
});

test.each<[string, Pointer, RegExp]>([
  ["is missing", pointerTo(0, 1, { object: "7-9" }), /does not exist/],
  ["is too short", pointerTo(8, 5, { object: "7-1" }), /gave 2 of 5 bytes/],
  ["has other bytes", pointerTo(4, 2, { crc: 1 }), /wrong checksum at byte 4/],
  ["is outside the leader's folder", pointerTo(0, 1, { object: "../3/7-0" }), /invalid/],
  ["has a negative position", pointerTo(0, 1, { position: -1 }), /invalid/],
  ["is empty", pointerTo(1, 0), /invalid/],
  ["is too large", pointerTo(0, heldBytesMax + 1, { object: "7-1" }), /more than/],
])("if one range %s, none is used", async (_, pointer, reason) => {
  const { logged, metric, parts, read, reads, time } = setUp();
  expect(await read([pointerTo(0, 1), pointer])).toBeNull();
  expect([reads.takesPointersOf(1), reads.problem, metric("get_failures_total")]).toEqual([false, null, 1]);
  expect(logged).toEqual([expect.stringContaining("costs money")]);
  await read([pointer]);
  expect(reads.problem).toMatch(reason);
  await time.settle();
  expect(parts.buffers.givenBytes).toBe(0);
});

test.each([
  [2000, 2000],
  [-1, 10_000],
])("with wait.ms=%i a read is given up after %i ms, long before the follower leaves the ISR", async (waitMs, msMax) => {
  const { bucket, read, reads, time } = setUp({ "wait.ms": waitMs });
  bucket.usual = "silence";
  for (const _ of [1, 2]) {
    const beganMs = time.nowMs;
    expect(await time.until(read([pointerTo(0, 1)]))).toBeNull();
    expect([time.nowMs - beganMs, bucket.runningCount]).toEqual([msMax, 0]);
  }
  expect(reads.problem).toBe(`no response within ${msMax} ms`);
});

test("the pause after a failure doubles from 1 s to 10 s, concerns one leader, and starts anew after a success", async () => {
  const { read, reads, time } = setUp();
  const failAndWait = async (pauseMs: number): Promise<void> => {
    await read([pointerTo(0, 1, { crc: 1 })]);
    await time.advance(pauseMs - 1);
    expect([reads.takesPointersOf(1), reads.takesPointersOf(3)]).toEqual([false, true]);
    await time.advance(1);
    expect(reads.takesPointersOf(1)).toBe(true);
  };
  for (const pauseMs of [1000, 2000, 4000, 8000, 10_000, 10_000]) await failAndWait(pauseMs);
  await read([pointerTo(0, 1)], 3);
  await time.advance(9_999);
  expect(reads.problem).toMatch(/checksum/);
  await time.advance(1);
  expect(reads.problem).toBeNull();
  await read([pointerTo(0, 1)]);
  await failAndWait(1000);
});

test("a read that the shutdown ends is no failure", async () => {
  const { bucket, logged, parts, read, reads } = setUp();
  bucket.usual = "refusal";
  parts.closing.abort();
  expect([await read([pointerTo(0, 1)]), reads.takesPointersOf(1), logged]).toEqual([null, true, []]);
});

test.each(["refusal", "silence", 0] as const)("a read that meets %s gives its room to the next", async (response) => {
  const { bucket, read, time } = setUp();
  bucket.next.push(response);
  await time.until(read([pointerTo(0, heldBytesMax)]));
  expect(bucket.gets).toHaveLength(1);
  expect(await time.until(read([pointerTo(0, 3)]))).toEqual(["abc"]);
});

test("a follower that fails to append hears of it, and its room and its buffer are free again", async () => {
  const { bucket, parts, read, reads, time } = setUp();
  await expect(reads.read(1, [pointerTo(0, 3)], () => Promise.reject(new Error("disk")))).rejects.toThrow("disk");
  await time.until(read([pointerTo(0, heldBytesMax)]));
  expect([bucket.gets.length, parts.buffers.givenBytes]).toEqual([2, 0]);
});

test("reads wait while 64 MiB are held, and the wait counts against their time", async () => {
  const { bucket, read, time } = setUp();
  bucket.usual = "silence";
  bucket.next.push({ refusalAfterMs: 500 }, { refusalAfterMs: 800 });
  const sizes = [mebibyte, 63 * mebibyte, 2 * mebibyte];
  const all = Promise.all(sizes.map((sizeBytes) => read([pointerTo(0, sizeBytes)])));
  const beganMs = time.nowMs;
  await time.settle();
  expect(bucket.gets).toHaveLength(2);
  await time.advance(799);
  expect(bucket.gets).toHaveLength(2);
  await time.advance(1);
  expect(bucket.gets).toHaveLength(3);
  await time.until(all);
  expect(time.nowMs - beganMs).toBe(2000);
});

test("a buffer is not reused while the follower appends from it, or while a late read may write into it", async () => {
  const { bucket, parts, read, reads, time } = setUp();
  await reads.read(1, [pointerTo(0, 3)], async () => {
    await time.settle();
    expect(parts.buffers.givenBytes).toBe(3);
  });
  bucket.read = () => new Promise((resolve) => time.after(5000, () => resolve(0)));
  await time.until(read([pointerTo(0, 4)]));
  expect(parts.buffers.givenBytes).toBe(4);
  await time.advance(3000);
  expect(parts.buffers.givenBytes).toBe(0);
});
