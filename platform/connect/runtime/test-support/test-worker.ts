// A worker for tests of connectors and of the runtime: starts a connector with its tasks, and remembers the states that they report.
import type { Message } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import type { Config, SinkConnector, SourceConnector } from "../../api/connector.ts";
import type { SinkRecord } from "../../api/record.ts";
import { type Pipelines, StageError } from "../../pipeline/index.ts";
import { PluginTable } from "../../plugins/index.ts";
import type { ConnectRuntime, RuntimeListener, TaskId } from "../runtime.ts";
import { openRuntime, type RuntimeOptions } from "../worker-runtime.ts";

/** Stands in for converters and transforms in tests: keys and values are text, a value that begins with `bad` is refused, and the value `drop` is dropped. */
const textPipelines: Pipelines = {
  source: () => ({
    toKafka({ headers: _, key, topic, value }) {
      if (value === "drop") return null;
      if (String(value).startsWith("bad"))
        throw new StageError("TRANSFORMATION", "Picky", new TypeError("a bad value"));
      return { topic, key: key as string | null, value: value as string | null };
    },
  }),
  sink: () => ({
    fromKafka(message: Message): SinkRecord | null {
      const { offset, partition, timestamp, topic } = message;
      const key = message.keyText();
      const value = message.valueText();
      if (value === "drop") return null;
      if (value?.startsWith("bad")) throw new StageError("VALUE_CONVERTER", "Picky", new TypeError("a bad value"));
      const schemas = { keySchema: null, valueSchema: null, headers: [] };
      return {
        ...schemas,
        topic,
        partition,
        offset,
        timestamp,
        timestampType: "create",
        key,
        value,
        original: message,
      };
    },
  }),
};

export interface StateReport {
  readonly task: string;
  readonly state: string;
  readonly trace: string | null;
}

export class TestWorker implements AsyncDisposable {
  readonly runtime: ConnectRuntime;
  readonly reports: readonly StateReport[];
  readonly topics: ReadonlySet<string>;
  #tasks: TaskId[] = [];

  private constructor(runtime: ConnectRuntime, reports: readonly StateReport[], topics: ReadonlySet<string>) {
    this.runtime = runtime;
    this.reports = reports;
    this.topics = topics;
  }

  static async start(
    bootstrap: string,
    plugins: readonly (SourceConnector | SinkConnector)[],
    properties: Config = {},
    options: Partial<RuntimeOptions> = {},
  ): Promise<TestWorker> {
    const reports: StateReport[] = [];
    const topics = new Set<string>();
    const listener: RuntimeListener = {
      onConnectorState: (task, state, trace) => void reports.push({ task, state, trace }),
      onTaskState: ({ connector, task }, state, trace) =>
        void reports.push({ task: `${connector}-${task}`, state, trace }),
      onTaskReconfiguration: () => {},
      onTopicUsed: (_, topic) => void topics.add(topic),
    };
    const runtime = await openRuntime({
      workerConfig: {
        "bootstrap.servers": bootstrap,
        "group.id": "test",
        "offset.flush.interval.ms": "100",
        "blumfeld.task.restart.delay.ms": "10",
        ...properties,
      },
      cluster: { bootstrapServers: bootstrap },
      plugins: new PluginTable(plugins),
      pipelines: textPipelines,
      listener,
      logger: silentLogger,
      clock: systemClock,
      timers: systemTimers,
      ...options,
    });
    return new TestWorker(runtime, reports, topics);
  }

  /** Starts the connector and all of its tasks. */
  async run(name: string, config: Config, checkIsNewest?: () => Promise<void>): Promise<readonly Config[]> {
    await this.runtime.startConnector(name, config, "STARTED");
    const configs = await this.runtime.taskConfigs(name);
    for (const [task, taskConfig] of configs.entries()) {
      const id = { connector: name, task };
      this.#tasks.push(id);
      await this.runtime.startTask({ id, connectorConfig: config, taskConfig, target: "STARTED", checkIsNewest });
    }
    return configs;
  }

  /** Ends the connector and its tasks. */
  async stop(name: string): Promise<void> {
    await this.runtime.stopTasks(this.#tasks.filter(({ connector }) => connector === name));
    this.#tasks = this.#tasks.filter(({ connector }) => connector !== name);
    await this.runtime.stopConnector(name);
  }

  stateOf(task: string): StateReport | undefined {
    return this.reports.findLast((report) => report.task === task);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.runtime.close();
  }
}
