// Which moments a plan accepts, and what it takes from them.
import { mebibyte } from "@blumfeld/core/base";
import { expect, test, vi } from "vitest";
import { aclOf } from "../inventory/test-support/steps.ts";
import {
  asCommit,
  batchOf,
  endsOf,
  inTransaction,
  WrittenBackup,
  withFlippedBit,
} from "../test-support/written-backup.ts";
import { TableCopier } from "../warehouse/table-copier.ts";
import { boundedFiles } from "./file-check.ts";
import { inexactRemark } from "./transaction-cut.ts";

/** Checkpoints at 1 s and 9 s. The first has offset 0, and the second has these batches. */
async function twoRuns(policy: string, ...batches: Buffer[]): Promise<WrittenBackup> {
  const backup = new WrittenBackup(policy);
  await backup.add(1_000, [[batchOf(0, 500)]]);
  await backup.add(9_000, [batches]);
  return backup;
}

const withHole = { lastOffsetDelta: 1 };
const groupAt = (offset: number) => ({
  groups: [{ id: "billing", isShare: false, positions: [{ topic: "orders", partition: 0, offset, metadata: "" }] }],
});

test.each([
  ["before the restored records", [batchOf(2, 2_000), batchOf(3, 8_000)], 3],
  ["right after them", [batchOf(1, 2_000), batchOf(3, 8_000)], 2],
  ["in a restored batch", [batchOf(1, 2_000, withHole), batchOf(3, 8_000)], 3],
  ["in place of all of them", [batchOf(2, 8_000)], 1],
])("a moment is refused if compaction has left a hole %s", async (_, batches, end) => {
  const backup = await twoRuns("compact", ...batches);
  await expect(backup.plan(5_000)).rejects.toMatchObject({
    message: expect.stringContaining("orders had been compacted"),
    nextStep: expect.stringContaining("--at 1970-01-01T00:00:01.000Z or 1970-01-01T00:00:09.000Z,"),
  });
  for (const request of [{ acceptsLoss: true }, { within: { generation: 1, lastSequence: 1 } }]) {
    const plan = await backup.plan(5_000, request);
    expect([endsOf(plan), plan.problems]).toMatchObject([[end, 0], [{ subject: "moment" }]]);
  }
  for (const exactMs of [1_000, 9_000]) expect((await backup.plan(exactMs)).problems).toEqual([]);
  expect((await (await twoRuns("delete", ...batches)).plan(5_000)).problems).toEqual([]);
});

test.each([
  ["there is no hole", [batchOf(1, 2_000), batchOf(2, 8_000)], 2],
  ["the hole is later", [batchOf(1, 2_000), batchOf(2, 7_000), batchOf(4, 8_000)], 2],
  ["the hole is in a later batch", [batchOf(1, 8_000, withHole)], 1],
  ["all that has replaced records is restored", [batchOf(3, 2_000)], 4],
])("a compacted topic is restored between checkpoints if %s", async (_, batches, end) => {
  const plan = await (await twoRuns("compact", ...batches)).plan(5_000);
  expect([endsOf(plan), plan.problems, plan.remarks]).toEqual([[end, 0], [], []]);
});

test("a moment before all records, or long after the last file, is refused", async () => {
  const backup = await twoRuns("delete");
  await expect(backup.plan(499)).rejects.toThrow("begins at 1970-01-01T00:00:01.000Z, and has no record of orders");
  expect((await backup.plan(500)).remarks).toEqual([expect.stringContaining("first checkpoint is from")]);
  expect((await backup.plan(69_000)).remarks).toEqual([expect.stringContaining("last file is from")]);
  await expect(backup.plan(69_001)).rejects.toThrow("its last file before that is from 1970-01-01T00:00:09.000Z");
  await backup.add(10_000, [], { intervalMs: 5_000 });
  await backup.plan(75_000);
  await expect(backup.plan(75_001)).rejects.toThrow("does not have the moment");
  const empty = new WrittenBackup();
  await empty.add(1_000);
  await expect(empty.plan(999)).rejects.toThrow("does not have the moment");
});

