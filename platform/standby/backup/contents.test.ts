import { expect, test, vi } from "vitest";
import { WrittenBackup } from "../test-support/written-backup.ts";
import {
  checkpointTimes,
  contentsAt,
  listGenerations,
  newestHeader,
  orDamage,
  remarkOf,
  requireGenerations,
} from "./contents.ts";

test("the contents begin at the last full header that is intact", async () => {
  const backup = new WrittenBackup();
  await backup.add(1, [], { groups: [{ id: "g", isShare: false, positions: [{} as never] }] });
  await backup.add(2, [], { sequence: 256, isFull: true, topics: [{ ...backup.topic, number: 1 }], partitions: [] });
  const onDamage = vi.fn();
  const at = (sequence: number) => contentsAt(backup.store, 1, sequence, onDamage);
  const contents = await at(0);
  contents.apply((await at(257)).header!);
  expect([
    [...contents.topics.keys()],
    contents.groups.size,
    contents.partitions.size,
    onDamage.mock.calls.length,
  ]).toEqual([[1], 0, 0, 1]);
  expect([(await at(512)).header?.atMs, onDamage.mock.calls.length]).toEqual([2, 257]);
});

test("the listed times are those of intact checkpoints that can be restored", async () => {
  const backup = new WrittenBackup();
  await backup.add(1, [], { firstCheckpointMs: null });
  for (const atMs of [2, 3, 4, 5, 6]) await backup.add(atMs, [], { isCheckpoint: atMs !== 4 });
  await backup.change(5, () => Buffer.of(1));
  for (const name of ["000002/other", "000003/expired", "000003/0000000000.backup", "other/0000000000.backup"])
    await backup.store.create(name, []);
  const within = { generation: 1, lastSequence: 5 };
  expect(await listGenerations(backup.store)).toEqual([within]);
  expect([await checkpointTimes(backup.store, within, 9), await checkpointTimes(backup.store, within, 2)]).toEqual([
    [2, 3, 5],
    [3, 5],
  ]);
  expect((await newestHeader(backup.store, within))?.atMs).toBe(5);
});

test("an empty place is refused, and the first file counts once it is there", async () => {
  const backup = new WrittenBackup();
  await expect(requireGenerations(backup.store)).rejects.toThrow("there is no backup in /backup");
  await backup.add(1, [], { topics: [backup.topic, { ...backup.topic, number: 1, goneMs: 1 }] });
  expect(await checkpointTimes(backup.store, { generation: 1, lastSequence: 0 }, 9)).toEqual([1]);
  expect((await contentsAt(backup.store, 1, 0, vi.fn())).liveTopics).toEqual([backup.topic]);
});

test("a missing first file is one damage, and another failure is none", async () => {
  const onDamage = vi.fn();
  await contentsAt(new WrittenBackup().store, 1, 0, onDamage);
  expect(onDamage).toHaveBeenCalledOnce();
  await expect(orDamage(Promise.reject(new Error("unreachable")))).rejects.toThrow("unreachable");
});

test("a remark ends with the repair", () => {
  expect(remarkOf({ subject: "a", kind: "missing", text: "Lost.", repair: "copy it" })).toBe(
    "Lost. What to do: copy it.",
  );
});
