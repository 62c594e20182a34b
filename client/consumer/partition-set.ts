// The assigned partitions: where each starts, which of them have records to hand out, and which reads wait for records. The fetcher adds records, and the
// consumer takes messages. `GroupSession` joins the group and commits offsets.

import { rareBranch } from "@blumfeld/core/base";
import { topicPartitionKey, withCountNote } from "@blumfeld/core/model";
import { type ClientFacts, clientFacts } from "../base/client-facts.ts";
import { clientError, type KafkaError } from "../base/errors.ts";
import { type EndOptions, lookUpOffsets } from "../base/offset-lookup.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import { Wakers } from "../base/wakers.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { CorruptBatchError } from "../log/corrupt-batch.ts";
import { OffsetWatch } from "../retry/offset-watch.ts";
import { isRedeliveredCommit, type Place } from "../retry/redelivery.ts";
import { AssignedPartition } from "./assigned-partition.ts";
import { Fetcher } from "./fetcher.ts";
import type { CommittedOffset } from "./group/group-offsets.ts";
import type { Message, MessageBatch } from "./message.ts";
import type { ResolvedConsumerOptions } from "./options.ts";

/** The part of `bufferBytes` that paused partitions may keep in decompressed batches. */
const pausedShareMax = 0.25;
/** For this long, paused partitions may keep the whole buffer from the others. */
const starvedMsMax = 1000;

const isAtLoopEnd = ({ loopEnd, position }: AssignedPartition): boolean => position === loopEnd;

/** Where to start. A negative number is that many offsets before the end. */
export type StartAt = "beginning" | "end" | number | { readonly timestamp: number };

/**
 * An offset, and the leader epoch of the record before it, as `positions()` returns them. A consumer that starts there first checks whether an election has
 * truncated the leader's log below the offset (KIP-320).
 */
export interface OffsetWithEpoch {
  readonly offset: number;
  readonly leaderEpoch?: number;
}

/** An offset in a partition. */
export interface PartitionOffset extends TopicPartitionInput {
  readonly offset: number;
}

export type Take<Item> = (partition: AssignedPartition, options: ResolvedConsumerOptions) => Item | null;
export const takeMessage: Take<Message> = (partition, options) => partition.takeMessage(options);
export const takeBatch: Take<MessageBatch> = (partition, options) => partition.takeBatch(options);

export class PartitionSet {
  /** The metadata of the offsets that the consumer chooses itself. It outlasts a run, because `close` commits last. */
  commitMetadata: string | null = null;
  /** The original places of the replayed dead letters whose handlers are running. */
  readonly redelivered = new Set<Place>();
  /** Whether the program has called `seek`, as one does that keeps its own positions. */
  hasSought = false;
  readonly offsetWatch = new OffsetWatch();
  readonly fetcher: Fetcher;
  /** Set while a run keeps its positions elsewhere. It starts the partitions instead of the group's offsets. */
  starter: ((partition: AssignedPartition, startAsUsual: () => void) => void) | null = null;
  readonly #cluster: ClusterClient;
  /** Whether the program has got nothing since it last found the buffer full. */
  #isStarved = false;
  #starvationTimer: { cancel(): void } | null = null;
  readonly #options: ResolvedConsumerOptions;
  readonly #client: ClientFacts;
  readonly #wakers = new Wakers();
  /**
   * Partitions with buffered records, in the order in which messages are taken from them. When the records of one fetch are used up, their partition moves to
   * the end.
   */
  readonly #ready = new Set<AssignedPartition>();
  /** The partitions whose messages the program has got since it last asked for more. */
  readonly #lent: AssignedPartition[] = [];
  readonly #startedByPolicy = new WeakSet<AssignedPartition>();
  #isClosed = false;

  constructor(cluster: ClusterClient, options: ResolvedConsumerOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#client = clientFacts(cluster, options.group?.groupId ?? null);
    this.fetcher = new Fetcher(cluster, options, () => this.wake());
  }

