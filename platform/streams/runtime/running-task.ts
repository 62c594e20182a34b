// A task of this instance, with its partitions and the offsets of its changelogs.
import type { CommittedOffset, TaskId, TopicPartitionInput } from "@blumfeld/client";
import type { StateStore } from "@blumfeld/state";
import type { StoreType } from "../stores/options.ts";
import type { DroppedRecords } from "../task/dropped-records.ts";
import type { InputRecord } from "../task/input-queue.ts";
import { Task } from "../task/task.ts";
import type { TaskOptions } from "../task/task-options.ts";
import type { TopologyDefinition } from "../topology/definition.ts";
import type { TaskPart } from "./group-topology.ts";
import type { OffsetCopies } from "./offset-copies.ts";
import type { LoggedStore } from "./restore.ts";
import type { StateDirectory } from "./state-directory.ts";
import type { TaskOutput } from "./task-output.ts";
import { metadataOf, progressOf } from "./task-progress.ts";
import type { ChangelogOffsets } from "./task-record.ts";

export interface RunningTaskOptions extends Pick<TaskOptions, "streams" | "cache" | "globalStores"> {
  readonly topology: TopologyDefinition;
  readonly part: TaskPart;
  readonly id: TaskId;
  readonly output: Pick<TaskOutput, "collector" | "storeNames">;
  readonly directory: StateDirectory;
  /** Whether a store's files on disk are deleted first, so that it begins empty and is restored from its whole changelog. */
  readonly isRebuilt: (store: string) => boolean;
  /**
   * Returns how far the task is behind in a partition: how many records the broker has that the task has not received yet, as far as this instance knows. Null:
   * not known yet.
   */
  readonly lagOf: (input: TopicPartitionInput) => number | null;
  /** Called when the stores are closed. */
  readonly onClosed: () => void;
}

/** A partition that a task reads, with the offset that the group has committed for it. The offset is null if there is none. */
export interface TaskInput extends TopicPartitionInput {
  readonly committed: CommittedOffset | null;
}

export const taskName = ({ partition, subtopology }: TaskId): string => `${subtopology}_${partition}`;

export class RunningTask {
  readonly id: TaskId;
  readonly name: string;
  readonly part: TaskPart;
  readonly task: Task;
  /** The stores of the task that have a changelog. */
  readonly loggedStores: readonly LoggedStore[];
  /**
   * The last time at which the committed state of the task is known to have had everything in its changelogs, in
   * milliseconds since 1970. Null while that is not known yet.
   */
  completeMs: number | null = null;
  /** The byte stores on disk that have no changelog, by the names of their stores. */
  readonly #onlyCopies = new Map<string, StateStore>();
  readonly #directory: StateDirectory;
  /** The byte stores, by the names of their stores. Stores of the program's own classes have none. */
  readonly byteStores = new Map<string, StateStore>();
  readonly #inputs = new Map<string, TopicPartitionInput>();
  readonly #changelogOffsets: ChangelogOffsets = new Map();
  /** The offsets that were committed last, by topic. */
  readonly #committed = new Map<string, CommittedOffset>();
  /**
   * For each store whose windows are sent when they close: the time up to which they had been sent at the last commit, encoded. If this has changed, the task
   * commits again even if no offset has changed.
   */
  #committedTimes = "";
  /** The records that the task had dropped up to its last commit. */
  #dropped: readonly DroppedRecords[] = [];
  readonly #onClosed: () => void;
  #closing: Promise<void> | null = null;

