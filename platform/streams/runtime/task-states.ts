// Creates tasks with the state that this instance still has of them, and reads the rest of it from their changelogs.
import type { TaskId } from "@blumfeld/client";
import type { Clock, Logger } from "@blumfeld/core/base";
import { divergenceOf, isAnotherLog, type LogIdentity } from "@blumfeld/core/model";
import { StreamsError } from "../errors.ts";
import type { LoggedStore } from "./restore.ts";
import { type RunningTask, taskName } from "./running-task.ts";
import type { StateDirectory } from "./state-directory.ts";
import type { TaskClaims } from "./threads/task-claims.ts";
import type { TombstoneRetention } from "./tombstone-retention.ts";

export interface TaskStatesOptions {
  readonly newTask: (id: TaskId, isRebuilt: (store: string) => boolean) => RunningTask;
  readonly directory: StateDirectory;
  readonly identitiesOf: (topics: readonly string[], signal: AbortSignal) => Promise<ReadonlyMap<string, LogIdentity>>;
  readonly retention: TombstoneRetention;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly claims: TaskClaims;
}

/**
 * Reads what the task's stores lack from their changelogs. Returns the stores that cannot be continued, for example because their changelog topic was created
 * again. If there are any, nothing is read.
 */
export type UpdateStores = (task: RunningTask) => Promise<readonly LoggedStore[]>;

export class TaskStates {
  readonly #options: TaskStatesOptions;

  constructor(options: TaskStatesOptions) {
    this.#options = options;
  }

  /** Opens a task. State that is too old, or that does not match its changelog, is deleted and read again. `opened`: the task, if it is open already. */
  async open(
    id: TaskId,
    update: UpdateStores,
    signal: AbortSignal,
    opened: RunningTask | null = null,
  ): Promise<RunningTask> {
    const { clock, directory, identitiesOf, logger } = this.#options;
    let task = opened ?? (await this.#newTask(id, () => false));
    try {
      const onDisk = task.loggedStores.filter(({ store }) => store.isPersistent);
      const changelogs = await identitiesOf([...new Set(onDisk.map(({ topic }) => topic))], signal);
      const outdated = onDisk.filter((each) => this.#isOfOtherHistory(task, each, changelogs.get(each.topic)!));
      if (outdated.length > 0) {
        logger.warn(
          { task: task.name, changelogs: outdated.map(({ topic }) => topic) },
          "these changelogs were created again or lack changes that the task's stores have, so the stores are restored again",
        );
        await task.close();
        task = await this.#newTask(id, (name) => outdated.some(({ store }) => store.name === name));
      }
      for (const { store, topic } of onDisk) directory.markChangelog(task.name, store.name, changelogs.get(topic)!.id);
      task.completeMs ??= directory.lastUsedMs(task.name);
      if (task.completeMs !== null && (await this.isTooOld(task, clock.wallMs() - task.completeMs))) {
        // Stores without a changelog keep their content, because it is nowhere else.
        const logged = new Set(task.loggedStores.map(({ store }) => store.name));
        await task.close();
        task = await this.#newTask(id, (store) => logged.has(store));
      }
      if (storedOf(task).length === 0) {
        // Deletions from before now cannot be missed by stores that begin empty.
        task.completeMs = clock.wallMs();
        directory.markComplete(task.name, task.completeMs);
      }
      const { completeMs } = task;
      const [unreadable] = task.unreadableStores;
      if (unreadable !== undefined)
        throw new StreamsError(
          `the files of the store ${unreadable} were written by a store of another kind, and it has no changelog: give the store another name, or delete the application's state with cleanUp()`,
        );
      for (;;) {
        const misfits = new Set((await update(task)).map(({ store }) => store.name));
        if (misfits.size === 0) return task;
        await task.close();
        task = await this.#newTask(id, (store) => misfits.has(store));
        task.completeMs = completeMs;
      }
    } catch (error) {
      await task.close();
      throw error;
    }
  }

  /**
   * Whether the store has changes that its changelog lacks. Its offset cannot show that once a topic that was created
   * again, restored or switched back has grown past it.
   */
  #isOfOtherHistory(task: RunningTask, { partition, store }: LoggedStore, changelog: LogIdentity): boolean {
    const offset = store.changelogOffset();
    if (offset === null) return false;
    const topicId = this.#options.directory.changelogIdOf(task.name, store.name);
    return isAnotherLog(topicId, changelog) || divergenceOf({ topicId, partition, offset }, changelog) !== null;
  }

  /** Claims the task's files for this thread, and creates the task. The task gives the claim back when it is closed. */
  async #newTask(id: TaskId, isRebuilt: (store: string) => boolean): Promise<RunningTask> {
    const { claims, newTask } = this.#options;
    await claims.take(taskName(id));
    try {
      return newTask(id, isRebuilt);
    } catch (error) {
      claims.release(taskName(id));
      throw error;
    }
  }

  /** Whether the changelogs may have forgotten deletions that a task's stores have not read for this long. */
  async isTooOld(task: RunningTask, ageMs: number): Promise<boolean> {
    return ageMs >= (await this.#options.retention.shortestMs(storedOf(task).map(({ topic }) => topic)));
  }
}

/** The stores that have read something from their changelogs. */
const storedOf = ({ loggedStores }: RunningTask) =>
  loggedStores.filter(({ store }) => store.changelogOffset() !== null);
