// Compares a segment's offset index and time index with its batches. Accepts any density of entries, and the entries that
// Apache Kafka writes for an append of several batches: the position of the first with the last offset of the last.
import { batchBaseOffset, batchLastOffset, batchMaxTimestamp, isOldMessage, readInt64 } from "../../model/index.ts";
import { type IndexImage, offsetEntryBytes, timeEntryBytes } from "../segment/segment-indexes.ts";

export class IndexCheck {
  private readonly offsets: Buffer;
  private readonly times: Buffer;
  private readonly baseOffset: number;
  /** The first entries whose position, offset and timestamp no batch has confirmed yet. */
  private positionAt = 0;
  private offsetAt = 0;
  private timeAt = 0;
  private maxTimestamp = -1;
  /** Whether an entry would show the loss of the last visited batch. The first batch has no entry of its own. */
  namesLastBatch = true;

  constructor({ offsets, times }: IndexImage, baseOffset: number) {
    this.offsets = offsets;
    this.times = times;
    this.baseOffset = baseOffset;
  }

  visit(head: Buffer, position: number, at = 0): void {
    const { baseOffset, offsets, times } = this;
    const last = batchLastOffset(head, at) - baseOffset;
    this.maxTimestamp = Math.max(this.maxTimestamp, batchMaxTimestamp(head, at));
    const isIndexed =
      this.positionAt + offsetEntryBytes <= offsets.length && offsets.readInt32BE(this.positionAt + 4) === position;
    if (isIndexed) this.positionAt += offsetEntryBytes;
    this.namesLastBatch = isIndexed || position === 0;
    if (this.offsetAt < this.positionAt && offsets.readInt32BE(this.offsetAt) === last)
      this.offsetAt += offsetEntryBytes;
    if (this.timeAt + timeEntryBytes > times.length || readInt64(times, this.timeAt) !== this.maxTimestamp) return;
    const first = isOldMessage(head, at) ? 0 : batchBaseOffset(head, at) - baseOffset;
    const offset = times.readInt32BE(this.timeAt + 8);
    if (offset < first || offset > last) return;
    this.timeAt += timeEntryBytes;
    this.namesLastBatch = true;
  }

  /** Whether the batches have confirmed all entries. Zeros may follow these, because Apache Kafka preallocates the files. */
  get isRight(): boolean {
    return !this.offsets.subarray(this.offsetAt).some(Boolean) && !this.times.subarray(this.timeAt).some(Boolean);
  }

  /** Whether an entry describes a batch behind the file's end. Both of its fields must say so, which no flipped bit achieves. */
  namesLostBatch(sizeBytes: number, nextOffset: number, endOffset: number): boolean {
    const { baseOffset, offsetAt, offsets, timeAt, times } = this;
    const isLost = (relative: number): boolean =>
      baseOffset + relative >= nextOffset && baseOffset + relative < endOffset;
    const hasOffset = offsetAt + offsetEntryBytes <= offsets.length;
    if (
      hasOffset &&
      isLost(offsets.readInt32BE(offsetAt)) &&
      offsets.readInt32BE(offsetAt + 4) >= Math.max(sizeBytes, 1)
    )
      return true;
    const hasTime = timeAt + timeEntryBytes <= times.length;
    return (
      hasTime && isLost(times.readInt32BE(timeAt + 8)) && readInt64(times, timeAt) > Math.max(this.maxTimestamp, 0)
    );
  }
}
