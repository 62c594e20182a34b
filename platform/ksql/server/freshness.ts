// The routes and metrics that say up to when the results of persistent queries are complete. ksqlDB has none of them.

import { sum, within } from "@blumfeld/core/base";
import {
  Evidence,
  fetchSteps,
  freshnessPath,
  keepMarking,
  Pipelines,
  type Step,
  type StepReport,
} from "@blumfeld/core/freshness";
import { freshnessGauges, lossesOf, type User } from "@blumfeld/service";
import { DropNotice, type NoticeInit } from "@blumfeld/service/notices";
import type { ThreadEvidence } from "@blumfeld/streams";
import { environmentOf } from "../engine/index.ts";
import type { History } from "./commands/history.ts";
import type { ServerParts } from "./queries/parts.ts";
import type { PersistentQueries } from "./queries/persistent-queries.ts";
import { joinedStep, obstacleOf, ownShareOf, stepsAfterFailure } from "./queries/pipeline-steps.ts";
import type { QueryRunner } from "./queries/query-runner.ts";
import { SharedEnds } from "./queries/shared-ends.ts";
import { hostOf, type Peers } from "./reads/peers.ts";
import { topicsOf } from "./users/permissions.ts";

interface LocalStep extends Step {
  readonly tasks: readonly ThreadEvidence[];
}

/** A hung server must not make the others look hung too. */
const peerMsMax = 3000;
const lastNoticeMsMax = 2000;

export class QueryFreshness {
  readonly #parts: ServerParts;
  readonly #queries: PersistentQueries;
  readonly #history: History;
  readonly #peers: Peers;
  readonly #ends: SharedEnds;
  readonly #stop = new AbortController();
  /** Counts the rows that a query skips because an expression fails. To Streams, these look filtered. */
  readonly #skips = new WeakMap<QueryRunner, Evidence>();
  readonly #guarantees = new WeakMap<QueryRunner["query"], LocalStep["guarantee"]>();
  readonly #dropNotices = new WeakMap<QueryRunner, DropNotice>();

  constructor(parts: ServerParts, queries: PersistentQueries, history: History, peers: Peers) {
    this.#parts = parts;
    this.#queries = queries;
    this.#history = history;
    this.#peers = peers;
    this.#ends = new SharedEnds(parts.context);
  }

  start(): void {
    const { clock, http, logger, timers } = this.#parts.context;
    const reportOf = (steps: readonly Step[]): StepReport => ({ nowMs: Math.floor(clock.wallMs()), steps });
    http.route("GET", freshnessPath, async ({ user }) => reportOf(await this.#serviceSteps(user)));
    this.#peers.declare("freshness", async (user) => reportOf(await this.#visibleSteps(user)));
    this.#declareMetrics();
    this.#parts.notices.storeDrops = async (queryId) => {
      const runner = this.#queries.runners.get(queryId);
      if (runner !== undefined) await this.#noticeDropsOf(runner);
    };
    // An application proves nothing until it is asked, and a user's first request should find proofs.
    void keepMarking(
      { clock, timers, signal: this.#stop.signal },
      () => this.#noticeDrops(),
      (err) => logger.warn({ err }, "the freshness of the queries is not known"),
    );
  }

  async close(): Promise<void> {
    this.#stop.abort();
    // The queries are about to commit, and do not come across the dropped rows again.
    const { logger, timers } = this.#parts.context;
    const noticing = this.#noticeDrops().catch((err: unknown) => logger.warn({ err }, "dropped rows get no notice"));
    await within(timers, lastNoticeMsMax, noticing);
  }

  async #noticeDrops(): Promise<void> {
    await Promise.all(Array.from(this.#queries.runners.values(), (runner) => this.#noticeDropsOf(runner)));
  }

  async #noticeDropsOf(runner: QueryRunner): Promise<void> {
    const { notices } = this.#parts;
    const board = {
      list: () => notices.of(runner.folder),
      raise: async (notice: NoticeInit) => (await notices.current()).boardOf(runner.folder).raise(notice),
    };
    const notice = this.#dropNotices.get(runner) ?? new DropNotice(board, "SHOW QUERIES has the reasons.");
    this.#dropNotices.set(runner, notice);
    const { tasks } = await this.#stepOf(runner);
    const skippedCount = this.#skips.get(runner)?.droppedInBulk ?? 0;
    await notice.update(skippedCount + sum(tasks, ({ droppedInBulk = 0 }) => droppedInBulk));
  }

  async #serviceSteps(user: User): Promise<Step[]> {
    const { clock, logger } = this.#parts.context;
    const asking = this.#peers.others.map(async (url) => {
      const ask = () => this.#peers.call(url, "freshness", user, {}, AbortSignal.timeout(peerMsMax));
      const steps = await fetchSteps(clock, ask).catch((err: unknown) => {
        logger.debug({ err, url }, "another server does not respond");
        return stepsAfterFailure(err);
      });
      return [hostOf(url), steps] as const;
    });
    const others = new Map(await Promise.all(asking));
    return (await this.#visibleSteps(user)).map((step) => joinedStep(step, others));
  }

