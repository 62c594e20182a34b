// Writes a snapshot in Kafka's format, which its tools and nodes can read: a control batch (header, kraft.version, voters), batches of records, and a
// control batch (footer). The file gets its final name only after it is complete and synced.

import { assertRising, type Disk, mebibyte } from "../../base/index.ts";
import { createFileAsync } from "../../log/index.ts";
import { RecordBatchBuilder } from "../../model/index.ts";
import {
  type ControlRecordInit,
  encodeControlRecord,
  encodeMetadataRecord,
  type MetadataRecordInit,
  type VotersRecordInit,
} from "../../protocol/index.ts";
import type { SnapshotId, Voter } from "./metadata-quorum.ts";
import { snapshotFileName, snapshotPartSuffix, snapshotSuffix } from "./snapshot-id.ts";
import { metadataBatchBytesMax } from "./snapshot-reader.ts";

/** The maximum number of records in one batch of a snapshot, as in Kafka. */
export const snapshotBatchRecordCountMax = 1024;
/** A batch of a snapshot ends as soon as it is larger than this. */
const snapshotBatchBytesMax = 8 * mebibyte;
assertRising({ snapshotBatchBytesMax, metadataBatchBytesMax });

export interface SnapshotHead {
  readonly id: SnapshotId;
  /** The timestamp of the last record whose change the snapshot contains; 0 if there is none. */
  readonly lastContainedMs: number;
  readonly nowMs: number;
  /** The kraft.version and the voters that the snapshot names. Null with kraft.version 0, whose snapshots do not name the voters. */
  readonly quorum: { readonly kraftVersion: number; readonly voters: readonly Voter[] } | null;
  /** The encoded identity of the history that the snapshot replaces. */
  readonly lineage?: Buffer;
}

/** The bytes of a snapshot in pieces, each with one batch of records. The first also has the header, the last the footer. */
function* snapshotPieces(head: SnapshotHead, records: Iterable<MetadataRecordInit>): Generator<Buffer> {
  const builder = new RecordBatchBuilder();
  const batches: Buffer[] = [];
  let baseOffset = 0;
  const endBatch = (control: boolean): void => {
    const { recordCount } = builder;
    if (recordCount > 0) batches.push(builder.build({ baseOffset, leaderEpoch: head.id.epoch, control }));
    baseOffset += recordCount;
  };
  appendControlRecords(builder, headRecords(head), head.nowMs);
  endBatch(true);
  for (const record of records) {
    builder.append(head.nowMs, null, encodeMetadataRecord(record));
    if (builder.recordCount < snapshotBatchRecordCountMax && builder.sizeBytes < snapshotBatchBytesMax) continue;
    endBatch(false);
    yield Buffer.concat(batches.splice(0));
  }
  endBatch(false);
  appendControlRecords(builder, [{ type: "SnapshotFooter", value: { version: 0 } }], head.nowMs);
  endBatch(true);
  yield Buffer.concat(batches);
}

function headRecords({ lastContainedMs, lineage, quorum }: SnapshotHead): ControlRecordInit[] {
  return [
    {
      type: "SnapshotHeader",
      value: { version: 0, lastContainedLogTimestamp: BigInt(lastContainedMs), lineage: lineage ?? null },
    },
    ...(quorum === null ? [] : voterControlRecords(quorum.kraftVersion, quorum.voters)),
  ];
}

function partPathOf(path: string): string {
  return path.slice(0, -snapshotSuffix.length) + snapshotPartSuffix;
}

export function appendControlRecords(
  builder: RecordBatchBuilder,
  records: readonly ControlRecordInit[],
  nowMs: number,
): void {
  for (const record of records) {
    const { key, value } = encodeControlRecord(record);
    builder.append(nowMs, key, value);
  }
}

/** The control records that name the voters in a log or a snapshot with kraft.version 1. */
export function voterControlRecords(kraftVersion: number, voters: readonly Voter[]): ControlRecordInit[] {
  const value: VotersRecordInit = {
    version: 0,
    voters: voters.map((voter) => ({
      voterId: voter.id,
      voterDirectoryId: voter.directoryId!,
      endpoints: voter.endpoints,
      kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
    })),
  };
  return [
    { type: "KRaftVersion", value: { version: 0, kRaftVersion: kraftVersion } },
    { type: "Voters", value },
  ];
}

/** Writes a whole snapshot at once. Used when a node formats its directory, and in tests. */
export function writeSnapshotNow(
  disk: Disk,
  folder: string,
  head: SnapshotHead,
  records: Iterable<MetadataRecordInit>,
  name: string = snapshotFileName(head.id),
): void {
  const path = `${folder}/${name}`;
  const partPath = partPathOf(path);
  if (disk.status(partPath) !== null) disk.removeFile(partPath);
  const file = disk.open(partPath, "create");
  try {
    file.write([...snapshotPieces(head, records)], 0);
    file.sync();
  } finally {
    file.close();
  }
  disk.rename(partPath, path);
  disk.syncDirectory(folder);
}

/**
 * Writes a snapshot on the thread pool, and resolves with its size. Asks `mayContinue` between two batches of records; if
 * that says no, leaves no file and resolves with null.
 */
export async function writeSnapshotAsync(
  disk: Disk,
  folder: string,
  head: SnapshotHead,
  records: Iterable<MetadataRecordInit>,
  mayContinue: () => Promise<boolean>,
): Promise<number | null> {
  const path = `${folder}/${snapshotFileName(head.id)}`;
  const partPath = partPathOf(path);
  const file = await createFileAsync(disk, partPath);
  let position = 0;
  let isRenamed = false;
  try {
    for (const piece of snapshotPieces(head, records)) {
      if (position > 0 && !(await mayContinue())) return null;
      await file.writeAsync([piece], position);
      position += piece.length;
    }
    await file.syncAsync();
    await file.closeAsync();
    await disk.renameAsync(partPath, path);
    isRenamed = true;
  } finally {
    await file.closeAsync();
    if (!isRenamed) await disk.removeAsync(partPath);
  }
  await disk.syncDirectoryAsync(folder);
  return position;
}