test("records that were deleted before they were copied, and missed tombstones, are reported", async () => {
  const backup = await twoRuns("delete");
  backup.starts[0] = 5;
  const notices = ["gap:orders-0", "tombstones:orders"].map(
    (subject) => ({ subject, kind: "missing", text: "Lost." }) as const,
  );
  await backup.add(20_000, [[batchOf(5, 19_000)]], { notices });
  expect((await backup.plan(9_000)).problems).toEqual([]);
  expect((await backup.plan(15_000)).problems).toMatchObject([{ subject: "gap" }]);
  // The damaged record had been deleted by then.
  await backup.change(0, withFlippedBit);
  expect((await backup.plan(20_001)).problems).toMatchObject([{ subject: "tombstones:orders" }]);
});

test.each([
  ["has damaged records", withFlippedBit],
  ["has damaged records", (bytes: Buffer) => bytes.subarray(0, -1)],
  ["has a damaged header", (bytes: Buffer) => withFlippedBit(bytes, 40)],
  ["is not a file of a backup", (bytes: Buffer) => bytes.subarray(0, 11)],
  ["has the format of a later release", () => Buffer.from("BLUMBAK3")],
  ["is missing", () => null],
])("a file that %s is refused by the plan, unless the moment is before it", async (text, change) => {
  const backup = await twoRuns("delete", batchOf(1, 2_000));
  await backup.add(10_000);
  await backup.change(1, change);
  await expect(backup.plan()).rejects.toThrow(`/backup/000001/0000000001.backup ${text}`);
  expect((await backup.plan(null, { acceptsLoss: true })).problems).toMatchObject([
    { text: expect.stringContaining("in 1 place") },
  ]);
  expect(endsOf(await backup.plan(1_000))).toEqual([1, 0]);
});

test("the newest 256 MiB or 1,024 files are read beforehand", () => {
  const files = (length: number, bytes: number) =>
    Array.from({ length }, (_, sequence) => ({ sequence, bytes, checkpointIndex: 0, hasTransactions: false }));
  expect(boundedFiles(files(4, 128 * mebibyte))).toMatchObject([{ sequence: 2 }, { sequence: 3 }]);
  expect(boundedFiles(files(1_025, 1))[0]?.sequence).toBe(1);
});

test("an empty place, an unfinished first copy and an unknown topic are refused", async () => {
  const backup = new WrittenBackup();
  await expect(backup.plan()).rejects.toThrow("there is no backup in /backup");
  await backup.add(1_000, [[batchOf(0, 500)]], { isCheckpoint: false, firstCheckpointMs: null });
  await expect(backup.plan()).rejects.toThrow("is not complete");
  const plan = await backup.plan(null, { acceptsLoss: true });
  expect([endsOf(plan), plan.problems]).toMatchObject([[1, 0], [{ subject: "unfinished" }]]);
  const undo = await backup.change(0, () => Buffer.of(1));
  await expect(backup.plan()).rejects.toThrow("no file of the backup in /backup is intact");
  await undo();
  await backup.add(2_000);
  await expect(backup.plan(null, { topics: ["orders", "odrers"] })).rejects.toThrow("no topic odrers as of");
  await expect(backup.plan(null, { excluded: ["or*"] })).rejects.toThrow("no topic as of");
});

test("the moment chooses the generation, and a named topic is found where it last existed", async () => {
  const first = await twoRuns("delete", batchOf(1, 2_000));
  const second = new WrittenBackup("delete", first.store);
  second.generation = 2;
  const logA = { ...first.topic, name: "log-a" };
  const logB = { ...first.topic, name: "log-b", number: 1 };
  const kept = { ...first.topic, name: "kept", number: 2 };
  await second.add(10_000, [], { topics: [logA, logB, kept] });
  await second.add(11_000, [], { topics: [{ ...logB, goneMs: 11_000 }] });
  await second.add(12_000, [], { topics: [{ ...logA, goneMs: 12_000 }] });
  const old = { clusterId: "shop", sourceAddresses: [], intervalMs: null, newestMs: 12_000 };
  expect(await first.plan(9_999)).toMatchObject({ generation: 1, producerIdMax: 7, leaderEpochMax: 3, ...old });
  expect(await first.plan(10_000)).toMatchObject({ generation: 2 });
  expect((await first.plan()).remarks).toEqual([expect.stringContaining("names each: log-a, log-b.")]);
  expect(await first.plan(null, { topics: ["orders"] })).toMatchObject({ generation: 1, atMs: 9_000, remarks: [] });
  expect(await first.plan(null, { topics: ["kept"] })).toMatchObject({ atMs: 12_000, remarks: [] });
  expect(await first.plan(null, { topics: ["log-*", "kept"] })).toMatchObject({
    atMs: 11_999,
    topics: [{ name: "log-a" }, { name: "kept" }],
    remarks: [/log-b .* --at 1970-01-01T00:00:10.999Z/, /first of them was deleted/, /each: log-b/].map((text) =>
      expect.stringMatching(text),
    ),
  });
});

