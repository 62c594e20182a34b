// Writes the rows of a table as Kafka records.
import type { HeadersInput, ProducerRecord } from "@blumfeld/client";
import { SqlError } from "../../errors.ts";
import type { Format, RowWriter } from "../../formats/format.ts";
import { type RowKind, rowKinds } from "../../operators/index.ts";
import type { MapValue, Row, Value } from "../../values/value.ts";
import type { ConnectedTable, Sink, SinkHost, SinkTransaction } from "../connector.ts";
import { ClusterWatch } from "./cluster-watch.ts";
import type { KafkaTableOptions } from "./kafka-options.ts";
import { KafkaWriter } from "./kafka-writer.ts";
import { LastChanges } from "./last-changes.ts";
import { columnPlaces, formatTable, metadataCaster, recordMetadata } from "./record-columns.ts";
import { declareResult } from "./result-topic.ts";
import { StagedRecords } from "./staged-records.ts";
import { defaultTransactionalId } from "./transaction-obstacle.ts";

export class KafkaSink implements Sink {
  readonly transaction: SinkTransaction | null;
  readonly declare?: () => Promise<void>;
  readonly #options: KafkaTableOptions;
  readonly #writer: KafkaWriter;
  readonly #key: RowWriter | null;
  readonly #value: RowWriter;
  readonly #keyColumns: readonly number[];
  readonly #valueColumns: readonly number[];
  readonly #headersOf: (row: Row) => Value;
  readonly #timestampOf: (row: Row) => Value;
  readonly #topicOf: (row: Row) => string;
  readonly #lastChanges: LastChanges | null;
  #staged: StagedRecords | null;
  readonly #replacesRows: boolean;
  readonly #isRecomputed: boolean;
  /** For `round-robin`: the number of partitions of each topic, and the partition of its next record. */
  readonly #turns = new Map<string, { readonly count: number; next: number }>();

  constructor(
    table: ConnectedTable,
    options: KafkaTableOptions,
    formats: { readonly key: Format | null; readonly value: Format },
    host: SinkHost,
  ) {
    const { properties, transactionalIdPrefix: prefix } = options;
    const { defaultTransaction } = host;
    const delivery = options.delivery ?? (defaultTransaction ? "exactly-once" : "at-least-once");
    this.#options = options;
    const topic = options.topics[0] ?? null;
    const places = columnPlaces(table, options, formats.value);
    const columnsOf = (at: readonly number[]): number[] =>
      at
        .map((place, column) => ({ place, column }))
        .filter(({ place }) => place >= 0)
        .sort((one, other) => one.place - other.place)
        .map(({ column }) => column);
    this.#keyColumns = columnsOf(places.inKey);
    this.#valueColumns = columnsOf(places.inValue);
    const metadataOf = (key: string): ((row: Row) => Value) => {
      const at = table.columns.findIndex(({ metadata }) => metadata === key);
      if (at < 0) return () => null;
      const cast = metadataCaster(table.columns[at]!.type, recordMetadata.get(key)!.type, host.timeZone);
      return (row) => cast(row[at]!);
    };
    this.#headersOf = metadataOf("headers");
    this.#timestampOf = metadataOf("timestamp");
    const named = metadataOf("topic");
    this.#topicOf = options.topics.length === 1 ? () => topic! : (row) => allowedTopic(named(row), options);
    const rest = { topic, timeZone: host.timeZone, dropped: host.dropped.bind(host) };
    const writerOf = (format: Format, isKey: boolean): RowWriter =>
      format.writer!(
        formatTable(isKey ? places.keyColumns : places.valueColumns, (isKey ? options.key! : options.value).options, {
          ...rest,
          isKey,
        }),
      );
    this.#key = formats.key === null ? null : writerOf(formats.key, true);
    this.#value = writerOf(formats.value, false);
    // Two jobs may have one name, so only a table that asks for a transaction gets an id by that name.
    const isNamed = options.delivery === "exactly-once" && prefix !== null;
    const key = defaultTransaction?.key ?? host.jobId;
    const ownId = isNamed ? `${prefix}-${host.jobName}` : defaultTransactionalId(topic ?? "", key);
    const transactionalId = delivery === "exactly-once" ? ownId : null;
    const onRepeatable = options.delivery === null && !options.isUpsert ? host.onRepeatable : undefined;
    const cluster = properties.get("bootstrap.servers")!;
    // All exactly-once tables on one cluster share a transaction. Its id is that of the first of these tables.
    this.#writer = host.shared(
      `kafka ${cluster} ${transactionalId === null ? host.number : delivery}`,
      () =>
        new KafkaWriter({
          properties,
          transactionalId,
          topic: topic ?? "",
          onRecords: transactionalId === null ? onRepeatable : host.onUncommitted,
          mayCommitEarly: defaultTransaction?.isAskedFor === false ? host.isIndivisible : undefined,
          onEarlyCommit: host.onEarlyCommit,
          host,
        }),
    );
    this.#writer.use();
    if (options.isUpsert && topic !== null) {
      const ids = new Map<string, string | null>();
      this.declare = () => new ClusterWatch(properties, host).during(declareResult(table.table, host, ids));
      for (const name of options.topics) this.#writer.onFirstRecord.set(name, this.declare);
    }
    this.#lastChanges =
      options.buffer && new LastChanges(options.buffer, host.timers, (records) => this.#writer.sendNow(records));
    this.transaction = transactionalId === null ? null : this.#writer;
    this.#isRecomputed = host.isRecomputed === true;
    this.#replacesRows = host.replacesRows === true;
    this.#staged = this.#replacesRows ? new StagedRecords(options, host) : null;
  }

