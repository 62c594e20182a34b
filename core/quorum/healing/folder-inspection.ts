// Compares the metadata folder with quorum-committed before the log is opened, because opening it truncates at the
// first damage, which is right only for a torn write. The log replaces a damaged snapshot, and a snapshot replaces
// damaged records. What neither has is left to the peers. A node without peers changes nothing, and refuses to start.
import { type Clock, type Disk, type Logger, rareBranch } from "../../base/index.ts";
import { fileNameOffset, fileSuffix, offsetFileName, partitionFile } from "../../log/index.ts";
import { Lineage } from "../base/lineage.ts";
import type { SnapshotId } from "../base/metadata-quorum.ts";
import { bootstrapSnapshotId } from "../base/replicated-log.ts";
import { listSnapshots, snapshotFileName } from "../base/snapshot-id.ts";
import { type CommitMark, commitMarkName, readCommitMark, writeCommitMark } from "../storage/commit-mark.ts";
import { type StorageRefusal, storageRefusal } from "../storage/storage-directories.ts";
import { keepCopy, moveAside, readWhole } from "./kept-files.ts";
import { isSnapshotSound } from "./snapshot-check.ts";
import { BatchChain, findBatch, wholeBatchesOf } from "./sound-batches.ts";

interface Ports {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface SegmentFile {
  readonly baseOffset: number;
  readonly path: string;
}

/** How far the log continues a snapshot. */
interface Reach {
  readonly endOffset: number;
  /** The segments that have bytes beyond that. */
  readonly rest: readonly SegmentFile[];
  /** If the log is damaged before the snapshot's end: the bytes from that end to the next segment. */
  readonly newBeginning?: Buffer;
}

/**
 * Returns null if the log may be opened. Throws DiskError if the disk fails. `configuredPeerIds` counts only if
 * quorum-committed is lost too. It is empty if the settings name other controllers without their ids, and null if none.
 */
export function inspectMetadataFolder(
  ports: Ports,
  folder: string,
  configuredPeerIds: readonly number[] | null = null,
): StorageRefusal | null {
  return ports.disk.status(folder) === null ? null : new FolderInspection(ports, folder).run(configuredPeerIds);
}

export function lostRecordsRefusal(folder: string, from: number, end: number): StorageRefusal {
  return storageRefusal(
    "damaged",
    `The committed metadata at the offsets ${from} to ${end - 1} is damaged or missing in ${folder}, and there is no other controller with a copy. Restore the folder from a backup, or see what \`blum cluster recover\` can save. To give those changes up, remove ${commitMarkName} there.`,
  );
}

class FolderInspection {
  private readonly ports: Ports;
  private readonly folder: string;
  private readonly mark: CommitMark | null;
  private readonly segments: readonly SegmentFile[];

  constructor(ports: Ports, folder: string) {
    this.ports = ports;
    this.folder = folder;
    const mark = readCommitMark(ports.disk, folder);
    this.mark = typeof mark === "string" ? null : mark;
    this.segments = ports.disk
      .listDirectory(folder)
      .filter(({ name }) => name.endsWith(fileSuffix.log) && fileNameOffset(name) !== null)
      .map(({ name }) => ({ baseOffset: fileNameOffset(name)!, path: `${folder}/${name}` }))
      .sort((one, other) => one.baseOffset - other.baseOffset);
  }

  run(peerIds: readonly number[] | null): StorageRefusal | null {
    const { folder, mark, ports, segments } = this;
    const snapshots = listSnapshots(ports.disk, folder);
    const soundIndex = snapshots.findLastIndex((id) => isSnapshotSound(ports.disk, this.pathOf(id)));
    const base = snapshots[soundIndex] ?? bootstrapSnapshotId;
    const damaged = snapshots.slice(soundIndex + 1);
    const reach = this.reachFrom(base);
    const logStart = segments[0]?.baseOffset ?? 0;
    // The log has the content of the bootstrap snapshot only once it has begun.
    const damagedEnds = damaged.map(({ endOffset }) => Math.max(endOffset, 1));
    const requiredEnd = Math.max(mark?.storedEnd ?? 0, logStart, ...damagedEnds);
    if (reach.endOffset < requiredEnd) {
      // Nothing tells of peers. Loading the quorum refuses this folder, and names the file.
      if (mark === null && peerIds === null) return null;
      const known = mark ?? { lineage: new Lineage(), storedEnd: requiredEnd, epoch: 0, peerIds, isIncomplete: true };
      if (known.peerIds === null) return lostRecordsRefusal(folder, reach.endOffset, requiredEnd);
      rareBranch("sim-damage", "a start leaves damaged metadata to its peers");
      this.leaveToPeers(known, reach, requiredEnd);
    } else if (mark === null) {
      // Without the mark, damage cannot be told from a torn write.
      for (const { path } of reach.rest) {
        ports.logger.warn(
          { path, offset: reach.endOffset },
          "the metadata log is truncated here; the old file is kept with the suffix .damaged",
        );
        keepCopy(ports, path);
      }
    }
    for (const id of damaged) this.setAside(this.pathOf(id));
    if (reach.newBeginning !== undefined) this.beginAt(base.endOffset, reach.newBeginning);
    // This file has no checksum. Opening the log reads every batch, and finds the epochs again.
    const epochsPath = `${folder}/${partitionFile.leaderEpochs}`;
    if (ports.disk.status(epochsPath) !== null) ports.disk.removeFile(epochsPath);
    return null;
  }

