// Makes this worker run the connectors and tasks that the group's leader has assigned to it. Each connector and task has a queue of its own, so that one that
// takes long to start or stop delays no other.
import { backoffMs, type Logger, OneAtATimePerKey, sleep, type Timers } from "@blumfeld/core/base";
import type { Config } from "../api/connector.ts";
import type { ClusterConfig, ConnectorEntry } from "../herder/cluster-config.ts";
import type { Membership } from "../herder/membership.ts";
import { planWork, type Running } from "../herder/plan.ts";
import { connectorItem, taskItem, taskOf, type WorkItem } from "../herder/work.ts";
import { TaskSuperseded } from "../runtime/base/task-control.ts";
import type { ConnectRuntime, TaskId, TaskStart } from "../runtime/runtime.ts";
import { runningConfigOf } from "../settings/source-default.ts";

/** Operations that only the leader of the workers' group can carry out. */
export interface LeaderCalls {
  /** `configOffset`: the offset of the connector's configuration from which the tasks were made. */
  setTaskConfigs(connector: string, taskConfigs: readonly Config[], configOffset: number): Promise<void>;
  /** Fences the producers of the connector's previous tasks, so that its newest tasks can start. */
  fence(connector: string): Promise<void>;
}

export interface WorkKeeperOptions {
  readonly config: ClusterConfig;
  readonly membership: Membership;
  readonly runtime: ConnectRuntime;
  readonly leader: LeaderCalls;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Whether the connector is a source with exactly-once delivery. The producers of its old tasks must then be fenced before new tasks start. */
  isExactlyOnce(entry: ConnectorEntry): boolean;
  /** Reads the config topic to its end. */
  catchUp(): Promise<void>;
  /** Called when a connector or task has stopped on this worker. */
  onStopped(item: WorkItem): void;
}

/** The shortest and the longest pause before a connector is asked for its tasks again after an error. */
const retryMsMin = 250;
const retryMsMax = 60_000;

/** Sends a connector's task configurations to the leader, and tries again until that succeeds. Each connector has at most one object of this type. */
interface Publication {
  readonly running: Running;
  /** Whether the tasks have changed since the connector was last asked for them. */
  isOutdated: boolean;
  /** Abort this to end the pause before the connector is asked for its tasks again. */
  waiting: AbortController;
}

export class WorkKeeper {
  readonly #options: WorkKeeperOptions;
  /** The connectors and tasks that run on this worker or are about to start. */
  readonly #running = new Map<WorkItem, Running>();
  readonly #changes = new OneAtATimePerKey<WorkItem>();
  readonly #publications = new Map<string, Publication>();
  #isClosed = false;

  constructor(options: WorkKeeperOptions) {
    this.#options = options;
  }

  has(item: WorkItem): boolean {
    return this.#running.has(item);
  }

