// The work of one subtask in one run of a job: reads its sources, gives their rows and those of other subtasks to its operators, and pauses for checkpoints.
// A job with the parallelism 1 has one subtask. Sinks and checkpoints belong to the job: see job-run.ts.

import { type Clock, sleep, type TimerHandle, type Timers, unlessAborted } from "@blumfeld/core/base";
import type { ConnectorHost, Source } from "../connectors/connector.ts";
import type { WorkBudget } from "../operators/base/work-meter.ts";
import { type ExchangeMessage, sendHeldBack } from "../operators/index.ts";
import { repeat } from "../repeat.ts";
import { align } from "./alignment.ts";
import { CatchUp } from "./catch-up.ts";
import { Gate } from "./gate.ts";
import type { PlannedSource, RunnablePlan } from "./runnable-plan.ts";
import { type AwaitedSplit, SourceFeed } from "./source-feed.ts";
import type { ScratchSpace } from "./state-cache.ts";
import { type SharedHeap, threadHeap } from "./state-limit.ts";
import { StateMemory } from "./state-memory.ts";
import type { StepMarker } from "./step-marker.ts";
import { TimeSlice } from "./time-slice.ts";
import type { WaitingResults } from "./waiting-results.ts";

export interface SubtaskSettings {
  /** Whether the operators keep their rows until the end of the input, as in batch mode. The only checkpoint is then the one at the end. Default: false. */
  readonly isBatch?: boolean;
  /**
   * The setting `table.exec.source.idle-timeout`: after this time without rows, a split (a part of a source, such as a Kafka partition) no longer holds back
   * the watermark. 0: it always does.
   */
  readonly idleTimeoutMs: number;
  /** How many records of their state the operators may have in memory. The run fails if they have more. Default: any number. */
  readonly stateRecordsMax?: number;
  /** How many bytes these records may take. Default: as many as the heap has. */
  readonly stateBytesMax?: number | undefined;
  /**
   * Whether `state.backend.type` names a disk. The two limits above then cause evictions, and all steps with state run
   * in the first subtask, which alone can evict records. Default: false.
   */
  readonly isStateOnDisk?: boolean;
  /** Whether the sources report how far they have read. Default: false. */
  readonly provesFreshness?: boolean;
}

export interface SubtaskOptions extends SubtaskSettings {
  readonly plan: RunnablePlan;
  /** The share of the thread and the heap that the job's owner has. Default: no limit. */
  readonly budget?: WorkBudget | undefined;
  readonly owner?: string | null;
  readonly stepMarker?: StepMarker | undefined;
  readonly openSource: (source: PlannedSource, host: ConnectorHost) => Source;
  readonly host: ConnectorHost;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The heap that the state is in. Default: that of this thread. */
  readonly heap?: SharedHeap;
  /** Missing: all records stay in memory. */
  readonly scratch?: ScratchSpace | undefined;
}

/** What a subtask needs from its job. */
export interface SubtaskOwner {
  /** Aborts when the run ends. */
  readonly signal: AbortSignal;
  /** How far each split of each source was read. The subtask writes the positions of its splits into this map. */
  readonly positions: Map<string, number>;
  /** The number under which the positions of the source at this place in the plan are stored. */
  sourceNumber(place: number): number;
  fail(error: unknown): void;
  send(to: number, message: ExchangeMessage): void;
  /** Returns null if all sinks take more rows now, otherwise a promise that resolves when they do. Missing: the subtask has no sinks. */
  sinksRoom?(): Promise<void> | null;
  /** Missing: the subtask has no sinks. */
  readonly results?: WaitingResults;
  /** Like `sinksRoom`, but does not wait for a sink that itself waits for a checkpoint, because that needs the backlogs' end. */
  roomForBacklog?(): Promise<void> | null;
  /** Called when a query in batch mode needs no more rows. */
  onEnoughRows?(): void;
}

/** The state of a subtask at a moment when it has nothing left to do. */
export interface Drained {
  /** How many messages with rows or watermarks it has sent in this run. */
  readonly sentCount: number;
  /** The watermarks of the operators whose rows are divided by their keys. */
  readonly watermarks: readonly number[];
}

/** How often operators are told to look at the wall clock, for example to remove expired state. */
const clockMsDefault = 1000;
/** How many rows may wait in lookup joins for an answer before the sources wait too. */
const lookUpsMax = 10_000;

