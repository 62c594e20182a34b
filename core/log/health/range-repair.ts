// Fills a hole: writes a new segment beside the damaged one, syncs it, and swaps it in as compaction does. Until then the
// old bytes stay in use, and a crash leaves one of the two.
import { assert } from "../../base/index.ts";
import { batchIsControl, batchProducerId, type Offset } from "../../model/index.ts";
import { swapSegmentNow } from "../append/segment-swap.ts";
import type { PartitionLog } from "../partition-log.ts";
import { type AbortedEntry, decodeAborted, encodeAborted } from "../segment/aborted-entries.ts";
import { type Hole, isSuperfluous, type OffsetRange, soundSpans } from "../segment/holes.ts";
import { replayBlindSpot } from "./blind-spot.ts";
import { emptyBatches, fillerBatches } from "./filler-batches.ts";
import { type BatchStream, RangeCopy, type RepairOptions, type RepairRefusal } from "./range-copy.ts";
import { SegmentDraft } from "./segment-draft.ts";
import { LogChanged, SegmentPass } from "./segment-pass.ts";
import { mergeAborted } from "./transaction-check.ts";

export type RepairOutcome =
  /** The range is whole up to `endOffset`. `bytes` were taken from the copy. */
  | { readonly kind: "repaired"; readonly endOffset: Offset; readonly bytes: number }
  | RepairRefusal
  /** The log was busy, or has changed. */
  | { readonly kind: "retry" };

interface Filling {
  readonly hole: Hole;
  readonly startOffset: number;
  /** Adds the batches, and returns the offset up to which they fill the hole. */
  fill(draft: SegmentDraft): Promise<number>;
  /** Runs when the draft is complete. */
  approve?(draft: SegmentDraft): Promise<void>;
}

class CopyRefused extends Error {}

/** How often a repair looks for a moment without queued appends, if it needs one. */
const idleLooksMax = 100;

/**
 * Replaces a range of `log.damage`, or a part of one, by batches from elsewhere. Batches outside the range are ignored. If
 * the stream ends early, the rest stays damaged. Rejects with DiskError or the stream's error.
 */
export function repairRange(
  log: PartitionLog,
  range: OffsetRange,
  source: BatchStream,
  options: RepairOptions = {},
): Promise<RepairOutcome> {
  return atHole(log, range, async (pass, hole) => {
    const copy = new RangeCopy(log, hole, range, options);
    const batches = copy.batches(source);
    try {
      const first = await batches.next();
      if (copy.nextOffset === range.startOffset) return copy.refusal!;
      const mayRevive = options.isForeign === true && log.cleanedOffset !== null;
      const isCut = hole.cause === "missing";
      // A cut file has no size to compare with. But no tombstone is removed from the active segment.
      if (mayRevive && isCut && hole.endOffset < pass.state.active.baseOffset)
        throw new CopyRefused(
          "its copy of a missing compacted range could bring deleted keys back; reassign this replica to have it copied whole",
        );
      const fill = async (draft: SegmentDraft): Promise<number> => {
        for (let step = first; step.done !== true; step = await batches.next()) await draft.add(step.value);
        const holeBytes = hole.endPosition - hole.position;
        if (mayRevive && !isCut && copy.bytes > holeBytes)
          throw new CopyRefused("the copy is less compacted than this replica, and could bring deleted keys back");
        if (copy.endsLikeHole(pass.segment.log)) copy.nextOffset = hole.endOffset;
        // An outdated source has at least the records that were here. So it has no others if the size is the same.
        const removedOffset = pass.state.removals.endOffset;
        const isOutdated = removedOffset > Math.max(copy.startOffset, options.cleanedOffset ?? removedOffset);
        const isWhole = copy.startOffset === hole.startOffset && copy.nextOffset === hole.endOffset;
        if (isOutdated && !(isWhole && copy.bytes === holeBytes))
          throw new CopyRefused(
            `its copy could bring deleted keys back, because it is not compacted up to offset ${removedOffset}; wait for its compaction, or reassign this replica`,
          );
        return copy.nextOffset;
      };
      const approve = (draft: SegmentDraft): Promise<void> => coverAborted(pass, draft, copy);
      await rewriteSegment(pass, { hole, startOffset: copy.startOffset, fill, approve });
      return { kind: "repaired", endOffset: copy.nextOffset as Offset, bytes: copy.bytes };
    } finally {
      await batches.return();
    }
  });
}

/**
 * Gives up the records of a damaged range, so that readers and followers get past it. Rejects with DiskError. `onGuess`
 * learns of transactions whose outcome is unknown; if it throws, the range stays damaged.
 */
export function giveUpRange(
  log: PartitionLog,
  range: OffsetRange,
  onGuess?: (guesses: readonly string[]) => void,
): Promise<RepairOutcome> {
  return atHole(log, range, async (pass, hole) => {
    const lost = { startOffset: range.startOffset, endOffset: Math.min(range.endOffset, hole.endOffset) as Offset };
    assert(
      hole.startOffset <= lost.startOffset && lost.startOffset < lost.endOffset,
      "only a hole's offsets are given up",
    );
    const fill = async (draft: SegmentDraft): Promise<number> => {
      pass.checkStill();
      const { batches, guesses } = fillerBatches(pass.state, hole, lost, draft.replay.open);
      if (guesses.length > 0) onGuess?.(guesses);
      await draft.add(batches);
      return lost.endOffset;
    };
    await rewriteSegment(pass, { hole, startOffset: lost.startOffset, fill });
    return { kind: "repaired", endOffset: lost.endOffset, bytes: 0 };
  });
}

