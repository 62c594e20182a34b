// One run of a sink task, from its start to its end or its failure: read, converters and transforms, `put`, and commit from time to time.
//
//   a rebalance          flush, commit, close the lost partitions, in this order
//   a RetriableError     the partitions are paused, the consumer stays in its group, and `put` gets the same records again
//   a failed flush       the partitions are read again from the committed offsets
//   the end              flush, commit, close. What `put` has not accepted is not committed
//   a gap in the input   its notice is stored after `put` has accepted the records before it, and before it gets one behind it

import type { CommittedOffset, Message, PartitionOffset, Subscription } from "@blumfeld/client";
import { OneAtATime } from "@blumfeld/core/base";
import { epochsFrom } from "@blumfeld/core/model";
import type { CrashWatch } from "@blumfeld/service/notices";
import { RetriableError, type SinkTask } from "../../api/connector.ts";
import type { TopicPartition } from "../../api/partition.ts";
import type { SinkRecord } from "../../api/record.ts";
import type { SinkPipeline } from "../../pipeline/pipeline.ts";
import { nextTurn, Turns } from "../base/task-control.ts";
import type { TaskCounts } from "../base/task-counts.ts";
import { throwRetriable } from "../base/task-notices.ts";
import type { RecordErrors } from "../errors/record-errors.ts";
import type { TaskRetrier } from "../errors/task-retrier.ts";
import { OffsetRenewal } from "./offset-renewal.ts";
import { type RestoreParts, restoreOffsets } from "./restore-offsets.ts";
import { SinkBatch } from "./sink-batch.ts";
import { SinkOffsets } from "./sink-offsets.ts";
import { SinkProofs } from "./sink-proofs.ts";

export interface SinkTaskParts extends RestoreParts {
  readonly subscription: Subscription;
  readonly pipeline: SinkPipeline;
  readonly errors: RecordErrors;
  readonly retrier: TaskRetrier;
  readonly counts: TaskCounts;
  /** How often the task's offsets are committed (`offset.flush.interval.ms`). */
  readonly commitIntervalMs: number;
  /** For a sink in which a repeated record is stored twice. */
  readonly crashWatch?: CrashWatch | undefined;
}

/**
 * The longest wait for messages. After it, `put` is called without records, so that a sink can also do work that depends on the time, such as writing records
 * that it has kept for a while.
 */
const pollMsMax = 1000;

export class SinkTaskRun {
  readonly #parts: SinkTaskParts;
  readonly #offsets = new SinkOffsets();
  readonly #calls = new OneAtATime();
  readonly #turns: Turns;
  readonly #renewal: OffsetRenewal;
  readonly #proofs: SinkProofs;
  readonly #topics = new Set<string>();
  readonly #pausedByTask = new Set<TopicPartition>();
  #task: SinkTask | null = null;
  #batch: SinkBatch | null = null;
  /** The offsets that the task has requested with `seek`. The consumer seeks to them after the current call of the task has ended. */
  #seeks = new Map<TopicPartition, number>();
  /** The offsets that the task has last chosen itself. */
  readonly #sought = new Map<TopicPartition, number>();
  #failure: { readonly error: unknown } | null = null;
  /** The reports of refused records that are still being written, to the dead letter queue or the log. */
  readonly #reports = new Set<Promise<void>>();
  #hasFailedFlush = false;
  #hasFailedCommit = false;
  /** What the group had committed when a partition was opened. */
  readonly #resumed = new WeakMap<TopicPartition, CommittedOffset | null>();
  /**
   * Why the report of a refused record could not be written. From then on, no offsets are committed: the sink may count the record as done, and after a commit
   * nobody would read it again.
   */
  #lostReport: { readonly error: unknown } | null = null;
  #nextCommitMs: number;
  #isPaused = false;
  /** Whether the task's `put` has the records of `#batch` now. */
  #isPutting = false;
  #isEnded = false;

  constructor(parts: SinkTaskParts) {
    this.#parts = parts;
    this.#turns = new Turns(parts.control);
    this.#renewal = new OffsetRenewal(parts);
    this.#proofs = new SinkProofs(parts, this.#offsets);
    this.#nextCommitMs = parts.control.clock.monotonicMs() + parts.commitIntervalMs;
  }

