// Writes a table's records, either idempotently or in transactions that fence earlier writers. A record counts as written when all in-sync replicas have it.
import {
  KafkaError,
  Producer,
  type ProducerOptions,
  type ProducerRecord,
  type RecordMetadata,
  TransactionError,
} from "@blumfeld/client";
import { OneAtATime } from "@blumfeld/core/base";

/** Brokers forget a transactional id that was not used for `transactional.id.expiration.ms`. */
const isExpired = (error: unknown): boolean =>
  error instanceof KafkaError && error.code === "INVALID_PRODUCER_ID_MAPPING";

export class TableWriter {
  readonly #client: ProducerOptions;
  readonly #topic: string;
  readonly #transactionalId: string | undefined;
  readonly #lastTransactionOffset: () => Promise<number>;
  /** The offset of the last record that this writer has written, or had read at its claim. */
  #knownOffset = -1;
  /** Set if the topic shows that another writer has taken over. */
  #fencing: KafkaError | null = null;
  #producer: Producer | null = null;
  /** A producer can have only one transaction at a time. */
  readonly #transactions = new OneAtATime();

  /** `lastTransactionOffset` reads the topic to its end, and returns the offset of the last record of a transaction. */
  constructor(
    client: ProducerOptions,
    topic: string,
    transactionalId?: string,
    lastTransactionOffset: () => Promise<number> = async () => -1,
  ) {
    this.#lastTransactionOffset = lastTransactionOffset;
    this.#client = client;
    this.#topic = topic;
    this.#transactionalId = transactionalId;
  }

  /** Fences earlier writers with the same transactional id: they can write nothing from now on. */
  async claim(): Promise<void> {
    if (this.#transactionalId === undefined)
      throw new TypeError(`claimWrites needs a transactionalId for the table of topic ${this.#topic}`);
    // This instance's own producer may have been fenced and cannot go on then, so it is replaced.
    await this.#producer?.close();
    this.#producer = null;
    await this.#open().initTransactions();
    this.#knownOffset = await this.#lastTransactionOffset();
    this.#fencing = null;
  }

  write(records: readonly Omit<ProducerRecord, "topic">[]): Promise<RecordMetadata[]> {
    const list = records.map((record) => ({ ...record, topic: this.#topic }));
    const producer = this.#open();
    if (this.#transactionalId === undefined) return producer.send(list);
    return this.#transactions.run(() => this.#writeTransaction(producer, list));
  }

  async close(): Promise<void> {
    await this.#producer?.close({ timeoutMs: 0 });
  }

  async #writeTransaction(producer: Producer, list: ProducerRecord[]): Promise<RecordMetadata[]> {
    if (this.#fencing !== null) throw this.#fencing;
    const attempt = () =>
      producer.transaction((transaction) =>
        transaction.send(list).catch(async (error: unknown) => {
          // The abort that follows takes the id again, and would fence a successor.
          if (isExpired(error)) await this.#requireNoSuccessor(producer);
          throw error;
        }),
      );
    const written = await attempt().catch(async (error: unknown) => {
      if (this.#fencing !== null || !isExpired(error)) throw this.#fencing ?? error;
      // Only now that this producer has the id again can nobody write after the check.
      await this.#requireNoSuccessor(producer);
      return attempt();
    });
    const offset = written.at(-1)?.offset ?? this.#knownOffset;
    // The response to a repeated batch has no offsets.
    this.#knownOffset = offset < 0 ? await this.#lastTransactionOffset() : offset;
    return written;
  }

  /** With the id, the brokers have forgotten whom they had fenced. But the topic still shows who has written last. */
  async #requireNoSuccessor(producer: Producer): Promise<void> {
    if ((await this.#lastTransactionOffset()) <= this.#knownOffset) return;
    const message = `another instance has written to the topic ${this.#topic} after offset ${this.#knownOffset}`;
    this.#fencing = new TransactionError(
      new KafkaError({ code: "PRODUCER_FENCED", message, retriable: false }),
      "fatal",
    );
    await producer.close({ timeoutMs: 0 });
    throw this.#fencing;
  }

  #open(): Producer {
    this.#producer ??= new Producer({
      ...this.#client,
      acks: "all",
      // Other state relies on a service's tables, such as a database's replication slot on a source's offsets.
      durable: true,
      allowAutoTopicCreation: false,
      ...(this.#transactionalId === undefined ? {} : { transactionalId: this.#transactionalId }),
    });
    return this.#producer;
  }
}
