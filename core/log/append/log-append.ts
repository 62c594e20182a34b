// Appends batches to a log: checks them, assigns offsets, queues the bytes, rolls full segments, and updates producers, leader epochs and indexes. Changes
// memory only: PendingWrites writes the queued bytes.
import { assert, rareBranch } from "../../base/index.ts";
import {
  batchBaseOffset,
  batchDamage,
  batchLastOffset,
  batchLastOffsetDelta,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchProducerId,
  batchSetLogAppendTime,
  batchSizeAt,
  batchStamp,
  isOldMessage,
  type Offset,
  storedDamage,
  storedLeaderEpoch,
  storedMaxTimestamp,
  storedNextOffset,
  wholeSizeAt,
} from "../../model/index.ts";
import { ErrorCode } from "../../protocol/index.ts";
import type { AppendOptions, AppendOutcome, AppendRefused } from "../base/outcomes.ts";
import type { LogState } from "../log-state.ts";
import { recallBatches } from "../producers/producer-recall.ts";
import type { ProducerCheck, ProducerVerdict } from "../producers/producer-state.ts";
import { relativeOffsetMax, segmentBytesMax } from "../segment/segment.ts";
import { refusal, validateClientBatch } from "./append-validation.ts";
import { preparedCopies, readOnlyRefusal } from "./copied-batches.ts";
import type { PendingWrites } from "./pending-writes.ts";
import { RecentBatches } from "./recent-batches.ts";

export class LogAppender {
  /**
   * The positions of the last appended batches in the active segment's file, so that a fetch at the log's end need not search for them in the file. Null until
   * the first append.
   */
  recent: RecentBatches | null = null;
  private readonly state: LogState;
  private readonly pending: PendingWrites;

  constructor(state: LogState, pending: PendingWrites) {
    this.state = state;
    this.pending = pending;
  }

  append(bytes: Buffer, how: AppendOptions): AppendOutcome {
    if (how.origin === "replication") return this.appendAsFollower(bytes, how);
    if (how.origin === "copy") {
      const copies = preparedCopies(bytes, how.leaderEpoch);
      return Buffer.isBuffer(copies) ? this.appendAsFollower(copies, how) : copies;
    }
    return how.origin === "client" ? this.appendClient(bytes, how) : this.appendTrusted(bytes, how);
  }

  /** Begins a new segment, unless the active one is empty. */
  roll(): void {
    if (this.state.active.sizeBytes === 0) return;
    this.rollAt(this.state.logEndOffset);
  }

  private appendClient(bytes: Buffer, how: AppendOptions): AppendOutcome {
    const { state } = this;
    if (state.config.follows !== "") return readOnlyRefusal(state.topicPartition.topic, state.config.follows);
    const verdict = validateClientBatch(bytes, {
      topicPartition: state.topicPartition,
      config: state.config,
      nowMs: how.nowMs,
      logStartOffset: state.logStartOffset,
      decompressed: how.decompressed,
    });
    if (verdict.kind === "refused") return verdict;
    const batch = verdict.bytes;
    if (batch.length > state.config.segmentBytes) return this.segmentRefusal(batch.length);
    const firstOffset = state.logEndOffset;
    const producer = this.checkClient(batch, firstOffset, how);
    if (producer?.kind === "refused") return this.producerRefusal(producer);
    if (producer?.kind === "duplicate") {
      rareBranch("sim-cluster", "a leader recognizes a repeated batch");
      const { batch: known } = producer;
      return {
        kind: "duplicate",
        firstOffset: (known.lastOffset - known.offsetDelta) as Offset,
        lastOffset: known.lastOffset as Offset,
        logAppendTimeMs: known.timestamp,
        logStartOffset: state.logStartOffset,
      };
    }
    const division = how.divide?.(batch, firstOffset, how.decompressed) ?? null;
    if (division === null) return this.appendChecked(batch, firstOffset, producer, how);
    if (division.kind === "refused") return division;
    const { ahead, aheadCount } = division;
    if (ahead.length + division.batch.length > state.config.segmentBytes)
      return this.segmentRefusal(ahead.length + division.batch.length);
    const placedOffset = (firstOffset + aheadCount) as Offset;
    // The producer's state is checked again, now with the batch's final offset: if a transaction begins with this batch, that offset is recorded as its
    // beginning.
    const placed = this.checkClient(division.batch, placedOffset, how);
    return this.appendChecked(division.batch, placedOffset, placed, how, ahead);
  }

