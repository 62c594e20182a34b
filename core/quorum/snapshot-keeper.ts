// Writes a snapshot when one is due, one batch per turn of Node's event loop, and removes snapshots and log segments that exceed the retention settings. Writes
// one snapshot at a time and never removes the newest.
import { type Clock, type Disk, expiryNowMs, type Logger, mebibyte, OneAtATime, type Timers } from "../base/index.ts";
import type { Offset } from "../model/index.ts";
import type { MetadataRecordInit } from "../protocol/index.ts";
import type { CommittedBatch, SnapshotId, SnapshotSource } from "./base/metadata-quorum.ts";
import type { QuorumLog } from "./base/quorum-log.ts";
import { snapshotFileName } from "./base/snapshot-id.ts";
import { type SnapshotHead, writeSnapshotAsync } from "./base/snapshot-writer.ts";

export interface SnapshotLimits {
  /** metadata.log.max.record.bytes.between.snapshots: a snapshot is due when the log has grown by this many bytes. */
  readonly snapshotBytesMax: number;
  /** metadata.log.max.snapshot.interval.ms: a snapshot is due after this time, even if the log has grown little; 0 turns this off. */
  readonly snapshotIntervalMs: number;
  /** metadata.max.retention.bytes: the maximum size of the log and the snapshots together; -1 means no limit. */
  readonly retentionBytes: number;
  /** metadata.max.retention.ms: the maximum age of a snapshot; -1 means no limit. */
  readonly retentionMs: number;
  readonly cleaningIntervalMs: number;
}

export const snapshotLimitsDefault: SnapshotLimits = {
  snapshotBytesMax: 20 * mebibyte,
  snapshotIntervalMs: 60 * 60 * 1000,
  retentionBytes: 100 * mebibyte,
  retentionMs: 7 * 24 * 60 * 60 * 1000,
  cleaningIntervalMs: 60 * 1000,
};

interface KeeperPorts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly log: QuorumLog;
  readonly limits: SnapshotLimits;
  readonly snapshotSource: SnapshotSource;
  readonly needsSnapshot?: () => boolean;
}

interface KeptSnapshot {
  readonly id: SnapshotId;
  readonly sizeBytes: number;
  /** When the last record in the snapshot was written. For snapshots that existed when the node started, the modification time of the file. */
  readonly lastContainedMs: number;
}

/** Returns the voters and the lineage of the records before `endOffset`. */
export type SnapshotQuorum = (endOffset: number) => Pick<SnapshotHead, "lineage" | "quorum">;

export class SnapshotKeeper {
  private readonly ports: KeeperPorts;
  private readonly quorumBefore: SnapshotQuorum;
  private kept: KeptSnapshot[];
  private bytesSinceSnapshot: number;
  private lastSnapshotMs: number;
  private writing: Promise<void> | null = null;
  private readonly removals = new OneAtATime();
  private stopped = false;

  constructor(
    ports: KeeperPorts,
    loaded: { readonly snapshots: readonly SnapshotId[]; readonly bytesAfterSnapshot: number },
    quorumBefore: SnapshotQuorum,
  ) {
    this.ports = ports;
    this.quorumBefore = quorumBefore;
    this.bytesSinceSnapshot = loaded.bytesAfterSnapshot;
    this.lastSnapshotMs = ports.clock.monotonicMs();
    this.kept = loaded.snapshots.map((id) => {
      const status = ports.disk.status(`${ports.log.path}/${snapshotFileName(id)}`);
      return { id, sizeBytes: status?.sizeBytes ?? 0, lastContainedMs: status?.modifiedMs ?? 0 };
    });
  }

  /** The oldest snapshot; null if there is none. */
  get earliest(): SnapshotId | null {
    return this.kept[0]?.id ?? null;
  }

  get latest(): SnapshotId | null {
    return this.kept.at(-1)?.id ?? null;
  }

  get ids(): SnapshotId[] {
    return this.kept.map(({ id }) => id);
  }

  has({ endOffset, epoch }: SnapshotId): boolean {
    return this.kept.some(({ id }) => id.endOffset === endOffset && id.epoch === epoch);
  }

  /** Call this when a snapshot was downloaded from the leader. Adds it to the snapshots that this node keeps, and removes older ones, which it replaces. */
  onFetched(id: SnapshotId): void {
    const { clock, disk, log } = this.ports;
    const status = disk.status(`${log.path}/${snapshotFileName(id)}`);
    this.kept = this.kept.filter((kept) => kept.id.endOffset !== id.endOffset || kept.id.epoch !== id.epoch);
    this.kept.push({ id, sizeBytes: status?.sizeBytes ?? 0, lastContainedMs: clock.wallMs() });
    this.kept.sort((one, other) => one.id.endOffset - other.id.endOffset || one.id.epoch - other.id.epoch);
    this.bytesSinceSnapshot = 0;
    this.lastSnapshotMs = clock.monotonicMs();
    this.removeBefore(id);
  }

  /** Removes the snapshots before `id`. The log now starts where `id` ends, so it no longer has the records that follow an older snapshot. */
  private removeBefore(id: SnapshotId): void {
    const isOlder = (other: SnapshotId): boolean => (other.endOffset - id.endOffset || other.epoch - id.epoch) < 0;
    while (this.kept.length > 1 && isOlder(this.kept[0]!.id)) this.remove(this.kept.shift()!.id);
  }

