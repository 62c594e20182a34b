// Sends the records of a job's tables to one Kafka cluster. Without transactions, a record may be written again after a failure. With transactions, the records
// of all tables become visible together at each checkpoint. The same transaction also stores the checkpoint's number. Besides records, a Kafka transaction can
// only contain committed offsets, so the number is stored as the committed offset of a consumer group that exists only for this.

import {
  Admin,
  Consumer,
  KafkaError,
  type PartitionOffset,
  Producer,
  type ProducerRecord,
  type Transaction,
} from "@blumfeld/client";
import { mebibyte, OneAtATimeUntilFailure } from "@blumfeld/core/base";
import { checkpointCommitMetadata } from "@blumfeld/core/model";
import type { ConnectorHost, SinkTransaction } from "../connector.ts";
import { adminOptionsOf, consumerOptionsOf, producerOptionsOf } from "./cluster-login.ts";
import { ClusterWatch } from "./cluster-watch.ts";
import { RecordTimes } from "./record-times.ts";
import { outcomeOf } from "./transaction-outcome.ts";

export interface KafkaWriterOptions {
  readonly properties: ReadonlyMap<string, string>;
  /** The transactional id. The consumer group that stores the checkpoint's number has the same name. Null: no transactions are used. */
  readonly transactionalId: string | null;
  /** The checkpoint's number is stored as the committed offset of a consumer group, for partition 0 of this topic. */
  readonly topic: string;
  /** Called before records are given to the producer. */
  readonly onRecords?: (() => void) | undefined;
  /** Whether a transaction that has become old may be committed without a checkpoint, because none is possible. */
  readonly mayCommitEarly?: (() => boolean) | undefined;
  /** The commit waits for the promise. */
  readonly onEarlyCommit?: (() => Promise<void>) | undefined;
  readonly host: Pick<ConnectorHost, "login" | "notices" | "now" | "timers" | "warn">;
}

/** Roughly how many bytes of memory a record takes, besides its key and value. */
const recordOverheadBytes = 200;
/** How many bytes of records may wait for their acknowledgement before the query waits too. */
const waitingBytesMax = 32 * mebibyte;
/** Records are given to the producer in lists of this length, because a promise for each single record would cost more than the record. */
const listRecordsMax = 1000;
/** The longest transaction timeout that brokers allow by default (`transaction.max.timeout.ms`). */
const transactionTimeoutMsMax = 15 * 60_000;
const transactionTimeoutMsMin = 5000;
/** A longer snapshot in one transaction would hold all readers of its topics back, and might never be committed. */
const earlyCommitMs = 60_000;

/** The memory that a record takes whose key and value are bytes. */
const bytesOf = ({ key, value }: ProducerRecord): number =>
  ((key as Uint8Array | null)?.length ?? 0) + ((value as Uint8Array | null)?.length ?? 0) + recordOverheadBytes;

export class KafkaWriter implements SinkTransaction {
  /** By topic: what to do when a record is written at the beginning of a partition, so that the topic may be new. */
  readonly onFirstRecord = new Map<string, () => Promise<void>>();
  /** These calls take turns, because each may open a connection. */
  readonly #firstRecords = new OneAtATimeUntilFailure();
  readonly #options: KafkaWriterOptions;
  #producer: Producer;
  #transactionTimeoutMs = transactionTimeoutMsMax;
  readonly #watch: ClusterWatch;
  #transaction: Transaction | null = null;
  #beganMs = 0;
  /** While it runs, further records wait for the next transaction. It does not reject. */
  #earlyCommit: Promise<void> | null = null;
  #records: ProducerRecord[] = [];
  #recordBytes = 0;
  #waitingBytes = 0;
  readonly #sending = new Set<Promise<unknown>>();
  #onSettled: (() => void) | null = null;
  #room: Promise<void> | null = null;
  #failure: unknown = null;
  #users = 0;
  /** The record of the open transaction that was acknowledged last. */
  #lastWritten: PartitionOffset | null = null;
  #isAbandoned = false;
  readonly #times: RecordTimes;

  constructor(options: KafkaWriterOptions) {
    this.#options = options;
    this.#watch = new ClusterWatch(options.properties, options.host);
    this.#times = new RecordTimes(options.properties, options.host);
    this.#producer = this.#newProducer();
  }

