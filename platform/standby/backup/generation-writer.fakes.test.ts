import { mebibyte } from "@blumfeld/core/base";
import { expect, test, vi } from "vitest";
import { CutReader } from "../copy/index.ts";
import { problemLines } from "../inventory/test-support/steps.ts";
import { StoreFailure } from "../stores/index.ts";
import { type Fakes, outage, refusal, startMs, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { WarehouseBackup } from "../warehouse/warehouse-backup.ts";
import { encodeHeader, type FileHeader, fileName, readFile } from "./backup-file.ts";
import { Contents } from "./contents.ts";
import { GenerationWriter } from "./generation-writer.ts";
import { type Survey, surveyOf } from "./survey.ts";

function writing({ source, store }: Fakes, contents = new Contents()) {
  const onStoreFailure = vi.fn((_: unknown) => true);
  const makeRoom = vi.fn(async () => {});
  const writer = new GenerationWriter(
    {
      source,
      store,
      warehouseFiles: undefined,
      cuts: new CutReader(source),
      writer: "me",
      intervalMs: () => 7,
      onStoreFailure,
      makeRoom,
    },
    1,
    contents,
    5,
  );
  /** Returns the header of the round's file, or null if it has written none. */
  const round = async (more: Partial<Survey> = {}) => {
    const before = contents.header;
    await writer.round({ ...(await surveyOf(source, { withKeys: false })), ...more }, 100);
    return contents.header === before ? null : contents.header;
  };
  return { contents, makeRoom, onStoreFailure, round, writer };
}

const unchanged = {
  topics: [],
  partitions: [],
  groups: [],
  notices: [],
  chunks: [],
  acls: null,
  inventory: undefined,
  warehouse: undefined,
};

test(
  "a file has only what has changed, and an idle cluster gets one each minute",
  withFakes(async (fakes) => {
    const { leap, source, store } = fakes;
    const log = source.write("a", 2);
    const { round, writer } = writing(fakes);
    expect([writer.isSettled, await writer.hasLostFiles()]).toEqual([false, false]);
    expect(await round()).toMatchObject({
      clusterId: "east",
      writer: "me",
      intervalMs: 7,
      sourceAddresses: ["east:1", "[::1]:1"],
      sequence: 0,
      isFull: true,
      firstCheckpointMs: startMs,
      producerIdMax: -1,
      leaderEpochMax: 0,
      bytesBefore: 5,
      acls: [],
      cut: { isExact: true },
      topics: [{ number: 0, name: "a", topicId: "east1", partitionCount: 1, sinceMs: startMs, goneMs: null }],
      chunks: [[0, 0, 2, 138, expect.any(Number), false]],
    });
    leap(59_999);
    expect([await round(), writer.completeMs]).toEqual([null, startMs + 59_999]);
    leap(1);
    const atMs = startMs + 60_000;
    expect(await round()).toMatchObject({
      ...unchanged,
      atMs,
      firstCheckpointMs: startMs,
      lastCheckpointMs: atMs,
      bytesBefore: 5 + (await store.read("000001/0000000000.backup"))!.length,
    });
    leap(-10);
    log.start = 1;
    expect(await round()).toMatchObject({
      ...unchanged,
      atMs,
      completeMs: atMs - 10,
      partitions: [{ startOffset: 1, endOffset: 2 }],
    });
    source.addAcls("allow ana read topic:a");
    expect(await round()).toMatchObject({ ...unchanged, acls: [{ principal: "User:ana" }] });
    source.commit("g", "a", 1);
    expect([await round({ groups: [] }), await round()]).toMatchObject([{ ...unchanged, groups: [{ id: "g" }] }, null]);
    source.faults = { group: refusal, "describe a": refusal };
    expect(await round({ acls: null, inventory: undefined })).toBeNull();
    source.groups.clear();
    expect(await round()).toMatchObject({ groups: [{ id: "g", positions: [] }] });
    source.grow("a", 2);
    expect(await round()).toMatchObject({
      topics: [{ number: 0, partitionCount: 2, sinceMs: startMs }],
      partitions: [{ partition: 1, startOffset: 0 }],
    });
    source.stub({ describeUsers: async () => [{ name: "ana" }] });
    expect(await round()).toMatchObject({ ...unchanged, inventory: { omitted: [{ subject: "users" }] } });
    expect(await writer.hasLostFiles()).toBe(false);
    await store.remove(fileName(writer.contents.header!));
    expect(await writer.hasLostFiles()).toBe(true);
  }),
);

test(
  "transactions need two checkpoints, and an incomplete or inexact round needs another",
  withFakes(async (fakes) => {
    const { leap, source } = fakes;
    source.write("a", 1, { producerId: 7 });
    source.add("b");
    const { round, writer } = writing(fakes);
    expect([await round(), await round(), await round()]).toMatchObject([
      { firstCheckpointMs: null, openTransactions: [[0, 0, 7, 0]] },
      { firstCheckpointMs: startMs },
      null,
    ]);
    leap(1);
    for (const name of ["a", "b", "c"]) source.write(name);
    source.faults = { "fetch b": outage, "list c": outage };
    expect(await round()).toMatchObject({
      isCheckpoint: false,
      lastCheckpointMs: startMs,
      completeMs: startMs,
      partitions: [{ topic: 0 }],
    });
    expect([await round(), writer.isSettled, writer.completeMs]).toEqual([null, false, startMs]);
    source.faults = { "fetch b": refusal };
    source.held = { ...source.held, isKept: false };
    expect([await round(), writer.isSettled]).toMatchObject([{ isCheckpoint: true }, false]);
    source.held = null;
    expect([await round(), writer.isSettled]).toMatchObject([{ cut: null }, true]);
    source.stored.delete("a");
    source.write("c", 1, { producerId: 8 });
    expect(await round()).toMatchObject({ openTransactions: [[2, 0, 8, 5]], topics: [{ goneMs: startMs + 1 }] });
  }),
);

test(
  "a later process continues from the contents, and copies a truncated topic again",
  withFakes(async (fakes) => {
    const { leap, source } = fakes;
    source.add("a", { configs: { "cleanup.policy": "delete" } });
    Object.assign(source.write("a", 3, { producerId: 7 }), { start: 1, epoch: 4 });
    source.commit("g", "a", 1);
    const first = writing(fakes);
    await first.round();
    const { contents, round, writer } = writing(fakes, first.contents);
    expect(writer.cursors).toMatchObject([
      { endOffset: 3, sourceStart: 1, isNew: false, completeMs: startMs, mayBeCompacted: false },
    ]);
    source.rewrite("a");
    source.logOf("a").epoch = 0;
    leap(9);
    expect([await round(), writer.completeMs]).toEqual([null, startMs]);
    const header = (await round())!;
    expect(header).toMatchObject({
      producerIdMax: 7,
      leaderEpochMax: 4,
      topics: [{ number: 0, goneMs: startMs + 9 }, { number: 1 }],
    });
    expect(problemLines(header.notices)).toMatchInlineSnapshot(`
  [
    "doubtful truncated:a: The source has lost records of a-0 that the backup has, as after an unclean election. The backup has copied the topic again. [the lost records are in \`blum restore --topics a --as a-before --at 1970-01-01T10:00:00.000Z\`]",
  ]
`);
    writer.note(header.notices[0]!);
    expect(await round()).toBeNull();
    contents.header = { ...header, sequence: 255, bytesBefore: undefined, openTransactions: undefined };
    const third = writing(fakes, contents);
    expect(await third.round()).toMatchObject({
      isFull: true,
      topics: header.topics,
      partitions: header.partitions,
      notices: header.notices,
      groups: [{ id: "g" }],
      acls: [],
      inventory: { omitted: [] },
      warehouse: { tables: [] },
    });
    for (let count = 0; count < 1_001; count++) third.writer.note({ subject: `${count}`, kind: "missing", text: "" });
    source.add("a");
    expect(await third.round()).toMatchObject({
      bytesBefore: undefined,
      notices: { length: 999 },
      topics: [{ number: 1 }, { number: 2 }],
    });
  }),
);

test(
  "missed tombstones are noted after a hole, and not after a long pause alone",
  withFakes(async (fakes) => {
    const { leap, source } = fakes;
    source.add("a", { configs: { "cleanup.policy": "compact", "delete.retention.ms": "5" } });
    source.write("a");
    const { round } = writing(fakes);
    await round();
    source.write("a", 2).batches.splice(1, 1);
    leap(6);
    expect(await round()).toMatchObject({ notices: [{ subject: "tombstones:a" }] });
    source.write("a");
    leap(30_001);
    expect(await round()).toMatchObject({ notices: [] });
  }),
);

test(
  "a write whose response was lost is recognized, and another writer's file is not",
  withFakes(async (fakes) => {
    const { source, store, timed } = fakes;
    const { makeRoom, onStoreFailure, round } = writing(fakes);
    const create = store.create.bind(store);
    const lost = new StoreFailure("/backup", new Error("lost"));
    vi.spyOn(store, "create").mockImplementationOnce((name, pieces) =>
      create(name, pieces).then(() => Promise.reject(lost)),
    );
    expect([await timed(round()), onStoreFailure.mock.calls, makeRoom.mock.calls]).toMatchObject([
      [{ sequence: 0, leaderEpochMax: -1 }, 1_000],
      [[lost], [null]],
      [[]],
    ]);
    const other = { generation: 1, sequence: 1, writer: "other" } as FileHeader;
    await create(fileName(other), [encodeHeader(other)]);
    source.write("a");
    await expect(round()).rejects.toThrow("another backup is writing to /backup");
  }),
);

test(
  "an unreadable catalog leaves the lake's former tables",
  withFakes(async (fakes) => {
    const { source } = fakes;
    const saved = { tables: [{ name: "t", location: "/t", metadataFile: "m", snapshotCount: 1 }], omitted: [] };
    const save = vi
      .spyOn(WarehouseBackup.prototype, "save")
      .mockResolvedValueOnce(saved)
      .mockRejectedValue(source.failure(outage));
    const { round } = writing(fakes);
    await round();
    source.add("_catalog");
    expect([await round(), await round()]).toMatchObject([
      { warehouse: saved },
      {
        warehouse: {
          ...saved,
          omitted: [{ subject: "lake", kind: "doubtful", text: expect.stringContaining(`read (${outage})`) }],
        },
      },
    ]);
    expect(save).toHaveBeenLastCalledWith(saved);
  }),
);

test(
  "a file is written as soon as it has 8 MiB",
  withFakes(async (fakes) => {
    const { source, store } = fakes;
    source.add("a");
    const { contents, round, writer } = writing(fakes);
    await round();
    vi.spyOn(store, "create").mockResolvedValue(true);
    const sequences: unknown[] = [];
    for (const bytes of [0, 8 * mebibyte - 1, 1, 1]) {
      await writer.append([
        {
          cursor: writer.cursors[0]!,
          batches: [Buffer.alloc(bytes)],
          endOffset: sequences.length + 1,
          lastBatch: null,
          hasTransactions: false,
          hasCommits: false,
        },
      ]);
      sequences.push(contents.header?.sequence);
    }
    expect([sequences, contents.header?.chunks.length]).toEqual([[0, 0, 1, 1], 2]);
  }),
);

test(
  "a later file has only its own batches, under their partition, with the gap before them",
  withFakes(async (fakes) => {
    const { source, store } = fakes;
    source.add("a", { partitions: 2 }).ancestors = `${wholeId}:1`;
    source.write("a", 3, {}, 1);
    const { round, writer } = writing(fakes);
    expect(await round()).toMatchObject({ brokerCount: 1, topics: [{ ancestors: [{ id: wholeId }] }] });
    source.write("a", 2, { producerId: 7 }, 1).start = 4;
    const header = (await round())!;
    expect(header).toMatchObject({ notices: [{ subject: "gap:a-1" }], openTransactions: [[0, 1, 7, 1]] });
    expect((await readFile(store, header, () => true)).chunks).toMatchObject([
      { partition: 1, endOffset: 5, batches: source.logOf("a", 1).batches[4]!.buffer },
    ]);
    await store.remove(fileName({ generation: 1, sequence: 0 }));
    expect([await writer.hasLostFiles(), writer.firstCheckpointMs]).toEqual([true, startMs]);
  }),
);

test(
  "a round is incomplete while a partition lags, and a topic that is no longer chosen is gone",
  withFakes(async (fakes) => {
    const { leap, source } = fakes;
    source.write("a");
    const { round, writer } = writing(fakes);
    const isComplete = async () => writer.round(await surveyOf(source, { withKeys: false }), 100);
    expect(await isComplete()).toBe(true);
    leap(1);
    source.faults.list = outage;
    expect(await isComplete()).toBe(false);
    expect(await round({ topics: new Map() })).toMatchObject({ topics: [{ name: "a", goneMs: startMs + 1 }] });
  }),
);

test(
  "the second checkpoint can be restored even if it has transactions too",
  withFakes(async (fakes) => {
    const { round } = writing(fakes);
    for (const firstCheckpointMs of [null, startMs]) {
      fakes.source.transact("a");
      expect(await round()).toMatchObject({ firstCheckpointMs });
    }
  }),
);

test(
  "files that an earlier process has left without a checkpoint need two",
  withFakes(async (fakes) => {
    const { source } = fakes;
    source.write("a");
    source.faults.fetch = outage;
    const first = writing(fakes);
    await first.round();
    source.faults = {};
    const { round } = writing(fakes, first.contents);
    expect([await round(), await round(), await round()]).toMatchObject([
      { firstCheckpointMs: null },
      { firstCheckpointMs: startMs },
      null,
    ]);
  }),
);
