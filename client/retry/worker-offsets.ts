// Keeps copies of the offsets of a consumer that runs with `retry` or `transaction`, so that it continues where it was
// after the group's offsets have expired. A copy is written in its commit's transaction, or else after its commit, so
// that a crash can only leave it behind, and repeat messages.
import { type Logger, OneAtATime, unlessAborted } from "@blumfeld/core/base";
import {
  continuationOf,
  continuedOffset,
  type OffsetCopy,
  type OffsetCopyClients,
  OffsetCopyTopic,
  offsetsRetentionMs,
  topicPartitionKey,
} from "@blumfeld/core/model";
import { Admin } from "../admin/admin.ts";
import { clientError, KafkaError } from "../base/errors.ts";
import type { ProducerRecord, TopicPartitionInput } from "../base/records.ts";
import { thrownMessage } from "../base/thrown.ts";
import type { ClientOptions } from "../connection/options.ts";
import { Producer } from "../producer/producer.ts";
import { TransactionError } from "../producer/transaction-error.ts";

type Offset = TopicPartitionInput & { readonly offset: number };
type Use = (admin: Admin) => Promise<void>;

interface StoredOffset extends Offset {
  topicId: string | undefined;
  /** Missing if another consumer has committed it. */
  readonly committedMs?: number;
  isCopied: boolean;
}

export interface WorkerOffsetsContext {
  readonly options: ClientOptions;
  readonly groupId: string;
  readonly logger: Logger;
  wallMs(): number;
  newReader(
    isolationLevel: "read_committed" | "read_uncommitted",
  ): ReturnType<OffsetCopyClients["newReader"]> & OffsetCopyClients["ends"];
  /** Undefined until the consumer has the topic's metadata. */
  topicIdOf(topic: string): string | undefined;
  /** Whether the consumer still has the partition. */
  owns(place: TopicPartitionInput): boolean;
  /** Whether the consumer's pattern matches this topic. */
  matches(topic: string): boolean;
}

const closeMsMax = 5000;
const refusalCodes: ReadonlySet<string> = new Set([
  "TOPIC_AUTHORIZATION_FAILED",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
  "POLICY_VIOLATION",
]);

export class WorkerOffsets {
  readonly #context: WorkerOffsetsContext;
  readonly #topic: OffsetCopyTopic<OffsetCopy>;
  /** The group's offsets as this consumer last saw them. */
  readonly #stored = new Map<string, StoredOffset>();
  readonly #reads = new OneAtATime();
  readonly #closed = new AbortController();
  /** Whether copies are kept. Null until the cluster has responded. */
  #isKept: boolean | null = null;
  #producer: Producer | null = null;