  // --- for the task's context ---------------------------------------------------------------------

  assignment(): readonly TopicPartition[] {
    return this.#offsets.assignment;
  }

  seek(partition: TopicPartition, offset: number): void {
    for (const own of this.#offsets.own([partition])) this.#seeks.set(own, offset);
  }

  pause(partitions: readonly TopicPartition[]): void {
    const own = this.#offsets.own(partitions);
    for (const partition of own) this.#pausedByTask.add(partition);
    this.#parts.consumer.pause(own);
  }

  resume(partitions: readonly TopicPartition[]): void {
    const own = this.#offsets.own(partitions);
    for (const partition of own) this.#pausedByTask.delete(partition);
    if (!this.#isPaused) this.#parts.consumer.resume(own);
  }

  /** The partitions with records that the consumer has delivered, and that the task's `put` has yet to get. */
  heldPartitions(): readonly TopicPartition[] {
    return this.#isPutting ? [] : (this.#batch?.firstMessages ?? []);
  }

  requestCommit(): void {
    this.#nextCommitMs = 0;
  }

  /**
   * Reports a record that the system to which the sink writes has refused. Resolves when the record's dead letter is written, or rejects and fails the task. A
   * sink need not wait for the promise: the next commit does.
   */
  report(record: SinkRecord, error: unknown): Promise<void> {
    const reported = this.#parts.errors.report(record.original as Message, error);
    const noted = reported
      .catch((failure: unknown) => {
        this.#lostReport ??= { error: failure };
        this.#fail(failure);
      })
      .finally(() => this.#reports.delete(noted));
    this.#reports.add(noted);
    return reported;
  }

  // --- the loop -----------------------------------------------------------------------------------

  async run(task: SinkTask): Promise<void> {
    const { consumer, control, counts, subscription } = this.#parts;
    this.#task = task;
    consumer.subscribe(subscription, {
      onAssigned: (partitions) => this.#calls.run(() => this.#open(partitions)),
      onRevoked: (partitions) => this.#lose(partitions, true),
      onLost: (partitions) => this.#lose(partitions, false),
    });
    this.#proofs.start(task);
    try {
      while (!control.signal.aborted) {
        await this.#iterate(task);
        if (this.#failure !== null) throw this.#failure.error;
        if (this.#batch === null && !this.#parts.watch.hasGaps) this.#proofs.onSettled();
        await counts.dropNotice?.update(counts.evidence.droppedInBulk);
        await nextTurn(control.timers);
      }
    } finally {
      this.#proofs.stop();
      await this.#calls.run(() => this.#release(this.#offsets.assignment, true));
      this.#isEnded = true;
    }
    // What a sink has not finished at a clean stop, such as an open object, it drops unwritten.
    if (this.#failure === null && !this.#hasFailedFlush && !this.#hasFailedCommit) this.#parts.crashWatch?.onStored();
  }

  async #iterate(task: SinkTask): Promise<void> {
    const { control } = this.#parts;
    const nowMs = control.clock.monotonicMs();
    if (nowMs >= this.#nextCommitMs) {
      this.#nextCommitMs = nowMs + this.#parts.commitIntervalMs;
      await this.#calls.run(() => this.#commit());
      if (this.#renewal.isDue) await this.#calls.run(() => this.#renewal.renew(this.#offsets.assignment));
      this.#markProgress(this.#offsets.assignment, false);
    }
    if (control.isPaused !== this.#isPaused) {
      this.#setPaused(control.isPaused);
      if (control.isPaused) await this.#calls.run(() => this.#commit());
    }
    if (control.isPaused) return this.#stayInGroup(pollMsMax);
    if (this.#batch === null) {
      const messages = await this.#poll(Math.min(pollMsMax, Math.max(0, this.#nextCommitMs - nowMs)));
      this.#batch = new SinkBatch(messages);
      // If partitions could not be opened, these records may be from the wrong position.
      if (this.#failure !== null || control.signal.aborted) return;
      this.#batch.note(this.#offsets);
    }
    const waitMs = await this.#calls.run(() => this.#put(task));
    if (waitMs === 0) return;
    this.#setPaused(true);
    const untilMs = control.clock.monotonicMs() + waitMs;
    for (let leftMs = waitMs; leftMs > 0 && !control.signal.aborted; leftMs = untilMs - control.clock.monotonicMs())
      await this.#stayInGroup(Math.min(leftMs, pollMsMax));
  }

  /** Polls only so that the consumer keeps its partitions, which it would lose without polling. All of them are paused now, so no records arrive. */
  async #stayInGroup(timeoutMs: number): Promise<void> {
    const messages = await this.#poll(timeoutMs);
    for (const message of messages.toReversed()) this.#parts.consumer.seek(message, message.offset);
  }

  async #poll(timeoutMs: number): Promise<readonly Message[]> {
    const { consumer, control } = this.#parts;
    try {
      return await consumer.poll(timeoutMs, { signal: control.signal });
    } catch (error) {
      if (control.signal.aborted) return [];
      throw error;
    }
  }

  /** Hands the current batch to the task's `put`. Returns 0, or how long to wait before the same records are handed over again. */
  async #put(task: SinkTask): Promise<number> {
    const { control, counts, errors, retrier, pipeline, watch } = this.#parts;
    const batch = this.#batch;
    // There is nothing to hand over if the group has taken the partitions away (`batch` is then null), or if the task has been told to end.
    if (batch === null || control.signal.aborted) return 0;
    try {
      if (watch.isDue && !batch.areGapsNoticed) await this.#noticeGaps(task, batch);
      if (watch.hasLateStarts) await watch.onFirstMessages(batch.firstMessages);
      batch.areGapsNoticed = true;
    } catch (error) {
      return retrier.failed(error);
    }
    if (watch.isStopped) return pollMsMax;
    this.#onTopics(batch);
    let records: readonly SinkRecord[] | null;
    try {
      records = await batch.records(pipeline, errors, this.#turns, task);
    } catch (error) {
      if (error instanceof RetriableError) return retrier.failed(error);
      throw error;
    }
    if (records === null) return 0;
    const beganMs = control.clock.monotonicMs();
    retrier.begin();
    try {
      for (const { message, reason } of batch.skipped) task.skipped?.(message, reason);
      if (records.length > 0) this.#parts.crashWatch?.onResults();
      this.#isPutting = true;
      await task.put(records);
    } catch (error) {
      // `put` has failed because the report of a refused record could not be written. The records of this call will not be committed, because the call has
      // failed. But the offsets of earlier calls may still be committed, so reset `#lostReport`, which would prevent every commit.
      if (this.#lostReport?.error === error) this.#lostReport = null;
      return retrier.failed(error);
    } finally {
      this.#isPutting = false;
    }
    retrier.succeeded(!this.#hasFailedFlush && task.isRecovering !== true);
    if (batch.messageCount > 0) counts.onBatch(batch.messageCount, control.clock.monotonicMs() - beganMs);
    counts.written += records.length;
    counts.active += batch.messageCount;
    batch.accept(this.#offsets);
    this.#batch = null;
    this.#applySeeks();
    return 0;
  }

  async #noticeGaps(task: SinkTask, batch: SinkBatch): Promise<void> {
    const { consumer, control, watch } = this.#parts;
    if (watch.hasGaps) {
      // A sink with offsets of its own may not have told them yet, and may be ahead of its group and of the gap.
      await task.put([]);
      batch.drop([...this.#seeks.keys()]);
      this.#applySeeks();
    }
    const recreated = await watch.settle(consumer, async (partitions) => {
      const stored = await consumer.committed(partitions, { signal: control.signal }).catch(throwRetriable);
      const committed = stored.map((each) => (watch.isOfEarlierTopic(consumer, each) ? null : each));
      this.#readFromBeginning(
        partitions.filter((_, at) => committed[at] !== stored[at]),
        batch,
      );
      // A sink that asks for offset 0 has nothing yet.
      const sought = partitions.map((each) => this.#sought.get(this.#offsets.own([each])[0]!) || null);
      return sought.map((offset, at) => committed[at]?.offset ?? offset);
    });
    for (const partition of recreated) this.#offsets.restart(partition);
    if (recreated.length > 0) batch.note(this.#offsets);
    for (const rewind of watch.takeRewinds()) await this.#moveBack(task, rewind);
  }

  /** Opens a partition again in which the sink was ahead of the log, because its offsets go back. */
  async #moveBack(
    task: SinkTask,
    { isTruncation, offset, ...place }: PartitionOffset & { isTruncation?: boolean },
  ): Promise<void> {
    for (const partition of this.#offsets.own([place])) {
      this.#batch?.drop([partition]);
      this.#resumed.delete(partition);
      await task.close?.([partition]);
      if (isTruncation) task.onTruncated?.(partition, offset);
      this.#offsets.restart(partition);
      this.seek(partition, offset);
      await task.open?.([partition]);
      this.#applySeeks();
    }
  }

  /** For the partitions in which the consumer has begun at an offset of an earlier topic, unless the task has chosen. */
  #readFromBeginning(partitions: readonly TopicPartition[], batch: SinkBatch): void {
    const misplaced = this.#offsets.own(partitions).filter((partition) => !this.#sought.has(partition));
    batch.drop(misplaced);
    for (const partition of misplaced) {
      this.#parts.consumer.seek(partition, 0);
      this.#offsets.restart(partition);
      this.#parts.watch.onSeek(partition);
    }
  }

  #markProgress(partitions: readonly TopicPartition[], isLast: boolean): void {
    const { consumer, watch } = this.#parts;
    const progress = this.#offsets
      .progress(partitions)
      .map((each) => ({ ...each, isUnconfirmed: this.#renewal.isDue }));
    // Records that were read but not accepted lie between the accepted ones and the consumer's position.
    const isSettled = (this.#batch?.messageCount ?? 0) === 0;
    watch.advance(isSettled ? consumer.positions() : [], progress, isLast);
  }

  /** Asks the task which offsets it has finished, and commits these. */
  async #commit(): Promise<void> {
    const { consumer, control, counts, retrier, watch } = this.#parts;
    const current = this.#offsets.current();
    if (current.size === 0) this.#hasFailedFlush = false;
    if (current.size === 0 || this.#task === null) return;
    let provided: ReadonlyMap<TopicPartition, number>;
    try {
      provided = await flushed(this.#task, current);
      this.#hasFailedFlush = false;
    } catch (error) {
      this.#hasFailedFlush = true;
      counts.onOffsetCommit(false, 0);
      control.logger.error({ ...control.id, err: error }, "the flush has failed; the records are read again");
      this.#rewind();
      if (!this.#isEnded && !control.signal.aborted) retrier.failed(error);
      return;
    }
    await Promise.all(this.#reports);
    if (this.#lostReport !== null) return;
    const { ignored, offsets } = this.#offsets.toCommit(
      provided,
      (topic) => consumer.topicInfo(topic)?.partitions.length,
    );
    if (ignored.length > 0)
      control.logger.warn(
        { ...control.id, offsets: ignored.slice(0, 10) },
        "the task has given offsets that it cannot commit",
      );
    this.#proofs.onFlushed(current, provided);
    const isComplete = [...current].every(([partition, offset]) => provided.get(partition) === offset);
    // A `put` that has failed may have written a part of its records.
    const covering = isComplete && (this.#batch?.messageCount ?? 0) === 0 ? this.#parts.crashWatch : undefined;
    if (offsets.size === 0) return covering?.onStored();
    const beganMs = control.clock.monotonicMs();
    try {
      const list = [...offsets].map(([place, offset]) => ({
        ...place,
        offset,
        metadata: watch.commitMetadataOf(place),
      }));
      await consumer.commit(list.map(epochsFrom(consumer.positions())));
      this.#offsets.committed(offsets);
      this.#hasFailedCommit = false;
      covering?.onStored();
      counts.active = 0;
      counts.onOffsetCommit(true, control.clock.monotonicMs() - beganMs);
    } catch (error) {
      this.#hasFailedCommit = true;
      // The commit has failed, so the next one has these offsets too. If the partitions have gone to another task, that one reads the records again.
      counts.onOffsetCommit(false, control.clock.monotonicMs() - beganMs);
      control.logger.warn({ ...control.id, error: String(error) }, "the offsets were not committed");
    }
  }

  #rewind(): void {
    this.#batch = null;
    for (const [partition, offset] of this.#offsets.rewind()) this.#parts.consumer.seek(partition, offset);
  }

  async #open(partitions: readonly TopicPartition[]): Promise<void> {
    const own = this.#offsets.open(partitions);
    this.#parts.watch.onAssigned(own);
    this.#parts.counts.partitions = this.#offsets.assignment.length;
    if (this.#isPaused) this.#parts.consumer.pause(own);
    await this.#guard(async () => {
      await restoreOffsets(this.#parts, own).catch((error: unknown) => {
        // A task that is told to end hands no more records over, so it needs no position.
        if (!this.#parts.control.signal.aborted) throwRetriable(error);
      });
      await this.#readEpochs(own);
      await this.#task?.open?.(own);
      this.#applySeeks();
    });
  }

  /** A sink with offsets of its own has no leader epochs for them, but its group has them for the same offsets. */
  async #readEpochs(partitions: readonly TopicPartition[]): Promise<void> {
    const { consumer, control } = this.#parts;
    if (this.#task?.onTruncated === undefined || partitions.length === 0 || control.signal.aborted) return;
    const committed = await consumer.committed(partitions, { signal: control.signal }).catch((error: unknown) => {
      control.logger.warn({ ...control.id, err: error }, "the sink's offsets cannot be compared with the log");
      return [];
    });
    for (const [at, partition] of partitions.entries()) this.#resumed.set(partition, committed[at] ?? null);
  }

  #lose(partitions: readonly TopicPartition[], isOwner: boolean): Promise<void> {
    // While the last offsets are being committed, no more records of these partitions may be read: they would come twice, because the partitions' next owner
    // reads them too.
    this.#parts.consumer.pause(partitions);
    return this.#calls.run(() => this.#release(partitions, isOwner));
  }

  /**
   * Gives up partitions: commits their offsets, drops their records and closes them. `isOwner`: whether the task still has the partitions, because only then
   * may it commit.
   */
  async #release(partitions: readonly TopicPartition[], isOwner: boolean): Promise<void> {
    if (this.#isEnded) return;
    await this.#guard(async () => {
      if (isOwner && partitions.length > 0) await this.#commit();
    });
    this.#markProgress(partitions, true);
    this.#batch?.drop(partitions);
    const closed = this.#offsets.close(partitions);
    this.#parts.counts.partitions = this.#offsets.assignment.length;
    for (const partition of closed) {
      this.#pausedByTask.delete(partition);
      this.#seeks.delete(partition);
      this.#sought.delete(partition);
    }
    if (closed.length > 0) await this.#guard(async () => this.#task?.close?.(closed));
  }

  /**
   * Calls the task during a rebalance of the group. If the task fails, the rebalance must still go on, so the error is kept, and the task's loop throws it
   * later.
   */
  async #guard(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
  }

  #applySeeks(): void {
    const seeks = this.#seeks;
    if (seeks.size === 0) return;
    this.#seeks = new Map();
    for (const [partition, offset] of seeks) {
      const resumed = this.#resumed.get(partition);
      this.#parts.consumer.seek(partition, offset, resumed?.offset === offset ? resumed : {});
      this.#offsets.seeked(partition, offset);
      this.#sought.set(partition, offset);
      this.#parts.watch.onSeek(partition);
    }
  }

  #setPaused(isPaused: boolean): void {
    const { consumer } = this.#parts;
    this.#isPaused = isPaused;
    const partitions = this.#offsets.assignment.filter((partition) => !this.#pausedByTask.has(partition));
    if (isPaused) consumer.pause(partitions);
    else consumer.resume(partitions);
  }

  #onTopics(batch: SinkBatch): void {
    for (const topic of batch.topics) {
      if (this.#topics.has(topic)) continue;
      this.#topics.add(topic);
      this.#parts.control.onTopicUsed(topic);
    }
  }
}

async function flushed(
  task: SinkTask,
  current: ReadonlyMap<TopicPartition, number>,
): Promise<ReadonlyMap<TopicPartition, number>> {
  if (task.preCommit !== undefined) return task.preCommit(current);
  await task.flush?.();
  return current;
}
