import { mebibyte } from "@blumfeld/core/base";
import { offsetFileName } from "@blumfeld/core/log";
import { MemoryDisk } from "@blumfeld/host/disk";
import { TestReplica, topicId } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { batchOf, plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { findFolders } from "./partition-folders.ts";

const pair = (baseOffset: number, leaderEpoch = 2) => plainBatch(2, 0, { baseOffset, leaderEpoch });
const suffixed = (letter: string, suffix = "stray") => `t-0.${letter.repeat(32)}-${suffix}`;

/** Each folder has its segments by their base offsets. */
function found(folders: Record<string, Record<number, Buffer[]>>) {
  const disk = new MemoryDisk();
  for (const [name, segments] of Object.entries(folders)) {
    disk.makeDirectory(`/data/${name}`);
    disk.writeFileAtomic(`/data/${name}/other.log`, pair(90));
    for (const [base, batches] of Object.entries(segments))
      disk.writeFileAtomic(`/data/${name}/${offsetFileName(Number(base), ".log")}`, Buffer.concat(batches));
  }
  return findFolders(disk, ["/data"]);
}

test("the copy in use comes first, then later epochs, then longer logs; other folders are left out", () => {
  const folders = found({
    [suffixed("a")]: { 0: [pair(4)] },
    [suffixed("b")]: { 0: [pair(6)] },
    [suffixed("c")]: { 0: [pair(0, 3)] },
    [suffixed("d", "delete")]: { 0: [pair(0)] },
    "t-0": { 0: [] },
    "__cluster_metadata-0": { 0: [pair(0)] },
    "foreign-0": {},
  });
  expect(folders.map(({ name }) => name)).toEqual(["t-0", suffixed("c"), suffixed("b"), suffixed("a")]);
  expect(folders[0]).toMatchObject({ endOffset: 0, lastEpoch: -1, producerIdMax: -1, isStray: false });
});

test("an empty last segment gives the end, and the one before it the epoch", () => {
  expect(found({ "t-0": { 0: [pair(0)], 2: [pair(2), pair(4, 3)], 9: [] } })).toMatchObject([
    { endOffset: 9, lastEpoch: 3, sizeBytes: 3 * pair(0).length },
  ]);
});

test("a batch inside the value of a large last record is not taken for the log's end", () => {
  const value = Buffer.concat([Buffer.alloc(2 * mebibyte, 9), pair(70, 8), Buffer.alloc(99, 9)]);
  const large = batchOf([{ value }], { baseOffset: 0, leaderEpoch: 1 });
  expect(found({ "t-0": { 0: [large] }, "t-1": { 0: [large, pair(1)] } })).toMatchObject([
    { partition: 1, endOffset: 3, lastEpoch: 2 },
    { partition: 0, endOffset: 1, lastEpoch: 1 },
  ]);
});

test("a producer that only the last snapshot names still counts", async () => {
  const replica = await TestReplica.filled();
  replica.transact("dc|").append();
  expect(findFolders(replica.disk, ["/one"])).toMatchObject([
    { directory: "/one", topicId, producerIdMax: 5, endOffset: 28 },
  ]);
});
