// Calls a task again after a RetriableError, which says that another system is not available but may come back. The waits between the calls grow. The task's
// status shows that it waits, and also if a single call takes long.

import { outageDelayMsFirst, outageDelayMsMax, sleep, type TimerHandle } from "@blumfeld/core/base";
import { RetriableError } from "../../api/connector.ts";
import { waitingText } from "../../client/waiting.ts";
import type { TaskControl } from "../base/task-control.ts";
import { RetrySchedule } from "../errors/retry-schedule.ts";
import { WaitedTooLong } from "./restarts.ts";

/** If a call of the task takes this long, its status says that the other system is slow. */
export const slowCallMs = 30_000;

export class TaskRetrier {
  /** The address of the other system, if the task names one. */
  peer: string | undefined;
  readonly #control: TaskControl;
  readonly #timeoutMs: number;
  readonly #retries: RetrySchedule;
  /** When the current call of the task began. Null between calls. */
  #beganMs: number | null = null;
  /** One timer serves many calls, so that a quick call costs none. */
  #timer: TimerHandle | null = null;
  #isSlow = false;

  /** `timeoutMs`: for how long a failed operation of the task is tried again (`blumfeld.task.retry.timeout.ms`). */
  constructor(control: TaskControl, timeoutMs: number) {
    this.#control = control;
    this.#timeoutMs = timeoutMs;
    this.#retries = new RetrySchedule({ delayMsFirst: outageDelayMsFirst, delayMsMax: outageDelayMsMax, timeoutMs });
  }

  /**
   * Calls `work` once. After a RetriableError it waits and resolves with null, and the caller calls again. Rejects after any other error, or if `work` still
   * fails after `blumfeld.task.retry.timeout.ms`.
   */
  async call<Result>(work: () => Promise<Result> | Result): Promise<Result | null> {
    this.begin();
    try {
      const result = await work();
      this.succeeded();
      return result;
    } catch (error) {
      const delayMs = this.failed(error);
      await sleep(this.#control.timers, delayMs, this.#control.signal);
      return null;
    }
  }

  /** Call this before a call of the task, and `succeeded` or `failed` after it. */
  begin(): void {
    this.#beganMs = this.#control.clock.monotonicMs();
    this.#timer ??= this.#control.timers.after(slowCallMs, () => this.#lookAtCall());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #lookAtCall(): void {
    const { clock, id, logger, timers } = this.#control;
    this.#timer = null;
    if (this.#beganMs === null) return;
    const leftMs = this.#beganMs + slowCallMs - clock.monotonicMs();
    if (leftMs > 0) {
      this.#timer = timers.after(leftMs, () => this.#lookAtCall());
      return;
    }
    this.#isSlow = true;
    logger.warn({ ...id, peer: this.peer }, "the other system is slow; the task waits");
    // The status of a retry names the failure, and is what tells readers of an outage.
    if (this.#retries.failureCount > 0) return;
    const address = this.peer === undefined ? "" : ` It is ${this.peer}.`;
    this.#control.waiting(`Has waited for the other system for more than ${slowCallMs / 1000} s.${address}`);
  }

  /** `isOutageOver` is false if the call has only buffered records, which says nothing about the other system. */
  succeeded(isOutageOver = true): void {
    this.#beganMs = null;
    if (!isOutageOver) return;
    if (this.#retries.failureCount === 0 && !this.#isSlow) return;
    this.#isSlow = false;
    this.#retries.succeeded();
    this.#control.waiting(null);
  }

  /**
   * Returns how long to wait after this error before the next attempt. Throws an error if this one is not retriable, or if the time for retries
   * (`blumfeld.task.retry.timeout.ms`) is over.
   */
  failed(error: unknown): number {
    const { clock, id, logger, signal } = this.#control;
    this.#beganMs = null;
    // The task has to end, and may therefore break off its work with any error. That does not count as a failure.
    if (signal.aborted) return 0;
    if (!(error instanceof RetriableError)) throw error;
    const delayMs = this.#retries.failed(clock.monotonicMs());
    if (delayMs === null)
      throw new WaitedTooLong(`gave up after blumfeld.task.retry.timeout.ms=${this.#timeoutMs}: ${String(error)}`, {
        cause: error,
      });
    const count = this.#retries.failureCount;
    logger.warn(
      { ...id, attempts: count, delayMs, error: String(error) },
      "the other system is unavailable; the task waits",
    );
    this.#control.waiting(`${waitingText} and tries again (${count} attempts so far): ${String(error)}`);
    return delayMs;
  }
}
