// Gets the jobs of a share consumer's `run`. It acquires only those that can start soon, gives back those that have
// waited too long, and sends acknowledgements at once.
import { groupBy, type TimerHandle } from "@blumfeld/core/base";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { DeliveryLimits } from "./group-setup.ts";
import { JobPace } from "./job-pace.ts";
import type { Acquisition } from "./lock-keeper.ts";
import type { ResolvedShareOptions } from "./options.ts";
import type { ShareMessage } from "./share-message.ts";
import type { ShareAsk, ShareFetchAnswer, ShareNode } from "./share-node.ts";

/** The consumer, as the supply needs it. */
export interface JobBuffer {
  /** Whether the run has a dead-letter topic for the jobs that crash it. */
  readonly setsAside: boolean;
  readonly nodes: ReadonlyMap<number, ShareNode>;
  readonly held: ReadonlyMap<ShareMessage, Acquisition>;
  /** The messages that no handler has got yet, the oldest first. */
  buffered(): readonly ShareMessage[];
  /** Throws an error that the program has to get. */
  take(): ShareMessage | null | "closed";
  /** Empties the buffer. The messages stay held. */
  takeAll(): ShareMessage[];
  fetch(ask: ShareAsk): void;
  woken(signal: AbortSignal): Promise<void>;
  drop(messages: readonly ShareMessage[]): void;
}

/** `suspect`: the job may have crashed workers. `culprit`: it has done that alone, and the broker will give it up. */
export type Suspicion = "none" | "suspect" | "culprit";

const suspicionNames: readonly Suspicion[] = ["none", "suspect", "culprit"];
const recordLimitMode = 1;
/** A job that has waited this long for a handler goes to other workers. */
const bufferedMsMax = 500;
/** How long a stop waits for the response to a fetch after the broker's own deadline. */
const lateMsMax = 1000;

export class JobSupply {
  readonly pace = new JobPace();
  readonly #context: ClusterClient["context"];
  readonly #options: ResolvedShareOptions;
  readonly #setup: { limits: DeliveryLimits };
  readonly #buffer: JobBuffer;
  #isFlushDue = false;
  #wasSuspect = false;
  #timer: TimerHandle | null = null;
  #isClosed = false;

  constructor(
    context: ClusterClient["context"],
    options: ResolvedShareOptions,
    setup: { limits: DeliveryLimits },
    buffer: JobBuffer,
  ) {
    this.#context = context;
    this.#options = options;
    this.#setup = setup;
    this.#buffer = buffer;
  }

  get limits(): DeliveryLimits {
    return this.#setup.limits;
  }

  /** Whether this member still has the message and has not acknowledged it. */
  isHeld(message: ShareMessage): boolean {
    return this.#buffer.held.has(message);
  }

