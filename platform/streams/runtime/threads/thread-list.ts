// The threads of an application: gives them their names, closes those that are removed, and adds up which records they have dropped.
import type { DroppedRecords } from "../../task/dropped-records.ts";
import { totalsOf } from "../dropped-totals.ts";
import type { ApplicationThread } from "./application-thread.ts";

export class ThreadList {
  readonly #applicationId: string;
  #threads: readonly ApplicationThread[] = [];
  /** The threads that were removed, until they are closed. */
  #leaving: readonly ApplicationThread[] = [];
  /** The records that threads dropped before they were closed. */
  #dropped: readonly DroppedRecords[] = [];

  constructor(applicationId: string) {
    this.#applicationId = applicationId;
  }

  /** The threads that were not removed. */
  get all(): readonly ApplicationThread[] {
    return this.#threads;
  }

  /**
   * The name with the lowest number that no open thread has, as in Kafka Streams. A thread's folder for global tables has the thread's name. So a new thread
   * can use the folder of one that has ended. `wanted` is returned if it is free.
   */
  freeName(wanted?: string): string {
    const used = new Set([...this.#threads, ...this.#leaving].map(({ name }) => name));
    if (wanted !== undefined && !used.has(wanted)) return wanted;
    for (let number = 1; ; number++) {
      const name = `${this.#applicationId}-StreamThread-${number}`;
      if (!used.has(name)) return name;
    }
  }

  add(thread: ApplicationThread): void {
    this.#threads = [...this.#threads, thread];
  }

  /** Removes a thread. Resolves when it is closed. */
  async remove(thread: ApplicationThread): Promise<void> {
    this.#threads = this.#threads.filter((each) => each !== thread);
    this.#leaving = [...this.#leaving, thread];
    await thread.close();
    this.#leaving = this.#leaving.filter((each) => each !== thread);
    this.#dropped = totalsOf([this.#dropped, thread.droppedRecords()]);
  }

  /** Closes all threads, also those that are being removed. */
  async close(): Promise<void> {
    await Promise.all([...this.#threads, ...this.#leaving].map((thread) => thread.close()));
  }

  /** Makes the threads that are being closed end without their last commit. */
  giveUp(): void {
    for (const thread of [...this.#threads, ...this.#leaving]) thread.giveUp();
  }

  droppedRecords(): DroppedRecords[] {
    return totalsOf([this.#dropped, ...[...this.#threads, ...this.#leaving].map((thread) => thread.droppedRecords())]);
  }
}