  constructor({ directory, id, isRebuilt, lagOf, onClosed, output, part, topology, ...shared }: RunningTaskOptions) {
    this.#onClosed = onClosed;
    const name = taskName(id);
    this.id = id;
    this.name = name;
    this.part = part;
    this.#directory = directory;
    const openBytes = (store: string, type: StoreType) => {
      const { logging, sourceTopic } = topology.stores.get(store)!;
      const hasChangelog = logging !== false || sourceTopic !== undefined;
      const opened = directory.open(name, store, type, isRebuilt(store), hasChangelog);
      this.byteStores.set(store, opened);
      if (!hasChangelog && type === "disk") this.#onlyCopies.set(store, opened);
      return opened;
    };
    const options: TaskOptions = {
      ...shared,
      taskId: name,
      collector: output.collector(id.partition, this.#changelogOffsets),
      openBytes,
      hasRealClock: true,
      isBehind: (topic) => {
        const input = this.#inputs.get(topic);
        return input !== undefined && lagOf(input) !== 0;
      },
    };
    try {
      this.task = new Task(topology, part.nodes, options);
    } catch (error) {
      // One store could not be opened. The files of the others must not stay open, because the task may be opened again.
      for (const store of this.byteStores.values()) void store.close();
      throw error;
    }
    const { task } = this;
    for (const store of task.stores.keys()) output.storeNames.set(task.changelogTopic(store), store);
    this.loggedStores = [...task.stores].flatMap(([store, own]) => {
      const source = task.sourceChangelog(store);
      const hasChangelog = source !== null || topology.stores.get(store)!.logging !== false;
      return hasChangelog ? [{ topic: task.changelogTopic(store), partition: id.partition, store: own, source }] : [];
    });
  }

  /** The stores without a changelog whose files were written by a store of another kind. Nothing else has the content of these files. */
  get unreadableStores(): string[] {
    const logged = new Set(this.loggedStores.map(({ store }) => store.name));
    return [...this.task.stores].flatMap(([name, store]) => (store.hasOtherLayout && !logged.has(name) ? [name] : []));
  }

  /** The partitions that the task reads. */
  get inputs(): readonly TopicPartitionInput[] {
    return [...this.#inputs.values()];
  }

  get committedOffsets(): readonly CommittedOffset[] {
    return [...this.#committed.values()];
  }

  /** Called when the stores are restored: from now on the task processes records. */
  begin(inputs: readonly TaskInput[]): void {
    for (const { store, topic } of this.loggedStores) this.#changelogOffsets.set(topic, store.changelogOffset() ?? 0);
    this.addInputs(inputs);
    this.#committedTimes = metadataOf(-1, this.task.sentTimes);
  }

  addInputs(inputs: readonly TaskInput[]): void {
    for (const { committed, partition, topic } of inputs) {
      this.#inputs.set(topic, { topic, partition });
      this.task.addTopic(topic);
      if (committed !== null) this.#committed.set(topic, committed);
    }
    this.task.resume(progressOf(inputs.map(({ committed }) => committed)));
  }

  /** Drops the unprocessed records of these topics. Returns the partitions that the task reads no longer. */
  removeInputs(topics: readonly string[]): TopicPartitionInput[] {
    return topics.map((topic) => {
      const input = this.#inputs.get(topic)!;
      this.#inputs.delete(topic);
      this.#committed.delete(topic);
      this.task.removeTopic(topic);
      return input;
    });
  }

  add(topic: string, records: readonly InputRecord[]): void {
    this.task.add(topic, records);
  }

  /**
   * The records that the task had dropped by its last commit. Those that it has dropped since do not count yet: if the task is closed now, they are processed
   * again.
   */
  get committedDrops(): readonly DroppedRecords[] {
    return this.#dropped;
  }

  get uncommittedBytes(): number {
    let bytes = 0;
    for (const store of this.task.stores.values()) bytes += store.uncommittedBytes;
    return bytes;
  }

  /**
   * Passes on the updates that the cache has kept back. Returns the offsets to commit: those that have changed since the last commit, or all if windows were
   * closed since then. An offset whose copy is due is committed again as it is.
   */
  flush(copies: Pick<OffsetCopies, "isDue">, withEpoch = (offset: CommittedOffset) => offset): CommittedOffset[] {
    const { task } = this;
    const offsets = task.flush();
    const hasSent = metadataOf(-1, task.sentTimes) !== this.#committedTimes;
    return this.inputs.flatMap(({ partition, topic }) => {
      const before = this.#committed.get(topic);
      const offset = offsets.get(topic) ?? before?.offset;
      if (offset === undefined) return [];
      const position = withEpoch({ topic, partition, offset });
      // After a truncation, other records may lead to the same offset.
      const isSame = offset === before?.offset && (position.leaderEpoch ?? before.leaderEpoch) === before.leaderEpoch;
      if (isSame && !hasSent) return copies.isDue(before) ? [before] : [];
      const metadata = metadataOf(task.partitionTime(topic), task.sentTimes);
      return [{ ...(isSame && before), ...position, metadata }];
    });
  }

  /** Commits the changed stores that have no changelog, and resolves when they would survive a power failure. */
  async saveOnlyCopies(): Promise<void> {
    const changed = [...this.#onlyCopies].filter(([, bytes]) => bytes.uncommittedBytes > 0);
    for (const [store] of changed) this.task.stores.get(store)!.commit(null);
    await Promise.all(changed.map(([, bytes]) => bytes.flush()));
  }

  /** Makes the state durable. Called when the cluster has committed the offsets. */
  commit(offsets: readonly CommittedOffset[]): void {
    for (const offset of offsets) this.#committed.set(offset.topic, offset);
    for (const { source, topic } of this.loggedStores) {
      const committed = source === null ? undefined : this.#committed.get(topic);
      if (committed !== undefined) this.#changelogOffsets.set(topic, committed.offset);
    }
    if (offsets.length > 0) this.#committedTimes = metadataOf(-1, this.task.sentTimes);
    this.#dropped = this.task.droppedRecords();
    this.task.commit(
      new Map(
        [...this.task.stores.keys()].flatMap((store) => {
          const offset = this.#changelogOffsets.get(this.task.changelogTopic(store));
          return offset === undefined ? [] : [[store, offset] as const];
        }),
      ),
    );
  }

  /** Closes the stores. What was not committed is lost, and will be processed again. */
  close(): Promise<void> {
    this.#closing ??= this.#close().finally(this.#onClosed);
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.task.close();
    if (this.completeMs !== null) this.#directory.markComplete(this.name, this.completeMs);
  }
}
