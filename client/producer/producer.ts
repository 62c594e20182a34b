// The producer's public API. The accumulator does the batching, the sender the retries and the order.
//
//   const producer = new Producer({ bootstrapServers: "localhost:9092", compression: "zstd" });
//   const { partition, offset } = await producer.send({ topic: "orders", key: "42", value: JSON.stringify(order) });
//   await producer.send(manyRecords);                 // one promise, results in the records' order
//   await producer.close();                           // or: await using producer = new Producer(…)
//
//   const payments = new Producer({ bootstrapServers, transactionalId: "payments-1" });
//   await payments.transaction(async (tx) => {
//     tx.send({ topic: "paid", key, value });
//     await tx.sendOffsets(consumer.positions(), consumer.groupMetadata());
//   });                                               // committed together or not at all
//
// `send` copies a record's bytes before it returns, except while the record waits for buffer space or metadata. So do not change the bytes before the promise
// settles.
import { onAbort, unlessAborted } from "@blumfeld/core/base";
import { clientFacts } from "../base/client-facts.ts";
import { clientError, KafkaError } from "../base/errors.ts";
import type { ProducerRecord, RecordMetadata } from "../base/records.ts";
import { type Callback, callBack, type WaitOptions } from "../base/waiting.ts";
import { ClusterClient } from "../connection/cluster-client.ts";
import type { TopicInfo } from "../connection/metadata.ts";
import { ClientMetrics } from "../telemetry/client-metrics.ts";
import { type TelemetryPush, telemetryOf } from "../telemetry/telemetry-push.ts";
import { ListCall, type SendCall, SendListError, SingleCall } from "./calls.ts";
import { Interceptors } from "./interceptors.ts";
import { type ProducerOptions, resolveProducerOptions } from "./options.ts";
import { type PackedRecords, type PackedResult, packedResults, unpacked } from "./packed-records.ts";
import { Sender } from "./sender.ts";
import { type PreparedState, parsePreparedState, preparedStateText, Transaction } from "./transaction.ts";
import { TransactionError } from "./transaction-error.ts";
import type { TransactionManager } from "./transaction-manager.ts";
import { type AnyRecord, hasTyped, isTyped, type OneOrList, type TypedRecord, TypedSends } from "./typed-records.ts";

/** How long `close` may take. */
export interface CloseOptions {
  /** How long to wait for unacknowledged records; after that they fail with CLIENT_CLOSED. Default: no limit. */
  readonly timeoutMs?: number;
}

/** What to do with a transaction that an earlier producer left open. */
export interface InitTransactionsOptions extends WaitOptions {
  /**
   * If an earlier producer with the same transactional id left a prepared transaction, keeps it, so that `completeTransaction` can commit or abort it. Default:
   * such a transaction is aborted. Needs `twoPhaseCommit`.
   */
  readonly keepPrepared?: boolean;
}

/** A signal that ends the wait for a `send`, or a callback instead of the promise. */
export type SendWait<Result> = SendOptions | Callback<Result>;

/** How a program can stop waiting for a `send`. */
export interface SendOptions {
  /**
   * When the signal aborts, `send` rejects with the signal's reason. A record that is not in a batch by then is never written; one that is in a batch may still
   * be written.
   */
  readonly signal?: AbortSignal;
}

/** Sends records to topics. Records of separate `send` calls share batches. */
export class Producer implements AsyncDisposable {
  readonly #cluster: ClusterClient;
  readonly #sender: Sender;
  readonly #typed: TypedSends;
  readonly #interceptors: Interceptors;
  readonly #telemetry: TelemetryPush | null;
  /** Calls whose signal has aborted. Their records that are still being encoded are not sent. */
  readonly #withdrawn = new WeakSet<SendCall>();
  #closing: Promise<void> | null = null;

