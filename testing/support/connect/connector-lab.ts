// Runs the tasks of a connector without a worker and without Kafka: a test hands over records and looks at those that come back.
import {
  type Config,
  type Position,
  RetriableError,
  type Schema,
  type SinkConnector,
  type SinkRecord,
  type SinkTask,
  type SourceConnector,
  type SourceRecord,
  type SourceTask,
} from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import { parseSettings, withPresentNames } from "@blumfeld/core/settings";

export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => silentLogger,
};

/** Checks the configuration as a worker does. Throws an error with all problems. */
async function checked(connector: SourceConnector | SinkConnector, config: Config) {
  const outcome = parseSettings(connector.settings, config);
  const problems = outcome.ok ? ((await connector.validate?.(outcome.settings, config)) ?? []) : outcome.problems;
  if (!outcome.ok || problems.length > 0) throw new Error(problems.map(({ message }) => message).join("\n"));
  return outcome.settings;
}

/** Repeats a call after a RetriableError, as a worker does. */
async function patiently<Result>(call: () => Promise<Result> | Result): Promise<Result> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof RetriableError)) throw error;
    }
  }
}

export interface SinkLab extends AsyncDisposable {
  readonly task: SinkTask;
  /** Passes the records to the sink task, and repeats the call as long as the task asks for that with a RetriableError. */
  put(records: readonly SinkRecord[]): Promise<void>;
  /** The records that the sink could not write and has reported, with their errors. */
  readonly reported: { readonly record: SinkRecord; readonly message: string }[];
}

export async function startSink(
  connector: SinkConnector,
  written: Config,
  options: { readonly hasDeadLetters?: boolean } = {},
): Promise<SinkLab> {
  const config = withPresentNames(connector.settings, written);
  const settings = await checked(connector, config);
  const ended = new AbortController();
  const reported: SinkLab["reported"] = [];
  const report = async (record: SinkRecord, error: unknown): Promise<void> =>
    void reported.push({ record, message: (error as Error).message });
  const task = await connector.startTask({
    connector: "lab",
    task: 0,
    settings,
    config,
    logger: silentLogger,
    signal: ended.signal,
    assignment: () => [],
    seek() {},
    pause() {},
    resume() {},
    requestCommit() {},
    report: options.hasDeadLetters === true ? report : null,
  });
  return {
    task,
    reported,
    async put(records) {
      await patiently(() => task.put(records));
      await task.flush?.();
    },
    async [Symbol.asyncDispose]() {
      ended.abort();
      await task.stop?.();
    },
  };
}

export interface SourceLab extends AsyncDisposable {
  readonly task: SourceTask;
  /** Polls until there are this many records, or until `pollsMax` polls in a row have brought none. */
  read(count: number, pollsMax?: number): Promise<SourceRecord[]>;
}

/** Starts the first of the connector's tasks. `stored` are the offsets that an earlier run has left, by source partition. */
export async function startSource(
  connector: SourceConnector,
  written: Config,
  stored: readonly { readonly partition: Position; readonly offset: Position }[] = [],
): Promise<SourceLab> {
  const config = withPresentNames(connector.settings, written);
  const settings = await checked(connector, config);
  const ended = new AbortController();
  const common = { connector: "lab", settings, logger: silentLogger };
  const started = await connector.start({ ...common, config, requestTaskReconfiguration() {}, fail() {} });
  const [taskConfig] = await started.taskConfigs(1);
  await started.close?.();
  const task = await connector.startTask({
    ...common,
    config: { ...config, ...taskConfig },
    task: 0,
    signal: ended.signal,
    offsets: async (partitions) =>
      partitions.map((partition) => {
        const key = JSON.stringify(partition);
        return stored.find((entry) => JSON.stringify(entry.partition) === key)?.offset ?? null;
      }),
  });
  return {
    task,
    async read(count, pollsMax = 3) {
      const records: SourceRecord[] = [];
      for (let empty = 0; records.length < count && empty < pollsMax;) {
        const polled = await patiently(() => task.poll());
        records.push(...polled);
        empty = polled.length === 0 ? empty + 1 : 0;
      }
      return records;
    },
    async [Symbol.asyncDispose]() {
      ended.abort();
      await task.close?.();
    },
  };
}

/** Makes records of one partition, with offsets from 0 on. */
export function recordMaker(topic: string) {
  let offset = 0;
  return (
    value: unknown,
    details: { readonly schema?: Schema; readonly key?: unknown; readonly keySchema?: Schema } = {},
  ): SinkRecord => {
    const place = { topic, partition: 0, offset: offset++ };
    return {
      ...place,
      timestamp: 1_700_000_000_000,
      timestampType: "create",
      keySchema: details.keySchema ?? null,
      key: details.key ?? null,
      valueSchema: value === null ? null : (details.schema ?? null),
      value,
      headers: [],
      original: place,
    };
  };
}
