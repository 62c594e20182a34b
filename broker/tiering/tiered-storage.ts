// Tiered storage on this broker (KIP-405). Copies and deletes segments in regular rounds, and reads remote segments for fetches. Also reads the leader epochs
// and producer state with which a follower's log starts if the records before it are only in remote storage. A partition has one round at a time, so copying
// and deleting its segments never overlap.

import {
  backoffMs,
  type Clock,
  type Logger,
  type Meter,
  mebibyte,
  type Random,
  type TimerHandle,
  type Timers,
  timedOut,
  type Uuid,
  within,
} from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";
import { localBytesFrom } from "@blumfeld/core/log";
import { offsetOf } from "@blumfeld/core/model";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import {
  metadataPartitionOf,
  type RemoteLog,
  type RemotePartition,
  type RemoteStorage,
  RemoteStorageError,
  remoteLogMetadataTopic,
} from "@blumfeld/core/tiering";
import type { ControllerChannel } from "../base/interfaces.ts";
import type { BucketOwnership } from "../ownership/bucket-ownership.ts";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager } from "../partition/partition-manager.ts";
import type { PeerAddress, Peers } from "../peers/peers.ts";
import { copiedBatches } from "./copied-batches.ts";
import { earlierLogOf } from "./earlier-log.ts";
import { registerTieringMetrics, type TieringMetrics } from "./metrics.ts";
import { RemoteReadQueue } from "./remote-cache.ts";
import { RemoteFiles } from "./remote-files.ts";
import { RemoteLogMetadata } from "./remote-log-metadata.ts";
import { remoteEnd, remoteOffsetForTimestamp } from "./remote-look-ups.ts";
import { remotePace } from "./remote-pace.ts";
import { RemoteReads } from "./remote-reads.ts";
import { SegmentAudit } from "./segment-audit.ts";
import { CopyStopped, SegmentCopier } from "./segment-copier.ts";
import { SegmentRemover } from "./segment-remover.ts";
import { TieringFailures } from "./tiering-failures.ts";

export interface TieredStorageParts {
  readonly nodeId: number;
  readonly storage: RemoteStorage;
  readonly ownership: Pick<BucketOwnership, "isReadOnly" | "mayWrite">;
  readonly settings: BrokerSettings;
  readonly partitions: PartitionManager;
  readonly image: () => MetadataImage;
  readonly peers: Peers;
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  readonly channel: ControllerChannel;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly meter: Meter;
}

/**
 * One partition's rounds of copying and deleting segments. After a failure the pause between them doubles, up to remote.log.manager.task.retry.backoff.max.ms.
 */
interface Round {
  failures: number;
  notBeforeMs: number;
  isRunning: boolean;
  /** Aborts a running upload of this partition. */
  stop: AbortController;
}

/** When the metadata of a partition's remote segments has changed, a follower waits this long before it tells its log which local segments may be deleted. */
const soonMs = 20;
/** How long a disk that is nearly full waits for the store to confirm segments before it evicts them anyway. */
const confirmMsMax = 5_000;
/** How long a new replica waits for the copies at most. An open transaction or a failing store holds them up. */
const hurryMsMax = 15_000;
/** A new replica fetches fewer bytes than this sooner than they are copied as a segment. */
const hurriedBytesMin = mebibyte;

export class TieredStorage {
  readonly metadata: RemoteLogMetadata;
  readonly files: RemoteFiles;
  readonly audit: SegmentAudit;
  readonly failures: TieringFailures;
  private readonly parts: TieredStorageParts;
  private readonly copier: SegmentCopier;
  private readonly remover: SegmentRemover;
  private readonly metrics: TieringMetrics;
  /** Limits how many partitions are copied in parallel (remote.log.manager.copier.thread.pool.size). */
  private readonly turns: RemoteReadQueue;
  private readonly rounds = new Map<Partition, Round>();
  /**
   * The topics that this broker has seen in the cluster metadata. If one of them is missing there later, it was deleted. A topic that was never seen there may
   * be new, and may still appear in the metadata.
   */
  private readonly seenTopics = new Set<Uuid>();
  /**
   * The end offset of each partition of `__remote_log_metadata` when this broker started. Records before it are older than the cluster metadata that this
   * broker has. So if such a record names a topic that the cluster metadata lacks, the topic was deleted and is not a new one.
   */
  private readonly endsAtStart = new Map<number, number>();
  /** For partitions with a new replica: the offset up to which it waits for their copies. */
  private readonly hurried = new WeakMap<Partition, { partitionEpoch: number; endOffset: number; untilMs: number }>();
  private readonly removals = new Set<string>();
  private readonly closing = new AbortController();
  private timer: TimerHandle | null = null;
  private isClosed = false;

