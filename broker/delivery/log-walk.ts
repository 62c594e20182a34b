// Reads the committed batches of a log for delayed delivery, in slices: between them the event loop handles other work. Never writes.
import { mebibyte } from "@blumfeld/core/base";
import type { PartitionLog } from "@blumfeld/core/log";
import { isOldMessage, offsetOf, RecordBatchView, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";
import { readSoundSlice } from "../base/sound-slice.ts";

/** How many bytes of the log are read at a time. */
const walkSliceBytes = mebibyte;

/**
 * Reads the batches of the log that begin at offset `from` or later and before `upTo`: up to `bytesMax` bytes, but at least one batch. Null if there are none.
 * Throws DiskError if the log cannot be read, or the first batch is damaged.
 */
export async function readSlice(
  log: PartitionLog,
  from: number,
  upTo: number,
  bytesMax: number,
): Promise<Buffer | null> {
  const slice = log.read(offsetOf(from), { bytesMax, upTo: offsetOf(upTo), minOneBatch: true });
  return slice.kind === "slice" ? await readSoundSlice(log, slice) : null;
}

/**
 * Calls `visit` for each batch of the log between the offsets `from` and `upTo`, until `visit` returns false. Returns the offset where the next call should
 * start. Throws DiskError if the log cannot be read.
 */
export async function walkLog(
  log: PartitionLog,
  from: number,
  upTo: number,
  visit: (batch: RecordBatchView) => boolean,
): Promise<number> {
  let offset = Math.max(from, log.localLogStartOffset);
  while (offset < upTo && !log.isClosed) {
    const bytes = await readSlice(log, offset, upTo, walkSliceBytes);
    // Nothing was read. If the log was closed meanwhile, or its beginning was deleted, the next call tries again from `offset`. Otherwise there is no batch
    // before `upTo`, for example because compaction has removed them all, and the next call continues at `upTo`.
    if (bytes === null) return log.isClosed || offset < log.localLogStartOffset ? offset : upTo;
    for (let at = 0, size = wholeSizeAt(bytes, 0); size >= 0; at += size, size = wholeSizeAt(bytes, at)) {
      // Messages of magic 0 and 1 are older than delayed delivery and cannot belong to it, so they are skipped.
      const batch = isOldMessage(bytes, at) ? null : new RecordBatchView(bytes, at);
      if (batch !== null && batch.baseOffset >= upTo) return upTo;
      if (batch !== null && !visit(batch)) return Math.max(batch.baseOffset, offset);
      offset = Math.max(offset, storedNextOffset(bytes, at));
    }
  }
  return offset;
}
