// `consumer.run`: handles several messages at a time, keeps the requested order, and commits only processed messages: in each partition the offsets below the
// first unfinished message.
//
// When a partition moves to another member, this member still handles all messages up to the last one whose handler was already called. It drops the later
// ones, and the partition's next owner gets them. So no message is handled twice when members join and leave without a failure.
//
// Messages that must be handled one after another, such as those with the same key, form a lane. A message may have to wait: before a retry, or because it is
// from a retry topic and its delay is not over. It keeps its place in its partition and its lane, so the messages behind it in its lane wait too. A waiting
// message does not count towards `concurrency`, so other messages are handled meanwhile.

import type { TimerHandle } from "@blumfeld/core/base";
import { isPromise } from "@blumfeld/core/base";
import type { ClientFacts } from "../base/client-facts.ts";
import { type FailureDecision, HandlerContext, HandlerRun, type RunContext } from "../handlers/handler-run.ts";
import type { RetryOptions } from "../retry/options.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { Message, MessageBatch } from "./message.ts";

interface CommonRunOptions {
  /** When the signal aborts, the run ends as soon as the running handlers are done. */
  readonly signal?: AbortSignal;
  /** The number of handlers that may run at a time. Default 1. */
  readonly concurrency?: number;
}

/** The options of `run` with a handler for messages. */
export interface RunMessages extends CommonRunOptions {
  /** The message is processed when this returns, or when its promise resolves. */
  readonly eachMessage: (message: Message, context: RunContext) => unknown;
  readonly eachBatch?: undefined;
  /**
   * Which messages are handled one after another. "partition" (default): those of the same partition. "key": those with the same key in a partition. "none":
   * any messages may be handled at the same time.
   */
  readonly orderBy?: "partition" | "key" | "none";
  /** Decides what to do when the handler fails. Default: "stop". `attempts`: how often the handler was called for this message. */
  readonly onError?: (error: unknown, message: Message, attempts: number) => FailureDecision | Promise<FailureDecision>;
  /** Retries failed messages, then sends them to a dead-letter topic. Without such a topic, `onError` decides after the last attempt. */
  readonly retry?: RetryOptions;
}

/** The options of `run` with a handler for batches. */
export interface RunBatches extends CommonRunOptions {
  /** Gets batches as the producers sent them. The batches of a partition are handled one after another. */
  readonly eachBatch: (batch: MessageBatch, context: RunContext) => unknown;
  readonly eachMessage?: undefined;
  readonly orderBy?: undefined;
  /** Decides what to do when the handler fails. Default: "stop". `attempts`: how often the handler was called for this batch. */
  readonly onError?: (
    error: unknown,
    batch: MessageBatch,
    attempts: number,
  ) => FailureDecision | Promise<FailureDecision>;
  readonly retry?: undefined;
}

/** The options of `run`. */
export type RunOptions = RunMessages | RunBatches;

/**
 * `run` takes messages in advance: at most this many unfinished ones for each handler that may run at a time (`concurrency`). Messages that wait for a delay do
 * not count.
 */
const waitingPerHandlerMax = 16;
/**
 * How many messages of one partition may wait because of a delay. Messages that must be handled after a delayed one are included. With more, reading the
 * partition is paused.
 */
const delayedPerPartitionMax = 256;

type Item = Message | MessageBatch;

class Job extends HandlerContext {
  readonly item: Item;
  readonly partition: AssignedPartition;
  readonly generation: number;
  readonly offset: number;
  readonly nextOffset: number;
  readonly lane: string | null;
  attempts = 0;
  isRunning = false;
  /**
   * Whether the message has to wait for a delay: its own delay, or that of another message that must be handled before it. There are delays before a retry, and
   * for messages from a retry topic. A delayed message does not count towards `waitingPerHandlerMax`.
   */
  isDelayed = false;
  timer: TimerHandle | null = null;
  isDone = false;
  /**
   * Whether the message was dropped without being handled. The offsets of later messages of the partition are then not committed, even if those messages were
   * handled.
   */
  isDropped = false;

  constructor(item: Item, partition: AssignedPartition, lane: string | null) {
    super();
    const isBatch = "recordCount" in item;
    this.item = item;
    this.partition = partition;
    this.generation = partition.generation;
    this.offset = isBatch ? item.firstOffset : item.offset;
    this.nextOffset = isBatch ? item.nextOffset : this.offset + 1;
    this.lane = lane;
  }

