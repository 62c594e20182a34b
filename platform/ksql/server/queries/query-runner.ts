// Runs one persistent query on this server, as its owner, and restarts it with exponential backoff when it fails.
import { backoffMs, sleep, unlessAborted, within } from "@blumfeld/core/base";
import { HttpError, removePredecessors } from "@blumfeld/service";
import type { KafkaStreams } from "@blumfeld/streams";
import type { QueryFacts, QueryState } from "../../api/index.ts";
import { errorText, SqlError } from "../../base/errors.ts";
import type { PersistentQuery } from "../../catalog/catalog.ts";
import { environmentOf, runnablePlanOf } from "../../engine/index.ts";
import type { StoredTable } from "../../plan/index.ts";
import { applicationIdOf } from "../base/names.ts";
import { topicsOf } from "../users/permissions.ts";
import { partitionsOf } from "../users/user-cluster.ts";
import { closeMsMax, runToEnd } from "./applications.ts";
import type { Parts } from "./parts.ts";
import { textLengthMax } from "./processing-log.ts";
import { QueryInputs } from "./query-inputs.ts";
import { droppedAsSkipped, QueryReport, type Skipped, totalsOf } from "./query-report.ts";

/** What one server says about a query. */
export interface LocalFacts extends Pick<QueryFacts, "errors" | "processedCount" | "skipped"> {
  readonly state: QueryState;
}

export interface Running {
  readonly query: PersistentQuery;
  readonly application: KafkaStreams;
  readonly table: StoredTable | null;
  readonly inputs: QueryInputs;
}

/** After running this long, a query has recovered, and its next failure gets the first delay again. */
const recoveredMs = 60_000;

export class QueryRunner {
  readonly folder: string;
  readonly report: QueryReport;
  /** Null while the query starts or waits for its restart. */
  running: Running | null = null;
  readonly #parts: Parts;
  readonly #applicationId: string;
  #query: PersistentQuery;
  #isPaused = false;
  #isFailed = false;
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
  constructor(parts: Parts, query: PersistentQuery, folder: string, before: Promise<unknown>) {
    this.#parts = parts;
    this.#query = query;
    this.folder = folder;
    this.#applicationId = applicationIdOf(parts.serviceId, query.id);
    this.report = new QueryReport(parts.context, parts.processingLog, query.id);
    this.#ended = before.then(() => this.#run());
  }

  /** The version of the query that runs, or is about to. */
  get query(): PersistentQuery {
    return this.#query;
  }

  get state(): QueryState {
    return this.#isFailed ? "ERROR" : this.#isPaused ? "PAUSED" : "RUNNING";
  }

