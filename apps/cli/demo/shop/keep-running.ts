// Keeps a part of the demo running through a laptop's sleep, after which every deadline has passed at once.
import { KafkaError } from "@blumfeld/client";
import { sleep, type Timers } from "@blumfeld/core/base";

const restartDelayMs = 1000;

/** Starts `work` again after a timeout or an outage. Rejects with any other error, unless `signal` has aborted. */
export async function keepRunning(
  work: () => Promise<void>,
  timers: Pick<Timers, "after">,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      return await work();
    } catch (error) {
      if (!signal.aborted && !isPassing(error)) throw error;
    }
    await sleep(timers, restartDelayMs, signal);
  }
}

function isPassing(error: unknown): boolean {
  // A topic that the user has deleted does not come back.
  return error instanceof KafkaError && error.retriable && error.code !== "UNKNOWN_TOPIC_OR_PARTITION";
}