  /** Checks the batch's epoch, sequence and transaction against what the log knows about its producer. Returns null for a batch without a producer id. */
  private checkClient(batch: Buffer, firstOffset: Offset, how: AppendOptions): ProducerVerdict | null {
    if (batchProducerId(batch, 0) < 0) return null;
    const { producers } = this.state;
    const check: ProducerCheck = { origin: "client", firstOffset, isUnverified: how.verification === "unverified" };
    const verdict = producers.check(batch, 0, check);
    if (verdict.kind !== "refused" || !producers.mayHaveForgotten(batch, 0)) return verdict;
    recallBatches(this.state);
    return producers.check(batch, 0, check);
  }

  /**
   * Appends a batch that has passed all checks. `ahead`: control batches of delayed delivery, which are appended directly before the batch, into the same
   * segment and with the same write.
   */
  private appendChecked(
    batch: Buffer,
    firstOffset: Offset,
    producer: ProducerVerdict | null,
    how: AppendOptions,
    ahead: Buffer | null = null,
  ): AppendOutcome {
    const { state } = this;
    const lastOffset = (firstOffset + batchLastOffsetDelta(batch, 0)) as Offset;
    const logAppendTimeMs = state.config.messageTimestampType === "LogAppendTime" ? how.nowMs : -1;
    const maxTimestamp = batchMaxTimestamp(batch, 0);
    const bytes = batch.length + (ahead?.length ?? 0);
    this.prepareSegment(bytes, state.logEndOffset, lastOffset, maxTimestamp, how.nowMs);
    state.epochs.assign(how.leaderEpoch, state.logEndOffset);
    if (ahead !== null) this.queueAhead(ahead, how.leaderEpoch);
    assert(state.logEndOffset === firstOffset, "a batch must be appended at the end of the log");
    batchStamp(batch, 0, firstOffset, how.leaderEpoch);
    if (producer !== null) this.commitProducer(producer);
    this.queue(batch, lastOffset);
    return { kind: "appended", firstOffset, lastOffset, logAppendTimeMs, logStartOffset: state.logStartOffset };
  }

  private queueAhead(ahead: Buffer, leaderEpoch: number): void {
    let nextOffset = this.state.logEndOffset;
    for (let at = 0; at < ahead.length; at += batchSizeAt(ahead, at)) {
      batchStamp(ahead, at, nextOffset, leaderEpoch);
      nextOffset = (batchLastOffset(ahead, at) + 1) as Offset;
    }
    this.queue(ahead, (nextOffset - 1) as Offset);
  }

