// One run of a job: writes the results and takes checkpoints, while its subtasks read the sources and compute. After a failure, the next run continues from the
// last checkpoint, and the results are the same as without the failure.

import { type Logger, OneAtATime, type TimerHandle, unlessAborted } from "@blumfeld/core/base";
import type { CrashWatch, DropNotice } from "@blumfeld/service/notices";
import type { StateStore } from "@blumfeld/state";
import type { Sink, SinkHost } from "../connectors/connector.ts";
import type { LoginData } from "../connectors/kafka/cluster-login.ts";
import { SqlError } from "../errors.ts";
import { withinBudget } from "../operators/base/work-meter.ts";
import {
  divideState,
  type ObjectForms,
  restoreSteps,
  shareChangeBlocks,
  stateChangeBlocks,
} from "../operators/index.ts";
import { repeat } from "../repeat.ts";
import { Checkpoints } from "./checkpoints.ts";
import { HeldWatermark } from "./held-watermark.ts";
import { makesFiles } from "./job-guarantee.ts";
import type { MirroredJob } from "./job-mirror.ts";
import type { JobProofs } from "./job-proofs.ts";
import { JobSinks } from "./job-sinks.ts";
import { LeasedSink } from "./leased-sink.ts";
import { OtherSubtasks, type OtherSubtasksOptions } from "./other-subtasks.ts";
import { ResultCheckpoints } from "./result-checkpoints.ts";
import { dividedOperators, type PlannedSink, type PlanStep } from "./runnable-plan.ts";
import { ScratchFolder, type ScratchFolderOptions } from "./scratch-folder.ts";
import type { SourceProgress } from "./source-feed.ts";
import { figuresOf, type SubtaskFigures, sumOfFigures } from "./subtask-figures.ts";
import { type SubtaskOptions, SubtaskRun } from "./subtask-run.ts";

export interface JobRunOptions extends Omit<SubtaskOptions, "scratch"> {
  /** Where the job evicts records to. Missing: all stay in memory. */
  readonly scratch?: ScratchFolderOptions | undefined;
  readonly name: string;
  readonly store: StateStore;
  readonly forms: ObjectForms;
  readonly openSink: (
    sink: PlannedSink,
    number: number,
    host: Pick<
      SinkHost,
      "checkpointEarly" | "isIndivisible" | "onEarlyCommit" | "onRepeatable" | "onUncommitted" | "scratch"
    >,
  ) => Sink;
  readonly logger: Logger;
  /** The setting `execution.checkpointing.interval`. 0: the only checkpoint is the one at the end of the job. */
  readonly checkpointIntervalMs: number;
  /** Whether results in a transaction may cause earlier checkpoints. Default: false. */
  readonly hasDefaultInterval?: boolean;
  /** Whether the store ends with the process. When the job has finished, nothing can then need its state. Default: false. */
  readonly isStoreTemporary?: boolean;
  /** How the job's other subtasks are started. `plan` is then that of the first subtask. Missing: the job has only one. */
  readonly others?: OtherSubtasksOptions | undefined;
  readonly mirrored?: Pick<MirroredJob, "isLoaded" | "lease"> | undefined;
  readonly proofs?: JobProofs | undefined;
  readonly dropNotice?: DropNotice;
  readonly crashWatch?: CrashWatch | undefined;
  /** Stores a notice of the values that were changed since the last call. */
  readonly noticeChanges?: (() => Promise<void>) | undefined;
}

export interface JobProgress {
  readonly checkpoint: number;
  readonly checkpointedMs: number;
  readonly checkpointTookMs: number;
}

/** `finished`: all sources have ended. `stopped`: the run was ended before that, and another run can go on from the last checkpoint. */
export type RunEnd = "finished" | "stopped";

/** How often a run looks for partitions that hold back its watermark. */
const heldWatermarkMs = 1000;
/** How often it notes what its next proof waits for. */
const proofsMs = 1000;
/** How often a run that computes its table again looks whether it has caught up. */
const stagingMs = 100;

