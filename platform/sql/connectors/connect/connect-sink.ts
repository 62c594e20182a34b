// Writes a table's rows with a sink connector of Kafka Connect. To the connector, the rows look like the records of a topic with one partition, numbered by
// their offsets.
import { type Config, RetriableError, type SinkConnector, type SinkRecord, type SinkTask } from "@blumfeld/connect";
import { type RunningConnector, startConnector } from "@blumfeld/connect/embedded";
import { OneAtATimeUntilFailure, sleep, type TimerHandle } from "@blumfeld/core/base";
import { keyOfColumns, type RowKind, rowKinds } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import type { ConnectedTable, Sink, SinkHost } from "../connector.ts";
import { rowForm } from "./connect-data.ts";

export interface ConnectSinkOptions {
  readonly connector: SinkConnector;
  readonly config: Config;
  readonly topic: string;
  /** How many rows are collected before the connector gets them in one call of `put`. */
  readonly batchRows: number;
  /** After this time, the connector gets the rows although they are fewer. 0 or missing: never. */
  readonly batchWaitMs?: number;
  readonly retriesMax: number;
  /** Makes a record of a row. Default: its key and value are structs of the primary key and of all columns. */
  readonly contentOf?: ContentOf;
}

export type ContentOf = (
  row: Row,
  isDeleted: boolean,
) => Pick<SinkRecord, "key" | "keySchema" | "value" | "valueSchema"> & { readonly topic?: string };

const retryMs = 1000;

function structsOf({ columns, primaryKey }: ConnectedTable): ContentOf {
  const value = rowForm(columns);
  const key = primaryKey.length === 0 ? null : rowForm(primaryKey.map((column) => columns[column]!));
  return (row, isDeleted) => ({
    keySchema: key?.schema ?? null,
    key: key?.toConnect(primaryKey.map((column) => row[column]!)) ?? null,
    valueSchema: isDeleted ? null : value.schema,
    value: isDeleted ? null : value.toConnect(row),
  });
}

export class ConnectSink implements Sink {
  readonly transaction = null;
  readonly #options: ConnectSinkOptions;
  readonly #host: SinkHost;
  readonly #contentOf: ContentOf;
  readonly #appends: boolean;
  #batchTimer: TimerHandle | null = null;
  #failure: unknown = null;
  readonly #keyOf: (row: Row) => unknown;
  /** The old row of an update whose new row has not come yet. */
  #old: Row | null = null;
  readonly #partition: { readonly topic: string; readonly partition: number };
  readonly #stop = new AbortController();
  #running: RunningConnector<SinkConnector["settings"]> | null = null;
  #task: SinkTask | null = null;
  #records: SinkRecord[] = [];
  #offset = 0;
  #opening: Promise<void> = Promise.resolve();
  /** The calls of a connector's task must not overlap. */
  readonly #puts = new OneAtATimeUntilFailure();

  constructor(table: ConnectedTable, options: ConnectSinkOptions, host: SinkHost) {
    this.#options = options;
    this.#host = host;
    this.#contentOf = options.contentOf ?? structsOf(table);
    this.#appends = table.primaryKey.length === 0 && options.connector.ignoresRepeats?.(options.config) === false;
    this.#keyOf = keyOfColumns(table.primaryKey);
    this.#partition = { topic: options.topic, partition: 0 };
  }

  open(prepared: Uint8Array | null): Promise<void> {
    this.#opening = this.#open(prepared);
    return this.#opening;
  }