  get client(): ClientFacts {
    return this.partition.client;
  }
}

export interface RunSource {
  /**
   * Returns a buffered message or batch. Null if there is none, or if something else has to be done first, such as joining the group. If an error is waiting to
   * be reported to the program, throws that error.
   */
  nextAtOnce(): Item | null;
  next(): Promise<IteratorResult<Item, undefined>>;
  partitionOf(item: Item): AssignedPartition | undefined;
  /** Moves the position back to `offset`: messages from there on are read again. */
  rewind(partition: AssignedPartition, offset: number): void;
  end(): void;
  /** How long the item still has to wait before it may be handled, if it is from a retry topic. 0 or less: it may be handled at once. */
  delayMs(item: Item): number;
  after(delayMs: number, callback: () => void): TimerHandle;
  /** Called when `run` no longer pauses a partition, so that reading can continue. */
  wake(): void;
}

export class Runner extends HandlerRun {
  readonly #options: RunOptions;
  readonly #source: RunSource;
  readonly #handler: (item: Item, context: RunContext) => unknown;
  /** The messages of each partition in offset order, beginning with the first unfinished one. Later ones may already be finished. */
  readonly #jobs = new Map<AssignedPartition, Job[]>();
  /**
   * The messages of each lane, in order. A lane has messages that must be handled one after another, such as those with the same key. The first one is running
   * or about to run.
   */
  readonly #lanes = new Map<string, Job[]>();
  readonly #startable: Job[] = [];
  /** Partitions that are moving to another member, while this one finishes their messages. */
  readonly #settling = new Set<AssignedPartition>();
  readonly #delayedCounts = new Map<AssignedPartition, number>();
  #inHand = 0;

  constructor(options: RunOptions, concurrency: number, source: RunSource) {
    super(concurrency, options.signal);
    this.#options = options;
    this.#source = source;
    this.#handler = (options.eachMessage ?? options.eachBatch) as (item: Item, context: RunContext) => unknown;
  }

  protected override onStop(): void {
    this.#source.end();
  }

  protected override isDrained(): boolean {
    return this.running === 0;
  }

  /** Call this when these partitions move to another member. Waits for running handlers (unless `isLost`) and drops waiting messages. */
  async settle(partitions: readonly AssignedPartition[], isLost: boolean): Promise<void> {
    for (const partition of partitions) {
      const jobs = this.#jobs.get(partition) ?? [];
      // The partitions' next owner handles the messages that still wait, so they are dropped here. But if the handler of a later message has already begun, the
      // next owner would handle that message a second time. So this member first handles the messages that wait before it. Messages that wait for a delay are
      // dropped in any case, because the whole group would have to wait for them.
      const lastBegun = isLost ? -1 : jobs.findLastIndex(({ isDone, isRunning }) => isDone || isRunning);
      for (const [at, job] of [...jobs.entries()]) {
        if (isLost) job.abort(new Error("the partition is now assigned to another member"));
        if ((at > lastBegun || job.isDelayed) && !job.isRunning && !job.isDone && !job.isDropped) this.#drop(job);
      }
    }
    const isBusy = (): boolean =>
      partitions.some((partition) => this.#jobs.get(partition)?.some(({ isDone, isDropped }) => !isDone && !isDropped));
    for (const partition of partitions) this.#settling.add(partition);
    while (!isLost && this.failure === null && isBusy()) await this.changed();
    for (const partition of partitions) {
      this.#jobs.delete(partition);
      this.#settling.delete(partition);
    }
  }

  protected override async takeAll(): Promise<void> {
    const inHandMax = this.concurrency * (this.#options.eachBatch === undefined ? waitingPerHandlerMax : 2);
    while (!this.isStopping) {
      if (this.#inHand >= inHandMax) {
        await this.changed();
        continue;
      }
      let item = this.#source.nextAtOnce();
      if (item === null) {
        const { done, value } = await this.#source.next();
        if (done === true) return;
        item = value;
      }
      const partition = this.#source.partitionOf(item);
      if (partition !== undefined) this.#take(item, partition);
    }
  }

  #take(item: Item, partition: AssignedPartition): void {
    const job = new Job(item, partition, this.#laneOf(item, partition));
    this.#inHand++;
    const jobs = this.#jobs.get(partition);
    if (jobs === undefined) this.#jobs.set(partition, [job]);
    else jobs.push(job);
    if (job.lane !== null) {
      const lane = this.#lanes.get(job.lane);
      if (lane !== undefined && lane.length > 0) {
        lane.push(job);
        if (lane[0]!.isDelayed) this.#setDelayed(job, true);
        return;
      }
      if (lane === undefined) this.#lanes.set(job.lane, [job]);
      else lane.push(job);
    }
    this.#ready(job);
    this.#start();
  }

  /**
   * Call this when all messages that must be handled before the message of `job` are finished. Its handler then starts as soon as the message is due and fewer
   * than `concurrency` handlers are running.
   */
  #ready(job: Job): void {
    const delayMs = job.attempts > 0 ? 0 : this.#source.delayMs(job.item);
    if (delayMs > 0) this.#delay(job, delayMs);
    else this.#startable.push(job);
  }

  /** Starts the job after a delay. Until then, the job and those that must be handled after it do not count towards `waitingPerHandlerMax`. */
  #delay(job: Job, delayMs: number): void {
    for (const one of this.#laneFrom(job)) this.#setDelayed(one, true);
    job.timer = this.#source.after(delayMs, () => {
      job.timer = null;
      if (this.isStopping) return;
      for (const one of this.#laneFrom(job)) this.#setDelayed(one, false);
      this.#startable.push(job);
      this.#start();
    });
    this.notify();
  }

