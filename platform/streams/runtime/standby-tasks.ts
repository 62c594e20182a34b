// Standby tasks: copies of the state of tasks that other instances run. They follow the changelogs, so that this instance can take over such a task
// immediately.

import type { Consumer, MessageBatch, TaskId, TopicPartitionInput } from "@blumfeld/client";
import { type Clock, type Logger, sleep, sum } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { applyBatch, boundsOf, type LoggedStore, placeOf, startOf } from "./restore.ts";
import { type RunningTask, taskName } from "./running-task.ts";
import { isFollowed, StandbyProgress } from "./standby-progress.ts";
import type { TellStoreEvent } from "./store-listeners.ts";
import type { TaskStates } from "./task-states.ts";

const retryMs = 5000;
/**
 * How long this instance keeps its copy of a task's state after the group has taken the standby task away. The group may do so because this instance is to run
 * the task itself. It assigns the active task only a few heartbeats later, and the copy is needed then.
 */
const keptMs = 15_000;

export interface StandbyTasksOptions {
  readonly states: TaskStates;
  /** Reads the changelogs. With "exactly_once_v2" it reads only committed records. */
  readonly reader: Consumer;
  /** Looks up the first and the last offsets of the changelogs. */
  readonly ends: Consumer;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tell: TellStoreEvent;
}

interface FollowedStore extends LoggedStore {
  readonly taskId: string;
  /** The last known end offset of the changelog. */
  endOffset: number;
}

export class StandbyTasks {
  readonly #options: StandbyTasksOptions;
  readonly #progress: StandbyProgress;
  readonly #tasks = new Map<string, RunningTask>();
  /** For each partition of a changelog, its store. */
  readonly #stores = new Map<string, FollowedStore>();
  #wanted: readonly TaskId[] = [];
  /** For each task whose state is no longer to be copied to this instance: the time at which the copy is closed. */
  readonly #closingMs = new Map<string, number>();
  /** The tasks whose files another thread of the application waits for. */
  readonly #neededElsewhere = new Set<string>();
  /** The task for which a copy of its state is being opened on this instance; null if there is none. */
  #opening: { readonly name: string; readonly done: Promise<void> } | null = null;
  #isPausing = false;
  #reading: Promise<void> | null = null;
  readonly #stop = new AbortController();

  constructor(options: StandbyTasksOptions) {
    this.#options = options;
    this.#progress = new StandbyProgress(options);
  }