  constructor(parts: TieredStorageParts) {
    const { settings } = parts;
    this.parts = parts;
    this.metadata = new RemoteLogMetadata({ ...parts, onChange: (of) => this.onChange(of) });
    this.failures = new TieringFailures(parts.clock);
    this.metrics = registerTieringMetrics(parts.meter, this);
    this.turns = new RemoteReadQueue({
      countMax: () => settings.get("remote.log.manager.copier.thread.pool.size"),
      waitingMax: () => Number.POSITIVE_INFINITY,
    });
    this.files = new RemoteFiles({
      ...parts,
      fetchedBytes: this.metrics.fetchedBytes,
      pace: remotePace("fetch", parts),
      closing: this.closing.signal,
    });
    this.copier = new SegmentCopier({
      ...parts,
      metadata: this.metadata,
      pace: remotePace("copy", parts),
      copiedBytes: this.metrics.copiedBytes,
    });
    this.remover = new SegmentRemover({
      ...parts,
      metadata: this.metadata,
      copier: this.copier,
      deletedSegments: this.metrics.deletedSegments,
    });
    const { copier, failures, files, metadata } = this;
    this.audit = new SegmentAudit({ ...parts, copier, failures, metadata, closing: this.closing.signal });
    const reads = new RemoteReads({
      files,
      metadata,
      timers: parts.timers,
      onFailure: (partition, error) => this.onReadFailure(partition, error),
    });
    const lookUps = { files, metadata };
    parts.partitions.remote = {
      read: (...asked) => reads.read(...asked),
      earlierLog: (...asked) => earlierLogOf({ ...parts, metadata }, ...asked),
      offsetForTimestamp: (...asked) => remoteOffsetForTimestamp(lookUps, ...asked),
      copiedBatches: (...asked) => copiedBatches(lookUps, ...asked),
      tieredEnd: (partition) => remoteEnd(lookUps, partition),
      hurries: (partition) => this.hurries(partition, remoteEnd(lookUps, partition) ?? 0),
      onLeadership: (partition) =>
        this.rounds.get(partition)?.stop.abort(new CopyStopped("this broker no longer leads the partition")),
    };
  }

  /** Starts the regular rounds in which segments are copied and deleted. Call this after the partitions of the first metadata image have been opened. */
  start(): void {
    for (const { index, log, topic } of this.parts.partitions.all())
      if (topic === remoteLogMetadataTopic) this.endsAtStart.set(index, log?.logEndOffset ?? 0);
    this.schedule(0);
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    const reason = new CopyStopped("the broker stops");
    this.closing.abort(reason);
    for (const { stop } of this.rounds.values()) stop.abort(reason);
    this.metadata.close();
    this.parts.storage.close();
  }

  private schedule(delayMs: number): void {
    this.timer = this.parts.timers.after(delayMs, () => {
      this.tick();
      const { settings } = this.parts;
      const intervalMs = settings.get("remote.log.manager.task.interval.ms");
      // Normally the next round of copying and deleting segments begins after `remote.log.manager.task.interval.ms`. If a partition's last round has failed or
      // had to wait for metadata, it begins after the shorter retry back-off.
      const retryMs = settings.get("remote.log.manager.task.retry.backoff.ms");
      const isWaiting = [...this.rounds.values()].some(({ failures }) => failures > 0);
      if (!this.isClosed) this.schedule(isWaiting ? Math.min(retryMs, intervalMs) : intervalMs);
    });
  }

