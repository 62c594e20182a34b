// A worker of Kafka Connect: carries out what users request through the REST API, writes changed configurations to the config topic if it leads the group, and
// keeps its share of the connectors and tasks running.

import { type Clock, type Logger, OneAtATime, OneAtATimePerKey, type Random, type Timers } from "@blumfeld/core/base";
import type { Owner } from "@blumfeld/service";
import type { NoticeStore } from "@blumfeld/service/notices";
import type { Config, SourceOffset } from "../api/connector.ts";
import * as changes from "../herder/changes.ts";
import type { ClusterConfig, ConnectorEntry } from "../herder/cluster-config.ts";
import { Membership } from "../herder/membership.ts";
import { partsToRestart } from "../herder/plan.ts";
import { connectorItem, connectorOf, isTask, taskItem, taskOf, type WorkItem } from "../herder/work.ts";
import { sinkOffsetsByName } from "../runtime/connector-offsets-api.ts";
import type { ConnectRuntime, PassingNotice, RuntimeListener, TargetState, TaskId } from "../runtime/runtime.ts";
import { asksExactlyOnce } from "../settings/connector-settings.ts";
import { runningConfigOf, type SourceDefault } from "../settings/source-default.ts";
import type { ConfigRecord, RestartRequest } from "../topics/config-records.ts";
import type { RunState, StatusRecord } from "../topics/status-records.ts";
import type { ConfigLog } from "./config-log.ts";
import { SessionKeyRenewal, type SessionKeyRules } from "./session-key-renewal.ts";
import type { StatusLog } from "./status-log.ts";
import { type LeaderCalls, WorkKeeper } from "./work-keeper.ts";
import { canWork } from "./worker-health.ts";

export interface WorkerFacts extends SessionKeyRules {
  /** This worker's address, as statuses contain it: HOST:PORT. */
  readonly workerId: string;
  /** Standalone mode, where the connectors are created again after each start. */
  readonly isAlone?: boolean;
  /** Whether old tasks of sources are fenced (`exactly.once.source.support=enabled`). */
  readonly isExactlyOnce: boolean;
  /** `topic.tracking.enable`: whether the status topic records which topics each connector uses. */
  readonly tracksTopics: boolean;
}

export interface WorkerParts {
  readonly facts: WorkerFacts;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** While another worker leads the group: asks it to do what only the leader may do. */
  readonly leader: LeaderCalls;
  /** The type and version of the connector with this configuration. Null if it is unknown here. */
  connectorOf(config: Config): { readonly type: "source" | "sink"; readonly version: string } | null;
  /** Starts a rebalance of the workers' group, so that the leader rebalances the connectors and tasks. */
  shareAgain(reason: string): void;
  /** Called when the level of a logger was set for all workers. */
  onLoggerLevel(namespace: string, level: string): void;
}

export class Worker {
  readonly membership = new Membership();
  readonly #parts: WorkerParts;
  #configLog!: ConfigLog;
  #statusLog!: StatusLog;
  #runtime!: ConnectRuntime;
  #keeper!: WorkKeeper;
  #generation = 0;
  /** Whether the group has chosen this worker to lead. `#isLeader` becomes true a little later, when this worker may write to the config topic. */
  #isChosen = false;
  #isLeader = false;
  /** Whether the group has given this worker its share of the work at least once. */
  #hasJoined = false;
  /** Runs the changes of the connectors' configurations one after another, because each must see what the previous one has changed. */
  readonly #writes = new OneAtATime();
  /**
   * Runs the fencings of exactly-once sources. Each connector has only one fencing at a time. All tasks of a connector ask for a fencing when they start, but
   * only the first request has to be carried out. If two were carried out at the same time, the second could fence tasks that have started after the first.
   */
  readonly #fencings = new OneAtATimePerKey<string>();
  readonly #sessionKey: SessionKeyRenewal;
  /** Whether the config topic was read to its end. Requests for restarts that were written to it before this worker started are ignored. */
  #isLive = false;

