// Reads Kafka topics as a table. Each partition is a split: a part of the source that has its own watermark.

import {
  Admin,
  type Assignment,
  type CommittedOffset,
  Consumer,
  type ConsumerOptions,
  type MessageBatch,
  type TopicPartitionInput,
} from "@blumfeld/client";
import { fetchGatherMs, OneAtATime, type TimerHandle, unlessAborted, within } from "@blumfeld/core/base";
import { SqlError } from "../../errors.ts";
import { repeat } from "../../repeat.ts";
import { type ConnectorHost, type Source, type SourceOutput, stepRowsMax } from "../connector.ts";
import type { Alignment } from "../watermark-options.ts";
import { CatchUpWatch } from "./catch-up-watch.ts";
import { adminOptionsOf, consumerOptionsOf } from "./cluster-login.ts";
import { ClusterWatch } from "./cluster-watch.ts";
import { GrowthOrder, growthsOf } from "./growth-order.ts";
import { InputGaps } from "./input-gaps.ts";
import { KafkaMarks } from "./kafka-marks.ts";
import type { KafkaTableOptions } from "./kafka-options.ts";
import { readBatch } from "./read-batch.ts";
import type { BatchReader, PartitionStop } from "./record-reader.ts";
import {
  familyCountsOf,
  isReadBy,
  type Offsets,
  offsetsAt,
  parentCountOf,
  savedPlaces,
  savedText,
  splitName,
  wholeTransactionEnds,
} from "./split-places.ts";
import { warnOfHistory } from "./table-hints.ts";

/** How long a source that has read all its records waits for the last commit to its consumer group. */
const lastCommitMsMax = 1_000;
/** Each step skips the batch's earlier records again, so a huge batch gets longer steps instead of more. */
const batchStepsMax = 16;

export class KafkaSource implements Source {
  readonly #options: KafkaTableOptions;
  readonly #reader: BatchReader;
  readonly #host: ConnectorHost;
  /** The offset at which the source ends in each partition. Null: the source never ends. */
  #ends: Offsets | null = null;
  /** Whether a source without an end has determined where it begins to read. Partitions that are found later are read from their beginning. */
  #hasBegun = false;
  #consumer: Consumer | null = null;
  #gaps!: InputGaps;
  #order!: GrowthOrder;
  /** The splits that the job holds back, because their watermarks are ahead. */
  #heldBack: ReadonlySet<string> = new Set();
  /** What `findStarts` has decided for all subtasks. */
  #familyCounts: ReadonlyMap<string, number> = new Map();
  #marks: KafkaMarks | undefined;
  /** The offset at which this run has begun in each partition. */
  readonly #starts: Offsets = new Map();
  /** The topics with which this run has begun. Their further partitions are new, so all their records are wanted. */
  #knownTopics: ReadonlySet<string> = new Set();
  #hasReadAll = false;
  #idleMs: number | null = null;
  #delivering: MessageBatch | null = null;
  /** The partitions whose offsets are not committed to the consumer group yet, each with the offset of its next record. */
  readonly #read = new Map<string, TopicPartitionInput & { readonly offset: number }>();
  /** Settles when the last commit to the consumer group has succeeded or failed. */
  #committing: Promise<void> = Promise.resolve();

  constructor(options: KafkaTableOptions, reader: BatchReader, host: ConnectorHost) {
    this.#options = options;
    this.#reader = reader;
    this.#host = host;
  }