  private tick(): void {
    this.metadata.look();
    for (const partition of this.parts.partitions.all()) if (usesRemote(partition)) this.begin(partition);
    for (const partition of this.rounds.keys()) {
      if (usesRemote(partition)) continue;
      this.failures.clear(partition.name);
      if (partition.log === null) this.rounds.delete(partition);
    }
    this.removeDeletedTopics();
    this.audit.runDue();
  }

  private onReadFailure(partition: Partition, error: unknown): void {
    this.metrics.fetchErrors.add(1);
    this.parts.logger.warn({ err: error }, `a read of remote storage failed: ${String(error)}`);
    if (error instanceof RemoteStorageError && error.isMissing) this.audit.onMissing(partition);
    else this.failures.add("read", partition.name, error);
  }

  private hurries(partition: Partition, tieredEnd: number): boolean {
    const { leaderLog: log, partitionEpoch } = partition;
    const nowMs = this.parts.clock.monotonicMs();
    let hurry = this.hurried.get(partition);
    if (hurry?.partitionEpoch !== partitionEpoch) {
      if (this.parts.ownership.isReadOnly) return false;
      if (log.config.remoteLogCopyDisable || localBytesFrom(log, offsetOf(tieredEnd)) < hurriedBytesMin) return false;
      log.roll();
      this.parts.partitions.markDirty(partition);
      hurry = { partitionEpoch, endOffset: log.logEndOffset, untilMs: nowMs + hurryMsMax };
      this.hurried.set(partition, hurry);
    }
    if (tieredEnd >= hurry.endOffset || nowMs > hurry.untilMs) return false;
    // The segment's producer snapshot is written with the roll.
    if (!log.hasPending && !log.isWriting) this.begin(partition);
    return true;
  }

  private begin(partition: Partition): void {
    const round = this.rounds.get(partition) ?? {
      failures: 0,
      notBeforeMs: 0,
      isRunning: false,
      stop: new AbortController(),
    };
    this.rounds.set(partition, round);
    const { clock, logger, settings } = this.parts;
    if (round.isRunning || clock.monotonicMs() < round.notBeforeMs) return;
    round.isRunning = true;
    round.stop = new AbortController();
    void this.turns
      .inTurn(() => this.run(partition, round.stop.signal))
      .then(
        (isDone) => {
          // `isDone` is false if this broker has not yet read the metadata of remote storage. This is no error, so nothing is logged. But it counts as one
          // failed attempt, because after a failure the next attempt for this partition comes sooner.
          round.failures = isDone ? 0 : 1;
          if (isDone) this.failures.clear(partition.name);
          else
            this.failures.add("metadata", partition.name, `${remoteLogMetadataTopic} does not exist or has no leader`);
        },
        (error: unknown) => {
          if (error instanceof CopyStopped) {
            const fields = { partition: partition.name };
            logger.info(fields, `copying a segment to remote storage was cancelled: ${error.message}`);
            return;
          }
          if (this.isClosed) return;
          this.metrics.copyErrors.add(1);
          this.failures.add("round", partition.name, error);
          const initialMs = settings.get("remote.log.manager.task.retry.backoff.ms");
          const maxMs = settings.get("remote.log.manager.task.retry.backoff.max.ms");
          round.notBeforeMs = clock.monotonicMs() + backoffMs(initialMs, maxMs, round.failures++);
          const fields = { partition: partition.name, failures: round.failures };
          logger.warn(
            fields,
            `segments cannot be copied to remote storage; the local log is kept and the broker tries again: ${String(error)}`,
          );
        },
      )
      .finally(() => {
        round.isRunning = false;
      });
  }

