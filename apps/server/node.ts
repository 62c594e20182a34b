// Composes one node in either role or both: disks, metadata, logs, broker. The order of the start keeps clients from seeing a node that is not ready; the stop
// is the reverse.
//
// Start: lock the directories → bind the controller's listeners → replay the metadata log, join the quorum and answer on those listeners →
//        catch up with the cluster's metadata → open the logs → bind the clients' listeners → register the broker and wait until its own
//        metadata shows the registration → take up partitions → unfence → ready.
// Stop:  hand over partitions → close the listeners, finish appends → close the logs and mark them clean → close the controller's listeners →
//        close the metadata log → release the locks.

import { isDeepStrictEqual } from "node:util";
import {
  Broker,
  type BrokerLoggers,
  type CoreUse,
  followMovedReplica,
  type KeyFiles,
  leaderlessLogs,
  named,
  PublishedPorts,
  takeDirectoryOffline,
} from "@blumfeld/broker";
import { TopicWriter, type TopicWriterParts } from "@blumfeld/broker/audit";
import { ControllerServer } from "@blumfeld/broker/controller/listener";
import { registerKminionMetrics } from "@blumfeld/broker/kminion";
import { ForeignCluster, MetadataNode, newIncarnationId } from "@blumfeld/broker/metadata";
import {
  type PeerAddress,
  PeerConnections,
  type Peers,
  type PeerTimes,
  UnreachablePeers,
} from "@blumfeld/broker/peers";
import {
  type Clock,
  type Disk,
  DiskError,
  type Logger,
  type Network,
  type Random,
  type Timers,
  type Uuid,
} from "@blumfeld/core/base";
import type { RegisteredEndpoint } from "@blumfeld/core/controller";
import { type LogConfig, LogDirectoryProblem, LogManager, type LogManagerOptions } from "@blumfeld/core/log";
import {
  type BrokerSettings,
  cordonedDirectories,
  formatHostAndPort,
  type SecurityProtocol,
  securityProtocols,
} from "@blumfeld/core/model/settings";
import type { MetadataRecordInit } from "@blumfeld/core/protocol";
import type { Storage } from "@blumfeld/core/quorum";
import type { RemoteStorage } from "@blumfeld/core/tiering";
import { brokerDisk, MemoryDisk } from "@blumfeld/host/disk";
import type { MetricRegistry } from "@blumfeld/host/metrics";
import {
  clientOriginOf,
  containerLinks,
  machineName,
  systemClock,
  systemCpu,
  systemRandom,
  systemTimers,
} from "@blumfeld/host/process";
import { type TcpLimits, TcpNetwork } from "@blumfeld/host/transport";
import { addressRefused, diskRefused, StartRefused } from "./base/start-refused.ts";
import { brokerConfigFrom } from "./broker-config.ts";
import { BrokerHealth, type BrokerHealthParts, type Trouble } from "./broker-health.ts";
import { replicasOutOfSync, showControllerMetrics } from "./controller-metrics.ts";
import { watchCore } from "./core-watch.ts";
import { applyDeclaredUsers } from "./declared-users.ts";
import { DiskReserves } from "./disk-reserves.ts";
import type { ScramUserSpecification } from "./first-access.ts";
import { createFirstTopics, type FirstTopic } from "./first-topics.ts";
import { followLogSettings } from "./follow-log-settings.ts";
import { guardedClock } from "./guarded-clock.ts";
import { cleanerSettingsFrom, logConfigFrom } from "./log-config.ts";
import { showLogMetrics, showVolumeMetrics } from "./log-metrics.ts";
import { openMetadataLog } from "./metadata-log.ts";
import { followOpening, type OpeningProgress } from "./opening-progress.ts";
import { adoptPendingFolders } from "./recovery/adopt-folders.ts";
import { remoteStorageFrom } from "./remote-storage.ts";
import { schemaValidatorFrom } from "./schema-validator.ts";
import { type NodeSecurity, nodeSecurityFrom } from "./security.ts";
import { openNodeStorage } from "./storage.ts";
import { warnOfUnfinishedRestore } from "./unfinished-restore.ts";

