// What the REST API needs, on a real cluster.
import { sleep, timedOut, within } from "@blumfeld/core/base";
import { javaRegExp } from "@blumfeld/core/java";
import { looksSecret } from "@blumfeld/core/model/settings";
import { HttpError, type User } from "@blumfeld/service";
import type { Access, Backend, ListedProperty } from "../api/index.ts";
import { errorText, refusal } from "../base/errors.ts";
import { type Properties, querySettings } from "../base/query-settings.ts";
import type { Catalog } from "../catalog/catalog.ts";
import type { Command } from "../catalog/command.ts";
import { performDeletions } from "../engine/index.ts";
import { subjectsOf } from "../engine/topics.ts";
import type { Functions } from "../functions/index.ts";
import type { QueryRun } from "../plan/index.ts";
import { applicationIdOf, commandTopicOf, noticeTopicOf } from "./base/names.ts";
import { serverSettings } from "./base/server-settings.ts";
import { checkProperty, defaultName, isPerQuery, type ServerProperties } from "./base/streams-settings.ts";
import type { Changes } from "./changes.ts";
import type { CommandLog } from "./commands/command-log.ts";
import type { Cleaner } from "./queries/cleaner.ts";
import { QueryReport } from "./queries/query-report.ts";
import { closePush, clusterStatus, pushFacts, queryFacts, type Server } from "./service-facts.ts";
import { topicsOf } from "./users/permissions.ts";
import type { Producers } from "./users/producers.ts";
import { groupOffsetsOf, listedTopics, topicExists, UserCluster } from "./users/user-cluster.ts";

export interface BackendParts extends Server {
  readonly clusterId: string;
  readonly own: ServerProperties;
  readonly log: CommandLog;
  readonly changes: Changes;
  readonly cleaner: Cleaner;
  readonly producers: Producers;
}

const healthMsMax = 5000;
const endRetryMs = 250;
const endRetriesMax = 80;

export class ClusterBackend implements Backend {
  readonly serviceId: string;
  readonly clusterId: string;
  readonly functions: Functions;
  readonly checkProperty = checkProperty;
  /** Whether this server is terminating the service, and so must be the last to stop. */
  isTerminating = false;
  readonly #server: BackendParts;
  readonly #accesses = new WeakMap<User, Access>();
  readonly #statementReport: QueryReport;
  #defaults: { readonly system: Properties; readonly all: Properties } | null = null;

  constructor(server: BackendParts) {
    const { context, functions, processingLog, serviceId } = server.parts;
    this.#server = server;
    this.serviceId = serviceId;
    this.clusterId = server.clusterId;
    this.functions = functions;
    this.#statementReport = new QueryReport(context, processingLog, "statement");
  }

  get catalog(): Catalog {
    return this.#server.log.history.catalog;
  }

