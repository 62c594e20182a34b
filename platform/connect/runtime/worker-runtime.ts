// Runs a worker's connectors and tasks. The herder, which decides what runs on which worker, uses it through the interface in runtime.ts. All tasks share this
// process, but each has its own clients, and starts, fails and stops by itself.

import { Producer } from "@blumfeld/client";
import { type Meter, timedOut, within } from "@blumfeld/core/base";
import type { Guarantee } from "@blumfeld/core/freshness";
import { problem, SettingsRefused } from "@blumfeld/core/settings";
import { FileDisk } from "@blumfeld/host/disk";
import type { Owner } from "@blumfeld/service";
import { NoticeStore } from "@blumfeld/service/notices";
import type { Config, SourceOffset } from "../api/connector.ts";
import type { TableResyncs } from "../api/resync.ts";
import { createPipelines } from "../pipeline/index.ts";
import type { PluginTable } from "../plugins/index.ts";
import { runtimeSettings } from "../settings/runtime-settings.ts";
import type { SourceDefault, StoredConfig } from "../settings/source-default.ts";
import type { TaskControl } from "./base/task-control.ts";
import { TaskCounts } from "./base/task-counts.ts";
import {
  actingAs,
  checkPlaces,
  connectorOf,
  readSettings,
  restartLimits,
  taskClient,
  type WorkerParts,
} from "./base/worker-parts.ts";
import { refusedOverrides, sourceProducerOptions, transactionalIdOf } from "./clients/client-settings.ts";
import { secretsOf } from "./config/secrets.ts";
import { connectorGuarantee } from "./connector-guarantee.ts";
import { ConnectorOffsetsApi } from "./connector-offsets-api.ts";
import { Restarts } from "./errors/restarts.ts";
import { registerConnectMetrics } from "./metrics.ts";
import type { ConnectRuntime, OffsetPart, RuntimeListener, TargetState, TaskId, TaskStart } from "./runtime.ts";
import { runSinkTask } from "./sink/start-sink-task.ts";
import { findSourceDefault } from "./source/find-default.ts";
import { openOffsetFile } from "./source/offset-file-table.ts";
import { OffsetStore, offsetTopic } from "./source/offset-store.ts";
import { runSourceTask } from "./source/start-source-task.ts";
import { ManagedConnector } from "./tasks/managed-connector.ts";
import { ManagedTask } from "./tasks/managed-task.ts";

export interface RuntimeOptions
  extends Pick<WorkerParts, "cluster" | "connectorRights" | "watchCertificates" | "logger" | "clock" | "timers"> {
  /** The worker's properties, with placeholders replaced. */
  readonly workerConfig: Config;
  readonly plugins: PluginTable;
  readonly listener: RuntimeListener;
  /** Where the worker registers the metrics of its tasks. Default: nowhere. */
  readonly meter?: Meter;
  /** The pipelines that convert and transform the connectors' records. Default: those with the worker's plug-ins. */
  readonly pipelines?: WorkerParts["pipelines"];
  /** Default: the notices are only in memory. */
  readonly notices?: WorkerParts["notices"];
}

/** Reads the stored offsets, and resolves when connectors and tasks can start. */
export async function openRuntime(options: RuntimeOptions): Promise<ConnectRuntime> {
  const { clock, cluster, logger, plugins, timers, workerConfig: worker } = options;
  const settings = readSettings(runtimeSettings, worker);
  const topic = settings.get("offset.storage.topic");
  const file = worker["offset.storage.file.filename"] ?? "";
  const offsets =
    file === ""
      ? await OffsetStore.open({
          client: cluster,
          ...offsetTopic(topic, { settings, worker }),
          onError: (error) => logger.error({ topic, err: error }, "the offsets topic is no longer read"),
        })
      : OffsetStore.in((onRecord) => openOffsetFile(new FileDisk(), file, onRecord));
  const inMemory = NoticeStore.inDocument(null, { clock, logger });
  const parts: WorkerParts = {
    worker,
    settings,
    groupId: worker["group.id"] ?? "connect-cluster",
    cluster,
    connectorRights: options.connectorRights,
    watchCertificates: options.watchCertificates,
    plugins,
    pipelines: options.pipelines ?? createPipelines(worker, plugins),
    offsets,
    notices: options.notices ?? (async () => inMemory),
    logger,
    clock,
    timers,
  };
  const runtime = new WorkerRuntime(parts, options.listener);
  if (options.meter !== undefined) registerConnectMetrics(options.meter, () => runtime.measured());
  return runtime;
}