export class JobRun {
  readonly #options: JobRunOptions;
  readonly #checkpoints: Checkpoints;
  readonly #positions: Map<string, number>;
  readonly #abort = new AbortController();
  readonly #sinks: JobSinks;
  /** The first subtask, which runs in this thread. */
  readonly #own: SubtaskRun;
  readonly #scratch: ScratchFolder | undefined;
  /** For the rows that a sink stages. */
  readonly #sinkScratch: ScratchFolder | undefined;
  #others: OtherSubtasks | null = null;
  /** Resolves when the sources and sinks are ready for checkpoints, or when the run has ended before that. */
  readonly #opened: Promise<void>;
  #onOpened!: () => void;
  #isOpen = false;
  #running: Promise<RunEnd> | null = null;
  readonly #checkpointing = new OneAtATime();
  readonly #resultCheckpoints: ResultCheckpoints;
  #hasFailed = false;
  #hasReadAll = false;
  #progress: JobProgress = { checkpoint: 0, checkpointedMs: 0, checkpointTookMs: 0 };

  constructor(options: JobRunOptions) {
    this.#options = options;
    this.#checkpoints = new Checkpoints(options.store, () => this.#own.giveTurn());
    this.#positions = this.#checkpoints.positions();
    const onNotice = options.mirrored?.isLoaded === true ? options.host.onNotice : undefined;
    this.#sinks = new JobSinks(options.plan.sinks, this.#checkpoints, onNotice);
    this.#scratch = options.scratch && new ScratchFolder(options.scratch, options.forms);
    this.#sinkScratch = options.scratch && new ScratchFolder(options.scratch, options.forms);
    this.#own = new SubtaskRun(
      { ...options, scratch: this.#scratch },
      {
        signal: this.#abort.signal,
        positions: this.#positions,
        sourceNumber: (place) => this.#checkpoints.sourceNumber(place),
        fail: (error) => this.fail(error),
        send: (to, message) => this.#others!.send(to, message),
        results: this.#sinks.waiting,
        sinksRoom: () => this.#sinks.room(),
        roomForBacklog: () => this.#sinks.roomBeforeCheckpoint(),
        onEnoughRows: () => this.#others?.endSources(),
      },
    );
    const { clock, timers } = options;
    this.#resultCheckpoints = new ResultCheckpoints({ clock, timers, take: () => this.#checkpointInTurn() });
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
    return [...this.#figures.sources.values()];
  }

  /** The lowest watermark of all operators, in milliseconds since 1970. −Infinity before the first watermark, and Infinity when all input has ended. */
  get watermark(): number {
    return Math.min(...this.#figures.watermarks);
  }

  get steps(): readonly PlanStep[] {
    return this.#figures.steps;
  }

  get progress(): JobProgress {
    return this.#progress;
  }

  /** Whether the table still has the rows of an earlier job. Null: the run does not know that yet. */
  get isStaging(): boolean | null {
    return this.#isOpen ? this.#sinks.isStaging : null;
  }

  /** A checkpoint would show the table's readers a partial result. */
  get #isIncomplete(): boolean {
    return this.#sinks.isStaging && !this.#hasReadAll && this.#options.proofs?.hasCaughtUp(this.#figures) !== true;
  }

  /** Whether the job can take a checkpoint now. */
  get #isDivisible(): boolean {
    return this.#own.undividedTable === undefined && !this.#isIncomplete;
  }