  /** A replaced query restarts at once, and so does a failed one that is resumed. */
  follow(query: PersistentQuery, isPaused: boolean): void {
    if (query !== this.#query || (this.#isFailed && this.#isPaused && !isPaused)) this.#interrupt.abort();
    this.#query = query;
    this.#isPaused = isPaused;
    if (isPaused) this.running?.application.pause();
    else this.running?.application.resume();
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#interrupt.abort();
    return this.#ended;
  }

  async facts(): Promise<LocalFacts> {
    if (this.running !== null) await this.#countProcessed(this.running);
    const dropped = droppedAsSkipped(this.running?.application.droppedRecords() ?? []);
    const skipped = totalsOf([this.report.skipped, this.#dropped, dropped]);
    return { state: this.state, errors: this.#errors, processedCount: this.#processedCount, skipped };
  }

  async #run(): Promise<void> {
    const { clock, settings, timers } = this.#parts.context;
    const [firstMs, lastMs] = [
      settings.get("ksql.query.retry.backoff.initial.ms"),
      settings.get("ksql.query.retry.backoff.max.ms"),
    ];
    for (let failures = 0; !this.#isStopped; ) {
      this.#interrupt = new AbortController();
      const { signal } = this.#interrupt;
      const startedMs = clock.monotonicMs();
      try {
        await this.#attempt(this.#query, signal);
      } catch (error) {
        if (signal.aborted) continue;
        if (clock.monotonicMs() - startedMs > recoveredMs) failures = 0;
        const delayMs = backoffMs(firstMs, lastMs, failures++);
        this.#onFailure(error, delayMs);
        await sleep(timers, delayMs, signal);
      }
    }
  }

  async #attempt(query: PersistentQuery, signal: AbortSignal): Promise<void> {
    const { context, permissions } = this.#parts;
    const user = context.owners.userOf(query.owner ?? null);
    const running = await this.#create(query, signal);
    const { application } = running;
    const lost = new AbortController();
    const endWatch = context.rights.watch(
      user,
      (error) => lost.abort(error),
      () => permissions.requireQuery(user, query),
    );
    const closed = new AbortController();
    const followed = running.inputs.follow(closed.signal);
    try {
      signal.throwIfAborted();
      if (this.#isPaused) application.pause();
      application.onStateChange((state) => {
        if (state === "running") this.#isFailed = false;
      });
      this.running = running;
      await unlessAborted(unlessAborted(runToEnd(application), lost.signal), signal);
      throw new Error("Another member of the query's group has asked all members to stop");
    } finally {
      endWatch();
      await this.#countProcessed(running);
      this.running = null;
      this.#taskCounts.clear();
      await application.close({ timeoutMs: closeMsMax }).finally(() => closed.abort());
      await within(context.timers, closeMsMax, followed);
      this.#dropped = totalsOf([this.#dropped, droppedAsSkipped(application.droppedRecords())]);
    }
  }

  async #create(query: PersistentQuery, signal: AbortSignal): Promise<Running> {
    const { applications, clientId, context, functions, notices, permissions } = this.#parts;
    const user = context.owners.userOf(query.owner ?? null);
    const plan = runnablePlanOf(query, functions);
    const prepare = async () => {
      await permissions.requireQuery(user, query);
      for (const topic of topicsOf(query)) await partitionsOf(await user.admin(), topic);
      await removePredecessors(context.admin, this.#applicationId, (id) => id === clientId).catch((err: unknown) =>
        context.logger.debug({ err }, "members of an earlier process stay in the group until their sessions end"),
      );
      const inputs = new QueryInputs({
        context,
        store: await notices.current(),
        folder: this.folder,
        admin: async () => user.admin(),
        groupId: this.#applicationId,
        topics: [...new Set(topicsOf(query, query.sources))],
        startOffsets: query.startOffsets,
      });
      await inputs.compare();
      return inputs;
    };
    const inputs = await unlessAborted(prepare(), signal);
    const application = await applications.create({
      kind: "persistent",
      applicationId: this.#applicationId,
      folder: this.folder,
      user,
      settings: environmentOf(query, functions).settings,
      sources: query.sources.map((name) => query.inputs.sources.get(name)!),
      startOffsets: query.startOffsets,
      report: this.report,
      onGap: inputs.onGap,
      topology: (run) => plan.topology(run),
    });
    return { query, application, table: plan.table, inputs };
  }

  /** Tasks that read only repartition topics would count the records a second time. */
  async #countProcessed({ application, query }: Running): Promise<void> {
    const topics = topicsOf(query, query.sources);
    const tasks = application.metadataForLocalThreads().flatMap(({ activeTasks }) => activeTasks);
    const reading = tasks.filter(({ topicPartitions }) => topicPartitions.some(({ topic }) => topics.includes(topic)));
    for (const { name, tags, value } of await application.metrics()) {
      const id = tags["task-id"];
      if (name !== "process-total" || !reading.some(({ taskId }) => taskId === id)) continue;
      const [count, before] = [Number(value), this.#taskCounts.get(id!) ?? 0];
      this.#processedCount += count >= before ? count - before : count;
      this.#taskCounts.set(id!, count);
    }
  }

  #onFailure(error: unknown, delayMs: number): void {
    const { clock, logger, settings } = this.#parts.context;
    const errorMessage = errorText(error).slice(0, textLengthMax);
    const entry = { timestamp: clock.wallMs(), errorMessage, type: typeOf(error) };
    this.#isFailed = true;
    this.#errors = [...this.#errors, entry].slice(-settings.get("ksql.query.error.max.queue.size"));
    this.report.onFailure(error, this.#applicationId);
    logger.warn(
      { query: this.#query.id, error: errorMessage, delayMs },
      "a query has failed, and restarts after a delay",
    );
  }
}

function typeOf(error: unknown): QueryFacts["errors"][number]["type"] {
  if (error instanceof SqlError || error instanceof HttpError) return "USER";
  if (!(error instanceof Error)) return "UNKNOWN";
  if (error.name !== "KafkaError") return typeOf(error.cause);
  return /AUTHORIZATION|AUTHENTICATION|TOO_LARGE|UNKNOWN_TOPIC/.test(String((error as { code?: string }).code))
    ? "USER"
    : "SYSTEM";
}
