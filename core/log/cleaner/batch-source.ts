// Reads a segment's batches in chunks, for compaction. Checks each batch's checksum: compaction must not remove older records because of a key in a damaged
// batch, and must not rewrite such a batch with a correct checksum. Owns one buffer, which grows to the largest batch; a batch is valid until the next chunk is
// read.
import { limits } from "../../base/index.ts";
import { DecompressionProblem, storedBatch } from "../../compression/index.ts";
import {
  batchBaseOffset,
  batchHeaderBytes,
  batchSizeAt,
  isOldMessage,
  storedDamage,
  storedNextOffset,
  storedSizeAt,
  wholeSizeAt,
} from "../../model/index.ts";
import { decompressedBytesMax } from "../append/append-validation.ts";
import type { Segment } from "../segment/segment.ts";

/**
 * Thrown if a segment has a batch that cannot be read, or has lost its records, so that compaction cannot continue in it. The partition is not compacted again
 * until it is repaired.
 */
export class UncleanableSegment extends Error {
  override name = "UncleanableSegment";
}

export interface Chunk {
  readonly bytes: Buffer;
  /** Where the last whole batch of the chunk ends, as a position in `bytes`. */
  readonly end: number;
  /** The position in the segment's file at which this chunk begins. */
  readonly position: number;
}

export class BatchSource {
  private buffer: Buffer;
  /** The segment that was read last. */
  private segment: Segment | null = null;
  private nextOffset = 0;
  private nextPosition = 0;

  constructor(chunkBytes: number) {
    this.buffer = Buffer.allocUnsafeSlow(Math.max(chunkBytes, batchHeaderBytes));
  }

  /**
   * Reads the batches from `position` on, on the thread pool; null at the end. Throws UncleanableSegment if the segment is damaged or has lost its records, and
   * DiskError if the disk fails.
   */
  async read(segment: Segment, position: number): Promise<Chunk | null> {
    if (segment !== this.segment || position !== this.nextPosition) this.nextOffset = segment.baseOffset;
    this.segment = segment;
    const left = segment.writtenBytes - position;
    // Compaction may leave an empty segment, but its indexes are then empty too. This segment's indexes are not, so it has lost its records.
    if (segment.writtenBytes === 0 && segment.indexes.lastOffset >= 0)
      throw new UncleanableSegment(`${segment.log.path} is empty, but its indexes are not`);
    if (left <= 0) return null;
    for (;;) {
      const wanted = Math.min(this.buffer.length, left);
      const count = await segment.log.readAsync(this.buffer.subarray(0, wanted), position);
      const first = storedSizeAt(this.buffer, 0, count);
      if (first < 0 || first > Math.min(left, limits.requestBytesMax) || count < wanted)
        throw new UncleanableSegment(`there is no complete batch at byte ${position} of ${segment.log.path}`);
      if (first <= count) return { bytes: this.buffer, end: wholeEnd(this.buffer, count), position };
      this.buffer = Buffer.allocUnsafeSlow(first);
    }
  }

  /** Checks the batch at `at` in the chunk and returns its size. Its segment ends at `endOffset`. Throws UncleanableSegment if it is damaged. */
  check(segment: Segment, chunk: Chunk, at: number, endOffset: number): number {
    const nextOffset = storedNextOffset(chunk.bytes, at);
    const isInOrder = batchBaseOffset(chunk.bytes, at) >= this.nextOffset && nextOffset <= endOffset;
    const damage = storedDamage(chunk.bytes, at, chunk.end) ?? (isInOrder ? null : "its offsets are out of order");
    if (damage !== null)
      throw new UncleanableSegment(
        `the batch at byte ${chunk.position + at} of ${segment.log.path} is damaged: ${damage}`,
      );
    const size = batchSizeAt(chunk.bytes, at, chunk.end);
    this.nextOffset = nextOffset;
    this.nextPosition = chunk.position + at + size;
    return size;
  }

  /**
   * Returns the chunk in which the records of the batch at `at` can be read. For magic 2 this is `chunk` itself. A message of magic 0 or 1 is converted to a
   * batch, which is at the beginning of a new chunk. Throws UncleanableSegment if such a message cannot be decompressed.
   */
  readable(segment: Segment, chunk: Chunk, at: number): Chunk {
    if (!isOldMessage(chunk.bytes, at)) return chunk;
    const batch = storedBatch(chunk.bytes, at, { outputBytesMax: decompressedBytesMax });
    const position = chunk.position + at;
    if (batch instanceof DecompressionProblem)
      throw new UncleanableSegment(`the message at byte ${position} of ${segment.log.path}: ${batch}`);
    return { bytes: batch.buffer, end: batch.sizeBytes, position };
  }
}

function wholeEnd(bytes: Buffer, count: number): number {
  let at = 0;
  for (;;) {
    const size = wholeSizeAt(bytes, at, count);
    if (size < 0) return at;
    at += size;
  }
}
