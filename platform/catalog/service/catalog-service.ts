// The catalog as a service. Every instance answers reads; one is elected to write, and fences those before it.

import { assert, OneAtATime, sleep, unlessAborted } from "@blumfeld/core/base";
import { TableProblem } from "@blumfeld/iceberg/format";
import {
  defineService,
  forward,
  forwardHeader,
  type HttpRequest,
  LeaderElection,
  Leadership,
  type ServiceContext,
  ServiceRefused,
  type StartedService,
  serveClusterId,
  type TableRecord,
  TopicTable,
} from "@blumfeld/service";
import { formerUrlsProperty, listsByWriterProperty, servesFilesProperty } from "../stores/index.ts";
import { Call, type CatalogParts } from "./call.ts";
import { catalogErrorOf, errorBody, refusal } from "./errors.ts";
import { delegationHeader, FileAccess } from "./file-access.ts";
import { declareFileRoutes } from "./files/file-routes.ts";
import { Inheritance } from "./inheritance.ts";
import { namespaceRoutes } from "./namespace-routes.ts";
import { catalogSettings } from "./settings.ts";
import { SplitCommits } from "./split-commits.ts";
import { CatalogState } from "./state.ts";
import { hasSigningKey, signingKeyRecord } from "./table-keys.ts";
import { type CatalogIdentity, TableOwners } from "./table-owners.ts";
import { tableRoutes } from "./table-routes.ts";
import { declareUnsupportedRoutes } from "./unsupported-routes.ts";
import { viewRoutes } from "./view-routes.ts";
import { Warehouse } from "./warehouse.ts";

export const catalogService = defineService({
  name: "catalog",
  title: "Iceberg catalog",
  port: 8181,
  settings: catalogSettings,
  clusterPrefix: "",
  listenerPrefix: "listeners.https.",
  environmentPrefix: "CATALOG_",
  followsRole: true,
  groupSetting: "group.id",
  errorBody,
  start,
});

type Context = ServiceContext<typeof catalogSettings>;

const routes = [...namespaceRoutes, ...tableRoutes, ...viewRoutes];
const endpoints = routes.map(([method, path]) => `${method} /v1/{prefix}${path.replace(/:(\w+)/g, "{$1}")}`);
const describeRetryMs = 100;
const clusterMsMax = 20_000;

/** Waits for work on the catalog's topic. If it fails or takes too long, rejects with an error of this type. */
const withClusterTimeout = (work: Promise<void>, type: Parameters<typeof refusal>[0]): Promise<void> =>
  unlessAborted(work, AbortSignal.timeout(clusterMsMax)).catch((error: Error) => {
    throw refusal(type, `the Kafka cluster with the catalog's topic is unavailable: ${error.message}`);
  });

/**
 * Starts one instance: reads the topic, joins the election, and declares the routes. The topic has the namespaces and
 * each table's current metadata file. Any instance serves a GET, after reading the topic to its end. Other requests run
 * on the elected instance. If the catalog also serves the tables' files, it needs a signing key, from which it derives
 * the clients' S3 keys.
 */
async function start(context: Context): Promise<StartedService> {
  const { clock, cluster: client, fail: onError, http, logger, meter, random, rights, settings } = context;
  const warehouse = warehouseOf(context);
  const state = new CatalogState();
  const groupId = settings.get("group.id");
  const topic = await TopicTable.open({
    client,
    topic: settings.get("storage.topic"),
    replicationFactor: settings.get("storage.replication.factor"),
    replicationFactorMin: 1,
    transactionalId: groupId,
    onRecord: (record) => state.apply(record.keyText()!, record.valueText()),
    onError,
  });
  const changes = new ChangeQueue(context, topic);
  const identity = await identityOf(context).catch((error: unknown) => topic.close().then(() => Promise.reject(error)));
  const tableOwners = new TableOwners(identity, state, warehouse);
  const { admin, timers } = context;
  const inheritance = new Inheritance({
    admin,
    logger,
    timers,
    state,
    tableOwners,
    warehouse,
    change: (plan) => changes.store(plan),
  });
  const [url] = context.remoteUrls;
  assert(url !== undefined, "a service has a listener");
  const { hostname, port, protocol } = new URL(url);
  const address = { scheme: protocol.slice(0, -1), host: settings.get("host.name") || hostname, port: Number(port) };
  const joining = LeaderElection.join({
    client,
    groupId,
    address,
    sessionTimeoutMs: 10_000,
    onError,
    onLeader(leader) {
      changes.leadership.change(leader);
      if (leader?.isSelf) inheritance.begin(leader.signal);
    },
  });
  joining.catch(onError);
  const fileAccess = new FileAccess({ clock, owners: context.owners, rights, state, tableOwners, warehouse });
  const parts: CatalogParts = {
    fileAccess,
    splitCommits: new SplitCommits(clock),
    inheritance,
    tableOwners,
    audit: context.audit,
    clock,
    logger,
    random,
    rights,
    state,
    warehouse,
    write: (records) => changes.write(records),
  };
  const servesFiles = warehouse.servedBucket !== null;
  const defaults = { ...warehouse.addresses, ...(servesFiles && { [servesFilesProperty]: "true" }) };
  http.route("GET", "/v1/config", () => {
    const formerUrls = tableOwners.formerUrls.join();
    return {
      defaults: { ...defaults, ...((identity.isCopy || formerUrls !== "") && { [formerUrlsProperty]: formerUrls }) },
      overrides: { [listsByWriterProperty]: "true" },
      endpoints,
    };
  });
  serveClusterId(context);
  declareUnsupportedRoutes(http);
  declareFileRoutes(http, { access: fileAccess, warehouse, random });
  const needsSigningKey = (): boolean => servesFiles && !hasSigningKey(state);
  for (const [method, path, handle] of routes)
    http.route(method, `/v1${path}` as string, { body: method === "POST" ? "bytes" : "none" }, async (request) => {
      const run = () =>
        handle(new Call(request, rights), parts).catch((error: unknown) => Promise.reject(catalogErrorOf(error)));
      // The first request after serving was turned on goes to the writer, which stores the key for all instances.
      if (method !== "GET" || needsSigningKey())
        return changes.onLeader(request, async () => {
          if (needsSigningKey()) await changes.write([signingKeyRecord(random.bytes(32))]);
          return run();
        });
      // A reader must see every commit that any instance has confirmed.
      await withClusterTimeout(topic.readToEnd(), "ServiceUnavailable");
      return run();
    });
  meter.gauge("catalog_tables", "The tables of the catalog.", () => state.names("table").length);
  return {
    trouble: () => (changes.leadership.leader === null ? "no instance leads, so nothing can be committed" : null),
    async close() {
      await inheritance.close();
      await joining.then(
        (election) => election.close(),
        () => {},
      );
      await topic.close();
      warehouse.close();
    },
  };
}

