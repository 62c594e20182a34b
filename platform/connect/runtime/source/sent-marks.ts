// Stores how far a task has sent, as a hidden field of its stored offset. If the worker is killed and the database then
// loses its last changes, the stored offset may still be in its history while the topics have rows that it lacks.
//
// A *mark* is stored before its records are sent. A task with too many batches for that stores an inexact mark at
// intervals, and an exact one when it becomes quiet or ends. The task must have only one source partition.
import type { TimerHandle } from "@blumfeld/core/base";
import { RetriableError, type SentMark, type SourceOffset, type SourceTask } from "../../api/connector.ts";
import type { Position } from "../../api/record.ts";
import type { TaskControl } from "../base/task-control.ts";
import type { ConnectorOffsets } from "./connector-offsets.ts";
import type { ConvertedBatch } from "./delivery.ts";
import { dividedOffset, positionKey, positionText, readPosition } from "./position-text.ts";

const markField = "blumfeld.sent";
/** On average there is one mark in each interval, which is longer for a large offset. */
const intervalMsMin = 1000;
const intervalMsPerByte = 1;
export const burstMarksMax = 30;
/** A longer hidden field is a task's state and no position. Two copies of it might not fit into one record. */
const hiddenCharsMax = 16_384;

export interface SentMarksOptions {
  readonly control: Pick<TaskControl, "clock" | "id" | "logger" | "timers">;
  readonly offsets: Pick<ConnectorOffsets, "newest" | "write">;
  readonly timeoutMs: number;
}

export class SentMarks {
  /** The mark that the previous task has left, once `newest` has read it. */
  inherited: SentMark | null = null;
  readonly #options: SentMarksOptions;
  #stored: { readonly partition: Position; readonly offset: Position } | null = null;
  #mark: SentMark | null = null;
  #intervalMs = intervalMsMin;
  /** When the intervals of the marks so far are over. */
  #spentUntilMs = 0;
  /** Runs while batches are sent without marks of their own. */
  #timer: TimerHandle | null = null;
  #hasSentInInterval = false;
  #hasWriteFailed = false;
  #isClosed = false;

  constructor(options: SentMarksOptions) {
    this.#options = options;
  }

  /** Returns the stored offsets without the mark. */
  async newest(partitions: readonly Position[], signal?: AbortSignal): Promise<(Position | null)[]> {
    return (await this.#options.offsets.newest(partitions, signal)).map((whole, index) => {
      if (whole === null) return null;
      const { [markField]: text, ...offset } = whole;
      this.#stored = { partition: partitions[index]!, offset };
      this.inherited = typeof text === "string" ? readMark(text, offset) : null;
      this.#mark = this.inherited;
      return offset;
    });
  }

  /** Stores offsets with the present mark. */
  write(offsets: readonly SourceOffset[], signal?: AbortSignal): Promise<void> {
    const marked = offsets.map(({ offset, partition }) => {
      this.#stored = offset && { partition, offset };
      return { partition, offset: offset && withMark(offset, this.#mark) };
    });
    return this.#options.offsets.write(marked, signal);
  }

  /** Call this before a batch is sent, and wait for it. After a RetriableError, the batch must not be sent yet. */
  async beforeSend({ converted, polled }: ConvertedBatch, task: Pick<SourceTask, "isBefore">): Promise<void> {
    const offset = polled.at(-1)!.sourceOffset;
    const isOffsetOnly = converted.length === 0;
    // A task that fails because of the inherited mark still stores its state. The next one must find the mark again.
    if (isOffsetOnly && this.#mark === this.inherited && placeOf(offset) === placeOf(this.#stored?.offset ?? {}))
      return;
    // The topics have everything up to the inherited mark, also while this task sends a part of that again.
    if (this.#mark !== null && this.#mark === this.inherited && task.isBefore?.(offset, this.#mark.offset)) return;
    this.#mark = { offset, isExact: this.#timer === null };
    if (isOffsetOnly) return;
    this.#hasSentInInterval = true;
    if (this.#hasWriteFailed) return this.#store();
    if (this.#timer !== null) return;
    const aheadMs = this.#spentUntilMs - this.#options.control.clock.monotonicMs();
    if (aheadMs >= burstMarksMax * this.#intervalMs) this.#beginInterval();
    await this.#store();
  }

  /** Makes the stored mark exact. Call this when the task sends no more. */
  async settle(): Promise<void> {
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#timer = null;
    this.#mark = { ...this.#mark!, isExact: true };
    await this.#storeOrLog();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #beginInterval(): void {
    this.#mark = { ...this.#mark!, isExact: false };
    this.#hasSentInInterval = false;
    this.#timer = this.#options.control.timers.after(this.#intervalMs, () => {
      if (!this.#hasSentInInterval) return void this.settle();
      this.#beginInterval();
      void this.#storeOrLog();
    });
  }

  /** For a write that no batch waits for. If it fails, the stored mark stays inexact, and the next batch repeats it. */
  async #storeOrLog(): Promise<void> {
    const { id, logger } = this.#options.control;
    try {
      await this.#store();
    } catch (error) {
      logger.warn({ ...id, error: String(error) }, "how far the task has sent was not stored");
    }
  }

  async #store(): Promise<void> {
    if (this.#stored === null || this.#isClosed) return;
    const { control, timeoutMs } = this.#options;
    const nowMs = control.clock.monotonicMs();
    this.#intervalMs = Math.max(intervalMsMin, positionText(this.#stored.offset).length * intervalMsPerByte);
    const aheadMs = Math.max(0, this.#spentUntilMs - nowMs) + this.#intervalMs;
    this.#spentUntilMs = nowMs + Math.min(aheadMs, (burstMarksMax + 2) * this.#intervalMs);
    const late = new AbortController();
    const timer = control.timers.after(timeoutMs, () =>
      late.abort(new Error(`not stored within offset.flush.timeout.ms=${timeoutMs}`)),
    );
    try {
      await this.write([this.#stored], late.signal);
      this.#hasWriteFailed = false;
    } catch (cause) {
      this.#hasWriteFailed = true;
      throw new RetriableError(`no changes are sent until the offsets topic can be written: ${cause}`, { cause });
    } finally {
      timer.cancel();
    }
  }
}

const placeOf = (offset: Position): string => positionKey(dividedOffset(offset).shared);

interface StoredMark {
  readonly changed: Position;
  readonly removed: readonly string[];
  readonly isExact: boolean;
}

/** Only the difference is stored, because an offset may have the definitions of many tables. */
function withMark(stored: Position, mark: SentMark | null): Position {
  if (mark === null) return stored;
  const { isExact, offset } = mark;
  const { shared } = dividedOffset(offset);
  const changed = Object.entries(offset)
    .filter(([name, value]) => value !== stored[name])
    .filter(([name, value]) => name in shared || String(value).length <= hiddenCharsMax);
  const removed = Object.keys(stored).filter((name) => !(name in offset));
  if (isExact && changed.length + removed.length === 0) return stored;
  return { ...stored, [markField]: positionText({ changed: Object.fromEntries(changed), removed, isExact }) };
}

function readMark(text: string, stored: Position): SentMark {
  const { changed, isExact, removed } = readPosition(text) as unknown as StoredMark;
  const kept = Object.entries(stored).filter(([name]) => !removed.includes(name));
  return { offset: { ...Object.fromEntries(kept), ...changed }, isExact };
}