  /** Connects when the first record is sent. Throws KafkaError CLIENT_INVALID_OPTION if an option is invalid. */
  constructor(options: ProducerOptions) {
    const resolved = resolveProducerOptions(options);
    const { allowAutoTopicCreation = true, transactionalId } = options;
    this.#cluster = new ClusterClient(
      options,
      { allowAutoTopicCreation, topicIdleMsMax: resolved.metadataIdleMsMax },
      new ClientMetrics("producer"),
    );
    const labels: Readonly<Record<string, string>> =
      transactionalId === undefined ? {} : { transactional_id: transactionalId };
    this.#telemetry = telemetryOf(this.#cluster, () => labels);
    this.#sender = new Sender(this.#cluster, resolved);
    const { accumulator, transactions } = this.#sender;
    const { deadlines } = this.#cluster.context;
    const { blockMsMax } = resolved;
    this.#interceptors = new Interceptors(
      options.interceptors ?? [],
      this.#cluster.context.programLogger,
      clientFacts(this.#cluster, null),
    );
    this.#typed = new TypedSends({
      add: (records, call) =>
        accumulator.add(this.#interceptors.isEmpty ? records : this.#interceptors.onSend(records, call), call),
      hold: () => accumulator.hold(),
      bounded: (promise) =>
        deadlines.within(promise, blockMsMax, () =>
          clientError("CLIENT_TIMEOUT", `a serde was not ready within blockMsMax=${blockMsMax}`),
        ),
      // Returns the error for a record that must not be sent after all, otherwise null. Called for records that had to wait until they could be encoded. During
      // that wait, their transaction may have been aborted, or the program may have cancelled their `send` call by its signal.
      problem: (call) => {
        if (this.#withdrawn.has(call)) return withdrawnError();
        return transactions?.mayRetry === false ? (transactions.failure ?? abortedError()) : null;
      },
    });
  }

  /** Resolves when the record is acknowledged as `acks` says; rejects with a KafkaError. With a callback the promise need not be awaited. */
  send(record: ProducerRecord, wait?: SendWait<RecordMetadata>): Promise<RecordMetadata>;
  send<Key, Value, Written = Value>(
    record: TypedRecord<Key, Value, Written>,
    wait?: SendWait<RecordMetadata>,
  ): Promise<RecordMetadata>;
  /** Resolves when all records are acknowledged, with the results in the records' order. Rejects with a SendListError that has each record's result. */
  send(records: readonly ProducerRecord[], wait?: SendWait<RecordMetadata[]>): Promise<RecordMetadata[]>;
  send<Key, Value, Written = Value>(
    records: readonly TypedRecord<Key, Value, Written>[],
    wait?: SendWait<RecordMetadata[]>,
  ): Promise<RecordMetadata[]>;
  /** The compiler explains a wrong call by the last overload. With this one, it names the wrong field of a record or of a list. */
  send<Key, Value, Written = Value>(
    input: OneOrList<TypedRecord<Key, Value, Written>>,
    wait?: SendOptions,
  ): Promise<RecordMetadata | RecordMetadata[]>;
  send(
    input: AnyRecord | readonly AnyRecord[],
    wait?: SendOptions | Callback<never>,
  ): Promise<RecordMetadata | RecordMetadata[]> {
    if (typeof wait !== "function") return this.#send(input, wait?.signal);
    const sent = this.#send(input, undefined);
    callBack(sent, wait as Callback<unknown>, this.#cluster.context.programLogger);
    return sent;
  }

  #send(
    input: AnyRecord | readonly AnyRecord[],
    signal: AbortSignal | undefined,
  ): Promise<RecordMetadata | RecordMetadata[]> {
    if (this.#closing !== null) return Promise.reject(closedError());
    const { transactions } = this.#sender;
    if (transactions === null) return this.#enqueue(input, signal);
    const problem = transactions.sendProblem;
    if (problem !== null) {
      transactions.onRecordRefused(problem);
      return Promise.reject(problem);
    }
    // The program need not await a record of a transaction, so every way in which one can fail has to reach the commit.
    const sent = this.#enqueue(input, signal);
    sent.catch(transactions.refusalHandler());
    return sent;
  }

  #enqueue(
    input: AnyRecord | readonly AnyRecord[],
    signal: AbortSignal | undefined,
  ): Promise<RecordMetadata | RecordMetadata[]> {
    const { accumulator } = this.#sender;
    if (signal !== undefined || !this.#interceptors.isEmpty) return this.#sendWatched(input, signal);
    if (!isList(input)) {
      return new Promise<RecordMetadata>((resolve, reject) => {
        const call = new SingleCall(resolve, reject);
        if (this.#typed.isIdle && !isTyped(input)) accumulator.addSingle(input as ProducerRecord, call);
        else this.#typed.add([input], call);
      });
    }
    if (input.length === 0) return Promise.resolve([]);
    return new Promise<RecordMetadata[]>((resolve, reject) => {
      const call = new ListCall(input.length, resolve, reject);
      if (this.#typed.isIdle && !hasTyped(input)) accumulator.add(input as readonly ProducerRecord[], call);
      else this.#typed.add(input, call);
    });
  }

  /**
   * Sends records that are already in Kafka's format. Resolves when all are acknowledged or refused, with their results in the records' order; never rejects.
   * The bytes are copied before the call returns. This is not faster than `send`.
   */
  async sendPacked(records: PackedRecords): Promise<readonly PackedResult[]> {
    const single = unpacked(records);
    const results = await this.send(single).catch((error: unknown) =>
      error instanceof SendListError ? error.results : single.map(() => error as KafkaError),
    );
    return packedResults(results);
  }

  /** The most bytes of records that fit into one batch. */
  get packedBytesMax(): number {
    return this.#sender.packedBytesMax;
  }

  /** Resolves when every record sent before this call is acknowledged or refused. A refused record rejects its own `send`, never `flush`. */
  flush(options: WaitOptions = {}): Promise<void> {
    return unlessAborted(this.#sender.flush(), options.signal);
  }

  /**
   * Takes over the transactional id: fences earlier producers with the id and aborts their open transactions. `transaction` does this itself, but if you call
   * `initTransactions` first you learn of errors early. Resolves with the prepared transaction that waits for `completeTransaction`, or null.
   */
  async initTransactions(options: InitTransactionsOptions = {}): Promise<PreparedState | null> {
    const prepared = await unlessAborted(
      this.#transactions().initialize(options.keepPrepared ?? false),
      options.signal,
    );
    return prepared === null ? null : preparedStateText(prepared);
  }

  /** Begins a transaction. The transaction includes every record sent from now on, through the transaction or through `Producer.send`. */
  beginTransaction(): Transaction {
    const transactions = this.#transactions();
    transactions.begin();
    return new Transaction(this, transactions);
  }

  /**
   * Runs `work` in a transaction. Commits when `work` resolves. Aborts and rejects with the error when `work` rejects or a
   * record or offset of the transaction fails; you may then run `work` again. After a TransactionError with the fate
   * "fatal" or "unknown", the producer can only be closed. If the signal aborts before the commit begins, the transaction
   * is aborted.
   */
  async transaction<Result>(
    work: (tx: Transaction) => Promise<Result> | Result,
    { signal }: WaitOptions = {},
  ): Promise<Result> {
    signal?.throwIfAborted();
    const transactions = this.#transactions();
    if (transactions.isNew) await transactions.initialize(false);
    else await transactions.ended();
    const tx = this.beginTransaction();
    try {
      const result = await unlessAborted(Promise.resolve(work(tx)), signal);
      signal?.throwIfAborted();
      // An abort by `close` is not the end that `work` has chosen.
      if (!tx.isEnded || this.#closing !== null) await transactions.commitToOutcome();
      return result;
    } catch (error) {
      // If the transaction has failed, throw the transaction's error instead of a single record's: only the transaction's error says whether the producer can
      // be used again.
      const isOfRecord =
        error instanceof KafkaError && !(error instanceof TransactionError && error.fate === "unknown");
      const failure = isOfRecord ? (transactions.failure ?? error) : error;
      if (tx.isOpen) await tx.abort();
      // `close` has ended the transaction, which is why a call of `work` found none.
      if (this.#closing !== null && failure instanceof KafkaError && failure.code === "INVALID_TXN_STATE")
        throw closedError();
      throw failure;
    }
  }

  /**
   * Commits the prepared transaction if `state` identifies it; aborts it otherwise. For programs that store `state` together with their own data: the
   * transaction commits only if that data was stored. Resolves with "none" if no transaction was prepared, or if it had already been committed or aborted.
   */
  async completeTransaction(state: PreparedState | null): Promise<"committed" | "aborted" | "none"> {
    const transactions = this.#transactions();
    const { prepared } = transactions;
    if (prepared === null) return "none";
    const wanted = state === null ? null : parsePreparedState(state);
    const isCommit = wanted?.producerId === prepared.producerId && wanted.producerEpoch === prepared.producerEpoch;
    await transactions.end(isCommit);
    return isCommit ? "committed" : "aborted";
  }

  /**
   * The partitions of a topic, with their leaders and replicas. Waits for the topic's metadata. With `refresh`, it asks
   * the cluster first, so that records can go to partitions that were just added.
   */
  async partitionsFor(
    topic: string,
    { refresh = false, signal }: WaitOptions & { readonly refresh?: boolean } = {},
  ): Promise<TopicInfo["partitions"]> {
    if (refresh) {
      this.#cluster.metadata.touch(topic);
      await unlessAborted(this.#cluster.metadata.refresh(), signal);
    }
    const { clock, options } = this.#cluster.context;
    const info = await this.#cluster.metadata.waitForTopic(topic, clock.monotonicMs() + options.apiTimeoutMs, signal);
    return info.partitions;
  }

  /** The id of this client's metrics (KIP-714): the cluster's operator finds them by it. Null until a broker has assigned one. */
  get clientInstanceId(): string | null {
    return this.#telemetry?.clientInstanceId ?? null;
  }

  /** How many bytes of the producer's buffer are taken by records that are not acknowledged yet. */
  get bufferedBytes(): number {
    return this.#sender.accumulator.bufferedBytes;
  }

  /** Sends the remaining records, aborts an open transaction, then closes every connection and timer. */
  close(options: CloseOptions = {}): Promise<void> {
    this.#closing ??= this.#close(options.timeoutMs);
    return this.#closing;
  }

  /** Closes the producer at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #sendWatched(
    input: AnyRecord | readonly AnyRecord[],
    signal: AbortSignal | undefined,
  ): Promise<RecordMetadata | RecordMetadata[]> {
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const records = isList(input) ? input : [input];
    if (records.length === 0) return Promise.resolve([]);
    const { promise, reject, resolve } = deferred<RecordMetadata | RecordMetadata[]>();
    const call = isList(input) ? new ListCall(records.length, resolve, reject) : new SingleCall(resolve, reject);
    if (!this.#interceptors.isEmpty) this.#interceptors.watch(call, promise);
    try {
      this.#typed.add(records, call);
    } catch (error) {
      reject(error as KafkaError);
    }
    if (signal === undefined) return promise;
    // The commit must not overtake the failure, which reaches the promise that is returned only some steps later.
    const { transactions } = this.#sender;
    if (transactions !== null) promise.catch(transactions.refusalHandler());
    const withdraw = (): void => {
      this.#withdrawn.add(call);
      this.#sender.accumulator.withdraw(call, withdrawnError());
    };
    const waited = unlessAborted(promise, signal);
    const settled = onAbort(signal, withdraw);
    promise.then(settled, settled);
    return waited;
  }

  #transactions(): TransactionManager {
    if (this.#closing !== null) throw closedError();
    const { transactions } = this.#sender;
    if (transactions === null)
      throw clientError("CLIENT_INVALID_OPTION", "transactions need the option transactionalId");
    return transactions;
  }

  async #close(timeoutMs: number | undefined): Promise<void> {
    const { transactions } = this.#sender;
    // As in Kafka's client: an open transaction is aborted, a commit that has begun is completed.
    const flushed = transactions === null ? this.#sender.flush() : transactions.finish();
    try {
      if (timeoutMs === undefined) await flushed;
      else await this.#cluster.context.deadlines.within(flushed, timeoutMs, closedError);
    } catch {
      // The open transaction could not be ended, or the time is up. Closing the sender below rejects the promise of each record that was not acknowledged in
      // time.
    }
    this.#sender.close(closedError());
    await this.#telemetry?.close();
    this.#cluster.close();
  }
}

function isList(input: AnyRecord | readonly AnyRecord[]): input is readonly AnyRecord[] {
  return Array.isArray(input);
}

function deferred<Result>(): {
  readonly promise: Promise<Result>;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: KafkaError) => void;
} {
  let settle: { resolve: (result: Result) => void; reject: (error: KafkaError) => void } | undefined;
  const promise = new Promise<Result>((resolve, reject) => {
    settle = { resolve, reject };
  });
  return { promise, ...settle! };
}

function withdrawnError(): KafkaError {
  return clientError("CLIENT_WITHDRAWN", "the signal of the record was aborted before the record was put into a batch");
}

function abortedError(): KafkaError {
  return clientError("INVALID_TXN_STATE", "the record's transaction was aborted");
}

function closedError(): KafkaError {
  return clientError("CLIENT_CLOSED", "the producer is closed");
}
