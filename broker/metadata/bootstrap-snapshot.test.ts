// Tests a directory whose first records are in the bootstrap snapshot, where Apache Kafka 4.4's format tool writes them.
import { featureRecords, MetadataPublisher, metadataVersions } from "@blumfeld/core/controller";
import { decodeMetadataRecord, encodeMetadataRecord, type MetadataRecordInit } from "@blumfeld/core/protocol";
import { type CommittedBatch, listSnapshots, writeSnapshotNow } from "@blumfeld/core/quorum";
import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test, vi } from "vitest";
import { startMetadata } from "../test-support/metadata-fixture.ts";

const folder = "/data/__cluster_metadata-0";
const id = { endOffset: 0, epoch: 0 };
const name = "00000000000000000000-0000000000.checkpoint";
const level = metadataVersions.latestProduction - 1;
const first = featureRecords(new Map([["metadata.version", level]]));

function formattedDisk(): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(folder);
  disk.writeFileAtomic(
    "/data/meta.properties",
    Buffer.from("version=1\nnode.id=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n"),
  );
  writeSnapshotNow(disk, folder, { id, lastContainedMs: 0, nowMs: 0, quorum: null }, first, name);
  return disk;
}

/** Starts and stops a node, and returns the metadata.version that it has had. */
async function levelAfterRun(disk: MemoryDisk): Promise<number> {
  const { node } = await startMetadata({ disk, format: "static" });
  await node.close();
  return node.image.features.metadataVersion;
}

test("the records reach the log, so that it is complete without the snapshot", async () => {
  const disk = formattedDisk();
  expect(await levelAfterRun(disk)).toBe(level);
  disk.removeFile(`${folder}/${name}`);
  expect(await levelAfterRun(disk)).toBe(level);
  expect(listSnapshots(disk, folder)).toEqual([]);
});

test("damaged first records stop only the first start", async () => {
  const fresh = formattedDisk();
  const used = formattedDisk();
  await levelAfterRun(used);
  for (const disk of [fresh, used]) disk.writeFileAtomic("/data/bootstrap.checkpoint", Buffer.from("damaged"));
  await expect(levelAfterRun(fresh)).rejects.toThrow("bootstrap.checkpoint");
  expect(await levelAfterRun(used)).toBe(level);
});

test("a log that an earlier release has begun without them gets a whole snapshot at the next start", async () => {
  const disk = formattedDisk();
  // Those releases took the records as committed.
  const earlier = vi.spyOn(MetadataPublisher.prototype, "onSnapshot").mockImplementation(function (
    this: MetadataPublisher,
  ) {
    const records = first.map((record: MetadataRecordInit) => decodeMetadataRecord(encodeMetadataRecord(record)));
    this.onCommit([{ baseOffset: 0, epoch: 0, records } as unknown as CommittedBatch]);
  });
  await levelAfterRun(disk).finally(() => earlier.mockRestore());
  expect(listSnapshots(disk, folder)).toEqual([id]);
  expect(await levelAfterRun(disk)).toBe(level);
  expect(listSnapshots(disk, folder)).toHaveLength(2);
  disk.removeFile(`${folder}/${name}`);
  expect(await levelAfterRun(disk)).toBe(level);
});