interface RunningTask {
  readonly task: ManagedTask;
  readonly kind: "source" | "sink";
  readonly counts: TaskCounts;
}

class WorkerRuntime implements ConnectRuntime {
  readonly #parts: WorkerParts;
  readonly #listener: RuntimeListener;
  readonly #offsets: ConnectorOffsetsApi;
  readonly #connectors = new Map<string, ManagedConnector>();
  readonly #tasks = new Map<string, RunningTask>();

  constructor(parts: WorkerParts, listener: RuntimeListener) {
    this.#parts = parts;
    this.#listener = listener;
    this.#offsets = new ConnectorOffsetsApi(parts, parts.logger);
  }

  async startConnector(name: string, config: Config, target: TargetState, owner: Owner | null = null): Promise<void> {
    await this.stopConnector(name);
    const { clock, logger, timers } = this.#parts;
    const connector = new ManagedConnector({
      name,
      config,
      owner,
      parts: this.#parts,
      listener: this.#listener,
      logger,
      clock,
      timers,
    });
    this.#connectors.set(name, connector);
    await this.#inTime(name, connector.setTarget(target));
  }

  async setConnectorTarget(name: string, target: TargetState): Promise<void> {
    const connector = this.#connectors.get(name);
    if (connector !== undefined) await this.#inTime(name, connector.setTarget(target));
  }

  async taskConfigs(name: string): Promise<readonly Config[]> {
    const connector = this.#connectors.get(name);
    if (connector === undefined) throw new Error(`connector ${name} does not run on this worker`);
    return connector.taskConfigs();
  }

  async stopConnector(name: string): Promise<void> {
    const connector = this.#connectors.get(name);
    this.#connectors.delete(name);
    if (connector !== undefined) await this.#inTime(name, connector.close());
  }

