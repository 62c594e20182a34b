// Collects what all partitions of this broker write in one window, and uploads it as one object.
//
// The new records of a partition go through these states:
//
//   waiting     They are in the log, and the window is open. It closes after `windowMs` or at `windowBytes`, as soon as
//               an upload is free, and they are uploading. If none is free within `waitMs`, they are direct.
//   uploading   They are stored if the upload succeeds within `waitMs` of their write, and direct otherwise.
//   stored      Followers get pointers to them, once all earlier records are stored or direct.
//   direct      Followers fetch them from the leader, as without a bucket.
//
// Records are direct at once if the bucket is bypassed, the broker has little traffic, no follower asks for pointers,
// or they are only transaction markers.
//
// Followers read the object from a bucket, which avoids the cost of traffic between zones. A pointer tells a follower
// where a range of records is in an object. In a partition's `ranges`, `takenEnd` is the offset up to which records are
// no longer waiting, and `offeredEnd` the one up to which followers may have them.
import { assert, compareStrings, type TimerHandle } from "@blumfeld/core/base";
import { OfferedRanges, type Pointer } from "@blumfeld/core/replication";
import type { Partition } from "../partition/partition.ts";
import { bytesOf, isGap, type LogRange, logRangesOf, uploadRanges } from "./log-ranges.ts";
import { ObjectUploader } from "./object-uploader.ts";
import { PartitionUploads } from "./partition-uploads.ts";
import { type BucketParts, heldBytesMax } from "./parts.ts";

const uploadsMax = 4;
/** Followers that catch up leave the other uploads to new records. */
const catchUpsMax = 2;
/** Followers ask about every partition more often than this. If none has, nobody would read the object. */
const unaskedMsMax = 30_000;

/** What one partition contributes to an object. */
interface ObjectPart {
  readonly uploads: PartitionUploads;
  /** Where the outcome is noted: the partition's own ranges, or those of a follower that catches up. */
  readonly ranges: OfferedRanges;
  readonly logRanges: readonly LogRange[];
}

export class Shipper {
  readonly uploader: ObjectUploader;
  private readonly parts: BucketParts;
  /** The partitions with records that no upload has taken, each with the time of the oldest. The oldest is first. */
  private readonly waiting = new Map<PartitionUploads, number>();
  private waitingBytes = 0;
  private uploadCount = 0;
  private timer: TimerHandle | null = null;

  constructor(parts: BucketParts) {
    this.parts = parts;
    this.uploader = new ObjectUploader(parts);
  }

  /**
   * Decides what a follower at `offset` gets. The result is either pointers into the bucket, or the offset up to which
   * it gets records directly. If that is `offset` itself, the follower has to wait.
   */
  planFor(partition: Partition, followerId: number, offset: number, bytesMax: number): readonly Pointer[] | number {
    partition.uploads ??= new PartitionUploads(partition, (written, bytes) => this.onWritten(written, bytes));
    const uploads = partition.uploads as PartitionUploads;
    const { ranges } = uploads;
    uploads.askedMs = this.parts.clock.monotonicMs();
    if (offset >= ranges.offeredEnd || bytesMax <= 0) return offset;
    if (this.isBypassed) return ranges.offeredEnd;
    const { leaderReplicas } = partition;
    assert(leaderReplicas !== null, "only a leader offers pointers");
    const slowestEnd = Math.min(...leaderReplicas.allFollowers().map(({ logEndOffset }) => logEndOffset));
    // Pointers that every follower has passed, or whose objects will soon be deleted, are dropped.
    ranges.forget(slowestEnd, uploads.askedMs);
    const pointers = ranges.pointersFrom(offset, bytesMax);
    if (pointers.length > 0) return pointers;
    // A follower that is in sync gets the records directly. Producers wait for it, so it must not wait for a second
    // upload.
    if (partition.isr.includes(followerId)) return ranges.directEnd(offset);
    const plan = this.catchUp(uploads, followerId, offset, bytesMax);
    // If compaction has removed all batches up to `plan`, the follower would get nothing and never advance. It may then
    // fetch directly up to the end of what is offered.
    const isStuck = typeof plan === "number" && plan > offset && isGap(partition.leaderLog, offset, plan);
    return isStuck ? ranges.offeredEnd : plan;
  }