  get isStaging(): boolean {
    return this.#staged !== null;
  }

  async open(prepared: Uint8Array | null): Promise<void> {
    if (prepared !== null || !(this.#isRecomputed || (await this.#staged?.hasOldRecords()))) this.#staged = null;
    await this.#key?.prepare?.();
    await this.#value.prepare?.();
    if (this.#options.partitioner !== "round-robin") return;
    for (const topic of this.#options.topics)
      this.#turns.set(topic, { count: await this.#writer.partitionCount(topic), next: 0 });
  }

  onRow(kind: RowKind, row: Row): void {
    const key =
      this.#key?.write(
        rowKinds.insert,
        this.#keyColumns.map((column) => row[column]!),
      ) ?? null;
    const isDeleted = this.#options.isUpsert && (kind === rowKinds.delete || kind === rowKinds.updateBefore);
    const columns = this.#valueColumns;
    const value = isDeleted
      ? null
      : this.#value.write(
          this.#options.isUpsert ? rowKinds.insert : kind,
          columns.map((column) => row[column]!),
        );
    const topic = this.#topicOf(row);
    const record: ProducerRecord = {
      topic,
      key: key as Buffer | null,
      value: value as Buffer | null,
      ...this.#metadataOf(row, topic),
    };
    if (this.#staged !== null) this.#staged.add(record);
    else if (this.#lastChanges === null) this.#writer.send(record);
    else this.#lastChanges.add(record);
  }

  onWatermark(): void {}

  onIdle(): void {}

  room(): Promise<void> | null {
    return this.#writer.room();
  }

  async prepare(): Promise<Uint8Array | null> {
    await this.#staged?.publish(this.#writer);
    this.#lastChanges?.flush();
    await this.#writer.flush();
    // This tells the next run that the rows were replaced already.
    return this.#replacesRows ? Buffer.of(1) : null;
  }

  async commit(): Promise<void> {
    this.#staged = null;
  }

  close(): Promise<void> {
    this.#staged?.close();
    this.#lastChanges?.clear();
    return this.#writer.close();
  }

  #metadataOf(row: Row, topic: string): Partial<ProducerRecord> {
    const metadata: { headers?: HeadersInput; partition?: number; timestamp?: number } = {};
    const headers = this.#headersOf(row) as MapValue | null;
    if (headers !== null)
      metadata.headers = headers.keys.map((key, at) => [key as string, headers.values[at] as Buffer | null] as const);
    const timestamp = this.#timestampOf(row) as number | null;
    if (timestamp !== null) metadata.timestamp = timestamp;
    if (this.#options.partitioner === "fixed") metadata.partition = 0;
    const turn = this.#turns.get(topic);
    if (turn !== undefined) metadata.partition = turn.next++ % turn.count;
    return metadata;
  }
}

/** Returns the topic that a row names. Throws if it is none of the table's. */
function allowedTopic(named: Value, { topicPattern, topics }: KafkaTableOptions): string {
  if (typeof named === "string" && (topicPattern?.test(named) ?? topics.includes(named))) return named;
  const allowed = topicPattern === null ? `one of ${topics.join(", ")}` : "a name that 'topic-pattern' matches";
  throw new SqlError("run", `a row has the topic ${named === null ? "NULL" : `'${named}'`}, but it must be ${allowed}`);
}
