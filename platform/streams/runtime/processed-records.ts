// Deletes the records of repartition topics that were processed. These topics have no retention, so that no record is lost before it is processed. Without this
// deletion they would grow without end.
import type { Admin, CommittedOffset, RecordDeletion } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";

export class ProcessedRecords {
  readonly #admin: Admin;
  readonly #topics: ReadonlySet<string>;
  readonly #logger: Logger;
  /** For each partition that has processed records, the offset before which they can be deleted. */
  #next = new Map<string, RecordDeletion>();
  #deleting: Promise<void> | null = null;

  /** `topics`: the application's repartition topics, from which processed records are deleted. */
  constructor(admin: Admin, topics: ReadonlySet<string>, logger: Logger) {
    this.#admin = admin;
    this.#topics = topics;
    this.#logger = logger;
  }

  /** Notes that everything before these offsets was processed. */
  add(committed: readonly CommittedOffset[]): void {
    for (const { offset, partition, topic } of committed)
      if (this.#topics.has(topic)) this.#next.set(`${topic}-${partition}`, { topic, partition, beforeOffset: offset });
  }

  /** Begins to delete the processed records from the brokers, unless the previous deletion is still in progress. */
  delete(): void {
    if (this.#deleting !== null || this.#next.size === 0) return;
    const deletions = [...this.#next.values()];
    this.#next = new Map();
    this.#deleting = this.#delete(deletions).finally(() => {
      this.#deleting = null;
    });
  }

  /** Waits for the deletion of records that is in flight, if there is one. */
  async close(): Promise<void> {
    await this.#deleting;
  }

  /** A failure only leaves the records on the brokers' disks for longer: the next deletion removes them too. */
  async #delete(deletions: readonly RecordDeletion[]): Promise<void> {
    const warn = (error: unknown) =>
      this.#logger.warn({ error: String(error) }, "processed records of repartition topics could not be deleted");
    try {
      const failed = (await this.#admin.deleteRecords(deletions)).find(({ error }) => error !== null);
      if (failed !== undefined) warn(failed.error);
    } catch (error) {
      warn(error);
    }
  }
}
