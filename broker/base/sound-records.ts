// Checks batches that do not come from a local log, but from another broker or from remote storage.
import { fetchedOrder, storedDamage, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";

export interface SoundRecords {
  /** The sound whole batches at the beginning. */
  readonly records: Buffer;
  readonly nextOffset: number;
  /** Whether damage follows them. Another read from `nextOffset` might pass over it. */
  readonly isDamaged: boolean;
}

/** `bytes` were read from the offset `from`, and cannot reach beyond the offset `end`. */
export function soundRecords(bytes: Buffer, from: number, end: number): SoundRecords {
  const { isMisplaced, sizeBytes } = fetchedOrder(bytes, from, end);
  let nextOffset = from;
  let at = 0;
  while (at < sizeBytes && storedDamage(bytes, at) === null) {
    nextOffset = storedNextOffset(bytes, at);
    at += wholeSizeAt(bytes, at);
  }
  return { records: bytes.subarray(0, at), nextOffset, isDamaged: isMisplaced || at < sizeBytes };
}
