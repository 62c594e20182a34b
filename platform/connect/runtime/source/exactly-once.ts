// Delivers a source's records exactly once: records and offsets are in one transaction, and a new task fences the producer of the one before it.
import type { Producer, RecordMetadata, Transaction } from "@blumfeld/client";
import { within } from "@blumfeld/core/base";
import type { SourceOffset } from "../../api/connector.ts";
import type { TaskControl } from "../base/task-control.ts";
import type { ConnectorOffsets } from "./connector-offsets.ts";
import {
  activeBytesMax,
  activeRecordsMax,
  bytesOf,
  type ConvertedBatch,
  type DeliveryListener,
  noOffsets,
  placesOf,
  type SourceDelivery,
} from "./delivery.ts";
import { taskFailureOf } from "./refusals.ts";
import { SentRecords } from "./sent-records.ts";
import type { TransactionBoundary } from "./transaction-boundary.ts";

export interface ExactlyOnceOptions {
  readonly control: TaskControl;
  readonly producer: Producer;
  readonly offsets: ConnectorOffsets;
  readonly listener: DeliveryListener;
  readonly boundary: TransactionBoundary;
  /** Asks whether this task is still the newest one. Rejects with TaskSuperseded if a newer task has replaced it, and with another error if that is unknown. */
  readonly checkIsNewest: () => Promise<void>;
}

const nothingWritten: Promise<readonly RecordMetadata[]> = Promise.resolve([]);
/** How long a failed task tries to abort its transaction. It is short, because Kafka may be why it has failed. */
const abortMsMax = 5000;
const refusalStep =
  "With exactly once, errors.tolerance does not skip it: raise the limit, or drop it with a transform.";

export class ExactlyOnce implements SourceDelivery {
  writtenBatchCount = 0;
  #batchCount = 0;
  readonly #options: ExactlyOnceOptions;
  /** The records that were sent, with the source offsets to store at the next commit. */
  readonly #sent = new SentRecords();
  /** The records of the open transaction. Kept only if the task wants to be called when they are committed. */
  #reported: { readonly batch: ConvertedBatch; readonly results: Promise<readonly RecordMetadata[]> }[] = [];
  #transaction: Transaction | null = null;
  /** The number of records in the open transaction. */
  #activeCount = 0;
  /** The number of records that were sent since the last call of the producer's `flush`. */
  #unflushedCount = 0;
  #unflushedBytes = 0;
  /** Why a record of the open transaction has failed. */
  #failure: { readonly error: unknown } | null = null;

  constructor(options: ExactlyOnceOptions) {
    this.#options = options;
  }

  get activeCount(): number {
    return this.#activeCount;
  }

  async open(): Promise<void> {
    const { checkIsNewest, control, offsets, producer } = this.#options;
    // Check before the fencing, so that an outdated task does not fence a newer one. Check again after it, because a newer task may have appeared since the
    // first check.
    await checkIsNewest();
    await producer.initTransactions({ signal: control.signal });
    await checkIsNewest();
    // This task's producer has fenced that of the previous task, which can therefore write no more. So the offsets that are read now are the last ones of the
    // previous task.
    await offsets.readToEnd(control.signal);
  }

