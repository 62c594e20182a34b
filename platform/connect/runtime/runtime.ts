// What the herder needs from the runtime. Both are parts of a Connect worker: the herder decides which connectors and tasks run on which worker, the runtime
// runs them and reports their state.
import type { Guarantee, TaskEvidence } from "@blumfeld/core/freshness";
import type { Owner } from "@blumfeld/service";
import type { Config, SourceOffset } from "../api/connector.ts";
import type { TableResyncs } from "../api/resync.ts";
import type { SourceDefault, StoredConfig } from "../settings/source-default.ts";

export interface TaskId {
  readonly connector: string;
  readonly task: number;
}

/** What a user wants of a connector. A paused connector keeps its tasks; a stopped one has none. */
export type TargetState = "STARTED" | "PAUSED" | "STOPPED";
export type ConnectorState = "RUNNING" | "PAUSED" | "STOPPED" | "FAILED";
export type TaskState = "RUNNING" | "PAUSED" | "FAILED";

/** What a task reports about itself at the moment (`TaskReport.notice`), and since when it has reported anything. */
export interface PassingNotice {
  /** As in `TaskReport`. */
  readonly tablesByLine?: readonly (readonly string[])[];
  readonly text: string;
  readonly sinceMs: number;
}

/**
 * The runtime calls these methods when something has changed. `trace` is the error with its stack, for the status topic and the REST API. A failed connector or
 * task may start again by itself; the trace then says when. It is RUNNING with a trace while it waits for another system that cannot be reached.
 */
export interface RuntimeListener {
  onConnectorState(connector: string, state: ConnectorState, trace: string | null): void;
  onTaskState(task: TaskId, state: TaskState, trace: string | null, notice?: PassingNotice): void;
  /** Called when a connector wants its tasks to get new configurations. */
  onTaskReconfiguration(connector: string): void;
  /** Called when a task uses a topic for the first time since the task was started. */
  onTopicUsed(task: TaskId, topic: string): void;
}

export interface TaskStart {
  readonly id: TaskId;
  /** The connector's configuration, with placeholders as the user wrote them. */
  readonly connectorConfig: Config;
  readonly taskConfig: Config;
  readonly owner?: Owner | null;
  readonly target: "STARTED" | "PAUSED";
  /**
   * For an exactly-once source: called when the task's transactional producer has fenced its predecessors, before the first record. Rejects with
   * TaskSuperseded if the task is not the newest one any more; the task then ends without a failure. Any other error fails the task.
   */
  readonly checkIsNewest?: () => Promise<void>;
}

/** Thrown if the connector or Kafka refuses offsets. `isRequestWrong`: the caller has sent something that no connector of this kind can take (status 400). */
export class OffsetsRefused extends Error {
  override name = "OffsetsRefused";
  readonly isRequestWrong: boolean;

  constructor(message: string, options: { readonly isRequestWrong?: boolean; readonly cause?: unknown } = {}) {
    super(message, { cause: options.cause });
    this.isRequestWrong = options.isRequestWrong ?? false;
  }
}

/**
 * Runs connectors and tasks. Each promise resolves when the change is done; errors of connectors and tasks go to the
 * listener and reject nothing. `owner` is the user as whom a connector acts; without one, it acts as the worker.
 */
export interface ConnectRuntime {
  startConnector(name: string, config: Config, target: TargetState, owner?: Owner | null): Promise<void>;
  setConnectorTarget(name: string, target: TargetState): Promise<void>;
  /**
   * The configurations of the connector's tasks, with `task.class`, ready for the config topic: values that came from a config provider are placeholders again.
   * Rejects if the connector does not run on this worker, or cannot make the configurations.
   */
  taskConfigs(name: string): Promise<readonly Config[]>;
  stopConnector(name: string): Promise<void>;
  startTask(start: TaskStart): Promise<void>;
  setTaskTarget(id: TaskId, target: "STARTED" | "PAUSED"): Promise<void>;
  /** How a task of this worker reads tables again. `none`: its connector cannot. */
  resyncsOf?(id: TaskId): TableResyncs | "none" | "not running";
  /** What a task has proven about its output. Null if this worker does not have the task. */
  evidenceOf?(id: TaskId): { readonly evidence: TaskEvidence; readonly canProve: boolean } | null;
  /** What to store with a source's new configuration, whose previous one had `before`. Undefined for a sink. */
  sourceDefaultOf?(
    name: string,
    config: Config,
    owner: Owner | null,
    before?: SourceDefault,
  ): Promise<SourceDefault | undefined>;
  /** Undefined if this worker lacks the plug-in. */
  guaranteeOf?(stored: StoredConfig): Guarantee | undefined;
  /** Commits what these tasks have done, and ends them within `task.shutdown.graceful.timeout.ms`. */
  stopTasks(ids: readonly TaskId[]): Promise<void>;
  /**
   * Fences the transactional producers of an exactly-once source's tasks 0 to `taskCount` - 1, wherever they run. The leader calls this before it starts new
   * tasks and before it changes offsets.
   */
  fenceTasks(name: string, config: Config, taskCount: number, owner?: Owner | null): Promise<void>;
  /**
   * The stored offsets of a connector, whether it runs here or not. A sink's are `{ kafka_topic, kafka_partition }` and `{ kafka_offset }`, as in the REST API.
   */
  offsets(name: string, config: Config, owner?: Owner | null, part?: OffsetPart): Promise<readonly SourceOffset[]>;
  /** Replaces stored offsets; an offset of null removes the stored one. The connector must be stopped. Rejects with OffsetsRefused. */
  alterOffsets(name: string, config: Config, offsets: readonly SourceOffset[], owner?: Owner | null): Promise<void>;
  /** Removes all offsets of a stopped connector. Rejects with OffsetsRefused. */
  resetOffsets(name: string, config: Config, owner?: Owner | null): Promise<void>;
  /** Whether the worker's own store has offsets of a source with this name, which need not exist any more. */
  hasStoredOffsets(name: string): Promise<boolean>;
  close(): Promise<void>;
}

/**
 * `shared`: what users see of a source's offset. `whole`: also the fields that only this project's connectors have.
 * `recent`: like `shared`, but without a wait for open transactions, which may hide the newest offsets.
 */
export type OffsetPart = "recent" | "shared" | "whole";
