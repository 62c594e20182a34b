// Reads as much of a stopped node's metadata as is sound, and changes no file. The end of the log counts even if it
// may not be committed, because a majority may have acknowledged it.
import { type Disk, MalformedMessage, type Uuid } from "@blumfeld/core/base";
import { MetadataDelta, MetadataImage, MetadataReplayer } from "@blumfeld/core/controller";
import { fileNameOffset, fileSuffix } from "@blumfeld/core/log";
import { scanSegment } from "@blumfeld/core/log/inspect";
import {
  listSnapshots,
  type MetadataBatch,
  readCommitMark,
  readMetadataBatches,
  readQuorumState,
  readSnapshot,
  SnapshotDamaged,
  type SnapshotId,
  snapshotFileName,
} from "@blumfeld/core/quorum";
import { filesEndingWith } from "./partition-folders.ts";

export class StoredMetadata {
  readonly image = new MetadataImage();
  readonly deletedTopicIds = new Set<Uuid>();
  /** What could not be read. */
  readonly problems: string[] = [];
  /** Null for a static quorum. */
  voterIds: readonly number[] | null = null;
  writtenMs: number | null = null;
  /** The offset after the last record in the image. */
  endOffset = 0;
  /** The highest end offset and epoch that any file shows. */
  seenOffset = 0;
  epoch = 0;
  readonly #replayer = new MetadataReplayer(this.image);

  constructor(disk: Disk, folder: string) {
    if (disk.status(folder) === null) return;
    const snapshots = listSnapshots(disk, folder);
    const state = readQuorumState(disk, folder);
    this.seenOffset = snapshots.at(-1)?.endOffset ?? 0;
    this.epoch = Math.max(state.kind === "read" ? state.state.leaderEpoch : 0, snapshots.at(-1)?.epoch ?? 0);
    for (const id of snapshots.reverse()) if (this.#loadSnapshot(disk, folder, id)) break;
    const names = filesEndingWith(disk, folder, fileSuffix.log);
    for (const [index, name] of names.entries()) {
      const nextOffset = fileNameOffset(names[index + 1] ?? "") ?? Number.POSITIVE_INFINITY;
      if (nextOffset > this.endOffset) this.#replaySegment(disk, `${folder}/${name}`);
    }
    // A log that ends between two batches looks whole.
    const mark = readCommitMark(disk, folder);
    if (typeof mark !== "string") this.seenOffset = Math.max(this.seenOffset, mark.lineage.committedEnd);
    if (this.seenOffset > this.endOffset)
      this.problems.push(`the records from offset ${this.endOffset} to ${this.seenOffset - 1} cannot be used`);
  }

  #loadSnapshot(disk: Disk, folder: string, id: SnapshotId): boolean {
    let batches: MetadataBatch[];
    try {
      batches = [...readSnapshot(disk, `${folder}/${snapshotFileName(id)}`)];
    } catch (error) {
      if (!(error instanceof SnapshotDamaged || error instanceof MalformedMessage)) throw error;
      this.problems.push(error.message);
      return false;
    }
    for (const batch of batches) this.#replay(batch);
    this.endOffset = id.endOffset;
    return true;
  }

  #replaySegment(disk: Disk, path: string): void {
    const file = disk.open(path, "read");
    try {
      const { batches, damaged } = scanSegment(file);
      for (const { start, what } of damaged) this.problems.push(`${path}: ${what} at byte ${start}`);
      for (const { baseOffset, lastOffset, leaderEpoch, position, sizeBytes } of batches) {
        // A record behind a hole may refer to one in it.
        if (baseOffset !== this.endOffset) continue;
        for (const batch of readMetadataBatches(file, position, position + sizeBytes)) this.#replay(batch);
        this.endOffset = lastOffset + 1;
        this.epoch = Math.max(this.epoch, leaderEpoch);
      }
      this.seenOffset = Math.max(this.seenOffset, this.endOffset, (batches.at(-1)?.lastOffset ?? -1) + 1);
    } finally {
      file.close();
    }
  }

  #replay({ controls, epoch, lastOffset, records, timestampMs }: MetadataBatch): void {
    const delta = new MetadataDelta();
    for (const control of controls)
      if (control.type === "Voters") this.voterIds = control.value.voters.map(({ voterId }) => voterId);
    for (const record of records) {
      this.#replayer.replay(record, lastOffset, epoch, delta);
      this.writtenMs = timestampMs;
      if (record.type === "RemoveTopicRecord") this.deletedTopicIds.add(record.value.topicId);
    }
  }
}
