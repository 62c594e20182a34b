// Hands out messages: to `poll`, to loops and to `run`. Before that it does what the group needs, such as joining.
import { mebibyte } from "@blumfeld/core/base";
import { clientError } from "../base/errors.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { GroupSession } from "./group/group-session.ts";
import type { ConsumerInterceptors } from "./interceptors.ts";
import { joining } from "./joined-batch.ts";
import { LoopEnds } from "./loop-ends.ts";
import type { Message, MessageBatch } from "./message.ts";
import { isCalledByStream, Loop, OpenLoops, StreamLoop, streamHoldMs } from "./open-loops.ts";
import { type PartitionOffset, type PartitionSet, type Take, takeBatch, takeMessage } from "./partition-set.ts";
import { createReader, type Reader } from "./reader.ts";
import { TurnWatch } from "./turn-watch.ts";

/** A poll ends after this much, because a small fetch of compressed records can unpack to gigabytes. */
const pollBytesMax = 32 * mebibyte;

/** The options of a loop over messages or batches. They decide when the loop ends. */
export interface ReadOptions {
  /** When this signal aborts, the loop ends by throwing the signal's reason. */
  readonly signal?: AbortSignal;
  /**
   * The loop ends when it has reached the given offset in every partition of this list that is assigned. "end": the end
   * that each partition has when the loop begins. A loop over batches never divides a batch, so its last batch may go
   * beyond the given offset.
   */
  readonly until?: "end" | readonly PartitionOffset[];
}

export interface ReadingContext {
  readonly cluster: ClusterClient;
  readonly partitions: PartitionSet;
  readonly group: GroupSession | null;
  readonly interceptors: ConsumerInterceptors;
  readonly pollRecordsMax: number;
  readonly isAutoCommitted: boolean;
  isClosing(): boolean;
  isRunning(): boolean;
}

/** What a reader reports about the items that it hands out. */
interface Lending<Item> {
  readonly take: Take<Item>;
  /** `isWaiting`: whether an earlier call of `next` has not returned yet. */
  asks(isWaiting: boolean): void;
  /** The reader has reached the end that `until` gives. */
  reachesEnd(): void;
  abandons(): void;
}

export class Reading {
  readonly #context: ReadingContext;
  readonly #partitions: PartitionSet;
  readonly #group: GroupSession | null;
  readonly #turn: TurnWatch;
  readonly #loops: OpenLoops;
  #hasWarnedOfStream = false;

  constructor(context: ReadingContext) {
    this.#context = context;
    this.#partitions = context.partitions;
    this.#group = context.group;
    this.#loops = new OpenLoops(context.partitions);
    this.#turn = new TurnWatch(context.cluster.context.clock, context.cluster.context.timers);
  }

