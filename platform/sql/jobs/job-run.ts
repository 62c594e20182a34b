// One run of a job: reads the sources, gives their rows to the operators, writes the results, and takes checkpoints. After a failure, the next run continues
// from the last checkpoint, and the results are the same as without the failure.
import type { Clock, Logger, TimerHandle, Timers } from "@blumfeld/core/base";
import { endOfInput, keepStatesOnDisk, type ObjectForms, sendHeldBack, takeStateChanges } from "@blumfeld/flow/rows";
import type { StateStore } from "@blumfeld/state";
import type { ConnectorHost, Sink, Source } from "../connectors/connector.ts";
import { unlessAborted } from "../connectors/waiting.ts";
import { SqlError } from "../errors.ts";
import { Checkpoints } from "./checkpoints.ts";
import { Gate } from "./gate.ts";
import { JobSinks } from "./job-sinks.ts";
import type { PlannedSink, PlannedSource, PlanStep, RunnablePlan } from "./runnable-plan.ts";
import { SourceFeed, type SourceProgress } from "./source-feed.ts";
import { StateMemory } from "./state-memory.ts";

export interface JobRunOptions {
  readonly name: string;
  readonly plan: RunnablePlan;
  readonly store: StateStore;
  readonly forms: ObjectForms;
  readonly openSource: (source: PlannedSource, host: ConnectorHost) => Source;
  readonly openSink: (sink: PlannedSink, number: number) => Sink;
  readonly host: ConnectorHost;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The setting `execution.checkpointing.interval`. 0: the only checkpoint is the one at the end of the job. */
  readonly checkpointIntervalMs: number;
  /** Whether the operators keep their rows until the end of the input, as in batch mode. The only checkpoint is then the one at the end. Default: false. */
  readonly isBatch?: boolean;
  /**
   * The setting `table.exec.source.idle-timeout`: after this time without rows, a split (a part of a source, such as a Kafka partition) no longer holds back
   * the watermark. 0: it always does.
   */
  readonly idleTimeoutMs: number;
  /** How many records of their state the operators may have in memory. The run fails if they have more. Default: any number. */
  readonly stateRecordsMax?: number;
  /** Whether records that were not used lately leave the memory, and are read from the store when they are needed. Default: false. */
  readonly isStateOnDisk?: boolean;
}

export interface JobProgress {
  readonly checkpoint: number;
  readonly checkpointedMs: number;
  readonly checkpointTookMs: number;
}

/** How often operators are told to look at the wall clock, for example to remove expired state. */
const clockMsDefault = 1000;
/** How long the query may work before other work in the process has its turn. */
const sliceMs = 10;
/** How many rows may wait in lookup joins for an answer before the sources wait too. */
const lookUpsMax = 10_000;

/** `finished`: all sources have ended. `stopped`: the run was ended before that, and another run can go on from the last checkpoint. */
export type RunEnd = "finished" | "stopped";

export class JobRun {
  readonly #options: JobRunOptions;
  readonly #checkpoints: Checkpoints;
  readonly #gate = new Gate();
  readonly #positions: Map<string, number>;
  readonly #feeds: SourceFeed[] = [];
  readonly #abort = new AbortController();
  /** Aborts when a query in batch mode needs no more rows. Its sources then end, as if their tables had no more. */
  readonly #enough = new AbortController();
  readonly #sources: Source[] = [];
  readonly #sinks: JobSinks;
  readonly #memory: StateMemory;
  /** Resolves when the sources and sinks are ready for checkpoints, or when the run has ended before that. */
  readonly #opened: Promise<void>;
  #onOpened!: () => void;
  #isOpen = false;
  #running: Promise<RunEnd> | null = null;
  #checkpointing: Promise<void> = Promise.resolve();
  #sliceEndsMs = 0;
  #hasFailed = false;
  #hasReadAll = false;
  #progress: JobProgress = { checkpoint: 0, checkpointedMs: 0, checkpointTookMs: 0 };

