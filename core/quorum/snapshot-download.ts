// Downloads a snapshot from the leader in pieces (KIP-630). The file gets its final name only after it is complete, checked and synced. Then the log starts at
// the snapshot's end, and the listeners replace their state by that of the snapshot.

import { DiskError, type DiskFile, MalformedMessage, rareBranch } from "../base/index.ts";
import { createFileAsync } from "../log/index.ts";
import { clusterMetadataTopic, type Offset } from "../model/index.ts";
import { ApiKey, ErrorCode, type FetchSnapshotResponse } from "../protocol/index.ts";
import type { SnapshotId } from "./base/metadata-quorum.ts";
import { snapshotFileName, snapshotPartSuffix, snapshotSuffix } from "./base/snapshot-id.ts";
import { readSnapshot, SnapshotDamaged } from "./base/snapshot-reader.ts";
import { OtherHistory } from "./history/history-guard.ts";
import type { QuorumCore } from "./quorum-core.ts";
import { loadSnapshot, snapshotLineage } from "./quorum-loader.ts";
import { Follower } from "./roles/follower.ts";

/** The maximum size of a snapshot that this node downloads. Larger ones are refused: even a million partitions take only some hundred MiB. */
export const fetchedSnapshotBytesMax = 64 * 1024 * 1024 * 1024;

interface DownloadOptions {
  /** The file operations of the download before this one, which may have used the same path. */
  readonly earlierWork: Promise<void>;
  /** Whether this download is still wanted. False once this node has begun to fetch again, for example because the leader has changed. */
  readonly isCurrent: () => boolean;
  readonly whenIdle: (work: () => void) => void;
  readonly onEnd: (isInstalled: boolean) => void;
}

type PartitionAnswer = FetchSnapshotResponse["topics"][number]["partitions"][number];

export class SnapshotDownload {
  /** The last of the file operations, which run one after another on the thread pool. Never rejects. */
  fileWork: Promise<void>;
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
    this.fileWork = options.earlierWork;
    this.path = `${core.log.path}/${snapshotFileName(id)}`;
    this.partPath = this.path.slice(0, -snapshotSuffix.length) + snapshotPartSuffix;
  }

  /** Starts the download: creates the partial file and asks for the first piece. */
  begin(): void {
    const { disk, logger } = this.core.options;
    logger.info({ snapshot: snapshotFileName(this.id) }, "this node fetches a snapshot of the metadata");
    rareBranch("sim-quorum", "a follower fetches a snapshot");
    const create = async (): Promise<void> => {
      this.file = await createFileAsync(disk, this.partPath);
    };
    this.afterFileWork(create, () => this.ask());
  }

  /** Stops the download: removes the partial file and ignores pieces that still arrive. */
  abandon(): void {
    const { disk, logger } = this.core.options;
    const remove = async (): Promise<void> => {
      const { file } = this;
      if (file === null) return;
      this.file = null;
      await file.closeAsync();
      await disk.removeAsync(this.partPath);
    };
    this.fileWork = this.fileWork.then(remove).catch((error: unknown) => {
      if (!(error instanceof DiskError)) return this.core.fail(error);
      logger.warn({ path: this.partPath, code: error.code }, "a partial snapshot stays until the next start");
    });
  }

  /** Does `work` after the earlier file operations, and then `next` if the download is still wanted. A failure stops the node. */
  private afterFileWork(work: () => Promise<void>, next: () => void): void {
    const { core, options } = this;
    this.fileWork = this.fileWork.then(work).then(
      () => {
        if (options.isCurrent()) core.run(next);
      },
      (error: unknown) => core.fail(error),
    );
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
    // The response's memory is reused after this turn of the event loop.
    const bytes = Buffer.from(answer.unalignedRecords as Buffer);
    const { file, position } = this;
    this.position += bytes.length;
    const isLast = this.position >= Number(answer.size);
    this.afterFileWork(
      () => file!.writeAsync([bytes], position),
      () => (isLast ? this.finish() : this.ask()),
    );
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
    this.afterFileWork(
      () => this.file!.syncAsync(),
      () => this.options.whenIdle(() => this.install()),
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
    const lineage = snapshotLineage(disk, this.partPath, id);
    const contradiction = core.lineage.committed.contradiction(lineage);
    if (contradiction !== null) throw new OtherHistory(core.log.path, contradiction);
    this.file!.close();
    this.file = null;
    disk.rename(this.partPath, this.path);
    disk.syncDirectory(core.log.path);
    core.log.truncateFullyAndStartAt(id.endOffset as Offset);
    core.tail.clear();
    core.truncationCount++;
    core.lineage.onSnapshot(lineage);
    core.syncer.onTruncated(0);
    core.syncer.syncNow();
    core.highWatermark = id.endOffset;
    core.feed.jumpTo(id.endOffset);
    core.keeper.onFetched(id);
    loadSnapshot(disk, core.log, id, core.listeners, core.history);
    core.memory.store();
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
