// Gives an instance the tasks that its group has assigned to it: closes those that other instances get, opens new ones in the background, and follows the state
// of standby tasks.
import type { Consumer, StreamsTasks, TaskId } from "@blumfeld/client";
import type { Clock, Logger } from "@blumfeld/core/base";
import { StreamsError, TopologyError } from "../errors.ts";
import { alert } from "./alerts.ts";
import type { Commits } from "./commits.ts";
import { inputTopics, type TaskPart } from "./group-topology.ts";
import type { InputOffsets } from "./input-offsets.ts";
import { type RestoreClients, restore } from "./restore.ts";
import { type RunningTask, type TaskInput, taskName } from "./running-task.ts";
import type { StandbyTasks } from "./standby-tasks.ts";
import type { StateDirectory } from "./state-directory.ts";
import type { TellStoreEvent } from "./store-listeners.ts";
import type { TaskGroup } from "./task-group.ts";
import { type OpenedTask, TaskOpener } from "./task-opener.ts";
import type { TaskParts } from "./task-parts.ts";
import type { TaskSet } from "./task-set.ts";
import type { TaskStates } from "./task-states.ts";

export interface TaskManagerOptions {
  readonly group: TaskGroup;
  readonly parts: TaskParts;
  readonly inputOffsets: InputOffsets;
  /** Used to look up which partitions the topics have. */
  readonly consumer: Consumer;
  readonly running: TaskSet;
  readonly standbys: StandbyTasks;
  readonly states: TaskStates;
  readonly restoring: RestoreClients;
  readonly tell: TellStoreEvent;
  readonly commits: Commits;
  readonly directory: StateDirectory;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly stateCleanupDelayMs: number;
  /** The topics that match a pattern are looked up again after this many milliseconds, to find new ones. */
  readonly metadataAgeMsMax: number;
}

interface Assignment {
  readonly tasks: StreamsTasks;
  /** Call this when all tasks that are not in this assignment are closed. The group then learns that other members may get them. */
  readonly taken: () => void;
}

/** The topics that a running task begins or ceases to read. */
interface InputChange {
  readonly task: RunningTask;
  readonly added: readonly TaskInput[];
  /** Topics that match a pattern no longer, because they were deleted. */
  readonly removed: readonly string[];
}

/** How often the instance looks for new partitions of its topics, and notes which state on disk is still in use. */
const lookEveryMs = 1000;

export class TaskManager {
  readonly #options: TaskManagerOptions;
  readonly #opener: TaskOpener;
  readonly #startedMs: number;
  /** The newest assignment, or null if it is already applied. It is applied when all running tasks that are not in it are closed. */
  #assignment: Assignment | null = null;
  #isClosed = false;
  #nextLookMs = 0;
  #inputChanges: InputChange[] = [];
  /**
   * Whether the group has reported that a topic is missing. It may be a topic that matched a pattern and was then deleted. So the topics are looked up again
   * soon, without waiting for `metadataAgeMsMax`.
   */
  #isTopicMissing = false;
  /** The error because of which the application cannot go on with the topics and partitions that it has to read now. */
  #failure: TopologyError | StreamsError | null = null;
  #looking: Promise<unknown> | null = null;
  #following: Promise<unknown> | null = null;
  #cleaning: Promise<unknown> | null = null;
  readonly #stop = new AbortController();

  constructor(options: TaskManagerOptions) {
    this.#options = options;
    this.#opener = new TaskOpener((id, signal) => this.#open(id, signal));
    this.#startedMs = options.clock.wallMs();
  }

  /** Whether there is an assignment that was not applied yet. */
  get hasNewAssignment(): boolean {
    return this.#assignment !== null;
  }

  /** Whether the membership was lost. Then other instances may have the tasks. */
  get isLost(): boolean {
    return this.#assignment?.tasks.isLost === true;
  }

