// One transaction. Consumers that read committed records see all of it or nothing.

import { unlessAborted } from "@blumfeld/core/base";
import { clientError } from "../base/errors.ts";
import type { ProducerRecord, RecordMetadata } from "../base/records.ts";
import type { WaitOptions } from "../base/waiting.ts";
import type { CommittedOffset, GroupMetadata } from "../consumer/group/group-offsets.ts";
import type { ProducerIdentity } from "./partition-queue.ts";
import type { TransactionManager } from "./transaction-manager.ts";
import type { AnyRecord, TypedRecord } from "./typed-records.ts";

/** Identifies a prepared transaction. Store this text with the data that the transaction depends on. */
export type PreparedState = string;

/** The part of the producer that a transaction uses to send records. */
interface Sends {
  send(record: ProducerRecord): Promise<RecordMetadata>;
}

/** An open transaction: its records and offsets become visible together or not at all. */
export class Transaction {
  readonly #sends: Sends;
  readonly #manager: TransactionManager;
  #isOver = false;

  constructor(sends: Sends, manager: TransactionManager) {
    this.#sends = sends;
    this.#manager = manager;
  }

  /** Like `Producer.send`. You need not await the promise: the commit waits for the record, and fails if the record fails. */
  send(record: ProducerRecord): Promise<RecordMetadata>;
  send<Key, Value>(record: TypedRecord<Key, Value>): Promise<RecordMetadata>;
  send(records: readonly ProducerRecord[]): Promise<RecordMetadata[]>;
  send<Key, Value>(records: readonly TypedRecord<Key, Value>[]): Promise<RecordMetadata[]>;
  send(input: AnyRecord | readonly AnyRecord[]): Promise<RecordMetadata | RecordMetadata[]> {
    if (this.#isOver) return Promise.reject(overError());
    const sent: Promise<RecordMetadata | RecordMetadata[]> = this.#sends.send(input as ProducerRecord);
    sent.catch(() => {});
    return sent;
  }

  /** Commits consumed offsets with the transaction; `group` is the consumer's `groupMetadata()`. */
  sendOffsets(offsets: readonly CommittedOffset[], group: GroupMetadata, options: WaitOptions = {}): Promise<void> {
    if (this.#isOver) return Promise.reject(overError());
    const sent = unlessAborted(this.#manager.sendOffsets(offsets, group), options.signal);
    sent.catch(() => {});
    return sent;
  }

  /**
   * Commits the transaction. Resolves when the coordinator has decided to commit. If it rejects with a TransactionError, abort the transaction; if the error's
   * `fate` is "fatal", close the producer instead.
   */
  async commit(options: WaitOptions = {}): Promise<void> {
    if (this.#isOver) throw overError();
    await unlessAborted(this.#manager.end(true), options.signal);
    this.#isOver = true;
  }

  /** Aborts the transaction: consumers that read committed records never see its records, and its offsets are not committed. */
  async abort(options: WaitOptions = {}): Promise<void> {
    if (this.#isOver) throw overError();
    await unlessAborted(this.#manager.end(false), options.signal);
    this.#isOver = true;
  }

  /**
   * Writes everything, but neither commits nor aborts yet (KIP-939). `Producer.completeTransaction` does that later, on this producer or on the next one with
   * its transactional id.
   */
  async prepare(options: WaitOptions = {}): Promise<PreparedState> {
    if (this.#isOver) throw overError();
    const prepared = await unlessAborted(this.#manager.prepare(), options.signal);
    this.#isOver = true;
    return preparedStateText(prepared);
  }

  /** Whether the transaction is not yet committed, aborted or prepared. */
  get isOpen(): boolean {
    return !this.#isOver && this.#manager.needsEnd;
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
