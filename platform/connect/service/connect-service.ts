// Kafka Connect's worker as a service: its settings and REST API on any Kafka cluster. Several workers share the connectors, also with workers written in Java.

import { FileDisk } from "@blumfeld/host/disk";
import { confineRedirects } from "@blumfeld/host/http";
import {
  defineService,
  HttpError,
  type Service,
  type ServiceContext,
  type StartedService,
  serveSecrets,
} from "@blumfeld/service";
import { NoticeStore } from "@blumfeld/service/notices";
import type { Config } from "../api/connector.ts";
import {
  ConnectorLogs,
  declareFreshnessMetrics,
  declareNoticeMetrics,
  declareRoutes,
  Forwarding,
  LoggerLevels,
  metricsFor,
  type RestParts,
  workerLoggers,
} from "../rest/index.ts";
import { connectBudgets } from "../rights/budgets.ts";
import { ConnectorRights } from "../rights/connector-rights.ts";
import { rehearsalReason, rehearsalRuntime } from "../runtime/rehearsal-runtime.ts";
import { storageKinds } from "../settings/storage-topics.ts";
import type { Verifier } from "../verify/verifier.ts";
import { type ConfigLog, ConfigMemory, openConfigTopic } from "./config-log.ts";
import { createConnectors } from "./connector-files.ts";
import { openNoticeFile } from "./notice-file.ts";
import type { CreateRuntime, DryRun, PluginLibrary } from "./parts.ts";
import { type ConnectSettings, connectSettings } from "./settings.ts";
import { openStatusTopic, type StatusLog, statusMemory } from "./status-log.ts";
import { Worker } from "./worker.ts";
import { LonelyGroup, protocolsFor, WorkerGroup, type WorkersGroup } from "./worker-group.ts";
import { textsOf, workerTopic } from "./worker-topics.ts";

/** The version of Kafka Connect that the REST API reports. This service has the REST API and the internal topics of that version. */
const apiVersion = "4.3.1";

export interface ConnectServiceParts {
  /** Creates the library of plug-ins. `workerConfig` is the worker's properties, with placeholders replaced. */
  readonly plugins: (workerConfig: Config) => PluginLibrary;
  readonly createRuntime: CreateRuntime;
  readonly dryRun: DryRun;
  readonly createVerifier: (worker: Config, connectorRights: ConnectorRights) => Promise<Verifier>;
}

type Context = ServiceContext<ConnectSettings>;

/**
 * Creates the service that runs a Connect worker. `parts`: what the worker consists of, such as its library of plug-ins. This can be a function, because the
 * parts may depend on the worker's settings, which are known only when the service starts.
 */
export function connectServiceWith(
  parts: ConnectServiceParts | ((context: Context) => Promise<ConnectServiceParts>),
): Service<ConnectSettings> {
  return defineService({
    name: "connect",
    title: "Kafka Connect",
    port: 8083,
    settings: connectSettings,
    clusterPrefix: "",
    // Settings that begin with these prefixes are for parts of the worker: for its converters, for the Kafka clients of its tasks, and for the three topics
    // that it creates.
    partPrefixes: [
      ...["key.converter.", "value.converter.", "header.converter."],
      "schema.registry.",
      ...["producer.", "consumer.", "admin."],
      ...["config.storage.", "offset.storage.", "status.storage."],
    ],
    olderListener: { host: "rest.host.name", port: "rest.port" },
    listenerPrefix: "listeners.https.",
    groupSetting: "group.id",
    environmentPrefix: "CONNECT_",
    followsRole: true,
    start: async (context) => start(context, typeof parts === "function" ? await parts(context) : parts),
  });
}