  /** Called when the group has no tasks to give because a topic is missing. */
  onMissingTopic(): void {
    this.#isTopicMissing = true;
  }

  /** Tells this instance which tasks it has from now on. Resolves when its other tasks are closed. */
  assign(tasks: StreamsTasks): Promise<void> {
    // Records that the producer still has would overwrite what the new owners of the tasks have written.
    if (tasks.isLost) this.#options.commits.abandon();
    return new Promise((taken) => {
      // If an older assignment has not been applied yet, this one replaces it. So end the wait for the older one.
      this.#assignment?.taken();
      this.#assignment = { tasks, taken };
      if (this.#isClosed) taken();
    });
  }

  /** Applies a new assignment, and runs the tasks whose state was restored since the last call. Returns whether all assigned tasks run. */
  async update(): Promise<boolean> {
    const { running } = this.#options;
    while (this.#assignment !== null) await this.#apply(this.#assignment);
    for (const { inputs, task } of this.#opener.take()) running.start(task, inputs);
    for (const { added, removed, task } of this.#inputChanges.splice(0))
      if (running.tasks.includes(task)) running.changeInputs(task, added, removed);
    if (this.#failure !== null) throw this.#failure;
    this.#look();
    return this.#opener.isDone;
  }

  /** Lets all tasks begin again from their last commit, with the next `update`. */
  async beginAgain(): Promise<void> {
    await this.#undo();
    this.#assignment ??= { tasks: this.#options.group.tasks, taken: () => {} };
  }

  /** Says which topics are joined although they have different numbers of partitions. Empty if there are none. */
  async unequalTopics(signal: AbortSignal): Promise<string> {
    const { consumer, parts } = this.#options;
    for (const topics of parts.list.flatMap(({ group }) => group.copartitioned ?? [])) {
      const sources = topics.filter((topic) => !parts.list.some((part) => isRepartitioned(part, topic)));
      const counts = await Promise.all(sources.map((topic) => consumer.partitionsFor(topic, { signal })));
      if (new Set(counts.map(({ length }) => length)).size < 2) continue;
      const texts = sources.map((topic, index) => `${topic} has ${counts[index]!.length}`);
      return `joined topics need equal numbers of partitions, but ${texts.join(" and ")}: put a repartition({ partitions }) before the join, or re-create one topic`;
    }
    return "";
  }

  async close(): Promise<void> {
    const { running, standbys } = this.#options;
    this.#stop.abort();
    const closings = [
      running.close(running.tasks),
      this.#opener.open([]),
      standbys.close(),
      this.#looking,
      this.#following,
      this.#cleaning,
    ];
    const outcomes = await Promise.allSettled(closings);
    this.#isClosed = true;
    this.#assignment?.taken();
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  async #apply(assignment: Assignment): Promise<void> {
    const { commits, running, standbys } = this.#options;
    const { taken, tasks } = assignment;
    const active = new Set(tasks.active.map(taskName));
    const removed = running.tasks.filter(({ name }) => !active.has(name));
    if (tasks.isLost) await this.#undo();
    else if (removed.length > 0) {
      await running.commit();
      await running.close(removed);
      // A processor may write records while it is being closed. They belong to no commit, so they are dropped.
      await commits.output.discard();
    }
    await this.#opener.open(tasks.active.filter((id) => !running.has(taskName(id))));
    standbys.follow([...tasks.standby, ...tasks.warmup]);
    // From here on, other instances may have the tasks that were taken from this one.
    taken();
    if (this.#assignment === assignment) this.#assignment = null;
  }

  /** Closes all tasks, and discards what they have not committed. */
  async #undo(): Promise<void> {
    const { running } = this.#options;
    await running.close(running.tasks);
    await this.#opener.open([]);
    await this.#options.commits.rollBack();
  }

  async #open(id: TaskId, signal: AbortSignal): Promise<OpenedTask> {
    const { inputOffsets, parts, restoring, standbys, states, tell } = this.#options;
    // The group may have assigned this task because a new topic matches a pattern. So the topics are looked up again first.
    await parts.update(signal);
    const part = parts.get(id.subtopology);
    const inputs = await inputOffsets.find(part, inputTopics(part), id.partition, signal);
    const copy = await standbys.release(id);
    const committed = new Map(inputs.flatMap((each) => (each.committed ? [[each.topic, each.committed.offset]] : [])));
    const beganMs = this.#options.clock.wallMs();
    const update = async ({ loggedStores, task }: RunningTask) => {
      const misfits = await restore(restoring, loggedStores, signal, committed, tell);
      if (misfits.length === 0) await task.prepare(signal);
      return misfits;
    };
    const task = await states.open(id, update, signal, copy);
    task.completeMs = beganMs;
    if (committed.size === 0 && task.loggedStores.some(({ store }) => (store.changelogOffset() ?? 0) > 0))
      this.#options.logger.warn(
        { ...alert, task: task.name },
        "the task has state but no offsets, so its input may be counted twice: blum streams reset begins without state",
      );
    return { task, inputs };
  }

  /** Looks for new partitions, and deletes state that is not needed, both in the background. */
  #look(): void {
    const { clock, directory, group, logger, running, standbys, stateCleanupDelayMs } = this.#options;
    if (clock.monotonicMs() < this.#nextLookMs) return;
    this.#nextLookMs = clock.monotonicMs() + lookEveryMs;
    const now = clock.wallMs();
    directory.markOpen([...running.tasks, ...standbys.tasks]);
    if (standbys.haveCaughtUp) group.onCaughtUp?.();
    this.#following ??= standbys.look().finally(() => {
      this.#following = null;
    });
    this.#looking ??= Promise.all([this.#lookForTopics(), standbys.closeUnused()]).finally(() => {
      this.#looking = null;
    });
    // State that was on disk before this instance started is kept for `stateCleanupDelayMs` after the start, because the instance may get the same tasks again.
    if (now - this.#startedMs < stateCleanupDelayMs) return;
    const isUsed = (name: string) => {
      const { active, standby, warmup } = group.tasks;
      const assigned = [...active, ...standby, ...warmup].some((id) => taskName(id) === name);
      return assigned || running.has(name) || standbys.tasks.some((task) => task.name === name);
    };
    this.#cleaning ??= directory
      .removeUnused(isUsed, now - stateCleanupDelayMs)
      .catch((error) => logger.warn({ error: String(error) }, "state that is no longer needed could not be deleted"))
      .finally(() => {
        this.#cleaning = null;
      });
  }

