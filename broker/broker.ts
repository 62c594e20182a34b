// One broker node: creates its parts, and starts and stops them in order. The logic is in the parts. Start: partitions from the metadata image, then listeners,
// so that no request is answered before the logs are open. Stop: no new connections; waiting requests are answered; appended records are written; connections
// are closed. The log manager stays open: whoever passed it in closes it.

import {
  type Clock,
  type Disk,
  type Logger,
  type Meter,
  type Network,
  type Random,
  sum,
  type Timers,
  type Uuid,
} from "@blumfeld/core/base";
import type { LogManager } from "@blumfeld/core/log";
import type { RemoteStorage } from "@blumfeld/core/tiering";
import { type BrokerLoggers, named } from "@blumfeld/host/logging";
import { ReadPace, TimerWheel } from "@blumfeld/host/process";
import type { CoreLimit } from "./base/core-limit.ts";
import type {
  ControllerChannel,
  MetadataSource,
  QuotaHook,
  SchemaValidator,
  TransactionVerifier,
} from "./base/interfaces.ts";
import { type Authorizer, allowAll, type KeyFiles } from "./base/security-interfaces.ts";
import type { BrokerConfig } from "./broker-config.ts";
import { BucketReplication } from "./bucket/bucket-replication.ts";
import { type Coordinators, createCoordinators } from "./coordinators/coordinators.ts";
import { DelayedDelivery } from "./delivery/index.ts";
import { FetchSessionCache } from "./fetch/fetch-session.ts";
import { ResponseBuffers } from "./fetch/response-buffers.ts";
import { createHandlers, type HandlerTable } from "./handlers/index.ts";
import { Healing } from "./healing/healing.ts";
import { ConnectionLimits } from "./listener/connection-limits.ts";
import { Listener } from "./listener/listener.ts";
import type { PublishedPorts } from "./listener/published-ports.ts";
import type { ClusterAccess } from "./metadata/cluster-access.ts";
import type { BucketOwnership } from "./ownership/bucket-ownership.ts";
import { ownedStorage } from "./ownership/owned-storage.ts";
import { ownershipOf, registeredHost } from "./ownership/ownership-of.ts";
import { PartitionManager } from "./partition/partition-manager.ts";
import { registerTopicMetrics } from "./partition/topic-traffic.ts";
import type { BrokerParts } from "./parts.ts";
import type { Peers } from "./peers/peers.ts";
import type { UnreachablePeers } from "./peers/unreachable-peers.ts";
import { connectionRateOf } from "./quotas/connection-rate.ts";
import { NodeQuotas } from "./quotas/node-quotas.ts";
import { CleanedOffsets } from "./replication/cleaned-offsets.ts";
import { Replication } from "./replication/replication.ts";
import type { ListenerSecurity } from "./security/listener-security.ts";
import { Router } from "./session/router.ts";
import { TieredStorage } from "./tiering/tiered-storage.ts";

/** How often the deadlines of waiting requests are checked: a request may time out this many milliseconds late. */
const requestWheelTickMs = 5;

export interface BrokerOptions {
  readonly config: BrokerConfig;
  readonly clusterId: string;
  readonly incarnationId: Uuid;
  readonly metadata: MetadataSource;
  readonly cluster: ClusterAccess;
  readonly logManager: LogManager;
  readonly controllerChannel: ControllerChannel;
  readonly authorizer?: Authorizer;
  /** Encryption and authentication of the listeners. Default: none. */
  readonly listenerSecurity?: ListenerSecurity;
  readonly quotas?: QuotaHook;
  readonly transactionVerifier?: TransactionVerifier;
  readonly schemaValidator?: SchemaValidator | null;
  /** Remote storage for old segments (KIP-405); null without tiered storage. When the broker stops, it closes this storage. */
  readonly remoteStorage?: RemoteStorage | null;
  /** The name of this machine, by which a restart is told from a copy of the broker. Default: none. */
  readonly machineName?: string;
  /** Connections to other nodes. Without them this broker cannot follow leaders on other brokers. */
  readonly peers?: Peers;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly network: Network;
  readonly disk: Disk;
  readonly logger: Logger;
  /** The loggers whose levels clients can read and change. Without them, requests to change a level succeed but have no effect. */
  readonly loggers?: BrokerLoggers | undefined;
  readonly keyFiles?: KeyFiles | undefined;
  readonly coreLimit?: (() => CoreLimit | null) | undefined;
  readonly publishedPorts?: PublishedPorts | undefined;
  readonly unreachablePeers?: UnreachablePeers | undefined;
  readonly meter: Meter;
}

