// Reads rows with a source connector of Kafka Connect. All of the connector's tasks run in this process.

import {
  type Config,
  RetriableError,
  type SourceConnector,
  type SourceOffset,
  type SourceRecord,
  type SourceTask,
} from "@blumfeld/connect";
import { startConnector } from "@blumfeld/connect/embedded";
import { sleep } from "@blumfeld/core/base";
import { SqlError } from "../../errors.ts";
import type { RowInput } from "../../operators/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { ConnectedTable, ConnectorHost, Source, SourceOutput } from "../connector.ts";
import { connectForm } from "./connect-data.ts";

type Position = SourceRecord["sourceOffset"];

/** The shortest time between two polls of a task that has no records. */
const emptyPollMsMin = 50;
const retryMs = 1000;

/** Offsets may have bigints, such as a position in PostgreSQL's log, which JSON lacks. */
const withoutBigints = (_name: string, value: unknown): unknown =>
  typeof value === "bigint" ? { $bigint: `${value}` } : value;
const withBigints = (_name: string, value: unknown): unknown =>
  typeof value === "object" && value !== null && "$bigint" in value ? BigInt(value.$bigint as string) : value;

export interface ConnectSourceOptions {
  readonly connector: () => SourceConnector | Promise<SourceConnector>;
  readonly config: Config;
  /** Sends the rows that a record stands for. */
  readonly send: (record: SourceRecord, input: RowInput) => void;
  /** Awaited before each poll. Raises the notices about what was sent so far. */
  readonly tell?: () => Promise<void>;
  /** Whether the connector can continue after this offset without repeating records. Default: always. */
  readonly canResumeAt?: (offset: Position) => boolean;
  /** Whether the other system is told which records it may forget. Default: true. */
  readonly commits?: boolean;
  /** The offsets at which a job without a checkpoint begins. */
  readonly start?: readonly { readonly partition: Position; readonly offset: Position }[];
}

interface TaskProgress {
  /** Records that the query has received since the last checkpoint began. */
  readonly delivered: SourceRecord[];
  /** Records before a checkpoint that is not stored yet. */
  readonly covered: SourceRecord[];
  /**
   * Records that a checkpoint covers. Before the connector's task is asked for more records, it is told that these are committed, and they are removed from
   * this list.
   */
  readonly stored: SourceRecord[];
  /** The query has everything that the task's system had at this time. Infinity: the task has ended. */
  completeUpToMs: number | null;
  /** Whether the last poll has failed. */
  isFailing: boolean;
}

/** The records of each task are a split of the source. Returns the name of that split. */
const splitOf = (task: number): string => `task ${task}`;

export class ConnectSource implements Source {
  readonly #options: ConnectSourceOptions;
  readonly #host: ConnectorHost;
  /** The error of the last poll, of which the user was told. Null: that poll has succeeded. */
  #problem: string | null = null;
  readonly #noticed = new Set<string>();
  /** How far each source partition was read: the `sourceOffset` of its last record, by the JSON of its `sourcePartition`. */
  #offsets: Map<string, Position>;
  readonly #progress = new Map<SourceTask, TaskProgress>();

  constructor(options: ConnectSourceOptions, host: ConnectorHost) {
    this.#options = options;
    this.#host = host;
    this.#offsets = new Map(options.start?.map(({ offset, partition }) => [JSON.stringify(partition), offset]));
  }