export interface NodeParts {
  readonly settings: BrokerSettings;
  readonly isInMemory: boolean;
  readonly bothLoopbacks?: boolean | undefined;
  readonly logger: Logger;
  readonly loggers?: BrokerLoggers | undefined;
  readonly keyFiles?: KeyFiles | undefined;
  readonly coreUse?: CoreUse | undefined;
  readonly registry: MetricRegistry;
  /**
   * The registry for the metrics that have the same names as in KMinion, a Prometheus exporter for Kafka. If it is missing, these metrics are not collected.
   */
  readonly kminion?: MetricRegistry | undefined;
  /** Called when the metadata log or all log directories have failed, because the node can then acknowledge nothing more. */
  readonly onFailure: (error: unknown) => void;
  /** Metadata records that a new cluster starts with. Ignored if the directories are formatted. */
  readonly firstRecords?: readonly MetadataRecordInit[] | undefined;
  readonly declaredUsers?: readonly ScramUserSpecification[] | undefined;
  readonly topics?: readonly FirstTopic[] | undefined;
  /** A clock, disk and network to use instead of the machine's, for example in a simulation. */
  readonly ports?: NodePorts | undefined;
  /** The remote storage to use instead of the one that the settings name. */
  readonly remoteStorage?: RemoteStorage | undefined;
  /** Receives the broker before it starts, so that a simulation or a test can inspect it. */
  readonly onBroker?: ((broker: Broker) => void) | undefined;
  readonly onProgress?: ((progress: OpeningProgress) => void) | undefined;
  /** Receives the list of unreachable nodes before the start, which may wait for these nodes. */
  readonly onPeers?: ((unreachable: Pick<UnreachablePeers, "list">) => void) | undefined;
  /**
   * Returns the address of a Schema Registry that the program starts beside the broker, or null while it is not ready. Not used if
   * `confluent.schema.registry.url` is set.
   */
  readonly schemaRegistryUrl?: (() => string | null) | undefined;
}

export interface NodePorts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly network: Network;
}

export interface RunningNode {
  readonly bootstrap: string;
  readonly host: string;
  readonly port: number;
  /** The port of the controller's first listener. */
  readonly controllerPort: number;
  readonly clusterId: string;
  replicasOutOfSync(): number;
  /** What keeps the broker from leading. */
  troubles(): Trouble[];
  registeredBrokers(): { nodeId: number; endpoints: { host: string; port: number }[] }[];
  close(): Promise<void>;
  /** Creates those topics that do not exist, without waiting for more brokers. Rejects with StartRefused. */
  createTopics(topics: readonly FirstTopic[]): Promise<void>;
}

/** Starts the node. Rejects with StartRefused if the user can fix the cause. Everything opened so far is closed first. */
export async function startNode(parts: NodeParts): Promise<RunningNode> {
  parts.settings.paceHousekeeping(parts.ports?.timers ?? systemTimers);
  const closers: (() => void | Promise<void>)[] = [];
  const closeAll = async (): Promise<void> => {
    // If one part fails to close, close the others all the same: a lock that stays would block the next start.
    for (const closer of closers.splice(0).reverse()) {
      try {
        await closer();
      } catch (error) {
        parts.logger.error({ err: error }, "a part of the node did not close cleanly");
      }
    }
  };
  try {
    return { ...(await composeNode(parts, closers)), close: closeAll };
  } catch (error) {
    await closeAll();
    throw reported(error);
  }
}

function reported(error: unknown): unknown {
  if (error instanceof LogDirectoryProblem) return new StartRefused("directory-in-use", error.message, "", error);
  if (error instanceof ForeignCluster)
    return new StartRefused(
      "directory-foreign",
      error.message,
      "set controller.quorum.voters or controller.quorum.bootstrap.servers to the controllers of that cluster, or format empty directories with the id of the other cluster",
      error,
    );
  return diskRefused(error);
}

type Closers = (() => void | Promise<void>)[];

interface Composition {
  readonly parts: NodeParts;
  readonly closers: Closers;
  readonly ports: Ports;
  readonly reserves: DiskReserves;
  readonly storage: Storage;
  readonly incarnationId: Uuid;
  readonly network: Network;
  readonly security: NodeSecurity;
  readonly unreachable: UnreachablePeers;
}

