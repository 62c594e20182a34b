// The service with ksqlDB's REST API. It reads its settings and its commands, and runs headless or takes statements.

import { ReplicaRepair } from "@blumfeld/core/balance";
import { defineService, type Service, ServiceRefused, type StartedService } from "@blumfeld/service";
import { errorBody, mediaTypes } from "../api/index.ts";
import { errorText, SqlError } from "../base/errors.ts";
import { builtInFunctions } from "../functions/index.ts";
import { commandTopicOf, configTopicOf } from "./base/names.ts";
import { type Context, olderNames, type ServerSettings, serverSettings } from "./base/server-settings.ts";
import { serverPropertiesOf, streamsPrefixes } from "./base/streams-settings.ts";
import { commandReplicasDefault, ensureCommandTopic } from "./command-topic.ts";
import { CommandLog } from "./commands/command-log.ts";
import { QueryFreshness } from "./freshness.ts";
import { headlessCatalog, headlessDefaults } from "./headless.ts";
import { type CloseOnStop, serveStatements } from "./interactive.ts";
import { declareMetrics, visibleMetrics } from "./metrics.ts";
import { declareNoticeRoutes } from "./notice-routes.ts";
import { Applications } from "./queries/applications.ts";
import type { ServerParts } from "./queries/parts.ts";
import { PersistentQueries } from "./queries/persistent-queries.ts";
import { ProcessingLog } from "./queries/processing-log.ts";
import { QueryNotices } from "./queries/query-notices.ts";
import { StateFolder } from "./queries/state-folder.ts";
import { Peers } from "./reads/peers.ts";
import { functionsIn } from "./user-modules.ts";
import { Permissions } from "./users/permissions.ts";
import { ServiceClients } from "./users/service-clients.ts";

export const ksqlService: Service<ServerSettings> = defineService({
  name: "ksql",
  title: "ksqlDB",
  port: 8088,
  settings: serverSettings,
  olderNames,
  clusterPrefix: "",
  listenerPrefix: "listeners.https.",
  partPrefixes: streamsPrefixes,
  environmentPrefix: "KSQL_",
  followsRole: true,
  mediaTypes,
  errorBody,
  async start(context) {
    const parts: Parameters<CloseOnStop>[0][] = [];
    const close = async () => {
      for (const part of parts.splice(0).reverse())
        await part
          .close()
          .catch((err: unknown) => context.logger.warn({ err }, "a part of the server did not close cleanly"));
    };
    try {
      return { ...(await start(context, (part) => parts.push(part))), close };
    } catch (error) {
      await close();
      throw error instanceof SqlError ? new ServiceRefused(errorText(error), "", error) : error;
    }
  },
});

/**
 * Checks the settings, and returns what follows from them alone. This runs before anything is created on the cluster.
 */
function checkedConfiguration(context: Context) {
  const { logger, settings } = context;
  const serviceId = settings.get("ksql.service.id") ?? "";
  if (!/^[\w.-]{1,60}$/.test(serviceId))
    throw new ServiceRefused(
      `ksql.service.id is '${serviceId}'`,
      "Use 1 to 60 letters, digits, dots, hyphens and underscores.",
    );
  const advertised = settings.get("ksql.advertised.listener") ?? "";
  if (advertised !== "" && !/^https?:\/\/[^/@]+\/?$/.test(advertised))
    throw new ServiceRefused(
      `ksql.advertised.listener is '${advertised}'`,
      "Write it as http://HOST:PORT or https://HOST:PORT.",
    );
  const own = serverPropertiesOf(settings.givenTexts(), settings.unknown);
  const warn = (message: string) => logger.warn({}, message);
  own.warnings.forEach(warn);
  const folder = settings.get("ksql.udfs.enabled") ? (settings.get("ksql.extension.dir") ?? "") : "";
  const functions = folder === "" ? builtInFunctions : functionsIn(folder, warn);
  return { serviceId, own, functions, serviceClients: new ServiceClients(context) };
}

/**
 * Reads the stored commands, and starts the parts that both kinds of server have. Each part is registered with
 * `closing` as soon as it exists, so that a start that fails closes it too.
 */
async function start(context: Context, closing: CloseOnStop): Promise<Omit<StartedService, "close">> {
  const { admin, logger, random, settings, timers } = context;
  const { own, ...configuration } = checkedConfiguration(context);
  const isHeadless = Boolean(settings.get("ksql.queries.file"));
  const topic = (isHeadless ? configTopicOf : commandTopicOf)(configuration.serviceId);
  const replicas = settings.get("ksql.internal.topic.replicas");
  const inSyncMin = settings.get("ksql.internal.topic.min.insync.replicas");
  await ensureCommandTopic(admin, topic, { replicas, inSyncMin });
  closing(new ReplicaRepair({ admin, logger, timers, topic, replicationFactor: replicas ?? commandReplicasDefault }));
  const log = new CommandLog({ ...context.cluster, logger }, topic);
  closing(log);
  // A server that cannot read all commands still starts, and runs the queries of those that it has read.
  await log.start().catch((error: unknown) => {
    if (log.failure === null || isHeadless) throw error;
  });
  log.keepSnapshots();
  const { error, id } = (await admin.describeTopics([topic]))[0]!;
  if (error !== null) throw error;
  const stateFolder = new StateFolder(
    settings.get("ksql.streams.state.dir") ?? "",
    `${configuration.serviceId}-${id}`,
    random.bytes(6).toString("hex"),
  );
  closing(stateFolder);
  const processingLog = new ProcessingLog(context, context.hasLogin);
  closing(processingLog);
  await processingLog.start();
  const notices = new QueryNotices(context, configuration.serviceId);
  closing(notices);
  const shared = {
    ...configuration,
    context,
    stateFolder,
    processingLog,
    notices,
    clientId: `ksql-${stateFolder.id}`,
    permissions: new Permissions(context),
  };
  const parts: ServerParts = { ...shared, applications: new Applications(shared, own.streams) };
  const queries = new PersistentQueries(parts);
  closing(queries);
  declareMetrics(parts, queries);
  declareNoticeRoutes(parts, queries);
  const peers = new Peers(parts);
  const freshness = new QueryFreshness(parts, queries, log.history, peers);
  closing(freshness);
  freshness.start();
  const common: Omit<StartedService, "close"> = {
    trouble: () => (log.failure === null ? null : errorText(log.failure)),
    metricsFor: (user, text) => visibleMetrics(parts, queries, user, text),
  };
  // A headless server takes no statements, and only runs the queries of its script.
  if (!isHeadless) return { ...common, ...(await serveStatements({ parts, log, queries, own, peers }, closing)) };
  const wanted = { catalog: await headlessCatalog(parts, log, headlessDefaults(own)), createdAt: new Map() };
  await queries.removeOldState(wanted);
  queries.follow(wanted);
  closing(peers);
  peers.startWhenNeeded([...wanted.catalog.queries.keys()]);
  return common;
}