  /** Whether the job takes checkpoints before its end. */
  get #hasCheckpoints(): boolean {
    return this.#options.checkpointIntervalMs > 0 && this.#options.isBatch !== true;
  }

  get #figures(): SubtaskFigures {
    return (this.#others?.figures ?? []).reduce(sumOfFigures, figuresOf(this.#options.plan, this.#own));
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
    return this.#checkpointing.run(() => this.#checkpoint(work, false));
  }

  /** Gives the other subtasks the present login of the job's user. */
  renewLogin(login: LoginData): void {
    this.#others?.renewLogin(login);
  }

  /** Ends the run with this error, unless it is ending already. */
  fail(error: unknown): void {
    if (this.#abort.signal.aborted) return;
    this.#hasFailed = true;
    this.#abort.abort(error);
  }

  async #run(): Promise<RunEnd> {
    const { checkpointIntervalMs, proofs, timers } = this.#options;
    const { signal } = this.#abort;
    const repeated: TimerHandle[] = [this.#resultCheckpoints];
    this.#own.memory.watch();
    try {
      const savedOf = await this.#open();
      if (this.#hasCheckpoints) repeated.push(repeat(timers, checkpointIntervalMs, () => this.#checkpointInTurn()));
      if (this.#options.plan.sources.some(({ isAwaited }) => isAwaited)) repeated.push(this.#watchWatermark());
      if (this.#sinks.isStaging && proofs !== undefined) repeated.push(this.#watchStaging());
      const delayMs = checkpointIntervalMs + this.#sinks.hiddenMsMax;
      if (proofs !== undefined) repeated.push(repeat(timers, proofsMs, () => proofs.onFigures(this.#figures, delayMs)));
      await Promise.all([this.#own.run(savedOf), this.#others?.untilAllIsRead()]);
      this.#hasReadAll = true;
      await this.#checkpointing.run(() => this.#checkpoint(null, true));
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
      for (const timer of repeated) timer.cancel();
      // The next run uses the same state, files and transactional ids. So everything that this run has begun must have ended.
      await Promise.all([this.#own.close(), this.#others?.close()]);
      await this.#checkpointing.settled();
      await this.#sinks.close();
      this.#own.memory.release();
      this.#options.stepMarker?.close();
      await Promise.all([this.#removeScratch(this.#scratch), this.#removeScratch(this.#sinkScratch)]);
    }
  }

  async #removeScratch(folder: ScratchFolder | undefined): Promise<void> {
    const { logger } = this.#options;
    await folder?.remove().catch((err: unknown) => logger.warn({ err }, "a job's evicted state could not be removed"));
  }

  #watchStaging(): TimerHandle {
    const timer = repeat(this.#options.timers, stagingMs, async () => {
      if (this.#sinks.isStaging) return this.#checkpointInTurn();
      timer.cancel();
    });
    return timer;
  }

  #watchWatermark(): TimerHandle {
    const { host, timers } = this.#options;
    const held = new HeldWatermark();
    return repeat(timers, heldWatermarkMs, () => {
      const warning = held.warningFor(this.#figures.awaitedSplits);
      if (warning !== null) host.warn?.(warning);
    });
  }

  /** Opens the sinks and sources, and gives the operators their state. Returns the function that tells each source what it had saved. */
  async #open(): Promise<(place: number) => Uint8Array | null> {
    const { forms, mirrored, openSink, others, plan } = this.#options;
    const { signal } = this.#abort;
    if (others !== undefined)
      this.#others = new OtherSubtasks(others, {
        signal,
        fail: (error) => this.fail(error),
        receive: (from, message) => this.#own.receive(from, message),
      });
    const checkpointEarly = () => (this.#isDivisible ? this.#sinks.awaiting(this.#checkpointInTurn()) : null);
    const hasFiles = plan.sinks.some(({ table }) => table !== null && makesFiles(table));
    const commitsSoon = this.#options.hasDefaultInterval === true && !hasFiles;
    const onUncommitted = commitsSoon ? () => this.#resultCheckpoints.onResults() : undefined;
    const onRepeatable = () => this.#options.crashWatch?.onResults();
    const isIndivisible = () => this.#own.undividedTable !== undefined;
    const onEarlyCommit = (): Promise<void> => {
      onRepeatable();
      return this.#checkpoints.flush();
    };
    const withCheckpoints = this.#hasCheckpoints && { checkpointEarly, onUncommitted };
    const scratch = this.#sinkScratch?.openStore.bind(this.#sinkScratch);
    const host = { isIndivisible, onEarlyCommit, onRepeatable, scratch, ...withCheckpoints };
    const leased = (sink: Sink): Sink => (mirrored === undefined ? sink : new LeasedSink(sink, mirrored.lease));
    await this.#sinks.open((sink, number) => leased(openSink(sink, number, host)), signal);
    for (const [split, position] of this.#checkpoints.positions()) this.#positions.set(split, position);
    this.#own.openSources(plan.sources.keys());
    const shared = await this.#findStarts();
    signal.throwIfAborted();
    const isNew = this.#checkpoints.last === 0;
    if (this.#others !== null) await this.#beginOthers(this.#others, shared);
    else if (!isNew) await this.#own.restore(restoreSteps(plan.operators, this.#checkpoints.state, forms));
    if (isNew) withinBudget(this.#options.budget, () => plan.start());
    else plan.resume();
    this.#isOpen = true;
    this.#onOpened();
    return (place) => shared.get(place) ?? this.#checkpoints.saved(place);
  }

  /**
   * For each table that the subtasks read together, determines the first and last offsets of its splits. If each subtask did that for itself, a checkpoint
   * could have the offsets of only some. Returns what each of these sources has saved, by its place in the plan.
   */
  async #findStarts(): Promise<ReadonlyMap<number, Uint8Array>> {
    const saved = new Map<number, Uint8Array>();
    for (const place of this.#options.plan.divided?.sharedSources ?? []) {
      const { feed, source } = this.#own.sources.get(place)!;
      const starts = await source.findStarts!((split) => feed.positionOf(split), this.#checkpoints.saved(place));
      for (const [split, position] of starts) feed.beginAt(split, position);
      saved.set(place, source.save!());
    }
    return saved;
  }

  /** Gives each subtask its share of the state, and starts it. */
  async #beginOthers(others: OtherSubtasks, saved: ReadonlyMap<number, Uint8Array>): Promise<void> {
    const { forms, plan } = this.#options;
    const checkpoints = this.#checkpoints;
    const state = checkpoints.last === 0 ? null : checkpoints.state;
    const shares = await this.#own.restore(divideState(dividedOperators(plan, forms), state));
    others.begin(shares, {
      positions: this.#positions,
      saved,
      sourceNumbers: plan.sources.map((_, place) => checkpoints.sourceNumber(place)),
      operatorNumbers: plan.operators.map((_, place) => checkpoints.operatorNumber(place)),
      scratchDirectory: this.#scratch?.directoryForSubtasks(),
    });
  }

  /**
   * Takes the checkpoint that is due after each interval. If it fails, the run ends. Some sources cannot continue in the middle after a restart. While such a
   * source is being read, no checkpoint is taken.
   */
  async #checkpointInTurn(): Promise<void> {
    if (this.#isDivisible) await this.checkpoint().catch((error: unknown) => this.fail(error));
  }

  async #checkpoint(work: (() => Promise<void>) | null, isLast: boolean): Promise<void> {
    await this.#opened;
    this.#abort.signal.throwIfAborted();
    if (this.#options.isBatch === true && !this.#hasReadAll)
      throw new SqlError(
        "run",
        "A job in batch mode has no checkpoints and savepoints: its steps keep their rows until all input is read.",
      );
    const table = this.#own.undividedTable;
    if (table !== undefined)
      throw new SqlError("run", `The table ${table} must be read to its end before the job's state can be stored.`);
    if (this.#isIncomplete)
      throw new SqlError("run", "The job computes its table again, and has no checkpoint until it has caught up.");
    const resume = this.#own.pause();
    try {
      await this.#store(isLast).catch((error: unknown) => {
        this.fail(error);
        throw error;
      });
      await work?.();
    } finally {
      resume();
      if (this.#others !== null) this.#resumeOthers(this.#others);
    }
  }

  /**
   * Lets the other subtasks go on when the sinks have room. A checkpoint has emptied their exchanges, so nothing else would hold them back, and each checkpoint
   * would add more rows to a full sink.
   */
  #resumeOthers(others: OtherSubtasks): void {
    const room = this.#abort.signal.aborted ? null : this.#sinks.room();
    if (room === null) return others.resume();
    const { checkpoint } = this.#progress;
    room.then(
      // If a later checkpoint has begun meanwhile, that one lets them go on.
      () => void (checkpoint === this.#progress.checkpoint && !this.#own.isPaused && others.resume()),
      (error: unknown) => this.fail(error),
    );
  }

  /**
   * Stores a checkpoint of all subtasks, and commits the sinks' rows. The first subtask must be paused. `isLast`: whether the job ends after it.
   * A temporary store is dropped then. So the last checkpoint leaves out the first subtask's state, unless it fails and a restart needs that state.
   */
  async #store(isLast: boolean): Promise<void> {
    const { clock, isStoreTemporary } = this.#options;
    const own = this.#own;
    const startedMs = clock.monotonicMs();
    await (this.#others?.drain((watermarks) => own.drain(watermarks)) ?? own.drain());
    const snapshots = (await this.#others?.snapshot()) ?? [];
    // After the checkpoint, a restart would not come across the dropped rows again.
    this.#options.proofs?.countDrops(this.#figures);
    await this.#options.dropNotice?.update(this.#options.proofs?.report().droppedInBulk ?? 0);
    if (this.#options.noticeChanges !== undefined) await this.#options.noticeChanges();
    const prepared = await unlessAborted(this.#sinks.prepare(), this.#abort.signal);
    for (const { positions } of snapshots)
      for (const [split, position] of positions) this.#positions.set(split, position);
    const sources = [...own.sources.values()].map(({ source }) => source);
    const saved = sources.map((source) => source.save?.() ?? null);
    const number = this.#checkpoints.last + 1;
    const leavesOutState = isLast && isStoreTemporary === true;
    const changes = this.#changes(leavesOutState ? [] : this.#ownChanges());
    try {
      await this.#sinks.commit({ number, changes, positions: this.#positions, saved, prepared });
      for (const source of sources) await source.saved?.();
      await this.#others?.onStored();
    } catch (error) {
      if (leavesOutState) await this.#checkpoints.amend(number, this.#ownChanges());
      throw error;
    }
    if (!this.#sinks.isStaging) await this.#removeScratch(this.#sinkScratch);
    this.#options.crashWatch?.onStored();
    this.#options.proofs?.onCheckpoint(this.#figures, this.#sinks.hiddenFiles);
    this.#progress = {
      // The checkpoints of an idle job are not stored, but they count.
      checkpoint: Math.max(number, this.#progress.checkpoint + 1),
      checkpointedMs: clock.wallMs(),
      checkpointTookMs: clock.monotonicMs() - startedMs,
    };
    this.#resultCheckpoints.onCheckpoint(this.#progress.checkpointTookMs);
  }

  /** The changes of all subtasks. Fails if the run ends before the last one. */
  async *#changes(own: Iterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for (const block of own) {
      yield block;
      this.#abort.signal.throwIfAborted();
    }
    if (this.#others !== null) yield* this.#others.changes();
  }

  /** What the operators of the first subtask have changed since the last call, as the blocks of a `ChangeList`. */
  #ownChanges(): Iterable<Uint8Array> {
    const { forms, plan } = this.#options;
    const { operatorNumber } = this.#checkpoints;
    if (this.#others === null) return stateChangeBlocks(plan.operators, forms, operatorNumber);
    return shareChangeBlocks(dividedOperators(plan, forms), operatorNumber);
  }
}
