// Connectors for the runtime's tests: a source that reads a list of values, and a sink that keeps the records that it gets. The test controls what both do.
import { defineSink, defineSource, type SinkTask, type SourceTask } from "../../api/connector.ts";
import type { TopicPartition } from "../../api/partition.ts";
import type { SinkRecord, SourceRecord } from "../../api/record.ts";

/** A source connector with one source partition. Each offset is the number of values that were read so far. */
export class ListSource {
  /** The offsets that were passed to the task's `commit`. */
  readonly commits: number[] = [];
  readonly values: readonly string[];
  readonly batchSize: number;
  /** Called before each poll with the number of the next value. May throw. */
  beforePoll: (next: number) => Promise<void> | void = () => {};

  constructor(values: readonly string[], batchSize = 10) {
    this.values = values;
    this.batchSize = batchSize;
  }

  readonly connector = defineSource({
    kind: "source",
    name: "ListSource",
    version: "1",
    settings: {},
    exactlyOnceSupport: () => true,
    canDefineTransactionBoundaries: () => true,
    start: () => ({ taskConfigs: () => [{}] }),
    startTask: async ({ config, offsets, transaction }): Promise<SourceTask> => {
      const partition = { list: "only" };
      const [stored] = await offsets([partition]);
      let next = Number(stored?.next ?? 0);
      return {
        poll: async () => {
          await this.beforePoll(next);
          const first = next;
          const values = this.values.slice(first, first + this.batchSize);
          next += values.length;
          if (values.length === 0) await new Promise((resolve) => setTimeout(resolve, 20));
          else if (values.includes("abort")) transaction?.abort();
          else if (values.includes("commit")) transaction?.commit();
          return values.map(
            (value, index): SourceRecord => ({
              topic: config.topic!,
              partition: null,
              timestamp: null,
              keySchema: null,
              key: null,
              valueSchema: null,
              value,
              headers: [],
              sourcePartition: partition,
              sourceOffset: { next: first + index + 1 },
            }),
          );
        },
        commit: (committed) => void this.commits.push(Number(committed.at(-1)!.offset!.next)),
      };
    },
  });
}

export class ListSink {
  /** The calls that the sink task got, in order: `open a-0`, `put 3`, `flush`, `close a-0`. */
  readonly events: string[] = [];
  readonly values: string[] = [];
  /** A test can set this function. It is called before the sink takes records, and if it throws, the sink does not accept them. */
  beforePut: (records: readonly SinkRecord[]) => Promise<void> | void = () => {};
  beforeFlush: () => Promise<void> | void = () => {};
  tasksMax = 1;

  readonly connector = defineSink({
    kind: "sink",
    name: "ListSink",
    version: "1",
    settings: {},
    start: () => ({ taskConfigs: () => Array.from({ length: this.tasksMax }, () => ({})) }),
    startTask: ({ report, task }): SinkTask => {
      const names = (partitions: readonly TopicPartition[]): string =>
        partitions.map(({ partition, topic }) => `${topic}-${partition}`).join(" ");
      const note = (event: string): void => void this.events.push(`${task}: ${event}`);
      return {
        open: (partitions) => note(`open ${names(partitions)}`),
        put: async (records) => {
          if (records.length === 0) return;
          await this.beforePut(records);
          for (const record of records) {
            if (record.value === "refused") await report!(record, new RangeError("no such row"));
            else if (record.value === "forgotten") void report!(record, new RangeError("no such row"));
            else this.values.push(String(record.value));
          }
          note(`put ${records.length}`);
        },
        flush: async () => {
          await this.beforeFlush();
          note("flush");
        },
        close: (partitions) => note(`close ${names(partitions)}`),
      };
    },
  });
}
