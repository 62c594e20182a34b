// A task of the Elasticsearch and OpenSearch sinks. It takes records, writes them in the background, and lets the worker commit the offsets of what is written.
import {
  type Config,
  RecordFailure,
  RetriableError,
  type SinkRecord,
  type SinkTask,
  type TopicPartition,
} from "@blumfeld/connect";
import { isUnavailable, type Logger, mebibyte, withFailureClass } from "@blumfeld/core/base";
import { Change } from "../base/change.ts";
import type { CopyContext, TableChange } from "../base/copy-watch.ts";
import { WrittenOffsets } from "../base/written-offsets.ts";
import { BulkQueue } from "./bulk-queue.ts";
import { BulkSender } from "./bulk-sender.ts";
import { SearchFollower } from "./follower.ts";
import { Indices } from "./indices.ts";
import { type Operation, OperationMaker, UnfitRecord } from "./operation.ts";
import type { SearchSinkOptions } from "./options.ts";
import { SearchClient } from "./search-client.ts";

export interface SearchTaskContext extends CopyContext {
  readonly config: Config;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  readonly report: ((record: SinkRecord, error: unknown) => Promise<void>) | null;
}

/**
 * The limit for the bytes of buffered records. A limit for their number is not enough, because records may be large. One batch of records may exceed this
 * limit.
 */
const bufferedBytesMax = 64 * mebibyte;

export class SearchSinkTask implements SinkTask {
  readonly #context: SearchTaskContext;
  readonly #options: SearchSinkOptions;
  readonly #client: SearchClient;
  readonly #maker: OperationMaker;
  readonly #queue: BulkQueue;
  readonly #sender: BulkSender;
  readonly #follower: SearchFollower;
  /** The records that a failed `put` has taken. After a RetriableError, the worker hands all over again. */
  readonly #taken = new WeakSet<SinkRecord>();
  readonly #offsets = new WrittenOffsets();
  readonly #progress = new Change();
  readonly #underWay = new Set<readonly Operation[]>();
  #isLoginDue = true;
  #failure: Error | null = null;
  /** Why nothing can be written to the search cluster at the moment; null if it can. */
  #away: string | null = null;
  #lingering: NodeJS.Timeout | null = null;

  constructor(options: SearchSinkOptions, context: SearchTaskContext) {
    this.#options = options;
    this.#context = context;
    this.#client = new SearchClient(options.connection);
    this.#maker = new OperationMaker(options.documents);
    this.#queue = new BulkQueue(options);
    const { logger, signal } = context;
    const indices = options.createsIndices ? new Indices(this.#client, options.documents) : null;
    this.#follower = new SearchFollower(context, { options, client: this.#client, maker: this.#maker, indices });
    this.#sender = new BulkSender({
      client: this.#client,
      indices,
      logger,
      signal,
      retriesMax: options.retriesMax,
      retryMs: options.retryMs,
      onWritten: (operation, conflict) => {
        this.#follower.onWritten(operation, conflict);
        this.#offsets.wrote(operation.record);
      },
      onRefused: (operation, reason) => this.#refused(operation, reason),
      onFailed: (reason) => this.#fail(new Error(reason)),
      onAway: (reason) => {
        this.#away = reason;
        this.#progress.notify();
      },
    });
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    if (this.#isLoginDue && records.length === 0) await this.#tryLogin();
    this.#isLoginDue = false;
    await this.#untilThereIsRoom();
    const changes = await this.#follower.watch.read(records);
    const nowMs = performance.now();
    let count = 0;
    try {
      for (const record of records) {
        const work = this.#taken.has(record) ? null : this.#take(record, changes.get(record), nowMs);
        if (work !== null) await work;
        count++;
      }
      await this.#follower.endResyncs(() => this.flush());
      await this.#follower.settle(records.length === 0 && this.#queue.size === 0);
    } catch (error) {
      for (const record of records.slice(0, count)) this.#taken.add(record);
      throw error;
    } finally {
      this.#sendWhatIsDue();
    }
  }

  /** A sink that has never connected must not look current. A 403 is no failure, since writing needs other permissions. */
  async #tryLogin(): Promise<void> {
    try {
      const { status } = await this.#client.request("GET", "/");
      if (status !== 401) return;
    } catch (cause) {
      if (!isUnavailable(cause)) throw cause;
      const { message } = cause as Error;
      if (!Object.hasOwn(this.#context.config, "max.retries")) throw new RetriableError(message, { cause });
      // Waiting here would keep away the records, for which the user has set a limit.
      return this.#context.logger.warn({ error: message }, "the login cannot be tried before the first record");
    }
    const message = "the cluster refuses the login with 401; correct connection.username and connection.password";
    throw withFailureClass(new Error(message), "configuration");
  }

  /** Returns a promise if the record needs more than a place in the queue. */
  #take(record: SinkRecord, given: TableChange | undefined, nowMs: number): Promise<void> | null {
    const change = given !== undefined && this.#follower.isCopied(record) ? given : undefined;
    if (change?.op === "t") return this.#follower.truncate(change, () => this.flush());
    // An index of changes has no use for a truncate that a transform has left nothing of.
    if (given?.op === "t" && record.value === null) return null;
    let operation: Operation | null;
    try {
      operation = change === undefined ? this.#maker.operationFor(record) : this.#follower.operationFor(change);
    } catch (error) {
      if (!(error instanceof UnfitRecord)) throw error;
      return this.#skip(record, error, change);
    }
    if (operation === null) return null;
    const ready = change === undefined ? null : this.#follower.prepare(operation);
    if (ready !== null) return ready.then(() => this.#add(operation, nowMs));
    this.#add(operation, nowMs);
    return null;
  }

  #add(operation: Operation, nowMs: number): void {
    this.#offsets.took(operation.record);
    this.#queue.add(operation, nowMs);
  }