  suspicionOf(message: ShareMessage): Suspicion {
    return suspicionNames[this.#buffer.held.get(message)?.suspicion ?? 0] ?? "suspect";
  }

  /** Resolves with the next job, or with null if the consumer is closed. `freeCount` says how many handlers are idle. */
  async next(concurrency: number, freeCount: () => number, signal: AbortSignal): Promise<ShareMessage | null> {
    for (;;) {
      signal.throwIfAborted();
      const message = this.#buffer.take();
      if (message === "closed") return null;
      const aheadCount = Math.min(concurrency * this.pace.aheadCount, this.#options.pollRecordsMax);
      if (message === null) {
        this.#fetch(freeCount() + aheadCount);
        await this.#buffer.woken(signal);
        continue;
      }
      this.#wasSuspect = this.suspicionOf(message) !== "none";
      // The next jobs travel while the second half of these runs.
      const bufferedCount = this.#buffer.buffered().length;
      if (2 * bufferedCount < aheadCount && this.#mayFetchAhead()) this.#fetch(aheadCount - bufferedCount);
      return message;
    }
  }

  #mayFetchAhead(): boolean {
    if (!this.#options.isPaced || this.#wasSuspect) return false;
    for (const node of this.#buffer.nodes.values()) if (!node.isFetching) return true;
    return false;
  }

  #fetch(wantedCount: number): void {
    const { acquireMode, fetchWaitMsMax, isPaced, pollRecordsMax } = this.#options;
    // More suspects may follow, and each of them has to wait for all fetches.
    const waitMsMax = this.#wasSuspect ? 0 : fetchWaitMsMax;
    const recordCountMax = isPaced ? Math.max(1, Math.min(wantedCount, pollRecordsMax)) : pollRecordsMax;
    this.#buffer.fetch({
      recordCountMax,
      acquireMode: isPaced ? recordLimitMode : acquireMode,
      waitMsMax,
      isWorker: true,
      setsAside: this.#buffer.setsAside,
    });
  }

  onFetched({ deliveryCountMax, hasDeadLetters }: ShareFetchAnswer): void {
    if (deliveryCountMax > 0) this.#setup.limits = { deliveryCountMax, hasDeadLetters };
    if (this.#buffer.buffered().length === 0) this.#wasSuspect = false;
    else this.#watchBuffer();
  }

  /** A fetch that begins in this turn takes the acknowledgements with it. */
  onAcknowledged(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#context.timers.atTurnEnd(() => {
      this.#isFlushDue = false;
      if (!this.#isClosed) for (const node of this.#buffer.nodes.values()) node.flush();
    });
  }

  /** Gives messages back where that costs them no delivery. The end of the run returns the others. */
  giveBack(messages: readonly ShareMessage[] = this.#buffer.buffered()): void {
    this.#release(messages.filter((message) => this.#buffer.held.get(message)?.node.knowsWorkers));
  }

  /** Resolves when a crash would neither repeat a finished job nor count for a job that has not begun. */
  async clear(): Promise<void> {
    const settle = () => Promise.all([...this.#buffer.nodes.values()].map((node) => node.settled()));
    await settle();
    await this.#decoded();
    this.giveBack();
    for (const node of this.#buffer.nodes.values()) node.flush();
    await settle();
  }

  /**
   * Passes the jobs that no handler has got, and whose deliveries will count, to `keep`: the buffered ones at once, and
   * those that are on their way when they arrive.
   */
  async takeRest(keep: (jobs: readonly ShareMessage[]) => Promise<void>): Promise<void> {
    const take = (): Promise<void> => {
      this.giveBack();
      return keep(this.#buffer.takeAll());
    };
    const counting = [...this.#buffer.nodes.values()].filter((node) => node.isFetching && !node.knowsWorkers);
    await Promise.all([take(), ...counting.map((node) => this.#fetched(node).then(take))]);
  }

  /** Waits for the node's fetch. A frozen broker is given up, so that the sessions with the others can be closed. */
  async #fetched(node: ShareNode): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = this.#context.deadlines.after(this.#options.fetchWaitMsMax + lateMsMax, resolve);
      void node.settled().then(() => {
        timer.cancel();
        resolve();
      });
    });
    await this.#decoded();
  }

  /** Waits for the end of this turn, because a fetch's response is decoded only after its request has settled. */
  #decoded(): Promise<void> {
    return new Promise((resolve) => this.#context.timers.atTurnEnd(resolve));
  }

  /** Ends the share sessions, which sends the acknowledgements and returns all other messages. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await Promise.all([...this.#buffer.nodes.values()].map((node) => node.close()));
  }

  #watchBuffer(): void {
    if (this.#timer !== null || this.#isClosed || !this.#options.isPaced) return;
    const { clock, deadlines } = this.#context;
    const leftMs = (message: ShareMessage): number =>
      this.#buffer.held.get(message)!.acquiredMs + bufferedMsMax - clock.monotonicMs();
    // Apache Kafka counts the delivery, so a job goes back to it only once.
    const returnable = (): ShareMessage[] =>
      this.#buffer.buffered().filter((one) => one.deliveryCount === 1 || this.#buffer.held.get(one)!.node.knowsWorkers);
    const [oldest] = returnable();
    if (oldest === undefined) return;
    this.#timer = deadlines.after(Math.max(0, leftMs(oldest)), () => {
      this.#timer = null;
      const stale = returnable().filter((message) => leftMs(message) <= 0);
      if (stale.length > 0) this.pace.forget();
      this.#release(stale);
      this.#watchBuffer();
    });
  }

  #release(messages: readonly ShareMessage[]): void {
    if (messages.length === 0) return;
    for (const [{ node, where }, same] of groupBy(messages, (message) => this.#buffer.held.get(message)!))
      node.giveBack(
        where,
        same.map(({ offset }) => offset),
      );
    this.#buffer.drop(messages);
  }
}