  constructor(context: WorkerOffsetsContext) {
    this.#context = context;
    this.#topic = new OffsetCopyTopic(context.groupId, (problem, cause) =>
      clientError("CLIENT_INVALID_ARGUMENT", `${problem}: delete that topic`, cause),
    );
  }

  /** Resolves with whether the group has copies. A failure is only logged, because it matters only to `restored`. */
  async open(signal: AbortSignal | undefined): Promise<boolean> {
    await this.#tryToRead(async () => {}, signal);
    return !this.#topic.isEmpty;
  }

  /** Call this before a transaction. Finds out whether copies can be kept, unless that is known. */
  async prepare(signal: AbortSignal | undefined): Promise<void> {
    if (this.#isKept === null) await this.#tryToRead(null, signal);
  }

  /** The records for the transaction that commits these offsets. */
  recordsOf(offsets: readonly Offset[]): ProducerRecord[] {
    if (!this.#isKept) return [];
    const committedMs = Math.round(this.#context.wallMs());
    return offsets.flatMap((place) => {
      const topicId = this.#context.topicIdOf(place.topic);
      return topicId === undefined ? [] : this.#topic.recordOf(place, { topicId, offset: place.offset, committedMs });
    });
  }

  /** Whether a transaction has failed because of its copies. The next one then does not fail for the same reason. */
  takesBlame(error: unknown): boolean {
    if (!this.#isKept || !(error instanceof TransactionError)) return false;
    if ((error.cause as KafkaError).topic !== this.#topic.name) return false;
    // The program's producer may have fewer permissions than its consumer.
    if (refusalCodes.has(error.code)) this.#doWithout(error.message);
    else if (error.cause instanceof KafkaError && error.cause.retriable) {
      // The topic may have been deleted, so `prepare` has to look again.
      this.#isKept = null;
      this.#warnOfFailure(error);
    } else return false;
    return true;
  }

  /** Returns where to continue in partitions for which the group has no offset. Those that are missing begin anew. */
  async restored<Place extends TopicPartitionInput>(places: readonly Place[]): Promise<Map<Place, number>> {
    const { groupId, logger, wallMs } = this.#context;
    const offsets = new Map<Place, number>();
    if (places.length === 0) return offsets;
    for (const { partition, topic } of places) this.#stored.delete(topicPartitionKey(topic, partition));
    await this.#read(async (admin) => {
      const copied = places.filter((place) => this.#topic.get(place) !== undefined);
      if (copied.length === 0) return;
      const retentionMs = await offsetsRetentionMs(admin);
      const logs = await admin.describeTopics([...new Set(copied.map(({ topic }) => topic))]);
      for (const place of copied) {
        const { partition, topic } = place;
        const copy = this.#topic.get(place)!;
        const log = logs.find(({ name }) => name === topic)!;
        if (log.error?.retriable) throw log.error;
        const offset = continuedOffset({ ...copy, partition }, log);
        const fields = { groupId, topic, partition, offset };
        if (offset === null || continuationOf({ copy, groupOffset: null, nowMs: wallMs(), retentionMs }) === "anew") {
          logger.warn(fields, "the group's offsets were deleted, so the worker begins where autoOffsetReset says");
          continue;
        }
        logger.warn(
          fields,
          `the group's offsets have expired or were deleted, so the worker continues at the copies in ${this.#topic.name}; to begin again, set the group's offsets`,
        );
        offsets.set(place, offset);
      }
    });
    return offsets;
  }

  /** An offset may expire by the time of its commit, so only a commit gives its copy a date. */
  onCommitted(offsets: readonly Offset[]): void {
    this.#note(offsets, { committedMs: Math.round(this.#context.wallMs()) });
  }

  /** Call this with the offsets that the group had already. A user may have set them. */
  onFetched(offsets: readonly Offset[]): void {
    const changed = offsets.filter((fetched) => this.#topic.get(fetched)?.offset !== fetched.offset);
    this.#note(changed, {});
  }

  /** Call this regularly. It writes the copies that could not be written so far. */
  async renew(): Promise<void> {
    if (this.#isKept === null) await this.open(undefined);
    for (const [key, stored] of this.#stored) if (!this.#context.owns(stored)) this.#stored.delete(key);
    this.#write();
  }

  async close(): Promise<void> {
    this.#isKept = false;
    this.#closed.abort();
    await this.#reads.settled();
    await this.#producer?.close({ timeoutMs: closeMsMax });
  }

  #note(offsets: readonly Offset[], date: Pick<OffsetCopy, "committedMs">): void {
    for (const { offset, partition, topic } of offsets) {
      const stored = { topic, partition, offset, topicId: this.#context.topicIdOf(topic), ...date, isCopied: false };
      this.#stored.set(topicPartitionKey(topic, partition), stored);
    }
    this.#write();
  }

  #write(): void {
    if (!this.#isKept) return;
    const { options, topicIdOf } = this.#context;
    for (const stored of this.#stored.values()) {
      stored.topicId ??= topicIdOf(stored.topic);
      const { committedMs, isCopied, offset, topicId } = stored;
      if (isCopied || topicId === undefined) continue;
      stored.isCopied = true;
      const copy = { topicId, offset, ...(committedMs !== undefined && { committedMs }) };
      // A topic that the brokers create by themselves would not be compacted.
      this.#producer ??= new Producer({ ...options, allowAutoTopicCreation: false });
      this.#producer.send(this.#topic.recordOf(stored, copy)).catch((error: unknown) => {
        stored.isCopied = false;
        this.#warnOfFailure(error);
      });
    }
  }

  async #tryToRead(use: Use | null, signal: AbortSignal | undefined): Promise<void> {
    try {
      await this.#read(use, signal);
    } catch (error) {
      if (!this.#closed.signal.aborted && !signal?.aborted) this.#warnOfFailure(error);
    }
  }

  /** Reads the copies, and then calls `use`, unless the worker has to do without them. Null only prepares the topic. */
  #read(use: Use | null, runSignal?: AbortSignal): Promise<void> {
    const { matches, newReader, options } = this.#context;
    const signal = AbortSignal.any([this.#closed.signal, ...(runSignal ? [runSignal] : [])]);
    return this.#reads.run(async () => {
      if (this.#isKept === false) return;
      if (matches(this.#topic.name)) return this.#doWithout("the subscription's pattern must not match that topic");
      const clients = {
        admin: new Admin(options),
        ends: newReader("read_uncommitted"),
        newReader: () => newReader("read_committed"),
      };
      try {
        const refusal = await this.#topic.prepare(clients, signal);
        if (refusal !== null) return this.#doWithout(refusal);
        this.#isKept ??= true;
        if (use === null) return;
        await this.#topic.readToEnd(clients, signal);
        await unlessAborted(use(clients.admin), signal);
      } catch (error) {
        if (!(error instanceof KafkaError) || error.retriable || signal.aborted) throw error;
        this.#doWithout(error.message);
      } finally {
        await Promise.all([clients.admin.close(), clients.ends.close()]);
      }
    });
  }

  #doWithout(reason: string): void {
    this.#isKept = false;
    this.#context.logger.warn(
      { groupId: this.#context.groupId, reason },
      `the offsets have no copy, so messages are repeated or skipped after a rest of more than offsets.retention.minutes: let the worker create, read and write the topic ${this.#topic.name}`,
    );
  }

  #warnOfFailure(error: unknown): void {
    this.#context.logger.warn({ error: thrownMessage(error) }, `the offsets were not copied to ${this.#topic.name}`);
  }
}