  #laneFrom(job: Job): readonly Job[] {
    return job.lane === null ? [job] : (this.#lanes.get(job.lane) ?? [job]);
  }

  #setDelayed(job: Job, isDelayed: boolean): void {
    if (job.isDelayed === isDelayed) return;
    job.isDelayed = isDelayed;
    this.#inHand += isDelayed ? -1 : 1;
    const { partition } = job;
    const count = (this.#delayedCounts.get(partition) ?? 0) + (isDelayed ? 1 : -1);
    this.#delayedCounts.set(partition, count);
    // The client stops reading the partition for a while if more than `delayedPerPartitionMax` of its messages are delayed. But if all messages of the
    // partition must be handled one after another, a single delayed message is enough, because all later ones have to wait for it.
    const isHeld = count > (job.lane === partition.key ? 0 : delayedPerPartitionMax);
    if (partition.isHeld === isHeld) return;
    partition.isHeld = isHeld;
    if (!isHeld) this.#source.wake();
  }

  /**
   * Returns the name of the item's lane: items with the same lane are handled one after another. Null: the item may be handled at the same time as any other.
   */
  #laneOf(item: Item, partition: AssignedPartition): string | null {
    const { orderBy = "partition" } = this.#options;
    if (orderBy === "none") return null;
    if (orderBy === "partition" || !("keyLength" in item)) return partition.key;
    return item.keyLength < 0 ? null : `${partition.key}:${item.key!.toString("latin1")}`;
  }

  #start(): void {
    while (this.running < this.concurrency && this.#startable.length > 0 && this.failure === null) {
      const job = this.#startable.shift()!;
      if (this.#isOver(job)) {
        this.#done(job);
        this.#leave(job);
        continue;
      }
      job.isRunning = true;
      this.running++;
      let result: unknown;
      try {
        job.attempts++;
        result = this.#handler(job.item, job);
      } catch (error) {
        void this.#failed(job, error);
        continue;
      }
      if (isPromise(result)) void this.#settled(job, result);
      else {
        // The handler returned no promise, so there is nothing to wait for. Finishing the message at once saves a promise for each message.
        this.#done(job);
        this.#ended(job, null);
      }
    }
    this.notify();
  }

  /** Whether this consumer must no longer handle the message, because the partition moved to another member or the program called `seek`. */
  #isOver({ generation, partition }: Job): boolean {
    return partition.isRevoked || partition.generation !== generation;
  }

  async #settled(job: Job, result: PromiseLike<unknown>): Promise<void> {
    try {
      await result;
    } catch (error) {
      return this.#failed(job, error);
    }
    this.#done(job);
    this.#ended(job, null);
    this.#start();
  }

  async #failed(job: Job, first: unknown): Promise<void> {
    const { onError } = this.#options as {
      onError?: (error: unknown, item: Item, attempts: number) => FailureDecision | Promise<FailureDecision>;
    };
    let error = first;
    let retryAfterMs: number | null = null;
    while (!job.isAborted) {
      const decision = await this.decide(() => onError?.(error, job.item, job.attempts), error);
      if (decision === "stop" || (decision !== "skip" && this.isStopping)) break;
      if (decision === "skip") {
        this.#done(job);
        break;
      }
      if (typeof decision === "object") {
        retryAfterMs = Math.max(0, decision.retryAfterMs);
        break;
      }
      try {
        if (!this.#isOver(job)) {
          job.attempts++;
          await this.#handler(job.item, job);
        }
        this.#done(job);
        break;
      } catch (again) {
        error = again;
      }
    }
    this.#ended(job, retryAfterMs);
    this.#start();
  }

  /**
   * Call this when a handler has ended, so that another one can start. `retryAfterMs` is the delay before the handler is called again for the same message. If
   * it is null, the handler is not called again.
   */
  #ended(job: Job, retryAfterMs: number | null): void {
    this.running--;
    job.isRunning = false;
    if (retryAfterMs !== null && !this.isStopping && !job.isAborted) {
      this.#delay(job, retryAfterMs);
      if (this.#settling.has(job.partition)) this.#dropDelayed(job.partition);
    } else if (this.isStopping && !job.isDone) this.#forget(job);
    else this.#leave(job);
  }

  /** Call this when the message of `job` is processed. The offset that is committed next then moves up to the first unfinished message of the partition. */
  #done(job: Job): void {
    job.isDone = true;
    const { partition } = job;
    const jobs = this.#jobs.get(partition);
    if (jobs === undefined || partition.isRevoked) return;
    // These messages were taken before the program called `seek`. They say nothing about the new position, so remove them.
    while (jobs[0] !== undefined && jobs[0].generation !== partition.generation) jobs.shift();
    let next = -1;
    while (jobs[0]?.isDone === true) next = jobs.shift()!.nextOffset;
    if (next >= 0) partition.consumed = next;
  }

  #leave(job: Job): void {
    this.#forget(job);
    if (job.lane === null) return;
    const lane = this.#lanes.get(job.lane);
    if (lane?.[0] !== job) return;
    lane.shift();
    const next = lane[0];
    // Messages that must be handled one after another are in the same lane. One of them has ended, so the next may start. A lane without messages is deleted,
    // except the one for all messages of a partition: the partition's next message needs it again at once.
    if (next !== undefined) this.#ready(next);
    else if (job.lane !== job.partition.key) this.#lanes.delete(job.lane);
  }

  #forget(job: Job): void {
    job.timer?.cancel();
    this.#setDelayed(job, false);
    this.#inHand--;
  }

  #dropDelayed(partition: AssignedPartition): void {
    for (const job of [...(this.#jobs.get(partition) ?? [])]) if (job.isDelayed && !job.isDropped) this.#drop(job);
  }

  #drop(job: Job): void {
    job.isDropped = true;
    const at = this.#startable.indexOf(job);
    if (at >= 0) this.#startable.splice(at, 1);
    if (job.lane !== null && this.#lanes.get(job.lane)?.[0] !== job) {
      const lane = this.#lanes.get(job.lane);
      const place = lane?.indexOf(job) ?? -1;
      if (place >= 0) lane!.splice(place, 1);
      this.#forget(job);
    } else this.#leave(job);
  }

  protected override onFailure(error: unknown): void {
    for (const jobs of this.#jobs.values()) for (const job of jobs) job.abort(error);
  }

  /** Moves the positions back to the first unfinished messages, which this consumer's next run or loop then reads again. */
  protected override onDrained(): void {
    for (const [partition, jobs] of this.#jobs) {
      partition.isHeld = false;
      for (const { timer } of jobs) timer?.cancel();
      const first = jobs.find(({ isDone }) => !isDone);
      if (first === undefined || partition.isRevoked || partition.generation !== first.generation) continue;
      this.#source.rewind(partition, first.offset);
    }
    this.#jobs.clear();
  }
}