async function composeNode(parts: NodeParts, closers: Closers): Promise<Omit<RunningNode, "close">> {
  const { isInMemory, logger, settings } = parts;
  const disk: Disk = parts.ports?.disk ?? (isInMemory ? new MemoryDisk() : brokerDisk());
  const machine = { clock: systemClock, timers: systemTimers, random: systemRandom, ...parts.ports, disk, logger };
  // A test or a simulation that sets its own clock means that the time has passed.
  if (machine.clock === systemClock) {
    const clock = guardedClock({ ...machine, meter: parts.registry }, settings.get("blumfeld.clock.leap.delay.ms"));
    closers.push(clock.close);
    machine.clock = clock;
  }
  const reserves = new DiskReserves(settings, machine, isInMemory);
  const ports = { ...machine, disk: reserves.disk };
  const { release, storage } = openNodeStorage(settings, ports, parts.firstRecords);
  closers.push(release);
  reserves.start();
  closers.push(() => reserves.close());
  const incarnationId = newIncarnationId(ports.random);
  const network: Network =
    parts.ports?.network ?? new TcpNetwork(tcpLimitsFrom(settings), undefined, parts.bothLoopbacks);
  let metadata: MetadataNode | null = null;
  const security = nodeSecurityFrom(settings, {
    ...ports,
    meter: parts.registry,
    image: () => metadata?.image ?? null,
  });
  closers.push(security.close);
  const unreachable = new UnreachablePeers(ports);
  parts.onPeers?.(unreachable);
  const composition = { parts, closers, ports, reserves, storage, incarnationId, network, security, unreachable };
  const { controllerServer, node } = await composeMetadata(composition, (made) => {
    metadata = made;
  });
  const { isBroker, nodeId } = settings.shape;
  showControllerMetrics(node, nodeId, parts.registry, ports.timers);
  const { broker, health } = isBroker ? await composeBroker(composition, node) : { broker: null, health: null };
  openAudit(composition, node, broker);
  if (isBroker && parts.topics !== undefined) await createFirstTopics(node, parts.topics, ports);
  if (isBroker) warnOfUnfinishedRestore(node.image, parts.logger);
  const { clusterId } = storage;
  const controllerPort = controllerServer?.port ?? 0;
  const { host, port } = broker === null ? { host: "127.0.0.1", port: controllerPort } : boundAddress(broker, settings);
  const address = { host, port, controllerPort, bootstrap: formatHostAndPort(host, port) };
  const registeredBrokers = () =>
    [...node.image.cluster.brokers.values()].map(({ endpoints, id }) => ({
      nodeId: id,
      endpoints: [...endpoints.values()],
    }));
  return {
    createTopics: (topics) => createFirstTopics(node, topics, ports, 0),
    ...address,
    clusterId,
    registeredBrokers,
    replicasOutOfSync: () => replicasOutOfSync(node.image, nodeId),
    troubles: () => health?.troubles() ?? [],
  };
}

function watchHealth(parts: BrokerHealthParts): BrokerHealth {
  const { broker, node } = parts;
  const health = new BrokerHealth(parts);
  node.health = () => health.report();
  const { healing, replication } = broker.parts;
  healing.onFitness = () => node.heartbeatNow();
  if (replication !== null) replication.unreachableLeaders.onFound = () => node.heartbeatNow();
  return health;
}

/** Starts to write the audit log. Every node writes its own events to the audit topic. A controller without the broker role sends them to the brokers. */
function openAudit(composition: Composition, node: MetadataNode, broker: Broker | null): void {
  const { closers, parts, ports, security } = composition;
  const { interBrokerListenerName, nodeId } = parts.settings.shape;
  const addressOf = (id: number): PeerAddress | null => {
    const endpoint = node.image.cluster.broker(id)?.endpoints.get(interBrokerListenerName ?? "");
    return endpoint === undefined ? null : { id, host: endpoint.host, port: endpoint.port };
  };
  const asController = (): TopicWriterParts => ({
    ...ports,
    config: { nodeId },
    metadata: node,
    partitions: null,
    replication: { addressOf },
    controllerChannel: node.channel,
    peers: peersTowards("brokers", composition),
  });
  security.audit.open(new TopicWriter(broker?.parts ?? asController()));
  closers.push(() => security.audit.close());
}