  get all(): AssignedPartition[] {
    return [...this.fetcher.partitions.values()];
  }

  /** The partitions that are where `autoOffsetReset` has put them: the program has not read, moved or committed them. */
  get untouched(): AssignedPartition[] {
    return this.all.filter((partition) => {
      const { isStored, position, startOffset } = partition.tracker;
      return this.#startedByPolicy.has(partition) && !isStored && position === startOffset;
    });
  }

  get hasReady(): boolean {
    return this.#ready.size > 0;
  }

  find({ partition, topic }: TopicPartitionInput): AssignedPartition | undefined {
    return this.fetcher.partitions.get(topicPartitionKey(topic, partition));
  }

  /** Returns the assigned partition. Throws CLIENT_NOT_ASSIGNED if it is not assigned. */
  get(where: TopicPartitionInput): AssignedPartition {
    const found = this.find(where);
    if (found === undefined)
      throw clientError("CLIENT_NOT_ASSIGNED", `${where.topic}-${where.partition} is not assigned`);
    return found;
  }

  /** Adds a partition without a position. Nothing is fetched until it gets one. */
  add({ partition, topic }: TopicPartitionInput): AssignedPartition {
    const key = topicPartitionKey(topic, partition);
    const assigned = new AssignedPartition(topic, partition, key, this.#client);
    assigned.isStarting = true;
    this.fetcher.partitions.set(key, assigned);
    this.#cluster.metadata.touch(topic);
    return assigned;
  }

  remove(partition: AssignedPartition): void {
    this.fetcher.partitions.delete(partition.key);
    this.#ready.delete(partition);
    partition.tracker.ownership = "revoked";
    // Whoever still holds the object, such as a commit that waits for its turn, must find no offset in it.
    this.fetcher.freed(partition.seek(-1));
    this.wake();
  }

  /** A second set on the same connections, to look into a partition without the program noticing it. */
  newProbe(): PartitionSet {
    return new PartitionSet(this.#cluster, {
      ...this.#options,
      autoOffsetReset: "earliest",
      autoOffsetResetByTopic: new Map(),
      onGap: undefined,
      onCopy: undefined,
      onGivenUp: undefined,
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#starvationTimer?.cancel();
    return this.fetcher.close();
  }

  // --- records for the program ------------------------------------------------------------------

  /**
   * Takes the next item from a partition with buffered records; null if there is none. If an error is waiting to be reported to the program, throws that error
   * instead.
   */
  take<Item>(take: Take<Item>): Item | null {
    this.throwError();
    let pausedBytes = 0;
    for (const partition of this.#ready) {
      if (!partition.isReadable) {
        // Each partition that was paused within a compressed batch holds all of that batch's records.
        pausedBytes += partition.decompressedBytes;
        if (pausedBytes > pausedShareMax * this.#options.bufferBytes) partition.releaseBatch();
        continue;
      }
      const { bufferedBytes: before, position, tracker } = partition;
      try {
        const item = take(partition, this.#options);
        if (item !== null) {
          this.#isStarved = false;
          if (!tracker.isLent && !this.#lent.includes(partition)) this.#lent.push(partition);
          tracker.lend(position);
          return item;
        }
      } catch (error) {
        if (!(error instanceof CorruptBatchError && this.fetcher.retries(partition, error))) throw error;
        partition.refetch();
      } finally {
        const freed = before - partition.bufferedBytes;
        if (freed > 0) {
          this.fetcher.freed(freed);
          this.#ready.delete(partition);
          if (partition.hasData) this.#ready.add(partition);
        } else if (!partition.hasData) this.#ready.delete(partition);
      }
    }
    if (this.fetcher.bufferedBytes >= this.#options.bufferBytes) this.#onStarved();
    return null;
  }

  /** The buffer is full of records that the program cannot take, so nothing is fetched for the other partitions. */
  #onStarved(): void {
    this.#makeRoom(isAtLoopEnd);
    this.#isStarved = true;
    // A short pause is back-pressure, after which the records are wanted.
    this.#starvationTimer ??= this.#cluster.context.deadlines.after(starvedMsMax, () => {
      this.#starvationTimer = null;
      if (this.#isClosed) return;
      if (this.#isStarved) this.#makeRoom((partition) => partition.isPaused);
      this.wake();
    });
  }

  /** Frees a quarter of the buffer, if a partition needs that. The dropped records are fetched again when they are wanted. */
  #makeRoom(mayDrop: (partition: AssignedPartition) => boolean): void {
    // A partition at the end of a loop counts too, because the next loop may want more of it.
    if (this.all.every((partition) => partition.hasData || partition.isPaused)) return;
    const { clock, options } = this.#cluster.context;
    for (const partition of this.#ready) {
      if (this.fetcher.bufferedBytes <= 0.75 * this.#options.bufferBytes) return;
      if (!mayDrop(partition) || partition.isFetching || partition.isChecking) continue;
      this.fetcher.freed(partition.truncate(partition.position, -1));
      this.#ready.delete(partition);
      if (!partition.isPaused) partition.notBeforeMs = clock.monotonicMs() + options.retryBackoffMs;
    }
  }

  /**
   * Call this when the program asks for more messages. Those that it has got are done, unless their loop has ended.
   * `heldFrom`: the offset from which loops are still busy with a partition's messages, or infinity.
   */
  onAsk(heldFrom?: (partition: AssignedPartition) => number): void {
    const lent = this.#lent;
    for (let index = lent.length - 1; index >= 0; index--) {
      const partition = lent[index]!;
      const { tracker } = partition;
      if (tracker.isAbandoned) this.rewind(partition);
      else if (heldFrom === undefined) tracker.finishLent();
      else tracker.finishLentBelow(heldFrom(partition));
      if (tracker.isLent && !tracker.isAbandoned) continue;
      lent[index] = lent[lent.length - 1]!;
      lent.pop();
    }
  }

  /** Call this when `run` ends. What it has taken, but not given to a handler, is not done. */
  onRunEnd(): void {
    if (this.#options.group !== null) for (const { tracker } of this.#lent) tracker.abandonLent();
  }

  /** Moves the position back to the first message that is not done, so that it comes again. */
  rewind(partition: AssignedPartition, offset = partition.tracker.committable): void {
    if (offset === partition.position) return;
    rareBranch("sim-client", "a message that is not done comes again");
    this.startAt(partition, { offset, leaderEpoch: partition.epochs.before(offset) });
  }

  /** The offsets that `offsetOf` gives for these partitions, in the form of a commit. Unknown ones are left out. */
  offsetsOf(
    partitions: readonly AssignedPartition[],
    offsetOf: (partition: AssignedPartition) => number,
  ): CommittedOffset[] {
    return partitions.flatMap((assigned) => {
      const { epochs, growthMark, partition, topic } = assigned;
      const offset = offsetOf(assigned);
      if (offset < 0) return [];
      const leaderEpoch = epochs.before(offset);
      const metadata = growthMark ?? withCountNote(this.commitMetadata, assigned.firstCount);
      return metadata === null
        ? { topic, partition, offset, leaderEpoch }
        : { topic, partition, offset, leaderEpoch, metadata };
    });
  }

  notify(error: unknown): void {
    if (this.#isClosed) return;
    this.fetcher.error ??= error as KafkaError;
    this.wake();
  }

  /** Whether an error is waiting to be reported to the program. */
  get hasError(): boolean {
    return this.fetcher.error !== null;
  }

  throwError(): void {
    const { error } = this.fetcher;
    if (error === null) return;
    this.fetcher.error = null;
    throw error;
  }

  wake(): void {
    for (const partition of this.fetcher.partitions.values()) if (partition.hasData) this.#ready.add(partition);
    this.#wakers.wake();
  }

  /** Waits until `wake` is called, because there may be new messages or something else to do. */
  woken(signal: AbortSignal | undefined): Promise<void> {
    return this.#wakers.woken(signal);
  }

  // --- where reading starts ---------------------------------------------------------------------

  startAt(partition: AssignedPartition, startAt: StartAt | OffsetWithEpoch): void {
    this.#startedByPolicy.delete(partition);
    partition.isStartUnchosen = false;
    this.#ready.delete(partition);
    if (typeof startAt === "number" && startAt >= 0) this.fetcher.freed(partition.seek(startAt));
    else if (typeof startAt === "number") this.fetcher.freed(partition.requireReset({ beforeEnd: -startAt }));
    else if (startAt === "beginning") this.fetcher.freed(partition.requireReset("earliest"));
    else if (startAt === "end") this.fetcher.freed(partition.requireReset("latest"));
    else if ("offset" in startAt) this.fetcher.freed(partition.seek(startAt.offset, startAt.leaderEpoch));
    else this.fetcher.freed(partition.requireReset(startAt));
    this.wake();
  }

  /**
   * Starts reading at the committed offset. Without one, a new partition starts where `autoOffsetReset` says, and one that
   * was read before goes back to where it began: "latest" would now lie behind the messages that have to come again.
   */
  startCommitted(partition: AssignedPartition, committed: CommittedOffset | null): void {
    if (this.starter === null) this.#startCommitted(partition, committed);
    else this.starter(partition, () => this.#startCommitted(partition, committed));
  }

  #startCommitted(partition: AssignedPartition, committed: CommittedOffset | null): void {
    const { tracker } = partition;
    if (committed !== null) {
      tracker.onCommittedFetched(committed.offset);
      this.fetcher.freed(partition.seek(committed.offset, committed.leaderEpoch));
    } else if (tracker.startOffset >= 0) this.fetcher.freed(partition.seek(tracker.startOffset));
    else {
      this.startByPolicy(partition);
      const { autoOffsetResetByTopic, isStartUnchosen = false } = this.#options;
      partition.isStartUnchosen = isStartUnchosen && !autoOffsetResetByTopic.has(partition.topic);
    }
    this.wake();
    this.fetcher.schedule();
  }

  startByPolicy(partition: AssignedPartition): void {
    this.#startedByPolicy.add(partition);
    partition.isStarting = false;
    const target = this.fetcher.resetTarget(partition.topic);
    // `target` is null if `autoOffsetReset` is "none". The program then has to call `seek`; otherwise its next read throws an error.
    if (target !== null) partition.requireReset(partition.isAdded && target === "latest" ? "earliest" : target);
  }

  /** Drops the partition's position and its buffered records. The caller has to set a new position. */
  restart(partition: AssignedPartition): void {
    this.#ready.delete(partition);
    this.fetcher.freed(partition.restart());
  }

  async offsets(
    partitions: readonly TopicPartitionInput[],
    timestamp: number,
    { isReadCommitted = this.#options.isReadCommitted, signal }: EndOptions = {},
  ): Promise<PartitionOffset[]> {
    const questions = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
    const answers = await lookUpOffsets(this.#cluster, questions, { isReadCommitted, signal });
    return answers.map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  }

  seekForProgram(where: TopicPartitionInput, place: Parameters<PartitionSet["startAt"]>[1]): void {
    this.startAt(this.get(where), place);
    this.hasSought = true;
  }

  /** Prepares the offsets that a program passes to `commit`. */
  committable(offsets: readonly CommittedOffset[]): CommittedOffset[] {
    return this.withCountNotes(offsets.filter((offset) => !isRedeliveredCommit(offset, this.redelivered)));
  }

  /** Notes the number of partitions in a program's offsets. Its own metadata stays as it is, because it may parse that. */
  withCountNotes(offsets: readonly CommittedOffset[]): CommittedOffset[] {
    return offsets.map((offset) => {
      const note = offset.metadata == null ? withCountNote(null, this.find(offset)?.firstCount ?? null) : null;
      return note === null ? offset : { ...offset, metadata: note };
    });
  }
}
