// A backup with so many files that a plan reads only some of them.
import { expect, test, vi } from "vitest";
import type { FileHeader } from "../backup/index.ts";
import { restoreOwner, StateWriter } from "../state/index.ts";
import { inLab } from "../test-support/lab.ts";
import {
  asCommit,
  batchOf,
  endsOf,
  inTransaction,
  WrittenBackup,
  withFlippedBit,
} from "../test-support/written-backup.ts";
import { readHistory } from "./history.ts";
import { restore, restoreTargets } from "./index.ts";

const minute = 60_000;
const lastSequence = 1_060;

/** File N is from minute N. A transaction is open from file 20 to file 50. */
async function longBackup(fields: Partial<FileHeader> = {}): Promise<WrittenBackup> {
  const backup = new WrittenBackup();
  const transaction = new Map([
    [20, [batchOf(0, 20 * minute, inTransaction)]],
    [30, [batchOf(1, 30 * minute, inTransaction)]],
    [50, [batchOf(2, 50 * minute, asCommit)]],
  ]);
  for (let number = 0; number <= lastSequence; number++) {
    const plain = number < 3 ? [batchOf(number, number * minute)] : [];
    await backup.add(number * minute, [plain, transaction.get(number) ?? []], fields);
  }
  return backup;
}

const backup = await longBackup();

async function firstRead({ store }: WrittenBackup, atMinute: number): Promise<number> {
  const moment = { atMs: atMinute * minute, isChosen: true };
  return (
    await readHistory(store, { generation: 1, lastSequence }, moment, () => true, expect.unreachable as () => void)
  ).firstSequence;
}

test("the history begins shortly before the moment, or before a transaction that was open then", async () => {
  const read = vi.spyOn(backup.store, "read");
  expect(await firstRead(backup, 1_050)).toBe(1_037);
  expect(read.mock.calls.length).toBeLessThan(120);
  read.mockRestore();
  expect([await firstRead(backup, 11), await firstRead(backup, 59), await firstRead(backup, 60)]).toEqual([0, 17, 47]);
  expect((await backup.plan(49 * minute)).topics[0]?.partitions[1]).toMatchObject({ endOffset: 2, stableEnd: 0 });
});

test("old files of release 0.4 are skipped only after an hour without transactions", async () => {
  const old = await longBackup({ openTransactions: undefined, bytesBefore: undefined });
  expect([await firstRead(old, 110), await firstRead(old, 111)]).toEqual([0, 51]);
  expect(endsOf(await old.plan(111 * minute))).toEqual([3, 3]);
});

test.each([
  ["missing", () => null, {}],
  ["shorter", (bytes: Buffer) => bytes.subarray(0, -1), {}],
  ["changed, if all are to be checked", withFlippedBit, { checksAll: true }],
])("the plan refuses an old file that is %s", async (_, change, request) => {
  const undo = await backup.change(1, change);
  await expect(backup.plan(null, request).finally(undo)).rejects.toThrow("0000000001.backup");
});

test("a restore that meets damage removes what it has written, unless the loss is accepted", () =>
  inLab(async (lab) => {
    const { target } = lab;
    const undo = await backup.change(1, withFlippedBit);
    const plan = await backup.plan();
    const run = async (acceptsLoss: boolean) =>
      restore(backup.store, target, plan, await restoreTargets(target, plan, String), { acceptsLoss });
    await expect(run(false)).rejects.toThrow("has damaged records, so the restore has removed");
    await lab.sites.sleep(500);
    await target.refresh();
    expect(target.topics.has("orders")).toBe(false);
    expect((await new StateWriter(target).read()).noticesOf(restoreOwner)).toEqual([]);
    expect(await run(true)).toMatchObject([{ subject: "damaged" }]);
    expect(await lab.values("orders")).toEqual(["0", "2", "0", "1"]);
    await undo();
  }));
