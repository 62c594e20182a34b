// Truncates a follower's log so that no gap remains at its end. The gap may come from a damaged offset in a removed
// batch, and a follower that continued behind it would miss records.
import type { Offset } from "../model/index.ts";
import type { PartitionLog } from "./partition-log.ts";

export function truncateToLastBatch(log: PartitionLog, offset: Offset): void {
  if (!log.truncateTo(offset)) return;
  const end = Math.max(log.forCleaner.active.readNextOffset(), log.logStartOffset) as Offset;
  if (end < offset) log.truncateTo(end);
}

/** Empties a log that will get the same offsets again, which must then not count as compacted. */
export function emptyForNewCopy(log: PartitionLog, startOffset: Offset): void {
  log.truncateFullyAndStartAt(startOffset);
  log.forCleaner.environment.saveCleanedOffsets(log.directory);
}
