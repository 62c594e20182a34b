// Deletes the logs of removed partitions. Each deletion costs a rename, and a topic may have thousands of partitions, so the event loop handles other work in
// between. Before a new log of the same name is opened, the old one is deleted.
import { type Clock, DiskError, type Logger, type Timers } from "@blumfeld/core/base";
import type { LogManager } from "@blumfeld/core/log";
import type { TopicPartition } from "@blumfeld/core/model";

/** How long the deletion of logs may block the event loop at a time. */
const removingMsMax = 25;

export interface LogRemovalsParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly logManager: Pick<LogManager, "delete">;
}

export class LogRemovals {
  private readonly parts: LogRemovalsParts;
  /** The logs to delete, by `topic-partition`, in the order of removal. */
  private readonly waiting = new Map<string, TopicPartition>();
  private isRunning = false;

  constructor(parts: LogRemovalsParts) {
    this.parts = parts;
  }

  add(gone: TopicPartition): void {
    this.waiting.set(keyOf(gone), gone);
    if (this.isRunning) return;
    this.isRunning = true;
    this.parts.timers.after(0, this.runSlice);
  }

  /** Call this before a log of the same name is opened: if the old log still waits to be deleted, it is deleted now. */
  finish(topicPartition: TopicPartition): void {
    if (this.waiting.size > 0 && this.waiting.delete(keyOf(topicPartition))) this.remove(topicPartition);
  }

  /**
   * Deletes all logs that still wait to be deleted. Call this before the node stops: otherwise the next start would find logs of topics that no longer exist.
   */
  finishAll(): void {
    for (const gone of this.waiting.values()) this.remove(gone);
    this.waiting.clear();
  }

  private readonly runSlice = (): void => {
    const { clock, timers } = this.parts;
    const untilMs = clock.monotonicMs() + removingMsMax;
    for (const [key, gone] of this.waiting) {
      this.waiting.delete(key);
      this.remove(gone);
      if (clock.monotonicMs() >= untilMs) break;
    }
    this.isRunning = this.waiting.size > 0;
    if (this.isRunning) timers.after(0, this.runSlice);
  };

  private remove(gone: TopicPartition): void {
    const { logger, logManager } = this.parts;
    try {
      logManager.delete(gone);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const partition = keyOf(gone);
      logger.error({ partition, code: error.code }, `the log of ${partition} cannot be deleted: ${error.message}`);
    }
  }
}

function keyOf({ partition, topic }: TopicPartition): string {
  return `${topic}-${partition}`;
}
