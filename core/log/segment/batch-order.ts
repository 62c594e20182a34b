// Checks that a whole batch belongs at its place in its segment. A batch's checksum covers neither its position nor its offset, so only the batches around it
// reveal that a device wrote it to the wrong place or returned old content. Apache Kafka looks at the checksum only.
import { batchBaseOffset, batchCodecId, batchLastOffset, batchLeaderEpoch, isOldMessage } from "../../model/index.ts";

export interface OffsetGap {
  /** The first missing offset. Without the gap, the next batch would begin with this offset. */
  readonly nextOffset: number;
  /** The offset with which the first batch after the missing offsets begins. */
  readonly endOffset: number;
  /** The position, in the segment's file, of the first batch after the gap in the offsets. */
  readonly position: number;
}

/**
 * The header of a compressed message of magic 0 or 1 has only its last offset. The first offset is then assumed to be `nextOffset`, which follows the previous
 * batch, if the last offset allows that.
 */
export function firstOffsetOf(head: Buffer, at: number, nextOffset: number): number {
  const isWrapper = isOldMessage(head, at) && batchCodecId(head, at) !== 0;
  return isWrapper ? Math.min(nextOffset, batchLastOffset(head, at)) : batchBaseOffset(head, at);
}

export class BatchOrder {
  /** The latest gap in the offsets, or null if there is none. */
  gap: OffsetGap | null = null;
  /**
   * True if a later batch has one of the offsets that are missing in `gap`. The batch directly after the gap is then the one in the wrong place. For example,
   * if the batches begin at the offsets 0, 20 and 10, `belongs` refuses the batch at 10, but the batch at 20 is misplaced.
   */
  isGapWrong = false;
  private nextOffset: number;
  private leaderEpoch = -1;
  private readonly gaps: "usual" | "doubtful" | "impossible";

  /**
   * `gaps` tells whether gaps in the offsets are expected. "usual": the log is compacted, which leaves gaps. "doubtful": the log may have been compacted in the
   * past, so a gap may come from that or from damage. "impossible": the log never has gaps.
   */
  constructor(baseOffset: number, gaps: "usual" | "doubtful" | "impossible") {
    this.nextOffset = baseOffset;
    this.gaps = gaps;
  }

  /**
   * Whether the batch's offsets and leader epoch fit those of the batches before it. Its header is at `at` in `head`, and the batch is at `position` in the
   * segment.
   */
  belongs(head: Buffer, at: number, position: number): boolean {
    const { gap, gaps, nextOffset } = this;
    const lastOffset = batchLastOffset(head, at);
    const baseOffset = firstOffsetOf(head, at, nextOffset);
    if (baseOffset < nextOffset) {
      this.isGapWrong = gap !== null && baseOffset >= gap.nextOffset && baseOffset < gap.endOffset;
      return false;
    }
    const leaderEpoch = batchLeaderEpoch(head, at);
    if (baseOffset > nextOffset) {
      // Leader epochs never go down in a log. So if offsets are missing before a batch, and its leader epoch is lower than that of an earlier batch, the batch
      // is in the wrong place. If no offsets are missing, the batch is accepted: its offset is right, and only its epoch may be damaged, which the checksum
      // does not cover.
      const isOlder = leaderEpoch >= 0 && leaderEpoch < this.leaderEpoch;
      if (isOlder || gaps === "impossible") return false;
      this.gap = { nextOffset, endOffset: baseOffset, position };
    }
    this.leaderEpoch = Math.max(this.leaderEpoch, leaderEpoch);
    this.nextOffset = lastOffset + 1;
    return true;
  }
}
