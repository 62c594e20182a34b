// Keeps the model of who writes and reads what for one view of the cluster. The services are asked with the rights of
// the view's user, and only while a page needs the model.

import type { Pipelines } from "@blumfeld/core/freshness";
import { pipelinesOf, stepsAt } from "@blumfeld/operations/freshness/service-steps";
import type { Failure } from "../../contract/index.ts";
import { Cached, waitMsMax } from "../base/cached.ts";
import type { Neighbours } from "../requests/neighbours.ts";
import type { JobUsers } from "../sql/job-users.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import { connectorUsers } from "./connector-users.ts";
import { registryUsers } from "./own-topics.ts";
import { type KnownProducer, readProducers } from "./producers.ts";
import { UsageModel } from "./usage-model.ts";
import type { Told } from "./user.ts";

export interface UserSource {
  /** The name of the source's check on the overview. */
  readonly check: "connectors" | "jobs" | "queries" | "schemas";
  /** What it tells, as it stands in a sentence. */
  readonly what: string;
  readonly ageMsMax: number;
  readonly told: Cached<Told>;
}

const servicesMsMax = 2_000;
const registryMsMax = 300_000;
const commitIntervalsMsMax = 15_000;
const producersMsMax = 10_000;
const transactionsMsMax = 60_000;

const known = new WeakMap<ClusterView, Usage>();

export function usageOf(view: ClusterView, neighbours: Neighbours): Usage {
  const usage = known.get(view) ?? new Usage(view, neighbours);
  known.set(view, usage);
  return usage;
}

export class Usage {
  readonly sources: readonly UserSource[];
  readonly #view: ClusterView;
  readonly #producers: Cached<readonly KnownProducer[]>;
  #made: { readonly from: readonly unknown[]; readonly model: UsageModel } | null = null;

