// A job: runs its statement, starts it again after failures, and reports its status.

import { isExpiredProducer } from "@blumfeld/client";
import { errorMessage, unlessAborted } from "@blumfeld/core/base";
import { Restarter } from "@blumfeld/host/process";
import { StateWriteError } from "@blumfeld/state";
import { secretValuesFor } from "../catalog/secret-options.ts";
import type { LookUp, Sink, TableStop } from "../connectors/connector.ts";
import { ClusterLogin, type LoginData } from "../connectors/kafka/cluster-login.ts";
import { positionText } from "../connectors/kafka/failed-record.ts";
import { SqlError } from "../errors.ts";
import { Checkpoints } from "./checkpoints.ts";
import { FinalErrors } from "./final-errors.ts";
import { aliasesOf } from "./job-aliases.ts";
import { endedStatus, leaveState } from "./job-ending.ts";
import { isRefusal } from "./job-guard.ts";
import { withAliasesOf } from "./job-home.ts";
import { JobHost } from "./job-host.ts";
import { JobNotices } from "./job-notices.ts";
import { JobProofs } from "./job-proofs.ts";
import type { JobRun } from "./job-run.ts";
import type { JobState, JobStatus } from "./job-status.ts";
import { keptError } from "./kept-error.ts";
import type { JobBeginning, JobsOptions, NewJob } from "./new-job.ts";
import { newRun, type RunWatches } from "./new-run.ts";
import { offsetMarkOf } from "./offset-mark.ts";
import { aheadMsMaxOf, oldDefaultsOf } from "./run-settings.ts";
import { inspectingHost } from "./runnable-plan.ts";
import { SkippedRecords, storedSkips, storeSkip } from "./skipped-records.ts";
import { readJobScript } from "./stored-script.ts";

export class RunningJob {
  readonly id: string;
  /** Resolves when the job has finished or was ended. Rejects with the last error if the job has failed and is not started again. */
  readonly done: Promise<void>;
  readonly notices: JobNotices;
  /** Missing in batch mode, and if the rows go to a client. */
  readonly proofs: JobProofs | undefined;
  /** Whether it was stopped with a savepoint, from which somebody means to continue. */
  isStopped = false;
  readonly #options: JobsOptions;
  #job: Omit<NewJob, "results">;
  readonly #startedMs: number;
  readonly #beginning: JobBeginning;
  readonly #host: JobHost;
  #restarter!: Restarter;
  /** Aborts when the job is cancelled or suspended. */
  #ending!: AbortController;
  #endWatch: (() => void) | undefined;
  #login: ClusterLogin | undefined;
  /** The checks before the latest run. */
  #admission: Promise<LoginData | null> | undefined;
  #results: Sink | null;
  #run: JobRun | null = null;
  /** Settles when the latest run of the job has ended, and everything that this run had opened is closed. */
  #attempt: Promise<void> = Promise.resolve();
  /** Whether the job has its initial state. If the job begins from a savepoint, this is true when the savepoint has been copied. */
  #hasBegun = false;
  /** Whether the job has taken a checkpoint in this process. */
  #hasProgressed = false;
  #phase: JobState = "RUNNING";
  /**
   * The last status of a job that has ended; null while the job runs. The status of a running job comes from its run. An ended job does not need its run any
   * more, so the memory of the run's operators and rows can be freed.
   */
  #last: JobStatus | null = null;
  #error: unknown = null;
  readonly #skips: SkippedRecords;
  readonly #aheadMsMax: number;
  readonly #recomputes: boolean;
  #restarts = 0;
  readonly #finalErrors = new FinalErrors();
  #settle!: { resolve(): void; reject(error: unknown): void };