export class Broker {
  readonly parts: BrokerParts;
  readonly coordinators: Coordinators;
  readonly handlers: HandlerTable;
  private readonly router: Router;
  private readonly listeners: Listener[];
  /** The host in this broker's registration before this start; null if it had none. */
  private readonly previousHost: string | null;
  private forgetImage: (() => void) | null = null;
  private isBound = false;
  private isOpen = false;

  constructor(options: BrokerOptions) {
    const { config, clock, timers, logger, meter } = options;
    const partitions = new PartitionManager({
      nodeId: config.nodeId,
      logManager: options.logManager,
      disk: options.disk,
      clock,
      timers,
      logger,
    });
    const ownership = ownershipOf(options, () => this.endpoints()[0]);
    const bucket = ownership && { ownership, storage: ownedStorage(options.remoteStorage!, ownership) };
    this.previousHost = ownership && registeredHost(options);
    const peers = options.peers ?? null;
    const replication = replicationOf(options, partitions, bucket);
    this.parts = {
      ...options,
      ownership,
      partitions,
      authorizer: options.authorizer ?? allowAll,
      quotas: options.quotas ?? new NodeQuotas({ ...options, settings: options.cluster.settings }),
      transactionVerifier: options.transactionVerifier ?? null,
      schemaValidator: options.schemaValidator ?? null,
      peers,
      replication,
      healing: new Healing({ ...options, partitions, peers, replication }),
      cleanedOffsets: null,
      tieredStorage: null,
      delayedDelivery: new DelayedDelivery({ ...options, partitions }),
      fetchSessions: new FetchSessionCache(config.fetchSessionCountMax, options),
      responseBuffers: new ResponseBuffers(),
      readPace: new ReadPace(timers),
      requestWheel: new TimerWheel(timers, clock, { tickMs: requestWheelTickMs, slotCount: 1024 }),
    };
    this.parts = {
      ...this.parts,
      cleanedOffsets: cleanedOffsetsOf(this.parts),
      tieredStorage: tieredStorageOf(options, this.parts, bucket),
    };
    this.coordinators = createCoordinators(this.parts);
    this.handlers = createHandlers(this.parts, this.coordinators);
    this.router = new Router({
      handlers: this.handlers,
      authorizer: this.parts.authorizer,
      listenerKind: "broker",
      requestBytesMax: config.requestBytesMax,
      isUnstableApiVersionsEnabled: config.isUnstableApiVersionsEnabled,
      slowRequestMs: config.slowRequestMs,
      quotas: this.parts.quotas,
      clock,
      timers,
      logger: named(logger, "kafka.request.logger"),
      meter,
      runWriteTurn: () => partitions.writeTurn.runNow(),
      beforeProduce: () => partitions.writeTurn.runEarly(),
    });
    const limits = new ConnectionLimits(config, clock, (address) =>
      connectionRateOf(options.metadata.image.quotas, address),
    );
    this.listeners = config.listeners.map(
      (listener) =>
        new Listener(listener, options.network, this.router, limits, {
          backlog: config.backlog,
          publishedPorts: options.publishedPorts,
          isReady: () => this.isOpen,
          security: options.listenerSecurity,
          // The broker's total limit for connections does not apply to a listener that only brokers use. If there is only one listener, clients use it too, so
          // the limit applies.
          isProtected: listener.isInterBroker && config.listeners.length > 1,
        }),
    );
    this.registerGauges(meter);
  }

  private registerGauges(meter: Meter): void {
    registerTopicMetrics(meter, this.parts.timers, this.parts.partitions);
    const { fetchSessions, responseBuffers } = this.parts;
    meter.gauge("blumfeld_connections", "Open connections.", () => this.connectionCount);
    meter.gauge("blumfeld_fetch_sessions", "Incremental fetch sessions.", () => fetchSessions.size);
    meter.gauge(
      "blumfeld_fetch_session_evictions",
      "Fetch sessions that were closed to make room for new ones.",
      () => fetchSessions.evictionCount,
    );
    meter.gauge(
      "blumfeld_response_buffer_bytes",
      "Bytes of fetch responses that have not been sent yet.",
      () => responseBuffers.givenBytes,
    );
  }

  /**
   * Binds the listeners, which makes `endpoints` known. Connections are refused until `start`. Rejects with the system's error code if a listener cannot be
   * bound.
   */
  async bind(): Promise<void> {
    this.isBound = true;
    for (const listener of this.listeners) await listener.start();
  }

