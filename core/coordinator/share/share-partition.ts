// One partition of a share group (KIP-932): the delivery state and delivery count of each record, and the first offset that is not finished. It persists
// nothing itself: it returns transitions to be written, and changes its state when a write is confirmed.
//
// available     → acquired      a member fetched it, which raises the delivery count
// acquired      → acknowledged  accepted
// acquired      → archived      rejected, a gap, or its last delivery failed
// acquired      → archiving     rejected, or its last delivery failed, if the group has a dead-letter topic (KIP-1191)
// archiving     → archived      its dead letter is written
// acquired      → available     released, its lock expired, or its member left
//
// A worker is a member that asks for more than Kafka does: its crash counts as a delivery, it gets the records that may
// have caused one alone, and finished records do not count towards its limit of records in flight.
//
// While the next state is being persisted, no other member can acquire the records, so that none is finished twice.

import { ErrorCode } from "../../protocol/index.ts";
import { isFinalState, type OffsetSpan, type ShareRun, ShareRuns } from "./share-runs.ts";
import { deliveryStates, pushBatch, type StateBatch } from "./state-batches.ts";
import type { ShareState } from "./state-shard.ts";

/** The codes of the acknowledge types in ShareFetch and ShareAcknowledge. */
export const acknowledgeTypes = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface SharePartitionLimits {
  /**
   * The maximum number of records in flight: those from the start offset to the last record that was made available for delivery. Finished records among them
   * count too.
   */
  readonly recordLockCountMax: number;
  readonly recordLockMs: number;
  readonly deliveryCountMax: number;
  /** Whether the group has a dead-letter topic. If so, undeliverable records are archived only when their dead letter is written. */
  readonly hasDeadLetters?: boolean;
}

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** What the member says about the records: one acknowledge type for the whole range, or one for each offset. */
  readonly types: readonly number[];
}

export interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** Records that must be written to the dead-letter topic. */
export interface DeadLetterRange extends OffsetSpan {
  readonly deliveryCount: number;
  /** True if a member rejected the records, false if the last allowed delivery failed. */
  readonly isRejected: boolean;
}

/** Changes that the caller must persist. Afterwards the caller calls `confirm`, or `refuse` if the write failed. */
export interface ShareTransition {
  /** The new states of the records, as ranges of offsets in ascending order and without overlap. */
  readonly batches: readonly StateBatch[];
  /** The records for which dead letters have to be written after `confirm`. */
  readonly deadLetters: readonly DeadLetterRange[];
  /** The records that are given up without a dead letter, because their last allowed delivery has failed. */
  readonly dropped: readonly OffsetSpan[];
}

interface Change {
  readonly state: number;
  readonly deliveryCount: number;
  readonly isRejected?: boolean;
  readonly isExhausted?: boolean;
  readonly wasLost?: boolean;
}

interface Pending {
  readonly transition: ShareTransition;
  readonly change: Change;
}

type Run = ShareRun<Pending>;
type ChangeSpan = OffsetSpan & { readonly change: (run: Run) => Change };

export interface AcquireInput {
  readonly memberId: string;
  /** The offset at which the fetch began. Offsets between this one and the first batch are no longer in the log. */
  readonly fetchOffset: number;
  readonly batches: readonly OffsetSpan[];
  readonly recordCountMax: number;
  readonly batchRecordCount: number;
  readonly isStrict: boolean;
  readonly isWorker?: boolean;
  /** Whether the response has records already, beside which no suspect may be delivered. */
  readonly hasOthers?: boolean;
}

/** The values of the field `suspicion` in the response to a worker. */
export const suspicions = { none: 0, suspect: 1, culprit: 2 } as const;

/** A worker's finished records cost memory only where their states differ, so the runs have a limit of their own. */
const runsPerLockMax = 4;

const { available, acquired, acknowledged, archived, archiving } = deliveryStates;