  /**
   * The defaults of the server's file, overridden by ALTER SYSTEM. The same object is returned until they change,
   * because the API caches sessions by it.
   */
  get defaults(): Properties {
    const { system } = this.#server.log.history;
    if (this.#defaults?.system !== system)
      this.#defaults = { system, all: { ...this.#server.own.defaults, ...system } };
    return this.#defaults.all;
  }

  /**
   * Waits until this server has applied the command with this sequence number, which a client may have got from another
   * server. Rejects with status 503 if that takes too long.
   */
  async reached(sequenceNumber: number, signal: AbortSignal): Promise<void> {
    const waitMs = this.#server.parts.context.settings.get("ksql.server.command.response.timeout.ms");
    const late = AbortSignal.timeout(waitMs);
    await this.#server.log.reached(sequenceNumber, AbortSignal.any([signal, late])).catch((error: unknown) => {
      const reason = late.aborted
        ? `It has not come within ${waitMs} ms (ksql.server.command.response.timeout.ms).`
        : errorText(error);
      throw new HttpError(503, `This server has not run the command ${sequenceNumber}. ${reason}`, { code: 50301 });
    });
  }

  async health() {
    const { log, parts } = this.#server;
    const { admin, timers } = parts.context;
    const isReachable = admin.describeCluster({ timeoutMs: healthMsMax }).then(
      () => true,
      () => false,
    );
    const kafka = await within(timers, healthMsMax, isReachable);
    return { metastore: true, kafka: kafka !== timedOut && kafka, commandRunner: log.failure === null };
  }

  /** Returns what a statement needs to evaluate expressions. Their failures go to the processing log under `logger`. */
  runOf(logger: string): QueryRun {
    const run = this.#statementReport.runWith(this.#server.parts.serviceClients.registry);
    return { ...run, log: (step, ...rest) => run.log(`${logger}.${step}`, ...rest) };
  }

  as(user: User): Access {
    if (!this.#accesses.has(user)) this.#accesses.set(user, this.#accessOf(user));
    return this.#accesses.get(user)!;
  }

  /** Binds the server's operations to a user, whose permissions each of them checks. */
  #accessOf(user: User): Access {
    const server = this.#server;
    const { changes, log, parts, producers, pulls, pushes } = server;
    const { context, serviceClients, permissions } = parts;
    return {
      cluster: new UserCluster(user, serviceClients.registryOf(user)),
      visibleSources: (catalog) => permissions.visibleSources(user, catalog),
      owns(source) {
        const { catalog, sourceOwners } = log.history;
        const definingQuery = catalog.definingQueryOf(source);
        const owner = definingQuery === undefined ? sourceOwners.get(source) : definingQuery.owner?.name;
        // On a server without logins, sources have no owner and every user's name is null, so everybody owns them.
        return (owner ?? null) === user.name;
      },
      check: (change, catalog) => changes.checkAhead(user, change, catalog),
      change: (prepare) => changes.perform(user, prepare),
      async commandStatuses() {
        const visible = await permissions.filter(user, "describe", log.history.statuses, ([, { topics }]) => topics);
        return new Map(visible.map(([id, { queryId, statement }]) => [id, { statement, queryId }]));
      },
      async produce(records) {
        await permissions.require(user, "write", [...new Set(records.map(({ topic }) => topic))]);
        await producers.send(user, records);
      },
      pull: (plan, request) => pulls.open(user, plan, request),
      push: (plan, request) => pushes.open(user, plan, request),
      closePush: (id) => closePush(server, user, id),
      pushQueries: () => pushFacts(server, user),
      queryFacts: (queries) => queryFacts(server, user, queries),
      async offsets(query) {
        await permissions.require(user, "describe", topicsOf(query));
        const groupId = applicationIdOf(parts.serviceId, query.id);
        return groupOffsetsOf(
          await user.admin(),
          groupId,
          topicsOf(query, query.sources),
          await context.admin.listGroupOffsets(groupId),
        );
      },
      topics: async (isExtended) => listedTopics(await user.admin(), isExtended),
      records: (topic, isFromBeginning, signal) => pushes.print(user, topic, isFromBeginning, signal),
      connect: (method, path, body) => serviceClients.connect(user, method, path, body),
      properties: async () => this.#listProperties((await context.rights.of(user)).isAdministrator),
      alterSystem: async (name, value, statement) => {
        await context.rights.requireAdministrator(user, "change the defaults of all servers");
        checkProperty(name, value);
        return this.#storeCommand(user, `alter-system/${name}/alter`, () => ({
          statement,
          system: { [defaultName(name)]: value },
        }));
      },
      clusterStatus: () => clusterStatus(server, user),
      terminateCluster: (patterns) => this.#terminate(user, patterns),
    };
  }

  /** Stores a command that has no effects on topics or subjects. Resolves with its sequence number. */
  async #storeCommand(user: User, id: string, commandOf: (catalog: Catalog) => Command): Promise<number> {
    const prepare = async (catalog: Catalog) => ({ id, command: commandOf(catalog), message: "", effects: {} });
    return (await this.#server.changes.perform(user, prepare)).sequenceNumber;
  }

  /**
   * Lists the settings for SHOW PROPERTIES. Only administrators get the settings that name addresses and files. Nobody
   * gets secrets, or the logins in URLs.
   */
  #listProperties(isAdministrator: boolean): ListedProperty[] {
    const { own, parts } = this.#server;
    const { settings } = parts.context;
    const names = Object.keys(isAdministrator ? serverSettings : querySettings) as (keyof typeof serverSettings &
      string)[];
    const streamsDefaults = {
      "auto.offset.reset": null,
      "commit.interval.ms": "2000",
      "cache.max.bytes.buffering": "10000000",
      "processing.guarantee": "exactly_once_v2",
    };
    const prefixed = (texts: object) =>
      Object.entries(texts).map(([name, value]) => [`ksql.streams.${name}`, value as string | null] as const);
    const given = new Map([...prefixed(own.streams), ...Object.entries(this.defaults)]);
    const all = new Map([
      ["ksql.service.id", this.serviceId],
      ...names.map((name) => [name, settings.formatValue(name)] as const),
      ...prefixed(streamsDefaults),
      ...given,
    ]);
    return [...all]
      .filter(([name]) => isPerQuery(name) || name === "ksql.service.id" || (isAdministrator && !looksSecret(name)))
      .map(([name, value]) => ({
        name,
        // This removes `user:password@` from each URL of a comma-separated list.
        value: name.endsWith(".url") ? (value?.replace(/(^|,|\/\/)[^/,]*@/g, "$1") ?? null) : value,
        isPerQuery: isPerQuery(name),
        isDefault: !given.has(name) && !settings.isGiven(name),
      }));
  }

  /**
   * Ends the whole service: terminates all queries, deletes the sinks whose topics match one of the patterns, deletes
   * the service's own topics, and stops this server. `isTerminating` keeps this server from stopping when it reads its
   * own command, as the other servers do.
   */
  async #terminate(user: User, patterns: readonly string[]): Promise<void> {
    const { cleaner, parts, peers } = this.#server;
    const { context, serviceClients } = parts;
    await context.rights.requireAdministrator(user, "terminate the service");
    const matchers = patterns.map(matcherOf);
    this.isTerminating = true;
    await this.#storeCommand(user, "cluster/TerminateCluster/terminate", ({ queries }) => ({
      statement: "TERMINATE CLUSTER;",
      terminate: [...queries.keys()],
      endsService: true,
    })).catch((error: unknown) => {
      this.isTerminating = false;
      throw error;
    });
    try {
      // The other servers must have read the command before its topic is deleted.
      for (let retries = 0; retries < endRetriesMax; retries++) {
        const stillRunning = await cleaner.sweep();
        // They have read it when no terminated query has members left, and all of them have left the servers' group.
        if (stillRunning.length === 0 && peers.others.length === 0) break;
        await sleep(context.timers, endRetryMs);
      }
      await cleaner.close();
      const cluster = new UserCluster(user, serviceClients.registryOf(user));
      for (const source of this.catalog.sources.values())
        if (source.isDerived && matchers.some((matches) => matches(source.topic)))
          await performDeletions({ deleteTopic: source.topic, deleteSubjects: subjectsOf(source) }, cluster);
      await this.#server.queries.stopped();
      await parts.notices.close();
      const notices = noticeTopicOf(this.serviceId);
      if (await topicExists(context.admin, notices)) await context.admin.deleteTopic(notices);
      await context.admin.deleteTopic(commandTopicOf(this.serviceId));
    } finally {
      context.end();
    }
  }
}

/** Compiles a pattern of `deleteTopicList`, which has Java's syntax and must match a topic's whole name. */
function matcherOf(pattern: string): (topic: string) => boolean {
  try {
    const compiled = javaRegExp(pattern, { isWhole: true });
    return (topic) => compiled.test(topic);
  } catch (error) {
    throw refusal(`'${pattern}' in deleteTopicList is not a regular expression: ${errorText(error)}`);
  }
}
