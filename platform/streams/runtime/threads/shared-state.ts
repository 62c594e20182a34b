// The folder with the state that the worker threads of an application share. The main thread locks it, and deletes what no thread needs any more.
import { housekeepingMs, type Logger } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { StateDirectory } from "../state-directory.ts";

/** How often the folder is searched for state that no thread needs any more. */
const cleanEveryMs = 60_000;

export interface SharedStateOptions {
  readonly directory: StateDirectory;
  /** Whether a thread has this task now. */
  readonly isUsed: (task: string) => boolean;
  readonly stateCleanupDelayMs: number;
  readonly logger: Logger;
}

export class SharedState {
  readonly #options: SharedStateOptions;
  readonly #cleaning: NodeJS.Timeout;

  /** Throws a StreamsError if another instance uses the folder. */
  constructor(options: SharedStateOptions) {
    this.#options = options;
    options.directory.claim();
    const startedMs = Date.now();
    this.#cleaning = setInterval(() => void this.#clean(startedMs), housekeepingMs(systemTimers, cleanEveryMs));
  }

  close(): void {
    clearInterval(this.#cleaning);
    this.#options.directory.close();
  }

  /**
   * Deletes the state of tasks that no thread has had for a while. State that was there before the start is kept for the same time after the start, because a
   * thread may still get it.
   */
  async #clean(startedMs: number): Promise<void> {
    const { directory, isUsed, logger, stateCleanupDelayMs } = this.#options;
    const beforeMs = Date.now() - stateCleanupDelayMs;
    if (startedMs > beforeMs) return;
    try {
      await directory.removeUnused(isUsed, beforeMs);
    } catch (error) {
      logger.warn({ error: String(error) }, "state that is no longer needed could not be deleted");
    }
  }
}