test("a topic or partition from between the checkpoints is restored only with a record before the moment", async () => {
  const backup = new WrittenBackup();
  await backup.add(1_000, [], { topics: [{ ...backup.topic, partitionCount: 1 }] });
  await backup.add(9_000, [[batchOf(0, 2_000)], [batchOf(0, 5_000)]], {
    topics: [backup.topic, { ...backup.topic, name: "later", number: 1 }],
  });
  expect(endsOf(await backup.plan(4_999))).toEqual([1]);
  expect(endsOf(await backup.plan(5_000))).toEqual([1, 1]);
  expect(endsOf(await backup.plan(9_000))).toEqual([1, 1, 0, 0]);
});

test("the state is that of the checkpoint before the moment, with the keys of the next one too", async () => {
  const backup = new WrittenBackup();
  const keys = (...bytes: number[]) => bytes.map((byte) => `${Buffer.alloc(32, byte).toString("base64")}\n`).join("");
  const stateWith = (quota: string, text: string) => ({
    items: { quotas: [["app", quota] as const] },
    files: { "secrets.key": text },
    omitted: [],
  });
  await backup.add(1_000, [], { inventory: { state: stateWith("1", keys(1)), omitted: [] } });
  await backup.add(2_000);
  await backup.add(3_000, [], { inventory: { state: stateWith("2", keys(2, 1)), omitted: [] } });
  expect((await backup.plan(2_500)).state).toEqual(stateWith("1", keys(1, 2)));
});

test("a transaction with a marker after the moment is aborted, and the groups come from before it", async () => {
  const backup = new WrittenBackup();
  await backup.add(1_000, [[batchOf(0, 500)]], groupAt(0));
  await backup.add(2_000, [], groupAt(1));
  await backup.add(
    3_000,
    [[batchOf(1, 2_500, inTransaction), batchOf(2, 2_900, asCommit)], [batchOf(0, 2_500, inTransaction)]],
    groupAt(2),
  );
  await backup.add(4_000, [[], [batchOf(1, 3_100, asCommit)]], groupAt(9));
  await backup.add(5_000);
  expect(await backup.plan(3_000)).toMatchObject({
    topics: [
      {
        partitions: [
          { endOffset: 3, stableEnd: 1, abortedOffsets: new Set([2]) },
          { endOffset: 1, stableEnd: 0 },
        ],
      },
    ],
    remarks: [inexactRemark, expect.stringContaining("since 1970-01-01T00:00:02.900Z are restored as aborted")],
    ...groupAt(1),
  });
  expect(await backup.plan()).toMatchObject({ remarks: [inexactRemark], ...groupAt(3) });
});

test.each([
  ["_sql_checkpoints", 0],
  ["orders", 2],
])("between two checkpoints, %s is committed up to offset %i", async (name, stableEnd) => {
  const backup = new WrittenBackup();
  backup.topic = { ...backup.topic, name };
  const cut = { isExact: true, offsetProducers: [] };
  await backup.add(1_000, [], { cut });
  await backup.add(3_000, [[], [batchOf(0, 1_500, inTransaction), batchOf(1, 1_600, asCommit)]], { cut });
  await backup.add(4_000, [], { cut });
  expect((await backup.plan(2_000)).topics[0]?.partitions[1]).toMatchObject({ endOffset: 2, stableEnd });
});