/** Creates the connections to other nodes, with the security settings of the listeners that they connect to. */
function peersTowards(
  to: "brokers" | "controllers",
  { closers, network, parts: { settings }, ports, security, storage, unreachable }: Composition,
): Peers {
  const clientId = `node-${storage.nodeId}`;
  const times: PeerTimes = {
    setupMs: settings.get("socket.connection.setup.timeout.ms"),
    setupMsMax: settings.get("socket.connection.setup.timeout.max.ms"),
    requestMsMax: settings.get("request.timeout.ms"),
  };
  const peers = new PeerConnections({
    ...ports,
    network,
    clientId,
    times,
    unreachable,
    security: security.towards[to],
  });
  closers.push(() => peers.close());
  return peers;
}

/** Joins the metadata quorum. If the node is a controller, also starts the controller's listeners. */
async function composeMetadata(
  composition: Composition,
  onNode: (node: MetadataNode) => void,
): Promise<{ readonly node: MetadataNode; readonly controllerServer: ControllerServer | null }> {
  const { closers, incarnationId, network, parts, ports, security, storage } = composition;
  const peers = peersTowards("controllers", composition);
  const { registry, settings } = parts;
  const { authorizer } = security;
  const directoryIds = storage.directories.map(({ directoryId }) => directoryId);
  const config = brokerConfigFrom(settings, directoryIds, "controllers");
  const controllerServer = settings.shape.isController
    ? new ControllerServer({ ...ports, config, network, meter: registry, listenerSecurity: security.listeners })
    : null;
  if (controllerServer !== null) {
    closers.push(() => controllerServer.close());
    await bindControllers(controllerServer, settings);
  }
  const started = await MetadataNode.start({
    ...ports,
    settings,
    storage,
    incarnationId,
    peers,
    network,
    authorizer,
    logger: named(ports.logger, "kafka.controller"),
    log: openMetadataLog(settings, storage, ports),
    controllerEndpoints: registeredEndpoints(controllerServer?.endpoints() ?? [], settings),
    onFailure: parts.onFailure,
  });
  if (started.kind === "refused") throw new StartRefused("directory-foreign", started.message, "");
  const { node } = started;
  onNode(node);
  closers.push(() => node.close());
  closers.push(security.follow(node));
  if (controllerServer !== null) {
    controllerServer.open({
      config,
      authorizer,
      metadata: node,
      cluster: node,
      timers: ports.timers,
      clusterId: storage.clusterId,
      loggers: parts.loggers,
      controllerChannel: node.ownControllerChannel ?? node.channel,
      quorum: node.quorum,
    });
    closers.push(() => controllerServer.close());
  }
  return { node, controllerServer };
}