  /** Appends one or several batches that this process built: records of groups and transactions, markers, metadata. */
  private appendTrusted(bytes: Buffer, how: AppendOptions): AppendOutcome {
    const { state } = this;
    const isCoordinator = how.origin === "coordinator";
    const firstOffset = state.logEndOffset;
    const isAppendTime = isCoordinator && state.config.messageTimestampType === "LogAppendTime";
    let nextOffset: number = firstOffset;
    let maxTimestamp = -1;
    for (let at = 0; at < bytes.length;) {
      const size = batchSizeAt(bytes, at);
      // With delayed delivery, max.message.bytes is not checked again: a delayed record was accepted under the limit that applied when it was sent.
      if (isCoordinator && size > state.config.messageBytesMax && state.config.delayedDelivery === null) {
        return refusal(
          ErrorCode.MESSAGE_TOO_LARGE,
          `a batch of ${size} bytes is above max.message.bytes=${state.config.messageBytesMax}`,
        );
      }
      const damage = batchDamage(bytes, at);
      if (damage !== null) return refusal(ErrorCode.CORRUPT_MESSAGE, `the batch is damaged: ${damage}`);
      if (!isCoordinator && batchLeaderEpoch(bytes, at) !== how.leaderEpoch) {
        return refusal(
          ErrorCode.INVALID_RECORD,
          `a batch with leader epoch ${batchLeaderEpoch(bytes, at)} was appended in leader epoch ${how.leaderEpoch}`,
        );
      }
      if (isAppendTime) batchSetLogAppendTime(bytes, at, how.nowMs);
      batchStamp(bytes, at, nextOffset, how.leaderEpoch);
      maxTimestamp = Math.max(maxTimestamp, batchMaxTimestamp(bytes, at));
      nextOffset = batchLastOffset(bytes, at) + 1;
      at += size;
    }
    if (nextOffset === firstOffset) return refusal(ErrorCode.INVALID_RECORD, "there are no batches to append");
    if (bytes.length > state.config.segmentBytes) return this.segmentRefusal(bytes.length);
    const logAppendTimeMs = isAppendTime ? how.nowMs : -1;
    return this.appendWhole(bytes, firstOffset, nextOffset, maxTimestamp, logAppendTimeMs, how);
  }

  /**
   * Appends batches unchanged, as they are in the leader's log, and stops before the first incomplete or damaged one. If the very first batch is incomplete or
   * damaged, the append is refused.
   */
  private appendAsFollower(bytes: Buffer, how: AppendOptions): AppendOutcome {
    const { state } = this;
    let nextOffset: number = state.logEndOffset;
    let maxTimestamp = -1;
    let at = 0;
    while (at < bytes.length) {
      const size = wholeSizeAt(bytes, at);
      if (size === -1) break;
      const damage = storedDamage(bytes, at);
      if (damage !== null && at > 0) break;
      if (damage !== null) return refusal(ErrorCode.CORRUPT_MESSAGE, `the batch at byte ${at} is damaged: ${damage}`);
      // The batch was written in a later leader epoch than the one that this replica knows. The replica fetches it again once it follows the leader of that
      // epoch, and then finds out whether the two logs have diverged.
      if (how.leaderEpoch >= 0 && storedLeaderEpoch(bytes, at) > how.leaderEpoch) break;
      const baseOffset = batchBaseOffset(bytes, at);
      if (baseOffset < nextOffset || !Number.isSafeInteger(baseOffset)) {
        // Batches that overlap each other are damaged on the leader. If only the first is too early, this log is at fault.
        return refusal(
          at > 0 && how.origin === "replication" ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.OFFSET_OUT_OF_RANGE,
          `a batch with offset ${baseOffset} cannot follow offset ${nextOffset - 1}`,
        );
      }
      maxTimestamp = Math.max(maxTimestamp, storedMaxTimestamp(bytes, at));
      nextOffset = storedNextOffset(bytes, at);
      at += size;
    }
    if (at === 0) return refusal(ErrorCode.INVALID_RECORD, "there is no complete batch to append");
    const whole = at === bytes.length ? bytes : bytes.subarray(0, at);
    const firstOffset = batchBaseOffset(whole, 0);
    if (whole.length > segmentBytesMax) return this.segmentRefusal(whole.length);
    return this.appendWhole(whole, firstOffset, nextOffset, maxTimestamp, -1, how);
  }

