// The uploads of one partition that this broker leads while a follower reads it from the bucket. This state ends with
// its leader epoch, and a leader never truncates its log within one.
import { batchIsControl } from "@blumfeld/core/model";
import { OfferedRanges } from "@blumfeld/core/replication";
import type { Partition } from "../partition/partition.ts";
import type { BucketUploads } from "../partition/partition-replication.ts";

export class PartitionUploads implements BucketUploads {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly ranges: OfferedRanges;
  /** Older ranges that were shipped for a follower which is far behind, by its id. */
  readonly catchUps = new Map<number, OfferedRanges>();
  /** When a follower last asked for pointers. */
  askedMs = 0;
  /** The bytes that the shipper has not heard of, without transaction markers. */
  private newBytes = 0;
  private readonly onNewRecords: (uploads: PartitionUploads, bytes: number) => void;

  constructor(partition: Partition, onNewRecords: (uploads: PartitionUploads, bytes: number) => void) {
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
    this.ranges = new OfferedRanges(partition.leaderLog.writtenEndOffset);
    this.onNewRecords = onNewRecords;
  }

  /** False once the leader epoch has ended or the log is closed. */
  get isCurrent(): boolean {
    return this.partition.uploads === this && this.partition.log !== null;
  }

  get offeredEnd(): number {
    return this.ranges.offeredEnd;
  }

  /** Counts the bytes of an appended batch for the next `onWritten`, unless it is a transaction marker. */
  onAppend(batch: Buffer): void {
    if (!batchIsControl(batch, 0)) this.newBytes += batch.length;
  }

  /**
   * Tells the shipper, which batches the uploads of all partitions, that the log has written records that no upload has
   * taken yet. It passes their size without transaction markers, so 0 means that there are only markers, which are not
   * worth an upload.
   */
  onWritten(): void {
    const { log } = this.partition;
    if (log === null || log.writtenEndOffset <= this.ranges.takenEnd) return;
    const bytes = this.newBytes;
    // On a slow disk, some of the counted bytes are not written yet. One byte is then kept for the next call, so that
    // it does not report 0, which would mean only markers.
    this.newBytes = log.writtenEndOffset < log.logEndOffset ? Math.min(bytes, 1) : 0;
    this.onNewRecords(this, bytes);
  }

  /** Gives up on the bucket for the records that no upload has taken. Followers fetch them from this leader. */
  sendDirectly(): void {
    const { log } = this.partition;
    if (log !== null && this.isCurrent) this.ranges.take(log.writtenEndOffset, "direct");
    // Direct ranges have no pointers, so no time of expiry is needed.
    this.publish(0);
  }

  /**
   * Offers the finished ranges to followers, with pointers that are valid until `untilMs`, and wakes the fetches that
   * wait for them.
   */
  publish(untilMs: number): void {
    const before = this.offeredEnd;
    this.ranges.publish(untilMs);
    if (this.isCurrent && this.offeredEnd > before) this.partition.wakePointerTakers();
  }
}
