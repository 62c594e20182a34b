import { MemoryDisk } from "@blumfeld/host/disk";
import { rangeOf } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test, vi } from "vitest";
import { DiskError } from "../../base/index.ts";
import { KnownDamage } from "./known-damage.ts";

const hole = (start: number, end: number, cause = "checksum") => ({ ...rangeOf(start, end), cause });

function knowing() {
  const disk = new MemoryDisk();
  disk.makeDirectory("/log");
  const environment = { disk, logger: { warn: vi.fn(), error: vi.fn() }, onDamage: vi.fn() };
  const producers = { entries: vi.fn() };
  const state = { environment, producers, folder: "/log", logStartOffset: 4, segments: [] as object[] };
  const damage = new KnownDamage(state as never);
  return {
    ...environment,
    damage,
    state,
    publish(...holes: object[]) {
      state.segments = [{ holes }];
      damage.publish();
    },
    cross(baseOffset: number, firstOffsets: number[]) {
      producers.entries.mockReturnValue(firstOffsets.map((transactionFirstOffset) => ({ transactionFirstOffset })));
      damage.noteBlindSpot({ baseOffset } as never);
      return damage.blindSpot;
    },
  };
}

test("the blind spot begins at the first hole, and at the first transaction that was open at any", () => {
  const { cross } = knowing();
  expect(cross(8, [-1])).toEqual({ offset: 8, unstableOffset: null });
  expect(cross(4, [3, -1, 0, 2])).toEqual({ offset: 4, unstableOffset: 0 });
  expect(cross(16, [9])).toEqual({ offset: 4, unstableOffset: 0 });
});

test.each([3, 4])("a blind spot at %i outlasts its holes only if the log's start has passed it", (offset) => {
  const { cross, disk, publish, state } = knowing();
  const blindSpot = cross(offset, [1]);
  publish(hole(0, 4), hole(3, 6), hole(8, 9, "unreadable"));
  const restarted = new KnownDamage(state as never);
  expect([restarted.recall(), restarted.blindSpot]).toEqual([[hole(4, 6)], blindSpot]);
  state.segments = [];
  restarted.review();
  expect([restarted.blindSpot, disk.listDirectory("/log").length]).toEqual(offset < 4 ? [blindSpot, 1] : [null, 0]);
});

test("each change is announced, but only new offsets are logged", () => {
  const { damage, logger, onDamage, publish, state } = knowing();
  for (const one of [hole(5, 9), hole(5, 9), hole(5, 8), hole(6, 8), hole(5, 8), hole(5, 9, "unreadable")])
    publish(one);
  expect(logger.error.mock.calls.map(([, text]) => /\d to \d/.exec(text)![0])).toEqual(["5 to 8", "5 to 7", "5 to 8"]);
  state.logStartOffset = 9;
  damage.review();
  expect([damage.ranges, onDamage.mock.calls.length]).toEqual([[], 6]);
});

test("damage that cannot be saved is still known, and is saved once later", () => {
  const { damage, disk, logger, publish } = knowing();
  const write = vi.spyOn(disk, "writeFileAtomic").mockImplementationOnce(() => {
    throw new DiskError("ENOSPC", "/log", "write");
  });
  for (const writeCount of [1, 2, 2]) {
    publish(hole(5, 9));
    expect([damage.ranges, write.mock.calls.length, logger.warn.mock.calls.length]).toEqual([
      [hole(5, 9)],
      writeCount,
      1,
    ]);
  }
});