  #newProducer(): Producer {
    const { host, properties, transactionalId } = this.#options;
    const client = producerOptionsOf(properties, host.login);
    if (transactionalId !== null)
      return new Producer({ transactionTimeoutMs: this.#transactionTimeoutMs, ...client, transactionalId });
    // A checkpoint must not survive a power cut that takes its results.
    return new Producer({ ...client, durable: true, ...(client.acks === 0 && { idempotent: false }) });
  }

  /** Few users may read the brokers' limit of the timeout, so ours is halved until they accept it. */
  async #initTransactions(): Promise<void> {
    for (;;) {
      try {
        await this.#watch.during(this.#producer.initTransactions());
        return;
      } catch (error) {
        const isTooLong = error instanceof KafkaError && error.code === "INVALID_TRANSACTION_TIMEOUT";
        const isOurs = !this.#options.properties.has("transaction.timeout.ms");
        if (!isTooLong || !isOurs || this.#transactionTimeoutMs < 2 * transactionTimeoutMsMin) throw error;
        await this.#producer.close();
        if (this.#users === 0) throw error;
        this.#transactionTimeoutMs = Math.floor(this.#transactionTimeoutMs / 2);
        this.#producer = this.#newProducer();
      }
    }
  }

  /** Called once by each sink that uses this writer. When all of them have called `close`, the producer is closed. */
  use(): void {
    this.#users++;
  }

  async open(): Promise<number | null> {
    const { host, properties, topic, transactionalId } = this.#options;
    await this.#initTransactions();
    // A checkpoint's number can only be stored for a topic that exists. The first record would create the topic, but a checkpoint may come before it.
    await this.#producer.partitionsFor(topic);
    await using admin = new Admin(adminOptionsOf(properties, host.login));
    const [found] = await admin.listGroupOffsets(transactionalId!, [{ topic, partition: 0 }]);
    if (found === undefined) return null;
    if (found.error !== null) throw found.error;
    return found.offset < 0 ? null : found.offset;
  }

  get isEmpty(): boolean {
    return this.#transaction === null && this.#records.length === 0;
  }

  get isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  receipt(): string {
    return JSON.stringify(this.#lastWritten);
  }

  async wasCommitted(receipt: string | null): Promise<boolean> {
    const { host, properties, topic } = this.#options;
    if (receipt !== null) {
      const record = JSON.parse(receipt) as PartitionOffset | null;
      // A transaction without records can be repeated.
      if (record === null) return false;
      const options = {
        ...consumerOptionsOf(properties, host.login),
        groupId: undefined,
        autoOffsetReset: "none",
      } as const;
      await using committed = new Consumer({ ...options, isolationLevel: "read_committed" });
      await using uncommitted = new Consumer({ ...options, isolationLevel: "read_uncommitted" });
      const outcome = await outcomeOf(record, { committed, uncommitted });
      if (outcome !== "unknown") return outcome === "committed";
    }
    await host.notices?.raise({
      subject: "interrupted-commit",
      kind: "doubtful",
      text: `The job was interrupted in a commit to ${topic}. The cluster has no checkpoint number, and the commit's records are deleted or may not be read. The rows of that checkpoint are written again, so readers may get them twice.`,
    });
    return false;
  }

  async partitionCount(topic: string): Promise<number> {
    return (await this.#watch.during(this.#producer.partitionsFor(topic), [topic])).length;
  }

  send(record: ProducerRecord, bytes = bytesOf(record)): void {
    if (this.#failure !== null) throw this.#failure;
    this.#records.push(record);
    this.#recordBytes += bytes;
    if (this.#records.length >= listRecordsMax) this.#give();
  }

  /** Sends records without waiting for further ones. Does not throw: the next call of another method does. */
  sendNow(records: readonly ProducerRecord[]): void {
    try {
      for (const record of records) this.send(record);
      this.#give();
    } catch (error) {
      this.#failure ??= error;
    }
  }

  /** Returns null if the writer takes more records now, otherwise a promise that resolves when it does. */
  room(): Promise<void> | null {
    if (this.#failure !== null) throw this.#failure;
    this.#give();
    const { host, mayCommitEarly } = this.#options;
    const ageMsMax = Math.min(earlyCommitMs, this.#transactionTimeoutMs / 2);
    if (this.#transaction !== null && mayCommitEarly?.() === true && host.now() - this.#beganMs >= ageMsMax)
      this.#earlyCommit ??= this.#commitEarly(this.#transaction);
    if (this.#earlyCommit !== null) return this.#earlyCommit;
    if (this.#waitingBytes <= waitingBytesMax) return null;
    // Several tables may share the writer, and all of them wait for the same promise.
    this.#room ??= this.#roomLater().finally(() => {
      this.#room = null;
    });
    return this.#room;
  }

  /** Resolves when the cluster has all records that were sent until now. */
  async flush(): Promise<void> {
    if (this.#earlyCommit !== null) await this.#earlyCommit;
    this.#give();
    while (this.#sending.size > 0) await Promise.all(this.#sending);
    if (this.#failure !== null) throw this.#failure;
  }

  async commit(checkpoint: number): Promise<void> {
    const { topic, transactionalId } = this.#options;
    const transaction = this.#openTransaction();
    const group = { groupId: transactionalId!, generation: -1, memberId: "", groupInstanceId: null };
    const number = { topic, partition: 0, offset: checkpoint, metadata: checkpointCommitMetadata };
    try {
      await transaction.sendOffsets([number], group);
    } catch (error) {
      this.#failure ??= error;
      this.#isAbandoned = true;
      throw error;
    }
    await transaction.commit();
    this.#lastWritten = null;
    this.#transaction = null;
  }

  async close(): Promise<void> {
    this.#users--;
    if (this.#users > 0) return;
    await this.#earlyCommit;
    if (this.#transaction !== null) await this.#transaction.abort().catch(() => {});
    await this.#producer.close();
  }

  async #commitEarly(transaction: Transaction): Promise<void> {
    try {
      await this.#options.onEarlyCommit?.();
      await Promise.all(this.#sending);
      if (this.#failure !== null) return;
      await transaction.commit();
      this.#lastWritten = null;
      this.#transaction = null;
    } catch (error) {
      this.#failure ??= error;
    } finally {
      this.#earlyCommit = null;
    }
  }

  #openTransaction(): Transaction {
    if (this.#transaction === null) this.#beganMs = this.#options.host.now();
    this.#transaction ??= this.#producer.beginTransaction();
    return this.#transaction;
  }

  /** Gives the collected records to the producer. */
  #give(): void {
    if (this.#records.length === 0 || this.#earlyCommit !== null) return;
    const records = this.#records;
    const bytes = this.#recordBytes;
    this.#records = [];
    this.#recordBytes = 0;
    this.#waitingBytes += bytes;
    const isTransactional = this.#options.transactionalId !== null;
    const to = isTransactional ? this.#openTransaction() : this.#producer;
    this.#options.onRecords?.();
    const topics = this.#options.topic === "" ? [] : [this.#options.topic];
    const sent: Promise<unknown> = this.#watch
      .during(
        this.#times.send(records, (accepted) => to.send(accepted)),
        topics,
      )
      .then((written) => {
        const { offset, partition, topic } = written.at(-1)!;
        this.#lastWritten = { topic, partition, offset };
        return this.onFirstRecord.size === 0 ? undefined : this.#reportFirstRecords(written);
      })
      .catch((error: unknown) => {
        this.#failure ??= error;
      })
      .then(() => {
        this.#sending.delete(sent);
        this.#waitingBytes -= bytes;
        this.#onSettled?.();
      });
    this.#sending.add(sent);
  }

  #reportFirstRecords(written: readonly PartitionOffset[]): Promise<void> {
    // A transaction's marker may precede the first record.
    const first = written.filter(({ offset }) => offset === 0 || offset === 1);
    for (const topic of new Set(first.map(({ topic }) => topic)))
      void this.#firstRecords.run(() => this.onFirstRecord.get(topic)?.());
    return this.#firstRecords.succeeded();
  }

  async #roomLater(): Promise<void> {
    while (this.#waitingBytes > waitingBytesMax)
      await new Promise<void>((resolve) => {
        this.#onSettled = resolve;
      });
    this.#onSettled = null;
    if (this.#failure !== null) throw this.#failure;
  }
}