async function composeBroker(
  composition: Composition,
  node: MetadataNode,
): Promise<{ broker: Broker; health: BrokerHealth }> {
  const { closers, incarnationId, network, parts, ports, security, storage } = composition;
  const peers = peersTowards("brokers", composition);
  const { logger, registry, settings } = parts;
  const remoteStorage = parts.remoteStorage ?? remoteStorageFrom(settings, ports.disk);
  await node.catchUp();
  await adoptPendingFolders(node, ports);
  if (parts.declaredUsers !== undefined) await applyDeclaredUsers(node, parts.declaredUsers, ports);
  const onOffline: ((directory: string) => void)[] = [(directory) => node.onDirectoryFailure(directory)];
  const onMoved: NonNullable<LogManagerOptions["onMoved"]>[] = [];
  const { spaceOf } = composition.reserves;
  const logManager = await openLogs(parts, { ...ports, spaceOf }, node, {
    onOffline: (directory) => {
      for (const work of onOffline) work(directory);
    },
    onMoved: (previous, next) => {
      for (const work of onMoved) work(previous, next);
    },
  });
  closers.push(() => logManager.close({ brokerEpoch: node.brokerEpoch }));
  showLogMetrics(logManager, registry);
  if (!parts.isInMemory) showVolumeMetrics(logManager, ports.disk, registry);
  const directoryIds = storage.directories.map(({ directoryId }) => directoryId);
  // Schemas are validated on a separate thread, which simulated nodes do not have.
  const schemaValidator =
    parts.ports === undefined ? schemaValidatorFrom({ ...parts, ...ports, meter: registry }) : null;
  closers.push(() => schemaValidator?.close());
  const coreWatch = parts.coreUse && watchCore(parts.coreUse, { ...ports, cpu: systemCpu });
  closers.push(() => coreWatch?.close());
  const broker = new Broker({
    ...ports,
    schemaValidator,
    incarnationId,
    logManager,
    network,
    peers,
    metadata: node,
    cluster: node,
    meter: registry,
    config: brokerConfigFrom(settings, directoryIds),
    clusterId: storage.clusterId,
    authorizer: security.authorizer,
    listenerSecurity: security.listeners,
    controllerChannel: node.channel,
    remoteStorage,
    machineName: parts.ports === undefined ? machineName() : "simulated",
    loggers: parts.loggers,
    keyFiles: parts.keyFiles,
    coreLimit: coreWatch?.limit,
    unreachablePeers: composition.unreachable,
    publishedPorts: publishedPortsOf(logger),
  });
  if (parts.kminion !== undefined) registerKminionMetrics(parts.kminion, broker);
  parts.onBroker?.(broker);
  closers.push(() => broker.stop());
  onOffline.push((directory) => {
    const count = takeDirectoryOffline(broker.parts.partitions, directory);
    logger.error({ directory, count }, `${count} partitions are offline because their log directory is offline`);
  });
  onMoved.push((previous, next) => followMovedReplica(broker.parts.partitions, previous, next));
  await bindListeners(broker, settings);
  await node.register({
    endpoints: registeredEndpoints(broker.endpoints(), settings),
    previousBrokerEpoch: Math.min(...logManager.directories.map((directory) => directory.previousBrokerEpoch)),
  });
  closers.push(() => node.leave());
  // Start the partitions only now that the broker is registered. With older metadata this broker might act as the leader that it was before a crash. Followers
  // would then truncate their logs to what the crash left in this broker's log.
  await broker.start();
  node.leaderlessLogs = () => leaderlessLogs(broker.parts.partitions.all());
  const health = watchHealth({ broker, node, directories: storage.directories, clock: ports.clock });
  await node.unfence();
  logManager.startTimers();
  return { broker, health };
}

function tcpLimitsFrom(settings: BrokerSettings): Partial<TcpLimits> {
  const queuedBytes = settings.get("queued.max.request.bytes");
  const idleMs = settings.get("connections.max.idle.ms");
  return {
    // In Kafka's settings a negative time means that idle connections are never closed.
    connectionIdleMs: idleMs < 0 ? Number.MAX_SAFE_INTEGER : idleMs,
    ...(queuedBytes > 0 ? { receiveBytesMax: queuedBytes } : {}),
  };
}

type Ports = { readonly disk: Disk; readonly logger: Logger } & Omit<
  Parameters<typeof LogManager.open>[0],
  "directories" | "configOf"
>;