async function atHole(
  log: PartitionLog,
  { endOffset, startOffset }: OffsetRange,
  work: (pass: SegmentPass, hole: Hole) => Promise<RepairOutcome>,
): Promise<RepairOutcome> {
  const state = log.forCleaner;
  const segment = state.segments[state.segmentIndexFor(startOffset)];
  const hole = segment?.holeAt(startOffset);
  if (hole === undefined || endOffset <= startOffset) return { kind: "retry" };
  const pass = new SegmentPass(log, segment!);
  try {
    return await work(pass, hole);
  } catch (error) {
    if (error instanceof CopyRefused) return { kind: "refused", reason: error.message, isGap: false };
    if (pass.isInterruption(error)) return { kind: "retry" };
    throw error;
  }
}

/** Replaces the segment by a copy without superfluous bytes, in which one hole may be filled. */
export async function rewriteSegment(pass: SegmentPass, filling?: Filling): Promise<void> {
  const { segment, state } = pass;
  const { holes } = segment;
  pass.checkStill();
  if (state.damage.isRepairing || (filling !== undefined && !holes.includes(filling.hole))) throw new LogChanged();
  const draft = new SegmentDraft(pass);
  state.damage.isRepairing = true;
  try {
    await pass.closeSegment();
    for (const [index, span] of soundSpans(holes, segment.writtenBytes).entries()) {
      await draft.copy(span);
      if (index < holes.length) await passHole(pass, draft, holes[index]!, filling);
    }
    await filling?.approve?.(draft);
    await draft.seal();
    const mustWait = (): boolean => state.damage.blindSpot !== null && pass.log.hasPending;
    for (let look = 0; look < idleLooksMax && mustWait(); look++) await draft.segment.log.syncAsync();
    pass.checkStill();
    if (mustWait() || segment.holes !== holes) throw new LogChanged();
    // The copy may have records that were compacted away here.
    if (state.cleanedOffset !== null) {
      state.cleanedOffset = Math.min(state.cleanedOffset, segment.baseOffset) as Offset;
      state.environment.saveCleanedOffsets(state.directory);
    }
    // Recovery must know that the segment was synced, or it would take a remaining hole for the end of the log.
    state.environment.saveRecoveryPoints(state.directory);
  } catch (error) {
    draft.discard();
    throw error;
  } finally {
    state.damage.isRepairing = false;
  }
  assert(draft.segment.baseOffset === segment.baseOffset, "a repaired segment begins where the damaged one did");
  swapSegmentNow(state, draft.segment, segment);
  replayBlindSpot(state);
  state.damage.publish();
}

async function passHole({ state }: SegmentPass, draft: SegmentDraft, hole: Hole, filling?: Filling): Promise<void> {
  const leave = (part: Hole): Promise<void> =>
    isSuperfluous(part, state.logStartOffset)
      ? draft.add(emptyBatches(state, part.startOffset, part.endOffset))
      : draft.keep(part);
  if (hole !== filling?.hole) return leave(hole);
  await leave({ ...hole, endOffset: filling.startOffset as Offset, endPosition: hole.position });
  const filledEnd = await filling.fill(draft);
  assert(filledEnd >= filling.startOffset, "the rest of a hole lies behind its filling");
  await leave({ ...hole, startOffset: filledEnd as Offset });
}

/**
 * Compaction drops an aborted transaction's index entry once its records are gone. If the copy brings these back, the entry
 * must come back too, in the later segment that has the marker.
 */
async function coverAborted(pass: SegmentPass, { replay }: SegmentDraft, copy: RangeCopy): Promise<void> {
  const { segment, state } = pass;
  if (!state.config.cleanupPolicy.compact && state.cleanedOffset === null) return;
  const waiting = new Set<number>();
  for (const { producerId, transactionFirstOffset } of replay.open) {
    const openSince = state.producers.entry(producerId)?.transactionFirstOffset ?? -1;
    const isStillOpen = openSince >= 0 && openSince < copy.nextOffset;
    if (copy.producerIds.has(producerId) && transactionFirstOffset < copy.nextOffset && !isStillOpen)
      waiting.add(producerId);
  }
  for (const later of state.segments.slice(state.segments.indexOf(segment) + 1)) {
    if (waiting.size === 0) return;
    const found: AbortedEntry[] = [];
    const { holes } = await pass.survey(later, (head) => {
      const aborted = replay.visit(head);
      if (aborted !== null) found.push(aborted);
      if (
        batchIsControl(head, 0) &&
        (replay.producers.entry(batchProducerId(head, 0))?.transactionFirstOffset ?? -1) < 0
      )
        waiting.delete(batchProducerId(head, 0));
    });
    // The marker may be in the hole, whose own repair then adds the entry.
    if (holes.length + later.holes.length > 0) return;
    const { image } = later.indexes.inspect();
    later.indexes.replace({ ...image, aborted: encodeAborted(mergeAborted(decodeAborted(image.aborted), found)) });
  }
  if (waiting.size > 0 && state.damage.blindSpot === null)
    throw new CopyRefused("the copy has records of a transaction whose marker this replica has compacted away");
}
