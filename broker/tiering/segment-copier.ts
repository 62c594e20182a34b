// Copies closed segments of partitions that this broker leads to remote storage, oldest first:
//
// publish "copying" → upload the files, the records first → publish "copied"
//
// To publish means to write a record to the topic `__remote_log_metadata`. A segment counts as copied only when the "copied" record is read back from there.
// Until then, its local files stay. The leader deletes an interrupted copy in its next round. But if publishing the "copied" record has failed, the record may
// still have been written. So the leader first waits until the topic shows whether it has been written.
import {
  type Clock,
  type Counter,
  type Logger,
  type Random,
  randomUuid,
  sideBySide,
  type Uuid,
} from "@blumfeld/core/base";
import {
  type ClosedSegment,
  checkClosedSegment,
  closedSegmentFiles,
  closedSegments,
  isCopyDue,
} from "@blumfeld/core/log";
import {
  bytesSource,
  type RemoteFileSuffix,
  type RemoteSegment,
  type RemoteSegments,
  type RemoteSource,
  type RemoteStorage,
  remoteKey,
  remoteKeys,
  segmentRecord,
  sharedEnd,
  updateRecord,
} from "@blumfeld/core/tiering";
import type { Partition } from "../partition/partition.ts";
import { publishMsMax, type RemoteLogMetadata } from "./remote-log-metadata.ts";

/** How many segments of one partition are copied at most before other partitions get their turn. */
const segmentsPerRoundMax = 64;

/**
 * Thrown if a copy is aborted because the broker stops or no longer leads the partition. The local log stays as it is, and the next leader copies the segment.
 */
export class CopyStopped extends Error {
  override name = "CopyStopped";
}