export class SubtaskRun {
  readonly memory: StateMemory;
  /** The sources that this subtask reads, by their places in the plan. */
  readonly sources = new Map<number, { readonly source: Source; readonly feed: SourceFeed }>();
  readonly #options: SubtaskOptions;
  readonly #owner: SubtaskOwner;
  readonly #gate = new Gate();
  /** Aborts when a query in batch mode needs no more rows. Its sources then end, as if their tables had no more. */
  readonly #enough = new AbortController();
  readonly #timers: TimerHandle[] = [];
  readonly #reads: Promise<void>[] = [];
  #onAcknowledged: (() => void)[] = [];
  #isWaitingForSinks = false;
  readonly #catchUp: CatchUp;
  readonly #slice: TimeSlice;
  #hasReadAll = false;

  constructor(options: SubtaskOptions, owner: SubtaskOwner) {
    const { heap = threadHeap, isBatch, plan, scratch, stateBytesMax, stateRecordsMax, timers } = options;
    this.#options = options;
    this.#slice = new TimeSlice(options);
    this.#owner = owner;
    this.memory = new StateMemory({
      operators: plan.operators,
      results: owner.results,
      owner: options.owner,
      isPassing: isBatch === true || plan.sinks.some(({ open, table }) => table === null && open === undefined),
      isBatch,
      scratch,
      evictsAtLimits: options.isStateOnDisk === true,
      recordsMax: stateRecordsMax,
      bytesMax: stateBytesMax,
      heap,
      fail: (error) => owner.fail(error),
    });
    this.#catchUp = new CatchUp({
      plan,
      memory: this.memory,
      budget: options.budget,
      stepMarker: options.stepMarker,
      clock: options.clock,
      signal: owner.signal,
      fail: (error) => owner.fail(error),
      isPaused: () => this.isPaused,
      turn: () => this.#turn(),
      moment: () => this.#moment(),
      room: () => this.#roomInSinks(owner.roomForBacklog?.() ?? null),
    });
    plan.divided?.exchanges.connect({
      send: (to, message) => owner.send(to, message),
      flushSoon: () => timers.nextTurn(() => this.#catchUp.work(() => plan.divided!.exchanges.flush())),
      takesRows: () => this.#takesRows(),
    });
  }

  get isPaused(): boolean {
    return this.#gate.isClosed;
  }

  /** The name of a table that must be read to its end before a checkpoint can be taken; undefined if there is none. */
  get undividedTable(): string | undefined {
    if (this.#hasReadAll) return undefined;
    const [place = -1] = [...this.sources].find(([, { source }]) => source.isDivisible === false) ?? [];
    return this.#options.plan.sources[place]?.table.path.join(".");
  }

  get awaitedSplits(): readonly AwaitedSplit[] {
    return [...this.sources.values()].flatMap(({ feed, source }) => {
      const becomesIdle = (source.idleTimeoutMs ?? this.#options.idleTimeoutMs) > 0;
      return feed.awaitedSplits((split) => becomesIdle || source.hasBacklog?.(split) === true);
    });
  }

  /** Opens the sources at these places in the plan. They are not read yet. */
  openSources(places: Iterable<number>): void {
    const { clock, host, openSource, plan } = this.#options;
    for (const place of places) {
      const planned = plan.sources[place]!;
      const dropped = (reason: string, sample: string): void => {
        feed.droppedCount++;
        host.dropped(reason, sample);
      };
      const source = openSource(planned, { ...host, dropped });
      const feed: SourceFeed = new SourceFeed({
        plan: planned,
        name: `${planned.table.path.join(".")}#${this.#owner.sourceNumber(place)}`,
        positions: this.#owner.positions,
        budget: this.#options.budget,
        stepMarker: this.#options.stepMarker,
        ready: () => this.#options.budget?.ready() ?? this.#ready(),
        settled: () => this.#afterRows(),
        fail: (error) => this.#owner.fail(error),
        nowMs: () => clock.monotonicMs(),
        provesFreshness: this.#options.provesFreshness,
        pendingRecords: () => source.pendingRecords ?? null,
        subtask: plan.divided?.sharedSources.includes(place) ? plan.divided.exchanges.subtask : undefined,
      });
      this.sources.set(place, { source, feed });
    }
  }

  /** Runs steps that load records, and evicts them whenever the cache is full. Call this before `run`. */
  restore<Result>(steps: Iterator<void, Result>): Promise<Result> {
    return this.#catchUp.restore(steps);
  }

  /** Reads the sources to their end. `savedOf` returns what the source at a place in the plan has saved for the checkpoint from which the run begins. */
  async run(savedOf: (place: number) => Uint8Array | null): Promise<void> {
    this.#startTimers();
    for (const [place, { feed, source }] of this.sources) this.#reads.push(this.#read(source, feed, savedOf(place)));
    await Promise.all(this.#reads);
    // A query without sources may have a backlog too.
    await this.#caughtUp();
    this.#hasReadAll = true;
  }

  /** Works off a message of another subtask. */
  receive(from: number, message: ExchangeMessage): void {
    this.#catchUp.work(() => {
      this.#options.plan.divided!.exchanges.receive(from, message);
      if (message.kind === "acknowledgement") for (const wake of this.#onAcknowledged.splice(0)) wake();
      else if (!this.#hasEnoughRows() && !this.isPaused) void this.#catchUp.begin();
    });
  }

  /** Makes the sources wait, and stops the work that the clock causes. The returned function lets both go on. */
  pause(): () => void {
    const exchanges = this.#options.plan.divided?.exchanges;
    const open = this.#gate.close();
    for (const { source } of this.sources.values()) source.beforeCheckpoint?.();
    return () => {
      if (exchanges !== undefined) exchanges.isDraining = false;
      open();
    };
  }

  /**
   * Resolves when each row that a paused subtask has got is in its operators' state, in a sink, or processed by another subtask. Rows that wait in a lookup
   * join or in an exchange are in none of these places, so a checkpoint would lose them. The keyed operators are first raised to `watermarks`.
   */
  async drain(watermarks: readonly number[] = []): Promise<Drained> {
    const { plan } = this.#options;
    const exchanges = plan.divided?.exchanges;
    if (!this.#catchUp.isIdle) await this.#caughtUp();
    if (exchanges !== undefined) exchanges.isDraining = true;
    const keyed = plan.divided?.keyed.map((index) => plan.operators[index]!) ?? [];
    for (const [at, watermark] of watermarks.entries()) keyed[at]!.catchUp(watermark);
    for (;;) {
      exchanges?.flush();
      if (!this.#catchUp.isIdle) await this.#caughtUp();
      else if (plan.waitingCount > 0) await this.#moment();
      else if (sendHeldBack(plan.operators)) continue;
      else if (exchanges?.isAcknowledged === false) await this.#acknowledgement();
      else return { sentCount: exchanges?.sentCount ?? 0, watermarks: keyed.map(({ watermark }) => watermark) };
    }
  }

  /** Returns a promise if the subtask has worked for so long that other work in the process should have its turn. */
  giveTurn(): Promise<void> | null {
    return this.#slice.giveTurn();
  }

  /** Ends the sources, as if their tables had no more rows. */
  endSources(): void {
    this.#enough.abort();
  }

  /** Call this when the run's signal has aborted. Resolves when all sources have ended. */
  async close(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    this.#options.plan.close?.();
    await Promise.allSettled([...this.#reads, this.#catchUp.running]);
  }

  #startTimers(): void {
    const { clock, idleTimeoutMs, plan, timers } = this.#options;
    const every = (intervalMs: number, work: () => void) => this.#timers.push(repeat(timers, intervalMs, work));
    const onClock = (): void => plan.onClock();
    every(plan.clockMs ?? clockMsDefault, () => this.#betweenCheckpoints(onClock));
    every(clockMsDefault, () => {
      this.memory.refresh();
      this.memory.check();
      this.memory.cache.retry();
      // Another job may need this one's share of the heap.
      if (!this.isPaused) void this.#catchUp.begin();
    });
    for (const { feed, source } of this.sources.values()) {
      const timeoutMs = source.idleTimeoutMs ?? idleTimeoutMs;
      const look = (): void => feed.idleSince(clock.monotonicMs() - timeoutMs, (split) => source.hasBacklog?.(split));
      if (timeoutMs > 0) every(Math.max(1, timeoutMs / 4), () => this.#betweenCheckpoints(look));
      // A window that has closed during a producer's pause would drop the rows that continue it.
      const advances = source.advancesWhenIdle === "unless-windowed" ? !feed.isWindowed : source.advancesWhenIdle;
      if (timeoutMs > 0 && advances === true && feed.isAwaited) source.reportCatchUps?.(timeoutMs);
      if (source.alignment) every(source.alignment.intervalMs, () => align({ feed, source }, this.sources.values()));
    }
  }

  async #read(source: Source, feed: SourceFeed, saved: Uint8Array | null): Promise<void> {
    const enough = this.#enough.signal;
    try {
      await source.run(feed, AbortSignal.any([this.#owner.signal, enough]), saved);
    } catch (error) {
      // A source that is aborted fails. That is expected if the query has enough rows, unless one of this source's rows has caused the error.
      if (!enough.aborted || feed.hasFailed) throw error;
    }
    await feed.endAll();
    await this.#settled();
  }

  /** Returns null if the query takes rows now. Otherwise returns a promise. When it has resolved, the source must call this again. */
  #ready(): Promise<void> | null {
    const { signal } = this.#owner;
    signal.throwIfAborted();
    this.#slice.onWork();
    const wait = this.#gate.opened() ?? this.#catchUp.finish();
    return wait === null ? null : unlessAborted(wait, signal);
  }

  /** Resolves when a source that has delivered rows may go on. Rejects if the query needs no more rows. */
  #afterRows(): Promise<void> {
    return this.#hasEnoughRows() ? Promise.reject(this.#enough.signal.reason) : this.#settled();
  }

  /** Whether a query in batch mode needs no more rows. When this becomes true, the sources of all subtasks are ended. */
  #hasEnoughRows(): boolean {
    const { isBatch, plan } = this.#options;
    if (isBatch === true && !this.#enough.signal.aborted && plan.hasAllRows?.() === true) {
      this.endSources();
      this.#owner.onEnoughRows?.();
    }
    return this.#enough.signal.aborted;
  }

  /** Resolves when there is room for more rows. If the query has worked for long, other work in the process has its turn first. */
  async #settled(): Promise<void> {
    const { plan } = this.#options;
    const { signal } = this.#owner;
    signal.throwIfAborted();
    const catchingUp = this.isPaused ? null : this.#catchUp.begin();
    if (catchingUp !== null) await catchingUp;
    await this.#roomInSinks(this.#owner.sinksRoom?.() ?? null);
    while (plan.divided?.exchanges.hasRoom === false) await this.#acknowledgement();
    const heapRoom = this.memory.room();
    if (heapRoom !== null) await unlessAborted(heapRoom, signal);
    await this.#turn();
  }

  async #turn(): Promise<void> {
    const turn = this.#slice.giveTurn();
    if (turn !== null) await turn;
    this.#owner.signal.throwIfAborted();
  }

  async #caughtUp(): Promise<void> {
    await this.#catchUp.finish();
    this.#owner.signal.throwIfAborted();
  }

  /** Resolves when all sinks have room and few rows wait in lookup joins. `room`: what `sinksRoom` has returned. */
  async #roomInSinks(room: Promise<void> | null): Promise<void> {
    if (room !== null) await unlessAborted(room, this.#owner.signal);
    while (this.#options.plan.waitingCount > lookUpsMax) await this.#moment();
  }

  /** Whether the sinks and lookup joins take more rows of other subtasks now. If not, these rows are acknowledged when they do. */
  #takesRows(): boolean {
    const { plan } = this.#options;
    if (this.#isWaitingForSinks) return false;
    const room = this.#owner.sinksRoom?.() ?? null;
    if (room === null && plan.waitingCount <= lookUpsMax) return true;
    this.#isWaitingForSinks = true;
    this.#roomInSinks(room).then(
      () => {
        this.#isWaitingForSinks = false;
        this.#catchUp.work(() => plan.divided!.exchanges.acknowledge());
      },
      (error: unknown) => this.#owner.fail(error),
    );
    return false;
  }

  /** Resolves when the next acknowledgement of another subtask has come. */
  #acknowledgement(): Promise<void> {
    return unlessAborted(new Promise((resolve) => this.#onAcknowledged.push(resolve)), this.#owner.signal);
  }

  async #moment(): Promise<void> {
    await sleep(this.#options.timers, 1);
    this.#owner.signal.throwIfAborted();
    this.#options.plan.onWaiting?.();
  }

  /**
   * Does work that may make operators send rows. Skips the work while a checkpoint is taken, and a timer soon calls this again. Otherwise the checkpoint would
   * have these rows in the state of the operators, but not in what the sinks have prepared.
   */
  #betweenCheckpoints(work: () => void): void {
    if (!this.isPaused) this.#catchUp.whenIdle(work);
  }
}