  /** Copies and deletes segments of one partition. Resolves with false if it is not known yet what remote storage has. */
  private async run(partition: Partition, signal: AbortSignal): Promise<boolean> {
    const { leaderEpoch, topicId } = partition;
    const isWanted = (): boolean =>
      !signal.aborted && partition.isLeader && partition.leaderEpoch === leaderEpoch && partition.log !== null;
    const remote = (): ReturnType<RemoteLogMetadata["segmentsOf"]> =>
      this.metadata.segmentsOf(topicId, partition.index);
    const segments = remote();
    if (segments === null) return false;
    this.note(partition);
    if (!isWanted()) return true;
    // A copy of the cluster leaves the bucket's retention to the owner, too.
    if (!(await this.parts.ownership.mayWrite()) || !isWanted()) return true;
    const { config, isTiered } = partition.log!;
    if (isTiered && !config.remoteLogCopyDisable) {
      try {
        await this.copier.copy(partition, segments, signal, this.hurried.get(partition)?.endOffset);
      } finally {
        this.note(partition);
      }
    }
    const now = remote();
    if (now !== null && isWanted()) await this.remover.expire(partition, now, isWanted);
    return true;
  }

  /**
   * Tells the partition's log up to which offset its segments have been copied to remote storage. Retention may then delete them from the local disk. Needed on
   * leaders and on followers.
   */
  private note(partition: Partition): void {
    const { index, log, topicId } = partition;
    const remote = this.metadata.segmentsOf(topicId, index);
    if (log === null || remote === null || !log.isTiered) return;
    const { endOffset } = remote.chain(log.localLogStartOffset, log.leaderEpochs);
    log.noteTiered(endOffset, async (bytes) => {
      const confirmed = await within(this.parts.timers, confirmMsMax, this.audit.confirmedEnd(partition, bytes));
      return confirmed === timedOut ? endOffset : confirmed;
    });
  }

  /** Called when segments of the partition were copied to remote storage or deleted there. A follower learns from this which local segments it may delete. */
  private onChange({ partition: index, topic, topicId }: RemotePartition): void {
    if (this.parts.image().topics.byId.has(topicId)) this.seenTopics.add(topicId);
    const partition = this.parts.partitions.get(topic, index);
    if (partition !== null && !partition.isLeader && partition.topicId === topicId)
      this.parts.timers.after(soonMs, () => this.note(partition));
  }

  /**
   * Deletes the remote segments of deleted topics. These topics have no leaders any more, so the leader of a partition of `__remote_log_metadata` deletes the
   * segments that this partition describes.
   */
  private removeDeletedTopics(): void {
    const { image, logger, nodeId } = this.parts;
    const { topics } = image();
    const count = this.metadata.partitionCount;
    const isMine = (index: number): boolean => topics.partition(remoteLogMetadataTopic, index)?.leader === nodeId;
    for (let index = 0; index < count; index++) if (isMine(index)) this.metadata.followAll(index);
    for (const log of this.metadata.store.all()) {
      const { partition, topicId } = log.of;
      const index = metadataPartitionOf(topicId, partition, count);
      const key = `${topicId} ${partition}`;
      if (!isMine(index) || !this.metadata.isCaughtUp(index) || !this.isDeleted(log, index) || this.removals.has(key))
        continue;
      this.removals.add(key);
      void this.turns
        .inTurn(async () => {
          if (await this.parts.ownership.mayWrite()) await this.remover.removePartition(log);
          this.failures.clear(`${log.of.topic}-${partition}`, ["removal"]);
        })
        .catch((error: unknown) => {
          this.failures.add("removal", `${log.of.topic}-${partition}`, error);
          if (!this.isClosed)
            logger.warn(
              { ...log.of },
              `the segments of a deleted topic could not be deleted from remote storage yet: ${error}`,
            );
        })
        .finally(() => this.removals.delete(key));
    }
  }

  /**
   * Whether the partition's topic was deleted. If this broker does not know the topic, the topic may also be new: the broker that copied the segments may have
   * newer cluster metadata than this one.
   */
  private isDeleted({ firstRecordOffset, of }: RemoteLog, metadataPartition: number): boolean {
    if (this.parts.image().topics.byId.has(of.topicId)) return false;
    return this.seenTopics.has(of.topicId) || firstRecordOffset < (this.endsAtStart.get(metadataPartition) ?? 0);
  }
}

function usesRemote({ log }: Partition): boolean {
  return log !== null && (log.isTiered || log.config.remoteLogDeleteOnDisable);
}
