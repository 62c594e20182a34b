// The catalog as a service. Every instance answers reads; one is elected to write, and fences those before it.

import { assert, sleep } from "@blumfeld/core/base";
import { TableProblem } from "@blumfeld/iceberg/format";
import {
  defineService,
  LeaderElection,
  type ServiceContext,
  ServiceRefused,
  type StartedService,
  serveClusterId,
  TopicTable,
} from "@blumfeld/service";
import { formerUrlsProperty, listsByWriterProperty, servesFilesProperty } from "../stores/index.ts";
import { Call, type CatalogParts } from "./call.ts";
import { ChangeQueue, clusterMsMax, withClusterTimeout } from "./change-queue.ts";
import { catalogErrorOf, errorBody } from "./errors.ts";
import { FileAccess } from "./file-access.ts";
import { declareFileRoutes } from "./files/file-routes.ts";
import { Inheritance } from "./inheritance.ts";
import { namespaceRoutes } from "./namespace-routes.ts";
import { catalogSettings } from "./settings.ts";
import { SplitCommits } from "./split-commits.ts";
import { CatalogState, type Name } from "./state.ts";
import { hasSigningKey, signingKeyRecord } from "./table-keys.ts";
import { type CatalogIdentity, TableOwners } from "./table-owners.ts";
import { tablePath, tableRoutes } from "./table-routes.ts";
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

function tableOf(call: Call): Name {
  try {
    return call.table;
  } catch (error) {
    throw catalogErrorOf(error);
  }
}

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
  const changes = new ChangeQueue(context, topic, state);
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
      const call = new Call(request, rights);
      const run = () => handle(call, parts).catch((error: unknown) => Promise.reject(catalogErrorOf(error)));
      // The first request after serving was turned on goes to the writer, which stores the key for all instances.
      if (method !== "GET" || needsSigningKey()) {
        const isCommit = method === "POST" && path === tablePath && !needsSigningKey();
        return changes.onLeader(request, isCommit ? tableOf(call) : null, async () => {
          if (needsSigningKey()) await changes.write([signingKeyRecord(random.bytes(32))]);
          return run();
        });
      }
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