  close(): void {
    this.timer?.cancel();
    this.waiting.clear();
  }

  /**
   * Whether all records go directly: this broker may only read the bucket, or uploads fail and producers must not wait
   * for them.
   */
  private get isBypassed(): boolean {
    const { ownership, waitMs } = this.parts;
    return ownership.isReadOnly || (this.uploader.health.isFailing && Number.isFinite(waitMs));
  }

  /**
   * Decides what a follower gets that is out of sync and has no pointer for `offset`. If it lacks at least
   * `windowBytes` of records, they are uploaded once more for it. Returns pointers, or the offset up to which it gets
   * records directly. Returning `offset` itself makes it wait.
   */
  private catchUp(
    uploads: PartitionUploads,
    followerId: number,
    offset: number,
    bytesMax: number,
  ): readonly Pointer[] | number {
    const reuploaded = uploads.catchUps.get(followerId);
    // An upload for this follower covers the offset already. The follower waits until it has ended.
    if (reuploaded !== undefined && offset < reuploaded.takenEnd) {
      if (reuploaded.offeredEnd < reuploaded.takenEnd) return offset;
      // Pointers that the follower has passed, or that have expired, are dropped. `planFor` has just set `askedMs`, so
      // it is the present time.
      reuploaded.forget(offset, uploads.askedMs);
      const pointers = reuploaded.pointersFrom(offset, bytesMax);
      return pointers.length > 0 ? pointers : reuploaded.directEnd(offset);
    }
    // The follower lacks pointers from `offset` up to `end`. Less than a window of records is not worth an upload.
    const end = uploads.ranges.directEnd(offset);
    const logRanges = logRangesOf(uploads.partition.leaderLog, offset, end, this.parts.windowBytes);
    if (bytesOf(logRanges) < this.parts.windowBytes) return end;
    if (this.uploadCount < catchUpsMax) {
      const ranges = new OfferedRanges(offset);
      uploads.catchUps.set(followerId, ranges);
      void this.upload([{ uploads, ranges, logRanges }], uploads.askedMs).then(() =>
        uploads.partition.wakePointerTakers(),
      );
    }
    // The follower waits for its upload, or for its turn. But if new records keep the broker at its limit of parallel
    // uploads, that turn may never come, so it gets the records directly.
    const isAtUploadLimit = this.uploadCount >= uploadsMax;
    return isAtUploadLimit ? end : offset;
  }

  /** Called when a partition has written `bytes` of new records. They join the open window, or go directly. */
  private onWritten(uploads: PartitionUploads, bytes: number): void {
    const { bytesPerSecondMin, clock, closing, windowBytes } = this.parts;
    const { health } = this.uploader;
    const nowMs = clock.monotonicMs();
    if (this.isBypassed) this.probeIfDue(nowMs);
    // With little traffic, the requests to the bucket would cost more than they save.
    const isQuiet = health.isQuietWith(bytes, bytesPerSecondMin, nowMs);
    // A transaction's marker alone would make each commit wait for a second window.
    const isMarkerAlone = bytes === 0 && !this.waiting.has(uploads);
    // No follower has asked for this partition's pointers lately.
    const isUnasked = nowMs - uploads.askedMs > unaskedMsMax;
    if (isMarkerAlone || isQuiet || this.isBypassed || closing.signal.aborted || isUnasked) {
      this.waiting.delete(uploads);
      return uploads.sendDirectly();
    }
    if (!this.waiting.has(uploads)) this.waiting.set(uploads, nowMs);
    this.waitingBytes += bytes;
    const canCloseEarly = this.waitingBytes >= windowBytes && this.uploadCount < uploadsMax;
    // If no timer runs yet, `flushIfDue` sets the one that closes the window.
    if (this.timer === null || canCloseEarly) this.flushIfDue();
  }

  /** While the bucket is bypassed, uploads a small object now and then to find out whether it works again. */
  private probeIfDue(nowMs: number): void {
    const isDue = this.uploader.health.takesProbe(nowMs);
    if (isDue) void this.uploader.put(Buffer.from("probe"), nowMs + this.parts.waitMs);
  }

