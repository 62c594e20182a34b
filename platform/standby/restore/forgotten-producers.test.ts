// A moment between two checkpoints that are so far apart that the source forgets its producers in between.
import { expect, test } from "vitest";
import { asCommit, batchOf, inTransaction, WrittenBackup } from "../test-support/written-backup.ts";

const hourMs = 3_600_000;
const committedMs = 2_000;
const billing = { id: "billing", positions: [{ topic: "orders", partition: 1, offset: 0 }] } as never;

test.each([
  [{}, true],
  [{ atMs: hourMs }, true],
  [{ laterMs: hourMs }, false],
  [{ atMs: 1_000 }, false],
  [{ offsetProducers: [7] }, false],
  [{ groups: [] }, false],
])("with %j, the remark about repeated work is %s", async (given, isRemarked) => {
  const usual = { atMs: 3_000, laterMs: 48 * hourMs, offsetProducers: [], groups: [billing] };
  const { atMs, groups, laterMs, offsetProducers } = { ...usual, ...given };
  const backup = new WrittenBackup();
  await backup.add(1_000, [], { groups, cut: { isExact: true, offsetProducers: [] } });
  const batches = [batchOf(0, committedMs, inTransaction), batchOf(1, committedMs, asCommit)];
  await backup.add(committedMs + laterMs, [batches], { cut: { isExact: true, offsetProducers } });
  const { remarks } = await backup.plan(atMs);
  expect(/may repeat the work.*--at 1970-01-01T00:00:01/.test(remarks.join())).toBe(isRemarked);
});