  /** Throws if the program may not begin to read now. `what` names its call. */
  checkFree(what: string): void {
    if (this.#context.isRunning())
      throw clientError("CLIENT_INVALID_ARGUMENT", `${what}: the consumer is already running; stop run first`);
    if (this.#group?.isInListener === true)
      throw clientError("CLIENT_INVALID_ARGUMENT", `${what} in a rebalance listener would wait for that listener`);
  }

  async poll(timeoutMs: number, signal: AbortSignal | undefined): Promise<Message[]> {
    const { clock, deadlines } = this.#context.cluster.context;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const take = this.#context.interceptors.around(takeMessage);
    this.#loops.onOtherRead();
    this.#group?.asking();
    try {
      for (;;) {
        await this.#prepare(deadlineMs, signal);
        if (this.#context.isClosing()) return [];
        const messages = this.#takeSome(take);
        const leftMs = deadlineMs - clock.monotonicMs();
        if (messages.length > 0 || leftMs <= 0) return messages;
        const timer = deadlines.after(leftMs, () => this.#partitions.wake());
        await this.#partitions.woken(signal).finally(() => timer.cancel());
      }
    } finally {
      this.#group?.asked();
    }
  }

  /**
   * Takes the buffered messages, up to `pollRecordsMax`. If an error occurs after some, the program gets these now, and
   * the error from the next `poll`. The position is already past them, so they would be lost if the error were thrown now.
   */
  #takeSome(take: Take<Message>): Message[] {
    const messages: Message[] = [];
    let bytes = 0;
    while (messages.length < this.#context.pollRecordsMax && bytes < pollBytesMax) {
      if (messages.length > 0 && this.#partitions.hasError) break;
      let message: Message | null;
      try {
        message = this.#partitions.take(take);
      } catch (error) {
        // The damaged records stay in the partition's buffer, so the next `poll` throws the error.
        if (messages.length > 0) break;
        throw error;
      }
      if (message === null) break;
      messages.push(message);
      bytes += message.keyLength + message.valueLength;
    }
    return messages;
  }

  /** The iterator of a loop of the program. A consumer without a group has no notion of done. */
  loop<Item extends Message | MessageBatch>(takeAny: Take<Item>, options: ReadOptions): Reader<Item> {
    const take = this.#context.interceptors.around(takeAny);
    return this.#reader(this.#group === null ? this.#plainLending(take) : this.#loopLending(take), options);
  }

  /** The iterator from which `run` takes its items. */
  forRun(hasBatches: boolean): Reader<Message | MessageBatch> {
    const { interceptors } = this.#context;
    const take = hasBatches ? joining(interceptors.around(takeBatch)) : interceptors.around(takeMessage);
    this.#loops.onOtherRead();
    return this.#reader(this.#plainLending<Message | MessageBatch>(take), {});
  }

  #plainLending<Item>(take: Take<Item>): Lending<Item> {
    const partitions = this.#partitions;
    return { take, asks: () => partitions.onAsk(), reachesEnd: () => {}, abandons: () => partitions.onRunEnd() };
  }

  /**
   * JavaScript does not tell an iterator whether `break` or an error has ended it, so the message in hand is not done in
   * either case. The kind of the loop shows only at its first `next`.
   */
  #loopLending<Item>(take: Take<Item>): Lending<Item> {
    const loops = this.#loops;
    let loop: Loop | null = null;
    const end = (): void => {
      if (loop !== null) loops.onEnd(loop);
    };
    return {
      take(partition, options) {
        const { position } = partition;
        const item = take(partition, options);
        if (item !== null) loops.onTaken(loop!, partition, position);
        return item;
      },
      asks: (isWaiting) => {
        // Workers that share one iterator read ahead of each other, as a stream does.
        const isShared = isWaiting && this.#context.isAutoCommitted && !(loop instanceof StreamLoop);
        if (loop !== null && !isShared) return loops.onAsk(loop);
        loop = isShared || (this.#context.isAutoCommitted && isCalledByStream()) ? this.#streamLoop() : new Loop();
        loops.begin(loop);
      },
      reachesEnd: end,
      abandons: end,
    };
  }

  #streamLoop(): Loop {
    const { clock, programLogger } = this.#context.cluster.context;
    const warning =
      `a stream reads this consumer, or workers share one of its iterators, so it cannot tell when a message is done. Messages are committed at least ` +
      `${streamHoldMs / 1000} s late, and the last ones come again unless you call commit() when the stream has finished. ` +
      `A crash can lose a message that takes longer than that while the stream reads on. Use run() to commit exactly what is done`;
    if (!this.#hasWarnedOfStream) programLogger.warn({}, warning);
    this.#hasWarnedOfStream = true;
    return new StreamLoop(clock);
  }

  #reader<Item>(lending: Lending<Item>, { signal, until }: ReadOptions): Reader<Item> {
    const partitions = this.#partitions;
    const group = this.#group;
    const takeWanted = lending.take;
    const ends = until === undefined ? null : new LoopEnds(this.#context.cluster, partitions, group);
    const take: Take<Item> =
      ends === null
        ? takeWanted
        : (partition, options) => ends.takeBefore(partition, () => takeWanted(partition, options));
    let waitingCount = 0;
    return createReader<Item>(
      {
        isClosed: () => this.#context.isClosing(),
        begin: () => (until === undefined ? null : ends!.lookUp(until)),
        asks: () => {
          lending.asks(waitingCount > 0);
          group?.touch();
        },
        abandons: lending.abandons,
        takeAtOnce: () =>
          !partitions.hasReady || group?.needsWork === true || this.#turn.isLong() ? null : partitions.take(take),
        prepare: (stop) => this.#prepare(Number.POSITIVE_INFINITY, stop),
        take: () => partitions.take(take),
        isAtEnd: () => ends?.isReached === true,
        reachesEnd: lending.reachesEnd,
        woken: (stop) => partitions.woken(stop),
        wake: () => partitions.wake(),
        waits: () => {
          waitingCount++;
          group?.asking();
        },
        rests: () => {
          waitingCount--;
          group?.asked();
        },
      },
      signal,
    );
  }

  /**
   * Joins the group and commits offsets, if either is due. Returns when that is done, but no later than the deadline;
   * the rest is then done in the background.
   */
  async #prepare(deadlineMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (this.#turn.isOver) await this.#turn.ended();
    const group = this.#group;
    if (group === null || !group.needsWork || this.#context.isClosing()) return;
    const { clock, deadlines } = this.#context.cluster.context;
    const prepared = group.prepare();
    let isLate = false;
    const timer = Number.isFinite(deadlineMs)
      ? deadlines.after(Math.max(0, deadlineMs - clock.monotonicMs()), () => {
          isLate = true;
          this.#partitions.wake();
        })
      : null;
    let isDone = false;
    const done = prepared.finally(() => {
      isDone = true;
    });
    // If this read no longer waits, the next one tries again and gets the error.
    done.catch(() => {});
    try {
      while (!isDone && !isLate && !this.#context.isClosing())
        await Promise.race([done, this.#partitions.woken(signal)]);
      if (isDone) await prepared;
    } finally {
      timer?.cancel();
    }
  }
}
