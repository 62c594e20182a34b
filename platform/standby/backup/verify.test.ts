import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { asCommit, batchOf, inTransaction, WrittenBackup, withFlippedBit } from "../test-support/written-backup.ts";
import { fileName } from "./backup-file.ts";
import { verifyBackup } from "./verify.ts";

test("each kind of damage is named, and the backup is intact up to the checkpoint before the first", async () => {
  const backup = new WrittenBackup();
  const notice = { subject: "gap", kind: "missing", text: "Lost." } as const;
  await backup.add(1, [[batchOf(0, 1, inTransaction), batchOf(1, 1, asCommit)], [batchOf(0, 1)]], {
    notices: [notice],
  });
  await backup.add(2);
  await backup.add(3, [], { isCheckpoint: false });
  await backup.add(4, [[batchOf(1, 1)], [withFlippedBit(batchOf(1, 1))]]);
  await backup.add(5, [[Buffer.concat([batchOf(2, 1), batchOf(3, 1)])], [batchOf(2, 1)]]);
  await backup.add(6);
  await backup.add(7, [], { sourceAddresses: [] });
  await backup.change(4, withFlippedBit);
  await backup.change(5, () => null);
  await backup.store.create("000001/a.lake", [Buffer.from("no archive")]);
  const progress: string[] = [];
  expect(await verifyBackup(backup.store, (done, count) => progress.push(`${done}/${count}`))).toMatchInlineSnapshot(`
  [
    {
      "bytes": 510,
      "damageCount": 6,
      "damages": [
        "in the file /backup/000001/0000000003.backup, the records of orders-0 before offset 2 are out of order",
        "in the file /backup/000001/0000000003.backup, the records of orders-1 before offset 2 have a damaged batch",
        "in the file /backup/000001/0000000004.backup, the records of orders-0 before offset 3 have a damaged batch",
        "in the file /backup/000001/0000000004.backup, the records of orders-1 before offset 3 do not have their checksum",
        "the file /backup/000001/0000000005.backup is missing",
        "the file /backup/000001/a.lake is damaged: incorrect header check",
      ],
      "fileCount": 7,
      "firstCheckpointMs": 1,
      "generation": 1,
      "intactUntilMs": 2,
      "notices": [
        {
          "kind": "missing",
          "subject": "gap",
          "text": "Lost.",
        },
      ],
      "recordCount": 4,
      "remarks": [
        "The mark in /backup/newest is missing, so files after 1970-01-01T00:00:00.007Z may be missing too.",
      ],
    },
  ]
`);
  expect(progress.join(" ")).toBe("1/7 2/7 3/7 4/7 5/7 6/7 7/7");
});

test("a lost end counts for the newest generation that can be restored, and at most 20 damages are shown", async () => {
  const { store } = new WrittenBackup();
  for (const generation of [1, 2])
    await Object.assign(new WrittenBackup("delete", store), { generation }).add(1, [], { sourceAddresses: [] });
  await store.create(fileName({ generation: 3, sequence: 21 }), []);
  const counts = async () =>
    (await verifyBackup(store)).map((one) => `${one.damageCount} ${one.damages.length} ${one.remarks.length}`);
  expect(await counts()).toEqual(["0 0 0", "0 0 1", "22 20 0"]);
  await store.create("newest/000002-0000000000-1", []);
  expect(await counts()).toEqual(["0 0 0", "0 0 0", "22 20 0"]);
  await store.create("newest/000002-0000000001-2", []);
  expect(await counts()).toEqual(["0 0 0", "1 1 0", "22 20 0"]);
});

test("a batch that overlaps its predecessor is out of order, and a lost end is added to the damages", async () => {
  const backup = new WrittenBackup();
  backup.topic = { ...backup.topic, number: 5 };
  await backup.add(1, [[batchOf(0, 1), batchOf(0, 1, { lastOffsetDelta: 1 })], [batchOf(0, 1)]], {
    firstCheckpointMs: null,
  });
  await backup.store.create("newest/000001-0000000001-2", []);
  expect(await verifyBackup(backup.store)).toMatchObject([
    {
      damageCount: 2,
      damages: [expect.stringContaining("are out of order"), expect.stringContaining("newest files are gone")],
    },
  ]);
});

test("no moment counts as intact if a lake table has lost its files", async () => {
  const backup = new WrittenBackup();
  const lost = { name: "lost", location: "/lost", metadataFile: "/lost/1.metadata.json", snapshotCount: 1 };
  await backup.add(1, [], { warehouse: { tables: [lost], omitted: [] } });
  await backup.store.create("000001/intact.lake", [gzipSync("bytes")]);
  expect(await verifyBackup(backup.store)).toMatchObject([
    { intactUntilMs: null, damages: [expect.stringContaining("The lake table lost cannot be restored")] },
  ]);
});