export class SharePartition {
  private readonly runs: ShareRuns<Pending>;
  /** The earliest time at which a member's lock on its acquired records may expire; infinite if no records are acquired. */
  private lockFromMs = Number.POSITIVE_INFINITY;

  /** `startOffset` is the stored start offset or, for a new group, the first offset to deliver. */
  constructor(state: Pick<ShareState, "batches"> | null, startOffset: number) {
    const runs = new ShareRuns<Pending>(startOffset);
    this.runs = runs;
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of state?.batches ?? []) {
      if (lastOffset < runs.end) continue;
      // Records without a stored state may have been delivered, but were never finished. They are therefore available.
      runs.append(firstOffset - 1, available, 0);
      const isOpen = deliveryState === available || deliveryState === acquired;
      runs.append(lastOffset, isOpen ? available : deliveryState, deliveryCount);
    }
    runs.dropFinished();
  }

  get startOffset(): number {
    return this.runs.start;
  }

  get endOffset(): number {
    return this.runs.end;
  }

  /** The state of each range of records, for tests and debugging. */
  states(): { first: number; last: number; state: number; deliveryCount: number; memberId: string | null }[] {
    return [...this.runs].map(({ first, last, state, deliveryCount, memberId }) => ({
      first,
      last,
      state,
      deliveryCount,
      memberId,
    }));
  }

  // --- fetching --------------------------------------------------------------------------------

  /**
   * The offset at which to look for records for a member: the first one that is available. If none is, the first offset that the share partition does not track
   * yet.
   */
  nextFetchOffset(): number {
    return this.runs.firstAvailable() ?? this.runs.end;
  }

  /**
   * Whether members may acquire records now. Records in the state Available can always be acquired. New records from the log can be acquired only while fewer
   * than the maximum are in flight.
   */
  canAcquire(limits: SharePartitionLimits, isWorker = false): boolean {
    return this.roomOf(limits, isWorker) > 0 || this.runs.availableCount > 0;
  }

  /** In Kafka, one record that waits for its retry stops the partition as soon as the limit is used up behind it. */
  private roomOf({ recordLockCountMax }: SharePartitionLimits, isWorker: boolean): number {
    const { end, finishedCount, runCount, start } = this.runs;
    const isCounted = !isWorker || runCount >= runsPerLockMax * recordLockCountMax;
    return recordLockCountMax - (end - start) + (isCounted ? 0 : finishedCount);
  }

  /** What a worker has to know about the record at this offset, which it has just acquired. */
  suspicionOf(offset: number, limits: SharePartitionLimits): number {
    const [run] = this.runs.overlapping({ first: offset, last: offset });
    if (run === undefined || !run.wasLost || run.deliveryCount < isolatedFrom(limits)) return suspicions.none;
    return isCulprit(run, limits) ? suspicions.culprit : suspicions.suspect;
  }

  /**
   * Acquires the available records of `batches` for the member. `batches` has the first and the last offset of each batch, in ascending order. Unless
   * `isStrict` is set, batches are not split, so the member may get more than `recordCountMax` records.
   */
  acquire(ask: AcquireInput, limits: SharePartitionLimits, nowMs: number): AcquiredRange[] {
    const { batches, isStrict, memberId, recordCountMax } = ask;
    const lastBatch = batches[batches.length - 1];
    if (lastBatch === undefined) return [];
    this.skipHole(ask.fetchOffset, batches[0]!.first);
    this.extend(batches, ask, limits);
    const spans: OffsetSpan[] = [];
    let count = 0;
    for (const run of this.runs.overlapping({ first: batches[0]!.first, last: lastBatch.last })) {
      if (count >= recordCountMax) break;
      if (run.state !== available) continue;
      const first = Math.max(run.first, batches[0]!.first);
      if (ask.isWorker === true && run.wasLost && run.deliveryCount + 1 >= isolatedFrom(limits)) {
        if (count > 0 || ask.hasOthers === true) continue;
        spans.push({ first, last: first });
        break;
      }
      let last = Math.min(run.last, lastBatch.last);
      if (ask.isWorker !== true && run.deliveryCount >= throttledFrom(limits)) {
        const throttledLast = first + throttledCount(run, batches, first, limits) - 1;
        if (count === 0) spans.push({ first, last: Math.min(last, throttledLast, first + recordCountMax - 1) });
        break;
      }
      const strictLast = first + (recordCountMax - count) - 1;
      if (last > strictLast) last = isStrict ? strictLast : Math.min(last, batchEndOf(batches, strictLast));
      spans.push({ first, last });
      count += last - first + 1;
    }
    const lockUntilMs = nowMs + limits.recordLockMs;
    const taken: (OffsetSpan & { readonly deliveryCount: number })[] = [];
    this.runs.update(spans, (run) => {
      run.state = acquired;
      run.deliveryCount++;
      run.memberId = memberId;
      run.lockUntilMs = lockUntilMs;
      taken.push({ first: run.first, last: run.last, deliveryCount: run.deliveryCount });
    });
    if (taken.length > 0) this.lockFromMs = Math.min(this.lockFromMs, lockUntilMs);
    return rangesOf(taken, batches, Math.max(1, ask.batchRecordCount));
  }

  /** Gives the state Archived to offsets that have no records. This is not persisted, because every leader of the partition finds the same gap in the log. */
  private skipHole(from: number, first: number): void {
    if (from >= first) return;
    this.runs.update([{ first: from, last: first - 1 }], (run) => {
      if (run.state === available) run.state = archived;
    });
    this.runs.append(first - 1, archived, 0);
    this.runs.dropFinished();
  }

  /** Makes further records available for delivery, within the limit for records in flight. */
  private extend(batches: readonly OffsetSpan[], ask: AcquireInput, limits: SharePartitionLimits): void {
    const { end } = this.runs;
    const last = batches[batches.length - 1]!.last;
    const room = this.roomOf(limits, ask.isWorker === true);
    if (last < end || room <= 0) return;
    // At least one record is made available, even if the member asked for none.
    const newMax = Math.max(1, Math.min(room, ask.recordCountMax));
    const strictLast = end + newMax - 1;
    const newLast = last <= strictLast ? last : ask.isStrict ? strictLast : batchEndOf(batches, strictLast);
    this.runs.append(Math.min(newLast, last), available, 0);
  }

  // --- acknowledging ---------------------------------------------------------------------------

  /**
   * Handles a member's acknowledgements: renews locks, and returns the other changes, which the caller must persist. `batches` must be in ascending order. If
   * one of them is refused, nothing changes. With `isGivingBack`, a release does not count as a delivery.
   */
  acknowledge(
    memberId: string,
    batches: readonly AcknowledgementBatch[],
    limits: SharePartitionLimits,
    nowMs: number,
    isGivingBack = false,
  ): { readonly errorCode: number } | { readonly errorCode: 0; readonly transition: ShareTransition | null } {
    for (const batch of batches) {
      const problem = this.problemOf(memberId, batch);
      if (problem !== ErrorCode.NONE) return { errorCode: problem };
    }
    const changes: ChangeSpan[] = [];
    const renewed: OffsetSpan[] = [];
    for (const { firstOffset, lastOffset, types } of batches) {
      // Records below the start offset are already finished, so their acknowledgements are ignored.
      for (const { first, last, type } of typedRanges(firstOffset, lastOffset, types)) {
        if (last < this.startOffset) continue;
        const span = { first: Math.max(first, this.startOffset), last };
        if (type === acknowledgeTypes.renew) renewed.push(span);
        else if (type === acknowledgeTypes.release && isGivingBack) changes.push({ ...span, change: givenBack });
        else changes.push({ ...span, change: (run) => changeFor(type, run.deliveryCount, limits) });
      }
    }
    this.runs.update(renewed, (run) => {
      run.lockUntilMs = nowMs + limits.recordLockMs;
    });
    return { errorCode: 0, transition: this.begin(changes) };
  }

  private problemOf(memberId: string, { firstOffset, lastOffset }: AcknowledgementBatch): number {
    const { end, start } = this.runs;
    if (lastOffset < start) return ErrorCode.NONE;
    if (lastOffset >= end) return ErrorCode.INVALID_REQUEST;
    for (const run of this.runs.overlapping({ first: Math.max(firstOffset, start), last: lastOffset }))
      if (run.state !== acquired || run.pending !== null || run.memberId !== memberId)
        return ErrorCode.INVALID_RECORD_STATE;
    return ErrorCode.NONE;
  }

  /** Releases the records of a member that leaves. It may not have seen them, so this delivery does not count. */
  releaseMember(memberId: string): ShareTransition | null {
    if (this.runs.heldCount(memberId) === 0) return null;
    return this.release((run) => run.memberId === memberId, givenBack);
  }

  /** Releases the records of a member whose share session has ended. As in Kafka, this delivery counts. */
  releaseCounted(memberId: string, limits: SharePartitionLimits): ShareTransition | null {
    if (this.runs.heldCount(memberId) === 0) return null;
    return this.release(
      (run) => run.memberId === memberId,
      ({ deliveryCount }) => changeFor(acknowledgeTypes.release, deliveryCount, limits),
    );
  }

  /** Releases the records of a worker whose connection has ended without a word. Any of them may have caused that. */
  releaseCrashed(memberId: string, limits: SharePartitionLimits, setsAside = false): ShareTransition | null {
    if (this.runs.heldCount(memberId) === 0) return null;
    return this.release(
      (run) => run.memberId === memberId,
      (run) => {
        // Only a record that has run alone is given up for a crash. One that was being set aside has not run.
        const hasRunAlone = run.wasLost && !(setsAside && isCulprit(run, limits));
        const isSpared = !hasRunAlone && run.deliveryCount >= limits.deliveryCountMax;
        return isSpared ? { ...givenBack(run), wasLost: true } : lost(run, limits);
      },
    );
  }

  /** Releases the records that a member has acquired and has not acknowledged before its lock on them expired. */
  expireLocks(limits: SharePartitionLimits, nowMs: number): ShareTransition | null {
    if (this.lockFromMs > nowMs) return null;
    const transition = this.release(
      (run) => run.lockUntilMs <= nowMs,
      (run) => lost(run, limits),
    );
    // After a lock has expired, all records are searched for the lock that expires next. This costs little, because expired locks are rare. A queue of locks
    // would cost more, because most locks are released long before they expire.
    this.lockFromMs = Number.POSITIVE_INFINITY;
    for (const run of this.runs) this.noteLock(run);
    return transition;
  }

  private noteLock({ lockUntilMs, pending, state }: Run): void {
    if (state === acquired && pending === null && lockUntilMs < this.lockFromMs) this.lockFromMs = lockUntilMs;
  }

  private release(matches: (run: Run) => boolean, change: (run: Run) => Change): ShareTransition | null {
    const changes: ChangeSpan[] = [];
    for (const run of this.runs)
      if (run.state === acquired && run.pending === null && matches(run))
        changes.push({ first: run.first, last: run.last, change });
    return this.begin(changes);
  }

  /** The earliest time at which a member's lock on its acquired records may expire; null if no records are acquired. */
  nextLockMs(): number | null {
    return this.lockFromMs === Number.POSITIVE_INFINITY ? null : this.lockFromMs;
  }

  /** Marks records as finished that must never be delivered, such as those of aborted transactions. `ranges` must be in ascending order. */
  archive(ranges: readonly OffsetSpan[]): ShareTransition | null {
    return this.finish(ranges, () => true);
  }

  /** Marks records as finished whose dead letters have been written. */
  finishDeadLetters(ranges: readonly OffsetSpan[]): ShareTransition | null {
    return this.finish(ranges, ({ state }) => state === archiving);
  }

  private finish(ranges: readonly OffsetSpan[], matches: (run: Run) => boolean): ShareTransition | null {
    const change = ({ deliveryCount, state }: Run): Change => ({
      state: isFinalState(state) ? state : archived,
      deliveryCount,
    });
    const spans: ChangeSpan[] = [];
    for (const { first, last } of ranges) {
      const span = { first: Math.max(first, this.startOffset), last: Math.min(last, this.endOffset - 1) };
      for (const run of this.runs.overlapping(span)) {
        if (run.pending !== null || !matches(run)) continue;
        spans.push({ first: Math.max(run.first, span.first), last: Math.min(run.last, span.last), change });
      }
    }
    return this.begin(spans);
  }

  /**
   * The records whose dead letters must still be written, except those whose next state is being persisted. The reason for a dead letter is not stored: it
   * follows from the delivery count.
   */
  deadLetters({ deliveryCountMax }: SharePartitionLimits): DeadLetterRange[] {
    const ranges: DeadLetterRange[] = [];
    for (const { deliveryCount, first, last, pending, state } of this.runs)
      if (state === archiving && pending === null)
        ranges.push({ first, last, deliveryCount, isRejected: deliveryCount < deliveryCountMax });
    return ranges;
  }

  /** Call this when the log start offset has moved: records below it are gone. Returns how many were not finished. */
  moveStart(logStartOffset: number): number {
    const { runs } = this;
    const doneCount = runs.start + runs.finishedCount;
    runs.dropBefore(logStartOffset);
    return runs.start + runs.finishedCount - doneCount;
  }

  // --- persisting ------------------------------------------------------------------------------

  private begin(changes: readonly ChangeSpan[]): ShareTransition | null {
    const batches: StateBatch[] = [];
    const deadLetters: DeadLetterRange[] = [];
    const dropped: OffsetSpan[] = [];
    const transition = { batches, deadLetters, dropped };
    this.runs.update(changes, (run, span) => {
      if (run.pending !== null) return;
      const { first, last } = run;
      const change = span.change(run);
      run.pending = { transition, change };
      const { deliveryCount, isRejected, state } = change;
      pushBatch(batches, { firstOffset: first, lastOffset: last, deliveryState: state, deliveryCount });
      if (state === archiving) deadLetters.push({ first, last, deliveryCount, isRejected: isRejected === true });
      else if (change.isExhausted === true) dropped.push({ first, last });
    });
    return batches.length === 0 ? null : transition;
  }

  /**
   * The start offset and the number of finished records to send with a write. Changes that are still being persisted count as done. Compute both values again
   * for each attempt: writes may arrive out of order, and an old write must not undo what a newer one has stored.
   */
  progress(): { readonly startOffset: number; readonly deliveryCompleteCount: number } {
    let deliveryCompleteCount = this.runs.finishedCount;
    for (const { first, last, pending, state } of this.runs)
      if (pending !== null && isFinalState(pending.change.state) && !isFinalState(state))
        deliveryCompleteCount += last - first + 1;
    return { startOffset: this.runs.start, deliveryCompleteCount };
  }

  confirm(transition: ShareTransition): void {
    this.runs.update(spansOf(transition), (run) => {
      if (run.pending?.transition !== transition) return;
      const { state, deliveryCount, wasLost = false } = run.pending.change;
      Object.assign(run, { state, deliveryCount, wasLost, memberId: null, lockUntilMs: 0, pending: null });
    });
    this.runs.dropFinished();
  }

  /** Call this if the changes could not be persisted. The member keeps the records until its lock on them expires. */
  refuse(transition: ShareTransition): void {
    this.runs.update(spansOf(transition), (run) => {
      if (run.pending?.transition !== transition) return;
      run.pending = null;
      this.noteLock(run);
    });
  }
}