  /**
   * Compares the connectors and tasks that run on this worker with those that should run here, and starts, stops or changes them accordingly. Returns before
   * that is done.
   */
  update(): void {
    const { config, membership } = this.#options;
    // There are two rounds, because a connector or task that has to start again is stopped in the first one and started in the second.
    for (let round = 0; round < 2 && !this.#isClosed; round++) {
      const { changeTargets, start, stop } = planWork(config, membership.work, this.#running);
      for (const item of stop) this.#stop(item);
      for (const { item, running } of changeTargets) this.#changeTarget(item, running);
      for (const { item, running } of start) this.#start(item, running);
    }
  }

  /** Resolves when the changes of these connectors and tasks that are in progress now, such as a stop, have ended. */
  async settled(items: Iterable<WorkItem>): Promise<void> {
    await Promise.all([...items].map((item) => this.#changes.settled(item)));
  }

  restart(items: Iterable<WorkItem>): void {
    for (const item of items) if (this.#running.has(item)) this.#stop(item);
    this.update();
  }

  /** Stops all connectors and tasks on this worker. Resolves when none runs any more. */
  async stopAll(): Promise<void> {
    for (const item of [...this.#running.keys()]) this.#stop(item);
    // Some connectors and tasks may already have been told to stop, for example because they were deleted, and still run.
    await this.#changes.allSettled();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.stopAll();
  }

  /** Asks a connector for its tasks and gives them to the leader. Tries again after an error, as long as the connector runs here. */
  async publishTasks(connector: string): Promise<void> {
    const running = this.#running.get(connectorItem(connector));
    if (running === undefined) return;
    const present = this.#publications.get(connector);
    if (present?.running === running) {
      present.isOutdated = true;
      present.waiting.abort();
      return;
    }
    const publication = { running, isOutdated: true, waiting: new AbortController() };
    this.#publications.set(connector, publication);
    await this.#publish(connector, publication);
  }

  async #publish(connector: string, publication: Publication): Promise<void> {
    const { leader, logger, runtime, timers } = this.#options;
    let failureCount = 0;
    while (publication.isOutdated) {
      if (this.#running.get(connectorItem(connector)) !== publication.running || this.#isClosed) break;
      publication.isOutdated = false;
      publication.waiting = new AbortController();
      try {
        // The runtime may still have the connector's previous configuration, whose tasks must not pass for the new one's.
        if (this.#options.config.connectors.get(connector)?.owner)
          await this.#changes.settled(connectorItem(connector));
        await leader.setTaskConfigs(connector, await runtime.taskConfigs(connector), publication.running.offset);
        failureCount = 0;
      } catch (error) {
        const waitMs = backoffMs(retryMsMin, retryMsMax, failureCount++);
        logger.warn({ connector, err: error, retryMs: waitMs }, "the connector's tasks could not be made");
        await sleep(timers, waitMs, publication.waiting.signal);
        publication.isOutdated = true;
      }
    }
    // No `await` may stand between the end of the loop and this line. During the `await`, `publishTasks` could mark this publication as outdated. The loop
    // would no longer notice, and the connector's new tasks would not be published.
    if (this.#publications.get(connector) === publication) this.#publications.delete(connector);
  }

  #stop(item: WorkItem): void {
    const { onStopped, runtime } = this.#options;
    this.#running.delete(item);
    const id = taskOf(item);
    this.#enqueue(item, async () => {
      await (id === null ? runtime.stopConnector(item) : runtime.stopTasks([id]));
      onStopped(item);
    });
  }

  #changeTarget(item: WorkItem, running: Running): void {
    const { runtime } = this.#options;
    const { target } = running;
    this.#running.set(item, running);
    const id = taskOf(item);
    this.#enqueue(item, async () => {
      if (id === null) {
        await runtime.setConnectorTarget(item, target);
        this.#publishIfStarted(item, running);
      } else if (target !== "STOPPED") await runtime.setTaskTarget(id, target);
    });
  }

  #start(item: WorkItem, running: Running): void {
    const { config, runtime } = this.#options;
    this.#running.set(item, running);
    const id = taskOf(item);
    const entry = config.connectors.get(id?.connector ?? item)!;
    this.#enqueue(item, async () => {
      if (id !== null) return this.#startTask(id, entry, running);
      await runtime.startConnector(item, entry.config, entry.target, entry.owner);
      this.#publishIfStarted(item, running);
    });
  }

  async #startTask(id: TaskId, entry: ConnectorEntry, { target }: Running): Promise<void> {
    const { isExactlyOnce, leader, runtime } = this.#options;
    const start: TaskStart = {
      id,
      connectorConfig: runningConfigOf(entry),
      owner: entry.owner,
      taskConfig: entry.taskConfigs[id.task]!,
      target: target === "PAUSED" ? "PAUSED" : "STARTED",
    };
    if (!isExactlyOnce(entry)) return runtime.startTask(start);
    let isFenced = false;
    const fence = async (): Promise<void> => {
      if (!isFenced) await leader.fence(entry.name);
      isFenced = true;
    };
    // An owner may lack the right to fence. The task then tries it again when it starts, so that its status shows the error.
    await fence().catch((error: unknown) => {
      if (entry.owner === null) throw error;
    });
    await runtime.startTask({ ...start, checkIsNewest: () => fence().then(() => this.#checkIsNewest(id, entry)) });
  }

  async #checkIsNewest(id: TaskId, { name, tasksOffset }: ConnectorEntry): Promise<void> {
    const { catchUp, config, membership } = this.#options;
    await catchUp();
    const isNewest = config.connectors.get(name)?.tasksOffset === tasksOffset && membership.work.has(taskItem(id));
    if (!isNewest) throw new TaskSuperseded(`task ${id.task} of connector ${name} was replaced by a newer one`);
  }

  #publishIfStarted(connector: string, running: Running): void {
    if (running.target === "STARTED" && this.#running.get(connector) === running) void this.publishTasks(connector);
  }

  #enqueue(item: WorkItem, work: () => Promise<void>): void {
    this.#changes.run(item, work).catch((error: unknown) => {
      // This error comes from the worker itself, for example because a leader could not be reached. Errors of connectors and tasks are reported by the runtime.
      this.#options.logger.error({ item: item.replace("\u0000", "-"), err: error }, "could not be started or stopped");
      this.#retryLater(item);
    });
  }

  /** Tries again later to start a connector or task that could not be started, unless it was stopped or changed in the meantime. */
  #retryLater(item: WorkItem): void {
    const running = this.#running.get(item);
    if (running === undefined) return;
    this.#options.timers.after(retryMsMin * 4, () => {
      if (this.#running.get(item) !== running || this.#isClosed) return;
      this.#running.delete(item);
      this.update();
    });
  }
}
