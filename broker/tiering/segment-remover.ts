// Deletes expired segments from remote storage: publish "deleting" → delete the files → publish "deleted". An interrupted deletion is completed at the next
// attempt, by the broker that then leads the partition.
import { type Clock, type Counter, expiryNowMs, type Logger, sideBySide } from "@blumfeld/core/base";
import { localBytesFrom, wholeRetention } from "@blumfeld/core/log";
import {
  partitionDeletion,
  type RemoteLog,
  type RemoteSegment,
  type RemoteSegments,
  type RemoteStorage,
  remoteDeletions,
  remoteKeys,
  updateRecord,
} from "@blumfeld/core/tiering";
import type { Partition } from "../partition/partition.ts";
import type { RemoteLogMetadata } from "./remote-log-metadata.ts";
import type { SegmentCopier } from "./segment-copier.ts";

/** Each segment takes a request for each of its files, and the other partitions need connections too. */
const segmentsAtOnce = 4;

export interface SegmentRemoverParts {
  readonly nodeId: number;
  readonly storage: RemoteStorage;
  readonly metadata: RemoteLogMetadata;
  readonly copier: SegmentCopier;
  readonly deletedSegments: Counter;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class SegmentRemover {
  private readonly parts: SegmentRemoverParts;

  constructor(parts: SegmentRemoverParts) {
    this.parts = parts;
  }

  /**
   * Applies the log's retention to remote and local segments together, and deletes the expired segments from remote storage. Only the leader does this. The log
   * start offset moves first, so that nothing reads what is about to be deleted.
   */
  async expire(partition: Partition, remote: RemoteSegments, isWanted: () => boolean): Promise<void> {
    const { clock, copier } = this.parts;
    const { log } = partition;
    if (log === null) return;
    if (!log.isTiered) return this.removeAll(partition, remote, isWanted);
    const { leaderEpochs, localLogStartOffset } = log;
    // If no remote segment contains the log start offset, the log start offset moves up to the first record that still exists. But a leader that has lost the
    // log's leader epochs cannot tell which remote segments belong to its log. It leaves the log start offset alone.
    const { logStartOffset } = log;
    const isAtStart = ({ endOffset, startOffset, state }: RemoteSegment): boolean =>
      state === "copied" && startOffset <= logStartOffset && logStartOffset < endOffset;
    const first = remote.firstOffset(logStartOffset, leaderEpochs);
    const isNothingBefore = ![...remote.all()].some(({ startOffset }) => startOffset < localLogStartOffset);
    if ((first !== null || isNothingBefore) && ![...remote.all()].some(isAtStart))
      this.raiseStart(partition, Math.min(first ?? localLogStartOffset, localLogStartOffset));
    const deletions = remoteDeletions(
      remote,
      {
        logStartOffset: log.logStartOffset,
        epochs: leaderEpochs,
        ...wholeRetention(log.config),
        aheadMsMax: log.config.messageTimestampAfterMsMax,
        localOnlyBytes: (offset) => localBytesFrom(log, offset),
        isCopying: (id) => copier.isCopying(id),
      },
      expiryNowMs(clock),
      clock.wallMs(),
      clock.monotonicMs(),
    );
    // Some of the segments to delete still have records of delayed delivery that are not due yet. The broker first writes these records again at the log's end,
    // and deletes the segments at a later attempt.
    if (log.waitingFloor.holdsUp(deletions.logStartOffset)) return;
    this.raiseStart(partition, Math.min(deletions.logStartOffset, log.highWatermark));
    await this.removeEach(deletions.segments, isWanted);
  }

  /** Deletes all remote segments of a partition whose topic is no longer tiered and has remote.log.delete.on.disable=true. */
  private async removeAll(partition: Partition, remote: RemoteSegments, isWanted: () => boolean): Promise<void> {
    this.raiseStart(partition, partition.log!.localLogStartOffset);
    // Stop if the topic uses remote storage again, because the remaining segments may then be needed.
    await this.removeEach([...remote.all()], () => isWanted() && partition.log?.isTiered === false);
  }

  /** Begins no further deletion once `isWanted` has returned false. */
  private async removeEach(segments: readonly RemoteSegment[], isWanted: () => boolean): Promise<void> {
    let goesOn = true;
    const remove = async (segment: RemoteSegment): Promise<void> => {
      goesOn &&= isWanted();
      if (goesOn) await this.remove(segment);
    };
    await sideBySide(segments, remove, { countMax: segmentsAtOnce });
  }

  private raiseStart(partition: Partition, offset: number): void {
    const { log } = partition;
    if (log === null || offset <= log.logStartOffset) return;
    log.raiseLogStartOffset(offset as typeof log.logStartOffset);
    partition.wakeFetches();
  }

  async remove(segment: RemoteSegment): Promise<void> {
    const { clock, deletedSegments, metadata, nodeId, storage } = this.parts;
    if (segment.state !== "deleting")
      await metadata.publish(segment.of, updateRecord(segment, "deleting", nodeId, clock.wallMs()));
    await storage.remove(remoteKeys(segment));
    await metadata.publish(segment.of, updateRecord(segment, "deleted", nodeId, clock.wallMs()));
    deletedSegments.add(1);
  }

  /** Deletes all segments of a partition whose topic was deleted. */
  async removePartition({ of, segments }: RemoteLog): Promise<void> {
    const { clock, logger, metadata, nodeId } = this.parts;
    const notify = (remotePartitionDeleteState: number): Promise<void> =>
      metadata.publish(of, {
        type: "RemotePartitionDeleteMetadataRecord",
        version: 0,
        value: {
          topicIdPartition: { name: of.topic, id: of.topicId, partition: of.partition },
          brokerId: nodeId,
          eventTimestampMs: BigInt(clock.wallMs()),
          remotePartitionDeleteState,
        },
      });
    await notify(partitionDeletion.marked);
    await notify(partitionDeletion.started);
    const count = segments.size;
    await this.removeEach([...segments.all()], () => true);
    await notify(partitionDeletion.finished);
    logger.info({ ...of, segments: count }, "the topic and its segments in remote storage were deleted");
  }
}
