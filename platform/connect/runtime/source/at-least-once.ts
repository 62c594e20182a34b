// Delivers a source's records at least once: offsets are stored every `offset.flush.interval.ms`, and only those whose records Kafka has. After a crash the
// records since the last flush come again.
import { KafkaError, type Producer, type ProducerRecord, type RecordMetadata, SendListError } from "@blumfeld/client";
import { isCollateral, OneAtATimeUntilFailure, Resender, type TimerHandle, within } from "@blumfeld/core/base";
import type { CrashWatch } from "@blumfeld/service/notices";
import type { SourceOffset } from "../../api/connector.ts";
import type { WrittenPlace } from "../../api/record.ts";
import type { TaskControl } from "../base/task-control.ts";
import type { ErrorCounts } from "../base/task-counts.ts";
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
import { type SentBatch, SentRecords } from "./sent-records.ts";

export interface AtLeastOnceOptions {
  readonly control: TaskControl;
  readonly producer: Producer;
  readonly offsets: Pick<ConnectorOffsets, "write">;
  readonly listener: DeliveryListener;
  /** How often the source's offsets are stored (`offset.flush.interval.ms`). */
  readonly flushIntervalMs: number;
  /** `offset.flush.timeout.ms`: how long it may take to store the offsets of a flush. After that they are stored with the next flush. */
  readonly flushTimeoutMs: number;
  /** `errors.tolerance=all`: a record that Kafka refuses is skipped, as in Kafka Connect, unless a right is missing. */
  readonly isTolerant: boolean;
  readonly errorCounts: ErrorCounts;
  /** Missing if the user has asked for at-least-once. */
  readonly crashWatch?: CrashWatch | undefined;
}

/** Records that were sent to Kafka together and are not acknowledged yet. */
interface Sending {
  readonly sent: SentBatch;
  readonly bytes: number;
  /** The records about which the task is told when Kafka has them. Null if the task does not want to be told; the records are then not kept in memory. */
  readonly reported: ConvertedBatch | null;
}

export class AtLeastOnce implements SourceDelivery {
  readonly #options: AtLeastOnceOptions;
  readonly #sent = new SentRecords();
  /** Null unless refused records are skipped, because it keeps records in memory until Kafka has answered. */
  readonly #resender: Resender<ProducerRecord, RecordMetadata> | null;
  #activeBytes = 0;
  #batchCount = 0;
  /** The numbers of the batches that are not acknowledged, in ascending order. */
  readonly #unwritten = new Map<SentBatch, number>();
  #failure: { readonly error: unknown } | null = null;
  #stored: readonly SourceOffset[] = noOffsets;
  readonly #flushes = new OneAtATimeUntilFailure();
  #timer: TimerHandle | null = null;
  #isClosed = false;
  /** Called when sent records were acknowledged or have failed, so that a task that waits for them goes on. */
  #onProgress: (() => void) | null = null;

  constructor(options: AtLeastOnceOptions) {
    this.#options = options;
    this.#resender = options.isTolerant ? new Resender((records) => options.producer.send(records)) : null;
  }

  get activeCount(): number {
    return this.#sent.recordCount;
  }

