// Compares what a worker should run with what it runs, and says what has to be started, stopped or changed. The worker calls this again after each change,
// until nothing is left to do.
import type { TargetState } from "../runtime/runtime.ts";
import type { RestartRequest } from "../topics/config-records.ts";
import type { ClusterConfig, ConnectorEntry } from "./cluster-config.ts";
import { connectorItem, taskItem, taskOf, type WorkItem } from "./work.ts";

/** How a connector or task runs now, or how it should run. */
export interface Running {
  /** The offset of the record in the config topic with which the configuration of this connector or task came into force. */
  readonly offset: number;
  readonly target: TargetState;
  /**
   * The offset of the record that set this target state. If the offset has changed, the target state was set again, perhaps to the same value. The connector
   * may have been stopped in between, and then has to make its tasks again.
   */
  readonly targetOffset: number;
}

export interface Plan {
  readonly stop: readonly WorkItem[];
  readonly start: readonly { readonly item: WorkItem; readonly running: Running }[];
  readonly changeTargets: readonly { readonly item: WorkItem; readonly running: Running }[];
}

/**
 * Compares the connectors and tasks that this worker was assigned with those that it runs, and says which to stop, to start or to give another target state.
 * `running` includes those that have failed: they start again only if their configuration changes or a user asks for it.
 */
export function planWork(
  config: ClusterConfig,
  assigned: ReadonlySet<WorkItem>,
  running: ReadonlyMap<WorkItem, Running>,
): Plan {
  const stop: WorkItem[] = [];
  const changeTargets: { item: WorkItem; running: Running }[] = [];
  for (const [item, { offset, targetOffset }] of running) {
    const wanted = assigned.has(item) ? wantedOf(config, item) : null;
    if (wanted === null || wanted.offset !== offset) stop.push(item);
    else if (wanted.targetOffset !== targetOffset) changeTargets.push({ item, running: wanted });
  }
  const start = [...assigned].flatMap((item) => {
    const wanted = running.has(item) ? null : wantedOf(config, item);
    return wanted === null ? [] : [{ item, running: wanted }];
  });
  return { stop, start, changeTargets };
}

/** Returns how a connector or task should run. Null if it should not: the connector was deleted, or the task does not exist or is stopped. */
function wantedOf(config: ClusterConfig, item: WorkItem): Running | null {
  const id = taskOf(item);
  const entry = config.connectors.get(id?.connector ?? item);
  if (entry === undefined) return null;
  const { configOffset, target, targetOffset, taskConfigs, tasksOffset } = entry;
  if (id === null) return { offset: configOffset, target, targetOffset };
  return id.task >= taskConfigs.length || target === "STOPPED" ? null : { offset: tasksOffset, target, targetOffset };
}

/** Selects what a restart of a connector concerns: the connector itself and its tasks, or only those of them that have failed. */
export function partsToRestart(
  { name, taskConfigs }: ConnectorEntry,
  { includeTasks, onlyFailed }: RestartRequest,
  isFailed: (item: WorkItem) => boolean,
): WorkItem[] {
  const tasks = includeTasks ? taskConfigs.map((_, task) => taskItem({ connector: name, task })) : [];
  return [connectorItem(name), ...tasks].filter((item) => !onlyFailed || isFailed(item));
}