  /** Queues checked batches. All of them go into one segment. */
  private appendWhole(
    bytes: Buffer,
    firstOffset: Offset,
    nextOffset: number,
    maxTimestamp: number,
    logAppendTimeMs: number,
    how: AppendOptions,
  ): AppendOutcome {
    const { state } = this;
    const lastOffset = (nextOffset - 1) as Offset;
    this.prepareSegment(bytes.length, firstOffset, lastOffset, maxTimestamp, how.nowMs);
    const changeCount = state.producers.changeCount;
    const origin = how.origin === "replication" || how.origin === "copy" ? "replication" : "coordinator";
    for (let at = 0; at < bytes.length; at += batchSizeAt(bytes, at)) {
      if (isOldMessage(bytes, at) || batchProducerId(bytes, at) < 0) continue;
      const verdict = state.producers.check(bytes, at, { origin, transactionVersion: how.transactionVersion });
      if (verdict.kind === "refused") {
        state.producers.undoTo(changeCount);
        return this.producerRefusal(verdict);
      }
      this.commitProducer(verdict);
    }
    for (let at = 0; at < bytes.length; at += batchSizeAt(bytes, at)) {
      if (!isOldMessage(bytes, at)) state.epochs.assign(batchLeaderEpoch(bytes, at), batchBaseOffset(bytes, at));
    }
    this.queue(bytes, lastOffset);
    return { kind: "appended", firstOffset, lastOffset, logAppendTimeMs, logStartOffset: state.logStartOffset };
  }

  private commitProducer(verdict: ProducerVerdict): void {
    // If compaction has removed the record of a transaction marker, the marker's batch is empty. Such a batch says nothing about its producer. If the log does
    // not know the producer yet, the producer stays unknown.
    if (verdict.kind !== "new" || verdict.epoch < 0) return;
    const aborted = this.state.producers.commit(verdict);
    if (aborted !== null) this.state.active.indexes.addAborted(aborted);
  }

  /**
   * Begins a new segment if the active one cannot or should not take the bytes that are to be appended. Then saves the log's state, to which the log returns if
   * the write fails.
   */
  private prepareSegment(
    bytes: number,
    firstOffset: Offset,
    lastOffset: number,
    maxTimestamp: number,
    nowMs: number,
  ): void {
    const { state } = this;
    if (state.active.mustRoll(bytes, lastOffset, maxTimestamp, nowMs, state.rollJitterMs, state.config)) {
      // A follower's batch may begin far after the log's end. The new segment then begins at the batch's offset.
      const base = Math.max(firstOffset, state.logEndOffset) as Offset;
      if (state.active.sizeBytes > 0 || lastOffset - state.active.baseOffset > relativeOffsetMax) this.rollAt(base);
    }
    this.pending.begin();
  }

  private rollAt(baseOffset: Offset): void {
    this.pending.roll(baseOffset);
    this.recent?.clear();
  }

  private queue(bytes: Buffer, lastOffset: Offset): void {
    const { state } = this;
    const segment = state.active;
    const { indexIntervalBytes } = state.config;
    this.recent ??= new RecentBatches();
    let nextOffset: number = state.logEndOffset;
    for (let at = 0; at < bytes.length;) {
      const size = batchSizeAt(bytes, at);
      const last = storedNextOffset(bytes, at) - 1;
      const baseOffset = batchBaseOffset(bytes, at);
      if (baseOffset > nextOffset) state.endBehindGap = last + 1;
      nextOffset = last + 1;
      this.recent.add(baseOffset, last, segment.sizeBytes, size);
      segment.noteBatch(size, last, storedMaxTimestamp(bytes, at), indexIntervalBytes);
      at += size;
    }
    state.logEndOffset = (lastOffset + 1) as Offset;
    state.producers.endOffset = state.logEndOffset;
    this.pending.add(bytes);
  }

  private producerRefusal(verdict: ProducerVerdict & { kind: "refused" }): AppendRefused {
    return refusal(verdict.errorCode, verdict.message, { logStartOffset: this.state.logStartOffset });
  }

  private segmentRefusal(bytes: number): AppendRefused {
    const message = `the batches have ${bytes} bytes, which is above segment.bytes=${this.state.config.segmentBytes}`;
    return refusal(ErrorCode.RECORD_LIST_TOO_LARGE, message);
  }
}
