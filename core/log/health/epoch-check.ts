// Compares the leader epochs of a segment's batches with those of the log's checkpoint. No checksum covers either, so the
// neighbouring batches decide which is wrong. Both can be mended without a peer.
import { rareBranch } from "../../base/index.ts";
import {
  batchAt,
  batchBaseOffset,
  batchLeaderEpoch,
  isOldMessage,
  type LeaderEpoch,
  type Offset,
} from "../../model/index.ts";
import type { LeaderEpochEntry } from "../files/checkpoint-files.ts";
import type { LogState } from "../log-state.ts";
import type { Segment } from "../segment/segment.ts";

/** Consecutive batches with one epoch, for which the checkpoint also has one epoch. */
interface Run {
  epoch: LeaderEpoch;
  readonly listed: number;
  readonly startOffset: Offset;
  readonly position: number;
  count: number;
}

export class EpochCheck {
  private readonly state: LogState;
  private readonly entries: readonly LeaderEpochEntry[];
  private readonly startOffset: number;
  private readonly runs: Run[] = [];
  private entryIndex = -1;

  constructor(state: LogState) {
    this.state = state;
    this.entries = state.epochs.entries;
    this.startOffset = state.logStartOffset;
  }

  visit(head: Buffer, position: number, at = 0): void {
    const { entries, runs } = this;
    const startOffset = batchBaseOffset(head, at);
    const epoch = batchLeaderEpoch(head, at) as LeaderEpoch;
    if (isOldMessage(head, at) || epoch === -1 || startOffset < this.startOffset) return;
    while ((entries[this.entryIndex + 1]?.startOffset ?? Number.POSITIVE_INFINITY) <= startOffset) this.entryIndex++;
    const listed = entries[this.entryIndex]?.epoch ?? -1;
    const last = runs.at(-1);
    if (last?.epoch === epoch && last.listed === listed) last.count++;
    else runs.push({ epoch, listed, startOffset, position, count: 1 });
  }

  /** Corrects single batches in place, and returns whether there were any. The checkpoint may lack epochs from `listedEnd` on. */
  mendBatches(segment: Segment, listedEnd: number): boolean {
    let isMended = false;
    for (const [index, run] of this.runs.entries()) {
      if (run.count > 1 || run.epoch === run.listed) continue;
      const epoch = this.rightEpoch(index, run.startOffset < listedEnd);
      if (epoch < 0) continue;
      rareBranch("sim-damage", "the leader epoch of a batch is corrected");
      const field = Buffer.alloc(4);
      field.writeInt32BE(epoch);
      segment.log.write([field], run.position + batchAt.partitionLeaderEpoch);
      run.epoch = epoch as LeaderEpoch;
      isMended = true;
    }
    if (isMended) this.state.damage.noteRebuilt(segment.log.path);
    return isMended;
  }

  /** The epoch that a lone batch must have had; -1 if the checkpoint may be the wrong one. */
  private rightEpoch(index: number, isListed: boolean): number {
    const { epoch, listed, startOffset } = this.runs[index]!;
    const before = this.runs[index - 1];
    const after = this.runs[index + 1];
    const isOutOfOrder = epoch < (before?.epoch ?? 0) || epoch > (after?.epoch ?? epoch);
    if (isOutOfOrder && before !== undefined && before.epoch === after?.epoch) return before.epoch;
    if ([before, after].some((run) => run !== undefined && run.epoch !== run.listed)) return -1;
    const isBorneOut = !this.state.hasMendedEpochs && (before?.epoch === listed || after?.epoch === listed);
    const isUnheardOf = isBorneOut && this.entries.every((entry) => entry.epoch !== epoch);
    const isTrusted = startOffset >= this.state.epochsTrustedFrom;
    return isOutOfOrder || (isListed && (isTrusted || isUnheardOf)) ? listed : -1;
  }

  /** Makes the log's epochs agree with the batches, which end at `endOffset`. Returns whether they have changed. */
  mendCheckpoint(endOffset: number): boolean {
    const { entries, runs, state } = this;
    if (state.epochs.entries !== entries || runs.every(({ epoch, listed }) => epoch === listed)) return false;
    const first = runs[0]!;
    const mended: LeaderEpochEntry[] = [];
    const before = entries.filter(({ startOffset }) => startOffset < first.startOffset);
    const after = entries.filter(({ startOffset }) => startOffset >= endOffset);
    for (const { epoch, startOffset } of [...before, ...runs, ...after]) {
      const latest = mended.at(-1)?.epoch ?? -1;
      // A log that comes from another history may have epochs that fall. No checkpoint can describe it.
      if (epoch < latest) return false;
      if (epoch > latest) mended.push({ epoch, startOffset });
    }
    // An epoch that was listed too early begins behind these batches. The check of its own segment finds the place.
    const early = entries.findLast(({ startOffset }) => startOffset < endOffset);
    const isBorneOut = runs.some(({ epoch, listed }) => epoch === listed && epoch === runs.at(-1)!.epoch);
    if (isBorneOut && early !== undefined && early.epoch > runs.at(-1)!.epoch && after[0]?.startOffset !== endOffset)
      mended.splice(mended.length - after.length, 0, { epoch: early.epoch, startOffset: endOffset as Offset });
    rareBranch("sim-damage", "the checkpoint of leader epochs is corrected");
    state.epochs.restore(mended);
    state.hasMendedEpochs = true;
    return true;
  }
}
