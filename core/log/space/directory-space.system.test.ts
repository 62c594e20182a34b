// Tests the reserve of a directory on a disk of 8 MiB, of which it is 1 MiB: who may write, the reserve's file, and the forecast.
import { MemoryDisk } from "@blumfeld/host/disk";
import { quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { type Disk, DiskError, mebibyte, seededRandom } from "../../base/index.ts";
import type { Writer } from "../base/log-space.ts";
import { DirectorySpace, refusedBatchMs, reserveBytesDefault, reserveFileFreeBytesMax } from "./directory-space.ts";
import { fillSampleMs, fillWindowMs } from "./fill-rate.ts";
import { ReservingDisk, releaseBytesMin } from "./reserving-disk.ts";

const kibibyte = 1024;
let disk: MemoryDisk;
let space: DirectorySpace;
let reserving: Disk;
let nowMs: number;

async function open(bytesMax: number, reserveBytes = -1): Promise<void> {
  disk = new MemoryDisk({ bytesMax });
  disk.makeDirectory("/data");
  nowMs = 0;
  const clock = { wallMs: () => nowMs, monotonicMs: () => nowMs };
  space = new DirectorySpace({ disk, clock, random: seededRandom(1), logger: quietLogger, reserveBytes }, "/data");
  reserving = new ReservingDisk(disk, [space]);
  await space.tick();
}

/** Another program takes or gives back space, until this much is free. */
function leaveFree(bytes: number): void {
  const file = disk.open("/other", "append");
  file.truncate(file.sizeBytes() + disk.freeBytes("/") - bytes);
  file.close();
}

const reserveFileBytes = (): number | undefined => disk.status("/data/disk-reserve")?.sizeBytes;

beforeEach(() => open(8 * mebibyte));

test.each([
  [3, 0.375],
  [200, 16],
  [1_000, 50],
  [1_000_000, 1024],
])("a volume of %d MiB has a reserve of %d MiB", (total, reserve) => {
  expect(reserveBytesDefault(total * mebibyte)).toBe(reserve * mebibyte);
});

describe("producers", () => {
  test("are refused at the reserve, and accepted again a quarter above it", () => {
    const states = [1, 0, 255, 256].map((freeKibibytes) => {
      leaveFree(freeKibibytes * kibibyte);
      space.measure();
      return [space.isRefusingProducers, space.admits("producer", 1)];
    });
    expect(states.map(String)).toEqual(["false,true", "true,false", "true,false", "false,true"]);
  });

  test("cannot run far into the reserve between two measurements", () => {
    let count = 0;
    while (space.admits("producer", kibibyte)) count++;
    expect([count, space.isRefusingProducers]).toEqual([7 * 1024 + 128, true]);
  });

  test("are stopped before the next tick if another writer has filled the volume", () => {
    leaveFree(0);
    expect(space.admits("producer", 129 * kibibyte)).toBe(true);
    expect(space.isRefusingProducers).toBe(true);
  });

  test("stay refused for a while if their batch does not fit, so that the state does not flap", () => {
    leaveFree(500 * kibibyte);
    space.measure();
    expect(space.admits("producer", 900 * kibibyte)).toBe(false);
    nowMs += refusedBatchMs - 1;
    space.measure();
    expect(space.isRefusingProducers).toBe(true);
    nowMs++;
    space.measure();
    expect(space.isRefusingProducers).toBe(false);
  });

  test("learn what is full, and what to do", async () => {
    await open(8 * mebibyte, 8 * mebibyte);
    expect(space.describeShortage()).toMatch(
      /^the disk of \/data is full: 8388608 bytes are left, and 8388608 are reserved .*delete a topic/,
    );
  });
});

test.each<[Writer, number]>([
  ["replica", 32],
  ["cleaner", 16],
  ["coordinator", 8],
])("of a reserve of 64 MiB, a %s leaves %d MiB", (writer, leftMebibytes) => {
  const clock = { wallMs: () => 0, monotonicMs: () => 0 };
  disk.setBytesMax(disk.usedBytes + 63 * mebibyte);
  space = new DirectorySpace(
    { disk, clock, random: seededRandom(1), logger: quietLogger, reserveBytes: 64 * mebibyte },
    "/data",
  );
  space.measure();
  const bytes = (64 - leftMebibytes) * mebibyte;
  expect([space.admits(writer, bytes + 1), space.admits(writer, bytes)]).toEqual([false, true]);
});

describe("the reserve's file", () => {
  test("is not written while the volume has much room, and a disk without a limit has no reserve", async () => {
    await open(reserveFileFreeBytesMax);
    expect(reserveFileBytes()).toBeUndefined();
    await open(Number.POSITIVE_INFINITY);
    expect([reserveFileBytes(), space.outlook(), space.missingBytes]).toEqual([undefined, null, 0]);
  });

  test("gives room to writes on a full disk, and grows again", async () => {
    expect(reserveFileBytes()).toBe(mebibyte);
    leaveFree(0);
    reserving.writeFileAtomic("/data/checkpoint", Buffer.alloc(10));
    expect([reserveFileBytes(), space.isRefusingProducers]).toEqual([mebibyte - releaseBytesMin, true]);
    const file = reserving.open("/data/log", "append");
    file.write([Buffer.alloc(100 * kibibyte, 1)], 0);
    await file.writeAsync([Buffer.alloc(100 * kibibyte, 1)], 100 * kibibyte);
    expect(disk.readFile("/data/log").equals(Buffer.alloc(200 * kibibyte, 1))).toBe(true);
    leaveFree(mebibyte);
    await space.tick();
    await space.tick();
    expect([reserveFileBytes(), space.isRefusingProducers]).toEqual([mebibyte, false]);
  });

  test("makes room for the lock of a starting node", () => {
    leaveFree(0);
    expect(reserving.lock("/data/.lock")).not.toBeNull();
    expect(disk.freeBytes("/")).toBe(releaseBytesMin);
  });

  test("does not help other directories, nor a write that is larger than it", () => {
    leaveFree(0);
    expect(() => reserving.writeFileAtomic("/database", Buffer.alloc(10))).toThrow("ENOSPC");
    expect(reserveFileBytes()).toBe(mebibyte);
    expect(() => reserving.writeFileAtomic("/data/large", Buffer.alloc(2 * mebibyte))).toThrow("ENOSPC");
  });

  test.each([
    ["EIO", "write"],
    ["ENOSPC", "sync directory"],
  ])("is not touched by %s at a %s", (code, operation) => {
    vi.spyOn(disk, "writeFileAtomic").mockImplementationOnce((path) => {
      throw new DiskError(code, path, operation);
    });
    expect(() => reserving.writeFileAtomic("/data/checkpoint", Buffer.alloc(10))).toThrow(code);
    expect(reserveFileBytes()).toBe(mebibyte);
  });

  test("shows a quota, which the free space does not", () => {
    vi.spyOn(disk, "writeFileAtomic").mockImplementationOnce((path) => {
      throw new DiskError("EDQUOT", path, "write");
    });
    reserving.writeFileAtomic("/data/checkpoint", Buffer.alloc(10));
    expect(space.isRefusingProducers).toBe(true);
  });
});

describe("the forecast", () => {
  function fillFor(ms: number, bytes: number, ownBytes = bytes): void {
    nowMs += ms;
    space.admits("producer", ownBytes);
    leaveFree(disk.freeBytes("/") - bytes);
    space.measure();
  }

  test("says when producers will be refused", () => {
    fillFor(fillSampleMs - 1, mebibyte);
    expect(space.outlook()).toEqual({ reserveBytes: mebibyte, usableBytes: 6 * mebibyte, fullInMs: null });
    fillFor(1, 0);
    expect(space.outlook()!.fullInMs).toBe(6 * fillSampleMs);
  });

  test("forgets growth that has ended", () => {
    fillFor(fillSampleMs, mebibyte);
    fillFor(fillWindowMs, 0);
    expect(space.outlook()!.fullInMs).toBeNull();
  });

  test("ignores growth in which the directory has next to no part", () => {
    fillFor(fillSampleMs, mebibyte, kibibyte);
    expect(space.outlook()!.fullInMs).toBeNull();
  });
});