function spansOf({ batches }: ShareTransition): OffsetSpan[] {
  return batches.map(({ firstOffset, lastOffset }) => ({ first: firstOffset, last: lastOffset }));
}

/**
 * The first delivery in which a record of a crashed worker comes alone. One crash, as from a machine that was switched
 * off, should not make a busy worker do all its jobs one after the other.
 */
function isolatedFrom({ deliveryCountMax }: SharePartitionLimits): number {
  return deliveryCountMax >= 5 ? 3 : 2;
}

/** After this many deliveries, Kafka hands out fewer and fewer records at once, so that a bad one takes few with it. */
function throttledFrom({ deliveryCountMax }: SharePartitionLimits): number {
  return Math.max(2, Math.ceil(deliveryCountMax / 2));
}

/** Each further delivery has half as many records of the batch, and the last one has a single record. */
function throttledCount(
  run: Run,
  batches: readonly OffsetSpan[],
  offset: number,
  limits: SharePartitionLimits,
): number {
  const batch = batches.find(({ last }) => last >= offset)!;
  if (run.deliveryCount + 1 >= limits.deliveryCountMax) return 1;
  return Math.max(1, (batch.last - batch.first + 1) >> (run.deliveryCount - throttledFrom(limits) + 1));
}

/** Whether a suspect has been delivered alone before, and this delivery is its last. */
function isCulprit({ deliveryCount }: Run, limits: SharePartitionLimits): boolean {
  return deliveryCount >= limits.deliveryCountMax && deliveryCount > isolatedFrom(limits);
}

