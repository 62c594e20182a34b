// Downloads a snapshot from the leader in pieces (KIP-630). The file gets its final name only after it is complete, checked and synced. Then the log starts at
// the snapshot's end, and the listeners replace their state by that of the snapshot.
import { DiskError, type DiskFile, MalformedMessage, rareBranch } from "../base/index.ts";
import { clusterMetadataTopic, type Offset } from "../model/index.ts";
import { ApiKey, ErrorCode, type FetchSnapshotResponse } from "../protocol/index.ts";
import type { SnapshotId } from "./base/metadata-quorum.ts";
import { snapshotFileName, snapshotPartSuffix, snapshotSuffix } from "./base/snapshot-id.ts";
import { readSnapshot, SnapshotDamaged } from "./base/snapshot-reader.ts";
import type { QuorumCore } from "./quorum-core.ts";
import { loadSnapshot } from "./quorum-loader.ts";
import { Follower } from "./roles/follower.ts";

/** The maximum size of a snapshot that this node downloads. Larger ones are refused: even a million partitions take only some hundred MiB. */
export const fetchedSnapshotBytesMax = 64 * 1024 * 1024 * 1024;

interface DownloadOptions {
  /** Whether this download is still wanted. False once this node has begun to fetch again, for example because the leader has changed. */
  readonly isCurrent: () => boolean;
  readonly whenIdle: (work: () => void) => void;
  readonly onEnd: (isInstalled: boolean) => void;
}

type PartitionAnswer = FetchSnapshotResponse["topics"][number]["partitions"][number];

export class SnapshotDownload {
  private readonly core: QuorumCore;
  private readonly id: SnapshotId;
  private readonly options: DownloadOptions;
  private readonly path: string;
  private readonly partPath: string;
  private file: DiskFile | null = null;
  private position = 0;

  constructor(core: QuorumCore, id: SnapshotId, options: DownloadOptions) {
    this.core = core;
    this.id = id;
    this.options = options;
    this.path = `${core.log.path}/${snapshotFileName(id)}`;
    this.partPath = this.path.slice(0, -snapshotSuffix.length) + snapshotPartSuffix;
  }

  /** Starts the download: creates the partial file and asks for the first piece. Throws DiskError if the disk fails. */
  begin(): void {
    const { disk, logger } = this.core.options;
    logger.info({ snapshot: snapshotFileName(this.id) }, "this node fetches a snapshot of the metadata");
    rareBranch("sim-quorum", "a follower fetches a snapshot");
    if (disk.status(this.partPath) !== null) disk.removeFile(this.partPath);
    this.file = disk.open(this.partPath, "create");
    this.ask();
  }

  /** Stops the download: removes the partial file and ignores pieces that still arrive. */
  abandon(): void {
    const { file } = this;
    if (file === null) return;
    this.file = null;
    file.close();
    const { disk } = this.core.options;
    try {
      if (disk.status(this.partPath) !== null) disk.removeFile(this.partPath);
    } catch (error) {
      // If the partial snapshot file cannot be removed now, the next start of this node removes it.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  private ask(): void {
    const { core, id, position } = this;
    const { role } = core;
    if (!(role instanceof Follower)) return;
    const partition = {
      partition: 0,
      currentLeaderEpoch: core.epoch,
      snapshotId: id,
      position,
      replicaDirectoryId: core.options.directoryId,
    };
    core.ask(
      role.leaderPlace,
      ApiKey.FetchSnapshot,
      {
        clusterId: core.clusterId,
        replicaId: core.nodeId,
        maxBytes: core.settings.fetchSnapshotBytesMax,
        topics: [{ name: clusterMetadataTopic, partitions: [partition] }],
      },
      (response) => this.onResponse(response),
      () => this.giveUp(),
    );
  }

  private giveUp(): void {
    if (!this.options.isCurrent()) return;
    this.abandon();
    this.options.onEnd(false);
  }

  private onResponse(response: FetchSnapshotResponse): void {
    const { core } = this;
    const answer = response.topics[0]?.partitions[0];
    if (answer !== undefined) {
      core.observe(answer.currentLeader.leaderEpoch, answer.currentLeader.leaderId, response.nodeEndpoints);
    }
    if (!this.options.isCurrent()) return;
    const isGood = response.errorCode === ErrorCode.NONE && answer !== undefined && this.isNextPiece(answer);
    if (!isGood) {
      core.options.logger.warn(
        { snapshot: snapshotFileName(this.id), errorCode: answer?.errorCode ?? response.errorCode },
        "a part of a snapshot cannot be used",
      );
      this.giveUp();
      return;
    }
    if (core.role instanceof Follower) core.role.onFetched();
    const bytes = answer.unalignedRecords as Buffer;
    this.file!.write([bytes], this.position);
    this.position += bytes.length;
    if (this.position < Number(answer.size)) this.ask();
    else this.finish();
  }

  private isNextPiece(answer: PartitionAnswer): boolean {
    const { id, position } = this;
    const bytes = answer.unalignedRecords as Buffer | null;
    const isSame = Number(answer.snapshotId.endOffset) === id.endOffset && answer.snapshotId.epoch === id.epoch;
    const size = Number(answer.size);
    return (
      answer.errorCode === ErrorCode.NONE &&
      isSame &&
      Number(answer.position) === position &&
      bytes !== null &&
      bytes.length > 0 &&
      size <= fetchedSnapshotBytesMax &&
      position + bytes.length <= size
    );
  }

  private finish(): void {
    const file = this.file!;
    const { core } = this;
    file.syncLater().then(
      () => {
        if (this.options.isCurrent()) this.options.whenIdle(() => this.install());
      },
      (error: unknown) => core.fail(error),
    );
  }

  /**
   * Puts the downloaded snapshot in force:
   * 1. Renames the file. After a crash from here on, the next start loads this snapshot and truncates the log itself.
   * 2. Starts the log at the snapshot's end, and loads the voters and the listeners from the snapshot.
   */
  private install(): void {
    if (!this.options.isCurrent()) return;
    const { core, id } = this;
    const { disk } = core.options;
    if (!this.isWhole()) {
      this.giveUp();
      return;
    }
    this.file!.close();
    this.file = null;
    disk.rename(this.partPath, this.path);
    disk.syncDirectory(core.log.path);
    core.log.truncateFullyAndStartAt(id.endOffset as Offset);
    core.syncer.onTruncated(0);
    core.syncer.syncNow();
    core.log.setHighWatermark(id.endOffset as Offset);
    core.feed.jumpTo(id.endOffset);
    core.keeper.onFetched(id);
    loadSnapshot(disk, core.log, id, core.listeners, core.history);
    core.advance();
    this.options.onEnd(true);
  }

  private isWhole(): boolean {
    const { core } = this;
    try {
      for (const _ of readSnapshot(core.options.disk, this.partPath));
      return true;
    } catch (error) {
      if (!(error instanceof SnapshotDamaged) && !(error instanceof MalformedMessage)) throw error;
      core.options.logger.error(
        { snapshot: snapshotFileName(this.id), error: error.message },
        "a fetched snapshot is damaged",
      );
      return false;
    }
  }
}