test("a plan has the state of its moment, the source of the newest file, and the lake of both checkpoints", async () => {
  const backup = new WrittenBackup();
  const fieldsOf = (name: string) => ({
    acls: [aclOf(`allow ${name} read topic:a`)],
    warehouse: {
      tables: [name, "same"].map((metadataFile) => ({ metadataFile }) as never),
      omitted: [{ subject: name, kind: "doubtful", text: name } as const],
    },
    sourceAddresses: [name],
  });
  using _ = vi.spyOn(TableCopier.prototype, "copy").mockResolvedValue({} as never);
  await backup.add(1_000, [[batchOf(0, 500)]], {
    ...fieldsOf("old"),
    ...groupAt(5),
    topics: [backup.topic, { ...backup.topic, name: "_catalog", number: 1 }],
    brokerCount: 2,
  });
  await backup.add(2_000, [], { ...fieldsOf("new"), intervalMs: 9, brokerCount: 3 });
  await backup.store.create("newest/000001-0000000001-2500", []);
  const old = {
    acls: [{ principal: "User:old" }],
    omissions: ["old"],
    brokerCount: 2,
    isWhole: true,
    state: null,
    unchosenTopics: [],
    ...groupAt(1),
  };
  const lake = (...files: string[]) => ({ warehouse: { tables: files.map((metadataFile) => ({ metadataFile })) } });
  expect(await backup.plan(1_000)).toMatchObject({
    ...old,
    ...lake("old", "same"),
    sourceAddresses: ["new"],
    intervalMs: 9,
    newestMs: 2_500,
    remarks: [],
  });
  expect(await backup.plan(1_500)).toMatchObject({ ...old, ...lake("old", "same", "new") });
  expect(await backup.plan(600)).toMatchObject({
    ...old,
    remarks: [expect.stringContaining("00:01.000Z"), expect.stringContaining("from the first checkpoint")],
  });
  expect(await backup.plan(null, { topics: ["orders"] })).toMatchObject({
    acls: [],
    omissions: [],
    isWhole: false,
    warehouse: null,
    unchosenTopics: ["_catalog"],
  });
  expect((await backup.plan(null, { excluded: ["orders"] })).groups).toEqual([]);
  await backup.store.create("newest/000001-0000000002-3000", []);
  for (const atMs of [null, 2_001]) await expect(backup.plan(atMs)).rejects.toThrow("newest files are gone");
  expect([
    await backup.plan(2_000),
    await backup.plan(null, { within: { generation: 1, lastSequence: 0 } }),
  ]).toMatchObject([{ problems: [] }, { atMs: 1_000 }]);
});

test("a cut between transactions is a guess unless their producer was steady at a checkpoint between them", async () => {
  const problemsWith = async (steadyAt: number) => {
    const backup = new WrittenBackup();
    const files = [
      [],
      [[batchOf(0, 1, inTransaction), batchOf(1, 2, asCommit)], [batchOf(0, 1, inTransaction)]],
      [],
      [[], [batchOf(1, 3e6, asCommit)]],
    ];
    for (const [at, batches] of files.entries())
      await backup.add(at * 1e6, batches, { steadyProducers: [at === steadyAt ? 7 : 8] });
    return (await backup.plan(2e6)).problems;
  };
  const guess = [{ subject: "transactions", kind: "doubtful", text: expect.stringContaining("producers 7 ends") }];
  expect(await Promise.all([0, 1, 2, 3].map(problemsWith))).toMatchObject([guess, [], [], guess]);
});

test("an older generation has its own end and epochs, but the newest one says who the source is", async () => {
  const older = await twoRuns("delete", batchOf(1, 2_000));
  const newer = new WrittenBackup("delete", older.store);
  newer.generation = 2;
  const source = { clusterId: "next", sourceAddresses: ["next"], intervalMs: 5 };
  await newer.add(100_000, [], { ...source, leaderEpochMax: 9 });
  expect(await older.plan(9_500)).toMatchObject({
    ...source,
    leaderEpochMax: 3,
    remarks: [expect.stringContaining("last file is from 1970-01-01T00:00:09.000Z")],
  });
  expect(endsOf(await older.plan(2_000))).toEqual([2, 0]);
  await expect(older.plan(9_500, { topics: ["typo"] })).rejects.toThrow("as of 1970-01-01T00:00:09.500Z");
});