  async run(output: SourceOutput, signal: AbortSignal, saved: Uint8Array | null): Promise<void> {
    const endOf = (split: string): number => this.#ends?.get(split) ?? Number.POSITIVE_INFINITY;
    const gaps = new InputGaps({ host: this.#host, output, signal, endOf });
    this.#gaps = gaps;
    output.report?.({ canProve: true });
    await using consumer: Consumer = new Consumer({
      ...this.#consumerOptions(),
      onGap: (gap) => gaps.onGap(consumer, gap),
      onCopy: (copied) => gaps.onCopy(copied),
    });
    await using admin = this.#newAdmin();
    const { share } = output;
    const { familyCounts } = savedPlaces(saved);
    const isOwn = (place: TopicPartitionInput): boolean =>
      share === undefined || isReadBy(place, share, familyCounts.get(place.topic));
    const ended = new AbortController();
    const order = this.#newOrder(consumer, output, ended);
    this.#order = order;
    this.#reader.useNotes?.(output.notes);
    const all = await unlessAborted(this.#firstPartitions(saved, admin, consumer), signal);
    let partitions = all.filter(isOwn);
    order.learn(await unlessAborted(growthsOf(admin, all), signal));
    consumer.assign(await this.#begin(partitions, consumer, admin, output));
    this.#knownTopics = new Set(all.map(({ topic }) => topic));
    this.#hasBegun = this.#ends === null;
    this.#consumer = consumer;
    await share?.onOpened();
    const warned = warnOfHistory(admin, this.#options, this.#host);
    const addPartitions = async (): Promise<void> => {
      const found = await this.#partitions(admin, consumer);
      const known = new Set(partitions.map(splitName));
      const added = found.filter((each) => isOwn(each) && !known.has(splitName(each)));
      order.learn(await growthsOf(admin, added));
      partitions = [...partitions, ...added];
      if (added.length > 0 && !signal.aborted)
        consumer.assign([...consumer.assignment(), ...(await this.#begin(added, consumer, admin, output))]);
    };
    const watch = this.#ends === null ? this.#watchTopics(consumer, admin, output, addPartitions) : null;
    const until = this.#ends === null ? undefined : this.#untilOf(partitions);
    try {
      const reading = { signal: AbortSignal.any([signal, gaps.failed, ended.signal]), ...(until && { until }) };
      for await (const batch of consumer.batches(reading)) {
        this.#marks?.onBatch();
        this.#delivering = batch;
        await gaps.inOrder(() => this.#deliver(batch, consumer, output));
        this.#delivering = null;
        this.#marks?.onDelivered();
      }
      ended.signal.throwIfAborted();
      if (!signal.aborted) await Promise.all([gaps.settled(), warned]);
      this.#hasReadAll = !signal.aborted;
    } finally {
      ended.abort();
      this.#consumer = null;
      watch?.cancel();
      await within(this.#host.timers, lastCommitMsMax, this.#committing);
    }
  }

  /** `ended` aborts with the order's error, or when the run ends. */
  #newOrder(consumer: Consumer, { notes }: SourceOutput, ended: AbortController): GrowthOrder {
    return new GrowthOrder({
      consumer,
      host: this.#host,
      notes,
      signal: ended.signal,
      endOf: (split) => this.#ends?.get(split),
      delivering: () => this.#delivering,
      isStopped: (place) => this.#stopIn(place) !== null,
      onChange: () => this.holdBack(this.#heldBack),
      onError: (error) => ended.abort(error),
    });
  }

  reportCatchUps(idleMs: number): boolean {
    if (this.#options.end !== null || this.#host.hasOldDefaults === true) return false;
    this.#idleMs = Math.max(idleMs, this.#idleMs ?? 0);
    return true;
  }

  /** Looks for new partitions, and takes marks if the job wants them. */
  #watchTopics(
    consumer: Consumer,
    admin: Admin,
    output: SourceOutput,
    addPartitions: () => Promise<void>,
  ): TimerHandle {
    const host = this.#host;
    const { report } = output;
    const { discoveryMs } = this.#options;
    const searches = new OneAtATime();
    const search = async (): Promise<void> => (discoveryMs > 0 ? searches.run(addPartitions) : undefined);
    const warn = (error: unknown): void => host.logger.warn({ err: error }, "could not look for new partitions");
    const timer = discoveryMs > 0 ? repeat(host.timers, discoveryMs, () => search().catch(warn)) : null;
    this.#marks = report && new KafkaMarks({ consumer, host, report, search, lookUpTopics: () => this.#topics(admin) });
    this.#marks?.start();
    const idleMs = this.#idleMs;
    const isDelivering = (split: string) => this.#delivering !== null && splitName(this.#delivering) === split;
    const catchUps =
      idleMs === null ? null : new CatchUpWatch({ consumer, host, output, idleMs, isDelivering, search });
    void catchUps?.run();
    return {
      cancel: () => {
        timer?.cancel();
        catchUps?.stop();
        this.#marks?.stop();
      },
    };
  }

  async findStarts(positionOf: (split: string) => number | null, saved: Uint8Array | null): Promise<Offsets> {
    await using consumer = new Consumer(this.#consumerOptions());
    await using admin = this.#newAdmin();
    const partitions = await this.#firstPartitions(saved, admin, consumer);
    const starts = await this.#startsOf(partitions, positionOf, consumer, admin);
    this.#familyCounts = familyCountsOf(partitions, await growthsOf(admin, partitions), positionOf, this.#host.now());
    this.#hasBegun = this.#ends === null;
    return starts;
  }

  /** Returns the partitions with which a run begins. If the source has an end, also determines where it is in each of them. */
  async #firstPartitions(saved: Uint8Array | null, admin: Admin, consumer: Consumer): Promise<TopicPartitionInput[]> {
    const { end } = this.#options;
    // A restarted job ends at the offsets that its first run has determined, even if more records were written since. They are taken over before the first
    // request, because a checkpoint may call `save` while that is in flight.
    if (end === null) this.#hasBegun = savedPlaces(saved).ends !== null;
    else this.#ends = savedPlaces(saved).ends;
    const watch = new ClusterWatch(this.#options.properties, this.#host);
    const partitions = await watch.during(this.#partitions(admin, consumer), this.#options.topics);
    if (end === null) return partitions;
    const ends = this.#ends ?? (await this.#offsetsAt(end, partitions, consumer, admin));
    this.#ends = ends;
    return partitions.filter((each) => ends.has(splitName(each)));
  }

  /**
   * The sum of the partitions' lags, as of the last fetches. A source with an end counts up to that end. Any other has no lag until each partition has answered
   * a fetch, because a sum without some partitions would look too good.
   */
  get pendingRecords(): number | null {
    if (this.#consumer === null) return this.#hasReadAll ? 0 : null;
    const fetched = new Map(this.#consumer.lags().map((lag) => [splitName(lag), lag]));
    let records = 0;
    for (const [split, start] of this.#starts) {
      const lag = fetched.get(split);
      const end = this.#ends?.get(split) ?? lag?.endOffset;
      if (end === undefined) return null;
      records += Math.max(0, end - (lag?.position ?? start));
    }
    return records;
  }

  get advancesWhenIdle(): boolean | "unless-windowed" {
    return this.#options.watermarks.advancesWhenIdle ?? (this.#host.advancesIdleWindows === true || "unless-windowed");
  }

  get idleTimeoutMs(): number | null {
    return this.#options.watermarks.idleTimeoutMs;
  }

  get alignment(): Alignment | null {
    return this.#options.watermarks.alignment;
  }

  holdBack(splits: ReadonlySet<string>): void {
    this.#heldBack = splits;
    const partitions = this.#consumer?.assignment() ?? [];
    const isHeld = (place: TopicPartitionInput): boolean => {
      const split = splitName(place);
      if (this.#stopIn(place) !== null || this.#order.isWaiting(split)) return true;
      return splits.has(split) && !this.#order.isAwaited(split);
    };
    this.#consumer?.pause(partitions.filter(isHeld));
    this.#consumer?.resume(partitions.filter((each) => !isHeld(each)));
  }

  hasBacklog(split: string): boolean {
    const fetched = this.#consumer?.lags().find((each) => splitName(each) === split);
    const position = fetched?.position ?? this.#starts.get(split);
    const end = this.#ends?.get(split) ?? fetched?.endOffset;
    // A partition that has not answered a fetch yet may have records.
    return position === undefined || end === undefined || position < end;
  }

  beforeCheckpoint(): void {
    if (this.#consumer === null) return;
    this.#gaps.notePassed(this.#consumer);
    this.#marks?.look();
  }

  save(): Uint8Array {
    return Buffer.from(
      savedText({ ends: this.#ends ?? (this.#hasBegun ? new Map() : null), familyCounts: this.#familyCounts }),
    );
  }

  /**
   * Commits the offsets of a stored checkpoint to the table's consumer group, if it has one, so that people see how far the job is. A restarted job does not
   * use these offsets, but those in its checkpoint.
   */
  saved(): Promise<void> | void {
    if (!this.#options.properties.has("group.id") || this.#read.size === 0) return;
    const metadata = this.#host.offsetMark?.text ?? "";
    const offsets = [...this.#read.values()].map((offset) => ({ ...offset, metadata }));
    this.#read.clear();
    if (this.#consumer === null) return this.#commitAfterEnd(offsets);
    this.#committing = this.#commit(this.#consumer, offsets);
  }

  /** Commits the last offsets of a table that was read to its end. The consumer that has read it is closed already. */
  async #commitAfterEnd(offsets: readonly CommittedOffset[]): Promise<void> {
    await using consumer = new Consumer(this.#consumerOptions());
    await this.#commit(consumer, offsets);
  }

  /** Does not reject: the offsets in the group are only for people to see, so the job goes on without them. */
  #commit(consumer: Consumer, offsets: readonly CommittedOffset[]): Promise<void> {
    return consumer.commit(offsets).catch((error: unknown) => {
      this.#host.logger.warn({ err: error }, "the offsets of a checkpoint were not committed to the consumer group");
    });
  }

  #newAdmin(): Admin {
    return new Admin(adminOptionsOf(this.#options.properties, this.#host.login));
  }

  #consumerOptions(): ConsumerOptions {
    const options = consumerOptionsOf(this.#options.properties, this.#host.login);
    // The search for new partitions sees only what the consumer's metadata has.
    const metadataAgeMsMax = Math.min(options.metadataAgeMsMax ?? 300_000, this.#options.discoveryMs || 300_000);
    const isolationLevel = options.isolationLevel ?? (this.#host.hasOldDefaults ? undefined : "read_committed");
    // After a gap, the job goes on with the first record that is left, unless the table says otherwise.
    return {
      ...options,
      gatherMsMax: fetchGatherMs(options),
      isolationLevel,
      autoOffsetReset: options.autoOffsetReset ?? "earliest",
      metadataAgeMsMax,
      autoCommit: false,
    };
  }

  #stopIn(place: TopicPartitionInput): PartitionStop | null {
    return this.#reader.stopIn?.(place) ?? null;
  }

  async #deliver(batch: MessageBatch, consumer: Consumer, output: SourceOutput): Promise<void> {
    if (this.#stopIn(batch) !== null) return;
    const split = splitName(batch);
    const tableEnd = this.#ends?.get(split) ?? Number.POSITIVE_INFINITY;
    // A limit is an end offset of the partition, so no batch crosses it.
    if (batch.firstOffset < tableEnd && batch.firstOffset >= this.#order.limitOf(batch)) {
      this.#order.wait(batch);
      return consumer.seek({ topic: batch.topic, partition: batch.partition }, batch.firstOffset);
    }
    const missing = this.#reader.prepare(batch, tableEnd);
    if (missing !== null) await missing;
    const end = Math.min(batch.nextOffset, tableEnd);
    const stepCount = Math.min(Math.ceil((batch.recordCount || 1) / stepRowsMax), batchStepsMax);
    const offsetsInStep = Math.ceil((end - batch.firstOffset) / stepCount);
    let from = batch.firstOffset;
    do {
      const to = Math.min(from + Math.max(offsetsInStep, 1), end);
      await this.#deliverPart(batch, [from, to], consumer, output);
      from = to;
    } while (from < end && this.#stopIn(batch) === null);
  }

  async #deliverPart(
    batch: MessageBatch,
    offsets: [from: number, to: number],
    consumer: Consumer,
    output: SourceOutput,
  ): Promise<void> {
    const { partition, topic } = batch;
    const split = splitName(batch);
    const [, offset] = offsets;
    let notices: readonly Promise<void>[] = [];
    await output.deliver(split, offset, (input) => {
      notices = readBatch(this.#reader, batch, offsets, input, this.#host);
      const stop = this.#stopIn(batch);
      this.#read.set(split, { topic, partition, offset: stop?.offset ?? offset });
      this.#gaps.noteEpoch(split, offset, batch.view.leaderEpoch);
      if (stop === null) return;
      // The position stays before the record, so the lag grows, and a restart meets the record again.
      output.stopAt?.(split, stop.offset);
      consumer.pause([{ topic, partition }]);
      consumer.seek({ topic, partition }, stop.offset);
    });
    const storing = this.#reader.stored?.(topic);
    if (storing) await storing;
    if (notices.length > 0) await Promise.all(notices);
    const stop = this.#stopIn(batch);
    if (stop !== null) await this.#host.onStop?.(stop);
  }

  /** Opens a split for each of these partitions, and returns the offset from which each is read. */
  async #begin(
    partitions: readonly TopicPartitionInput[],
    consumer: Consumer,
    admin: Admin,
    output: SourceOutput,
  ): Promise<Assignment[]> {
    const positions = new Map(partitions.map((each) => [splitName(each), output.open(splitName(each))]));
    // If the job has failed right after its last checkpoint, the group does not have these offsets yet. The next checkpoint commits them.
    for (const { partition, topic } of partitions) {
      const split = splitName({ partition, topic });
      const offset = positions.get(split);
      if (typeof offset === "number") this.#read.set(split, { topic, partition, offset });
    }
    const isKnown = (split: string): boolean => typeof positions.get(split) === "number" || this.#starts.has(split);
    for (const place of partitions) this.#order.onOpened(place, parentCountOf(place, isKnown));
    const start = await this.#startsOf(partitions, (split) => positions.get(split) ?? null, consumer, admin);
    // Tells the job the start offset of each new partition before the first row. Otherwise, a job that restarts before the first row would determine the start
    // offsets again, and could miss records that were written in the meantime. All start offsets are passed on at once, so that no checkpoint has only some of
    // them.
    await Promise.all([...start].map(([split, offset]) => output.deliver(split, offset, () => {})));
    for (const place of partitions) {
      const split = splitName(place);
      const offset = await this.#gaps.resumeAt(consumer, place, positions.get(split) ?? start.get(split)!);
      this.#starts.set(split, offset);
      const partitionCountOf = () => consumer.topicInfo(place.topic)?.partitions.length ?? 1;
      this.#reader.onOpened?.(place, (positions.get(split) ?? 0) > 0, partitionCountOf);
      if (this.#read.has(split)) this.#read.set(split, { ...place, offset });
    }
    return partitions.map(({ partition, topic }) => {
      const split = splitName({ partition, topic });
      const offset = this.#starts.get(split)!;
      return { topic, partition, startAt: { offset, leaderEpoch: this.#gaps.epochBefore(split, offset) } };
    });
  }

  /** Returns the start offsets of those partitions for which the job has no position yet. */
  async #startsOf(
    partitions: readonly TopicPartitionInput[],
    positionOf: (split: string) => number | null,
    consumer: Consumer,
    admin: Admin,
  ): Promise<Offsets> {
    const fresh = partitions.filter((each) => positionOf(splitName(each)) === null);
    if (fresh.length === 0) return new Map();
    // Partitions that were added while the source ran, or while its job was stopped, are read from their beginning: all their records are new.
    const areAdded = this.#hasBegun || fresh.length < partitions.length;
    const start: KafkaTableOptions["start"] = areAdded ? { at: "earliest" } : this.#options.start;
    const offsets = await this.#offsetsAt(start, fresh, consumer, admin);
    const needsAll = this.#reader.keepsRows === true && start.at === "earliest";
    for (const { partition, topic } of fresh) {
      const sibling = splitName({ topic, partition: 0 });
      const nextOffset = offsets.get(splitName({ topic, partition }))!;
      if (nextOffset > 0 && (needsAll || positionOf(sibling) !== null || this.#knownTopics.has(topic)))
        await this.#host.onGap?.({ topic, partition, reason: "deleted", offset: 0, nextOffset });
    }
    if (start.at !== "offsets") return offsets;
    // As in Flink, a partition that the list leaves out begins at the group's offset, or else at its first record.
    const others = fresh.filter((each) => !start.offsets.some(({ partition }) => partition === each.partition));
    if (others.length === 0) return offsets;
    const found = this.#options.properties.has("group.id")
      ? await this.#committed(others, consumer, admin, "earliest")
      : await this.#offsetsAt({ at: "earliest" }, others, consumer, admin);
    return new Map([...offsets, ...found]);
  }

  #untilOf(partitions: readonly TopicPartitionInput[]): (TopicPartitionInput & { offset: number })[] {
    return partitions.map(({ partition, topic }) => ({
      topic,
      partition,
      offset: this.#ends!.get(splitName({ partition, topic }))!,
    }));
  }

  #offsetsAt(
    place: KafkaTableOptions["start"],
    partitions: readonly TopicPartitionInput[],
    consumer: Consumer,
    admin: Admin,
  ): Promise<Offsets> {
    const endOffsets = async () => {
      if (this.#host.hasOldDefaults || this.#options.properties.has("isolation.level"))
        return consumer.endOffsets(partitions);
      // The last stable offset would omit the committed records that follow an open transaction.
      await using uncommitted = new Consumer({ ...this.#consumerOptions(), isolationLevel: "read_uncommitted" });
      const ends = await uncommitted.endOffsets(partitions);
      const isSnapshot = this.#options.isUpsert && place === this.#options.end;
      return isSnapshot ? await wholeTransactionEnds(ends, consumer, this.#host.timers) : ends;
    };
    return offsetsAt(place, partitions, consumer, (wanted) => this.#committed(wanted, consumer, admin), endOffsets);
  }

  async #committed(
    wanted: readonly TopicPartitionInput[],
    consumer: Consumer,
    admin: Admin,
    reset = this.#options.properties.get("auto.offset.reset") ?? "none",
  ): Promise<Offsets> {
    const groupId = this.#options.properties.get("group.id");
    if (groupId === undefined)
      throw new SqlError(
        "run",
        "reading from the group's offsets needs 'properties.group.id', or another 'scan.startup.mode'",
      );
    const offsetMark = this.#options.end === null ? this.#host.offsetMark : undefined;
    const offsets: Offsets = new Map();
    for (const { error, metadata, offset, ...each } of await admin.listGroupOffsets(groupId, wanted)) {
      if (error !== null) throw error;
      if (offsetMark?.isBinding === true && metadata === offsetMark.text && offset > 0)
        throw new SqlError(
          "plan",
          `The group ${groupId} is at offset ${offset} of ${splitName(each)}, but this job lacks the state of the job that has read up to there, so its results would be incomplete. Continue with SET 'execution.state-recovery.path', read everything with 'scan.startup.mode' = 'earliest-offset', or SET 'execution.state-recovery.ignore-unclaimed-state' = 'true'.`,
        );
      if (offset >= 0) offsets.set(splitName(each), offset);
    }
    const missing = wanted.filter((each) => !offsets.has(splitName(each)));
    if (missing.length === 0) return offsets;
    if (reset !== "earliest" && reset !== "latest")
      throw new SqlError(
        "run",
        `the group ${groupId} has no committed offset for ${missing.map(splitName).join(", ")}: set 'properties.auto.offset.reset' to earliest or latest, or choose another 'scan.startup.mode'`,
      );
    for (const [split, offset] of await this.#offsetsAt({ at: reset }, missing, consumer, admin))
      offsets.set(split, offset);
    return offsets;
  }

  async #topics(admin: Admin): Promise<readonly string[]> {
    const { topicPattern, topics } = this.#options;
    if (topicPattern === null) return topics;
    return (await admin.listTopics()).map(({ name }) => name).filter((name) => topicPattern.test(name));
  }

  async #partitions(admin: Admin, consumer: Consumer): Promise<TopicPartitionInput[]> {
    const names = await this.#topics(admin);
    const found = await Promise.all(
      names.map(async (topic) => (await consumer.partitionsFor(topic)).map(({ partition }) => ({ topic, partition }))),
    );
    return found.flat();
  }
}
