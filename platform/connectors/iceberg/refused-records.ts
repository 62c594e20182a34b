// The records that fit no table. The offsets may pass such a record only when its dead letter is stored.
import { DataError, RecordFailure, type SinkRecord } from "@blumfeld/connect";
import type { Context } from "./table-sink.ts";

export class RefusedRecords {
  readonly #context: Context;
  readonly #deadLetters: Promise<void>[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  get isTolerant(): boolean {
    return this.#context.config["errors.tolerance"]?.trim().toLowerCase() === "all";
  }

  /**
   * Sends a record to the dead letter queue. Without one, it skips the record or fails the task, as `errors.tolerance`
   * says.
   */
  add(record: SinkRecord, table: string, cause: DataError): void {
    const { logger, report } = this.#context;
    const { offset, partition, topic } = record.original;
    const error = new DataError(
      `the record ${topic}-${partition} at offset ${offset} does not fit ${table}: ${cause.message}`,
    );
    if (report === null && !this.isTolerant) throw new RecordFailure(error.message);
    if (report === null) return logger.warn({ error: error.message }, "a record was skipped");
    const reported = report(record, error);
    // `stored` throws its error. Until then it must not count as unhandled.
    void Promise.allSettled([reported]);
    this.#deadLetters.push(reported);
  }

  /** Waits until the dead letters so far are stored. */
  async stored(): Promise<void> {
    await Promise.all(this.#deadLetters.splice(0));
  }
}