  private remove(id: SnapshotId): void {
    const { disk, log, logger } = this.ports;
    const snapshot = snapshotFileName(id);
    this.removals
      .run(() => disk.removeAsync(`${log.path}/${snapshot}`))
      .catch((error: unknown) => logger.warn({ snapshot, error: String(error) }, "cannot remove an old snapshot"));
  }

  onCommit(batches: readonly CommittedBatch[]): void {
    for (const batch of batches) this.bytesSinceSnapshot += batch.sizeBytes;
    const last = batches.at(-1);
    if (this.isDue && last !== undefined) this.begin(last);
  }

  get isDue(): boolean {
    const { clock, limits } = this.ports;
    const isLarge = this.bytesSinceSnapshot >= limits.snapshotBytesMax;
    const isLate =
      limits.snapshotIntervalMs > 0 && clock.monotonicMs() - this.lastSnapshotMs >= limits.snapshotIntervalMs;
    return isLarge || (isLate && this.bytesSinceSnapshot > 0) || this.ports.needsSnapshot?.() === true;
  }

  /** Writes a snapshot of the metadata as it is now, which `id` must name. Resolves with false if that is not possible now. */
  async writeNow(id: SnapshotId): Promise<boolean> {
    if (this.writing !== null) return false;
    this.begin({ lastOffset: id.endOffset - 1, epoch: id.epoch, timestampMs: this.ports.clock.wallMs() });
    await this.writing;
    return this.has(id);
  }

  /**
   * Removes the records and snapshots that the snapshot `id` replaces. Returns false if this node has not written these
   * records to its log yet. Throws DiskError if the disk fails.
   */
  startAt(id: SnapshotId): boolean {
    const { clock, log } = this.ports;
    if (log.setHighWatermark(id.endOffset as Offset) < id.endOffset) return false;
    if (id.endOffset > log.logStartOffset) log.deleteRecordsBefore(id.endOffset as Offset);
    log.deleteOldSegments(expiryNowMs(clock));
    this.removeBefore(id);
    return true;
  }

  /** Takes the metadata as it is right after the batch `last` was committed, and writes the snapshot over as many turns of Node's event loop as needed. */
  private begin(last: Pick<CommittedBatch, "epoch" | "lastOffset" | "timestampMs">): void {
    if (this.writing !== null || this.stopped) return;
    const source = this.ports.snapshotSource();
    if (source === null) return;
    this.bytesSinceSnapshot = 0;
    this.lastSnapshotMs = this.ports.clock.monotonicMs();
    const id: SnapshotId = { endOffset: last.lastOffset + 1, epoch: last.epoch };
    this.writing = this.write(id, last.timestampMs, source)
      .catch((error: unknown) => {
        // A failed snapshot loses no metadata, because the log still has every record. The next snapshot is written when it is due.
        this.ports.logger.error({ snapshot: snapshotFileName(id), error: String(error) }, "cannot write the snapshot");
      })
      .finally(() => {
        this.writing = null;
      });
  }

  private async write(id: SnapshotId, lastContainedMs: number, records: Iterable<MetadataRecordInit>): Promise<void> {
    const { clock, disk, log, timers } = this.ports;
    const head = { id, lastContainedMs, nowMs: clock.wallMs(), ...this.quorumBefore(id.endOffset) };
    const sizeBytes = await writeSnapshotAsync(disk, log.path, head, records, async () => {
      await new Promise<void>((resolve) => timers.atTurnEnd(resolve));
      return !this.stopped && !this.isSuperseded(id);
    });
    if (sizeBytes === null) return;
    if (this.isSuperseded(id)) return this.remove(id);
    // A repair may have written a damaged snapshot again.
    if (this.has(id)) this.kept.pop();
    this.kept.push({ id, sizeBytes, lastContainedMs });
    this.clean();
  }

  /**
   * True if a later snapshot was downloaded from the leader while this one was being written. This one is then useless, because the log no longer has the
   * records that follow it.
   */
  private isSuperseded(id: SnapshotId): boolean {
    return (this.latest?.endOffset ?? -1) > id.endOffset;
  }

  /**
   * Removes the oldest snapshots while they are too old or all files together are too large. The log then starts at the end of the oldest remaining snapshot.
   */
  clean(): void {
    const { clock, limits, log, logger } = this.ports;
    const nowMs = expiryNowMs(clock);
    while (this.kept.length > 1) {
      const [oldest, next] = this.kept;
      const isOld = limits.retentionMs >= 0 && nowMs - oldest!.lastContainedMs > limits.retentionMs;
      const totalBytes = this.kept.reduce((sum, each) => sum + each.sizeBytes, log.sizeBytes);
      const isLarge = limits.retentionBytes >= 0 && totalBytes > limits.retentionBytes;
      if (!isOld && !isLarge) return;
      try {
        if (!this.startAt(next!.id)) return;
      } catch (error) {
        logger.warn({ snapshot: snapshotFileName(oldest!.id), error: String(error) }, "cannot remove an old snapshot");
        return;
      }
    }
  }

  async close(): Promise<void> {
    this.stopped = true;
    await this.writing;
    await this.removals.settled();
  }
}
