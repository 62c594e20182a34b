// One run of a source task, from its start to its end or its failure. The run polls the task, applies the transforms and converters, gives the records to the
// producer, and polls again. Calls of the task never overlap.

import type { ProducerRecord } from "@blumfeld/client";
import { sleep, timedOut, within } from "@blumfeld/core/base";
import type { SourceOffset, SourceTask } from "../../api/connector.ts";
import type { SourceRecord } from "../../api/record.ts";
import { type SourcePipeline, StageError } from "../../pipeline/pipeline.ts";
import { nextTurn, type TaskControl, Turns } from "../base/task-control.ts";
import type { TaskCounts } from "../base/task-counts.ts";
import type { RecordErrors } from "../errors/record-errors.ts";
import type { TaskRetrier } from "../errors/task-retrier.ts";
import type { ConvertedBatch, SourceDelivery } from "./delivery.ts";
import type { RecordSizes } from "./record-sizes.ts";
import type { SentMarks } from "./sent-marks.ts";
import { SourceProofs } from "./source-proofs.ts";
import type { SourceTopics } from "./source-topics.ts";

/** How long a poll without records takes at least. A source that returns immediately when it has none would otherwise keep the processor busy. */
const emptyPollMsMin = 50;
/** A poll with this many records shows a backlog, for which a transaction of each poll would double the CPU time. */
const backlogRecordsMin = 200;
const gatheringMsMax = 250;

export interface SourceTaskParts {
  readonly control: TaskControl;
  readonly task: SourceTask;
  readonly pipeline: SourcePipeline;
  readonly errors: RecordErrors;
  readonly delivery: SourceDelivery;
  readonly marks: SentMarks | null;
  readonly topics: SourceTopics;
  readonly sizes: RecordSizes;
  readonly retrier: TaskRetrier;
  readonly counts: TaskCounts;
  /** Whether the polls of a backlog may share a transaction. */
  readonly gathersBacklog?: boolean;
}

export class SourceTaskRun {
  readonly #parts: SourceTaskParts;
  readonly #turns: Turns;
  readonly #proofs: SourceProofs;
  /** Until when the open transaction takes further polls. Null if none waits for them. */
  #gatheringEndMs: number | null = null;

  constructor(parts: SourceTaskParts) {
    this.#parts = parts;
    this.#turns = new Turns(parts.control);
    this.#proofs = new SourceProofs(parts.counts.evidence);
  }

  /** Runs the task until it has to end. Then everything that it has sent is committed. Rejects if the task fails. */
  async run(): Promise<void> {
    const { control, delivery, marks } = this.#parts;
    try {
      while (!control.signal.aborted) {
        const stored = control.isPaused ? await delivery.rest() : null;
        if (stored !== null) {
          await this.#commit(stored);
          await control.resumed();
        }
        const beganMs = control.clock.monotonicMs();
        const polled = stored === null ? await this.#pollOnce() : undefined;
        if (!this.#gathers(polled ?? [], beganMs)) await this.#commit(await delivery.afterPoll());
        this.#proofs.onWritten(delivery.writtenBatchCount);
        await nextTurn(control.timers);
      }
    } catch (error) {
      await Promise.all([marks?.settle(), delivery.afterFailure()]);
      throw error;
    }
    const [, stored] = await Promise.all([marks?.settle(), delivery.finish()]);
    await this.#commit(stored);
  }

  /** Whether the transaction with these records stays open for the next poll. */
  #gathers(polled: readonly SourceRecord[], beganMs: number): boolean {
    const { control, gathersBacklog } = this.#parts;
    const nowMs = control.clock.monotonicMs();
    const endMs = this.#gatheringEndMs ?? nowMs + gatheringMsMax;
    // After a slow poll, such as one that has gathered a steady stream, the next would come too late.
    const isQuick = nowMs - beganMs < gatheringMsMax;
    const isBacklog = gathersBacklog === true && isQuick && polled.length >= backlogRecordsMin;
    const gathers = isBacklog && nowMs < endMs && !polled.some(({ isMilestone }) => isMilestone);
    this.#gatheringEndMs = gathers ? endMs : null;
    return gathers;
  }