  send(batch: ConvertedBatch): Promise<void> | null {
    const { converted, polled } = batch;
    const { listener, producer } = this.#options;
    const sent = this.#sent.add(polled);
    this.#transaction ??= producer.beginTransaction();
    const transaction = this.#transaction;
    const results = converted.length > 0 ? transaction.send(converted) : nothingWritten;
    results.catch((error: unknown) => {
      // The records of a transaction that the connector has aborted fail too, which is no failure of the task.
      if (this.#transaction === transaction) this.#failure ??= { error };
    });
    if (listener.wantsRecords) this.#reported.push({ batch, results });
    // The records count as acknowledged as soon as they are sent: their offsets are committed with the transaction, and the transaction cannot be committed if
    // one of its records has failed.
    this.#sent.acknowledge(sent);
    this.#activeCount += polled.length;
    this.#batchCount++;
    this.#unflushedCount += converted.length;
    this.#unflushedBytes += bytesOf(converted);
    if (this.#unflushedCount <= activeRecordsMax && this.#unflushedBytes <= activeBytesMax) return null;
    this.#unflushedCount = 0;
    this.#unflushedBytes = 0;
    return producer.flush();
  }

  afterPoll(): Promise<readonly SourceOffset[]> | readonly SourceOffset[] {
    const { boundary, control } = this.#options;
    const end = boundary.afterPoll(this.#transaction !== null, control.clock.monotonicMs());
    // The transaction cannot be committed any more, and its end may be far away.
    if (end === null && this.#failure !== null) return this.#superseded(Promise.reject(this.#failure.error));
    if (end === null) return noOffsets;
    return this.#superseded(end === "commit" ? this.#commit() : this.#abortAndStore());
  }

  async rest(): Promise<readonly SourceOffset[] | null> {
    const isOpen = this.#transaction !== null;
    return isOpen && this.#options.boundary.atEnd() === "abort" ? null : this.finish();
  }

  async finish(): Promise<readonly SourceOffset[]> {
    if (this.#transaction === null) return noOffsets;
    if (this.#options.boundary.atEnd() === "commit") return this.#superseded(this.#commit());
    await this.#transaction.abort();
    this.#transaction = null;
    return noOffsets;
  }

  /**
   * Stores nothing: the next run reads the records of the open transaction again, and the offsets of earlier records
   * were committed together with them. Aborts the transaction, because a next run may not come, and readers of its
   * topics would wait until it times out.
   */
  async afterFailure(): Promise<void> {
    if (this.#transaction?.isOpen !== true) return;
    await within(this.#options.control.timers, abortMsMax, this.#transaction.abort()).catch(() => {});
  }

  /** Closes the producer without ending its transaction. A transaction that is still open is aborted by the next task. */
  async close(): Promise<void> {
    await this.#options.producer.close({ timeoutMs: 0 });
  }

  async #commit(): Promise<readonly SourceOffset[]> {
    const { control, listener, offsets, producer } = this.#options;
    const beganMs = control.clock.monotonicMs();
    const transaction = this.#transaction ?? producer.beginTransaction();
    const toStore = this.#sent.beginFlush() ?? noOffsets;
    let isStored = false;
    try {
      if (toStore.length > 0) void transaction.send(offsets.primary.records(control.id.connector, toStore));
      await transaction.commit();
      isStored = true;
    } finally {
      this.#sent.endFlush(isStored);
      listener.onOffsetCommit(isStored, control.clock.monotonicMs() - beganMs);
    }
    this.#transaction = null;
    this.#activeCount = 0;
    this.writtenBatchCount = this.#batchCount;
    this.#unflushedCount = 0;
    this.#unflushedBytes = 0;
    for (const { batch, results } of this.#reported.splice(0))
      listener.onCommitted(batch.polled, placesOf(batch, await results));
    await offsets.copyToWorker(toStore);
    return toStore;
  }

  /**
   * The connector has aborted its transaction, so the records in it are dropped. Their offsets are stored all the same, because the connector does not want to
   * send these records again.
   */
  async #abortAndStore(): Promise<readonly SourceOffset[]> {
    const transaction = this.#transaction;
    this.#transaction = null;
    this.#failure = null;
    await transaction?.abort();
    this.#reported = this.#reported.map(({ batch }) => ({ batch, results: nothingWritten }));
    return this.#commit();
  }

  /**
   * If the work fails, checks whether a newer task has replaced this one. The error alone does not show this: a producer that was fenced can get the same
   * errors as one whose transaction took too long.
   */
  async #superseded<Result>(work: Promise<Result>): Promise<Result> {
    try {
      return await work;
    } catch (error) {
      await this.#options.checkIsNewest();
      throw taskFailureOf(error, refusalStep);
    }
  }
}
