// Runs one persistent query on this server, as its owner, and restarts it with exponential backoff when it fails.
//
//   starting → running: its application has been made      running → starting: it is replaced, or its topics change
//   running → held: it has failed on a record              starting, running → down: any other failure
//   held → running: the backoff has passed                 down → starting: the backoff has passed
//   held, down → starting: it is replaced or resumed       any state → stopped: `stop`
//
// A held query has a new application that is paused, so its stores still answer pull queries. A query that is down has
// no application. PAUSE only pauses the application, and changes none of these states.
import { backoffMs, isUnavailable, sleep, unlessAborted, within } from "@blumfeld/core/base";
import { HttpError } from "@blumfeld/service";
import type { QueryFacts, QueryState } from "../../api/index.ts";
import { errorText, SqlError } from "../../base/errors.ts";
import type { PersistentQuery, Rebuild } from "../../catalog/catalog.ts";
import type { FailedRecordFacts } from "../../client/entities.ts";
import { applicationIdOf } from "../base/names.ts";
import { topicsOf } from "../users/permissions.ts";
import { hasCode } from "../users/user-cluster.ts";
import { closeMsMax, runToEnd } from "./applications.ts";
import { TopicsChanged } from "./input-watch.ts";
import type { ServerParts } from "./parts.ts";
import { textLengthMax } from "./processing-log.ts";
import { droppedAsSkipped, QueryReport, type Skipped, totalsOf } from "./query-report.ts";
import { type QueryInstance, startQuery } from "./start-query.ts";

export type { QueryInstance };

/** What one server says about a query. */
export interface LocalFacts extends Pick<QueryFacts, "errors" | "failedRecord" | "processedCount" | "skipped"> {
  readonly state: QueryState;
}

/** What the catalog says about a query. */
export interface DesiredState {
  readonly query: PersistentQuery;
  readonly isPaused: boolean;
  readonly rebuild: Rebuild | undefined;
  readonly skips: readonly string[] | undefined;
}

/** Returns the query's rebuild if the query is still catching up beside the one that it is to replace. */
const buildingOf = ({ rebuild }: DesiredState): Rebuild | undefined =>
  rebuild?.phase === "building" ? rebuild : undefined;

/** After running this long, a query has recovered, and its next failure gets the first delay again. */
const recoveredMs = 60_000;

export class QueryRunner {
  readonly folder: string;
  readonly report: QueryReport;
  /** Null while the query starts or waits for its restart. */
  running: QueryInstance | null = null;
  /** Whether it waits for its restart without its state. */
  isDown = false;
  readonly #parts: ServerParts;
  readonly #applicationId: string;
  #desired: DesiredState;
  #isFailed = false;
  /** Whether it waits for its restart with its state open, so that pull queries are answered. */
  #isHeld = false;
  #isRebuildStuck = false;
  #failedRecord: FailedRecordFacts | undefined;
  #isStopped = false;
  /** Ends the present attempt, or the delay after it. */
  #interrupt = new AbortController();
  #errors: QueryFacts["errors"] = [];
  #dropped: Skipped = [];
  #processedCount = 0;
  /** The latest count of each task that reads a source. */
  readonly #taskCounts = new Map<string, number>();
  readonly #ended: Promise<void>;

  /** `before`: resolves when an earlier query with the same id has stopped. */
  constructor(parts: ServerParts, desired: DesiredState, folder: string, before: Promise<unknown>) {
    const { id } = desired.query;
    this.#parts = parts;
    this.#desired = desired;
    this.folder = folder;
    this.#applicationId = applicationIdOf(parts.serviceId, id);
    this.report = new QueryReport(parts.context, parts.processingLog, id);
    this.#ended = before.then(() => this.#run());
  }

  /** The version of the query that runs, or is about to. */
  get query(): PersistentQuery {
    return this.#desired.query;
  }