  constructor(parts: WorkerParts) {
    const { clock, facts, logger, random, timers } = parts;
    this.#parts = parts;
    this.#sessionKey = new SessionKeyRenewal({
      rules: facts,
      clock,
      timers,
      random,
      logger,
      isInUse: () => this.config.connectors.size > 0,
      present: () => this.config.sessionKey,
      write: (sessionKey) => this.change(() => [{ kind: "session-key", sessionKey }]),
    });
  }

  get config(): ClusterConfig {
    return this.#configLog.state;
  }

  /** The name of a connector's owner. Null if it has none, or while the worker starts. */
  ownerOf(connector: string): string | null {
    return this.#isLive ? (this.config.connectors.get(connector)?.owner?.name ?? null) : null;
  }

  get statuses(): StatusLog["statuses"] {
    return this.#statusLog.statuses;
  }

  get notices(): NoticeStore {
    return this.#statusLog.notices;
  }

  /** Resolves with `notices`, when it has what other workers have stored so far. */
  async currentNotices(): Promise<NoticeStore> {
    await this.#statusLog.readToEnd();
    return this.notices;
  }

  /** Whether this worker leads the group. Only the leader writes changes of connectors to the config topic. */
  get isLeader(): boolean {
    return this.#isLeader;
  }

  /** The URL of the worker that leads the group. Null if there is no leader, or if the group has chosen this worker as its leader. */
  get leaderUrl(): string | null {
    return this.#isChosen ? null : this.membership.latest?.leaderUrl || null;
  }

  get runtime(): ConnectRuntime {
    return this.#runtime;
  }

  /**
   * What the runtime calls when the state of a connector or task has changed, when a connector needs other tasks, or when a topic is used. The runtime gets
   * this object when it is made.
   */
  get listener(): RuntimeListener {
    return {
      onConnectorState: (connector, state, trace) => this.#report(connectorItem(connector), state, trace),
      onTaskState: (id, state, trace, notice) => this.#report(taskItem(id), state, trace, notice),
      onTaskReconfiguration: (connector) => void this.#keeper.publishTasks(connector),
      onTopicUsed: (id, topic) => this.#noteTopic(id, topic),
    };
  }

  /** Sets the parts that are created after the worker, because they need the worker themselves. */
  begin(configLog: ConfigLog, statusLog: StatusLog, runtime: ConnectRuntime): void {
    const { leader, logger, timers } = this.#parts;
    this.#configLog = configLog;
    this.#statusLog = statusLog;
    this.#runtime = runtime;
    this.#keeper = new WorkKeeper({
      config: configLog.state,
      membership: this.membership,
      runtime,
      timers,
      logger,
      leader: {
        setTaskConfigs: (connector, configs, configOffset) =>
          (this.#isLeader ? this : leader).setTaskConfigs(connector, configs, configOffset),
        fence: (connector) => (this.#isLeader ? this.fence(connector) : leader.fence(connector)),
      },
      isExactlyOnce: (entry) => this.#isExactlyOnce(runningConfigOf(entry)),
      catchUp: () => configLog.readToEnd(),
      onStopped: (item) => this.#reportStopped(item),
    });
    this.#isLive = true;
  }

  /** Called for each record of the config topic, after the state was updated with it. */
  onRecord(record: ConfigRecord): void {
    if (record.kind === "logger") this.#parts.onLoggerLevel(record.namespace, record.level);
    if (!this.#isLive) return;
    if (record.kind === "restart") this.#restartParts(record.connector, record.request);
    if (record.kind === "connector" && record.config === null && this.#isLeader) this.#forgetStatuses(record.connector);
    this.#keeper.update();
    if (this.membership.mustShareAgain(this.config))
      this.#parts.shareAgain("the connectors or their tasks have changed");
  }

  /** Called after a rebalance, when the group has divided the connectors and tasks among its workers. */
  async onAssigned({
    generation,
    isLeader,
  }: {
    readonly generation: number;
    readonly isLeader: boolean;
  }): Promise<void> {
    this.#generation = generation;
    this.#hasJoined = true;
    this.#isChosen = isLeader;
    if (isLeader && !this.#isLeader) {
      await this.#configLog.lead();
      this.#isLeader = true;
      // The previous leader may have ended right after a deletion, or may be one of Apache Kafka's.
      if (this.#parts.facts.isAlone !== true) for (const owner of this.notices.owners) this.#forgetNotices(owner);
      this.#parts.logger.info({ generation }, "this worker leads: it writes the configurations for all of them");
    }
    this.#isLeader = isLeader;
    if (isLeader) await this.#sessionKey.begin();
    else this.#sessionKey.end();
    this.#keeper.update();
    if (this.membership.mustShareAgain(this.config))
      this.#parts.shareAgain("the connectors or their tasks have changed");
  }

  /** Stops those connectors and tasks of this worker that the leader gives to other workers. */
  async stop(items: readonly WorkItem[]): Promise<void> {
    this.#keeper.update();
    await this.#keeper.settled(items);
    await this.#statusLog.flush();
  }

  /** Stops every connector and task that this worker runs, because other workers may run them already. */
  async stopAll(): Promise<void> {
    this.#isChosen = false;
    this.#isLeader = false;
    this.#sessionKey.end();
    await this.#keeper.stopAll();
  }

  async close(): Promise<void> {
    this.#sessionKey.end();
    await this.#keeper.close();
    await this.#runtime.close();
    await this.#statusLog.flush();
  }

  readToEnd(): Promise<void> {
    return this.#configLog.readToEnd();
  }

  /** Whether this worker can work. It may take up to `msMax` to find out. */
  async health(msMax: number): Promise<"starting" | "healthy" | "unhealthy"> {
    if (!this.#hasJoined) return "starting";
    const { logger, timers } = this.#parts;
    const isMember = (): boolean => this.membership.latest !== null;
    const readToEnd = (signal: AbortSignal): Promise<void> => this.#configLog.readToEnd(signal);
    return (await canWork({ timers, logger, isMember, readToEnd }, msMax)) ? "healthy" : "unhealthy";
  }

  /**
   * Lets `decide` make a change from the newest state of the connectors, and writes the resulting records to the config topic. Only the leader of the workers
   * may call this.
   */
  change(decide: (state: ClusterConfig) => readonly ConfigRecord[]): Promise<void> {
    return this.#writes.run(async () => {
      if (!this.#isLeader)
        throw new changes.HerderError(409, "This worker does not lead any more. Send the request again.");
      await this.#configLog.write(decide(this.config));
    });
  }

  /** What to store beside a new configuration. A connector that was stored without it keeps its guarantee. */
  async sourceDefaultOf(connector: string, config: Config, owner: Owner | null): Promise<SourceDefault | undefined> {
    const before = this.config.connectors.get(connector);
    if (before !== undefined && before.sourceDefault === undefined) return undefined;
    return this.#runtime.sourceDefaultOf?.(connector, config, owner, before?.sourceDefault);
  }

  setTarget(connector: string, target: TargetState): Promise<void> {
    return this.change((state) => changes.setTarget(state, connector, target));
  }

  setTaskConfigs(connector: string, taskConfigs: readonly Config[], configOffset: number | null): Promise<void> {
    return this.change((state) => changes.setTaskConfigs(state, connector, taskConfigs, configOffset));
  }

  /** Fences the producers of former tasks of an exactly-once source, before its newest tasks start. */
  fence(connector: string): Promise<void> {
    return this.#fencings.run(connector, () =>
      this.#fence(connector, (entry) => (this.config.needsFencing(entry) ? entry.taskConfigs.length : null)),
    );
  }

  /** Where a connector or task runs: `here`, or the URL of another worker. Null if no worker runs it, or if only the leader knows which one does. */
  placeOf(item: WorkItem): "here" | string | null {
    return this.#keeper.has(item) ? "here" : this.membership.urlOf(item);
  }

  restartHere(item: WorkItem): void {
    this.#report(item, "RESTARTING", null);
    this.#keeper.restart([item]);
  }

  async changeOffsets(connector: string, offsets: readonly SourceOffset[] | null): Promise<void> {
    const entry = changes.existing(this.config, connector);
    const { owner } = entry;
    const config = runningConfigOf(entry);
    if (this.#isExactlyOnce(config)) await this.#fencings.run(connector, () => this.#fence(connector, () => 0));
    if (offsets === null) await this.#runtime.resetOffsets(connector, config, owner);
    else await this.#runtime.alterOffsets(connector, config, offsets, owner);
    // The user has chosen where the connector goes on, so what lies before that is no gap.
    const notices = await this.currentNotices();
    if (offsets === null || this.#parts.connectorOf(config)?.type === "source") await notices.forgetMarks(connector);
    else await notices.moveMarks(connector, sinkOffsetsByName(offsets));
  }

  forgetTopics(connector: string): void {
    const topics = this.statuses.topicsOf(connector);
    this.#statusLog.write(topics.map((topic) => ({ kind: "topic", topic, connector, used: null })));
  }

  #isExactlyOnce(config: Config): boolean {
    const isOn = this.#parts.facts.isExactlyOnce || asksExactlyOnce(config);
    return isOn && this.#parts.connectorOf(config)?.type === "source";
  }

  async #fence(connector: string, countOf: (entry: ConnectorEntry) => number | null): Promise<void> {
    await this.change(() => []);
    const entry = changes.existing(this.config, connector);
    const taskCount = countOf(entry);
    if (taskCount === null) return;
    const before = this.config.fencedTaskCount(connector) ?? 0;
    if (before > 0) await this.#runtime.fenceTasks(connector, entry.config, before, entry.owner);
    await this.change(() => [{ kind: "fencing", connector, taskCount }]);
  }

  #restartParts(connector: string, request: RestartRequest): void {
    const entry = this.config.connectors.get(connector);
    if (entry === undefined) return;
    const parts = partsToRestart(entry, request, (item) => this.statuses.of(item)?.state === "FAILED");
    const own = parts.filter((item) => this.#keeper.has(item));
    for (const item of own) this.#report(item, "RESTARTING", null);
    this.#keeper.restart(own);
  }

  #report(item: WorkItem, state: RunState, trace: string | null, notice?: PassingNotice): void {
    const config = this.config.connectors.get(connectorOf(item))?.config;
    if (config === undefined) return;
    const version = this.#parts.connectorOf(config)?.version ?? null;
    const { workerId } = this.#parts.facts;
    const status = { state, trace, workerId, generation: this.#generation, version, ...(notice && { notice }) };
    this.#statusLog.write([recordOf(item, status)]);
  }

  #reportStopped(item: WorkItem): void {
    // This worker may have been out of the group for a while, and another worker may run this connector or task by now. In this case, keep the status that the
    // other worker has written.
    const status = this.statuses.of(item);
    const isElsewhere = status !== null && status.workerId !== this.#parts.facts.workerId;
    if (isElsewhere && status.generation > this.#generation) return;
    const entry = this.config.connectors.get(connectorOf(item));
    const exists = entry !== undefined && (taskOf(item)?.task ?? -1) < entry.taskConfigs.length;
    if (exists) this.#report(item, "UNASSIGNED", null);
    else this.#statusLog.write([recordOf(item, null)]);
    // A task may have raised a notice that the leader had not read when it deleted the connector.
    this.#forgetNotices(connectorOf(item));
  }

  /**
   * Deletes the statuses of a deleted connector and of its tasks. The leader does this because other workers delete only the statuses of connectors and tasks
   * that they run themselves, and some may run on no worker.
   */
  #forgetStatuses(connector: string): void {
    const tasks = this.statuses.tasksOf(connector).map((task) => taskItem({ connector, task }));
    this.#statusLog.write([connectorItem(connector), ...tasks].map((item) => recordOf(item, null)));
    this.forgetTopics(connector);
    this.#forgetNotices(connector);
  }

  /** Does nothing if the connector exists. */
  #forgetNotices(connector: string): void {
    if (this.config.connectors.has(connector)) return;
    const { logger } = this.#parts;
    this.notices
      .forget(connector)
      .catch((err: unknown) => logger.warn({ connector, err }, "the notices of a deleted connector were not deleted"));
  }

  #noteTopic({ connector, task }: TaskId, topic: string): void {
    if (!this.#parts.facts.tracksTopics || this.statuses.topicsOf(connector).includes(topic)) return;
    const used = { topic, connector, task, discoveredMs: this.#parts.clock.wallMs() };
    this.#statusLog.write([{ kind: "topic", topic, connector, used }]);
  }
}

function recordOf(item: WorkItem, status: Extract<StatusRecord, { kind: "task" }>["status"]): StatusRecord {
  return isTask(item) ? { kind: "task", id: taskOf(item)!, status } : { kind: "connector", connector: item, status };
}