  async startTask(start: TaskStart): Promise<void> {
    const { id } = start;
    await this.stopTasks([id]);
    const counts = new TaskCounts(this.#parts.clock);
    try {
      const running = this.#taskOf(start, counts);
      this.#tasks.set(keyOf(id), running);
      running.task.start();
    } catch (error) {
      // The configuration is wrong. The task is not started again, because another attempt would fail in the same way.
      const trace = secretsOf(start.connectorConfig).trace(error);
      this.#parts.logger.error({ ...id, err: trace }, "the task cannot be started");
      this.#listener.onTaskState(id, "FAILED", trace);
    }
  }

  async setTaskTarget(id: TaskId, target: "STARTED" | "PAUSED"): Promise<void> {
    this.#tasks.get(keyOf(id))?.task.setPaused(target === "PAUSED");
  }

  resyncsOf(id: TaskId): TableResyncs | "none" | "not running" {
    const running = this.#tasks.get(keyOf(id));
    return running?.task.isRunning === true ? (running.counts.resyncs ?? "none") : "not running";
  }

  evidenceOf(id: TaskId) {
    const counts = this.#tasks.get(keyOf(id))?.counts;
    return counts === undefined ? null : { evidence: counts.evidence.report(), canProve: counts.canProve };
  }

  async sourceDefaultOf(name: string, config: Config, owner: Owner | null, before?: SourceDefault) {
    const connector = connectorOf(this.#parts.plugins, config);
    if (connector.kind !== "source") return undefined;
    return findSourceDefault(this.#parts, { name, connector, config, owner, before });
  }

  guaranteeOf(stored: StoredConfig): Guarantee | undefined {
    const { plugins, worker } = this.#parts;
    const connector = plugins.find("connector", stored.config["connector.class"] ?? "");
    return connector ? connectorGuarantee(connector, stored, worker) : undefined;
  }

  async stopTasks(ids: readonly TaskId[]): Promise<void> {
    const timeoutMs = this.#parts.settings.get("task.shutdown.graceful.timeout.ms");
    await Promise.all(
      ids.map(async (id) => {
        const key = keyOf(id);
        const running = this.#tasks.get(key);
        this.#tasks.delete(key);
        await running?.task.stop(timeoutMs);
      }),
    );
  }

  async fenceTasks(name: string, written: Config, taskCount: number, owner: Owner | null = null): Promise<void> {
    const { groupId, logger, plugins } = this.#parts;
    const acting = await actingAs(this.#parts, owner, written, connectorOf(plugins, written).settings);
    await acting.actor?.require(acting.config, ({ setting }) => setting.startsWith("producer.override."));
    const tasks = Array.from({ length: taskCount }, (_, task) => ({ connector: name, task }));
    await Promise.all(
      tasks.map(async (id) => {
        const client = taskClient(this.#parts, acting, "producer", id, acting.secrets.logger(logger));
        await using producer = new Producer(sourceProducerOptions(client, transactionalIdOf(groupId, name, id.task)));
        await producer.initTransactions();
      }),
    );
  }

  offsets(
    name: string,
    config: Config,
    owner: Owner | null = null,
    part: OffsetPart = "shared",
  ): Promise<readonly SourceOffset[]> {
    return this.#offsets.read(name, config, owner, part);
  }

  alterOffsets(
    name: string,
    config: Config,
    offsets: readonly SourceOffset[],
    owner: Owner | null = null,
  ): Promise<void> {
    return this.#offsets.change(name, config, offsets, owner);
  }

  async hasStoredOffsets(name: string): Promise<boolean> {
    await this.#parts.offsets.readToEnd();
    return this.#parts.offsets.all(name).some(({ offset }) => offset !== null);
  }

  resetOffsets(name: string, config: Config, owner: Owner | null = null): Promise<void> {
    return this.#offsets.change(name, config, null, owner);
  }

  /** Returns the facts about connectors and tasks from which the worker's metrics are made. */
  measured() {
    const tasks = [...this.#tasks.values()].map(({ counts, kind, task }) => ({
      id: task.id,
      kind,
      counts,
      isRunning: task.isRunning,
    }));
    return { connectorCount: this.#connectors.size, tasks };
  }

  async close(): Promise<void> {
    await this.stopTasks([...this.#tasks.values()].map(({ task }) => task.id));
    await Promise.all([...this.#connectors.keys()].map((name) => this.stopConnector(name)));
    await this.#parts.offsets.close();
  }

  /**
   * Waits until a connector has started or stopped, but no longer than a task may take to end (`task.shutdown.graceful.timeout.ms`). A connector that hangs,
   * for example because its database does not answer, would otherwise keep this worker out of the group's rebalances. The change goes on in the background.
   */
  async #inTime(connector: string, change: Promise<void>): Promise<void> {
    const { logger, settings, timers } = this.#parts;
    const timeoutMs = settings.get("task.shutdown.graceful.timeout.ms");
    if ((await within(timers, timeoutMs, change)) !== timedOut) return;
    logger.warn({ connector, timeoutMs }, "the connector takes long to start or stop; the worker does not wait for it");
  }

  #taskOf(
    { checkIsNewest = async () => {}, connectorConfig, id, owner = null, target, taskConfig }: TaskStart,
    counts: TaskCounts,
  ): RunningTask {
    const parts = this.#parts;
    const written = { ...connectorConfig, ...taskConfig };
    const connector = connectorOf(parts.plugins, written);
    const limits = restartLimits(written, parts.worker);
    refuseOverrides(parts.settings.get("connector.client.config.override.policy"), written);
    const options = {
      id,
      resolve: () => actingAs(parts, owner, written, connector.settings),
      stopMsMax: parts.settings.get("task.shutdown.graceful.timeout.ms"),
      restarts: new Restarts(limits),
      listener: this.#listener,
      logger: parts.logger,
      clock: parts.clock,
      timers: parts.timers,
      run: async (control: TaskControl) => {
        await checkPlaces(connector.settings, control, parts.worker);
        return connector.kind === "source"
          ? runSourceTask({ parts, connector, counts, checkIsNewest }, control)
          : runSinkTask({ parts, connector, counts }, control);
      },
    };
    return { task: new ManagedTask(options, target === "PAUSED"), kind: connector.kind, counts };
  }
}

/**
 * Throws if the connector overrides client settings that this worker does not allow. Another worker may have accepted the configuration, so it is checked here
 * too.
 */
function refuseOverrides(policy: string, config: Config): void {
  const refused = refusedOverrides(policy, config);
  if (refused.length === 0) return;
  const complaint = `is not allowed by connector.client.config.override.policy=${policy}`;
  throw new SettingsRefused(refused.map((name) => problem(name, null, complaint, "remove it")));
}

const keyOf = ({ connector, task }: TaskId): string => `${task}/${connector}`;