  get state(): QueryState {
    if (this.#isFailed || this.#isRebuildStuck) return "ERROR";
    return this.#desired.isPaused ? "PAUSED" : "RUNNING";
  }

  /**
   * Takes over what the catalog now says about the query. The query restarts at once, by the abort of `#interrupt`, if
   * its definition, its list of records to skip or its rebuild has changed, or if it has failed and is resumed.
   * Otherwise it is only paused or resumed.
   */
  follow(desired: DesiredState): void {
    const before = this.#desired;
    const isResumed = before.isPaused && !desired.isPaused;
    const isChanged =
      desired.query !== before.query || desired.skips !== before.skips || buildingOf(desired) !== buildingOf(before);
    this.#desired = desired;
    if (desired.rebuild === undefined) this.#isRebuildStuck = false;
    if (isChanged || (this.#isFailed && isResumed)) this.#interrupt.abort();
    else this.#pauseOrResume();
  }

  /**
   * Call this after each attempt at the next step of the query's rebuild: with its error, or with null if it had none.
   */
  onRebuildError(error: unknown): void {
    if (error !== null && !this.#isRebuildStuck) this.#addError(error);
    this.#isRebuildStuck = error !== null;
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#interrupt.abort();
    return this.#ended;
  }

  /** Returns the query's state, errors and counts on this server. The counts include those of its earlier runs. */
  async facts(): Promise<LocalFacts> {
    if (this.running !== null) await this.#countProcessed(this.running);
    const dropped = droppedAsSkipped(this.running?.application.droppedRecords() ?? []);
    return {
      state: this.state,
      errors: this.#errors,
      processedCount: this.#processedCount,
      skipped: totalsOf([this.report.skipped, this.#dropped, dropped]),
      failedRecord: this.#isFailed ? this.#failedRecord : undefined,
    };
  }

  /**
   * Pauses the application if a user has paused the query, if it waits after a failure (`#isHeld`), or if the rows of
   * its rebuild are being copied from the staging topic into the table's topic ("publishing"). Otherwise resumes it.
   */
  #pauseOrResume(): void {
    const { isPaused, rebuild } = this.#desired;
    // New results must not reach a table's topic before the copy of the staged ones, which would overwrite them.
    if (isPaused || this.#isHeld || rebuild?.phase === "publishing") this.running?.application.pause();
    else this.running?.application.resume();
  }

  /**
   * Runs the query again and again until it is stopped. The delay after a failure grows with the failures in a row.
   * After a failure on a record, the next attempt begins at once but stays paused for that delay (`holdMs`), so that
   * its stores answer pull queries. After any other failure, this loop sleeps, and the query is down.
   */
  async #run(): Promise<void> {
    const { clock, settings, timers } = this.#parts.context;
    const backoffMsMin = settings.get("ksql.query.retry.backoff.initial.ms");
    const backoffMsMax = settings.get("ksql.query.retry.backoff.max.ms");
    let nextHoldMs = 0;
    let failures = 0;
    while (!this.#isStopped) {
      this.#interrupt = new AbortController();
      const { signal } = this.#interrupt;
      const holdMs = nextHoldMs;
      const holdEndMs = clock.monotonicMs() + holdMs;
      nextHoldMs = 0;
      try {
        await this.#attempt(holdMs, signal);
      } catch (error) {
        // Neither is a failure: the query was stopped, or has to restart at once with a new definition or new topics.
        if (signal.aborted || isOfChangedTopic(error)) continue;
        // The delay does not grow in an outage, so that the query goes on soon after its end.
        if (isUnavailable(error) || clock.monotonicMs() - holdEndMs > recoveredMs) failures = 0;
        const delayMs = backoffMs(backoffMsMin, backoffMsMax, failures);
        failures++;
        this.#onFailure(error, delayMs);
        // Only a query that has failed on a record is held, and only if its last hold was over. After any other failure
        // it leaves its group, because another server may do better with the partitions.
        if (this.#failedRecord !== undefined && clock.monotonicMs() >= holdEndMs) nextHoldMs = delayMs;
        this.isDown = nextHoldMs === 0;
        if (this.isDown) await sleep(timers, delayMs, signal);
        this.isDown = false;
      }
    }
  }

  /**
   * Makes an application for the query and runs it, paused for the first `holdMs`. It always rejects: when the
   * application ends, the owner loses a permission, a topic changes, or the signal aborts. While it runs, it is
   * `this.running`. At its end, the record on which it has failed and its counts are kept for the API.
   */
  async #attempt(holdMs: number, signal: AbortSignal): Promise<void> {
    const { context, permissions } = this.#parts;
    const { query, skips = [] } = this.#desired;
    const user = context.owners.userOf(query.owner ?? null);
    if (holdMs === 0) this.#failedRecord = undefined;
    const start = { query, folder: this.folder, report: this.report, building: buildingOf(this.#desired), skips };
    const running = await startQuery(this.#parts, start, signal);
    const { application } = running;
    // This aborts when the owner loses a permission, or when a topic changes.
    const invalidated = new AbortController();
    const invalidate = (error: unknown) => invalidated.abort(error);
    const endWatch = context.rights.watch(user, invalidate, () => permissions.requireQuery(user, query));
    const closed = new AbortController();
    const inputsWatched = running.inputs.follow(closed.signal, invalidate);
    try {
      signal.throwIfAborted();
      this.running = running;
      void this.#holdThenResume(running, holdMs, closed.signal);
      await unlessAborted(unlessAborted(runToEnd(application), invalidated.signal), signal);
      throw new Error("Another member of the query's group has asked all members to stop");
    } finally {
      endWatch();
      if (!this.#isHeld) this.#failedRecord = running.failures.failed ?? undefined;
      await this.#countProcessed(running);
      this.running = null;
      this.#taskCounts.clear();
      await application.close({ timeoutMs: closeMsMax }).finally(() => closed.abort());
      if (application.failure === null) running.crashWatch?.onStored();
      await within(context.timers, closeMsMax, inputsWatched);
      this.#dropped = totalsOf([this.#dropped, droppedAsSkipped(application.droppedRecords())]);
    }
  }

  /**
   * Keeps a new application paused for `holdMs`. The query no longer counts as failed once that time has passed and the
   * application runs.
   */
  async #holdThenResume(running: QueryInstance, holdMs: number, closed: AbortSignal): Promise<void> {
    const { application } = running;
    const recover = () => {
      if (!this.#isHeld && application.state === "running") this.#isFailed = false;
    };
    this.#isHeld = holdMs > 0;
    this.#pauseOrResume();
    application.onStateChange(recover);
    if (!this.#isHeld) return;
    await sleep(this.#parts.context.timers, holdMs, closed);
    if (this.running !== running) return;
    this.#isHeld = false;
    this.#pauseOrResume();
    recover();
  }

  /**
   * Adds the records that the application's tasks have processed since the last call. Tasks that read only repartition
   * topics are left out, because they would count the records a second time.
   */
  async #countProcessed({ application, query }: QueryInstance): Promise<void> {
    const topics = topicsOf(query, query.sources);
    const tasks = application.metadataForLocalThreads().flatMap(({ activeTasks }) => activeTasks);
    const reading = tasks.filter(({ topicPartitions }) => topicPartitions.some(({ topic }) => topics.includes(topic)));
    for (const { name, tags, value } of await application.metrics()) {
      const id = tags["task-id"];
      if (name !== "process-total" || id === undefined || !reading.some(({ taskId }) => taskId === id)) continue;
      const count = Number(value);
      const before = this.#taskCounts.get(id) ?? 0;
      // A lower count means that the task has begun to count from 0 again.
      this.#processedCount += count >= before ? count - before : count;
      this.#taskCounts.set(id, count);
    }
  }

  #onFailure(error: unknown, delayMs: number): void {
    this.#isFailed = true;
    const { id } = this.query;
    const nextStep =
      this.#failedRecord === undefined ? "" : ` (blum ksql skip ${id} shows the record, and can skip it)`;
    const errorMessage = this.#addError(error, nextStep);
    this.report.onFailure(error, this.#applicationId);
    this.#parts.context.logger.warn(
      { query: id, error: errorMessage, delayMs },
      "a query has failed, and restarts after a delay",
    );
  }

  /** Adds an error to those that EXPLAIN shows, and drops the oldest beyond the limit. Returns its message. */
  #addError(error: unknown, nextStep = ""): string {
    const { clock, settings } = this.#parts.context;
    const errorMessage = errorText(error).slice(0, textLengthMax) + nextStep;
    const entry = { timestamp: clock.wallMs(), errorMessage, type: errorTypeOf(error) };
    this.#errors = [...this.#errors, entry].slice(-settings.get("ksql.query.error.max.queue.size"));
    return errorMessage;
  }
}

/**
 * Whether the error only means that a topic was created again or has more partitions, so that the query can restart at
 * once. An application's consumer reports a topic that was created again as a partition without a position.
 */
const isOfChangedTopic = (error: unknown): boolean =>
  error instanceof TopicsChanged ||
  (hasCode(error, "CLIENT_NO_POSITION") && errorText(error).includes("deleted and created again"));

/** Classifies an error as ksqlDB's API does: by whether the user or the cluster has to remove its cause. */
function errorTypeOf(error: unknown): QueryFacts["errors"][number]["type"] {
  if (error instanceof SqlError || error instanceof HttpError) return "USER";
  if (!(error instanceof Error)) return "UNKNOWN";
  if (error.name !== "KafkaError") return errorTypeOf(error.cause);
  return /AUTHORIZATION|AUTHENTICATION|TOO_LARGE|UNKNOWN_TOPIC/.test(String((error as { code?: string }).code))
    ? "USER"
    : "SYSTEM";
}