  constructor(options: JobRunOptions) {
    this.#options = options;
    this.#checkpoints = new Checkpoints(options.store);
    this.#positions = this.#checkpoints.positions();
    this.#sinks = new JobSinks(options.plan.sinks, this.#checkpoints);
    // Batch mode has no checkpoints while the query runs. Records leave the memory only after a checkpoint, so in batch mode they all stay in it.
    const isOnDisk = options.isStateOnDisk === true && options.isBatch !== true;
    this.#memory = new StateMemory(options.plan.operators, isOnDisk, options.stateRecordsMax);
    this.#memory.watchPatterns(() => {
      this.#checkState();
      this.#abort.signal.throwIfAborted();
    });
    this.#opened = new Promise((resolve) => {
      this.#onOpened = resolve;
    });
  }

  /** How many rows each sink has got in this run. */
  get written(): readonly number[] {
    return this.#sinks.written;
  }

  /** How many rows each source has delivered in this run. */
  get read(): readonly SourceProgress[] {
    return this.#feeds.map((feed) => feed.progress);
  }

  /** The lowest watermark of all operators, in milliseconds since 1970. −Infinity before the first watermark, and Infinity when all input has ended. */
  get watermark(): number {
    const { operators } = this.#options.plan;
    return Math.min(...operators.map((each) => ("watermark" in each ? (each.watermark as number) : endOfInput)));
  }

  get steps(): readonly PlanStep[] {
    return this.#options.plan.steps?.() ?? [];
  }

  get progress(): JobProgress {
    return this.#progress;
  }

  /** Runs the job. Resolves when all sources have ended and all results are written, or when `stop` or `cancel` has ended the run. Rejects if the job fails. */
  run(): Promise<RunEnd> {
    this.#running ??= this.#run();
    return this.#running;
  }

  /** Takes a checkpoint, does `work`, and ends the run. No row is read after the checkpoint, so the next run continues exactly there. */
  async stop(work: (() => Promise<void>) | null = null): Promise<void> {
    // A run that is not open yet has read nothing, so it needs no checkpoint.
    if (work === null && !this.#isOpen) return this.cancel();
    await this.checkpoint(async () => {
      await work?.();
      this.#abort.abort();
    });
    await this.#running;
  }

  /** Ends the run without a checkpoint, as a failure would. */
  async cancel(): Promise<void> {
    this.#abort.abort();
    await this.#running?.catch(() => {});
  }

  /** Takes a checkpoint, and does `work` before the query goes on. Resolves when everything that the query had read is part of the checkpoint. */
  checkpoint(work: (() => Promise<void>) | null = null): Promise<void> {
    const taken = this.#checkpointing.then(() => this.#checkpoint(work));
    this.#checkpointing = taken.catch(() => {});
    return taken;
  }

  async #run(): Promise<RunEnd> {
    const { signal } = this.#abort;
    const timers: TimerHandle[] = [];
    const reads: Promise<void>[] = [];
    try {
      await this.#open();
      timers.push(...this.#startTimers());
      reads.push(...this.#options.plan.sources.map((source, number) => this.#read(source, number)));
      await Promise.all(reads);
      this.#hasReadAll = true;
      await this.checkpoint();
      return "finished";
    } catch (error) {
      // `stop` and `cancel` also make the reading fail, but they abort the signal first. If the signal is aborted, `fail` does nothing. So the run counts as
      // stopped, and not as failed.
      this.fail(error);
      if (this.#hasFailed) throw signal.reason;
      return "stopped";
    } finally {
      this.#abort.abort();
      this.#onOpened();
      for (const timer of timers) timer.cancel();
      // The next run uses the same state, files and transactional ids. So everything that this run has begun must have ended.
      await Promise.allSettled(reads);
      await this.#checkpointing;
      await this.#sinks.close();
    }
  }

  async #open(): Promise<void> {
    const { openSink, plan } = this.#options;
    await unlessAborted(this.#sinks.open(openSink), this.#abort.signal);
    for (const [split, position] of this.#checkpoints.positions()) this.#positions.set(split, position);
    if (this.#memory.isOnDisk) {
      const { forms, store } = this.#options;
      keepStatesOnDisk(plan.operators, store, forms, this.#checkpoints.operatorNumber);
    }
    if (this.#checkpoints.last === 0) plan.start();
    else plan.restore(this.#checkpoints.state);
    this.#isOpen = true;
    this.#onOpened();
  }

  #startTimers(): TimerHandle[] {
    const { checkpointIntervalMs, clock, idleTimeoutMs, isBatch, plan, stateRecordsMax } = this.#options;
    const handles = [this.#every(plan.clockMs ?? clockMsDefault, () => this.#betweenCheckpoints(() => plan.onClock()))];
    if (checkpointIntervalMs > 0 && isBatch !== true)
      handles.push(this.#every(checkpointIntervalMs, () => this.#checkpointInTurn()));
    if (stateRecordsMax !== undefined)
      handles.push(
        this.#every(clockMsDefault, () => {
          // Checks whether the job has too many records in memory. Usually each checkpoint does this, after it has moved unused records to disk. Check here
          // only if the state is not on disk, or if no checkpoint can be taken now.
          if (!this.#memory.isOnDisk || this.#whole !== undefined) this.#checkState();
        }),
      );
    if (idleTimeoutMs > 0) {
      const look = (): void => {
        for (const feed of this.#feeds) feed.idleSince(clock.monotonicMs() - idleTimeoutMs);
      };
      handles.push(this.#every(Math.max(1, idleTimeoutMs / 4), () => this.#betweenCheckpoints(look)));
    }
    return handles;
  }

  /** Fails the run if its operators have too many records in memory. */
  #checkState(): void {
    const excess = this.#memory.excess();
    if (excess !== null) this.fail(excess);
  }

  /** Calls `work` again and again. Each interval begins when `work` has ended, so that slow work leaves time for other work. */
  #every(intervalMs: number, work: () => Promise<void> | void): TimerHandle {
    let current: TimerHandle;
    let isCancelled = false;
    const again = (): void => {
      if (isCancelled) return;
      current = this.#options.timers.after(intervalMs, () => {
        const done = work();
        if (done === undefined) again();
        else void done.then(again);
      });
    };
    again();
    return {
      cancel() {
        isCancelled = true;
        current.cancel();
      },
    };
  }

  /**
   * Takes the checkpoint that is due after each interval. If it fails, the run ends. Some sources cannot continue in the middle after a restart. While such a
   * source is being read, no checkpoint is taken.
   */
  async #checkpointInTurn(): Promise<void> {
    if (this.#whole === undefined) await this.checkpoint().catch((error: unknown) => this.fail(error));
  }

  /** The name of a table that must be read to its end before a checkpoint can be taken; undefined if there is none. */
  get #whole(): string | undefined {
    if (this.#hasReadAll) return undefined;
    const at = this.#sources.findIndex(({ isDivisible }) => isDivisible === false);
    return this.#options.plan.sources[at]?.table.path.join(".");
  }

  async #read(plan: PlannedSource, number: number): Promise<void> {
    const { clock, host, openSource } = this.#options;
    const { signal } = this.#abort;
    const feed = new SourceFeed({
      plan,
      name: `${plan.table.path.join(".")}#${this.#checkpoints.sourceNumber(number)}`,
      positions: this.#positions,
      ready: () => this.#ready(),
      settled: () => this.#afterRows(),
      nowMs: () => clock.monotonicMs(),
      pendingRecords: () => this.#sources[number]?.pendingRecords ?? null,
    });
    this.#feeds.push(feed);
    const source = openSource(plan, host);
    this.#sources[number] = source;
    const enough = this.#enough.signal;
    try {
      await source.run(feed, AbortSignal.any([signal, enough]), this.#checkpoints.saved(number));
    } catch (error) {
      // A source that is aborted fails. That is expected if the query has enough rows, unless one of this source's rows has caused the error.
      if (!enough.aborted || feed.hasFailed) throw error;
    }
    await feed.endAll();
    await this.#settled();
  }

  /** Returns null if the query takes rows now. Otherwise returns a promise. When it has resolved, the source must call this again. */
  #ready(): Promise<void> | null {
    const { signal } = this.#abort;
    signal.throwIfAborted();
    const opened = this.#gate.opened();
    return opened === null ? null : unlessAborted(opened, signal);
  }

  /** Resolves when a source that has delivered rows may go on. Rejects if the query needs no more rows. */
  #afterRows(): Promise<void> {
    const { isBatch, plan } = this.#options;
    if (isBatch !== true || plan.hasAllRows?.() !== true) return this.#settled();
    this.#enough.abort();
    return Promise.reject(this.#enough.signal.reason);
  }

  /** Resolves when all sinks have room and few rows wait in lookup joins. If the query has worked for long, other work in the process has its turn first. */
  async #settled(): Promise<void> {
    const { clock, plan, timers } = this.#options;
    const { signal } = this.#abort;
    signal.throwIfAborted();
    const room = this.#sinks.room();
    if (room !== null) await unlessAborted(room, signal);
    while (plan.waitingCount > lookUpsMax) await this.#moment();
    if (clock.monotonicMs() >= this.#sliceEndsMs) {
      if (this.#memory.needsCheckpoint) await this.#checkpointInTurn();
      await new Promise<void>((resolve) => timers.nextTurn(resolve));
      this.#sliceEndsMs = clock.monotonicMs() + sliceMs;
    }
    signal.throwIfAborted();
  }

  async #moment(): Promise<void> {
    await new Promise<void>((resolve) => this.#options.timers.after(1, resolve));
    this.#abort.signal.throwIfAborted();
    this.#options.plan.onWaiting?.();
  }

  async #checkpoint(work: (() => Promise<void>) | null): Promise<void> {
    const { clock, forms, plan } = this.#options;
    const { signal } = this.#abort;
    await this.#opened;
    signal.throwIfAborted();
    if (this.#options.isBatch === true && !this.#hasReadAll)
      throw new SqlError(
        "run",
        "A job in batch mode has no checkpoints and savepoints: its steps keep their rows until all input is read.",
      );
    if (this.#whole !== undefined)
      throw new SqlError(
        "run",
        `The table ${this.#whole} must be read to its end before the job's state can be stored.`,
      );
    const startedMs = clock.monotonicMs();
    const open = this.#gate.close();
    try {
      // Rows that wait in a lookup join for an answer are in no operator's state, so a checkpoint would lose them.
      do while (plan.waitingCount > 0) await this.#moment();
      while (sendHeldBack(plan.operators));
      const prepared = await unlessAborted(this.#sinks.prepare(), signal);
      const number = this.#checkpoints.last + 1;
      const changes = takeStateChanges(plan.operators, forms, this.#checkpoints.operatorNumber);
      const saved = this.#sources.map((source) => source.save?.() ?? null);
      await this.#sinks.commit({ number, changes, positions: this.#positions, saved, prepared });
      if (this.#memory.isOnDisk) {
        this.#memory.dropUnused();
        this.#checkState();
      }
      for (const source of this.#sources) await source.saved?.();
      this.#progress = {
        checkpoint: number,
        checkpointedMs: clock.wallMs(),
        checkpointTookMs: clock.monotonicMs() - startedMs,
      };
    } catch (error) {
      open();
      this.fail(error);
      throw error;
    }
    try {
      await work?.();
    } finally {
      open();
    }
  }

  /**
   * Does work that may make operators send rows. Skips the work while a checkpoint is taken, and a timer soon calls this again. Otherwise the checkpoint would
   * have these rows in the state of the operators, but not in what the sinks have prepared.
   */
  #betweenCheckpoints(work: () => void): void {
    if (this.#gate.isClosed) return;
    try {
      work();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Ends the run with this error, unless it is ending already. */
  fail(error: unknown): void {
    if (this.#abort.signal.aborted) return;
    this.#hasFailed = true;
    this.#abort.abort(error);
  }
}
