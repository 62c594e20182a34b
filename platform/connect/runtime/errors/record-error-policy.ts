// Decides what happens to a record that a converter or transform has refused: another attempt, the record is skipped, or the task fails. The rules are those of
// Kafka Connect's `errors.…` settings. Does no IO.
import { RetriableError } from "../../api/connector.ts";
import { RetrySchedule } from "./retry-schedule.ts";

export interface RecordErrorSettings {
  /** Whether records that fail are skipped (`errors.tolerance=all`). */
  readonly isTolerant: boolean;
  /** `errors.retry.timeout`: how long a failed operation on a record is tried again. */
  readonly retryTimeoutMs: number;
  /** `errors.retry.delay.max.ms`: the longest wait between two attempts to handle a record. */
  readonly retryDelayMsMax: number;
}

export type RecordDecision =
  { readonly action: "retry"; readonly delayMs: number } | { readonly action: "skip" | "fail" };

const retryDelayMsFirst = 300;

export class RecordErrorPolicy {
  readonly #settings: RecordErrorSettings;
  readonly #retries: RetrySchedule;
  /** The record that has failed and is being tried again. */
  #record: unknown = null;

  constructor(settings: RecordErrorSettings) {
    this.#settings = settings;
    this.#retries = new RetrySchedule({
      delayMsFirst: retryDelayMsFirst,
      delayMsMax: settings.retryDelayMsMax,
      timeoutMs: settings.retryTimeoutMs,
    });
  }

  /** Decides what happens after an error with a record: try again after a wait, skip the record, or fail the task. `error` is what the plug-in threw. */
  decide(record: unknown, error: unknown, nowMs: number): RecordDecision {
    if (record !== this.#record) {
      this.#record = record;
      this.#retries.succeeded();
    }
    const delayMs = error instanceof RetriableError ? this.#retries.failed(nowMs) : null;
    if (delayMs !== null) return { action: "retry", delayMs };
    this.#record = null;
    return { action: this.#settings.isTolerant ? "skip" : "fail" };
  }
}
