// One transaction. Consumers that read committed records see all of it or nothing.

import { unlessAborted } from "@blumfeld/core/base";
import { clientError } from "../base/errors.ts";
import type { ProducerRecord, RecordMetadata } from "../base/records.ts";
import type { WaitOptions } from "../base/waiting.ts";
import type { CommittedOffset, GroupMetadata } from "../consumer/group/group-offsets.ts";
import type { ProducerIdentity } from "./partition-queue.ts";
import type { TransactionManager } from "./transaction-manager.ts";
import type { AnyRecord, OneOrList, TypedRecord } from "./typed-records.ts";

/** Identifies a prepared transaction. Store this text with the data that the transaction depends on. */
export type PreparedState = string;

/** The part of the producer that a transaction uses to send records. */
interface Sends {
  send(record: ProducerRecord): Promise<RecordMetadata>;
}

const managers = new WeakMap<Transaction, TransactionManager>();

/** Makes the producer usable again after a failed transaction whose outcome does not matter. */
export async function abandon(transaction: Transaction): Promise<void> {
  if (!transaction.isEnded) await managers.get(transaction)!.abandon();
}

/** An open transaction: its records and offsets become visible together or not at all. */
export class Transaction {
  readonly #sends: Sends;
  readonly #manager: TransactionManager;
  /** Which of the manager's transactions this is. */
  readonly #number: number;
  #isPrepared = false;
  /** Whether a call of `commit` or `abort` has resolved. */
  #isAnswered = false;

  constructor(sends: Sends, manager: TransactionManager) {
    this.#sends = sends;
    this.#manager = manager;
    this.#number = manager.endedCount;
    managers.set(this, manager);
  }

  /** Whether the transaction is committed, aborted or prepared. Its calls can then never reach the next transaction. */
  get isEnded(): boolean {
    return this.#isPrepared || this.#manager.endedCount !== this.#number;
  }

  /** Like `Producer.send`. You need not await the promise: the commit waits for the record, and fails if the record fails. */
  send(record: ProducerRecord): Promise<RecordMetadata>;
  send<Key, Value, Written = Value>(record: TypedRecord<Key, Value, Written>): Promise<RecordMetadata>;
  send(records: readonly ProducerRecord[]): Promise<RecordMetadata[]>;
  send<Key, Value, Written = Value>(records: readonly TypedRecord<Key, Value, Written>[]): Promise<RecordMetadata[]>;
  /** As in `Producer.send`, this overload makes the compiler name a wrong field. */
  send<Key, Value, Written = Value>(
    input: OneOrList<TypedRecord<Key, Value, Written>>,
  ): Promise<RecordMetadata | RecordMetadata[]>;
  send(input: AnyRecord | readonly AnyRecord[]): Promise<RecordMetadata | RecordMetadata[]> {
    if (this.isEnded || this.#manager.isCommitSent) this.#manager.reportLateRecord();
    const sent: Promise<RecordMetadata | RecordMetadata[]> = this.isEnded
      ? Promise.reject(overError())
      : this.#sends.send(input as ProducerRecord);
    sent.catch(() => {});
    return sent;
  }

  /** Commits consumed offsets with the transaction; `group` is the consumer's `groupMetadata()`. */
  sendOffsets(offsets: readonly CommittedOffset[], group: GroupMetadata, options: WaitOptions = {}): Promise<void> {
    const sending = this.isEnded ? Promise.reject(overError()) : this.#manager.sendOffsets(offsets, group);
    const sent = unlessAborted(sending, options.signal);
    sent.catch(() => {});
    return sent;
  }

  /**
   * Commits the transaction. Resolves when the coordinator has decided to commit. If it rejects with a TransactionError, abort the transaction; if the error's
   * `fate` is "fatal", close the producer instead.
   */
  async commit(options: WaitOptions = {}): Promise<void> {
    await this.#end(true, options);
  }

  /** Aborts the transaction: consumers that read committed records never see its records, and its offsets are not committed. */
  async abort(options: WaitOptions = {}): Promise<void> {
    await this.#end(false, options);
  }

  async #end(isCommit: boolean, { signal }: WaitOptions): Promise<void> {
    // A call that has timed out is repeated to learn the outcome, which may have been reached in between.
    const isReached = !this.#isAnswered && this.#manager.outcomeOf(this.#number) === isCommit;
    if (this.isEnded && !isReached) throw overError();
    if (!isReached) await unlessAborted(this.#manager.end(isCommit), signal);
    this.#isAnswered = true;
  }

  /**
   * Writes everything, but neither commits nor aborts yet (KIP-939). `Producer.completeTransaction` does that later, on this producer or on the next one with
   * its transactional id.
   */
  async prepare(options: WaitOptions = {}): Promise<PreparedState> {
    if (this.isEnded) throw overError();
    const prepared = await unlessAborted(this.#manager.prepare(), options.signal);
    this.#isPrepared = true;
    return preparedStateText(prepared);
  }

  /** Whether the transaction is not yet committed, aborted or prepared. */
  get isOpen(): boolean {
    return !this.isEnded && this.#manager.needsEnd;
  }
}

/** The producer id and epoch as text, in the format that Kafka's client uses for prepared transactions. */
export function preparedStateText({ producerEpoch, producerId }: ProducerIdentity): PreparedState {
  return `${producerId}:${producerEpoch}`;
}

export function parsePreparedState(text: PreparedState): ProducerIdentity {
  const match = /^(\d{1,16}):(\d{1,5})$/.exec(text);
  if (match === null)
    throw clientError("CLIENT_INVALID_ARGUMENT", `"${text}" is not a prepared transaction such as 4000:7`);
  return { producerId: Number(match[1]), producerEpoch: Number(match[2]) };
}

function overError(): Error {
  return clientError("INVALID_TXN_STATE", "the transaction has ended");
}