test("only the groups come from an earlier exact checkpoint, and all else from the moment", async () => {
  const backup = new WrittenBackup();
  const state = { items: {}, files: {}, omitted: [] };
  const acls = [aclOf("allow ana read topic:orders")];
  await backup.add(1_000, [[batchOf(0, 500)]], { ...groupAt(0), cut: { isExact: true, offsetProducers: [] } });
  await backup.add(2_000, [[batchOf(1, 1_500, inTransaction)]], {
    ...groupAt(1),
    cut: { isExact: false, offsetProducers: [] },
    topics: [{ ...backup.topic, name: "young", number: 1 }],
    inventory: { state, omitted: [{ subject: "users", kind: "doubtful", text: "No users." }] },
    acls,
    brokerCount: 3,
  });
  const plan = await backup.plan(null, { excluded: ["young"] });
  expect(plan).toMatchObject({
    ...groupAt(0),
    acls,
    brokerCount: 3,
    omissions: ["No users."],
    unchosenTopics: ["young"],
    remarks: [],
  });
  expect(plan.state).toEqual(state);
});

test.each([
  { before: "orders", after: "other", stableEnd: 0 },
  { before: "other", after: "orders", stableEnd: 0 },
  { before: "other", after: "other", stableEnd: 2 },
])(
  "work that commits offsets is kept up to $stableEnd if a group reads $before and then $after",
  async ({ after, before, stableEnd }) => {
    const backup = new WrittenBackup();
    const reading = (topic: string) => ({
      cut: { isExact: true, offsetProducers: [7] },
      groups: [{ id: "g", isShare: false, positions: [{ topic, partition: 0, offset: 0, metadata: "" }] }],
    });
    await backup.add(1_000, [], reading(before));
    await backup.add(3_000, [[batchOf(0, 1_500, inTransaction), batchOf(1, 1_600, asCommit)]], reading(after));
    await backup.add(4_000);
    expect((await backup.plan(2_000)).topics[0]?.partitions[0]).toMatchObject({ endOffset: 2, stableEnd });
  },
);

test("the files on the way to a checkpoint count as its own, and its deletions have not happened yet", async () => {
  const backup = new WrittenBackup("compact");
  const ancestors = [{ id: "parent", ends: [1] }];
  await backup.add(1_000, [[batchOf(0, 500)]], groupAt(0));
  await backup.add(8_000, [[batchOf(1, 2_000)]], { isCheckpoint: false });
  backup.starts[0] = 1;
  await backup.add(9_000, [[batchOf(2, 3_000), batchOf(3, 8_000)]], {
    ...groupAt(2),
    topics: [
      { ...backup.topic, ancestors },
      { ...backup.topic, name: "later", number: 1 },
    ],
  });
  expect(await backup.plan(5_000)).toMatchObject({
    ...groupAt(0),
    topics: [{ ancestors, partitions: [{ startOffset: 0, endOffset: 3 }, { endOffset: 0 }] }],
    files: [{ sequence: 0 }, { sequence: 1 }, { sequence: 2 }],
    remarks: [],
  });
});

test.each([
  ["orders", [{ number: 0 }]],
  ["young", [{ number: 0 }, { number: 1, partitions: [{ startOffset: 4, endOffset: 5 }, { endOffset: 0 }] }]],
])("a topic %s from between the checkpoints is restored only if its name was free", async (name, topics) => {
  const backup = new WrittenBackup();
  await backup.add(1_000);
  const gone = { ...backup.topic, goneMs: 9_000 };
  backup.topic = { ...backup.topic, name, number: 1 };
  backup.starts[0] = 4;
  await backup.add(9_000, [[batchOf(4, 2_000)]], { topics: [gone, backup.topic] });
  expect((await backup.plan(5_000)).topics).toMatchObject(topics);
});

test("a transaction that has long been open sets the groups back by one checkpoint only", async () => {
  const backup = new WrittenBackup();
  await backup.add(1_000, [[batchOf(0, 500, inTransaction), batchOf(1, 500), batchOf(2, 500)]], groupAt(1));
  expect((await backup.plan()).remarks).toEqual([expect.stringContaining("from the first checkpoint"), inexactRemark]);
  await backup.add(2_000, [], groupAt(2));
  await backup.add(3_000, [[batchOf(3, 2_500, { ...inTransaction, producerId: 8 })]], groupAt(3));
  expect(await backup.plan()).toMatchObject({ ...groupAt(2), topics: [{ partitions: [{ stableEnd: 0 }, {}] }] });
});