export interface SegmentCopierParts {
  readonly nodeId: number;
  readonly storage: RemoteStorage;
  readonly metadata: RemoteLogMetadata;
  readonly pace: (bytes: number, signal: AbortSignal) => Promise<void>;
  readonly copiedBytes: Counter;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class SegmentCopier {
  private readonly parts: SegmentCopierParts;
  /**
   * The segments that this broker is copying to remote storage, each with a time. Until that time, the broker does not delete the copy as incomplete. While the
   * copy is being made, the time is infinity. If the broker then fails to publish the record that says "copied", the time is in the near future, because the
   * record may still appear in the metadata topic.
   */
  private readonly underWay = new Map<Uuid, number>();

  constructor(parts: SegmentCopierParts) {
    this.parts = parts;
  }

  isCopying(id: Uuid): boolean {
    return (this.underWay.get(id) ?? 0) > this.parts.clock.monotonicMs();
  }

  /**
   * Copies all segments that are closed, committed and not in remote storage yet. Rejects if a copy fails; earlier copies stay. `signal` aborts with
   * CopyStopped, which also ends a running upload. Segments up to `urgentEnd` are copied whatever `remote.copy.lag.…` says.
   */
  async copy(partition: Partition, remote: RemoteSegments, signal: AbortSignal, urgentEnd = 0): Promise<void> {
    const { log } = partition;
    if (log === null) return;
    const { endOffset } = remote.chain(log.localLogStartOffset, log.leaderEpochs);
    for (const closed of closedSegments(log, endOffset, log.lastStableOffset, segmentsPerRoundMax)) {
      if (closed.endOffset <= endOffset) continue;
      if (signal.aborted || (closed.endOffset > urgentEnd && !isCopyDue(log, closed, this.parts.clock.wallMs())))
        return;
      await this.copySegment(partition, closed, signal);
    }
  }

  /** Uploads the files of a copied segment again if the local log still has the very same. Returns whether it has. */
  async restore(partition: Partition, segment: RemoteSegment, signal: AbortSignal): Promise<boolean> {
    const { log } = partition;
    const { endOffset, of, sizeBytes, startOffset } = segment;
    if (log === null || sharedEnd(segment, startOffset, log.leaderEpochs) !== endOffset) return false;
    const [closed] = closedSegments(log, startOffset, endOffset, 1);
    if (closed?.baseOffset !== startOffset || closed.endOffset !== endOffset || closed.sizeBytes !== sizeBytes)
      return false;
    await checkClosedSegment(log, closed);
    await this.putFiles(partition, closed, segment, signal);
    // Retention may have deleted the segment during the upload.
    const now = this.parts.metadata.store.log(of.topicId, of.partition)?.segments.get(segment.id);
    if (now?.state !== "copied") await this.parts.storage.remove(remoteKeys(segment));
    return true;
  }

  private async copySegment(partition: Partition, closed: ClosedSegment, signal: AbortSignal): Promise<void> {
    const { clock, logger, metadata, nodeId, random, storage } = this.parts;
    const { index, topic, topicId } = partition;
    const segment: RemoteSegment = {
      id: randomUuid(random),
      of: { topic, topicId, partition: index },
      startOffset: closed.baseOffset,
      endOffset: closed.endOffset,
      sizeBytes: closed.sizeBytes,
      maxTimestampMs: closed.largestTimestamp,
      epochs: closed.epochs,
      hasAborted: closed.hasAborted,
      brokerId: nodeId,
      state: "copying",
    };
    if (partition.log !== null) await checkClosedSegment(partition.log, closed);
    this.underWay.set(segment.id, Number.POSITIVE_INFINITY);
    let forgetMs = 0;
    try {
      await metadata.publish(segment.of, segmentRecord(segment, clock.wallMs()));
      await this.putFiles(partition, closed, segment, signal);
      signal.throwIfAborted();
      // The next call of `publish` writes the record that says "copied". Even if the call fails, the record may still be written. So after a failure, nobody
      // knows for a while whether the copy is complete. This broker must not delete the copy as an interrupted one before `forgetMs` have passed. By then, the
      // metadata topic shows whether the record was written.
      forgetMs = 2 * publishMsMax;
      await metadata.publish(segment.of, updateRecord(segment, "copied", nodeId, clock.wallMs()));
      forgetMs = 0;
      const reported = metadata.store.log(topicId, index)?.segments.get(segment.id);
      // If the segment is not in the state "copied" now, another leader has deleted it, because it took this copy for an interrupted one. Files that this
      // broker uploaded after that belong to no segment, so they are removed here.
      if (reported?.state !== "copied") await storage.remove(remoteKeys(segment));
      const fields = { partition: partition.name, startOffset: segment.startOffset, sizeBytes: segment.sizeBytes };
      logger.debug(fields, "a segment was copied to remote storage");
    } catch (error) {
      // `isForgotten`: the metadata no longer contains this segment. Another leader, or the cleanup of a deleted topic, has removed it, because it took the
      // copy for an interrupted one. Files that this broker has uploaded since then belong to no segment, so they are removed here.
      const isForgotten =
        forgetMs === 0 && (metadata.store.log(topicId, index)?.segments.get(segment.id) ?? null) === null;
      if (isForgotten) await storage.remove(remoteKeys(segment)).catch(() => undefined);
      throw error;
    } finally {
      if (forgetMs === 0) this.underWay.delete(segment.id);
      else this.underWay.set(segment.id, clock.monotonicMs() + forgetMs);
    }
  }

  private async putFiles(
    partition: Partition,
    closed: ClosedSegment,
    segment: RemoteSegment,
    signal: AbortSignal,
  ): Promise<void> {
    const { copiedBytes, pace, storage } = this.parts;
    const files = partition.log === null ? null : closedSegmentFiles(partition.log, closed);
    if (files === null) throw new Error(`the segment at ${closed.baseOffset} was deleted or has changed`);
    const paced: RemoteSource = {
      sizeBytes: closed.sizeBytes,
      async readAsync(target, position) {
        await pace(target.length, signal);
        return files.log.readAsync(target, position);
      },
    };
    await storage.put(remoteKey(segment, ".log"), paced, signal);
    const small: [RemoteFileSuffix, Buffer | null][] = [
      [".index", files.offsetIndex],
      [".timeindex", files.timeIndex],
      // Readers expect the index if the metadata says so, and it says so for an empty file too.
      [".txnindex", files.transactionIndex ?? (segment.hasAborted ? Buffer.alloc(0) : null)],
      [".snapshot", files.producerSnapshot],
      [".leader-epoch-checkpoint", files.leaderEpochs],
    ];
    await sideBySide(small, async ([suffix, bytes]) => {
      if (bytes !== null) await storage.put(remoteKey(segment, suffix), bytesSource(bytes), signal);
    });
    copiedBytes.add(closed.sizeBytes);
  }
}
