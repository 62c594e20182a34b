// What the servers say about their queries: collects it from all of them, and answers the others.

import { sum } from "@blumfeld/core/base";
import { HttpError, type User } from "@blumfeld/service";
import type { PushFacts, QueryFacts } from "../api/index.ts";
import type { PersistentQuery } from "../catalog/catalog.ts";
import { applicationIdOf } from "./base/names.ts";
import type { ServerParts } from "./queries/parts.ts";
import type { PersistentQueries } from "./queries/persistent-queries.ts";
import { totalsOf } from "./queries/query-report.ts";
import type { LocalFacts } from "./queries/query-runner.ts";
import { hostOf, type Peers } from "./reads/peers.ts";
import type { PullQueries } from "./reads/pull-queries.ts";
import type { PushQueries } from "./reads/push-queries.ts";
import type { SentRead } from "./reads/table-partitions.ts";
import type { Rebuilds } from "./rebuilds/rebuilds.ts";
import { topicsOf } from "./users/permissions.ts";

interface ServerFacts {
  readonly queries: Readonly<Record<string, LocalFacts & { readonly placement: object }>>;
  readonly pushes: readonly Omit<PushFacts, "host">[];
}

export interface Server {
  readonly parts: ServerParts;
  readonly peers: Peers;
  readonly queries: PersistentQueries;
  readonly pulls: PullQueries;
  readonly pushes: PushQueries;
  readonly rebuilds: Rebuilds;
}

const redactedText = "This needs the permission to read the query's sources.";

/**
 * Returns what this server knows of the queries with these ids, as far as the user may see them, and the user's push
 * queries. Errors and examples may quote records, so only those who may read the sources get them.
 */
async function ownFacts({ parts, pushes, queries }: Server, user: User, ids: readonly string[]): Promise<ServerFacts> {
  const { permissions } = parts;
  const asked = ids.flatMap((id) => queries.runners.get(id) ?? []);
  const visible = await permissions.filter(user, "describe", asked, ({ query }) => topicsOf(query));
  const readable = await permissions.filter(user, "read", visible, ({ query }) => topicsOf(query, query.sources));
  const entries = visible.map(async (runner) => {
    const facts = await runner.facts();
    const [thread] = runner.running?.application.metadataForLocalThreads() ?? [];
    const activePartitions = thread?.activeTasks.flatMap(({ topicPartitions }) => topicPartitions) ?? [];
    const store = runner.running?.table?.store;
    const placement = {
      activeStores: store === undefined || activePartitions.length === 0 ? [] : [store],
      activePartitions,
      standByStores: store === undefined || !thread?.standbyTasks.length ? [] : [store],
      standByPartitions: thread?.standbyTasks.flatMap(({ topicPartitions }) => topicPartitions) ?? [],
    };
    const mayRead = readable.includes(runner);
    // The owner also sees the errors about a lost permission or a missing topic. In those cases they cannot read the
    // sources, and would otherwise never learn why the query has stopped.
    const isShown = (text: string) =>
      mayRead ||
      (runner.query.owner?.name === user.name &&
        /has no \w+ permission|topics are still missing|topic \S+ does not exist/.test(text));
    const errors = facts.errors.map((error) =>
      isShown(error.errorMessage) ? error : { ...error, errorMessage: redactedText },
    );
    const skipped = facts.skipped.map((each) => (mayRead ? each : { ...each, example: redactedText }));
    const failedRecord = mayRead ? facts.failedRecord : undefined;
    return [runner.query.id, { ...facts, errors, skipped, failedRecord, placement }] as const;
  });
  return { queries: Object.fromEntries(await Promise.all(entries)), pushes: await pushes.listFor(user) };
}

/**
 * Asks all servers for their facts. Returns pairs of `host:port` and the facts, which are null if that server does not
 * respond.
 */
async function allFacts(server: Server, user: User, asked: { readonly persistentQueryIds: readonly string[] }) {
  const ids = asked.persistentQueryIds;
  const [own, others] = await Promise.all([
    ownFacts(server, user, ids),
    server.peers.askAll<ServerFacts>("facts", user, { ids }),
  ]);
  return [[server.peers.url, own] as const, ...others].map(([url, facts]) => [hostOf(url), facts] as const);
}