  constructor(id: string, { results, ...job }: NewJob, beginning: JobBeginning, options: JobsOptions) {
    const { clock } = options;
    this.id = id;
    this.#options = options;
    this.#job = job;
    this.#results = results;
    this.#beginning = beginning;
    const { guard, name, timeZone, writerName } = job;
    this.#skips = new SkippedRecords(job.settings.skipsFailingRecords === true, (record, error) => {
      this.#host.connector.logger.warn({ job: name, id, error: error.message }, "a job skips a record");
      return this.notices.onSkip(record);
    });
    this.#aheadMsMax = aheadMsMaxOf(job.settings, new Checkpoints(beginning.store.state));
    this.#recomputes = readJobScript(job.script).recomputes === true;
    const checkFile = guard?.checkFile.bind(guard);
    this.#host = new JobHost({
      ...options,
      id,
      name,
      writerName,
      timeZone,
      checkFile,
      isQuery: results !== null,
      gateway: guard?.gateway ?? options.gateway,
      login: () => this.#login,
      onGap: (gap) => this.notices.onGap(gap),
      onStop: (stop) => this.#onStop(stop),
      skips: this.#skips,
      ...oldDefaultsOf(new Checkpoints(beginning.store.state)),
      offsetMark: job.script ? offsetMarkOf(job.plan.createJob(inspectingHost), job.settings) : undefined,
      aheadMsMax: this.#aheadMsMax,
      onNotice: (notice) => void this.notices.raise(notice).catch((error: unknown) => this.#run?.fail(error)),
    });
    const { logger } = this.#host.connector;
    this.notices = new JobNotices({
      state: () => beginning.store.state,
      clock,
      logger: logger.child({ job: name, id }),
      hide: (text) => this.withoutSecrets(text),
      onWarning: options.onWarning,
    });
    if (results === null && job.settings.isBatch !== true) this.proofs = new JobProofs(clock, () => this.#host.dropped);
    this.#startedMs = clock.wallMs();
    this.done = new Promise((resolve, reject) => {
      this.#settle = { resolve, reject };
    });
    // Without this line, the failure of a job would be an unhandled rejection if nobody waits for `done`. The job's status has the error too.
    this.done.catch(() => {});
    this.#launch(job.standing?.idleState);
  }

  /** With `idleState`, the job only gets its initial state, and then is idle. */
  #launch(idleState?: JobState): void {
    const { clock, onRestart, timers } = this.#options;
    const { guard, name, settings } = this.#job;
    const { restartDelayMs, restartDelayMsMax, restartsMax } = settings;
    const { logger } = this.#host.connector;
    this.#ending = new AbortController();
    this.#restarter = new Restarter({
      delayMs: restartDelayMs,
      delayMsMax: restartDelayMsMax,
      restartsMax,
      ports: { clock, timers },
      run: ({ ended, ready }) => {
        ready();
        this.#attempt = this.#runOnce(ended, idleState);
        return { terminate: () => void this.#run?.cancel(), kill: () => void this.#run?.cancel() };
      },
      onRestart: (how, delayMs) => {
        this.#phase = "RESTARTING";
        this.#restarts++;
        logger.warn({ job: name, id: this.id, error: how, delayMs }, "a job has failed and is started again");
        onRestart?.(how, delayMs);
      },
      onGivenUp: () => void this.#halt("FAILED"),
    });
    this.#endWatch = guard?.watch(
      name,
      (login) => this.#renewLogin(login),
      (error) => void this.#refuse(error),
    );
    void this.#restarter.start();
  }

  /** Whether the job runs, or waits for its restart. */
  get isRunning(): boolean {
    return this.#phase === "RUNNING" || this.#phase === "RESTARTING";
  }

  /** Whether the job's table still has the rows of an earlier job. */
  get isRecomputing(): boolean {
    if (!this.isRunning) return false;
    // The first checkpoint is stored before its rows replace the old ones, which may fail.
    return this.#run?.isStaging ?? (this.#recomputes && new Checkpoints(this.#beginning.store.state).last <= 1);
  }

  /** Whether a continuous job has not committed the results of its whole input in this process. */
  get isBehind(): boolean {
    const { proofs, status } = this;
    if (proofs === undefined || !this.isRunning || proofs.report().proofs.length > 0) return false;
    // Some connectors never prove how far they have read.
    return (
      proofs.obstacle?.state !== "unknown" || status.sources.some(({ pendingRecords }) => (pendingRecords ?? 0) > 0)
    );
  }

  get awaitsWatermarks(): boolean {
    return this.#job.plan.createJob(inspectingHost).sources.some(({ isAwaited }) => isAwaited);
  }

  get guarantee() {
    return this.#host.delivery.guarantee;
  }

  get name(): string {
    return this.#job.name;
  }

  /** The name of the user who owns the job; null if nobody does. */
  get owner(): string | null {
    return this.#job.guard?.ownership.owner?.name ?? null;
  }

  /** What the job was started with. */
  get definition(): Omit<NewJob, "results"> {
    return this.#job;
  }

  /** Hides the passwords of the job's tables in a text. */
  withoutSecrets(text: string): string {
    return this.#host.secrets.hide(text);
  }

  get status(): JobStatus {
    if (this.#last !== null) return { ...this.#last, notices: this.notices.all };
    const run = this.#run;
    return {
      id: this.id,
      name: this.#job.name,
      statement: this.#job.statement,
      state: this.#phase,
      startedMs: this.#startedMs,
      endedMs: null,
      error: this.#error === null ? null : errorMessage(this.#error),
      failedRecord: this.#skips.failedAt(this.#error),
      restarts: this.#restarts,
      parallelism: this.#job.subtasks?.count ?? 1,
      sources: run?.read ?? [],
      steps: run?.steps ?? [],
      written: run?.written ?? [],
      watermark: run?.watermark ?? Number.NEGATIVE_INFINITY,
      checkpoint: run?.progress ?? { checkpoint: 0, checkpointedMs: 0, checkpointTookMs: 0 },
      stateBytes: this.#beginning.store.state.approximateBytes(),
      dropped: this.#host.dropped.map(({ step: _step, ...shown }) => shown),
      changedValues: this.#host.changedValues,
      notices: this.notices.all,
      keptCheckpoint: null,
    };
  }

  /** Ends the job without a checkpoint. */
  async cancel(): Promise<void> {
    if (this.#last !== null) return;
    await this.#endRun();
    await this.#end("CANCELED");
  }

  /** Ends the job with a savepoint: takes a checkpoint, and copies it into a new folder in `directory`. Returns the new folder. */
  async stop(directory: string): Promise<string> {
    const folder = this.#savepointIn(directory);
    if (this.#admission) await Promise.allSettled([this.#admission]);
    await this.#running().stop(() => this.#beginning.store.copyTo(folder));
    await this.#endRun();
    // The savepoint has them, and so will the job that begins there.
    this.notices.end(false);
    this.isStopped = true;
    await this.#end("FINISHED");
    return folder;
  }

  /**
   * Halts the job for a successor, which begins with the returned folder in `directory`. A job that is failing leaves
   * its last checkpoint there. Null: it has none. The job stays stored until `retire`.
   */
  async handOver(directory: string): Promise<string | null> {
    if (this.#phase === "FAILED" && this.#beginning.store.isLeft) return this.#beginning.store.keepLeft(directory);
    this.#refuseIfEnded();
    if (this.#admission) await Promise.allSettled([this.#admission]);
    if (this.#phase === "RUNNING")
      await this.#run?.stop().catch((error: unknown) => {
        const { logger } = this.#host.connector;
        logger.warn({ job: this.name, id: this.id, err: error }, "a changed job begins at an earlier checkpoint");
      });
    await this.#endRun();
    return this.#beginning.store.keep(directory).catch(async (error: unknown) => {
      this.#error = error;
      await this.#end("SUSPENDED");
      throw error;
    });
  }

  /** Halts the job for a successor that does not need its state. The job stays stored until `retire`. */
  async giveWay(): Promise<void> {
    if (this.#last !== null) return;
    // The checkpoint is for the case that the successor cannot start.
    await this.#stopAtCheckpoint();
    await this.#endRun();
  }

  /** Ends the job after `handOver` or `giveWay`. Rejects if another process might still resume it. */
  async retire(): Promise<void> {
    if (this.#last?.state === "FAILED") return this.#beginning.store.retireLeft();
    this.#refuseIfEnded();
    await this.#beginning.store.retire();
    await this.#end("CANCELED");
  }

  #refuseIfEnded(): void {
    if (this.#last !== null) throw new SqlError("run", `The job ${this.id} has ended meanwhile. Try again.`);
  }

  /** Lets the next run pass over the record at which the job has failed. `position` guards against a newer failure. */
  async skip(position: string): Promise<void> {
    const record = this.#last === null ? this.#skips.failedAt(this.#error) : null;
    if (record === null || positionText(record) !== position)
      throw new SqlError("run", `The job ${this.id} has ended, or its last failure is not at the record ${position}.`);
    storeSkip(new Checkpoints(this.#beginning.store.state), record);
    // This also writes the stored list to the disk.
    await this.#skips.add(record, this.#error as Error);
    this.#restarter.hurry();
  }

  /** Takes a checkpoint and copies it into a new folder in `directory`, while the job goes on. Returns the new folder. */
  async savepoint(directory: string): Promise<string> {
    const folder = this.#savepointIn(directory);
    let copied: Promise<void> = Promise.resolve();
    if (this.#admission) await Promise.allSettled([this.#admission]);
    await this.#running().checkpoint(async () => {
      copied = this.#beginning.store.copyTo(folder);
      // Nobody waits for the copy yet. Without this line, a copy that fails at once would be an unhandled rejection.
      copied.catch(() => {});
    });
    await copied;
    return folder;
  }

  /**
   * Takes a checkpoint, and ends the job in this process. The next process can go on with it. A job without a script cannot be planned again, so it is
   * cancelled. A job in batch mode starts over.
   */
  async suspend(): Promise<void> {
    if (this.#last !== null) return;
    if (!this.#job.script) return this.cancel();
    await this.#stopAtCheckpoint();
    await this.abandon();
  }

  /** Makes a standing job idle, after a checkpoint. */
  async pause(): Promise<void> {
    await this.#stopAtCheckpoint();
    await this.#endRun();
    await this.#halt("SUSPENDED");
  }

  /** Lets an idle job continue from its last checkpoint. */
  resume(): void {
    this.#refuseIfEnded();
    if (this.isRunning) return;
    this.#phase = "RUNNING";
    this.#launch();
  }

  /** Stores another script for the same plan. The settings apply from the next run on. */
  async redefine(script: string, settings = this.#job.settings): Promise<void> {
    this.#refuseIfEnded();
    const checkpoints = new Checkpoints(this.#beginning.store.state);
    checkpoints.describe(withAliasesOf(checkpoints.script!, script), this.#job.timeZone);
    this.#job = { ...this.#job, script, settings };
    await checkpoints.flush();
  }

  /** Commits the results of all that was read so far. */
  async checkpoint(): Promise<void> {
    await this.#running().checkpoint();
  }

  async #stopAtCheckpoint(): Promise<void> {
    if (this.#job.settings.isBatch !== true && this.#run?.isStaging !== true)
      await this.#run?.stop().catch((error: unknown) => {
        const { logger } = this.#host.connector;
        logger.warn({ job: this.#job.name, id: this.id, err: error }, "a job will resume from an earlier checkpoint");
      });
  }

  /** Ends the job in this process without a checkpoint, and leaves its state. */
  async abandon(): Promise<void> {
    await this.#endRun();
    await this.#end("SUSPENDED");
  }

  #renewLogin(login: LoginData): void {
    if (this.#login === undefined) this.#login = new ClusterLogin(login);
    else this.#login.data = login;
    this.#run?.renewLogin(login);
  }

  /** Ends the job because its owner was deleted, or has lost a right. */
  async #refuse(error: Error): Promise<void> {
    if (this.#ending.signal.aborted) return;
    this.#error = error;
    await this.#endRun();
    await this.#halt("FAILED");
  }

  get #hasShownRows(): boolean {
    return this.#results !== null && (this.#run?.written ?? []).some((count) => count > 0);
  }

  get #isRefused(): boolean {
    return this.#job.guard !== undefined && isRefusal(this.#error);
  }

  #running(): JobRun {
    const { state } = this.status;
    if (this.#run !== null && state === "RUNNING") return this.#run;
    // Others than its owner may ask for a job's savepoint, and they must not see its error.
    const error = this.owner === null ? this.status.error : null;
    throw new SqlError(
      "run",
      `The job ${this.id} is ${state}${error === null ? "" : ` (${error})`}: it has no savepoint.`,
    );
  }

  #savepointIn(directory: string): string {
    return `${directory}/savepoint-${this.id.slice(0, 6)}-${this.#options.random.bytes(6).toString("hex")}`;
  }

  /** Ends the present run, and prevents further ones. */
  async #endRun(): Promise<void> {
    this.#ending.abort();
    this.#restarter.kill();
    await this.#run?.cancel();
    await this.#attempt;
  }

  /** Runs the job once, until it ends or fails. */
  async #runOnce(onFailed: (how: string) => void, idleState?: JobState): Promise<void> {
    const lookUps: LookUp[] = [];
    try {
      await this.#prepareState();
      if (idleState !== undefined) return await this.#halt(idleState);
      const stepMarker = this.notices.areDismissible ? this.#beginning.store.openStepMarker() : undefined;
      const held = this.notices.holdBack(stepMarker, this.#ending.signal, (reason) => {
        this.#phase = "RESTARTING";
        this.#error = reason === null ? null : new SqlError("run", reason);
      });
      if (held !== null) await held;
      this.#admission =
        (this.#job.guard ?? this.#beginning.store.mirrored) && unlessAborted(this.#admit(), this.#ending.signal);
      const login = this.#admission && (await this.#admission);
      if (login) this.#renewLogin(login);
      const { secretOptions = [] } = this.#job;
      if (secretOptions.length > 0)
        this.#host.secrets.stored = await secretValuesFor(secretOptions, this.#host.connector.gateway?.secrets);
      const runEnd = new AbortController();
      const signal = AbortSignal.any([this.#ending.signal, runEnd.signal]);
      const aliases = aliasesOf(this.#options, { ...this.#beginning, plan: this.#job.plan, host: this.#host, signal });
      if (aliases?.leftBehind.length) await aliases.requireHome();
      const { plan, standing } = this.#job;
      if (standing !== undefined)
        await unlessAborted(standing.checkTable(plan.createJob(inspectingHost).sinks[0]!.table!, this.#login), signal);
      await this.#host.delivery.choose(this.#job, this.#beginning.store, this.#ending.signal);
      const crashWatch = await this.notices.watchCrashes(this.#host.delivery);
      // If the job was ended meanwhile, nothing would end this run.
      this.#ending.signal.throwIfAborted();
      const run = this.#startRun(lookUps, { crashWatch, stepMarker });
      const noted = aliases?.note();
      const end = await run.run().finally(() => {
        runEnd.abort();
        return Promise.allSettled([noted, ...lookUps.map((lookUp) => lookUp.close())]);
      });
      if (end === "finished") await this.#halt("FINISHED");
    } catch (thrown) {
      if (this.#ending.signal.aborted) return;
      if (this.#beginning.store.mirrored && (await this.#hasLostLease())) return;
      const error = keptError(thrown);
      // A rest is no failure, so the restart strategy is not asked. The next run renews the transactional id.
      if (isExpiredProducer(error)) return this.#runOnce(onFailed);
      if (!this.#hasShownRows && (await this.#skips.onFailure(error).catch(() => false)))
        return this.#runOnce(onFailed);
      this.#error = error;
      this.#hasProgressed ||= (this.#run?.progress.checkpoint ?? 0) > 0;
      if (this.#isFinal(error)) await this.#halt("FAILED");
      else onFailed(errorMessage(error));
    }
  }

  /** A job that has gone to another gateway has not failed. It is about to be abandoned. */
  async #hasLostLease(): Promise<boolean> {
    const [renewal] = await Promise.allSettled([this.#beginning.store.mirrored?.lease.renewed(this.#ending.signal)]);
    return renewal.status === "rejected";
  }

  async #prepareState(): Promise<void> {
    const { copy, store } = this.#beginning;
    if (!this.#hasBegun) {
      const { timers } = this.#options;
      await copy?.(async () => {
        this.#ending.signal.throwIfAborted();
        await new Promise<void>((resolve) => void timers.nextTurn(resolve));
      });
      if (copy !== null) this.notices.load();
      this.#skips.records.push(...storedSkips(new Checkpoints(store.state)));
      this.#hasBegun = true;
    } else if (this.#error instanceof StateWriteError) await store.reopen();
  }

  async #admit(): Promise<LoginData | null> {
    const { mirrored, state } = this.#beginning.store;
    if (mirrored !== undefined) {
      // Sinks finish the last checkpoint's commits when they open, so the copy must have that checkpoint first.
      await mirrored.lease.renewed(this.#ending.signal);
      await state.flush();
    }
    return this.#job.guard?.admit() ?? null;
  }

  /** Whether the job is not started again after this error, whatever its restart strategy is. */
  #isFinal(error: unknown): boolean {
    // The savepoint could not be read, so there is no state to begin with.
    if (!this.#hasBegun) return true;
    // After a restart, a pattern would leave out in silence the topics that the user no longer sees.
    if (this.#isRefused) return true;
    // The client gets the rows of a SELECT as they come. After a restart it would get those since the last checkpoint again, so the job is not restarted.
    return this.#hasShownRows || this.#finalErrors.has(error, this.#job.settings, this.#options.clock.monotonicMs());
  }

  /** Ends the job, or makes it idle if it is a standing one. */
  async #halt(phase: JobState): Promise<void> {
    const { standing } = this.#job;
    if (standing === undefined || !this.#hasBegun || this.#last !== null) return this.#end(phase);
    this.#endWatch?.();
    this.#phase = phase;
    this.#run = null;
    standing.onIdle(this.id);
  }

  async #end(phase: JobState): Promise<void> {
    if (this.#last !== null) return;
    const { logger } = this.#host.connector;
    this.#endWatch?.();
    if (phase === "FAILED" && this.#isRefused)
      logger.warn(
        { job: this.name, id: this.id, error: errorMessage(this.#error) },
        "a job ends for lack of a permission",
      );
    this.#hasProgressed ||= (this.#run?.progress.checkpoint ?? 0) > 0;
    const isForClient = this.#results !== null;
    this.notices.end(!isForClient && (phase === "FINISHED" || phase === "FAILED"));
    this.#phase = phase;
    this.#last = endedStatus(this.status, this.#options.clock.wallMs());
    this.#run = null;
    this.#results = null;
    const end = { id: this.id, phase, isForClient, isRefused: this.#isRefused, hasProgressed: this.#hasProgressed };
    this.#last = { ...this.#last, keptCheckpoint: await leaveState(this.#job, this.#beginning, end, logger) };
    if (phase === "FAILED") this.#settle.reject(this.#error);
    else this.#settle.resolve();
  }

  #startRun(lookUps: LookUp[], watches: RunWatches): JobRun {
    const parts = {
      id: this.id,
      job: this.#job,
      owner: this.owner,
      store: this.#beginning.store,
      host: this.#host,
      login: this.#login,
      notices: this.notices,
      proofs: this.proofs,
      results: this.#results,
      skips: this.#skips,
      aheadMsMax: this.#aheadMsMax,
      replacesRows: this.#job.standing !== undefined || this.#recomputes,
      isRecomputed: this.#recomputes,
      onStop: (stop: TableStop) => this.#onStop(stop),
    };
    this.#run = newRun(parts, lookUps, watches, this.#options);
    this.#phase = "RUNNING";
    return this.#run;
  }

  /** The client of a SELECT looks at rows and not at notices, so only an error reaches it. */
  #onStop(stop: TableStop): Promise<void> {
    return this.#results === null ? this.notices.onStop(stop) : Promise.reject(new SqlError("run", stop.cause));
  }
}
