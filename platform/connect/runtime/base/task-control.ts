// The interface through which a running task talks to the worker that has started it. Also functions for waiting, which the worker and its tasks use.

import type { Clock, Logger, Timers } from "@blumfeld/core/base";
import type { Config } from "../../api/connector.ts";
import type { Actor } from "../../rights/actor.ts";
import type { Secrets } from "../config/secrets.ts";
import type { TaskId } from "../runtime.ts";

export interface TaskControl {
  readonly id: TaskId;
  /** The connector's configuration, with the settings of this task added. Placeholders are replaced again for each run, because a secret may have changed. */
  readonly config: Config;
  readonly secrets: Secrets;
  /** The connector's owner. Null if the task runs as the worker. */
  readonly actor: Actor | null;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Aborted when the task has to end. */
  readonly signal: AbortSignal;
  /** Aborted when the task was told to stop and has not ended in time. From then on it may write nothing: another worker may run it by now. */
  readonly givenUp: AbortSignal;
  readonly isPaused: boolean;
  /** Resolves when the task is no longer paused, or has to end. */
  resumed(): Promise<void>;
  /**
   * Call this when the task has started. Its status is then RUNNING. `reportsPolls`: the task calls `noticed` after each
   * poll. If it was restarted after a failure, it counts as waiting until the first such call.
   */
  started(options?: { readonly reportsPolls: boolean }): void;
  /** Shows in the task's status that the task waits for another system, with the reason. Null: it no longer waits. */
  waiting(reason: string | null): void;
  /** Shows what the task reports about itself in its status, until it reports something else. */
  noticed(notice: string | null, tablesByLine?: readonly (readonly string[])[]): void;
  onTopicUsed(topic: string): void;
}

/** Resolves in the next round of the event loop, when waiting input has been handled. So a busy task does not hold back the heartbeats of other tasks. */
export function nextTurn(timers: Timers): Promise<void> {
  return new Promise((resolve) => timers.nextTurn(resolve));
}

/** How long a task may work on records before other work, such as that of other tasks, gets the event loop. */
const turnMsMax = 10;
/** The clock is read only once for this many records, because reading it for each would take time. */
const recordsBetweenLooks = 32;

/** Lets other work run while a task handles many records: after `turnMsMax`, the task waits for the next round of the event loop. */
export class Turns {
  readonly #clock: Clock;
  readonly #timers: Timers;
  #beganMs = 0;
  #count = 0;

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Call this before handling a list of records: the time for which the list may block the event loop begins now. */
  begin(): void {
    this.#beganMs = this.#clock.monotonicMs();
    this.#count = 0;
  }

  /**
   * Call this for each record of a list. Returns null if the next record can be handled immediately. Otherwise the list has blocked the event loop for too
   * long: wait for the promise first.
   */
  next(): Promise<void> | null {
    if (++this.#count % recordsBetweenLooks !== 0) return null;
    if (this.#clock.monotonicMs() - this.#beganMs < turnMsMax) return null;
    return nextTurn(this.#timers).then(() => this.begin());
  }
}

/** Thrown in a source task when a newer one has taken its place. The old task then ends, which does not count as a failure. */
export class TaskSuperseded extends Error {
  override name = "TaskSuperseded";
}
