// Reads checked batches from a replica's own log: for a peer that repairs itself, and to verify a reader's complaint.
import { DamagedSegment, type LogSlice, type PartitionLog, soundBytes } from "@blumfeld/core/log";
import { batchBaseOffset, offsetOf, storedLeaderEpoch, wholeSizeAt } from "@blumfeld/core/model";

export interface OffsetRange {
  readonly startOffset: number;
  readonly endOffset: number;
}

/** Whole sound batches. Their source has no other records between `startOffset` and the first of them. */
export interface SoundPiece {
  readonly startOffset: number;
  readonly records: Buffer;
}

export const pieceBytesMax = 1024 * 1024;

export function holds({ endOffset, startOffset }: OffsetRange, offset: number): boolean {
  return startOffset <= offset && offset < endOffset;
}

export function overlap(one: OffsetRange, other: OffsetRange): boolean {
  return one.startOffset < other.endOffset && other.startOffset < one.endOffset;
}

/** A check corrects a flipped leader epoch in place. It has not corrected those of these files, and is not repeated. */
const withForeignEpochs = new WeakSet<LogSlice["file"]>();

function hasUnlistedEpoch(log: PartitionLog, batches: Buffer): boolean {
  for (let at = 0; at < batches.length; at += wholeSizeAt(batches, at)) {
    const offset = offsetOf(Math.max(batchBaseOffset(batches, at), log.logStartOffset));
    if (storedLeaderEpoch(batches, at) !== log.epochForOffset(offset)) return true;
  }
  return false;
}

/**
 * The sound batches from this offset on; null if the local log has no records there. An empty result means that the
 * first batch is damaged, which `log.damage` then shows, or that the log has changed. Rejects with DiskError.
 */
export async function readSound(
  log: PartitionLog,
  from: number,
  bytesMax = pieceBytesMax,
  isChecked = false,
): Promise<Buffer | null> {
  if (log.isClosed) return Buffer.alloc(0);
  if (from >= log.writtenEndOffset) return null;
  let damagedOffset = from;
  try {
    const slice = log.read(offsetOf(from), { bytesMax, upTo: log.writtenEndOffset, minOneBatch: true });
    if (slice.kind !== "slice") return null;
    damagedOffset = Math.max(from, slice.firstBatchOffset);
    const bytes = Buffer.allocUnsafe(slice.sizeBytes);
    const count = await slice.file.readAsync(bytes, slice.position);
    const size = log.isClosed ? 0 : soundBytes(log, slice, bytes.subarray(0, count));
    const sound = bytes.subarray(0, size);
    if (!withForeignEpochs.has(slice.file) && hasUnlistedEpoch(log, sound)) {
      if (!isChecked) return log.suspect(slice.firstBatchOffset).then(() => readSound(log, from, bytesMax, true));
      withForeignEpochs.add(slice.file);
    }
    if (size > 0) return sound;
  } catch (error) {
    if (!(error instanceof DamagedSegment)) throw error;
    damagedOffset = Math.max(error.offset, log.logStartOffset);
  }
  if (!log.damage.some((range) => holds(range, damagedOffset))) await log.suspect(offsetOf(damagedOffset));
  return Buffer.alloc(0);
}

/** The first piece of this range that the log has; null if it has none. "changed": ask again. Rejects with DiskError. */
export async function firstSoundPiece(log: PartitionLog, range: OffsetRange): Promise<SoundPiece | "changed" | null> {
  let startOffset = Math.max(range.startOffset, log.localLogStartOffset);
  while (startOffset < range.endOffset) {
    const records = await readSound(log, startOffset);
    if (records === null) return null;
    if (records.length > 0) return { startOffset, records };
    const damage = damageAt(log, startOffset);
    if (damage === null) return "changed";
    startOffset = damage.endOffset;
  }
  return null;
}

/** The known damage at which a read from this offset fails. In a compacted log it may begin behind a gap. */
export function damageAt(log: PartitionLog, from: number): OffsetRange | null {
  const next = log.damage.find(({ endOffset }) => from < endOffset);
  if (next === undefined || log.isClosed) return null;
  try {
    log.read(offsetOf(from), { bytesMax: 1, upTo: log.writtenEndOffset, minOneBatch: true });
    return null;
  } catch (error) {
    if (error instanceof DamagedSegment) return next;
    throw error;
  }
}
