// Finds out up to when a task has read its queues, by counting the messages that were ready at some time.
import type { Clock } from "@blumfeld/core/base";
import { type Mark, PendingMarks } from "@blumfeld/core/freshness";
import { earliestMs } from "../base/earliest.ts";
import type { QueueChannel } from "./deliveries.ts";

class QueueProgress {
  readonly pending = new PendingMarks<Mark & { readonly count: number }>();
  deliveredCount = 0;
  polledCount = 0;
  readyCount = 0;
  isStream = false;
  completeUpToMs: number | null = null;
}

export class QueueMarks {
  readonly #queues: ReadonlyMap<string, QueueProgress>;
  /** The queue of each message that waits for a poll. */
  readonly #waiting: QueueProgress[] = [];

  constructor(queues: readonly string[]) {
    this.#queues = new Map(queues.map((name) => [name, new QueueProgress()]));
  }

  /** `channel` must be the one that consumes, so that a response comes after the messages that it no longer counts. */
  async take(channel: Pick<QueueChannel, "checkQueue">, clock: Pick<Clock, "wallMs">): Promise<void> {
    for (const [name, queue] of this.#queues) {
      const timeMs = clock.wallMs();
      const { messageCount } = await channel.checkQueue(name);
      queue.readyCount = messageCount;
      queue.pending.add({ timeMs, count: queue.deliveredCount + messageCount });
    }
  }

  /**
   * A stream also counts the messages that were read, or that lie before the consumer's start. Until it delivers one, it
   * can only be recognized by keeping its messages, as a queue with another active consumer does.
   */
  get isEndHidden(): boolean {
    return [...this.#queues.values()].some(
      ({ deliveredCount, isStream, readyCount }) => isStream || (deliveredCount === 0 && readyCount > 0),
    );
  }

  onDelivered(name: string, isStream = false): void {
    const queue = this.#queues.get(name)!;
    queue.isStream = isStream;
    queue.deliveredCount++;
    this.#waiting.push(queue);
  }

  onPolled(count: number): void {
    for (const queue of this.#waiting.splice(0, count)) queue.polledCount++;
  }

  completeUpToMs(): number | null {
    const queues = [...this.#queues.values()];
    for (const queue of queues) {
      const mark = queue.pending.take(({ count }) => count <= queue.polledCount);
      if (mark !== null) queue.completeUpToMs = mark.timeMs;
    }
    return earliestMs(queues.map(({ completeUpToMs }) => completeUpToMs));
  }
}