  constructor(view: ClusterView, { connect, registry, targets }: Neighbours) {
    const { ksql, sql } = targets;
    const stepServices = { connectors: targets.connect, jobs: sql, queries: ksql, schemas: null };
    this.#view = view;
    const source = (check: UserSource["check"], what: string, read: (topics: readonly string[]) => Promise<Told>) => {
      const told = new Cached(view.parts, async (): Promise<Told> => {
        const service = stepServices[check];
        if (await service?.isDormant?.()) return { users: [], isWhole: true };
        const { described } = view.topics;
        if (described.isNew) await described.part(servicesMsMax);
        const found = await read(described.value?.topics.names ?? []);
        if (check === "connectors") view.groups.commitIntervalsMs = commitIntervalsOf(found);
        if (service === null) return found;
        return stepsAt(service, view.parts.clock).then(
          (steps): Told => ({ ...found, stepReport: { steps, nowMs: view.parts.clock.wallMs() } }),
          (stepsError: unknown): Told => ({ ...found, stepsError }),
        );
      });
      return { check, what, told, ageMsMax: check === "schemas" ? registryMsMax : servicesMsMax };
    };
    // The code for SQL is loaded when it is first needed, since many consoles never need it.
    let jobs: JobUsers | undefined;
    this.sources = [
      connect && source("connectors", "connectors", (topics) => connectorUsers(connect, topics)),
      sql &&
        source("jobs", "SQL jobs", async (topics) => {
          jobs ??= new (await import("../sql/job-users.ts")).JobUsers();
          return jobs.read(sql, topics, view.parts.clock.wallMs());
        }),
      ksql && source("queries", "ksqlDB's queries", async () => (await import("./query-users.ts")).queryUsers(ksql)),
      registry && source("schemas", "the Schema Registry's topic", () => registryUsers(view)),
    ].filter((one) => one !== null);
    this.#producers = new Cached(view.parts, async () => {
      await view.firstLook();
      return readProducers(view);
    });
  }

  /** Asks the services again if their answers are old, and waits up to `waitMs` for them. */
  async read(waitMs = waitMsMax, needsProducers = false): Promise<UsageModel> {
    // What a Streams application or a transactional worker writes is known only from its producers.
    const asksProducers =
      needsProducers || this.model.users.some(({ kind, role }) => kind === "streams" || role === "worker");
    await Promise.all([
      ...this.sources.map(({ ageMsMax, told }) => told.part(ageMsMax, told.error === null ? waitMs : 0)),
      // Otherwise they only tell which topics have transactions, and nobody waits for that.
      asksProducers ? this.#producers.part(producersMsMax, waitMs) : this.#producers.part(transactionsMsMax, 0),
    ]);
    return this.model;
  }

  /** Asks the Connect worker in the background how often its sinks commit, for the pages of groups. */
  learnCommitIntervals(): void {
    void this.sources.find(({ check }) => check === "connectors")?.told.part(commitIntervalsMsMax, 0);
  }

  /** Reads everything anew, for a plan that must not overlook a user who has just started. */
  async readNow(): Promise<UsageModel> {
    const { described } = this.#view.topics;
    described.outdate();
    await described.part(0);
    await this.#view.look();
    const all = [...this.sources.map(({ told }) => told), this.#producers];
    for (const cached of all) cached.outdate();
    const parts = await Promise.all(all.map((cached) => cached.part(0, 2 * waitMsMax)));
    return this.#build(this.sources.flatMap((source, at) => gapsOf(source, parts[at]!.error)));
  }

  /** The model of what was read so far. */
  get model(): UsageModel {
    const { groups, topics } = this.#view;
    const from = [
      topics.described.value,
      groups.states,
      this.#producers.value,
      ...this.sources.flatMap(({ told }) => [told.value, told.error]),
    ];
    if (this.#made === null || this.#made.from.some((one, at) => one !== from[at]))
      this.#made = { from, model: this.#build(this.sources.flatMap((source) => gapsOf(source, source.told.error))) };
    return this.#made.model;
  }

  #build(gaps: readonly Failure[]): UsageModel {
    const { groups, topics } = this.#view;
    const ofGroups = groups.listed.error ?? groups.listed.value?.failures[0];
    return new UsageModel({
      topics: topics.described.value?.topics.names ?? [],
      groups: [...groups.states.values()],
      producers: this.#producers.value ?? [],
      told: this.sources.flatMap(({ told }) => told.value?.users ?? []),
      gaps: ofGroups === undefined ? gaps : [...gaps, missing("groups", ofGroups)],
      pipelines: this.#pipelines(),
    });
  }

  /** Steps are judged at the time of the oldest response, so that a cached one does not look stalled. */
  #pipelines(): Pipelines {
    const services = this.sources.filter(({ check }) => check !== "schemas");
    const silent = services.flatMap(({ told, what }) => {
      const error = told.error?.code === "NOT_SUPPORTED" ? undefined : (told.error?.message ?? told.value?.stepsError);
      return error === undefined ? [] : { title: `service of ${what}`, error };
    });
    const reports = services.flatMap(({ told }) => (told.error === null ? (told.value?.stepReport ?? []) : []));
    const steps = reports.flatMap((report) => report.steps);
    return pipelinesOf(steps, silent, Math.min(...reports.map(({ nowMs }) => nowMs)));
  }
}

const commitIntervalsOf = ({ users }: Told): Map<string, number> =>
  new Map(
    users.flatMap(({ commitIntervalMs: ms, groups }) => (ms === null ? [] : groups.map((id) => [id, ms] as const))),
  );

const missing = (what: string, failure: Failure): Failure => ({
  ...failure,
  message: `${what} may be missing: ${failure.message}`,
});

function gapsOf({ told, what }: UserSource, error: Failure | null): Failure[] {
  if (error !== null) return [missing(what, error)];
  if (told.value === null)
    return [missing(what, { code: "READING", message: "there is no response yet", nextStep: null })];
  const message = "the service does not tell which topics they use";
  return told.value.isWhole ? [] : [missing(what, { code: "NOT_SUPPORTED", message, nextStep: null })];
}