/** Asks all servers about these queries, and merges their answers into one `QueryFacts` for each query's id. */
export async function queryFacts(
  server: Server,
  user: User,
  queries: readonly PersistentQuery[],
): Promise<Map<string, QueryFacts>> {
  const servers = await allFacts(server, user, { persistentQueryIds: queries.map(({ id }) => id) });
  const factsOf = async (query: PersistentQuery): Promise<QueryFacts> => {
    const { id } = query;
    const folder = server.queries.runners.get(id)?.folder;
    const reports = servers.flatMap(([, facts]) => facts?.queries[id] ?? []);
    return {
      groupId: applicationIdOf(server.parts.serviceId, id),
      // A server that responds without the query has not read its command yet.
      states: Object.fromEntries(
        servers.flatMap(([host, facts]) => {
          const state = facts === null ? "UNRESPONSIVE" : facts.queries[id]?.state;
          return state === undefined ? [] : [[host, state]];
        }),
      ),
      errors: reports.flatMap(({ errors }) => errors).sort((one, other) => one.timestamp - other.timestamp),
      processedCount: sum(reports, ({ processedCount }) => processedCount),
      skipped: totalsOf(reports.map(({ skipped }) => skipped)),
      notices: folder === undefined ? [] : server.parts.notices.of(folder),
      failedRecord: reports.find(({ failedRecord }) => failedRecord !== undefined)?.failedRecord,
      rebuild: await server.rebuilds.factsOf(query),
    };
  };
  return new Map(await Promise.all(queries.map(async (query) => [query.id, await factsOf(query)] as const)));
}

/** Lists the user's push queries on all servers, each with its server's address. */
export async function pushFacts(server: Server, user: User): Promise<PushFacts[]> {
  // A server always reports the user's push queries, so no persistent query has to be asked about.
  const servers = await allFacts(server, user, { persistentQueryIds: [] });
  return servers.flatMap(([host, facts]) => facts?.pushes.map((push) => ({ ...push, host })) ?? []);
}

/** Ends a push query on this server or, failing that, on another. Resolves with whether any server had it. */
export async function closePush({ peers, pushes }: Server, user: User, id: string): Promise<boolean> {
  const isClosedHere = await pushes.closeFor(user, id);
  if (isClosedHere) return true;
  const answers = await peers.askAll<{ isClosed: boolean }>("close-push", user, { id });
  return answers.some(([, result]) => result?.isClosed);
}

/** Returns ksqlDB's /clusterStatus: for each server, whether it responds, and its active and standby partitions. */
export async function clusterStatus(server: Server, user: User): Promise<object> {
  const { context, serviceId } = server.parts;
  const nowMs = context.clock.wallMs();
  const statusOf = (facts: ServerFacts | null) => ({
    hostAlive: facts !== null,
    lastStatusUpdateMs: nowMs,
    activeStandbyPerQuery: Object.fromEntries(
      Object.entries(facts?.queries ?? {}).map(([id, { placement }]) => [applicationIdOf(serviceId, id), placement]),
    ),
    hostStoreLags: { stateStoreLags: {}, updateTimeMs: nowMs },
  });
  const servers = await allFacts(server, user, { persistentQueryIds: [...server.queries.runners.keys()] });
  return Object.fromEntries(servers.map(([host, facts]) => [host, statusOf(facts)]));
}

/**
 * Declares the routes that the servers of a service call on each other. They need a login like all other routes, and
 * give a user nothing that a statement would not.
 */
export function declarePeerRoutes(server: Server): void {
  const { peers } = server;
  peers.declare("facts", (user, { ids }) => ownFacts(server, user, Array.isArray(ids) ? ids.map(String) : []));
  peers.declare("close-push", async (user, { id }) => ({ isClosed: await server.pushes.closeFor(user, String(id)) }));
  peers.declare("rows", async (user, { columnCount, queryId, read }) => {
    if (!Number.isInteger((read as SentRead | undefined)?.partition))
      throw new HttpError(400, "The body needs read.partition.", { code: 40000 });
    return { page: await server.pulls.readFor(user, String(queryId), Number(columnCount), read as SentRead) };
  });
}
