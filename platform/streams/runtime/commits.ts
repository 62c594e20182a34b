// The two ways to commit the work of a streams program: at least once, with the offsets committed after the results, or exactly once, with both in one
// transaction.

import {
  type CommittedOffset,
  KafkaError,
  Producer,
  type ProducerOptions,
  type ProducerRecord,
  type RecordMetadata,
  SendListError,
  type Transaction,
} from "@blumfeld/client";
import { type Clock, Resender } from "@blumfeld/core/base";
import { TcpNetwork } from "@blumfeld/host/transport";
import { leasedNetwork } from "./leased-network.ts";
import type { MissingTopics } from "./missing-topics.ts";
import type { OffsetCopies } from "./offset-copies.ts";
import { exactlyOnceIntervalMs } from "./options.ts";
import type { ResultTimes } from "./result-times.ts";
import type { TaskGroup } from "./task-group.ts";
import { type ChosenPartitions, type OnRefused, type SendRecords, TaskOutput, taskPartitioner } from "./task-output.ts";

/** Sends the tasks' results and commits their offsets. */
export interface Commits {
  /** The producer that sends the results now. */
  readonly producer: Producer;
  readonly output: TaskOutput;
  readonly copies: OffsetCopies;
  /** The time between two commits. */
  readonly intervalMs: number;
  /** Resolves when records can be written. Must have resolved before the first record is processed, and again after `rollBack`. */
  ready(signal: AbortSignal): Promise<void>;
  /** Gives the producer what the tasks have written so far. */
  send(): void;
  /**
   * Resolves when all results and the offsets are committed. Calls `saveOnlyCopies` when it is time to make the stores
   * without a changelog durable.
   */
  commit(offsets: readonly CommittedOffset[], saveOnlyCopies: () => Promise<void>): Promise<void>;
  /** Closes the producer without waiting for its records. Everything that waits for them fails. Call `rollBack` next. */
  abandon(): void;
  /** Discards results that are not committed, as far as possible, so that the tasks can begin again from their last commit. */
  rollBack(): Promise<void>;
  close(): Promise<void>;
}

const lingerMs = 5;
/** If commits come at least this often, a few results wait for the next one, so that a transaction has one request. */
const holdMsMax = 250;
/** How long a transaction may stay open beyond the commit interval before the coordinator aborts it, unless the program sets `transactionTimeoutMs`. */
const transactionMarginMs = 10_000;
/** The longest timeout to which slow processing can raise that of a transaction. */
const transactionTimeoutMsMax = 600_000;
/** A producer that cannot end its transaction is given up after this time. */
const closeMsMax = 10_000;
/** How long a producer that is abandoned may try to abort its transaction. */
const abortMsMax = 500;

export interface CommitsOptions {
  readonly client: ProducerOptions;
  readonly group: TaskGroup;
  readonly copies: OffsetCopies;
  readonly missingTopics: MissingTopics;
  readonly times: ResultTimes;
  readonly onNoPartition: ChosenPartitions["onNone"];
  readonly onFirstRecord: TaskOutput["onFirstRecord"];
  /** The program's `commitIntervalMs`. */
  readonly intervalMs: number | undefined;
  readonly earlyCommitMs?: number | undefined;
  readonly clock: Clock;
}

export class AtLeastOnce implements Commits {
  readonly intervalMs: number;
  readonly output: TaskOutput;
  readonly copies: OffsetCopies;
  readonly #send: SendRecords;
  readonly #group: TaskGroup;
  readonly #newProducer: () => Producer;
  #producer: Producer;
  /** Resolves when the producer that was given up is closed. Null while the producer can be used. */
  #abandoned: Promise<void> | null = null;