async function openLogs(
  parts: NodeParts,
  ports: Ports,
  metadata: MetadataNode,
  on: { readonly onOffline: (directory: string) => void; readonly onMoved: LogManagerOptions["onMoved"] },
): Promise<LogManager> {
  const { logger, settings } = parts;
  const { nodeId } = settings.shape;
  const isTieringOn = settings.get("remote.log.storage.system.enable");
  // The partitions of a topic are opened one after another. They share one object of settings, which saves memory.
  let last: { readonly topic: string; readonly config: LogConfig } | null = null;
  const configOf = (topic: string): LogConfig => {
    const config = logConfigFrom(settings.topic(metadata.image.configs.topic(topic)), isTieringOn);
    if (last?.topic !== topic || !isDeepStrictEqual(last.config, config)) last = { topic, config };
    return last.config;
  };
  // The log manager; null until it is open. If the last working log directory fails before that, `LogManager.open` rejects, and `parts.onFailure` is not
  // called.
  let opened: LogManager | null = null;
  const spellings = metadata.image.topics.namesByLowerCase();
  const logManager = await LogManager.open({
    ...ports,
    directories: settings.shape.logDirectories,
    areLocksHeld: true,
    configOf,
    onProgress: followOpening(settings.shape.logDirectories, parts.registry, parts.onProgress),
    recoveringLogsMax: settings.get("num.recovery.threads.per.data.dir"),
    producerIdExpirationMs: () => settings.get("producer.id.expiration.ms"),
    onMoved: on.onMoved,
    moveBytesPerSecond: () => settings.get("replica.alter.log.dirs.io.max.bytes.per.second"),
    cordonedDirectories: () => cordonedDirectories(settings),
    isGroupCommit: settings.get("blumfeld.log.group.commit.enable"),
    syncsOnlyReplica: settings.get("blumfeld.log.only.replica.sync.enable"),
    cleaner: () => cleanerSettingsFrom(settings),
    intervals: {
      retentionMs: settings.get("log.retention.check.interval.ms"),
      checkpointMs: settings.get("log.flush.offset.checkpoint.interval.ms"),
      highWatermarkMs: settings.get("replica.high.watermark.checkpoint.interval.ms"),
      producerExpirationMs: settings.get("producer.id.expiration.check.interval.ms"),
    },
    spellingOf: (topic) => metadata.image.topics.get(topic)?.name ?? spellings.get(topic.toLowerCase()),
    isStray: ({ topic, partition }, topicId) => {
      const known = metadata.image.topics.get(topic);
      if (known === undefined || (topicId !== null && known.id !== topicId)) return true;
      return known.partitions[partition]?.replicas.includes(nodeId) !== true;
    },
    onDirectoryFailure: (directory, error) => {
      logger.error({ directory, code: error.code }, `the log directory failed and is offline: ${error.message}`);
      on.onOffline(directory);
      if (opened?.directories.every(({ isOffline }) => isOffline) === true) parts.onFailure(error);
    },
  });
  opened = logManager;
  followLogSettings(settings, metadata, logManager);
  return logManager;
}

async function bindListeners(broker: Broker, settings: BrokerSettings): Promise<void> {
  try {
    await broker.bind();
  } catch (error) {
    if (error instanceof DiskError) throw error;
    const { controllerListenerNames, listeners } = settings.shape;
    const [first] = listeners.filter(({ listenerName }) => !controllerListenerNames.includes(listenerName));
    const { address, port } = error as { address?: string; port?: number };
    throw addressRefused(error, "clients", address ?? first!.host, port ?? first!.port);
  }
}

async function bindControllers(server: ControllerServer, settings: BrokerSettings): Promise<void> {
  try {
    await server.bind();
  } catch (error) {
    const { controllerListenerNames, listeners } = settings.shape;
    const [first] = listeners.filter(({ listenerName }) => controllerListenerNames.includes(listenerName));
    const { address, port } = error as { address?: string; port?: number };
    throw addressRefused(error, "controllers", address ?? first!.host, port ?? first!.port);
  }
}

/** Returns Kafka's code for a security protocol, which is its index in `securityProtocols`. */
function securityProtocolCode(protocol: SecurityProtocol): number {
  return securityProtocols.indexOf(protocol);
}

function registeredEndpoints(
  endpoints: readonly { readonly name: string; readonly host: string; readonly port: number }[],
  settings: BrokerSettings,
): RegisteredEndpoint[] {
  const { listeners } = settings.shape;
  return endpoints.map((endpoint) => {
    const listener = listeners.find(({ listenerName }) => listenerName === endpoint.name);
    return { ...endpoint, securityProtocol: securityProtocolCode(listener!.securityProtocol) };
  });
}

function publishedPortsOf(logger: Logger): PublishedPorts | undefined {
  const links = containerLinks();
  if (links.length === 0) return undefined;
  return new PublishedPorts((local, remote) => clientOriginOf(links, local, remote), logger);
}

/** The address at which clients on this machine reach the broker: that of its first listener for clients. */
function boundAddress(broker: Broker, settings: BrokerSettings): { host: string; port: number } {
  const { controllerListenerNames, listeners } = settings.shape;
  const [first] = listeners.filter(({ listenerName }) => !controllerListenerNames.includes(listenerName));
  const everywhere = ["", "0.0.0.0", "::"].includes(first!.host);
  return { host: everywhere ? "127.0.0.1" : first!.host, port: broker.port() };
}