function givenBack({ deliveryCount, wasLost }: Run): Change {
  return { state: available, deliveryCount: Math.max(0, deliveryCount - 1), wasLost };
}

function lost({ deliveryCount }: Run, limits: SharePartitionLimits): Change {
  const change = changeFor(acknowledgeTypes.release, deliveryCount, limits);
  return { ...change, wasLost: change.state === available };
}

function changeFor(type: number, deliveryCount: number, limits: SharePartitionLimits): Change {
  const undelivered = limits.hasDeadLetters === true ? archiving : archived;
  switch (type) {
    case acknowledgeTypes.accept:
      return { state: acknowledged, deliveryCount };
    case acknowledgeTypes.release:
      if (deliveryCount < limits.deliveryCountMax) return { state: available, deliveryCount };
      return { state: undelivered, deliveryCount, isExhausted: true };
    case acknowledgeTypes.reject:
      return { state: undelivered, deliveryCount, isRejected: true };
    default:
      return { state: archived, deliveryCount };
  }
}

/** Splits an acknowledged range of offsets into ranges that each have one acknowledge type. */
function* typedRanges(
  firstOffset: number,
  lastOffset: number,
  types: readonly number[],
): Generator<OffsetSpan & { readonly type: number }> {
  if (types.length === 1) {
    yield { first: firstOffset, last: lastOffset, type: types[0]! };
    return;
  }
  let from = 0;
  for (let index = 1; index <= types.length; index++) {
    if (index < types.length && types[index] === types[from]) continue;
    yield { first: firstOffset + from, last: firstOffset + index - 1, type: types[from]! };
    from = index;
  }
}

/** The last offset of the batch that holds `offset`. */
function batchEndOf(batches: readonly OffsetSpan[], offset: number): number {
  let from = 0;
  let end = batches.length;
  while (from < end) {
    const middle = (from + end) >> 1;
    if (batches[middle]!.last < offset) from = middle + 1;
    else end = middle;
  }
  return batches[from]?.last ?? offset;
}

/**
 * Returns the acquired ranges for the response. A range is split at the end of a batch once it has `batchRecordCount` records, so that the member can
 * acknowledge each piece by itself.
 */
function rangesOf(
  taken: readonly (OffsetSpan & { readonly deliveryCount: number })[],
  batches: readonly OffsetSpan[],
  batchRecordCount: number,
): AcquiredRange[] {
  const ranges: AcquiredRange[] = [];
  for (const { first, last, deliveryCount } of taken) {
    let from = first;
    while (from <= last) {
      const end = Math.min(last, batchEndOf(batches, Math.min(last, from + batchRecordCount - 1)));
      ranges.push({ firstOffset: from, lastOffset: end, deliveryCount });
      from = end + 1;
    }
  }
  return ranges;
}
