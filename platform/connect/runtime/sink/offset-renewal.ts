// Commits a sink's unchanged offsets again now and then. That keeps them from expiring by the time of their commit, and
// proves that the group still has them: a task that was frozen or cut off for a week does not know that they are gone.
import type { Consumer, TopicPartitionInput } from "@blumfeld/client";
import type { TaskControl } from "../base/task-control.ts";

const renewalIntervalMs = 3_600_000;

export interface RenewalParts {
  readonly control: Pick<TaskControl, "clock" | "id" | "logger" | "signal">;
  readonly consumer: Pick<Consumer, "commit" | "committed">;
}

export class OffsetRenewal {
  readonly #parts: RenewalParts;
  #renewedMs: number;

  constructor(parts: RenewalParts) {
    this.#parts = parts;
    this.#renewedMs = parts.control.clock.wallMs();
  }

  get isDue(): boolean {
    return Math.abs(this.#parts.control.clock.wallMs() - this.#renewedMs) >= renewalIntervalMs;
  }

  /** No other commit of the task may run meanwhile. After a failure, the renewal stays due. */
  async renew(partitions: readonly TopicPartitionInput[]): Promise<void> {
    const { consumer, control } = this.#parts;
    const { clock, id, logger, signal } = control;
    const beganMs = clock.wallMs();
    try {
      const offsets = (await consumer.committed(partitions, { signal })).filter((offset) => offset !== null);
      if (offsets.length === 0) return;
      await consumer.commit(offsets, { signal });
      this.#renewedMs = beganMs;
    } catch (error) {
      logger.warn({ ...id, error: String(error) }, "the unchanged offsets were not committed again");
    }
  }
}
