// Handles records that a converter or transform has refused: waits for another attempt, writes the log line and the dead letter, or fails the task.

import type { Message } from "@blumfeld/client";
import { errorMessage, failureClassOf, sleep } from "@blumfeld/core/base";
import { RecordFailure, RetriableError } from "../../api/connector.ts";
import type { SourceRecord } from "../../api/record.ts";
import { StageError } from "../../pipeline/pipeline.ts";
import type { TaskControl } from "../base/task-control.ts";
import type { ErrorCounts } from "../base/task-counts.ts";
import type { DeadLetters } from "./dead-letters.ts";
import type { RecordErrorPolicy, RecordErrorSettings } from "./record-error-policy.ts";

export interface LoggedRecordErrors extends RecordErrorSettings {
  /** `errors.log.enable`: whether errors with records are logged. */
  readonly logsErrors: boolean;
  /** `errors.log.include.messages`: whether the log entry about a failed record says which record it was. */
  readonly logsRecords: boolean;
}

export interface RecordErrorsOptions {
  readonly settings: LoggedRecordErrors;
  readonly policy: RecordErrorPolicy;
  readonly control: TaskControl;
  /** The dead letter queue. Null for sources, and for sinks without such a queue. */
  readonly deadLetters: DeadLetters | null;
}

export class RecordErrors {
  readonly #options: RecordErrorsOptions;
  readonly #counts: ErrorCounts;

  constructor(options: RecordErrorsOptions, counts: ErrorCounts) {
    this.#options = options;
    this.#counts = counts;
  }

  /**
   * Decides what to do with a record that could not be converted. `retry`: try it again now. `skip`: go on without it; its dead letter may still be on its way,
   * so wait for `settled` before the offset is committed. `end`: the task ends, and the next one reads the record again. Rejects if the task has to fail,
   * or with a RetriableError if it has to wait for another system.
   */
  async handle(record: Message | SourceRecord, error: unknown): Promise<"retry" | "skip" | "end"> {
    const { control, policy, settings } = this.#options;
    const cause = error instanceof StageError ? error.cause : error;
    this.#counts.recordFailures++;
    this.#counts.lastErrorMs = control.clock.wallMs();
    const decision = policy.decide(record, cause, control.clock.monotonicMs());
    if (decision.action === "retry") {
      this.#counts.retries++;
      await sleep(control.timers, decision.delayMs, control.signal);
      return control.signal.aborted ? "end" : "retry";
    }
    const failureClass = failureClassOf(cause);
    // As in Kafka Connect, `errors.tolerance=all` skips a record after a plug-in's RetriableError without a class.
    if (failureClass !== "record" || (cause instanceof RetriableError && decision.action === "fail")) {
      const message = `The record ${placeOf(record)} cannot be converted now: ${errorMessage(cause)}`;
      const hasNoLimit = failureClass === "record" && settings.retryTimeoutMs === 0;
      if (failureClass === "unavailable" || hasNoLimit) throw new RetriableError(message, { cause: error });
      // After an ordinary error, the task starts again by itself and reads the record again.
      throw new Error(message, { cause: error });
    }
    this.#skip(record, error, decision.action === "fail");
    return "skip";
  }

  /** Takes a record that the sink connector refuses. Resolves when its dead letter is written. Rejects if the task has to fail. */
  async report(message: Message, error: unknown): Promise<void> {
    this.#counts.recordFailures++;
    this.#counts.lastErrorMs = this.#options.control.clock.wallMs();
    this.#skip(message, error, !this.#options.settings.isTolerant);
    await this.settled();
  }

  /** Resolves when all dead letters are written. Rejects if one cannot be written, because its record would then be lost. */
  async settled(): Promise<void> {
    await this.#options.deadLetters?.settled();
  }

  #skip(record: Message | SourceRecord, error: unknown, isFatal: boolean): void {
    this.#counts.recordErrors++;
    this.#log(record, error);
    if (isFatal) throw failure(record, error);
    this.#counts.recordsSkipped++;
    if ("offset" in record) this.#options.deadLetters?.write(record, error);
  }

  #log(record: Message | SourceRecord, error: unknown): void {
    const { control, settings } = this.#options;
    if (!settings.logsErrors) return;
    this.#counts.errorsLogged++;
    const { connector, task } = control.id;
    const where = settings.logsRecords ? { record: placeOf(record) } : {};
    control.logger.error({ connector, task, ...where, err: error }, "a record was refused");
  }
}

function failure(record: Message | SourceRecord, error: unknown): RecordFailure {
  const message = errorMessage(error);
  const ownStep = "offset" in record ? undefined : record.origin?.nextStep;
  const nextStep = ownStep ?? "Set errors.tolerance=all to skip such records, or correct the converter or transform.";
  return new RecordFailure(`The record ${placeOf(record)} was refused: ${message}. ${nextStep}`, { cause: error });
}

/** Says which record it is, by its topic and offset. Leaves out the record's content, which may be secret. */
export function placeOf(record: Message | SourceRecord): string {
  if ("offset" in record) return `${record.topic}-${record.partition} at offset ${record.offset}`;
  return record.origin === undefined ? `for topic ${record.topic}` : `from ${record.origin.name}`;
}