  /**
   * Closes the window if it is due, and sends directly what has waited too long for a free upload. If records still
   * wait, it sets the timer for the next call.
   */
  private flushIfDue(): void {
    const { clock, timers, waitMs, windowBytes, windowMs } = this.parts;
    const nowMs = clock.monotonicMs();
    this.timer?.cancel();
    this.timer = null;
    while (this.waiting.size > 0) {
      const [oldest] = this.waiting;
      assert(oldest !== undefined, "a partition waits");
      const [uploads, sinceMs] = oldest;
      const canStartUpload = this.uploadCount < uploadsMax;
      const isWindowDue = nowMs >= sinceMs + windowMs || this.waitingBytes >= windowBytes;
      if (nowMs >= sinceMs + waitMs || this.isBypassed) {
        this.waiting.delete(uploads);
        uploads.sendDirectly();
      } else if (canStartUpload && isWindowDue) this.closeWindow(sinceMs);
      else {
        // The timer is for the window's end or, if no upload can start, for the end of the longest allowed wait. In the
        // latter case, an upload that finishes calls this method sooner.
        const leftMs = sinceMs + (canStartUpload ? windowMs : waitMs) - nowMs;
        if (Number.isFinite(leftMs)) this.timer = timers.after(Math.ceil(leftMs), () => this.flushIfDue());
        return;
      }
    }
    this.waitingBytes = 0;
  }

  /** Starts the upload of as many waiting records as one object holds. `sinceMs` is when the oldest was written. */
  private closeWindow(sinceMs: number): void {
    const objectParts: (ObjectPart & { readonly replicas: string })[] = [];
    // Each of the uploads that may run at once gets an equal part of the memory limit.
    let room = heldBytesMax / uploadsMax;
    for (const uploads of this.waiting.keys()) {
      const { partition, ranges } = uploads;
      const { log } = partition;
      const end = log?.writtenEndOffset ?? 0;
      const logRanges = log !== null && uploads.isCurrent ? logRangesOf(log, ranges.takenEnd, end, room) : [];
      if (logRanges.length === 0) uploads.sendDirectly();
      else objectParts.push({ uploads, ranges, logRanges, replicas: String(partition.replicas.toSorted()) });
      const hasTakenAll = (logRanges.at(-1)?.nextOffset ?? end) >= end;
      if (hasTakenAll) this.waiting.delete(uploads);
      room -= bytesOf(logRanges);
      this.waitingBytes -= bytesOf(logRanges);
      if (room <= 0) break;
    }
    if (objectParts.length === 0) return;
    // Ranges with the same followers are adjacent, so that a follower reads little that is not for it.
    objectParts.sort((one, other) => compareStrings(one.replicas, other.replicas));
    void this.upload(objectParts, sinceMs);
  }

  /** Uploads one object, and then offers its ranges: as pointers, or as direct if it was not stored in time. */
  private async upload(objectParts: readonly ObjectPart[], sinceMs: number): Promise<void> {
    const { clock, keepMs, waitMs } = this.parts;
    // Each range is marked as uploading, with the outcome null, so that no other upload takes it.
    const taken = objectParts.flatMap(({ logRanges, uploads: { leaderEpoch }, ranges }) =>
      logRanges.map(({ nextOffset }) => ({ leaderEpoch, range: ranges.take(nextOffset, null) })),
    );
    this.uploadCount++;
    assert(this.uploadCount <= uploadsMax, "too many uploads run");
    const allRanges = objectParts.flatMap(({ logRanges }) => logRanges);
    const places = await uploadRanges(this.parts, this.uploader, allRanges, sinceMs + waitMs);
    this.uploadCount--;
    assert(places === null || places.length === taken.length, "each range has one place in the object");
    for (const [at, { leaderEpoch, range }] of taken.entries())
      range.outcome = places === null ? "direct" : { ...places[at]!, leaderEpoch };
    // Pointers expire when their object has half of its lifetime left, so that followers still find it.
    const untilMs = clock.monotonicMs() + keepMs / 2;
    for (const { uploads, ranges } of objectParts) {
      const isCatchUp = ranges !== uploads.ranges;
      if (isCatchUp) ranges.publish(untilMs);
      else uploads.publish(untilMs);
    }
    this.flushIfDue();
  }
}
