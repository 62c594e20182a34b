// The services that have notices, behind one interface: Connect workers, SQL gateways and ksqlDB servers.

import { ConnectClient } from "@blumfeld/connect/client";
import type { Finding } from "@blumfeld/core/base/findings";
import type { HttpFetch } from "@blumfeld/host/http";
import { KsqlClient } from "@blumfeld/ksql/client";
import type { ShownNotice } from "@blumfeld/service/notices";
import { dismissJobNotices, type ListedJob, listJobs } from "@blumfeld/sql/client";
import { namedBootstrap } from "@blumfeld/terminal/connection/connection";
import { ForeignService, loginHeaders, requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, type ServiceAddress, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { keptLogFinding, keptLogOf } from "../connect/kept-log.ts";
import { type WorkerFlags, withWorker, workerLogin } from "../connect/worker-flags.ts";

export interface NoticeFlags extends WorkerFlags {
  readonly gateway?: string;
  readonly ksql?: string;
}

export const holderKinds = ["connector", "job", "query"] as const;
export type HolderKind = (typeof holderKinds)[number];

/** A connector, job or query. */
export interface Holder {
  readonly kind: HolderKind;
  /** The name of a connector, or the id of a job or query. */
  readonly name: string;
  /** The name of a job. */
  readonly title?: string;
  readonly notices: readonly ShownNotice[];
  /** Whether it has stopped for an error. */
  readonly hasFailed: boolean;
  /** For a source connector: asks how much log its database keeps for it. */
  checkKeptLog?(): Promise<Finding[]>;
  /** Null dismisses all stored notices. Resolves with their subjects. */
  dismiss(subject: string | null): Promise<readonly string[]>;
}

export interface NoticeService {
  readonly kind: HolderKind;
  readonly url: string;
  /** `found`: the service's group in the cluster has named it. `default`: it may well not exist. */
  readonly origin: ServiceAddress["origin"] | "found";
}

export interface NoticeSurvey {
  readonly holders: readonly Holder[];
  readonly answered: readonly NoticeService[];
  /** Why the first service that may belong to another cluster was not asked. */
  readonly refusal: ForeignService | undefined;
  readonly failures: readonly { readonly service: NoticeService; readonly message: string }[];
}

const answerMsMax = 15_000;
/** A user may be able to reach the services and not the brokers, and must not wait long for them. */
export const clusterSecondsMax = 5;

export const serviceOfHolder = { connector: "connect", job: "sql", query: "ksql" } as const;

const { ksql, sql } = calledServices;

export const withNoticeServices = (command: Command): Command =>
  withWorker(command)
    .option("--gateway <url>", `a SQL gateway ($${sql.variable}; default ${sql.usual})`)
    .option("--ksql <url>", `a ksqlDB server ($${ksql.variable}; default ${ksql.usual})`);

/** The services that flags name. Without any such flag, those of the profile or the environment, or else the defaults. */
export function servicesOf(io: CliIo, flags: NoticeFlags): NoticeService[] {
  const all = holderKinds.map((kind) => {
    const name = serviceOfHolder[kind];
    return { kind, ...serviceAddress(io, flags, name, flags[calledServices[name].flag]) };
  });
  const given = all.filter(({ origin }) => origin === "option");
  return given.length > 0 ? given : all;
}

/** Options select services, and a cluster at the default address need not be that of services elsewhere. */
export function isClusterAsked(io: CliIo, flags: NoticeFlags, services: readonly NoticeService[]): boolean {
  const isNamed = Boolean(namedBootstrap(io, flags));
  return !services.some(({ origin }) => origin === "option" || (origin !== "default" && !isNamed));
}

/** Rejects if the service belongs to another cluster. One that the cluster itself has named cannot. */
export async function confirmService(
  io: CliIo,
  flags: NoticeFlags,
  { kind, origin, url }: NoticeService,
): Promise<void> {
  if (origin === "found") return;
  const headers = kind === "connector" ? loginHeaders(workerLogin(io, flags)) : {};
  const fetch = serviceFetch(io, flags, url);
  await requireSameCluster(io, flags, { name: serviceOfHolder[kind], url, origin, fetch, headers });
}

/** Asks all services at once. It is no failure that a default address has no service of this cluster. */
export async function survey(io: CliIo, flags: NoticeFlags, services: readonly NoticeService[]): Promise<NoticeSurvey> {
  const results = await Promise.allSettled(services.map((service) => holdersOf(io, flags, service)));
  const failures = results.flatMap((result, at) => {
    if (result.status === "fulfilled") return [];
    const { message, status } = result.reason as { readonly message: string; readonly status?: number | null };
    return services[at]!.origin === "default" && !status ? [] : [{ service: services[at]!, message }];
  });
  const answers = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  const errors = results.flatMap((result) => (result.status === "rejected" ? [result.reason] : []));
  const refusal = errors.find((error) => error instanceof ForeignService);
  const answered = services.filter((_, at) => results[at]!.status === "fulfilled");
  return { holders: answers.flat(), answered, refusal, failures };
}

async function holdersOf(io: CliIo, flags: NoticeFlags, { kind, origin, url }: NoticeService): Promise<Holder[]> {
  await confirmService(io, flags, { kind, origin, url });
  const unbounded = serviceFetch(io, flags, url);
  const fetch: HttpFetch = (address, init) => {
    const signal = AbortSignal.any([AbortSignal.timeout(answerMsMax), ...(init.signal ? [init.signal] : [])]);
    return unbounded(address, { ...init, signal });
  };
  if (kind === "job") {
    const jobs = await listJobs({ url, fetch });
    return jobs.map((job) => {
      const { jid, name: title, notices = [] } = job;
      const dismiss = (subject: string | null) => dismissJobNotices({ url, fetch }, jid, subject);
      return { kind, name: jid, title, notices, hasFailed: isLeftFailed(job, jobs), dismiss };
    });
  }
  if (kind === "query") {
    const server = new KsqlClient({ url, fetch });
    return (await server.notices()).map(({ id, notices, state }) => {
      return {
        kind,
        name: id,
        notices,
        hasFailed: state === "ERROR",
        dismiss: (subject) => server.dismissNotices(id, subject),
      };
    });
  }
  // Whoever may create a group can name any address there, so such an address does not get the worker's login.
  const worker = new ConnectClient({ url, fetch, ...(origin !== "found" && workerLogin(io, flags)) });
  return (await worker.connectors()).map(({ connector, name, notices = [], tasks, type }) => {
    const hasFailed = [connector, ...tasks].some(({ state }) => state === "FAILED");
    return {
      kind,
      name,
      notices,
      hasFailed,
      async checkKeptLog() {
        const kept = type === "source" ? await keptLogOf(worker, name) : null;
        const isRead = tasks.some(({ state }) => state === "RUNNING");
        return kept === null ? [] : [keptLogFinding(name, kept, isRead)];
      },
      dismiss: (subject) => worker.dismissNotices(name, subject),
    };
  });
}

/** The list also has failed queries, whose user has seen the error, and jobs that were started again under their name. */
const isLeftFailed = (job: ListedJob, all: readonly ListedJob[]): boolean =>
  job.state === "FAILED" &&
  job.tables?.some(({ use }) => use === "write") === true &&
  !all.some((other) => other.name === job.name && other["start-time"] > job["start-time"]);
