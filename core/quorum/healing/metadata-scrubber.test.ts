import { fileOf, pairBytes, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test, vi } from "vitest";
import { DiskError } from "../../base/index.ts";
import { MetadataScrubber } from "./metadata-scrubber.ts";

async function scrubbing() {
  const replica = await TestReplica.filled();
  const core = {
    isRunning: true,
    truncationCount: 0,
    epoch: 0,
    log: replica.log,
    feed: { nextOffset: 16 },
    keeper: { ids: [], has: vi.fn(() => true) },
    memory: { hasWritten: false },
    healer: { onDamagedLog: vi.fn(), onDamagedSnapshot: vi.fn() },
    options: { disk: replica.disk },
  };
  return { ...core.healer, core, replica, scrubber: new MetadataScrubber(core as never) };
}

test.each([7, 14, 70])("a read ends before a flip in byte %i, and a check begins the repair there", async (at) => {
  const { onDamagedLog, replica, scrubber } = await scrubbing();
  replica.flip(fileOf(8), 2 * pairBytes + at);
  const { bytes, endOffset } = await scrubber.read(9, 1000);
  expect([bytes.length, endOffset, onDamagedLog.mock.calls]).toEqual([2 * pairBytes, 12, []]);
  await scrubber.check();
  expect(onDamagedLog.mock.calls).toEqual([[fileOf(8), 12]]);
});

test("records that are not written, not applied or just truncated are no damage", async () => {
  const { core, onDamagedLog, replica, scrubber } = await scrubbing();
  replica.flip(fileOf(16), 70);
  const pace = vi.fn(async () => {});
  await scrubber.check(pace);
  await scrubber.read(24, 1000);
  const reading = scrubber.read(16, 1000);
  core.truncationCount++;
  await reading;
  expect([onDamagedLog.mock.calls, pace.mock.calls]).toEqual([[], Array(2).fill([4 * pairBytes])]);
});

test.each(["EBADMSG", "EIO", "ENOENT", "EMFILE"])("%s is damage only if it is about the file", async (code) => {
  const { core, onDamagedLog, onDamagedSnapshot, replica, scrubber } = await scrubbing();
  const error = new DiskError(code, "file", "read");
  vi.spyOn(replica.disk, "openAsync").mockRejectedValue(error);
  vi.spyOn(core.log, "read").mockImplementation(() => {
    throw error;
  });
  // Retention has removed one of the two snapshots.
  core.keeper.has.mockReturnValueOnce(false);
  const snapshots = [4, 8].map((endOffset) => scrubber.checkSnapshot({ endOffset, epoch: 2 }));
  const outcomes = await Promise.allSettled([
    ...snapshots,
    scrubber.read(0, 1000).then(({ bytes }) => bytes.length > 0),
  ]);
  const isDamage = code !== "EMFILE";
  expect(outcomes).toMatchObject(Array(3).fill(isDamage ? { value: false } : { reason: error }));
  for (const report of [onDamagedLog, onDamagedSnapshot]) expect(report).toHaveBeenCalledTimes(Number(isDamage));
});
