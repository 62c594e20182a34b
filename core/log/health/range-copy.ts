// Takes the batches of a damaged range out of what a peer or the bucket sends, as far as they are sound and fit this log.

import type { DiskFile } from "../../base/index.ts";
import {
  batchAt,
  batchBaseOffset,
  batchIsControl,
  batchIsTransactional,
  batchProducerId,
  batchRecordCount,
  batchSizeAt,
  isOldMessage,
  storedLeaderEpoch,
  storedNextOffset,
} from "../../model/index.ts";
import { differsInOneBit } from "../files/sealed-file.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { Hole, OffsetRange } from "../segment/holes.ts";
import { soundPrefix } from "../segment/sound-prefix.ts";
import { emptyBatches } from "./filler-batches.ts";

export interface RepairOptions {
  /** Accepts gaps even if the log shows no sign of compaction or copying. */
  readonly allowsGaps?: boolean;
  /** The source does not hold back this replica's compaction, so it may have records whose tombstones are gone here. */
  readonly isForeign?: boolean;
  /** The source has no records that a tombstone or marker below this offset cancels. Default: it has none at all. */
  readonly cleanedOffset?: number | undefined;
}

export interface RepairRefusal {
  readonly kind: "refused";
  readonly reason: string;
  /** True if `allowsGaps` would have helped. */
  readonly isGap: boolean;
}

export type BatchStream = AsyncIterable<Buffer> | Iterable<Buffer>;

export class RangeCopy {
  /** The copy covers the offsets from `startOffset` to `nextOffset`. */
  startOffset: number;
  nextOffset: number;
  bytes = 0;
  /** Why the copy has ended before the range. */
  refusal: RepairRefusal | null = null;
  /** The producers of the copied transactional records. */
  readonly producerIds = new Set<number>();
  private lastHeader: Buffer | null = null;
  private readonly log: PartitionLog;
  private readonly hole: Hole;
  private readonly endOffset: number;
  private readonly allowsGaps: boolean;

  constructor(log: PartitionLog, hole: Hole, range: OffsetRange, options: RepairOptions) {
    this.log = log;
    this.hole = hole;
    this.startOffset = this.nextOffset = range.startOffset;
    this.endOffset = Math.min(range.endOffset, hole.endOffset);
    const wasThinned = log.cleanedOffset !== null || range.startOffset < log.copiedEndOffset;
    this.allowsGaps = options.allowsGaps === true || log.config.cleanupPolicy.compact || wasThinned;
  }

  private get isOver(): boolean {
    return this.refusal !== null || this.nextOffset >= this.endOffset;
  }

  async *batches(source: BatchStream): AsyncGenerator<Buffer, void> {
    for await (const bytes of source) {
      const { cause, sizeBytes } = soundPrefix(bytes, { nextOffset: 0 });
      const taken: Buffer[] = [];
      for (let at = 0; at < sizeBytes && !this.isOver; at += batchSizeAt(bytes, at)) {
        const batch = this.take(bytes.subarray(at, at + batchSizeAt(bytes, at)));
        if (batch !== null) taken.push(batch);
      }
      if (cause !== null && !this.isOver) this.refuse("is damaged");
      if (taken.length > 0) yield Buffer.concat(taken);
      if (this.isOver) return;
    }
    this.refuse("ends");
  }

  /**
   * Whether the damaged bytes in `file` end with the last copied batch. The hole's remaining offsets are then a gap, which no
   * peer can confirm if its own damage follows.
   */
  endsLikeHole(file: DiskFile): boolean {
    const { hole, lastHeader } = this;
    if (lastHeader === null || !this.allowsGaps || hole.cause === "missing" || hole.cause === "unreadable")
      return false;
    const position = hole.endPosition - batchSizeAt(lastHeader, 0);
    if (position < hole.position) return false;
    const header = Buffer.alloc(lastHeader.length);
    file.read(header, position);
    return (
      header.equals(lastHeader) ||
      (this.bytes === hole.endPosition - hole.position && differsInOneBit(header, lastHeader))
    );
  }

  private take(batch: Buffer): Buffer | null {
    const { endOffset, hole, nextOffset } = this;
    const state = this.log.forCleaner;
    const baseOffset = batchBaseOffset(batch, 0);
    const batchEnd = storedNextOffset(batch, 0);
    const isOld = isOldMessage(batch, 0);
    if (batchEnd <= nextOffset) return null;
    if (baseOffset > nextOffset && !isOld && !this.allowsGaps) return this.refuse("has a gap", true);
    if (baseOffset >= endOffset) {
      this.nextOffset = endOffset;
      return null;
    }
    if (baseOffset < (this.bytes === 0 ? hole.startOffset : nextOffset) || batchEnd > hole.endOffset) {
      if (isOld || batchRecordCount(batch, 0) > 0) return this.refuse("has a batch that overlaps sound records");
      // The peer has given up a larger range.
      return this.take(emptyBatches(state, nextOffset, Math.min(batchEnd, endOffset)));
    }
    const epoch = storedLeaderEpoch(batch, 0);
    const listed = state.epochs.epochForOffset(baseOffset);
    // After a recovery across the hole, an epoch that began in it is listed too late.
    const epochMax = state.damage.blindSpot === null ? listed : state.epochs.epochForOffset(hole.endOffset);
    if (epoch !== -1 && listed >= 0 && (epoch < listed || epoch > epochMax))
      return this.refuse(`has leader epoch ${epoch} instead of ${listed}`);
    if (!isOld && batchIsTransactional(batch, 0) && !batchIsControl(batch, 0))
      this.producerIds.add(batchProducerId(batch, 0));
    this.startOffset = Math.min(this.startOffset, baseOffset);
    this.nextOffset = batchEnd;
    this.bytes += batch.length;
    this.lastHeader = Buffer.from(batch.subarray(0, batchAt.attributes));
    return batch;
  }

  private refuse(what: string, isGap = false): null {
    this.refusal = { kind: "refused", reason: `the copy ${what} at offset ${this.nextOffset}`, isGap };
    return null;
  }
}