  async #open(prepared: Uint8Array | null): Promise<void> {
    const { config, connector } = this.#options;
    const { logger, name } = { logger: this.#host.logger, name: this.#host.jobName };
    this.#offset = prepared === null ? 0 : Number(Buffer.from(prepared).toString()) || 0;
    this.#running = await startConnector(connector, config, logger, name);
    this.#task = await connector.startTask({
      connector: name,
      task: 0,
      ...this.#running.taskSettings(this.#running.taskConfigs[0] ?? {}),
      logger,
      signal: this.#stop.signal,
      notices: this.#host.notices,
      assignment: () => [this.#partition],
      seek() {},
      pause() {},
      resume() {},
      requestCommit() {},
      report: null,
    });
    await this.#task.open?.([this.#partition]);
  }

  onRow(kind: RowKind, row: Row): void {
    if (this.#failure !== null) throw this.#failure;
    const old = this.#old;
    this.#old = null;
    // The old row of an update is deleted only if the new row does not replace it: no new row follows, or it has another key.
    if (old !== null && (kind !== rowKinds.updateAfter || this.#keyOf(old) !== this.#keyOf(row))) this.#add(old, true);
    if (kind === rowKinds.updateBefore) this.#old = row;
    else this.#add(row, kind === rowKinds.delete);
  }

  #add(row: Row, isDeleted: boolean): void {
    const offset = this.#offset++;
    if (this.#appends) this.#host.onRepeatable?.();
    const { key, keySchema, topic = this.#partition.topic, value, valueSchema } = this.#contentOf(row, isDeleted);
    const { batchWaitMs = 0 } = this.#options;
    if (batchWaitMs > 0) this.#batchTimer ??= this.#host.timers.after(batchWaitMs, () => this.#putLate());
    this.#records.push({
      topic,
      partition: 0,
      offset,
      timestamp: this.#host.now(),
      timestampType: "create",
      keySchema,
      key,
      valueSchema,
      value,
      headers: [],
      original: { ...this.#partition, offset },
    });
  }

  onWatermark(): void {}

  onIdle(): void {}

  room(): Promise<void> | null {
    return this.#records.length < this.#options.batchRows ? null : this.#put();
  }

  async prepare(): Promise<Uint8Array> {
    if (this.#old !== null) this.#add(this.#old, true);
    this.#old = null;
    await this.#put();
    const offsets = new Map([[this.#partition, this.#offset]]);
    if (this.#task!.preCommit === undefined) await this.#retried(() => this.#task!.flush?.());
    else if (this.#offset > 0)
      await this.#retried(async () => {
        const [stored = 0] = (await this.#task!.preCommit!(offsets)).values();
        if (stored >= this.#offset) return;
        // A task that writes in the background reports its failure at the next `put`.
        await this.#task!.put([]);
        throw new RetriableError(`${stored} of ${this.#offset} rows are stored`);
      });
    return Buffer.from(`${this.#offset}`);
  }

  async commit(): Promise<void> {}

  async close(): Promise<void> {
    this.#stop.abort();
    this.#batchTimer?.cancel();
    await Promise.allSettled([this.#opening, this.#puts.succeeded()]);
    try {
      await this.#task?.close?.([this.#partition]);
    } finally {
      try {
        await this.#task?.stop?.();
      } finally {
        await this.#running?.close();
      }
    }
  }

  /** Nobody waits for this `put`, so its failure is thrown at the next row or checkpoint. */
  #putLate(): void {
    this.#put().catch((error: unknown) => {
      this.#failure = error;
    });
  }

  #put(): Promise<void> {
    this.#batchTimer?.cancel();
    this.#batchTimer = null;
    return this.#puts.run(() => this.#putRecords());
  }

  async #putRecords(): Promise<void> {
    const records = this.#records;
    this.#records = [];
    if (records.length > 0) await this.#retried(() => this.#task!.put(records));
  }

  async #retried(work: () => Promise<void> | void | undefined): Promise<void> {
    for (let retry = 0; ; retry++) {
      try {
        return await work();
      } catch (error) {
        const { signal } = this.#stop;
        if (!(error instanceof RetriableError) || retry >= this.#options.retriesMax || signal.aborted) throw error;
        await sleep(this.#host.timers, retryMs, signal);
      }
    }
  }
}