async function start(context: Context, parts: ConnectServiceParts): Promise<StartedService> {
  const { clock, random, settings, timers } = context;
  const url = addressOf(context);
  const workerConfig = textsOf(settings);
  const plugins = parts.plugins(workerConfig);
  const { admin, audit, cluster, owners, rights } = context;
  const secrets = serveSecrets(context);
  const connectorRights = new ConnectorRights({
    admin,
    cluster,
    owners,
    rights,
    secrets,
    plugins,
    worker: workerConfig,
  });
  const isAlone = settings.get("offset.storage.file.filename") !== null;
  const loggers = new LoggerLevels(clock, context.loggers);
  const logs = new ConnectorLogs(clock, (name) => worker.ownerOf(name));
  const lines = logs.keeping(context.logger);
  const logger = loggers.logger(workerLoggers.herder, lines);
  const worker: Worker = new Worker({
    clock,
    random,
    timers,
    logger,
    facts: factsOf(context, url),
    leader: {
      setTaskConfigs: (...all) => forwarding.leaderCalls.setTaskConfigs(...all),
      fence: (connector) => forwarding.leaderCalls.fence(connector),
    },
    connectorOf: (config: Config) => plugins.connector(config["connector.class"] ?? ""),
    shareAgain: (reason) => group.shareAgain(reason),
    onLoggerLevel: (namespace, level) => void loggers.set(namespace, loggers.levelNamed(level) ?? "INFO"),
  });
  const signatureAlgorithm = settings.get("inter.worker.signature.algorithm") ?? "";
  const forwarding = new Forwarding({ worker, timers, signatureAlgorithm, peerFetch: context.peerFetch });
  const closers: (() => Promise<void> | void)[] = [() => secrets.close()];
  if (context.hasLogin || workerConfig["blumfeld.connector.hosts"]) closers.push(confineRedirects());
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  let group!: WorkersGroup;
  try {
    // These parts are opened at the same time, because each of them waits for the cluster several times.
    const opening = [
      kept(closers, isAlone ? new ConfigMemory((record) => worker.onRecord(record)) : openConfigs(context, worker)),
      kept(closers, openStatuses(context, worker)),
      kept(
        closers,
        parts.createRuntime({
          workerConfig,
          cluster,
          admin,
          connectorRights,
          listener: worker.listener,
          notices: () => worker.currentNotices(),
          clock,
          random,
          timers,
          logger: loggers.logger(workerLoggers.tasks, lines),
          meter: context.meter,
        }),
      ),
      admin.describeCluster(),
    ] as const;
    await Promise.allSettled(opening);
    const [configLog, statusLog, runtime, { clusterId }] = await Promise.all(opening);
    const isRehearsal = await context.isRehearsal();
    worker.begin(configLog, statusLog, isRehearsal ? rehearsalRuntime(runtime, worker.listener) : runtime);
    group = isAlone ? new LonelyGroup(worker, url, clock) : groupOf(context, worker, url, loggers);
    closers.push(() => group.close());
    // The closers run in reverse order, so the worker stops its tasks before it leaves the group. Otherwise other workers would start these tasks while they
    // still run here.
    closers.push(() => worker.close());
    let verifier: Promise<Verifier> | undefined;
    closers.push(async () => (await verifier)?.close());
    const rest: RestParts = {
      clock,
      worker,
      plugins,
      audit,
      budgets: connectBudgets((name) => settings.get(name)),
      connectorRights,
      owners,
      rights,
      asksForLogin: settings.get("authentication.method") !== "NONE",
      isRehearsal,
      async dryRun(config, owner) {
        if (isRehearsal) throw new HttpError(409, rehearsalReason);
        return await parts.dryRun(config, owner, { workerConfig, connectorRights });
      },
      verifier() {
        verifier ??= parts.createVerifier(workerConfig, connectorRights).catch((error: unknown) => {
          // Otherwise every later request, and the worker's end, would fail with this error.
          verifier = undefined;
          throw error;
        });
        return verifier;
      },
      loggers,
      logs,
      forwarding: isAlone ? null : forwarding,
      clusterId: clusterId ?? "",
      storageTopics: isAlone ? [] : storageKinds.map((kind) => settings.get(`${kind}.storage.topic`) ?? ""),
      version: apiVersion,
      signatureAlgorithms: settings.get("inter.worker.verification.algorithms"),
      topicTracking: {
        isOn: settings.get("topic.tracking.enable"),
        mayReset: settings.get("topic.tracking.allow.reset"),
      },
    };
    declareRoutes(context.http, rest);
    declareNoticeMetrics(context.meter, worker);
    declareFreshnessMetrics(context.meter, rest);
    const joined = group.join();
    const files = settings.get("blumfeld.connector.files");
    void joined.then(() => createConnectors(files, rest, logger)).catch(context.fail);
    return { close, trouble: () => null, metricsFor: (user, text) => metricsFor(rest, user, text) };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Resolves with the part of the worker once it is open, and notes that the part has to be closed at the end. */
async function kept<Part extends { close(): Promise<void> }>(
  closers: (() => Promise<void> | void)[],
  opening: Promise<Part> | Part,
): Promise<Part> {
  const part = await opening;
  closers.push(() => part.close());
  return part;
}

function factsOf({ settings }: Context, url: string) {
  const { host } = new URL(url);
  return {
    workerId: host,
    isAlone: settings.get("offset.storage.file.filename") !== null,
    isExactlyOnce: isExactlyOnce(settings),
    tracksTopics: settings.get("topic.tracking.enable"),
    sessionKeyMsMax: settings.get("inter.worker.key.ttl.ms"),
    sessionKeyBytes: (settings.get("inter.worker.key.size") ?? 256) / 8,
    sessionKeyAlgorithm: settings.get("inter.worker.key.generation.algorithm") ?? "",
  };
}

const isExactlyOnce = (settings: Context["settings"]): boolean =>
  settings.get("exactly.once.source.support")?.toLowerCase() === "enabled";

/** Returns the address at which the other workers reach this one, with a slash at the end. */
function addressOf({ remoteUrls, settings }: Context): string {
  const scheme = settings.get("rest.advertised.listener");
  const url = new URL(remoteUrls.find((one) => one.startsWith(`${scheme}:`)) ?? remoteUrls[0]!);
  const host = settings.get("rest.advertised.host.name");
  if (host !== null && host !== "") url.hostname = host;
  const port = settings.get("rest.advertised.port");
  if (port !== null) url.port = String(port);
  return url.href;
}

function openConfigs(context: Context, worker: Worker): Promise<ConfigLog> {
  const { cluster, fail, logger, settings } = context;
  return openConfigTopic({
    ...workerTopic("config", settings),
    client: cluster,
    logger,
    transactionalId: isExactlyOnce(settings) ? `connect-cluster-${settings.get("group.id")}` : null,
    onRecord: (record) => worker.onRecord(record),
    onError: fail,
  });
}

async function openStatuses({ clock, cluster, fail, logger, settings }: Context, worker: Worker): Promise<StatusLog> {
  const options = { clock, logger, exists: (connector: string) => worker.config.connectors.has(connector) };
  const file = settings.get("offset.storage.file.filename");
  if (file === null)
    return openStatusTopic({ ...workerTopic("status", settings), client: cluster, onError: fail }, options);
  return statusMemory(
    file === "" ? NoticeStore.inDocument(null, options) : openNoticeFile(new FileDisk(), file, options),
  );
}

function groupOf(context: Context, worker: Worker, url: string, loggers: LoggerLevels): WorkerGroup {
  const { clock, cluster, fail, settings, timers } = context;
  return new WorkerGroup({
    client: cluster,
    url,
    clock,
    timers,
    logger: loggers.logger(workerLoggers.group, context.logger),
    groupId: settings.get("group.id") ?? "",
    sessionTimeoutMs: settings.get("session.timeout.ms"),
    heartbeatIntervalMs: settings.get("heartbeat.interval.ms"),
    rebalanceTimeoutMs: settings.get("rebalance.timeout.ms"),
    delayMsMax: settings.get("scheduled.rebalance.max.delay.ms"),
    protocols: protocolsFor(settings.get("connect.protocol") ?? ""),
    worker,
    onError: fail,
  });
}
