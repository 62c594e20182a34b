// What a task needs from whoever runs it.
import type { StateStore as ByteStore } from "@blumfeld/state";
import type { StreamsOptions } from "../options.ts";
import type { StoreType } from "../stores/options.ts";
import type { RecordCache } from "../stores/record-cache.ts";
import type { RecordCollector } from "./sink-operator.ts";
import type { OpenStores } from "./task-stores.ts";

export interface TaskOptions {
  /** The task's id: the numbers of its subtopology and its partition, such as `0_3`. */
  readonly taskId: string;
  readonly streams: StreamsOptions;
  readonly collector: RecordCollector;
  /** Opens the byte store that holds the entries of the state store with this name. Creates it if it does not exist. */
  readonly openBytes: (store: string, type: StoreType) => ByteStore;
  /** Holds back updates of tables until a flush. All tasks of a thread share one cache. Null: every update is sent immediately. */
  readonly cache: RecordCache | null;
  /** The stores of the global tables, which all tasks of an instance share. */
  readonly globalStores: OpenStores;
  /** Whether the broker has, or may have, records of this topic that the task has not got yet. Default: it has none. */
  readonly isBehind?: (topic: string) => boolean;
  /** Default: a test steers the wall clock. */
  readonly hasRealClock?: boolean;
}

/** How far a task had come at its last commit. */
export interface TaskProgress {
  /** For each topic, the highest time of the records that the task has read. */
  readonly partitionTimes: ReadonlyMap<string, number>;
  /** For each store with windows that are sent only when they close: the time up to which its closed windows were sent. */
  readonly sentTimes: ReadonlyMap<string, number>;
}
