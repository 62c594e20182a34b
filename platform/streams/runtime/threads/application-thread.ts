// What `KafkaStreams` knows of a stream thread, and what the stream thread tells it. As in Kafka Streams, a stream thread is a member of the group with its own
// tasks and clients. It runs either in the program's main thread (`StreamThread`) or in a worker thread of Node (`WorkerThread`).
import type { StreamsEndpoint, TopicPartitionInput } from "@blumfeld/client";
import type { DroppedRecords } from "../../task/dropped-records.ts";
import type { NamedId } from "../client-instance-ids.ts";
import type { InputVersionOf, ThreadEvidence } from "../evidence.ts";
import type { StreamsMetric } from "../metrics.ts";
import type { StoreAnswer, StoreQuestion } from "../query-server.ts";

/** "rebalancing": the instance waits for tasks, or restores their state. "error": the application has stopped because of an error. */
export type StreamsState = "created" | "rebalancing" | "running" | "stopping" | "closed" | "error";

/** The states as Kafka Streams' metrics name them. */
export const javaStates: Readonly<Record<StreamsState, string>> = {
  created: "CREATED",
  rebalancing: "REBALANCING",
  running: "RUNNING",
  stopping: "PENDING_SHUTDOWN",
  closed: "NOT_RUNNING",
  error: "ERROR",
};

export interface TaskMetadata {
  /** The numbers of the task's subtopology and partition, such as `0_3`. */
  readonly taskId: string;
  /** The partitions that the task reads. Empty for a standby task. */
  readonly topicPartitions: readonly TopicPartitionInput[];
}

export interface ThreadMetadata {
  readonly threadName: string;
  readonly threadState: StreamsState;
  readonly activeTasks: readonly TaskMetadata[];
  readonly standbyTasks: readonly TaskMetadata[];
}

/** How far a store has read its changelog topic. */
export interface StorePosition {
  readonly store: string;
  readonly changelog: TopicPartitionInput;
  /** The offset after the last record that is in the store. Null: the task runs here, so the store has everything. */
  readonly offset: number | null;
}

export interface ThreadListener {
  /** Called when the thread's state or tasks have changed. */
  onChange(): void;
  /** Called when an instance of the application has got another address for queries, or other tasks. */
  onEndpoints(endpoints: readonly StreamsEndpoint[]): void;
  /** Called when a member of the group has asked all members to stop. */
  onShutdown(): void;
  /** Called when an error has ended the thread. Returns whether the thread has to ask all members of the group to stop, before it leaves the group. */
  onFailure(error: unknown): boolean | Promise<boolean>;
}

export interface ApplicationThread {
  readonly name: string;
  readonly state: StreamsState;
  /** Whether the group has given no tasks to this thread. */
  readonly isIdle: boolean;
  metadata(): ThreadMetadata;
  /** How many records the thread has dropped so far, and why. */
  droppedRecords(): DroppedRecords[];
  metrics(): Promise<readonly StreamsMetric[]>;
  /** What the thread has proven. It takes marks from the first call on. Null if it does not run. */
  evidence(versionOf?: InputVersionOf): Promise<ThreadEvidence | null>;
  /** The stores of the thread's tasks, standby tasks included. */
  storePositions(): Promise<readonly StorePosition[]>;
  /** The ids of the thread's clients. Rejects if a broker has not assigned them within this time. */
  clientInstanceIds(timeoutMs: number): Promise<readonly NamedId[]>;
  /** Joins the group. Resolves when the group has accepted the thread. */
  start(): Promise<void>;
  /** While a thread is paused, its tasks process nothing. Their state is kept up to date. */
  setPaused(isPaused: boolean): void;
  /** Answers a question about a store. Null if this thread does not have the partition. */
  answer(store: string, question: StoreQuestion): Promise<StoreAnswer>;
  /** Commits, and leaves the group. */
  close(): Promise<void>;
  /** Makes a `close` that is in progress end soon, without the last commit. */
  giveUp(): void;
}

/** How long a thread may take to close its files and connections after `giveUp`. */
export const giveUpMsMax = 1500;
