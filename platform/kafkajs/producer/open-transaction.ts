// One transaction of kafkajs's producer. It is committed with all its sends and offsets or not at all, whether or not
// the program awaits them.
//
//   open → ending → ended    commit or abort
//   open → ending → open     a commit that has failed: the program has to abort
//   any  → ended             the producer was fenced or disconnected
import {
  type Producer as Client,
  type Transaction as ClientTransaction,
  KafkaError,
  TransactionError,
} from "@blumfeld/client";
import { finalError } from "../base/client-errors.ts";
import { KafkaJSNonRetriableError } from "../base/errors.ts";
import type { LocalMembers } from "../consumer/local-members.ts";
import type { ProducerBatch, ProducerRecord, RecordMetadata } from "../types/messages.ts";
import type { Offsets } from "../types/metadata.ts";
import type { ProducerCore } from "./producer.ts";
import { checkedMessages } from "./sends.ts";

interface TransactionParts {
  readonly client: Client;
  readonly core: ProducerCore;
  readonly members: LocalMembers;
  readonly timeoutMs: number;
  /** Closes the client. The next transaction creates another, which ends whatever this one has left open. */
  discardClient(): Promise<void>;
}

export class OpenTransaction {
  /** Resolves when the commit or abort in progress has succeeded or failed. */
  ending: Promise<unknown> = Promise.resolve();
  readonly #parts: TransactionParts;
  readonly #transaction: ClientTransaction;
  readonly #aborting = new AbortController();
  /** The sends and offsets that have neither succeeded nor failed. These promises never reject. */
  readonly #pending = new Set<Promise<void>>();
  #state: "open" | "ending" | "ended" = "open";
  /** The first error of a send or of offsets. After one, the transaction can only be aborted. */
  #failure: Error | null = null;
  /** Set if the commit has no known outcome. */
  #unknownOutcome: Error | null = null;

  constructor(parts: TransactionParts) {
    this.#parts = parts;
    this.#transaction = parts.client.beginTransaction();
  }

  get isActive(): boolean {
    return this.#state !== "ended";
  }

  send(record: ProducerRecord): Promise<RecordMetadata[]> {
    return this.#add(() => this.#send({ ...record, topicMessages: [record] }));
  }

  sendBatch(batch: ProducerBatch): Promise<RecordMetadata[]> {
    return this.#add(() => this.#send(batch));
  }

  sendOffsets(given: Offsets & { readonly consumerGroupId: string }): Promise<void> {
    return this.#add(() => {
      const { consumerGroupId, topics } = given;
      if (!consumerGroupId) throw new KafkaJSNonRetriableError(`Invalid consumerGroupId ${String(consumerGroupId)}`);
      const offsets = topics.flatMap(({ partitions, topic }) =>
        partitions.map(({ offset, partition }) => ({ topic, partition: Number(partition), offset: Number(offset) })),
      );
      return this.#transaction.sendOffsets(offsets, this.#parts.members.metadataFor(consumerGroupId, offsets));
    });
  }

  commit(): Promise<void> {
    return this.#end(async () => {
      await Promise.all(this.#pending);
      if (this.#failure !== null) throw this.#failure;
      await this.#commitToOutcome();
    });
  }

  abort(): Promise<void> {
    return this.#end(async () => {
      this.#aborting.abort(new KafkaJSNonRetriableError("The messages were not sent: their transaction was aborted"));
      try {
        await this.#transaction.abort();
      } catch (error) {
        // Programs do not repeat an abort, so the producer would have an open transaction for ever.
        await this.#giveUp();
        throw error;
      }
    });
  }

  /** Ends the transaction because its client is being closed. */
  close(): void {
    this.#state = "ended";
    this.#aborting.abort(endedError());
  }

  #send(batch: ProducerBatch): Promise<RecordMetadata[]> {
    const { client, core } = this.#parts;
    const topics = checkedMessages(batch, true);
    core.checkConnected();
    return core.sendThrough({ client, transaction: this.#transaction, signal: this.#aborting.signal }, topics);
  }

  /** Starts a part of the transaction. The commit reports its failure, so the program need not handle the promise. */
  #add<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#state === "open" ? this.#converted(work) : this.#refuseLate();
    const settled = result
      .then(
        () => {},
        (error: Error) => {
          this.#failure ??= error;
        },
      )
      .finally(() => this.#pending.delete(settled));
    this.#pending.add(settled);
    return result;
  }

  /** The commit may have succeeded already, so the rejection alone might tell nobody. */
  async #refuseLate(): Promise<never> {
    const error = endedError();
    if (!this.#aborting.signal.aborted) {
      this.#failure ??= error;
      this.#parts.core.connection.parts.logger.error("Messages or offsets came after the commit and are not written");
    }
    throw error;
  }

  async #end(work: () => Promise<void>): Promise<void> {
    // A program aborts after any error of the commit. It must not conclude from the abort that nothing was committed.
    if (this.#state !== "open") throw this.#unknownOutcome ?? endedError();
    this.#state = "ending";
    const ended = this.#converted(work).then(
      () => {
        this.#state = "ended";
      },
      (error: unknown) => {
        if (this.#state === "ending") this.#state = "open";
        throw error;
      },
    );
    this.ending = ended.catch(() => {});
    await ended;
  }

  /** A commit that times out continues in the client. This waits for it as long as the transaction may take. */
  async #commitToOutcome(): Promise<void> {
    const deadlineMs = Date.now() + this.#parts.timeoutMs;
    for (;;) {
      try {
        return await this.#transaction.commit();
      } catch (error) {
        if (!(error instanceof KafkaError) || error instanceof TransactionError) throw error;
        if (error.code !== "CLIENT_TIMEOUT") throw error;
        if (Date.now() < deadlineMs) continue;
        const message = "The commit has no known outcome: look whether it was committed before you repeat its work";
        this.#unknownOutcome = new KafkaJSNonRetriableError(message, { cause: new TransactionError(error, "unknown") });
        await this.#giveUp();
        throw this.#unknownOutcome;
      }
    }
  }

  /** Converts an error of Blumfeld's client to one of kafkajs's, and gives up a client that cannot continue after it. */
  async #converted<Result>(work: () => Promise<Result>): Promise<Result> {
    try {
      return await work();
    } catch (error) {
      if (isFatal(error)) await this.#giveUp();
      throw finalError(error, this.#parts.core.connection.parts.retry);
    }
  }

  #giveUp(): Promise<void> {
    this.close();
    return this.#parts.discardClient();
  }
}

/** Whether the producer of Blumfeld's client can only be closed after this error. */
export function isFatal(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : null;
  return [error, cause].some((one) => one instanceof TransactionError && one.fate === "fatal");
}

function endedError(): Error {
  return new KafkaJSNonRetriableError("The transaction has ended: begin another one");
}
