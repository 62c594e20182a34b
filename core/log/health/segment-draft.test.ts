// What a repair carries over from the old segment, and what makes it begin again.
import { fileOf, pairBytes, rangeOf, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test, vi } from "vitest";
import { mebibyte } from "../../base/index.ts";
import type { Offset } from "../../model/index.ts";
import { repairRange } from "../index.ts";

const peer = await TestReplica.filled();
const copy = [1, 2].map((index) => peer.disk.readFile(fileOf(8)).subarray(index * pairBytes, (index + 1) * pairBytes));
const lost = rangeOf(10, 14);
const draftsOf = ({ disk }: TestReplica) =>
  disk.listDirectory("/one/topic-0").filter(({ name }) => name.includes(".rep"));

async function damaged(): Promise<TestReplica> {
  const replica = await TestReplica.filled();
  for (const index of [1, 2]) replica.flip(fileOf(8), index * pairBytes + 70);
  await replica.scrub();
  return replica;
}

test("a copy in pieces gives the same files, with the old age; a second repair must wait", async () => {
  const replica = await damaged();
  const state = replica.log.forCleaner;
  state.segments[1]!.modifiedMs = 77;
  const outcomes = await Promise.all([1, 2].map(() => repairRange(replica.log, lost, copy)));
  expect([...outcomes.map(({ kind }) => kind), state.segments[1]!.modifiedMs]).toEqual(["repaired", "retry", 77]);
  for (const path of [".log", ".index", ".timeindex"].map((suffix) => fileOf(8, suffix)))
    expect(replica.disk.readFile(path).equals(peer.disk.readFile(path)), path).toBe(true);
});

test("the bytes that a partial repair leaves are kept", async () => {
  const replica = await damaged();
  const bytes = Buffer.from(replica.disk.readFile(fileOf(8)).subarray(pairBytes, 3 * pairBytes));
  await repairRange(replica.log, lost, copy.slice(0, 1));
  expect([replica.ranges, replica.disk.readFile(fileOf(8)).includes(bytes)]).toEqual([[[12, 14]], true]);
});

test("new damage beside the hole is not copied, but reported", async () => {
  const replica = await damaged();
  const suspect = vi.spyOn(replica.log.forCleaner.damage, "suspect").mockReturnValue();
  replica.flip(fileOf(8), 3 * pairBytes + 70);
  expect(await repairRange(replica.log, lost, copy)).toEqual({ kind: "retry" });
  expect([suspect.mock.calls.length, draftsOf(replica)]).toEqual([1, []]);
});

test("a truncation during a repair stays", async () => {
  const replica = await damaged();
  function* source() {
    yield copy[0]!;
    replica.log.truncateTo(10 as Offset);
    yield copy[1]!;
  }
  expect(await repairRange(replica.log, lost, source())).toEqual({ kind: "retry" });
  expect([replica.disk.readFile(fileOf(8)).length, draftsOf(replica)]).toEqual([pairBytes, []]);
});

test("a repair does not take the disk's reserve", async () => {
  const replica = await damaged();
  vi.spyOn(replica.log.forCleaner.space, "admits").mockReturnValueOnce(false);
  await expect(repairRange(replica.log, lost, copy)).rejects.toMatchObject({ code: "ENOSPC" });
  expect(await repairRange(replica.log, lost, copy)).toMatchObject({ kind: "repaired" });
});

test("a sound batch that is larger than one read is carried over", async () => {
  const replica = await new TestReplica({ messageBytesMax: 2 * mebibyte }).start();
  replica.append();
  replica.append(batchOf([{ value: Buffer.alloc(mebibyte, 9) }]));
  const sound = Buffer.from(replica.disk.readFile(fileOf(0)));
  replica.flip(fileOf(0), 70);
  await replica.scrub();
  await repairRange(replica.log, rangeOf(0, 2), [sound.subarray(0, pairBytes)]);
  expect(replica.disk.readFile(fileOf(0)).equals(sound)).toBe(true);
});