  constructor(options: CommitsOptions, onRefused: OnRefused) {
    const { client, copies, group, missingTopics, onNoPartition, times } = options;
    this.intervalMs = options.intervalMs ?? 30_000;
    this.#group = group;
    const ports = { ...client.ports, network: leasedNetwork(client.ports?.network ?? new TcpNetwork(), group.lease) };
    this.#newProducer = () =>
      // Offsets must not survive a power cut that takes their results.
      new Producer({
        lingerMs,
        durable: true,
        ...client,
        ports,
        partitioner: taskPartitioner,
        allowAutoTopicCreation: false,
      });
    this.#producer = this.#newProducer();
    const countOf = (topic: string) => missingTopics.watch([{ topic }], partitionCount(this.#producer, topic));
    // The program may skip a refused record, which must not take the other records of its batch with it.
    const resender = new Resender<ProducerRecord, RecordMetadata>((records) =>
      missingTopics.watch(records, this.#producer.send(records)),
    );
    this.copies = copies;
    this.#send = (records) => resender.send(records).then(allWritten);
    this.output = new TaskOutput(this.#send, { countOf, onNone: onNoPartition }, onRefused, times);
    this.output.onFirstRecord = options.onFirstRecord;
  }

  get producer(): Producer {
    return this.#producer;
  }

  ready(): Promise<void> {
    return Promise.resolve();
  }

  send(): void {
    this.output.flush();
  }

  async commit(offsets: readonly CommittedOffset[], saveOnlyCopies: () => Promise<void>): Promise<void> {
    this.output.flush();
    await this.output.written();
    // Before the offsets: if the process ends between the two, records are counted again, and none is lost.
    await saveOnlyCopies();
    await this.#group.commit(offsets);
    // After the offsets, so that an instance whose commit the group refuses writes no copies.
    const copies = this.copies.recordsOf(offsets);
    if (copies.length > 0) await Promise.all([this.#send(copies), this.#producer.flush()]);
  }

  async rollBack(): Promise<void> {
    await this.output.discard();
    if (this.#abandoned === null) return;
    await this.#abandoned;
    this.#abandoned = null;
    this.#producer = this.#newProducer();
  }

  abandon(): void {
    this.#abandoned ??= this.#producer.close({ timeoutMs: 0 });
  }

  close(): Promise<void> {
    // The instance has left its group by now, so what is not written yet must not be written any more.
    return this.#producer.close({ timeoutMs: 0 });
  }
}

export class ExactlyOnce implements Commits {
  readonly intervalMs: number;
  readonly output: TaskOutput;
  readonly copies: OffsetCopies;
  readonly #send: SendRecords;
  readonly #group: TaskGroup;
  readonly #newProducer: () => Producer;
  #producer: Producer;
  #transaction: Transaction | null = null;
  /** Whether the producer can begin a transaction. */
  #isReady = false;
  /** Whether the producer must be replaced before the next transaction. */
  #isGivenUp = false;
  #isAbandoned = false;
  readonly #clock: Clock;
  /** The timeout of the next producer's transactions, unless the program has set one. */
  #timeoutMs: number;
  #beganMs = 0;
  readonly #holdsResults: boolean;

  constructor(options: CommitsOptions, transactionalId: string) {
    const { client, copies, group, missingTopics, onNoPartition, times } = options;
    this.intervalMs = options.intervalMs ?? exactlyOnceIntervalMs;
    this.#timeoutMs = this.intervalMs + transactionMarginMs;
    this.#clock = options.clock;
    this.#holdsResults = client.lingerMs === undefined && (options.earlyCommitMs ?? this.intervalMs) <= holdMsMax;
    this.#group = group;
    this.#newProducer = () =>
      new Producer({
        lingerMs,
        ...client,
        partitioner: taskPartitioner,
        acks: "all",
        idempotent: true,
        transactionalId,
        transactionTimeoutMs: client.transactionTimeoutMs ?? this.#timeoutMs,
        allowAutoTopicCreation: false,
      });
    this.#producer = this.#newProducer();
    const countOf = (topic: string) => missingTopics.watch([{ topic }], partitionCount(this.#producer, topic));
    this.copies = copies;
    this.#send = (records) => missingTopics.watch(records, this.#open().send(records));
    this.output = new TaskOutput(this.#send, { countOf, onNone: onNoPartition }, null, times);
    this.output.onFirstRecord = options.onFirstRecord;
  }

  get producer(): Producer {
    return this.#producer;
  }

  async ready(signal: AbortSignal): Promise<void> {
    if (this.#isReady) return;
    if (this.#isGivenUp) this.#producer = this.#newProducer();
    // Set this before `initTransactions`: if that fails, the next call of `ready` creates a new producer.
    this.#isGivenUp = true;
    try {
      // This call takes over the transactional id. If an earlier producer has left a transaction open, that transaction ends.
      await this.#producer.initTransactions({ signal });
    } catch (error) {
      await this.close();
      throw error;
    }
    this.#isGivenUp = false;
    this.#isReady = true;
  }

  send(): void {
    if (!this.#holdsResults || !this.output.hasFewRecords) this.output.flush();
  }

  async commit(offsets: readonly CommittedOffset[], saveOnlyCopies: () => Promise<void>): Promise<void> {
    this.output.flush();
    // Records whose partitions are still being chosen will open a transaction.
    if (this.#transaction === null && offsets.length === 0 && this.output.isEmpty) return saveOnlyCopies();
    const transaction = this.#open();
    // Slow functions of the program would let each attempt time out. If this one fails, the next gets more time.
    const processingMs = this.#clock.monotonicMs() - this.#beganMs;
    this.#timeoutMs = Math.max(this.#timeoutMs, Math.min(Math.ceil(3 * processingMs), transactionTimeoutMsMax));
    const copies = this.copies.recordsOf(offsets, { isExactlyOnce: true });
    // The producer is flushed, so that the commit does not wait for the records to linger.
    const copied = Promise.all([copies.length > 0 && this.#send(copies), this.#producer.flush()]);
    // A refused result fails the copies too, and its own error says more.
    copied.catch(() => {});
    await this.output.written();
    await copied;
    if (offsets.length > 0) await this.#group.withSteadyEpoch((group) => transaction.sendOffsets(offsets, group));
    await transaction.commit();
    this.#transaction = null;
    await saveOnlyCopies();
  }

  abandon(): void {
    this.#isAbandoned = true;
    void this.#producer.close({ timeoutMs: abortMsMax });
  }

  async rollBack(): Promise<void> {
    // First, so that records that wait for their partitions do not begin a new transaction.
    const discarded = this.output.discard();
    const transaction = this.#transaction;
    this.#transaction = null;
    const isOver = transaction === null || (transaction.isOpen && (await isAborted(transaction)));
    await discarded;
    if (isOver && !this.#isAbandoned) return;
    this.#isAbandoned = false;
    // This producer cannot be used any more: it was fenced, or its transaction timed out, or it is not known how the transaction has ended. The next call of
    // `ready` creates another producer.
    this.#isReady = false;
    this.#isGivenUp = true;
    await this.close();
  }

  close(): Promise<void> {
    return this.#producer.close({ timeoutMs: closeMsMax });
  }

  #open(): Transaction {
    if (this.#transaction === null) this.#beganMs = this.#clock.monotonicMs();
    this.#transaction ??= this.#producer.beginTransaction();
    return this.#transaction;
  }
}

/** Throws what a producer throws for a list, if one of the records has failed. */
function allWritten(results: readonly (RecordMetadata | Error)[]): readonly RecordMetadata[] {
  const error = results.find((result) => result instanceof Error);
  if (error === undefined) return results as readonly RecordMetadata[];
  if (!(error instanceof KafkaError)) throw error;
  throw new SendListError(error, results as readonly (RecordMetadata | KafkaError)[]);
}

const partitionCount = async (producer: Producer, topic: string): Promise<number> =>
  (await producer.partitionsFor(topic)).length;

const isAborted = (transaction: Transaction): Promise<boolean> =>
  transaction.abort().then(
    () => true,
    () => false,
  );