  get writtenBatchCount(): number {
    const [first = this.#batchCount] = this.#unwritten.values();
    return first;
  }

  async open(): Promise<void> {
    await this.#options.crashWatch?.onStart("To accept that without a notice, set blumfeld.exactly.once=false.");
    this.#armFlush();
  }

  send(batch: ConvertedBatch): Promise<void> | null {
    const { listener, producer } = this.#options;
    const sending: Sending = {
      sent: this.#sent.add(batch.polled),
      bytes: bytesOf(batch.converted),
      reported: listener.wantsRecords ? batch : null,
    };
    if (batch.converted.length > 0) this.#options.crashWatch?.onResults();
    this.#activeBytes += sending.bytes;
    this.#unwritten.set(sending.sent, this.#batchCount++);
    if (batch.converted.length === 0) this.#acknowledge(sending, []);
    else this.#follow(sending, (this.#resender ?? producer).send(batch.converted));
    if (batch.polled.some(({ isMilestone }) => isMilestone === true)) return this.#flushAll();
    return this.#isAbove(1) ? this.#untilBelow(0.5) : null;
  }

  afterPoll(): readonly SourceOffset[] {
    if (this.#failure !== null) throw this.#failure.error;
    const stored = this.#stored;
    this.#stored = noOffsets;
    return stored;
  }

  /**
   * Called when the task is paused. Does nothing: there is no transaction to end, and the offsets of acknowledged records are still stored at each
   * `offset.flush.interval.ms`.
   */
  async rest(): Promise<readonly SourceOffset[]> {
    return noOffsets;
  }

  async finish(): Promise<readonly SourceOffset[]> {
    this.#timer?.cancel();
    await this.#untilBelow(0);
    await this.#flushes.succeeded();
    await this.#flush();
    const stored = this.#stored;
    this.#stored = noOffsets;
    return stored;
  }

  async afterFailure(): Promise<void> {
    const { control, flushTimeoutMs } = this.#options;
    this.#timer?.cancel();
    // Kafka may be the reason for the failure, so the wait for its answers is limited.
    await within(control.timers, flushTimeoutMs, this.#untilBelow(0));
    await this.#flushes.succeeded();
    await this.#flush();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#onProgress?.();
    await this.#options.producer.close({ timeoutMs: 0 });
  }

  /**
   * Handles the results of sent records when they arrive. The batch is not a parameter, because its records would then stay in memory until the results arrive.
   */
  #follow(sending: Sending, results: Promise<readonly (WrittenPlace | Error)[]>): void {
    results.then(
      (places) => this.#onResults(sending, places),
      (error: unknown) => this.#fail(taskFailureOf(error, "Set errors.tolerance=all to skip such records.")),
    );
  }

  #acknowledge({ bytes, reported, sent }: Sending, results: readonly (WrittenPlace | Error)[]): void {
    if (this.#isClosed) return;
    this.#sent.acknowledge(sent);
    this.#activeBytes -= bytes;
    this.#unwritten.delete(sent);
    try {
      if (reported !== null) this.#options.listener.onCommitted(reported.polled, placesOf(reported, results));
    } catch (error) {
      // Nobody awaits this call, so an error of the task's `committed` would end the whole process.
      this.#failure ??= { error };
    }
    this.#onProgress?.();
  }

  /** The results have errors only with `errors.tolerance=all`. */
  #onResults(sending: Sending, results: readonly (WrittenPlace | Error)[]): void {
    if (this.#isClosed) return;
    const errors = results.filter((result) => result instanceof Error);
    const failure = errors.find((error) => isAboutRights(error) || isCollateral(error));
    if (failure instanceof KafkaError)
      return this.#fail(new SendListError(failure, results as SendListError["results"]));
    if (failure !== undefined) return this.#fail(failure);
    if (errors.length > 0) this.#skip(errors);
    this.#acknowledge(sending, results);
  }

  #skip(errors: readonly Error[]): void {
    const { control, errorCounts } = this.#options;
    errorCounts.recordFailures += errors.length;
    errorCounts.recordErrors += errors.length;
    errorCounts.recordsSkipped += errors.length;
    errorCounts.errorsLogged++;
    errorCounts.lastErrorMs = control.clock.wallMs();
    const fields = { ...control.id, records: errors.length, err: errors[0] };
    control.logger.error(fields, "Kafka has refused records, which are skipped (errors.tolerance=all)");
  }

  #fail(error: unknown): void {
    if (this.#isClosed) return;
    this.#failure ??= { error };
    this.#onProgress?.();
  }

  /** Whether the records that are sent and not acknowledged exceed this share of their limits, `activeRecordsMax` and `activeBytesMax`. */
  #isAbove(share: number): boolean {
    return this.#sent.recordCount > share * activeRecordsMax || this.#activeBytes > share * activeBytesMax;
  }

  /**
   * Waits while too many records are sent and not acknowledged: more than `share` × `activeRecordsMax` records, or more than `share` × `activeBytesMax` bytes.
   * Also resolves when a record could not be written; `afterPoll` then throws the error.
   */
  async #untilBelow(share: number): Promise<void> {
    while (this.#isAbove(share) && this.#failure === null && !this.#isClosed)
      await new Promise<void>((resolve) => {
        this.#onProgress = resolve;
      });
    this.#onProgress = null;
  }

  /** Waits until Kafka has all records that were sent, and stores their offsets. */
  async #flushAll(): Promise<void> {
    await this.#untilBelow(0);
    await this.#flushes.run(() => this.#flush());
  }

  #armFlush(): void {
    const { control, flushIntervalMs } = this.#options;
    this.#timer = control.timers.after(flushIntervalMs, () => {
      void this.#flushes.run(async () => {
        await this.#flush();
        if (!this.#isClosed && !control.signal.aborted) this.#armFlush();
      });
    });
  }

  /** Stores the source offsets of acknowledged records. Never rejects: offsets that could not be stored are in the next flush. */
  async #flush(): Promise<void> {
    const { control, flushTimeoutMs, listener, offsets } = this.#options;
    const toStore = this.#isClosed ? null : this.#sent.beginFlush();
    if (toStore === null) return;
    const { writtenBatchCount } = this;
    const beganMs = control.clock.monotonicMs();
    const late = new AbortController();
    const timer = control.timers.after(flushTimeoutMs, () =>
      late.abort(new Error(`not stored within offset.flush.timeout.ms=${flushTimeoutMs}`)),
    );
    let isStored = false;
    try {
      await offsets.write(toStore, late.signal);
      isStored = true;
      if (writtenBatchCount === this.#batchCount) this.#options.crashWatch?.onStored();
      this.#stored = this.#stored.length === 0 ? toStore : [...this.#stored, ...toStore];
    } catch (error) {
      const fields = { ...control.id, error: String(error) };
      control.logger.warn(fields, "source offsets were not stored; the next flush tries it again");
    } finally {
      timer.cancel();
      this.#sent.endFlush(isStored);
      listener.onOffsetCommit(isStored, control.clock.monotonicMs() - beganMs);
    }
  }
}

/** A missing right or a refused login says nothing about the record. */
const isAboutRights = (result: unknown): boolean =>
  result instanceof KafkaError && /_(AUTHORIZATION|AUTHENTICATION)_FAILED$/.test(result.code);
