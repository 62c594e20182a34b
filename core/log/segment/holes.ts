// The parts of a segment's file that cannot be read, and the sound parts between them.
import type { Offset } from "../../model/index.ts";

/**
 * "checksum": bytes are not an intact batch. "order": a batch's offsets do not fit its place. "missing": a file or its end is gone.
 * "unreadable": the device refuses to read a sector.
 */
export type DamageCause = "checksum" | "order" | "missing" | "unreadable";

export interface OffsetRange {
  readonly startOffset: Offset;
  /** The first offset behind the range. */
  readonly endOffset: Offset;
}

export interface DamagedRange extends OffsetRange {
  readonly cause: DamageCause;
}

export interface ByteSpan {
  readonly position: number;
  readonly endPosition: number;
}

/** A hole has no bytes if the file has lost them, and no offsets if its bytes are merely superfluous. */
export interface Hole extends DamagedRange, ByteSpan {}

export const noHoles: readonly Hole[] = [];

/** The span before each hole, and the one behind the last. Spans may be empty. */
export function soundSpans(holes: readonly Hole[], sizeBytes: number): ByteSpan[] {
  return Array.from({ length: holes.length + 1 }, (_, index) => ({
    position: holes[index - 1]?.endPosition ?? 0,
    endPosition: holes[index]?.position ?? sizeBytes,
  }));
}

/** Whether the hole has none of the log's records. */
export function isSuperfluous({ endOffset, startOffset }: Hole, logStartOffset: number): boolean {
  return endOffset <= Math.max(startOffset, logStartOffset);
}
