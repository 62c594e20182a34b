// Fetches what the records of a batch need, such as schemas. A failure that is one record's fault is kept until that
// record is read. So the records before it are processed, and the job can name it and skip it.
import { isRecordsFault } from "@blumfeld/core/base";

export class BatchPreparation {
  /** The errors of the records that cannot be read, by offset. */
  readonly failures = new Map<number, unknown>();
  readonly #waits: Promise<unknown>[] = [];

  add(offset: number, prepare: () => Promise<unknown> | null | undefined): void {
    let wait: ReturnType<typeof prepare>;
    try {
      wait = prepare();
    } catch (error) {
      wait = Promise.reject(error);
    }
    if (wait) this.#waits.push(wait.catch((error: unknown) => this.#keep(offset, error)));
  }

  /** Null: nothing is missing. Rejects after a failure that is no record's fault. */
  ended(): Promise<unknown> | null {
    return this.#waits.length === 0 ? null : Promise.all(this.#waits);
  }

  #keep(offset: number, error: unknown): void {
    if (!isRecordsFault(error)) throw error;
    this.failures.set(offset, error);
  }
}