  /** Whether there are standby tasks, and all have reached the ends of their changelogs. */
  get haveCaughtUp(): boolean {
    const copies = this.#wanted.map((id) => this.#tasks.get(taskName(id)));
    return copies.length > 0 && copies.every((task) => task !== undefined && this.#progress.hasCaughtUp(task));
  }

  /** For each task, the sum of the offsets up to which it has read its changelogs. */
  offsetSums(): Map<string, number> {
    const sumOf = (task: RunningTask) => sum(this.#progress.positionsOf(task));
    return new Map(this.tasks.map((task) => [task.name, sumOf(task)]));
  }

  /** Notes how far the copies are, and opens again those that may have missed deletions. */
  async look(): Promise<void> {
    const { signal } = this.#stop;
    const looks = this.tasks.map(async (task) => {
      try {
        if ((await this.#progress.look(task, signal)) || this.#tasks.get(task.name) !== task) return;
        await this.#close([task]);
        this.#next();
      } catch (error) {
        if (!signal.aborted)
          this.#options.logger.warn({ error: String(error) }, "the progress of a standby task could not be looked up");
      }
    });
    await Promise.all(looks);
  }

  /**
   * For the reader's options `onGap` and `onCopy`. The copy is opened again, which compares it with the topic that is
   * now its changelog. It takes no batch of that topic before.
   */
  async onChangelogChanged(changelog: TopicPartitionInput): Promise<void> {
    // The reader's assignment must not change while it calls a listener.
    await Promise.resolve();
    const followed = this.#stores.get(placeOf(changelog));
    if (followed === undefined) return;
    await this.#close([this.#tasks.get(followed.taskId)!]).then(
      () => this.#next(),
      (error: unknown) => this.#tryAgain(error, followed.taskId),
    );
  }

  /** Closes all copies until the next call of `follow`. */
  async closeCopies(): Promise<void> {
    this.#wanted = [];
    await this.#opening?.done;
    await this.#close(this.tasks);
  }

  get tasks(): readonly RunningTask[] {
    return [...this.#tasks.values()];
  }

  /** From now on, keeps copies of the state of these tasks. */
  follow(ids: readonly TaskId[]): void {
    const wanted = new Set(ids.map(taskName));
    const endMs = this.#options.clock.monotonicMs() + keptMs;
    this.#wanted = ids;
    for (const name of this.#tasks.keys()) {
      if (wanted.has(name)) this.#closingMs.delete(name);
      else if (!this.#closingMs.has(name)) this.#closingMs.set(name, endMs);
    }
    this.#next();
  }

  /**
   * Closes each copy that has not been needed for `keptMs` milliseconds. If another thread waits for the files of a copy that is no longer needed, that copy is
   * closed at once.
   */
  async closeUnused(): Promise<void> {
    const now = this.#options.clock.monotonicMs();
    const isUnused = ({ name }: RunningTask) => {
      const endMs = this.#closingMs.get(name);
      return endMs !== undefined && (endMs <= now || this.#neededElsewhere.has(name));
    };
    try {
      await this.#close(this.tasks.filter(isUnused));
    } catch (error) {
      this.#options.logger.warn({ error: String(error) }, "the state of a standby task could not be closed");
    }
  }

  /** Closes the copy of a task as soon as the group has taken the standby task away, because another thread of the application waits for its files. */
  giveUp(name: string): void {
    this.#neededElsewhere.add(name);
    void this.closeUnused();
  }

  /** Ends a standby task that becomes an active one, and returns it with its state. Null if this instance has no copy of the task. */
  async release(id: TaskId): Promise<RunningTask | null> {
    const name = taskName(id);
    if (this.#opening?.name === name) await this.#opening.done;
    const task = this.#tasks.get(name) ?? null;
    if (task !== null) this.#forget(task, "promoted");
    return task;
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.closeCopies();
    await this.#reading;
    await this.#options.reader.close();
  }

  async #close(tasks: readonly RunningTask[]): Promise<void> {
    for (const task of tasks) this.#forget(task, "migrated");
    for (const task of tasks) await task.close();
  }

  #forget(task: RunningTask, reason: "promoted" | "migrated"): void {
    this.#tasks.delete(task.name);
    this.#closingMs.delete(task.name);
    this.#neededElsewhere.delete(task.name);
    for (const { partition, store, topic } of task.loggedStores) {
      const place = placeOf({ topic, partition });
      const followed = this.#stores.get(place);
      if (followed === undefined) continue;
      this.#stores.delete(place);
      const offset = store.changelogOffset() ?? 0;
      this.#options.tell([
        "onUpdateSuspended",
        { topic, partition },
        store.name,
        offset,
        Math.max(offset, followed.endOffset),
        reason,
      ]);
    }
    this.#assign([]);
  }

  #next(): void {
    const id = this.#wanted.find((each) => !this.#tasks.has(taskName(each)));
    if (this.#opening !== null || this.#isPausing || id === undefined || this.#stop.signal.aborted) return;
    const done = this.#open(id).catch((error) => this.#tryAgain(error, taskName(id)));
    this.#opening = {
      name: taskName(id),
      done: done.then(() => {
        this.#opening = null;
        this.#next();
      }),
    };
  }

  async #open(id: TaskId): Promise<void> {
    const { ends, states } = this.#options;
    let starts: ReturnType<typeof startOf>[] = [];
    const update = async ({ loggedStores }: RunningTask) => {
      const stores = loggedStores.filter(isFollowed);
      const { begins, misfits } = await boundsOf(ends, stores, this.#stop.signal);
      if (misfits.length === 0) starts = stores.map((each, index) => startOf(each, begins[index]!));
      return misfits;
    };
    const task = await states.open(id, update, this.#stop.signal);
    this.#tasks.set(task.name, task);
    if (!this.#wanted.some((each) => taskName(each) === task.name)) this.follow(this.#wanted);
    for (const [index, store] of task.loggedStores.filter(isFollowed).entries()) {
      const { partition, startAt, topic } = starts[index]!;
      this.#stores.set(placeOf(store), { ...store, taskId: task.name, endOffset: startAt });
      this.#options.tell(["onUpdateStart", { topic, partition }, store.store.name, startAt]);
    }
    this.#assign(starts);
    this.#reading ??= this.#read().finally(() => {
      this.#reading = null;
    });
  }

  /** Reads the task's state again later. The failure does not end the application, because a copy of the state only makes it faster to take over the task. */
  #tryAgain(error: unknown, task: string): void {
    if (this.#stop.signal.aborted) return;
    this.#options.logger.warn({ error: String(error), task }, "the state of a standby task could not be read");
    this.#isPausing = true;
    void sleep(systemTimers, retryMs, this.#stop.signal).then(() => {
      this.#isPausing = false;
      this.#next();
    });
  }

  async #apply(followed: FollowedStore, batch: MessageBatch): Promise<void> {
    const { store, taskId } = followed;
    const { firstOffset, nextOffset, partition, progress, recordCount, topic } = batch;
    try {
      applyBatch(followed, batch);
    } catch (error) {
      // The consumer would go on with the next batch, and the copy would lack this one forever. So the copy is closed, and opened again at its last offset.
      this.#tryAgain(error, taskId);
      return this.#close([this.#tasks.get(taskId)!]);
    }
    followed.endOffset = Math.max(nextOffset, progress.highWatermark);
    const count = Math.min(recordCount, nextOffset - firstOffset);
    this.#options.tell([
      "onBatchLoaded",
      { topic, partition },
      store.name,
      taskId,
      nextOffset - 1,
      count,
      followed.endOffset,
    ]);
  }

  #assign(starts: readonly ReturnType<typeof startOf>[]): void {
    const startAt = new Map(starts.map((each) => [placeOf(each), each]));
    this.#options.reader.assign(
      [...this.#stores].map(([place, { partition, topic }]) => startAt.get(place) ?? { topic, partition }),
    );
  }

  async #read(): Promise<void> {
    const { signal } = this.#stop;
    while (this.#stores.size > 0 && !signal.aborted) {
      try {
        for await (const batch of this.#options.reader.batches({ signal })) {
          const followed = this.#stores.get(placeOf(batch));
          if (followed !== undefined) await this.#apply(followed, batch);
        }
      } catch (error) {
        if (signal.aborted) return;
        this.#options.logger.warn({ error: String(error) }, "a changelog could not be read for a standby task");
        await sleep(systemTimers, retryMs, signal);
      }
    }
  }
}
