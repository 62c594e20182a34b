// Runs a sink connector without a cluster, for the tests of people who write one. The connector gets the test's records, and the result says up to which
// offsets it has stored them.
//
//   const run = await runSink(myConnector, { file: "out.txt" }, [{ value: "one" }, { value: "two" }]);
//   expect(readFileSync("out.txt", "utf8")).toBe("one\ntwo\n");
import { MemoryNoticeBoard, type Notice, type NoticeBoard } from "@blumfeld/service/notices";
import { type Config, RetriableError, type SinkConnector, type SinkTask } from "../api/connector.ts";
import type { TopicPartition } from "../api/partition.ts";
import type { SinkRecord } from "../api/record.ts";
import type { PluginSettings } from "../api/settings.ts";
import { startConnector } from "./start-connector.ts";
import { type LoggedLine, TestLogger } from "./test-logger.ts";

/**
 * A record that a test passes to a sink. Fields may be left out: the default topic is `test`, the default partition 0, offsets count up from 0, and everything
 * else is null.
 */
export type TestedRecord = Partial<Omit<SinkRecord, "original">>;

export interface SinkRunOptions {
  /** How often `put` is called again after a RetriableError. Default: 3. */
  readonly retriesMax?: number;
  /** The board of an earlier run. Default: an empty one. */
  readonly notices?: NoticeBoard;
}

export interface SinkRun {
  /** For each partition, the offset that a worker would have committed. */
  readonly committed: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[];
  /** The records that the task has refused, for the dead letter queue. */
  readonly reported: readonly { readonly record: SinkRecord; readonly error: unknown }[];
  /** The notices that stand at the end. */
  readonly notices: readonly Notice[];
  readonly log: readonly LoggedLine[];
}

/** Starts the connector and its first task, gives it the records, and closes it. Throws if settings are wrong or the task fails. */
export async function runSink<S extends PluginSettings>(
  connector: SinkConnector<S>,
  config: Config,
  given: readonly TestedRecord[],
  { notices = new MemoryNoticeBoard(), retriesMax = 3 }: SinkRunOptions = {},
): Promise<SinkRun> {
  const logger = new TestLogger();
  const started = await startConnector(connector, config, logger);
  const records = completed(given);
  const partitions = partitionsOf(records);
  const reported: { record: SinkRecord; error: unknown }[] = [];
  const stop = new AbortController();
  const committed = new Map<TopicPartition, number>();
  try {
    const task = await connector.startTask({
      connector: "test",
      task: 0,
      ...started.taskSettings(started.taskConfigs[0] ?? {}),
      logger,
      signal: stop.signal,
      notices,
      assignment: () => [...partitions.keys()],
      seek: () => {},
      pause: () => {},
      resume: () => {},
      requestCommit: () => {},
      report: async (record, error) => void reported.push({ record, error }),
    });
    try {
      await task.open?.([...partitions.keys()]);
      await putWithRetries(task, records, retriesMax);
      for (const [partition, offset] of await offsetsAfter(task, partitions)) committed.set(partition, offset);
      await task.close?.([...partitions.keys()]);
    } finally {
      stop.abort();
      await task.stop?.();
    }
  } finally {
    await started.close();
  }
  return {
    committed: [...committed].map(([place, offset]) => ({ ...place, offset })),
    reported,
    notices: notices.list(),
    log: logger.lines,
  };
}

/** Completes the records of a test: fields that the test has left out get their defaults. */
export function completed(given: readonly TestedRecord[]): readonly SinkRecord[] {
  const next = new Map<string, number>();
  return given.map((record) => {
    const { partition = 0, topic = "test" } = record;
    const place = `${topic}-${partition}`;
    const offset = record.offset ?? next.get(place) ?? 0;
    next.set(place, offset + 1);
    return {
      timestamp: null,
      timestampType: "none",
      keySchema: null,
      key: null,
      valueSchema: null,
      value: null,
      headers: [],
      ...record,
      topic,
      partition,
      offset,
      original: { topic, partition, offset },
    };
  });
}

/** Returns each partition of these records, with the offset after its last record. */
function partitionsOf(records: readonly SinkRecord[]): ReadonlyMap<TopicPartition, number> {
  const places = new Map<string, TopicPartition>();
  const offsets = new Map<TopicPartition, number>();
  for (const { offset, partition, topic } of records) {
    const name = `${topic}-${partition}`;
    const place = places.get(name) ?? { topic, partition };
    places.set(name, place);
    offsets.set(place, offset + 1);
  }
  return offsets;
}

async function putWithRetries(task: SinkTask, records: readonly SinkRecord[], retriesMax: number): Promise<void> {
  for (let retries = 0; ; retries++) {
    try {
      await task.put(records);
      return;
    } catch (error) {
      if (!(error instanceof RetriableError) || retries === retriesMax) throw error;
    }
  }
}

async function offsetsAfter(
  task: SinkTask,
  offsets: ReadonlyMap<TopicPartition, number>,
): Promise<ReadonlyMap<TopicPartition, number>> {
  if (task.preCommit !== undefined) return await task.preCommit(offsets);
  await task.flush?.();
  return offsets;
}
