// What the config topic says: the connectors, the configurations of their tasks, and what users want of them. Every worker replays the same records and so has
// the same state.
//
// A connector's task configurations are written one by one, and are valid only after the commit record that follows them. If a worker fails before it writes
// the commit record, its new task configurations are not valid. But the cleaner of the compacted topic may already have removed the older ones with the same
// keys. Then some of the valid task configurations are missing, and the connector is *inconsistent*: it has no tasks until the worker that runs it writes new
// task configurations.
import type { Owner } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { TargetState } from "../runtime/runtime.ts";
import { runningConfigOf, type StoredConfig } from "../settings/source-default.ts";
import type { ConfigRecord, RestartRequest, SessionKey } from "../topics/config-records.ts";
import { connectorItem, taskItem, type WorkItem } from "./work.ts";

export interface ConnectorEntry extends StoredConfig {
  readonly name: string;
  /** The user as whom the connector runs. Null: it runs as the worker. */
  readonly owner: Owner | null;
  /** The offset of the record with this configuration. A connector that runs with the configuration of an earlier record is out of date. */
  readonly configOffset: number;
  readonly target: TargetState;
  /** The offset of the record that set the target state; -1 if there was none. */
  readonly targetOffset: number;
  readonly taskConfigs: readonly Config[];
  /** The offset of the commit record that made the present task configurations valid; -1 if there was none. */
  readonly tasksOffset: number;
  /**
   * The configuration that the connector had when its present task configurations became valid, that is, when their commit record was written. Null if the
   * connector has no valid task configurations.
   */
  readonly configOfTasks: Config | null;
  readonly isInconsistent: boolean;
}

export interface Restart {
  readonly connector: string;
  readonly request: RestartRequest;
  readonly offset: number;
}

/** The state of fencing for an exactly-once source: before its new tasks start, the producers of its old tasks are fenced, so that they can write no more. */
interface Fencing {
  /** How many producers the next fencing has to fence: one for each task that may have started since the last fencing. */
  readonly taskCount: number;
  readonly offset: number;
}

export class ClusterConfig {
  readonly #connectors = new Map<string, ConnectorEntry>();
  /** The target state of each connector. It is kept apart from the connectors, because it may be written before the connector itself. */
  readonly #targets = new Map<string, { readonly target: TargetState; readonly targetOffset: number }>();
  readonly #uncommitted = new Map<string, Map<number, Config>>();
  readonly #fencings = new Map<string, Fencing>();
  readonly #restarts = new Map<string, Restart>();
  readonly #formerOwners = new Map<string, string>();
  #sessionKey: SessionKey | null = null;
  #nextOffset = -1;

  /** The offset after the last record that was read from the config topic. Before the first record it is -1, which is what Java's workers report too. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  get connectors(): ReadonlyMap<string, ConnectorEntry> {
    return this.#connectors;
  }

  get sessionKey(): SessionKey | null {
    return this.#sessionKey;
  }

  /** Whose deleted connector of this name has left offsets. Null if none has, or if that is not known. */
  formerOwnerOf(connector: string): string | null {
    return this.#formerOwners.get(connector) ?? null;
  }

  /** All connectors and tasks that the workers have to run. */
  work(): Set<WorkItem> {
    const items = new Set<WorkItem>();
    for (const { name, taskConfigs } of this.#connectors.values()) {
      items.add(connectorItem(name));
      for (let task = 0; task < taskConfigs.length; task++) items.add(taskItem({ connector: name, task }));
    }
    return items;
  }

  /**
   * Whether the connector's earlier tasks, which its newest task configurations replace, still have to be fenced so that they can write no more (exactly-once
   * support).
   */
  needsFencing({ name, tasksOffset }: ConnectorEntry): boolean {
    return (this.#fencings.get(name)?.offset ?? -1) < tasksOffset;
  }

  /**
   * How many tasks the connector was allowed to start after its last fencing. The next fencing has to fence the producers of all of them. Null if there was no
   * fencing yet.
   */
  fencedTaskCount(connector: string): number | null {
    return this.#fencings.get(connector)?.taskCount ?? null;
  }

  replay(record: ConfigRecord, offset: number): void {
    this.#nextOffset = offset + 1;
    switch (record.kind) {
      case "connector":
        return this.#replayConnector(record, offset);
      case "task": {
        const { connector, task } = record.id;
        const tasks = this.#uncommitted.get(connector) ?? new Map<number, Config>();
        this.#uncommitted.set(connector, tasks.set(task, record.config));
        return;
      }
      case "commit":
        return this.#replayCommit(record.connector, record.taskCount, offset);
      case "target":
        return this.#replayTarget(record.connector, record.target, offset);
      case "restart": {
        const { connector, request } = record;
        this.#restarts.set(connector, { connector, request, offset });
        return;
      }
      case "fencing":
        this.#fencings.set(record.connector, { taskCount: record.taskCount, offset });
        return;
      case "former-owner":
        if (record.owner === null) this.#formerOwners.delete(record.connector);
        else this.#formerOwners.set(record.connector, record.owner);
        return;
      case "session-key":
        this.#sessionKey = record.sessionKey;
        return;
    }
  }

  #replayConnector(record: Extract<ConfigRecord, { kind: "connector" }>, offset: number): void {
    const { config, connector: name, owner = null, sourceDefault } = record;
    if (config === null) {
      this.#connectors.delete(name);
      this.#uncommitted.delete(name);
      this.#restarts.delete(name);
      return;
    }
    const known = this.#connectors.get(name) ?? {
      name,
      ...(this.#targets.get(name) ?? { target: "STARTED", targetOffset: -1 }),
      taskConfigs: [],
      tasksOffset: -1,
      configOfTasks: null,
      isInconsistent: false,
    };
    this.#connectors.set(name, { ...known, config, owner, sourceDefault, configOffset: offset });
  }

  #replayCommit(name: string, taskCount: number, offset: number): void {
    const written = this.#uncommitted.get(name);
    this.#uncommitted.delete(name);
    const entry = this.#connectors.get(name);
    // The connector was deleted, so these task configurations are no longer needed. If a connector of the same name is created later, it gets configurations of
    // its own.
    if (entry === undefined) return;
    const taskConfigs = Array.from({ length: taskCount }, (_, task) => written?.get(task));
    const isInconsistent = taskConfigs.includes(undefined);
    this.#connectors.set(name, {
      ...entry,
      taskConfigs: isInconsistent ? [] : (taskConfigs as Config[]),
      tasksOffset: offset,
      configOfTasks: isInconsistent ? null : runningConfigOf(entry),
      isInconsistent,
    });
  }

  #replayTarget(name: string, target: TargetState | null, offset: number): void {
    const found = { target: target ?? "STARTED", targetOffset: offset };
    if (target === null) this.#targets.delete(name);
    else this.#targets.set(name, found);
    const entry = this.#connectors.get(name);
    if (entry !== undefined) this.#connectors.set(name, { ...entry, ...found });
  }
}