  private pathOf(id: SnapshotId): string {
    return `${this.folder}/${snapshotFileName(id)}`;
  }

  private reachFrom(base: SnapshotId): Reach {
    const { mark, ports, segments } = this;
    const { endOffset } = base;
    const index = segments.findLastIndex(({ baseOffset }) => baseOffset <= endOffset);
    if (index < 0) return { endOffset, rest: segments };
    const known = mark?.lineage ?? new Lineage();
    const whole = this.walk(segments, 0, new BatchChain({ endOffset: segments[0]!.baseOffset, epoch: null }, known));
    if (whole.endOffset >= endOffset) return whole;
    const bytes = readWhole(ports.disk, segments[index]!.path);
    const found = findBatch(bytes, endOffset);
    const position = found < 0 ? bytes.length : found;
    const later = this.walk(segments.slice(index), position, new BatchChain(base, known));
    // A snapshot may be ahead of the log after a crash.
    const isCrash = later.endOffset === endOffset && (mark?.storedEnd ?? 0) <= whole.endOffset;
    return isCrash ? later : { ...later, newBeginning: bytes.subarray(position) };
  }

  private walk(segments: readonly SegmentFile[], start: number, chain: BatchChain): Reach {
    for (const [index, { path }] of segments.entries()) {
      const nextOffset = segments[index + 1]?.baseOffset;
      const file = this.ports.disk.open(path, "read");
      try {
        let position = index === 0 ? start : 0;
        for (const batch of wholeBatchesOf(file, position)) {
          // A crash may have undone a truncation, after which the next segment has continued.
          if (chain.endOffset === nextOffset || !chain.takes(batch)) break;
          position += batch.view.sizeBytes;
        }
        if (chain.endOffset !== nextOffset)
          return { endOffset: chain.endOffset, rest: segments.slice(position < file.sizeBytes() ? index : index + 1) };
      } finally {
        file.close();
      }
    }
    return { endOffset: chain.endOffset, rest: [] };
  }

  /** The doubt is on the disk before the evidence is removed. */
  private leaveToPeers(mark: CommitMark, { endOffset, rest }: Reach, requiredEnd: number): void {
    const { folder, ports } = this;
    ports.logger.error(
      { path: folder, startOffset: endOffset, endOffset: requiredEnd },
      "committed metadata is damaged or missing on this disk: it is fetched from the other controllers",
    );
    for (const { baseOffset, path } of rest) if (baseOffset <= endOffset) keepCopy(ports, path);
    writeCommitMark(ports.disk, folder, { ...mark, isIncomplete: true });
    for (const { baseOffset, path } of rest.toReversed()) if (baseOffset > endOffset) moveAside(ports, path);
    ports.disk.syncDirectory(folder);
  }

  /** After a crash in between, the next start finds the new segment, and sets the remaining old ones aside. */
  private beginAt(offset: number, bytes: Buffer): void {
    const { folder, ports, segments } = this;
    if (!segments.some(({ baseOffset }) => baseOffset === offset))
      ports.disk.writeFileAtomic(`${folder}/${offsetFileName(offset, fileSuffix.log)}`, bytes);
    for (const { baseOffset, path } of segments) if (baseOffset < offset) this.setAside(path);
  }

  private setAside(path: string): void {
    const { folder, ports } = this;
    rareBranch("sim-damage", "a start replaces a damaged file of the metadata");
    ports.logger.warn({ path }, "the metadata has damage: this file is replaced, and kept with the suffix .damaged");
    moveAside(ports, path);
    ports.disk.syncDirectory(folder);
  }
}