  async #visibleSteps(user: User): Promise<LocalStep[]> {
    const runners = this.#queries.runners.values();
    const visible = await this.#parts.permissions.filter(user, "describe", runners, ({ query }) => topicsOf(query));
    return Promise.all(visible.map((runner) => this.#stepOf(runner)));
  }

  #allSteps(): Promise<LocalStep[]> {
    return Promise.all(Array.from(this.#queries.runners.values(), (runner) => this.#stepOf(runner)));
  }

  async #stepOf(runner: QueryRunner): Promise<LocalStep> {
    const { notices } = this.#parts;
    const { folder, query, running, state } = runner;
    const { stageCount = 1, threads = [] } = (await running?.application.evidence(this.#ends.versionOf)) ?? {};
    const rebuild = this.#history.catalog.rebuilds.get(query.id);
    const isRebuilding = rebuild !== undefined;
    const skippedCount = this.#skippedInRow(runner, threads);
    const tasks = threads.map((thread) => ({ ...thread, droppedInRow: Math.max(thread.droppedInRow, skippedCount) }));
    // Until a rebuild has caught up, readers get the results of the query that it replaces.
    const sinks = query.sink === null || rebuild?.phase === "building" ? [] : [query.sink];
    return {
      kind: "query",
      name: query.id,
      reads: [...new Set(topicsOf(query, query.sources))],
      writes: topicsOf(query, sinks),
      tasks: isRebuilding ? [] : tasks,
      stageCount,
      obstacle: obstacleOf({ state, isRebuilding, hasThreads: threads.length > 0 }),
      losses: lossesOf(notices.of(folder), []),
      guarantee: this.#guaranteeOf(query),
    };
  }

  /** Parsing the settings every few seconds would be most of what an idle query costs. */
  #guaranteeOf(query: QueryRunner["query"]): LocalStep["guarantee"] {
    const { applications, functions } = this.#parts;
    const guarantee =
      this.#guarantees.get(query) ?? applications.guaranteeOf(query, environmentOf(query, functions).settings);
    this.#guarantees.set(query, guarantee);
    return guarantee;
  }

  #skippedInRow(runner: QueryRunner, threads: readonly ThreadEvidence[]): number {
    const skips = this.#skips.get(runner) ?? new Evidence(this.#parts.context.clock);
    this.#skips.set(runner, skips);
    const processedCount = sum(threads, (thread) => thread.processedCount);
    const failed = runner.report.skipped.find(({ reason }) => reason === "failed expression");
    skips.onTotals(processedCount, failed?.count ?? 0);
    return skips.report().droppedInRow;
  }

  /** Each server reports its own partitions, so the service's value is the worst of its servers'. */
  #declareMetrics(): void {
    const { clock, meter } = this.#parts.context;
    meter.collect(async (reading) => {
      const add = freshnessGauges(
        reading.gauge(
          "blumfeld_ksql_query_complete_up_to_seconds",
          "Time up to which a query's results are complete, in seconds since 1970.",
        ),
        reading.gauge(
          "blumfeld_ksql_query_freshness",
          "1 for the state of a query's results, such as current or stalled.",
        ),
      );
      const isAlone = this.#peers.others.length === 0;
      const steps = (await this.#allSteps()).map((step) =>
        isAlone ? step : { ...step, tasks: step.tasks.map(ownShareOf) },
      );
      const pipelines = new Pipelines(steps, clock.wallMs());
      const written = new Set(steps.flatMap(({ writes }) => writes));
      for (const step of steps) {
        const freshness = pipelines.of(step);
        // If other servers write a part of a query's input, this one cannot know the time by itself.
        const knowsTime = isAlone || (step.stageCount === 1 && !step.reads.some((topic) => written.has(topic)));
        add(knowsTime ? freshness : { ...freshness, completeUpToMs: null }, { query: step.name });
      }
    });
  }
}
