// The tasks that an instance runs: gives them records, and commits all of them together.

import type { MembershipLease } from "@blumfeld/client";
import { type Clock, mebibyte } from "@blumfeld/core/base";
import type { StreamsOptions } from "../options.ts";
import type { DroppedRecords } from "../task/dropped-records.ts";
import type { Commits } from "./commits.ts";
import { totalsOf } from "./dropped-totals.ts";
import type { ProcessedRecords } from "./processed-records.ts";
import type { RunningTask, TaskInput } from "./running-task.ts";
import type { TaskInputs } from "./task-inputs.ts";
import { TurnPace } from "./turn-pace.ts";

/** A commit comes early if the state has more uncommitted changes than this, because they are in memory. */
const uncommittedBytesMax = 32 * mebibyte;

export class TaskSet {
  readonly #clock: Clock;
  readonly #inputs: TaskInputs;
  readonly #commits: Commits;
  readonly #processedRecords: ProcessedRecords;
  readonly #lease: MembershipLease;
  readonly #pace: TurnPace;
  readonly #beforeCommit: StreamsOptions["beforeCommit"];
  /** The index of the task with which the next turn begins. */
  #firstTask = 0;
  readonly #tasks = new Map<string, RunningTask>();
  /** How many records the closed tasks of this instance have dropped, and why. */
  #dropped: DroppedRecords[] = [];
  #isWhole = true;
  /** How many records the tasks have processed, those included that had to be processed again. */
  processedCount = 0;
  startedCount = 0;
  closedCount = 0;

  constructor(
    clock: Clock,
    inputs: TaskInputs,
    commits: Commits,
    processedRecords: ProcessedRecords,
    lease: MembershipLease,
    beforeCommit?: StreamsOptions["beforeCommit"],
  ) {
    this.#beforeCommit = beforeCommit;
    this.#lease = lease;
    this.#pace = new TurnPace(clock);
    this.#clock = clock;
    this.#inputs = inputs;
    this.#commits = commits;
    this.#processedRecords = processedRecords;
  }