  skipped(message: SinkRecord["original"]): void {
    this.#follower.watch.onSkipped(message);
  }

  /** Never throws. The next `put` reports a problem instead, so that the offsets of records that are already written are still committed. */
  async preCommit(wanted: ReadonlyMap<TopicPartition, number>): Promise<ReadonlyMap<TopicPartition, number>> {
    if (this.#options.isFlushedForCommit) await this.#until(() => this.#queue.size === 0);
    return this.#offsets.safe(this.#follower.deferred.safe(wanted));
  }

  async flush(): Promise<void> {
    this.#sendWhatIsDue();
    await this.#until(() => this.#queue.size === 0);
    this.#throwProblem();
    if (this.#queue.size > 0) throw new RetriableError(this.#slowness());
  }

  async close(partitions: readonly TopicPartition[]): Promise<void> {
    const isLost = ({ record: { original } }: Operation): boolean =>
      partitions.some(({ partition, topic }) => partition === original.partition && topic === original.topic);
    this.#queue.drop(isLost);
    await this.#sender.drop([...this.#underWay].flatMap((operations) => operations.filter(isLost)));
    this.#offsets.forget(partitions);
    this.#follower.forget(partitions);
  }

  async stop(): Promise<void> {
    if (this.#lingering !== null) clearTimeout(this.#lingering);
    this.#queue.drop(() => true);
    await this.#sender.drop([...this.#underWay].flat());
    this.#client.close();
  }

  /**
   * Waits until there is room for the new records. `put` takes none of them before that, so that the worker can hand over all of them again after a
   * RetriableError.
   */
  async #untilThereIsRoom(): Promise<void> {
    const hasRoom = (): boolean =>
      this.#queue.size < this.#options.bufferedRecordsMax && this.#queue.bytes < bufferedBytesMax;
    await this.#until(hasRoom);
    this.#throwProblem();
    if (!hasRoom() && !this.#context.signal.aborted) throw new RetriableError(this.#slowness());
  }

  #slowness(): string {
    return `${this.#queue.size} records were not written within flush.timeout.ms=${this.#options.flushMsMax}; the cluster is slow or unavailable`;
  }

  /** Waits until the condition holds, there is a problem, or `flush.timeout.ms` is over. */
  async #until(condition: () => boolean): Promise<void> {
    const { signal } = this.#context;
    const untilMs = performance.now() + this.#options.flushMsMax;
    while (!condition() && this.#failure === null && this.#away === null && !signal.aborted) {
      const leftMs = untilMs - performance.now();
      if (leftMs <= 0) return;
      await this.#progress.wait(leftMs, signal);
    }
  }

  #throwProblem(): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#away !== null) throw new RetriableError(this.#away);
  }

  #sendWhatIsDue(): void {
    if (this.#lingering !== null) clearTimeout(this.#lingering);
    this.#lingering = null;
    if (this.#context.signal.aborted || this.#failure !== null) return;
    for (;;) {
      const operations = this.#queue.take(performance.now());
      if (operations === null) break;
      void this.#send(operations);
    }
    if (this.#queue.hasWaiting) this.#lingering = setTimeout(() => this.#sendWhatIsDue(), this.#options.lingerMs + 1);
  }

  async #send(operations: readonly Operation[]): Promise<void> {
    this.#underWay.add(operations);
    try {
      await this.#sender.send(operations);
    } catch (error) {
      this.#fail(error as Error);
    } finally {
      this.#underWay.delete(operations);
      this.#queue.finish(operations);
      this.#progress.notify();
      this.#sendWhatIsDue();
    }
  }

  /** Handles a record that cannot become a document, as the user's settings say: either reports and skips it, or throws, which fails the task. */
  async #skip(record: SinkRecord, { message }: UnfitRecord, change: TableChange | undefined): Promise<void> {
    const complaint = new UnfitRecord(`the record ${placeOf(record)} ${message}`);
    if (!this.#options.dropsInvalid) throw new RecordFailure(complaint.message);
    await this.#noteLoss(change);
    this.#context.logger.warn({ reason: complaint.message }, "a record is skipped");
    await this.#context.report?.(record, complaint);
  }

  /**
   * Handles a document that the index refuses. Returns true if the record needs no more work. Returns false if the record fails the task: the next task then
   * has to read it again.
   */
  async #refused({ change, index, record }: Operation, reason: string): Promise<boolean> {
    const { onMalformed } = this.#options;
    const message = `the index ${index} refuses the record ${placeOf(record)}: ${reason}`;
    if (onMalformed === "fail") {
      this.#fail(
        new RecordFailure(
          `${message}. Change the index or the record, or set behavior.on.malformed.documents=warn to skip it`,
        ),
      );
      return false;
    }
    await this.#noteLoss(change);
    if (onMalformed === "warn") this.#context.logger.warn({ reason: message }, "a document is skipped");
    await this.#context.report?.(record, new Error(message));
    return true;
  }

  async #noteLoss(change: TableChange | undefined): Promise<void> {
    if (change === undefined) return;
    const { watch } = this.#follower;
    watch.onRefused(
      change,
      "Remove the cause, and set truncate.enabled=true. If a field has another type, delete the index.",
    );
    await watch.notices.store();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#progress.notify();
  }
}

function placeOf({ original: { offset, partition, topic } }: SinkRecord): string {
  return `${topic}-${partition} at offset ${offset}`;
}