async function identityOf({
  admin,
  isRehearsal,
  remoteUrls,
  settings,
  timers,
  urls,
}: Context): Promise<CatalogIdentity> {
  for (let attempt = 1; ; attempt++) {
    const { ancestors, error, id } = (await admin.describeTopics([settings.get("storage.topic")]))[0]!;
    if (error === null)
      return {
        topicId: id,
        isCopy: ancestors !== undefined,
        isRehearsal: await isRehearsal(),
        urls: [...new Set([...urls, ...remoteUrls])],
      };
    // Not every broker knows a new topic at once.
    if (!error.retriable || attempt * describeRetryMs >= clusterMsMax) throw error;
    await sleep(timers, describeRetryMs);
  }
}

/** Opens the folder or bucket that holds the tables. An invalid location refuses the start of the service. */
function warehouseOf({ random, settings }: Context): Warehouse {
  try {
    return new Warehouse(settings.get("warehouse"), Object.fromEntries(settings.givenTexts()), random);
  } catch (error) {
    throw error instanceof TableProblem ? new ServiceRefused(error.message, "Correct the setting warehouse.") : error;
  }
}

/** Runs the requests that change something on the elected instance, one after another. */
class ChangeQueue {
  readonly leadership: Leadership;
  readonly #context: Context;
  readonly #topic: TopicTable;
  /** The generation in which this instance has fenced all other writers. Null after a write with an unknown outcome. */
  #claimedGeneration: number | null = null;
  readonly #changes = new OneAtATime();

  constructor(context: Context, topic: TopicTable) {
    this.leadership = new Leadership(context.timers);
    this.#context = context;
    this.#topic = topic;
  }

  /**
   * Calls `run` if this instance leads, and otherwise forwards the request to the leader. A request that was forwarded
   * already is not forwarded again.
   */
  async onLeader(request: HttpRequest, run: () => Promise<unknown>): Promise<unknown> {
    const outcomeUnknown = (reason: string) =>
      refusal("CommitStateUnknown", `no response from the instance that leads, ${reason}`);
    let leader = await this.leadership.current();
    while (leader !== null) {
      if (leader.isSelf) return this.#enqueue(run, request.signal);
      if (request.headers[forwardHeader] !== undefined) break;
      const response = await forward(
        this.#context.peerFetch,
        leader.url,
        `${request.path}?${request.query}`,
        request,
        [delegationHeader],
        outcomeUnknown,
      );
      // Null means that the leader could not be reached, so the loop waits for another one.
      if (response !== null) return response;
      leader = await this.leadership.current(leader);
    }
    throw noLeader();
  }

  /**
   * Writes records to the topic. If that fails, its outcome is unknown. `#claimedGeneration` then stays null, which
   * makes the next change claim the topic again: that fences all other writers, and settles what the topic holds.
   */
  async write(records: readonly TableRecord[]): Promise<void> {
    const claimed = this.#claimedGeneration;
    this.#claimedGeneration = null;
    await withClusterTimeout(this.#topic.write(records), "CommitStateUnknown");
    this.#claimedGeneration = claimed;
  }

  /** Makes a change that no request has asked for. */
  async store(plan: () => readonly TableRecord[]): Promise<void> {
    await this.#enqueue(async () => {
      const records = plan();
      if (records.length > 0) await this.write(records);
    });
  }

  /** Calls `run` after all earlier changes have ended, and after this instance has fenced the other writers. */
  #enqueue(run: () => Promise<unknown>, signal?: AbortSignal): Promise<unknown> {
    const turn = async (): Promise<unknown> => {
      const { leader } = this.leadership;
      if (leader?.isSelf !== true || signal?.aborted) throw noLeader();
      if (this.#claimedGeneration !== leader.generation)
        await withClusterTimeout(this.#topic.claimWrites(), "ServiceUnavailable");
      this.#claimedGeneration = leader.generation;
      return run();
    };
    return this.#changes.run(turn);
  }
}

const noLeader = () => refusal("ServiceUnavailable", "no instance of the catalog leads; try again in a moment");