  get tasks(): readonly RunningTask[] {
    return [...this.#tasks.values()];
  }

  /**
   * Whether each record was processed completely or not at all, so that the tasks can be committed. False after an error in `process` or `commit`, until the
   * tasks are closed.
   */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  has(name: string): boolean {
    return this.#tasks.has(name);
  }

  /** How many records this instance has dropped, and why. This includes the tasks that it does not run any more. */
  droppedRecords(): DroppedRecords[] {
    return totalsOf([this.#dropped, ...this.tasks.map(({ task }) => task.droppedRecords())]);
  }

  /** Starts a task whose state was restored: from now on it processes records. */
  start(task: RunningTask, inputs: readonly TaskInput[]): void {
    this.#tasks.set(task.name, task);
    this.startedCount++;
    task.task.setWallClock(this.#clock.wallMs());
    task.begin(inputs);
    this.#inputs.add(task, inputs);
  }

  /** Adds partitions to those that a running task reads, and removes the partitions of the topics in `removed`. */
  changeInputs(task: RunningTask, added: readonly TaskInput[], removed: readonly string[]): void {
    this.#inputs.remove(task.removeInputs(removed));
    task.addInputs(added);
    this.#inputs.add(task, added);
  }

  /** Closes these tasks. What they have not committed is lost. */
  async close(tasks: readonly RunningTask[]): Promise<void> {
    for (const { name } of tasks) if (this.#tasks.delete(name)) this.closedCount++;
    if (this.#tasks.size === 0) this.#isWhole = true;
    this.#inputs.remove(tasks.flatMap(({ inputs }) => inputs));
    // A processor of the program may throw when its task is closed. The other tasks are closed all the same.
    const outcomes = await Promise.allSettled(tasks.map((task) => task.close()));
    this.#dropped = totalsOf([this.#dropped, ...tasks.map(({ committedDrops }) => committedDrops)]);
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  /** Processes records for a short while. Returns whether more are ready. */
  process(): boolean {
    const now = this.#clock.wallMs();
    const pace = this.#pace;
    const { tasks } = this;
    const first = this.#firstTask;
    let hasMore = false;
    let isBlocked = false;
    this.#isWhole = false;
    pace.beginTurn();
    for (let done = 0; done < tasks.length; done++) {
      const index = (first + done) % tasks.length;
      if (done > 0 && pace.isOverdue) {
        // The remaining tasks come first in the next turn.
        this.#firstTask = index;
        hasMore = true;
        break;
      }
      const { task } = tasks[index]!;
      const before = task.processedCount;
      task.release();
      pace.beginTask();
      while (task.isReady(now)) {
        task.processNext();
        if (!pace.isOverAfterRecord()) continue;
        hasMore ||= task.isReady(now);
        break;
      }
      this.processedCount += task.processedCount - before;
      isBlocked ||= task.hasRecords && !task.isReady(now);
      task.advanceWallClock(now);
    }
    this.#isWhole = true;
    this.#inputs.limit(this.tasks, isBlocked);
    this.#commits.send();
    return hasMore;
  }

  /** The time by the wall clock until which the tasks have nothing to do, unless a record comes. */
  get restsUntilMs(): number {
    return Math.min(...this.tasks.map(({ task }) => (task.hasRecords ? 0 : task.wallClockTimers.nextAt)));
  }

  /** Whether asynchronous functions of the program are in progress. */
  get isWaiting(): boolean {
    return this.tasks.some(({ task }) => task.isWaiting);
  }

  /** Whether a task can take no record until an asynchronous function of the program has ended. */
  get isHeld(): boolean {
    return this.tasks.some(({ task }) => task.isFull);
  }

  /** Resolves with true as soon as such a function has ended, or after `waitMs`. */
  oneEnded(waitMs: number): Promise<true> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, waitMs, true);
      const end = () => {
        clearTimeout(timer);
        resolve(true);
      };
      for (const { task } of this.#tasks.values()) if (task.isFull) task.ended().then(end, end);
    });
  }

  get needsCommit(): boolean {
    const tasks = this.tasks;
    if (this.#pace.needsCommit || tasks.some(({ task }) => task.isCommitRequested)) return true;
    let bytes = 0;
    for (const task of tasks) bytes += task.uncommittedBytes;
    return bytes > uncommittedBytesMax;
  }

  /** Whether the tasks have processed all records that the brokers are known to have. */
  get isCaughtUp(): boolean {
    return this.tasks.every(
      ({ inputs, task }) => !task.hasRecords && inputs.every((input) => this.#inputs.lagOf(input) === 0),
    );
  }

  /** Commits the results and offsets of all tasks together. Returns whether there was anything to commit. */
  async commit(): Promise<boolean> {
    this.#isWhole = false;
    const tasks = this.tasks;
    const { confirmedMs } = this.#lease;
    this.#inputs.passOnPositions();
    const { copies } = this.#commits;
    const withEpoch = this.#inputs.epochs();
    let offsets = this.#pace.flush(() => tasks.map((task) => task.flush(copies, withEpoch)));
    // A record counts as processed only when the asynchronous functions are done that were called for it.
    while (this.isWaiting) {
      for (const { task } of tasks) task.release();
      if (this.isWaiting) await Promise.race(tasks.flatMap(({ task }) => (task.isWaiting ? [task.ended()] : [])));
      for (const { task } of tasks) task.release();
      offsets = tasks.map((task) => task.flush(copies, withEpoch));
    }
    // A timer may have changed a store that has no changelog. Then there are no records and no offsets, but the store has to be committed.
    const hasChanges =
      !this.#commits.output.isEmpty ||
      offsets.some(({ length }) => length > 0) ||
      tasks.some(({ uncommittedBytes }) => uncommittedBytes > 0);
    if (hasChanges) {
      await this.#beforeCommit?.();
      await this.#commits.commit(offsets.flat(), async () => {
        // The handler of refused records has run only now.
        await this.#beforeCommit?.();
        await Promise.all(tasks.map((task) => task.saveOnlyCopies()));
      });
      copies.onCommitted(offsets.flat());
      this.#processedRecords.add(offsets.flat());
      for (const [index, task] of tasks.entries()) task.commit(offsets[index]!);
    }
    for (const task of tasks) task.completeMs = Math.max(task.completeMs ?? 0, confirmedMs);
    this.#isWhole = true;
    return hasChanges;
  }
}
