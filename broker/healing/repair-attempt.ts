// One attempt to repair a damaged range. Each source gives what it has, and the next one is asked for the rest.
import { assert, DiskError } from "@blumfeld/core/base";
import { type PartitionLog, repairRange } from "@blumfeld/core/log";
import {
  batchBaseOffset,
  batchMaxTimestamp,
  batchRecordCount,
  isOldMessage,
  offsetOf,
  wholeSizeAt,
} from "@blumfeld/core/model";
import { type RepairSource, type SourcePiece, SourceUnavailable } from "./repair-sources.ts";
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

export interface Obstacle {
  readonly text: string;
  /** "gap": the source has no records for some offsets. "local": it has a copy, which this log could not take. */
  readonly kind: "gap" | "source" | "local";
}

const foreignNote = "Apache Kafka or an earlier release, read as by a consumer";

function nameOf({ isForeign, name }: RepairSource): string {
  return isForeign ? `${name} (${foreignNote})` : name;
}

/** Returns what has kept sources from helping. If damage remains without an obstacle, no sound copy of it exists. */
export async function attemptRepair(attempt: RepairAttempt, range: OffsetRange): Promise<Obstacle[]> {
  const obstacles = await askAll(attempt, range, false);
  // A topic may have been compacted once, and a source may have given records up. Such gaps are believed only if no
  // source has records for them.
  const hasOnlyGaps = obstacles.length > 0 && obstacles.every(({ kind }) => kind === "gap");
  return hasOnlyGaps ? askAll(attempt, range, true) : obstacles;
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
      if (error instanceof DiskError) return [{ text: `the copy cannot be written: ${error.message}`, kind: "local" }];
      if (!(error instanceof SourceUnavailable)) throw error;
      obstacles.push({ text: `${nameOf(source)}: ${error.message}`, kind: "source" });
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
  let sentEndOffset = range.startOffset;
  const isHeldBack = ({ records }: SourcePiece): boolean => !allowsGaps && hasFillerBelow(range.endOffset, records);
  async function* runFrom(startOffset: number): AsyncGenerator<Buffer> {
    hasFiller = false;
    sentEndOffset = startOffset;
    while (!next.done && next.value.startOffset === sentEndOffset && !isHeldBack(next.value)) {
      const { endOffset, records } = next.value;
      sentEndOffset = endOffset;
      hasFiller ||= hasFillerBelow(range.endOffset, records);
      next = await pieces.next();
      signal.throwIfAborted();
      yield records;
    }
  }
  try {
    while (!next.done) {
      signal.throwIfAborted();
      if (isHeldBack(next.value)) return { text: `${nameOf(source)}: it has given records up`, kind: "gap" };
      const { cleanedOffset, isForeign } = source;
      const part = { startOffset: offsetOf(next.value.startOffset), endOffset: offsetOf(range.endOffset) };
      // A peer that does not check its log cannot tell a gap from a file that it has lost.
      const options = { cleanedOffset, isForeign, allowsGaps: allowsGaps && !isForeign };
      const outcome = await repairRange(log, part, runFrom(part.startOffset), options);
      if (outcome.kind === "retry") return { text: "the log was busy", kind: "local" };
      if (outcome.kind === "refused")
        return { text: `${nameOf(source)}: ${outcome.reason}`, kind: outcome.isGap ? "gap" : "source" };
      assert(outcome.endOffset > part.startOffset, "a repair that is reported has restored an offset");
      onRepaired({ ...part, endOffset: outcome.endOffset, bytes: outcome.bytes, source: nameOf(source), hasFiller });
      // The log has refused a batch. The rest gets an attempt of its own, or each piece might cost a new segment.
      if (outcome.endOffset < sentEndOffset) break;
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
