// One attempt to repair a damaged range. Each source gives what it has, and the next one is asked for the rest.
import { DiskError } from "@blumfeld/core/base";
import { type PartitionLog, repairRange } from "@blumfeld/core/log";
import {
  batchBaseOffset,
  batchMaxTimestamp,
  batchRecordCount,
  isOldMessage,
  offsetOf,
  wholeSizeAt,
} from "@blumfeld/core/model";
import { type RepairSource, SourceUnavailable } from "./repair-sources.ts";
import { type OffsetRange, overlap } from "./sound-batches.ts";

export interface CopiedRange extends OffsetRange {
  readonly bytes: number;
  readonly source: string;
  readonly hasFiller: boolean;
}

export interface RepairAttempt {
  readonly log: PartitionLog;
  readonly sources: readonly RepairSource[];
  readonly signal: AbortSignal;
  readonly onRepaired: (range: CopiedRange) => void;
}

interface Obstacle {
  readonly text: string;
  readonly isGap: boolean;
}

const foreignNote = "Apache Kafka or an earlier release, read as by a consumer";

function nameOf({ isForeign, name }: RepairSource): string {
  return isForeign ? `${name} (${foreignNote})` : name;
}

/** Returns what has kept sources from helping. If damage remains without an obstacle, no sound copy of it exists. */
export async function attemptRepair(attempt: RepairAttempt, range: OffsetRange): Promise<string[]> {
  let obstacles = await askAll(attempt, range, false);
  // A topic may have been compacted once. Its gaps are believed only if no source has records for them.
  if (obstacles.length > 0 && obstacles.every(({ isGap }) => isGap)) obstacles = await askAll(attempt, range, true);
  return [...new Set(obstacles.map(({ text }) => text))];
}

async function askAll(attempt: RepairAttempt, range: OffsetRange, allowsGaps: boolean): Promise<Obstacle[]> {
  const obstacles: Obstacle[] = [];
  for (const source of attempt.sources) {
    try {
      for (const rest of attempt.log.damage.filter((damage) => overlap(damage, range))) {
        const obstacle = await copy(attempt, source, rest, allowsGaps);
        if (obstacle !== null) obstacles.push(obstacle);
      }
    } catch (error) {
      if (error instanceof DiskError) return [{ text: `the copy cannot be written: ${error.message}`, isGap: false }];
      if (!(error instanceof SourceUnavailable)) throw error;
      obstacles.push({ text: `${nameOf(source)}: ${error.message}`, isGap: false });
    }
  }
  return obstacles;
}

/** Each run of adjacent pieces goes into the log at once, because every repair writes the segment anew. */
async function copy(
  { log, onRepaired, signal }: RepairAttempt,
  source: RepairSource,
  range: OffsetRange,
  allowsGaps: boolean,
): Promise<Obstacle | null> {
  signal.throwIfAborted();
  const pieces = source.pieces(range);
  let next = await pieces.next();
  let hasFiller = false;
  async function* runFrom(startOffset: number): AsyncGenerator<Buffer> {
    hasFiller = false;
    for (let from = startOffset; !next.done && next.value.startOffset === from; ) {
      const { endOffset, records } = next.value;
      from = endOffset;
      hasFiller ||= hasFillerBelow(range.endOffset, records);
      next = await pieces.next();
      signal.throwIfAborted();
      yield records;
    }
  }
  try {
    while (!next.done) {
      signal.throwIfAborted();
      const { isForeign } = source;
      const part = { startOffset: offsetOf(next.value.startOffset), endOffset: offsetOf(range.endOffset) };
      // A peer that does not check its log cannot tell a gap from a file that it has lost.
      const options = { isForeign, allowsGaps: allowsGaps && !isForeign };
      const outcome = await repairRange(log, part, runFrom(part.startOffset), options);
      if (outcome.kind === "retry") return { text: "the log was busy", isGap: false };
      if (outcome.kind === "refused") return { text: `${nameOf(source)}: ${outcome.reason}`, isGap: outcome.isGap };
      onRepaired({ ...part, endOffset: outcome.endOffset, bytes: outcome.bytes, source: nameOf(source), hasFiller });
    }
    return null;
  } finally {
    await pieces.return();
  }
}

/** Finds a batch that stands for records that were given up. The empty batches of compaction keep their timestamps. */
function hasFillerBelow(endOffset: number, batches: Buffer): boolean {
  for (let at = 0; at < batches.length && batchBaseOffset(batches, at) < endOffset; at += wholeSizeAt(batches, at))
    if (!isOldMessage(batches, at) && batchRecordCount(batches, at) === 0 && batchMaxTimestamp(batches, at) < 0)
      return true;
  return false;
}
