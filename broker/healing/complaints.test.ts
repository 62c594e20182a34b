import { DiskError } from "@blumfeld/core/base";
import { fileOf, pairBytes, rangeOf, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test, vi } from "vitest";
import { Complaints } from "./complaints.ts";

function complaining() {
  const monotonicMs = vi.fn(() => 0);
  const running: Promise<void>[] = [];
  return { monotonicMs, running, complaints: new Complaints({ monotonicMs }, (work) => running.push(work)) };
}

test("ten complaints are admitted in each second", () => {
  const { complaints, monotonicMs } = complaining();
  const admittedAt = (nowMs: number): number => {
    monotonicMs.mockReturnValue(nowMs);
    return Array.from({ length: 12 }).filter(() => complaints.admit()).length;
  };
  expect([0, 999, 1000, 1001].map(admittedAt)).toEqual([10, 0, 10, 0]);
});

test("a verdict is about the first batch, and a log that cannot be read gives none", async () => {
  const { complaints } = complaining();
  const replica = await TestReplica.filled();
  const { log } = replica;
  const verdictAt = (offset: number) => complaints.check({ log, lostRanges: [rangeOf(10, 12)] } as never, offset);
  for (const base of [0, 8]) replica.flip(fileOf(base), pairBytes + 70);
  expect(await Promise.all([0, 2, 11, 24].map(verdictAt))).toEqual(["sound", "damaged", "lost", "sound"]);
  const suspect = vi.spyOn(log, "suspect");
  vi.spyOn(log, "read").mockImplementationOnce(() => {
    throw new DiskError("EIO", "file", "read");
  });
  expect([await verdictAt(16), suspect.mock.calls]).toEqual(["busy", [[16]]]);
  await replica.restart("stop");
  expect([await verdictAt(2), await complaints.check({ log: null } as never, 2)]).toEqual(["busy", "busy"]);
});

test.each([
  [[5, 5, 5], 9, 2],
  [[5, 5, 5, 5], 9, 2],
  [[5, 5, 6, 6], 9, 0],
  [[5, 5, 5], 0, 0],
])("two followers that fetch at %j and get %i bytes cause %i checks", async (offsets, recordsBytes, count) => {
  const { complaints, running } = complaining();
  const check = vi.spyOn(complaints, "check").mockResolvedValue("sound");
  const partitions = [null, {}];
  for (const fetchOffset of offsets)
    for (const id of [2, 3])
      complaints.onFollowerAnswer(
        id,
        partitions.map((partition) => ({ partition, fetchOffset, recordsBytes })) as never,
      );
  await Promise.all(running);
  expect(check.mock.calls).toEqual(Array(count).fill([{}, 5, 9]));
});