  /** A poll may wait long for records, and those of a backlog's end must not wait with it. */
  async #poll(): Promise<readonly SourceRecord[] | null> {
    const { control, delivery, retrier, task } = this.#parts;
    const polling = retrier.call(() => task.poll());
    if (this.#gatheringEndMs === null) return polling;
    const leftMs = Math.max(0, this.#gatheringEndMs - control.clock.monotonicMs());
    const early = await within(control.timers, leftMs, polling);
    if (early !== timedOut) return early;
    this.#gatheringEndMs = null;
    const committing = Promise.resolve(delivery.afterPoll());
    await Promise.allSettled([committing, polling]);
    await this.#commit(await committing);
    return polling;
  }

  /** Resolves with the records, if some were sent. */
  async #pollOnce(): Promise<readonly SourceRecord[] | undefined> {
    const { control, counts, delivery, marks, retrier, task } = this.#parts;
    const beganMs = control.clock.monotonicMs();
    const polled = await this.#poll();
    if (polled === null) return;
    const tookMs = control.clock.monotonicMs() - beganMs;
    const report = task.report?.();
    control.noticed(report?.notice ?? null, report?.tablesByLine);
    if (polled.length === 0) {
      this.#proofs.onPolled(task);
      await sleep(control.timers, Math.max(0, emptyPollMsMin - tookMs), control.signal);
      return;
    }
    counts.onBatch(polled.length, tookMs);
    const batch = await this.#convert(polled);
    if (batch === null) return;
    if (marks !== null && !(await this.#mark(marks, batch))) return;
    retrier.succeeded();
    counts.written += batch.converted.length;
    const room = delivery.send(batch);
    this.#proofs.onSent();
    this.#proofs.onPolled(task);
    counts.evidence.onTotals(counts.read, counts.errors.recordsSkipped);
    await counts.dropNotice?.update(counts.evidence.droppedInBulk);
    if (room !== null) await room;
    return polled;
  }

  /** Waits until the batch may be sent. Resolves with false if the task has to end first. */
  async #mark(marks: SentMarks, batch: ConvertedBatch): Promise<boolean> {
    for (;;) {
      try {
        await marks.beforeSend(batch, this.#parts.task);
        return true;
      } catch (error) {
        if ((await this.#waitAfter(error)) === "end") return false;
      }
    }
  }

  /**
   * Converts the records of a poll. Returns null if the task has to end before all are converted. None of them is sent then, so that the next task reads them
   * again.
   */
  async #convert(polled: readonly SourceRecord[]): Promise<ConvertedBatch | null> {
    const { control, errors, pipeline, sizes, topics } = this.#parts;
    const converted: ProducerRecord[] = [];
    const dropped: number[] = [];
    let copyCounts: Map<number, number> | undefined;
    this.#turns.begin();
    for (let index = 0; index < polled.length; index++) {
      const record = polled[index]!;
      if (record.isOffsetOnly === true) {
        dropped.push(index);
        continue;
      }
      try {
        const result = pipeline.toKafka(record);
        const message = result instanceof Promise ? await result : result;
        if (message === null) dropped.push(index);
        else {
          const found = topics.ensure(message.topic);
          if (found !== null) await found;
          const isSkipped = sizes.mayBeTooLarge(message) && (await this.#skipIfOversized(record, message));
          if (isSkipped) dropped.push(index);
          else if (record.isForEveryPartition !== true) converted.push(message);
          else {
            const count = await topics.partitionCount(message.topic);
            for (let partition = 0; partition < count; partition++) converted.push({ ...message, partition });
            copyCounts = (copyCounts ?? new Map()).set(index, count);
          }
        }
      } catch (error) {
        if (control.signal.aborted) return null;
        if (!(error instanceof StageError)) throw error;
        const action = await errors.handle(record, error).catch((failure: unknown) => this.#waitAfter(failure));
        if (action === "end") return null;
        if (action === "retry") index--;
        else dropped.push(index);
      }
      const turn = this.#turns.next();
      if (turn !== null) await turn;
    }
    return { polled, converted, dropped, copyCounts };
  }

  /** Resolves with true if the record is too large, and the task has reported its loss. Waits while Kafka is away. */
  async #skipIfOversized(record: SourceRecord, message: ProducerRecord): Promise<boolean> {
    const { sizes, task } = this.#parts;
    if (task.skipOversized === undefined) return false;
    for (;;) {
      try {
        const oversize = await sizes.oversizeOf(message);
        return oversize !== null && (await task.skipOversized(record, oversize));
      } catch (error) {
        if ((await this.#waitAfter(error)) === "end") throw error;
      }
    }
  }

  /** Waits if the batch needs a system that is unavailable. Rejects after any other error. */
  async #waitAfter(error: unknown): Promise<"retry" | "end"> {
    const { control, retrier } = this.#parts;
    await sleep(control.timers, retrier.failed(error), control.signal);
    await control.resumed();
    return control.signal.aborted ? "end" : "retry";
  }

  /** Tells the task that these offsets are stored in Kafka. The other system may then forget the data before them. */
  async #commit(offsets: readonly SourceOffset[]): Promise<void> {
    const { control, task } = this.#parts;
    if (offsets.length === 0 || task.commit === undefined) return;
    try {
      await task.commit(offsets);
    } catch (error) {
      // The task's `commit`, which tells the other system what it may delete, has failed. The offsets are already stored in Kafka, so the task can go on. The
      // other system keeps its data until the next commit.
      control.logger.warn({ ...control.id, err: error }, "the task's commit has failed");
    }
  }
}