  /** Looks for topics and partitions that were added or deleted after the tasks were opened. */
  async #lookForTopics(): Promise<void> {
    const { inputOffsets, logger, metadataAgeMsMax, parts, running } = this.#options;
    const { signal } = this.#stop;
    const ageMsMax = this.#isTopicMissing ? 0 : metadataAgeMsMax;
    this.#isTopicMissing = false;
    try {
      await parts.update(signal, ageMsMax);
      for (const task of running.tasks) {
        const part = parts.get(task.id.subtopology);
        const known = task.inputs.map(({ topic }) => topic);
        const topics = inputTopics(part);
        const missing = topics.filter((topic) => !known.includes(topic));
        const removed = known.filter((topic) => !topics.includes(topic));
        const added = missing.length === 0 ? [] : await inputOffsets.find(part, missing, task.id.partition, signal);
        if (added.length + removed.length > 0) this.#inputChanges.push({ task, added, removed });
      }
    } catch (error) {
      if (error instanceof TopologyError || error instanceof StreamsError) this.#failure = error;
      else if (!signal.aborted)
        logger.warn({ error: String(error) }, "new topics and partitions could not be looked up");
    }
  }
}

function isRepartitioned({ group }: TaskPart, topic: string): boolean {
  return (group.repartitionSources ?? []).some(({ name }) => name === topic);
}
