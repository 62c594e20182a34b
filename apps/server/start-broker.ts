// Starts one node in this process and returns a handle to stop it. Programs that embed a broker call it, and so does `blum start`.

import type { BrokerLoggers, CoreUse, KeyFiles } from "@blumfeld/broker";
import type { UnreachablePeers } from "@blumfeld/broker/peers";
import type { Logger } from "@blumfeld/core/base";
import { crc32cIsNative } from "@blumfeld/core/model";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { silentLogger } from "@blumfeld/host/logging";
import { MetricRegistry } from "@blumfeld/host/metrics";
import { systemRandom } from "@blumfeld/host/process";
import { type FirstAccess, firstAccessRecords, type ScramUserSpecification } from "./first-access.ts";
import type { FirstTopic } from "./first-topics.ts";
import { startMetricsPage } from "./metrics-page.ts";
import { type RunningNode, startNode } from "./node.ts";
import type { OpeningProgress } from "./opening-progress.ts";
import { configureNode, hasBothLoopbacks, type NodeOptions } from "./options.ts";

export interface StartOptions extends NodeOptions {
  /** Users and ACLs for a new cluster. Ignored if the cluster exists already. */
  readonly firstAccess?: FirstAccess;
  /** SCRAM users. Those that were added, changed or removed here since the last start are so in the cluster too. */
  readonly declaredUsers?: readonly ScramUserSpecification[];
  /** Keys outside the data directory, which an administrator's backup or standby may copy over TLS. */
  readonly keyFiles?: KeyFiles;
  /** Set by `blum start`. The broker then has its thread to itself, and reports when CPU time limits it. */
  readonly coreUse?: CoreUse;
  /** Topics that the broker creates before it is ready. Those that exist stay as they are. */
  readonly topics?: readonly FirstTopic[];
  /** Receives the node's log. Default: a silent logger. */
  readonly logger?: Logger;
  /** The loggers of `createProcessLogger`, so that Kafka's tools can change their levels while the node runs. */
  readonly loggers?: BrokerLoggers;
  /** The address that serves /metrics, /metrics/kminion, /health, /in-sync and /live. Default: none. */
  readonly metrics?: { readonly host: string; readonly port: number } | null;
  /** Called while the node opens its logs, with the number of logs that are open. Opening them takes long only after an unclean stop. */
  readonly onProgress?: (progress: OpeningProgress) => void;
  /**
   * The address of a Schema Registry that the program starts beside the broker, or null while the registry is not ready. The broker can check the records of
   * topics by the schemas in it. Not used if `confluent.schema.registry.url` is set.
   */
  readonly schemaRegistryUrl?: (() => string | null) | undefined;
  /** Called when the node stops by itself because its metadata log or all of its disks failed. The node is already closing then. */
  readonly onFailure?: (error: unknown) => void;
}

export interface RunningBroker {
  /** `host:port` for clients, as in `bootstrap.servers`. */
  readonly bootstrap: string;
  readonly host: string;
  readonly port: number;
  /** The port for other controllers and for `--bootstrap-controller`. */
  readonly controllerPort: number;
  readonly nodeId: number;
  readonly clusterId: string;
  /** The directory with the node's data. Null with memory storage. */
  readonly dataDirectory: string | null;
  readonly metricsUrl: string | null;
  /** The current settings. They change when a client alters the broker's configuration. */
  readonly settings: BrokerSettings;
  /** Every broker that is registered in the cluster, fenced or not, with the addresses that it advertises. */
  registeredBrokers(): { nodeId: number; endpoints: { host: string; port: number }[] }[];
  /** The metrics as Prometheus text, as /metrics serves them. */
  metrics(): Promise<string>;
  /** Closes connections, writes everything to disk and marks the shutdown as clean. Further calls have no effect. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a broker. Resolves when clients can connect. Rejects with SettingsRefused or StartRefused, whose messages say what to do.
 * @example await using broker = await startBroker({ storage: "memory", port: 0 });
 */
export async function startBroker(options: StartOptions = {}): Promise<RunningBroker> {
  const logger = options.logger ?? silentLogger;
  const { settings, warnings } = configureNode(options);
  for (const warning of warnings) logger.warn({ setting: warning.name }, warning.message);
  const registry = new MetricRegistry();
  const isInMemory = options.storage === "memory";
  const onFailure = (error: unknown): void => {
    logger.error(
      { err: error },
      "the node stops: its metadata or its disks failed, so it cannot acknowledge anything more",
    );
    options.onFailure?.(error);
    if (started === null) failedStart ??= { error };
    else close().catch((err: unknown) => logger.error({ err }, "the node did not close cleanly"));
  };
  let started: RunningNode | null = null;
  let failedStart = null as { readonly error: unknown } | null;
  // The metrics page starts before the node, so that a long recovery can be watched.
  const kminion = new MetricRegistry();
  const registries = { registry, kminion };
  let peers: Pick<UnreachablePeers, "list"> | null = null;
  const watched = { started: () => started, unreachable: () => peers?.list() ?? [] };
  const page = options.metrics == null ? null : await startMetricsPage(options.metrics, registries, watched);
  const { firstAccess, loggers, onProgress, schemaRegistryUrl } = options;
  const firstRecords = firstAccess === undefined ? [] : firstAccessRecords(firstAccess, systemRandom);
  const parts = {
    settings,
    isInMemory,
    bothLoopbacks: hasBothLoopbacks(options),
    logger,
    loggers,
    ...registries,
    firstRecords,
    keyFiles: options.keyFiles,
    coreUse: options.coreUse,
    topics: options.topics,
    declaredUsers: options.declaredUsers,
    onFailure,
    onProgress,
    schemaRegistryUrl,
    onPeers(unreachable: Pick<UnreachablePeers, "list">) {
      peers = unreachable;
    },
  };
  const node = await startNode(parts).catch(async (error: unknown) => {
    await page?.close();
    throw error;
  });
  started = node;
  if (!crc32cIsNative())
    logger.warn(
      { package: "@node-rs/crc32" },
      "no native checksum is installed for this platform: records are checked in JavaScript, which is several times slower",
    );
  let closing: Promise<void> | null = null;
  const close = (): Promise<void> => {
    closing ??= Promise.all([page?.close(), node.close()]).then(() => {});
    return closing;
  };
  if (failedStart !== null) {
    await close();
    throw failedStart.error;
  }
  return {
    bootstrap: node.bootstrap,
    host: node.host,
    port: node.port,
    controllerPort: node.controllerPort,
    nodeId: settings.shape.nodeId,
    clusterId: node.clusterId,
    dataDirectory: isInMemory ? null : settings.shape.logDirectories[0]!,
    metricsUrl: page?.url ?? null,
    settings,
    registeredBrokers: node.registeredBrokers,
    metrics: () => registry.render(),
    close,
    [Symbol.asyncDispose]: close,
  };
}
