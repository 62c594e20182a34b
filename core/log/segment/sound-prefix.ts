// Checks stored batches in memory: their checksums, and the continuity of the fields outside the checksum.
import {
  batchBaseOffset,
  isOldMessage,
  storedDamage,
  storedLeaderEpoch,
  storedNextOffset,
  wholeSizeAt,
} from "../../model/index.ts";
import type { DamageCause } from "./holes.ts";

export interface PrefixRules {
  /** The offset from which the bytes were asked for. The first batch may begin earlier, but must not end earlier. */
  readonly nextOffset: number;
  readonly isGapless?: boolean;
  /** If this is given, leader epochs must not fall below it, nor below that of an earlier batch. */
  readonly leaderEpochMin?: number;
}

export interface SoundPrefix {
  readonly sizeBytes: number;
  readonly nextOffset: number;
  /** What is wrong behind the prefix; null if nothing follows, or only a batch that is cut off. */
  readonly cause: DamageCause | null;
}

/** The whole, sound batches at the start of `bytes`. A batch behind a gap does not count if its successor overlaps it. */
export function soundPrefix(bytes: Buffer, rules: PrefixRules): SoundPrefix {
  let { leaderEpochMin, nextOffset } = rules;
  let beforeGap: SoundPrefix | null = null;
  for (let at = 0; ;) {
    const end = (cause: DamageCause | null): SoundPrefix => ({ sizeBytes: at, nextOffset, cause });
    const size = wholeSizeAt(bytes, at);
    if (size === -1) return end(null);
    if (storedDamage(bytes, at) !== null) return end("checksum");
    const baseOffset = batchBaseOffset(bytes, at);
    const endOffset = storedNextOffset(bytes, at);
    if (!Number.isSafeInteger(endOffset)) return end("order");
    if (at === 0 ? endOffset <= nextOffset : baseOffset < nextOffset) return beforeGap ?? end("order");
    beforeGap = baseOffset > nextOffset ? end("order") : null;
    if (!isOldMessage(bytes, at)) {
      if (beforeGap !== null && rules.isGapless === true) return beforeGap;
      if (leaderEpochMin !== undefined) {
        if (storedLeaderEpoch(bytes, at) < leaderEpochMin) return end("order");
        leaderEpochMin = storedLeaderEpoch(bytes, at);
      }
    }
    nextOffset = endOffset;
    at += size;
  }
}
