// A share partition on the broker that leads it. Loads its state from the share coordinator, persists each change there before the change takes effect, and
// releases record locks that expire. Keeps the records' offsets and delivery states, never the records themselves. Lives as long as this broker leads the
// partition in the same epoch.

import { sum, type TimerHandle } from "@blumfeld/core/base";
import {
  type AcknowledgementBatch,
  type OffsetSpan,
  type ShareKey,
  SharePartition,
  type SharePartitionLimits,
  type ShareTransition,
} from "@blumfeld/core/coordinator";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { ShareCoordinator } from "../coordinators/share-coordinator.ts";
import type { Partition } from "../partition/partition.ts";
import type { BrokerParts } from "../parts.ts";
import type { DeadLetterTopics } from "./dead-letter-topics.ts";
import { DeadLetterWriter } from "./dead-letter-writer.ts";
import type { Leaving } from "./share-session.ts";

export interface HostedParts extends Pick<BrokerParts, "clock" | "timers" | "logger"> {
  readonly shares: ShareCoordinator;
  readonly deadLetterTopics: DeadLetterTopics;
}

/** A request that waits until records of this share partition are available. */
export interface ShareWaiter {
  onReadable(): void;
}

export class HostedSharePartition {
  readonly key: ShareKey;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** The delivery state of the partition's records. Null while it is loading, or if it could not be loaded. */
  state: SharePartition | null = null;
  /** The error code if the state could not be loaded, otherwise 0. */
  errorCode: number = ErrorCode.NONE;
  /** True while a fetch is reading the partition; other fetches skip it until that is done. */
  isBusy = false;
  isClosed = false;
  readonly waiting = new Set<ShareWaiter>();
  private readonly parts: HostedParts;
  readonly deadLetters: DeadLetterWriter;
  private stateEpoch = 0;
  private timer: TimerHandle | null = null;
  private timerMs = Number.POSITIVE_INFINITY;
  readonly loaded: Promise<void>;

  constructor(key: ShareKey, partition: Partition, parts: HostedParts) {
    this.key = key;
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
    this.parts = parts;
    this.deadLetters = new DeadLetterWriter(
      {
        key,
        partition,
        isWanted: () => this.isWanted(),
        target: () => parts.shares.config.deadLetters(key.groupId),
        finish: (spans) => this.finishDeadLetters(spans),
      },
      parts,
    );
    partition.park(this.watch);
    this.loaded = this.load().catch((error: unknown) => {
      this.errorCode = ErrorCode.UNKNOWN_SERVER_ERROR;
      parts.logger.error({ partition: partition.name, err: error }, `a share partition cannot be loaded: ${error}`);
    });
  }

  get limits(): SharePartitionLimits {
    return this.parts.shares.config.limits(this.key.groupId);
  }

  /** Called when the partition has changed. If this broker no longer leads it, or stops, the share partition is closed, so that none of its timers goes on. */
  private readonly watch = {
    onReadable: (): void => {
      if (!this.partition.isLeader) this.close();
    },
  };

  /**
   * Whether this broker still needs the share partition's state. False once the broker stops or another broker leads the partition: retries are then pointless.
   */
  private readonly isWanted = (): boolean => !this.isClosed && this.partition.isLeader;

  private async load(): Promise<void> {
    const { shares } = this.parts;
    const found = await shares.persistently(() => shares.anywhere.read(this.key, this.leaderEpoch), this.isWanted);
    const state = found.state ?? null;
    if (found.errorCode !== ErrorCode.NONE || state === null) {
      this.errorCode = loadError(found.errorCode);
      return;
    }
    this.stateEpoch = state.stateEpoch;
    const { log } = this.partition;
    if (log === null || this.isClosed) {
      this.errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
      return;
    }
    const start = state.startOffset >= 0 ? state.startOffset : await this.beginning();
    // The beginning depends on the moment. If it were chosen again after a restart, the waiting records would be skipped.
    if (state.startOffset < 0 && shares.config.offsetReset(this.key.groupId).kind !== "earliest") {
      const { leaderEpoch, stateEpoch } = this;
      const write = { stateEpoch, leaderEpoch, startOffset: start, deliveryCompleteCount: 0, stateBatches: [] };
      const { errorCode } = await shares.persistently(() => shares.anywhere.write(this.key, write), this.isWanted);
      if (errorCode !== ErrorCode.NONE) {
        this.errorCode = loadError(errorCode);
        return;
      }
    }
    this.state = new SharePartition(state, start);
    this.followLogStart(this.state);
    // Adds the dead letters that the previous leader had not written, or had not recorded as written.
    this.deadLetters.add(this.state.deadLetters(this.limits));
    this.wake();
  }

  /** Passes over the records that the log has deleted. The protocol cannot tell the members, so the broker warns. */
  followLogStart(state: SharePartition): void {
    const logStartOffset = this.partition.log?.logStartOffset ?? 0;
    const lostCount = state.moveStart(logStartOffset);
    if (lostCount === 0) return;
    this.parts.shares.losses.add(this.key.groupId, this.partition.name, lostCount);
    this.parts.logger.warn(
      { group: this.key.groupId, partition: this.partition.name, lostCount, logStartOffset },
      `up to ${lostCount} records were deleted before the share group had processed them; raise the topic's retention, or add members`,
    );
  }

