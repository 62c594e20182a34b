// Finds out when the copies of standby tasks last had everything in their changelogs. The lag that a consumer reports
// cannot tell that: it stays 0 while the process is paused or no broker answers.
import type { Consumer, PartitionOffset } from "@blumfeld/client";
import type { Clock } from "@blumfeld/core/base";
import { type LoggedStore, placeOf } from "./restore.ts";
import type { RunningTask } from "./running-task.ts";
import type { TaskStates } from "./task-states.ts";

/** A copy never counts as too old before this time, which is several times the interval between two looks. */
const ageMsMin = 3000;

export interface StandbyProgressOptions {
  readonly states: TaskStates;
  readonly reader: Consumer;
  readonly ends: Consumer;
  readonly clock: Clock;
}

interface Progress {
  /** The end offsets of the changelogs at the time `askedMs`. Null: they have to be looked up. */
  goal: { readonly askedMs: number; readonly ends: readonly PartitionOffset[] } | null;
  hasCaughtUp: boolean;
  /** When the copy last had everything or, until it first catches up, when it was last seen reading. */
  freshMs: number;
}

/**
 * Whether a standby task keeps reading the store's topic. It does not if a table is restored from its own source topic,
 * because the active task has not processed all records there yet. Such a table is read when the task becomes active.
 */
export const isFollowed = ({ source }: LoggedStore): boolean => source === null;

export class StandbyProgress {
  readonly #options: StandbyProgressOptions;
  readonly #progress = new WeakMap<RunningTask, Progress>();

  constructor(options: StandbyProgressOptions) {
    this.#options = options;
  }

  /** Whether the copy has reached the ends of its changelogs at least once. */
  hasCaughtUp(task: RunningTask): boolean {
    return this.#progress.get(task)?.hasCaughtUp === true;
  }

  /** For each of the task's changelogs, the offset up to which it was read. */
  positionsOf({ loggedStores }: RunningTask): number[] {
    const read = new Map(this.#options.reader.lags().map((each) => [placeOf(each), each.position]));
    return loggedStores.filter(isFollowed).map((each) => read.get(placeOf(each)) ?? each.store.changelogOffset() ?? 0);
  }

  /** Renews the task's `completeMs`. Returns false if the copy may have missed deletions, and must be built again. */
  async look(task: RunningTask, signal: AbortSignal): Promise<boolean> {
    const { clock, ends, states } = this.#options;
    const now = clock.wallMs();
    const progress = this.#progress.get(task) ?? { goal: null, hasCaughtUp: false, freshMs: now };
    this.#progress.set(task, progress);
    const { goal } = progress;
    const positions = this.positionsOf(task);
    if (now - progress.freshMs >= ageMsMin && (await states.isTooOld(task, now - progress.freshMs))) return false;
    if (goal?.ends.every(({ offset }, index) => positions[index]! >= offset)) {
      Object.assign(progress, { goal: null, hasCaughtUp: true, freshMs: goal.askedMs });
      const isWhole = task.loggedStores.every((each) => isFollowed(each) || each.store.changelogOffset() === null);
      if (isWhole) task.completeMs = Math.max(task.completeMs ?? 0, goal.askedMs);
    } else if (!progress.hasCaughtUp) progress.freshMs = now;
    progress.goal ??= { askedMs: now, ends: await ends.endOffsets(task.loggedStores.filter(isFollowed), { signal }) };
    return true;
  }
}
