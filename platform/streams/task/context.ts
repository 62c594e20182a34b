// What a task offers to the operators that it creates.

import type { Serde } from "@blumfeld/client";
import type { Differences } from "../differences.ts";
import type { OperatorHost, TableState, TableView, Timers } from "../operators/index.ts";
import type { StateStore } from "../stores/api.ts";
import type { RecordContext } from "../stores/context.ts";
import type { StoreSerde } from "../stores/formats.ts";
import type { InputRecord } from "./input-queue.ts";
import type { OwnSerdes, UsedSerdes } from "./task-nodes.ts";

/** Work that an operator has begun and that ends later, such as calls of asynchronous functions. A commit waits until all of it has ended. */
export interface PendingWork {
  /** Whether so many calls of the program's asynchronous functions are in progress that the task must not process more records. */
  readonly isFull: boolean;
  /** Whether no call of an asynchronous function is in flight. */
  readonly isIdle: boolean;
  /** Resolves when one of the calls of asynchronous functions that are in flight has ended. */
  ended(): Promise<void>;
  /** Passes on the results of the asynchronous functions that have ended. A result waits if the result of an earlier call must come first. */
  release(): void;
}

export interface TaskContext extends Pick<OperatorHost, "onFailure"> {
  readonly applicationId: string;
  readonly differences: Differences;
  /** How many records the task has processed since it was opened. */
  readonly processedCount: number;
  /** Whether the task has processed all records that its topics are known to have. */
  readonly isCaughtUp: boolean;
  /** False if a test steers the wall clock. */
  readonly hasRealClock: boolean;
  /** The task's id: the numbers of its subtopology and its partition, such as `0_3`. */
  readonly taskId: string;
  /** The number of the partition that this task reads in each of its topics. */
  readonly partition: number;
  /** The open stores, by their names in the topology. */
  readonly stores: ReadonlyMap<string, StateStore>;
  /** The stores of global tables. Only the task that fills them writes to them. */
  readonly globalStores: ReadonlyMap<string, StateStore>;
  /** The highest time of all records so far; -1 before the first. */
  readonly streamTime: number;
  /** The time of the wall clock that the task was last told. */
  readonly wallClockTime: number;
  /**
   * Tells the task that an operator has begun work that ends later, such as calls of asynchronous functions. The task waits for this work before it commits.
   */
  addPendingWork(work: PendingWork): void;
  /** How long a promise that a function of the program has returned may take. */
  readonly promiseTimeoutMs: number;
  /** Asks for a commit as soon as possible. */
  requestCommit(): void;
  /** The record that is being processed. */
  record(): RecordContext;
  /** The record that is being processed, as it was read. Null if there is none, or if it is not known any more. */
  readonly input: InputRecord | null;
  /**
   * Runs an action for an earlier record that has waited until now. During the action, the earlier record counts as the current one. `input`: the earlier
   * record as it was read, for dead letters.
   */
  during(record: RecordContext, action: () => void, input?: InputRecord | null): void;
  /** Returns the serdes that a node or a store uses: its own, or else the application's defaults. */
  serdesOf(own: OwnSerdes): UsedSerdes;
  /** Returns a serde for bytes that an operator encodes itself. The task lets it fetch its schema before it begins. */
  storeSerde(serde: Serde<unknown>, store: string, topic: string, part: "key" | "value"): StoreSerde<unknown>;
  /** The name of a topic on the cluster, where the names of the application's own topics begin with the application's id. */
  fullTopicName(topic: string): string;
  /** The name of a store's changelog topic. The store's serdes get this name even if there is no changelog. */
  changelogTopic(storeName: string): string;
  /**
   * The times up to which the aggregates with `EmitStrategy.onWindowClose` have sent closed windows, by the names of their stores. They must survive a restart,
   * so they are committed with the offsets. `keptTime` adds the times of operators.
   */
  readonly sentTimes: Map<string, number>;
  /** Returns the table whose rows are in this store. The keys of window and session stores are `Windowed`. */
  tableState(storeName: string): TableState;
  /** The rows of a global table. */
  globalTable(storeName: string): TableView;
  /** Timers that follow stream time, which is the highest time of all records so far. They are checked after each record. */
  readonly streamTimers: Timers;
  readonly wallClockTimers: Timers;
}