  /** No member has asked to give these records up, and the protocol tells none, so the broker warns. */
  private reportDropped(spans: readonly OffsetSpan[]): void {
    const { groupId: group } = this.key;
    const { name: partition } = this.partition;
    const lostCount = sum(spans, ({ first, last }) => last - first + 1);
    this.parts.shares.losses.add(group, partition, lostCount, spans);
    this.parts.logger.warn(
      { group, partition, lostCount, firstOffset: spans[0]!.first, lastOffset: spans.at(-1)!.last },
      `the share group has given up records after share.delivery.count.limit=${this.limits.deliveryCountMax} deliveries; set its errors.deadletterqueue.topic.name to keep such records`,
    );
  }

  /** Resolves with the start offset for a group that has not consumed anything from this partition yet. */
  private async beginning(): Promise<number> {
    const { clock, shares } = this.parts;
    const log = this.partition.log!;
    const reset = shares.config.offsetReset(this.key.groupId);
    if (reset.kind === "earliest") return log.logStartOffset;
    if (reset.kind === "latest") return log.highWatermark;
    const found = await log.offsetForTimestampAsync(clock.wallMs() - reset.ms);
    return found === null ? log.highWatermark : Math.min(found.offset, log.highWatermark);
  }

  // --- changes ---------------------------------------------------------------------------------

  /** Resolves with NONE (0) once the acknowledgement is persisted, otherwise with the error code for the client. */
  async acknowledge(memberId: string, batches: readonly AcknowledgementBatch[], isGivingBack = false): Promise<number> {
    await this.loaded;
    if (this.isClosed) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (this.state === null) return this.errorCode;
    const nowMs = this.parts.clock.monotonicMs();
    const outcome = this.state.acknowledge(memberId, batches, this.limits, nowMs, isGivingBack);
    if (outcome.errorCode !== ErrorCode.NONE || !("transition" in outcome)) return outcome.errorCode;
    this.timeLocks();
    return outcome.transition === null ? ErrorCode.NONE : this.persist(outcome.transition);
  }

  releaseMember(memberId: string, leaving: Leaving = "uncounted"): void {
    const { state } = this;
    if (state === null) return;
    let transition: ShareTransition | null;
    if (leaving === "uncounted") transition = state.releaseMember(memberId);
    else if (leaving === "counted") transition = state.releaseCounted(memberId, this.limits);
    else transition = state.releaseCrashed(memberId, this.limits, leaving.setsAside);
    if (transition !== null) void this.persist(transition);
  }

  private async finishDeadLetters(spans: readonly OffsetSpan[]): Promise<number> {
    const transition = this.state!.finishDeadLetters(spans);
    return transition === null ? ErrorCode.NONE : this.persist(transition);
  }

  async persist(transition: ShareTransition): Promise<number> {
    const { shares, logger } = this.parts;
    const { stateEpoch, leaderEpoch, state } = this;
    const write = { stateEpoch, leaderEpoch, stateBatches: transition.batches };
    const { errorCode } = await shares.persistently(
      () => shares.anywhere.write(this.key, { ...write, ...state!.progress() }),
      this.isWanted,
    );
    if (errorCode === ErrorCode.NONE) {
      state!.confirm(transition);
      this.deadLetters.add(transition.deadLetters);
      if (transition.dropped.length > 0) this.reportDropped(transition.dropped);
    } else {
      state!.refuse(transition);
      logger.warn(
        { partition: this.partition.name, group: this.key.groupId, errorCode },
        "a change of the share group state was refused",
      );
      // A fencing error means that another broker leads the partition, or that the state was reset. So the state in this object is no longer valid.
      if (isFenced(errorCode)) this.close();
    }
    this.timeLocks();
    this.wake();
    return errorCode === ErrorCode.NONE ? ErrorCode.NONE : writeError(errorCode);
  }

  wake(): void {
    for (const waiter of [...this.waiting]) waiter.onReadable();
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.deadLetters.close();
    this.partition.unpark(this.watch);
    // This timer releases record locks when they expire. From now on, another broker does that, or nobody has to.
    this.timer?.cancel();
    this.timer = null;
    this.wake();
  }

  // --- locks -----------------------------------------------------------------------------------

  /** Sets the timer for the record lock that expires next. Call this after records were locked or released. */
  timeLocks(): void {
    const nextMs = this.isClosed ? null : (this.state?.nextLockMs() ?? null);
    if (nextMs === null || (this.timer !== null && nextMs >= this.timerMs)) return;
    this.timer?.cancel();
    this.timerMs = nextMs;
    const delayMs = Math.max(1, nextMs - this.parts.clock.monotonicMs());
    this.timer = this.parts.timers.after(delayMs, this.onTime);
  }

  private readonly onTime = (): void => {
    this.timer = null;
    this.timerMs = Number.POSITIVE_INFINITY;
    if (this.isClosed || this.state === null) return;
    const transition = this.state.expireLocks(this.limits, this.parts.clock.monotonicMs());
    if (transition !== null) void this.persist(transition);
    this.timeLocks();
  };
}

function isFenced(errorCode: number): boolean {
  return (
    errorCode === ErrorCode.FENCED_STATE_EPOCH ||
    errorCode === ErrorCode.FENCED_LEADER_EPOCH ||
    errorCode === ErrorCode.INVALID_REQUEST
  );
}

function loadError(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.NONE:
    case ErrorCode.INVALID_REQUEST:
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    case ErrorCode.FENCED_LEADER_EPOCH:
    case ErrorCode.FENCED_STATE_EPOCH:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    default:
      return writeError(errorCode);
  }
}

function writeError(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    case ErrorCode.GROUP_ID_NOT_FOUND:
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    case ErrorCode.FENCED_STATE_EPOCH:
    case ErrorCode.FENCED_LEADER_EPOCH:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    default:
      return ErrorCode.UNKNOWN_SERVER_ERROR;
  }
}
