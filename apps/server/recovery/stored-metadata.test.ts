import type { Uuid } from "@blumfeld/core/base";
import { offsetFileName } from "@blumfeld/core/log";
import { encodeMetadataRecord, type MetadataRecordInit } from "@blumfeld/core/protocol";
import { snapshotFileName, writeQuorumState, writeSnapshotNow } from "@blumfeld/core/quorum";
import { MemoryDisk } from "@blumfeld/host/disk";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { StoredMetadata } from "./stored-metadata.ts";

const uuidOf = (letter: string) => Buffer.alloc(16, letter).toString("base64url") as Uuid;
const topic = (name: string): MetadataRecordInit => ({
  type: "TopicRecord",
  version: 0,
  value: { name, topicId: uuidOf(name) },
});
const damage = Buffer.alloc(70, 9);

/** Each letter creates a topic. */
function batch(baseOffset: number, letters: string): Buffer {
  const records = [...letters].map((name) => ({ value: encodeMetadataRecord(topic(name)) }));
  return batchOf(records, { baseOffset, leaderEpoch: 3 });
}

function folderWith(segments: Record<number, Buffer[]>) {
  const disk = new MemoryDisk();
  disk.makeDirectory("/log");
  for (const [base, batches] of Object.entries(segments))
    disk.writeFileAtomic(`/log/${offsetFileName(Number(base), ".log")}`, Buffer.concat(batches));
  const read = () => {
    const { image, ...stored } = new StoredMetadata(disk, "/log");
    return { ...stored, names: [...image.topics.byName.keys()].join("") };
  };
  return { disk, read };
}

test("a missing folder and an empty one have seen nothing", () => {
  const { disk, read } = folderWith({ 0: [] });
  for (const stored of [read(), new StoredMetadata(disk, "/gone")])
    expect(stored).toMatchObject({ endOffset: 0, seenOffset: 0, epoch: 0, problems: [], writtenMs: null });
});

test("records behind a hole are counted, but not used; the last vote counts for the epoch", () => {
  const { disk, read } = folderWith({ 0: [batch(0, "ab"), damage], 3: [batch(3, "d"), batch(4, "ef")] });
  const problems = [
    expect.stringContaining(`at byte ${batch(0, "ab").length}`),
    "the records from offset 2 to 5 cannot be used",
  ];
  expect(read()).toMatchObject({ names: "ab", endOffset: 2, seenOffset: 6, epoch: 3, writtenMs: 1000, problems });
  writeQuorumState(
    disk,
    "/log",
    { leaderId: -1, leaderEpoch: 8, votedId: -1, votedDirectoryId: null, voterIds: [1] },
    0,
  );
  expect(read().epoch).toBe(8);
});

test("the newest sound snapshot replaces the segments before it, and names the voters", () => {
  const { disk, read } = folderWith({ 0: [damage], 2: [batch(2, "c")], 3: [batch(3, "d")] });
  for (const names of ["x", "ab"]) {
    const quorum = { kraftVersion: 1, voters: [{ id: 7, directoryId: uuidOf("v"), endpoints: [] }] };
    const head = { id: { endOffset: names.length, epoch: 1 }, lastContainedMs: 0, nowMs: 0, quorum };
    writeSnapshotNow(disk, "/log", head, [...names].map(topic));
  }
  expect(read()).toMatchObject({ names: "abcd", endOffset: 4, voterIds: [7], problems: [] });
  disk.writeFileAtomic(`/log/${snapshotFileName({ endOffset: 9, epoch: 5 })}`, damage);
  expect(read()).toMatchObject({ names: "abcd", seenOffset: 9, epoch: 5 });
  expect(read().problems).toHaveLength(2);
});