  /** Opens the partitions of the metadata image and starts to answer requests. Binds the listeners if that was not done. */
  async start(): Promise<void> {
    const { metadata } = this.parts;
    this.parts.healing.start();
    this.parts.partitions.loadImage(metadata.image);
    this.forgetImage = metadata.onImage((delta, image) => {
      if (delta.isWhole || delta.changedConfigs.size > 0 || delta.removedTopics.length > 0)
        this.parts.replication?.onTopicSettings();
      this.parts.partitions.onImage(delta, image);
      if (delta.changedBrokers.size === 0) return;
      this.parts.ownership?.look();
      this.parts.healing.onBrokersChanged();
    });
    this.isOpen = true;
    if (!this.isBound) await this.bind();
    this.parts.ownership?.start(this.previousHost !== null && this.previousHost !== this.endpoints()[0]?.host);
    this.parts.tieredStorage?.start();
    this.parts.delayedDelivery.start();
    this.parts.cleanedOffsets?.start();
  }

  /** The port to which the listener with this name is bound. Without a name: the port of the first listener. */
  port(listenerName?: string): number {
    const listener =
      listenerName === undefined ? this.listeners[0] : this.listeners.find((one) => one.config.name === listenerName);
    return listener?.port ?? 0;
  }

  /** The address of each listener, by name, for the broker's registration. */
  endpoints(): { name: string; host: string; port: number }[] {
    return this.listeners.map(({ config, port }) => ({
      name: config.name,
      host: config.advertisedHost ?? config.host,
      port: config.advertisedPort ?? port,
    }));
  }

  get connectionCount(): number {
    return sum(this.listeners, (listener) => listener.sessionCount);
  }

  /**
   * Stops the broker. When this resolves, no request is in progress and all appended records are written. The log manager is still open: whoever passed it in
   * closes it.
   */
  async stop(): Promise<void> {
    for (const listener of this.listeners) await listener.stopAccepting();
    this.forgetImage?.();
    this.parts.healing.close();
    this.parts.tieredStorage?.close();
    this.parts.ownership?.close();
    this.parts.delayedDelivery.close();
    this.parts.cleanedOffsets?.close();
    this.parts.replication?.close();
    await this.parts.partitions.close();
    for (const listener of this.listeners) listener.closeSessions();
    this.parts.requestWheel.close();
  }
}

interface OwnedBucket {
  readonly ownership: BucketOwnership;
  readonly storage: RemoteStorage;
}

function replicationOf(
  options: BrokerOptions,
  partitions: PartitionManager,
  bucket: OwnedBucket | null,
): Replication | null {
  const { cluster, config, metadata, peers } = options;
  if (peers === undefined) return null;
  const listener = config.listeners.find(({ isInterBroker }) => isInterBroker) ?? config.listeners[0];
  const common = {
    ...options,
    nodeId: config.nodeId,
    settings: cluster.settings,
    image: () => metadata.image,
    brokerEpoch: () => cluster.brokerEpoch,
  };
  const replication = new Replication({
    ...common,
    disk: options.disk,
    partitions,
    peers,
    bucket: bucket && new BucketReplication({ ...common, ...bucket }),
    logger: named(options.logger, "state.change.logger"),
    interBrokerListener: listener?.name ?? "",
    channel: options.controllerChannel,
    directories: directoriesOf(options),
  });
  partitions.replication = replication;
  return replication;
}

function cleanedOffsetsOf(parts: BrokerParts): CleanedOffsets | null {
  const { cluster, config, logger, metadata, peers, replication } = parts;
  if (peers === null || replication === null) return null;
  return new CleanedOffsets({
    ...parts,
    peers,
    nodeId: config.nodeId,
    image: () => metadata.image,
    addressOf: (brokerId) => replication.addressOf(brokerId),
    backoffMs: () => cluster.settings.get("log.cleaner.backoff.ms"),
    logger: named(logger, "kafka.log.LogCleaner"),
  });
}

function tieredStorageOf(options: BrokerOptions, parts: BrokerParts, bucket: OwnedBucket | null): TieredStorage | null {
  const { cluster, config, metadata, peers } = options;
  const { partitions, replication } = parts;
  if (bucket === null || peers === undefined || replication === null) return null;
  return new TieredStorage({
    ...options,
    partitions,
    peers,
    ...bucket,
    nodeId: config.nodeId,
    settings: cluster.settings,
    image: () => metadata.image,
    addressOf: (brokerId) => replication.addressOf(brokerId),
    channel: options.controllerChannel,
  });
}

/** The log directories with their ids; empty if the ids are not known. */
function directoriesOf({ config, logManager }: BrokerOptions): { path: string; directoryId: Uuid }[] {
  const { directoryIds } = config;
  if (directoryIds.length !== logManager.directories.length) return [];
  return logManager.directories.map(({ path }, index) => ({ path, directoryId: directoryIds[index]! }));
}
