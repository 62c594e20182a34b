// Composes the controller of a node that has this role, with what it knows of the brokers and the channel to it.

import { type Disk, DiskError } from "@blumfeld/core/base";
import {
  bootstrapRecords,
  Controller,
  type MetadataPublisher,
  ReportedHealth,
  ReportedLogs,
  readBootstrap,
  type SupportedRange,
} from "@blumfeld/core/controller";
import type { QuorumReplica } from "@blumfeld/core/quorum";
import type { ControllerChannel, ControllerOrigin } from "../base/interfaces.ts";
import { allowAll } from "../base/security-interfaces.ts";
import { BrokerWatch } from "../controller/duties/broker-watch.ts";
import type { UncleanElections } from "../controller/duties/unclean-elections.ts";
import { LocalControllerChannel } from "../controller/requests/local-controller-channel.ts";
import { mutationAccounts } from "../controller/requests/mutation-allowance.ts";
import type { MetadataNodeOptions } from "./metadata-node.ts";

/** A broker that was sick gets no leadership back for so many times broker.session.timeout.ms. */
const cooldownSessions = 4;

export interface LocalControllerParts {
  readonly publisher: MetadataPublisher;
  readonly quorum: QuorumReplica;
  readonly features: ReadonlyMap<string, SupportedRange>;
  readonly uncleanElections: UncleanElections;
}

export interface LocalController {
  readonly controller: Controller;
  /** Checks the rights of clients and of other nodes, but not those of this node. */
  readonly channel: ControllerChannel;
}

export function startLocalController(options: MetadataNodeOptions, parts: LocalControllerParts): LocalController {
  const { clock, disk, incarnationId, logger, random, settings, storage, timers } = options;
  const { features, publisher, quorum, uncleanElections } = parts;
  const monotonicMs = (): number => clock.monotonicMs();
  const cooldownMs = cooldownSessions * settings.get("broker.session.timeout.ms");
  const reportedHealth = new ReportedHealth({ monotonicMs, cooldownMs });
  const reportedLogs = new ReportedLogs({
    monotonicMs,
    waitMs: () => settings.get("blumfeld.unclean.recovery.wait.ms"),
  });
  const controller = new Controller({
    settings,
    quorum,
    publisher,
    random,
    timers,
    logger,
    nodeId: storage.nodeId,
    clusterId: storage.clusterId,
    supportedFeatures: features,
    wallMs: () => clock.wallMs(),
    idleIntervalMs: settings.get("metadata.max.idle.interval.ms"),
    writesIdleAlone: settings.given.isGiven("metadata.max.idle.interval.ms"),
    replicaReports: reportedLogs,
    brokerHealth: reportedHealth,
    isCaseIgnored: [storage.metadataDirectory.path, ...settings.shape.logDirectories].some((path) =>
      ignoresCase(disk, path),
    ),
    onDecided: (context, records) => uncleanElections.onDecided(context, records),
    firstRecords: () => {
      const bootstrap = readBootstrap(disk, storage.metadataDirectory.path);
      if (bootstrap !== null && "kind" in bootstrap) throw new Error(bootstrap.message);
      return bootstrapRecords(bootstrap, settings);
    },
  });
  const watch = new BrokerWatch({
    clock,
    logger,
    timers,
    controller,
    // The incarnation of the broker in this process. The controller never fences this broker for missing heartbeats. They can be missing only when the whole
    // process is held up, and this holds up the controller too.
    ownIncarnationId: incarnationId,
    reportedLogs: reportedLogs,
    reportedHealth: reportedHealth,
    sessionMs: settings.get("broker.session.timeout.ms"),
    network: options.network,
    listenerName: settings.shape.interBrokerListenerName,
    lastFollowed: () => quorum.lastFollowed,
    committedOffset: () => quorum.highWatermark - 1,
  });
  return { controller, channel: channelTo(controller, watch, options, publisher) };
}

/** Every formatted directory has a `meta.properties`. One that has failed is reported when its logs are opened. */
function ignoresCase(disk: Disk, directory: string): boolean {
  try {
    return disk.status(`${directory}/META.PROPERTIES`) !== null;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return false;
  }
}

function channelTo(
  controller: Controller,
  watch: BrokerWatch,
  options: MetadataNodeOptions,
  publisher: MetadataPublisher,
): ControllerChannel {
  const mutations = mutationAccounts(options, publisher);
  const guarded = new LocalControllerChannel({
    controller,
    watch,
    mutations,
    authorizer: options.authorizer ?? allowAll,
  });
  const own = new LocalControllerChannel({ controller, watch, mutations: null, authorizer: allowAll });
  return {
    request: (key, request, origin: ControllerOrigin) =>
      (origin.listenerName === "" ? own : guarded).request(key, request, origin),
  };
}
