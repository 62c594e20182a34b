// Reads batches from a local log for the parts of a broker that act on their content.
import { DiskError } from "@blumfeld/core/base";
import { DamagedSegment, type LogSlice, type PartitionLog, soundBytes } from "@blumfeld/core/log";
import { wholeSizeAt } from "@blumfeld/core/model";

/**
 * Returns the whole and sound batches at the start of a slice that was found with `minOneBatch`. Throws DamagedSegment
 * if the first is damaged, which the log is told, and DiskError if the file cannot be read.
 */
export async function readSoundSlice(log: PartitionLog, slice: LogSlice): Promise<Buffer> {
  const { file, firstBatchOffset, position, sizeBytes } = slice;
  const target = Buffer.allocUnsafe(sizeBytes);
  const readBytes = await file.readAsync(target, position).catch(async (error: unknown) => {
    if (error instanceof DiskError && error.code === "EIO") await log.suspect(firstBatchOffset);
    throw error;
  });
  const bytes = target.subarray(0, readBytes);
  const count = soundBytes(log, slice, bytes);
  // The next read begins at the damage, and must find it recorded.
  if (wholeSizeAt(bytes, count) >= 0) await log.suspect(firstBatchOffset);
  if (count === 0) throw new DamagedSegment(file.path, position, firstBatchOffset);
  return bytes.subarray(0, count);
}