  get isDivisible(): boolean {
    const { canResumeAt } = this.#options;
    return canResumeAt === undefined || [...this.#offsets.values()].every(canResumeAt);
  }

  async run(output: SourceOutput, signal: AbortSignal, saved: Uint8Array | null): Promise<void> {
    if (saved !== null)
      this.#offsets = new Map(JSON.parse(Buffer.from(saved).toString(), withBigints) as [string, Position][]);
    const { logger } = this.#host;
    output.report?.({ canProve: true });
    const connector = await this.#options.connector();
    const running = await startConnector(connector, this.#options.config, logger, connector.name);
    const tasks: SourceTask[] = [];
    try {
      for (const [task, own] of running.taskConfigs.entries()) {
        output.open(splitOf(task));
        tasks.push(
          await connector.startTask({
            connector: connector.name,
            task,
            ...running.taskSettings(own),
            logger,
            signal,
            notices: this.#host.notices,
            offsets: async (partitions) => partitions.map((each) => this.#offsets.get(JSON.stringify(each)) ?? null),
          }),
        );
      }
      output.report?.({
        canProve: tasks.every((task) => task.completeUpToMs !== undefined),
        intervalMs: Math.max(0, ...tasks.map((task) => task.pollIntervalMs ?? 0)),
      });
      await Promise.all(tasks.map((task, number) => this.#poll(task, number, output, signal)));
    } finally {
      await Promise.allSettled(tasks.map((task) => task.close?.()));
      await running.close();
    }
  }

  save(): Uint8Array {
    for (const { covered, delivered } of this.#progress.values())
      for (const each of delivered.splice(0)) covered.push(each);
    return Buffer.from(JSON.stringify([...this.#offsets], withoutBigints));
  }

  saved(): void {
    for (const { covered, stored } of this.#progress.values()) for (const each of covered.splice(0)) stored.push(each);
  }

  async #poll(task: SourceTask, number: number, output: SourceOutput, signal: AbortSignal): Promise<void> {
    const split = splitOf(number);
    const progress: TaskProgress = { delivered: [], covered: [], stored: [], completeUpToMs: null, isFailing: false };
    this.#progress.set(task, progress);
    let count = 0;
    while (!signal.aborted) {
      await this.#options.tell?.();
      if (progress.stored.length > 0) await tellStored(task, progress);
      const records = await this.#polled(task, progress, signal);
      this.#tellNotices(task, number);
      if (records.length === 0 && "hasEnded" in task && task.hasEnded === true)
        return this.#prove(progress, Number.POSITIVE_INFINITY, output);
      const timeMs = progress.isFailing ? progress.completeUpToMs : (task.completeUpToMs?.() ?? null);
      if (records.length === 0) {
        this.#prove(progress, timeMs, output);
        continue;
      }
      count += records.length;
      await output.deliver(split, count, (input) => {
        for (const record of records) {
          this.#options.send(record, input);
          this.#offsets.set(JSON.stringify(record.sourcePartition), record.sourceOffset);
        }
        if (this.#options.commits === false || (task.committed === undefined && task.commit === undefined)) return;
        for (const record of records) progress.delivered.push(record);
        if (task.committed === undefined) keepLastOfPartitions(progress.delivered);
      });
      this.#prove(progress, timeMs, output);
    }
  }

  /** Call this when the query has all records that a task has returned. The slowest task decides the table's mark. */
  #prove(progress: TaskProgress, completeUpToMs: number | null, output: SourceOutput): void {
    progress.completeUpToMs = completeUpToMs;
    const all = [...this.#progress.values()];
    const timeMs = Math.min(...all.map((each) => each.completeUpToMs ?? Number.NEGATIVE_INFINITY));
    output.report?.({
      mark: Number.isFinite(timeMs) ? { timeMs } : null,
      isFailing: all.some(({ isFailing }) => isFailing),
    });
  }

  /** Passes on what a worker would show in the task's status, such as changes that the database's log does not have. */
  #tellNotices(task: SourceTask, number: number): void {
    const report = task.report?.().notice ?? null;
    this.#host.onReport?.(number, report);
    for (const notice of report?.split("\n") ?? []) {
      // A notice that only has other numbers, such as a growing lag, is not new.
      const subject = notice.replaceAll(/\d+/g, "");
      if (!this.#noticed.has(subject)) this.#host.warn?.(notice);
      this.#noticed.add(subject);
    }
  }

  async #polled(task: SourceTask, progress: TaskProgress, signal: AbortSignal): Promise<readonly SourceRecord[]> {
    const { now, timers } = this.#host;
    const beganMs = now();
    let records: readonly SourceRecord[] = [];
    try {
      records = await task.poll();
      progress.isFailing = false;
      if (records.length > 0) this.#problem = null;
    } catch (error) {
      // A task that cannot resume would repeat records, so the whole job goes back to its last checkpoint.
      if (!(error instanceof RetriableError) || !this.isDivisible) throw error;
      if (error.message !== this.#problem) this.#host.warn?.(`a table cannot be read: ${error.message}. Still trying`);
      this.#problem = error.message;
      progress.isFailing = true;
      await sleep(timers, retryMs, signal);
    }
    // A task without records may answer at once. Without this pause it would be asked again and again, and nothing else could run.
    if (records.length === 0) await sleep(timers, Math.max(1, emptyPollMsMin - (now() - beganMs)), signal);
    return records;
  }
}

function keepLastOfPartitions(records: SourceRecord[]): void {
  const last = new Map(records.splice(0).map((record) => [JSON.stringify(record.sourcePartition), record]));
  for (const record of last.values()) records.push(record);
}

/**
 * Tells a task which of its records a checkpoint covers, so that the system they came from may forget them. The task must not be told earlier, because after a
 * failure all records since the last checkpoint are read again.
 */
async function tellStored(task: SourceTask, progress: TaskProgress): Promise<void> {
  const records = progress.stored.splice(0);
  const offsets = new Map<string, SourceOffset>();
  for (const record of records) {
    task.committed?.(record, null);
    const { sourceOffset: offset, sourcePartition: partition } = record;
    offsets.set(JSON.stringify(partition), { partition, offset });
  }
  await task.commit?.([...offsets.values()]);
}

/**
 * Makes the function that turns a record into a row. Each column gets the field with its name from the record's value. A value without fields, such as a text,
 * becomes the table's only column.
 */
export function recordReader({ columns }: ConnectedTable, wanted: readonly number[]): (record: SourceRecord) => Row {
  const forms = wanted.map((column) => ({ ...columns[column]!, form: connectForm(columns[column]!.type) }));
  const isSingle = columns.filter(({ metadata }) => metadata === null).length === 1;
  return (record) => {
    const { value } = record;
    const hasFields = typeof value === "object" && value !== null && !(value instanceof Uint8Array);
    if (!hasFields && !isSingle)
      throw new SqlError(
        "run",
        "a record has no fields, and the table has more than one column: declare a single column",
      );
    return forms.map(({ form, metadata, name }): Value => {
      if (metadata === "topic") return record.topic;
      if (metadata === "timestamp") return record.timestamp;
      const field = hasFields ? (value as Record<string, unknown>)[name] : value;
      return field === null || field === undefined ? null : form.toSql(field);
    });
  };
}
