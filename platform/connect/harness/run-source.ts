// Runs a source connector without a cluster, for the tests of people who write one. The result has the records that the connector reads, and the offsets at
// which it would continue.
//
//   const run = await runSource(myConnector, { url: "http://127.0.0.1:3000" }, { recordsMax: 3 });
//   expect(run.records.map(({ value }) => value)).toEqual(["one", "two", "three"]);
import { MemoryNoticeBoard, type Notice, type NoticeBoard } from "@blumfeld/service/notices";
import type { Config, SourceConnector, SourceOffset, SourceTask } from "../api/connector.ts";
import type { Position, SourceRecord } from "../api/record.ts";
import type { PluginSettings } from "../api/settings.ts";
import { checkValue } from "../data/check-value.ts";
import { sameValue } from "../data/equality.ts";
import { startConnector } from "./start-connector.ts";
import { type LoggedLine, TestLogger } from "./test-logger.ts";

export interface SourceRunOptions {
  /** Offsets that an earlier run has stored. */
  readonly offsets?: readonly SourceOffset[];
  /** The run ends when there are this many records. Default: 1000. */
  readonly recordsMax?: number;
  /** The run also ends when `poll` has returned nothing this often in a row. Default: 3. */
  readonly emptyPollsMax?: number;
  /** The board of an earlier run. Default: an empty one. */
  readonly notices?: NoticeBoard;
}

export interface SourceRun {
  readonly records: readonly SourceRecord[];
  /** The offsets that a worker would have stored: the last one of each source partition. */
  readonly offsets: readonly SourceOffset[];
  readonly taskConfigs: readonly Config[];
  /** The notices that stand at the end. */
  readonly notices: readonly Notice[];
  readonly log: readonly LoggedLine[];
}

/** Starts the connector and all its tasks one after another, and closes them. Throws if settings, a task or a record are wrong. */
export async function runSource<S extends PluginSettings>(
  connector: SourceConnector<S>,
  config: Config,
  options: SourceRunOptions = {},
): Promise<SourceRun> {
  const logger = new TestLogger();
  const started = await startConnector(connector, config, logger);
  const { notices = new MemoryNoticeBoard() } = options;
  const records: SourceRecord[] = [];
  const stored: SourceOffset[] = [...(options.offsets ?? [])];
  try {
    for (const [index, own] of started.taskConfigs.entries()) {
      const stop = new AbortController();
      const task = await connector.startTask({
        connector: "test",
        task: index,
        ...started.taskSettings(own),
        logger,
        signal: stop.signal,
        notices,
        destinations: { topicOf: ({ topic }) => topic, isCompacted: async () => false },
        offsets: async (partitions) =>
          partitions.map((wanted) => stored.find(({ partition }) => sameValue(partition, wanted))?.offset ?? null),
      });
      try {
        await pollAll(task, records, options);
        for (const { sourceOffset, sourcePartition } of records) store(stored, sourcePartition, sourceOffset);
        await task.commit?.(stored);
      } finally {
        stop.abort();
        await task.close?.();
      }
    }
  } finally {
    await started.close();
  }
  return { records, offsets: stored, taskConfigs: started.taskConfigs, notices: notices.list(), log: logger.lines };
}

async function pollAll(task: SourceTask, records: SourceRecord[], options: SourceRunOptions): Promise<void> {
  const { emptyPollsMax = 3, recordsMax = 1000 } = options;
  for (let emptyPolls = 0; emptyPolls < emptyPollsMax && records.length < recordsMax;) {
    const polled = await task.poll();
    emptyPolls = polled.length === 0 ? emptyPolls + 1 : 0;
    for (const record of polled) {
      if (record.keySchema !== null) checkValue(record.keySchema, record.key, "the key");
      if (record.valueSchema !== null) checkValue(record.valueSchema, record.value);
      const place = { topic: record.topic, partition: record.partition ?? 0, offset: records.length };
      records.push(record);
      task.committed?.(record, place);
    }
  }
}

function store(stored: SourceOffset[], partition: Position, offset: Position): void {
  const place = stored.findIndex((each) => sameValue(each.partition, partition));
  if (place < 0) stored.push({ partition, offset });
  else stored[place] = { partition, offset };
}
