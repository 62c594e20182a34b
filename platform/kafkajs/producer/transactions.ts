// kafkajs's transactions: a producer has one open at a time. Blumfeld's client decides when a producer cannot continue,
// for example because it was fenced. The next transaction then creates a new producer of that client.
import { Producer as Client } from "@blumfeld/client";
import { within } from "@blumfeld/core/base";
import { finalError } from "../base/client-errors.ts";
import { KafkaJSNonRetriableError } from "../base/errors.ts";
import { integerOf } from "../base/numbers.ts";
import { timers } from "../base/timers.ts";
import type { LocalMembers } from "../consumer/local-members.ts";
import type { Transaction } from "../types/producer.ts";
import { isFatal, OpenTransaction } from "./open-transaction.ts";
import type { ProducerCore } from "./producer.ts";

const transactionTimeoutMsDefault = 60_000;

export class TransactionalProducer {
  readonly #core: ProducerCore;
  readonly #transactionalId: string;
  readonly #members: LocalMembers;
  readonly #timeoutMs: number;
  #client: Client | null = null;
  #latest: OpenTransaction | null = null;
  #isBeginning = false;

  constructor(core: ProducerCore, transactionalId: string, members: LocalMembers) {
    this.#core = core;
    this.#transactionalId = transactionalId;
    this.#members = members;
    this.#timeoutMs = integerOf("transactionTimeout", core.config.transactionTimeout) ?? transactionTimeoutMsDefault;
  }

  async begin(): Promise<Transaction> {
    if (this.#isBeginning || this.#latest?.isActive === true)
      throw new KafkaJSNonRetriableError("This producer has an open transaction: commit or abort it first");
    this.#isBeginning = true;
    try {
      const client = await this.#ready();
      this.#latest = new OpenTransaction({
        client,
        core: this.#core,
        members: this.#members,
        timeoutMs: this.#timeoutMs,
        discardClient: () => this.#discard(client),
      });
      return methodsOf(this.#latest);
    } catch (error) {
      if (isFatal(error)) await this.close();
      throw finalError(error, this.#core.connection.parts.retry);
    } finally {
      this.#isBeginning = false;
    }
  }

  /** Closes the producer of Blumfeld's client. A commit that has begun is completed; an open transaction is aborted. */
  async close(): Promise<void> {
    const client = this.#client;
    const latest = this.#latest;
    this.#client = null;
    this.#latest = null;
    if (latest !== null) await within(timers, this.#timeoutMs, latest.ending);
    latest?.close();
    await client?.close();
  }

  async #discard(client: Client): Promise<void> {
    if (this.#client === client) this.#client = null;
    await client.close({ timeoutMs: 0 });
  }

  async #ready(): Promise<Client> {
    if (this.#client !== null) return this.#client;
    const client = new Client(
      this.#core.connection.clientOptions({
        ...this.#core.clientOptions("none"),
        transactionalId: this.#transactionalId,
        transactionTimeoutMs: this.#timeoutMs,
      }),
    );
    try {
      await client.initTransactions();
      // The program may have disconnected in the meantime, and then nobody would close this client.
      this.#core.checkConnected();
    } catch (error) {
      await client.close();
      throw error;
    }
    this.#client = client;
    return client;
  }
}

/** The methods work without `this`, as kafkajs's do. */
function methodsOf(transaction: OpenTransaction): Transaction {
  return {
    send: (record) => transaction.send(record),
    sendBatch: (batch) => transaction.sendBatch(batch),
    sendOffsets: (offsets) => transaction.sendOffsets(offsets),
    commit: () => transaction.commit(),
    abort: () => transaction.abort(),
    isActive: () => transaction.isActive,
  };
}
