// Runs jobs again and again until the connector or task ends. A job that fails is logged and runs again when it is due the next time.

import type { ClientOptions } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";

/** The longest time that a timer can wait. */
const waitMsMax = 2 ** 31 - 1;

export class RepeatedJobs {
  readonly #logger: NonNullable<ClientOptions["logger"]>;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>[] = [];

  constructor(logger: NonNullable<ClientOptions["logger"]>) {
    this.#logger = logger;
  }

  /** Aborts when the jobs have to end. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /**
   * Runs the job again and again, with a pause of this many seconds after each run. `when`: `now` if the first run begins at once, `later` if it begins after
   * such a pause. `failure` is what the log says when a run fails, such as "the topics were not compared".
   */
  every(seconds: number, failure: string, job: () => Promise<void>, when: "now" | "later" = "later"): void {
    this.#running.push(this.#repeat(Math.min(seconds * 1000, waitMsMax), failure, job, when));
  }

  /** Resolves when no job runs any more. */
  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#running);
  }

  async #repeat(waitMs: number, failure: string, job: () => Promise<void>, when: "now" | "later"): Promise<void> {
    if (when === "later") await sleep(systemTimers, waitMs, this.signal);
    while (!this.signal.aborted) {
      try {
        await job();
      } catch (error) {
        if (!this.signal.aborted) this.#logger.warn({ err: error }, failure);
      }
      await sleep(systemTimers, waitMs, this.signal);
    }
  }
}
