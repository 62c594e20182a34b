// The metadata part of a node in any role: its replica of the metadata log, the controller, the metadata image, and the broker's registration. Started before
// the broker's listeners, closed after them.
//
//   const started = await MetadataNode.start({ … });
//   await node.catchUp();                                       // the image has all that the cluster has committed until now
//   await node.register({ endpoints, previousBrokerEpoch });   // the broker is fenced
//   await node.unfence();                                       // after logs are loaded and listeners bound
//   …
//   await node.leave();                                         // other brokers take over its partitions
//   await node.close();

import {
  type Clock,
  type Disk,
  housekeepingMs,
  type Logger,
  type Network,
  type Random,
  randomUuid,
  sleep,
  type Timers,
  type Uuid,
} from "@blumfeld/core/base";
import {
  type Controller,
  decisionOf,
  fenceBroker,
  type HealthReport,
  leaderNone,
  MetadataDelta,
  MetadataImage,
  MetadataPublisher,
  type RegisteredEndpoint,
  type ReportedLog,
  readBootstrap,
  supportedFeatures,
  unsupportedFeature,
} from "@blumfeld/core/controller";
import { type BrokerSettings, cordonedDirectories } from "@blumfeld/core/model/settings";
import {
  type AddRaftVoterRequest,
  type AddRaftVoterResponseInit,
  ApiKey,
  ErrorCode,
  type MetadataRecord,
  type RemoveRaftVoterRequest,
  type RemoveRaftVoterResponseInit,
} from "@blumfeld/core/protocol";
import {
  hasPartitions,
  type LeaderAndEpoch,
  type MetadataDamage,
  NotLeader,
  type QuorumDescription,
  type QuorumLog,
  QuorumReplica,
  quorumSettingsOf,
  type Storage,
  type StorageRefusal,
  snapshotLimitsDefault,
} from "@blumfeld/core/quorum";
import type { ControllerChannel, MetadataSource } from "../base/interfaces.ts";
import { RequestError } from "../base/request-context.ts";
import type { Authorizer } from "../base/security-interfaces.ts";
import { ControllerRegistrar } from "../controller/duties/controller-registrar.ts";
import { ExpiredTokens } from "../controller/duties/expired-tokens.ts";
import { LeaderElections } from "../controller/duties/leader-elections.ts";
import { UncleanElections } from "../controller/duties/unclean-elections.ts";
import { ownOrigin } from "../controller/requests/controller-requests.ts";
import type { PeerAddress, Peers } from "../peers/index.ts";
import { type BrokerEntry, BrokerLifecycle } from "./broker-lifecycle.ts";
import type { ClusterAccess, TransactionalInit } from "./cluster-access.ts";
import { ControllerRouter } from "./controller-router.ts";
import { startLocalController } from "./local-controller.ts";
import { applyDynamicSettings, bootstrapAddress, leaseMsOf, staticVoters } from "./node-settings.ts";
import { ProducerIdBlocks } from "./producer-id-blocks.ts";

/** The wrong cluster id may be one peer's. So a node with metadata leaves the others this time to elect a leader. */
const foreignGraceMs = 15_000;

/** Thrown if a configured controller belongs to another cluster than this node's directories. */
export class ForeignCluster extends Error {
  override name = "ForeignCluster";
  constructor(clusterId: string) {
    super(
      `the configured controllers belong to another cluster; this node's directories belong to cluster ${clusterId}`,
    );
  }
}

export interface MetadataNodeOptions {
  readonly settings: BrokerSettings;
  readonly storage: Storage;
  /** The log of `storage.metadataPath`, recovered and ready to append. */
  readonly log: QuorumLog;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Identifies this run of the process: a new id at each start. */
  readonly incarnationId: Uuid;
  /** The addresses of the controller's listeners; empty on a node that is only a broker. */
  readonly controllerEndpoints: readonly RegisteredEndpoint[];
  /** Connections to other nodes. Without them this node can only be a cluster of its own. */
  readonly peers?: Peers;
  /** With this, the active controller probes the ports of brokers that may have died. */
  readonly network?: Network;
  readonly authorizer?: Authorizer;
  /** Called when the metadata log has failed, or when no controller has learned of a failed directory: the process cannot continue. */
  readonly onFailure: (error: unknown) => void;
}

export type { BrokerEntry } from "./broker-lifecycle.ts";

export type MetadataNodeStart = { readonly kind: "started"; readonly node: MetadataNode } | StorageRefusal;

/** The pause between two attempts to catch up with the cluster's metadata. */
const catchUpRetryMs = 50;
const catchUpRequestMs = 2_000;
/** While the node waits at its start for the cluster's metadata, it logs the reason for the wait at most once in this many milliseconds. */
const catchUpSilenceMs = 5_000;
const allocationMsMax = 30_000;

/** What the metadata part of a node has in addition if the node is a controller. */
interface ControllerSide {
  readonly controller: Controller;
  readonly elections: LeaderElections;
  readonly expiredTokens: ExpiredTokens;
  readonly registrar: ControllerRegistrar;
}

export class MetadataNode implements MetadataSource, ClusterAccess {
  readonly settings: BrokerSettings;
  readonly clusterId: string;
  /** The channel to the active controller, on whichever node that is. */
  readonly channel: ControllerChannel;
  /**
   * The channel for requests that other nodes send to this node's controller. While this controller is not the active one, it refuses these requests and does
   * not forward them. A forwarded heartbeat could reach the active controller after the broker that sent it had died. The active controller would then unfence
   * a dead broker. Null without the controller role.
   */
  readonly ownControllerChannel: ControllerChannel | null;
  transactionalInit: TransactionalInit | null = null;
  /** Returns this broker's replicas of partitions without a leader. It is set when the broker has opened them. */
  leaderlessLogs: () => readonly ReportedLog[] = () => [];
  /** Returns the troubles of this broker. It is set when the broker has started. */
  health: () => HealthReport = () => ({ sickDirectories: [], unreachableBrokers: [] });
  readonly uncleanElections: UncleanElections;
  /** This node's replica of the metadata log, which other nodes fetch from. */
  readonly quorum: QuorumReplica;
  private readonly options: MetadataNodeOptions;
  private readonly publisher: MetadataPublisher;
  private readonly controllerSide: ControllerSide | null;
  private readonly router: ControllerRouter;
  private readonly lifecycle: BrokerLifecycle;
  private readonly producerIds: ProducerIdBlocks;
  private offlineDirectories: Uuid[] = [];
  private isClosed = false;
  private readonly foreign: { readonly refuseAtMs: number };

  private constructor(
    options: MetadataNodeOptions,
    publisher: MetadataPublisher,
    quorum: QuorumReplica,
    foreign: { readonly refuseAtMs: number },
  ) {
    this.foreign = foreign;
    const { clock, logger, random, settings, storage, timers } = options;
    const { nodeId } = storage;
    this.options = options;
    this.settings = settings;
    this.clusterId = storage.clusterId;
    this.publisher = publisher;
    this.quorum = quorum;
    this.uncleanElections = new UncleanElections(logger);
    const features = supportedFeatures(settings.get("unstable.feature.versions.enable"));
    const parts = { publisher, quorum, features, uncleanElections: this.uncleanElections };
    const local = settings.shape.isController ? startLocalController(options, parts) : null;
    const controller = local?.controller ?? null;
    this.ownControllerChannel = local?.channel ?? null;
    this.router = new ControllerRouter({
      clock,
      timers,
      nodeId,
      local,
      leaderAddress: () => this.leaderAddress(),
      peers: options.peers ?? noPeers,
    });
    this.channel = this.router;
    this.controllerSide =
      controller === null
        ? null
        : {
            controller,
            elections: new LeaderElections({ controller, settings, timers, logger }),
            expiredTokens: new ExpiredTokens({ controller, settings, clock, timers, logger }),
            registrar: new ControllerRegistrar({
              nodeId,
              logger,
              timers,
              channel: this.router,
              supportedFeatures: features,
              incarnationId: options.incarnationId,
              endpoints: options.controllerEndpoints,
              image: () => this.image,
            }),
          };
    this.lifecycle = new BrokerLifecycle({
      clock,
      logger,
      random,
      timers,
      nodeId,
      features,
      channel: this.router,
      clusterId: storage.clusterId,
      incarnationId: options.incarnationId,
      rack: settings.get("broker.rack"),
      directoryIds: storage.directories.map(({ directoryId }) => directoryId),
      metadataOffset: () => this.quorum.appliedOffset - 1,
      isUnfenced: () => this.isUnfenced,
      offlineDirectories: () => this.offlineDirectories,
      cordonedDirectories: () => this.cordonedDirectories,
      leaderlessLogs: () => this.leaderlessLogs(),
      health: () => this.health(),
      heartbeatMs: settings.get("broker.heartbeat.interval.ms"),
      sessionMs: settings.get("broker.session.timeout.ms"),
      registrationMs: settings.get("initial.broker.registration.timeout.ms"),
      leaseMs: leaseMsOf(settings),
      directoryFailureMsMax: settings.get("log.dir.failure.timeout.ms"),
      onFailure: options.onFailure,
    });
    this.producerIds = new ProducerIdBlocks(() => this.allocateProducerIds());
    publisher.onImage((delta) => this.onMetadata(delta, features));
    settings.onChange((changed) => {
      // The controller must know at once which directories are cordoned, because it places no new replicas in them.
      if (changed.has("cordoned.log.dirs")) this.lifecycle.heartbeatNow();
    });
  }

  /** Replays the metadata log and joins the quorum. If this node is the only voter, it leads at once, and creates the cluster if there is none yet. */
  static async start(options: MetadataNodeOptions): Promise<MetadataNodeStart> {
    const { peers, settings, storage } = options;
    const { controllerListenerNames, isController, quorumBootstrapServers } = settings.shape;
    const publisher = new MetadataPublisher();
    publisher.onImage((delta, image) => applyDynamicSettings(options, delta, image));
    let bootstrap = readBootstrap(options.disk, storage.metadataDirectory.path);
    if (bootstrap !== null && "kind" in bootstrap) {
      if (options.log.logEndOffset === 0) return bootstrap;
      options.logger.warn(
        { problem: bootstrap.message },
        "a file that only a new cluster needs is damaged, and is ignored",
      );
      bootstrap = null;
    }
    const foreign = { refuseAtMs: Number.POSITIVE_INFINITY };
    const started = QuorumReplica.start({
      ...options,
      isController,
      nodeId: storage.nodeId,
      clusterId: storage.clusterId,
      settings: quorumSettingsOf(settings),
      directoryId: storage.metadataDirectory.directoryId,
      staticVoters: staticVoters(settings),
      bootstrapServers: quorumBootstrapServers.map(bootstrapAddress),
      endpoints: isController
        ? options.controllerEndpoints.map(({ host, name, port }) => ({ name, host, port }))
        : null,
      listenerName: controllerListenerNames[0] ?? "CONTROLLER",
      send:
        peers === undefined
          ? null
          : (to, key, request, timeoutMs) =>
              peers.request(to, key, request, { timeoutMs, hasOwnSetting: true, lane: "quorum" }),
      limits: {
        ...snapshotLimitsDefault,
        snapshotBytesMax: settings.get("metadata.log.max.record.bytes.between.snapshots"),
        cleaningIntervalMs: housekeepingMs(options.timers, snapshotLimitsDefault.cleaningIntervalMs),
        snapshotIntervalMs: settings.get("metadata.log.max.snapshot.interval.ms"),
        retentionBytes: settings.get("metadata.max.retention.bytes"),
        retentionMs: settings.get("metadata.max.retention.ms"),
      },
      hasPartitions: isController && options.log.logEndOffset === 0 && hasPartitions(options.disk, storage),
      scrubbing: () => ({
        intervalMs: housekeepingMs(options.timers, settings.get("blumfeld.log.scrub.interval.ms")),
        bytesPerSecond: settings.get("blumfeld.log.scrub.bytes.per.second"),
      }),
      listeners: [publisher],
      snapshotSource: () => publisher.snapshotRecords(),
      needsSnapshot: () => publisher.needsSnapshot,
      onForeignCluster: () => {
        const graceMs = options.log.logEndOffset === 0 ? 0 : foreignGraceMs;
        foreign.refuseAtMs = Math.min(foreign.refuseAtMs, options.clock.monotonicMs() + graceMs);
      },
    });
    if (started.kind === "refused") return started;
    const supported = supportedFeatures(settings.get("unstable.feature.versions.enable"));
    const refusal =
      unsupportedFeature(publisher.image, supported) ?? unsupportedFeature(imageOf(bootstrap ?? []), supported);
    if (refusal !== null) {
      await started.quorum.close();
      return refusal;
    }
    const node = new MetadataNode(options, publisher, started.quorum, foreign);
    // If this node is the active controller right after its start, it is the only voter. It then waits until the metadata image has the cluster's
    // metadata.version and this controller's registration. With several voters it does not wait: other nodes may be needed for that, and they may start later.
    if (node.isActiveController) await node.becomeKnown();
    return { kind: "started", node };
  }

  private async becomeKnown(): Promise<void> {
    const { incarnationId, storage } = this.options;
    const isKnown = (): boolean => this.image.cluster.controllers.get(storage.nodeId)?.incarnationId === incarnationId;
    await this.whenImage(() => this.image.features.metadataVersion > 0);
    await this.controllerSide!.registrar.onMetadata();
    if (this.image.features.metadataVersion > 0 && !isKnown()) await this.controllerSide!.registrar.onMetadata();
  }

  /** Resolves once `isSo` returns true. Checks again after each change of the metadata image. */
  private whenImage(isSo: () => boolean): Promise<void> {
    if (isSo()) return Promise.resolve();
    return new Promise((resolve) => {
      const forget = this.publisher.onImage(() => {
        if (!isSo()) return;
        forget();
        resolve();
      });
    });
  }

  private onMetadata(delta: MetadataDelta, features: ReturnType<typeof supportedFeatures>): void {
    this.lifecycle.onMetadata();
    this.lifecycle.onControllerEpoch(this.quorum.leaderAndEpoch.epoch);
    // The heartbeat leaves when the broker's partitions have got this change too.
    if (this.hasLostLeader(delta)) this.options.timers.after(0, () => this.lifecycle.heartbeatNow());
    void this.controllerSide?.registrar.onMetadata();
    if (delta.changedFeatures.size === 0) return;
    const refusal = unsupportedFeature(this.image, features);
    if (refusal !== null) this.options.onFailure(new Error(refusal.message));
  }

  /** Whether the change leaves a partition without a leader, for whose election this broker's log may count. */
  private hasLostLeader({ changedTopics }: MetadataDelta): boolean {
    const { nodeId } = this.options.storage;
    if (!this.isUnfenced) return false;
    for (const { partitions, topic } of changedTopics.values())
      for (const index of partitions) {
        const partition = topic.partitions[index];
        if (partition?.leader === leaderNone && partition.replicas.includes(nodeId)) return true;
      }
    return false;
  }

  // --- metadata and quorum ------------------------------------------------------------------------

  get image(): MetadataImage {
    return this.publisher.image;
  }

  onImage(listener: (delta: MetadataDelta, image: MetadataImage) => void): () => void {
    return this.publisher.onImage(listener);
  }

  /** This node's controller. Throws on a node without the controller role. */
  get controller(): Controller {
    const { controllerSide } = this;
    if (controllerSide === null) throw new RequestError(ErrorCode.NOT_CONTROLLER, "this node is not a controller");
    return controllerSide.controller;
  }

  private get isActiveController(): boolean {
    return this.controllerSide?.controller.isActive === true;
  }

  get mayBeReplaced(): boolean {
    return this.lifecycle.mayBeReplaced;
  }

  get isWithoutController(): boolean {
    return this.lifecycle.isWithoutController;
  }

  get hasStaleMetadata(): boolean {
    return this.lifecycle.hasStaleMetadata;
  }

  /** The brokers that cannot reach this one. */
  get cutOffFrom(): readonly number[] {
    return this.lifecycle.cutOffFrom;
  }

  /** Sends a heartbeat now, because the broker has a new trouble to report. */
  heartbeatNow(): void {
    this.lifecycle.heartbeatNow();
  }

  get leader(): LeaderAndEpoch {
    return this.quorum.leaderAndEpoch;
  }

  get kraftVersion(): number {
    return this.quorum.kraftVersion;
  }

  get brokerEpoch(): number {
    return this.lifecycle.brokerEpoch;
  }

  addRaftVoter(request: AddRaftVoterRequest): Promise<AddRaftVoterResponseInit> | null {
    return this.leadsQuorum ? this.quorum.onAddVoter(request) : null;
  }

  removeRaftVoter(request: RemoveRaftVoterRequest): Promise<RemoveRaftVoterResponseInit> | null {
    return this.leadsQuorum ? this.quorum.onRemoveVoter(request) : null;
  }

  private get leadsQuorum(): boolean {
    return this.quorum.leaderAndEpoch.leaderId === this.quorum.nodeId;
  }

  checkMetadata(): Promise<void> {
    return this.quorum.checkNow();
  }

  metadataDamage(): MetadataDamage[] {
    return this.quorum.damage;
  }

  describeQuorum(nowMs: number): QuorumDescription | null {
    return this.leader.leaderId === this.options.storage.nodeId ? this.quorum.describe(nowMs) : null;
  }

  /**
   * Returns the address that the quorum's leader itself has reported. Before the leader's first response, returns the leader's address from the list of voters.
   * That list is empty in a static quorum if this broker is configured with only controller.quorum.bootstrap.servers.
   */
  private leaderAddress(): PeerAddress | null {
    const reported = this.quorum.leaderAddress;
    if (reported !== null) return reported;
    const { leaderId } = this.leader;
    const endpoints = this.quorum.voters.find(({ id }) => id === leaderId)?.endpoints ?? [];
    const names = this.settings.shape.controllerListenerNames;
    const endpoint = endpoints.find(({ name }) => name === names[0]) ?? endpoints[0];
    return endpoint === undefined ? null : { id: leaderId, host: endpoint.host, port: endpoint.port };
  }

  nextProducerId(): bigint | Promise<bigint> {
    const fencedEnd = this.settings.get("blumfeld.transaction.producer.id.min");
    return this.producerIds.next(Math.max(fencedEnd, this.settings.get("blumfeld.producer.id.min")));
  }

  private async allocateProducerIds(): Promise<{ first: bigint; count: number }> {
    const request = { brokerId: this.options.storage.nodeId, brokerEpoch: BigInt(this.brokerEpoch) };
    const answer = await this.channel.request(ApiKey.AllocateProducerIds, request, ownOrigin(allocationMsMax));
    const { errorCode = ErrorCode.NONE } = answer;
    if (errorCode !== ErrorCode.NONE) throw new RequestError(errorCode, "the controller returned no producer ids");
    return { first: BigInt(answer.producerIdStart ?? 0), count: answer.producerIdLen ?? 0 };
  }

  // --- registration and shutdown -------------------------------------------------------------------

  /**
   * Resolves when the metadata image has all that the cluster has committed until now. With an older image, a broker would not know the newest topics, and
   * would treat their logs like those of deleted topics. Waits for a controller without limit.
   */
  async catchUp(): Promise<void> {
    const { clock, logger, timers } = this.options;
    let loggedMs = clock.monotonicMs();
    while (!this.isClosed && !(await this.isCaughtUp())) {
      if (this.quorum.failure !== null) throw this.quorum.failure;
      if (clock.monotonicMs() >= this.foreign.refuseAtMs) throw new ForeignCluster(this.clusterId);
      if (clock.monotonicMs() - loggedMs > catchUpSilenceMs) {
        loggedMs = clock.monotonicMs();
        logger.warn(
          { leader: this.leader },
          "the start waits for the cluster's metadata: no active controller has responded yet",
        );
      }
      await sleep(timers, catchUpRetryMs);
    }
  }

  private async isCaughtUp(): Promise<boolean> {
    if (this.isActiveController) return true;
    if (!this.quorum.isAcceptedByLeader) return false;
    const { peers, storage } = this.options;
    const address = this.leaderAddress();
    if (address === null || address.id === storage.nodeId || peers === undefined) return false;
    const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
    try {
      const options = { timeoutMs: catchUpRequestMs, lane: "control" };
      const answer = await peers.request(address, ApiKey.DescribeQuorum, { topics }, options);
      const partition = answer.topics[0]?.partitions[0];
      if (answer.errorCode !== ErrorCode.NONE || partition === undefined || partition.errorCode !== ErrorCode.NONE)
        return false;
      const highWatermark = Number(partition.highWatermark);
      return highWatermark > 0 && this.quorum.highWatermark >= highWatermark;
    } catch {
      return false;
    }
  }

  /**
   * Registers a new incarnation, which is fenced. When this resolves, the metadata image has the registration, and partitions that an earlier incarnation led
   * have other leaders or none.
   */
  async register(entry: BrokerEntry): Promise<number> {
    if (this.isActiveController) await this.fenceFormerSelf();
    const brokerEpoch = await this.lifecycle.register(entry);
    await this.whenImage(() => this.image.cluster.broker(this.options.storage.nodeId)?.epoch === brokerEpoch);
    return brokerEpoch;
  }

  /**
   * Fences an earlier incarnation of this broker that has crashed but still counts as alive. This process knows that the earlier one is gone, because both
   * cannot run at the same time.
   */
  private async fenceFormerSelf(): Promise<void> {
    const { incarnationId, storage } = this.options;
    const fenced = this.controller.execute((context) => {
      const before = context.image.cluster.broker(storage.nodeId);
      return before === undefined || before.incarnationId === incarnationId
        ? decisionOf(undefined)
        : fenceBroker(context, storage.nodeId);
    });
    await fenced.catch((error: unknown) => {
      // NotLeader means that another controller has become active. That controller will notice that the earlier incarnation of this broker sends no heartbeats,
      // and will fence it. So nothing is left to do here.
      if (!(error instanceof NotLeader)) throw error;
    });
  }

  /**
   * Asks the controller to unfence the broker. Resolves once the broker is unfenced. By then, the controller has also chosen leaders for the partitions that
   * waited for this broker.
   */
  unfence(): Promise<void> {
    return this.lifecycle.unfence();
  }

  private get isUnfenced(): boolean {
    const broker = this.image.cluster.broker(this.options.storage.nodeId);
    return broker !== undefined && !broker.fenced && broker.epoch === this.brokerEpoch;
  }

  /** Tells the controller of a failed log directory, so that other brokers lead its partitions. */
  onDirectoryFailure(path: string): void {
    const directory = this.options.storage.directories.find((one) => one.path === path);
    if (directory === undefined || this.offlineDirectories.includes(directory.directoryId)) return;
    this.offlineDirectories = [...this.offlineDirectories, directory.directoryId];
    this.lifecycle.onDirectoryFailure(directory.directoryId);
  }

  private get cordonedDirectories(): Uuid[] {
    const cordoned = cordonedDirectories(this.settings);
    return this.options.storage.directories
      .filter(({ path }) => cordoned.includes(path))
      .map(({ directoryId }) => directoryId);
  }

  /**
   * Shuts the broker down in a controlled way: when this resolves, the broker leads no partition any more, unless no controller answered. Without
   * `controlled.shutdown.enable` it returns at once, and the controller fences the broker for missing heartbeats.
   */
  async leave(): Promise<void> {
    if (!this.settings.get("controlled.shutdown.enable")) return;
    await this.lifecycle.leave();
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.lifecycle.close();
    this.router.close();
    this.controllerSide?.registrar.close();
    this.controllerSide?.elections.stop();
    this.controllerSide?.expiredTokens.stop();
    this.controllerSide?.controller.close();
    await this.quorum.close();
  }
}

/** For a node that has no connections to other nodes: each request to one fails. */
const noPeers: Peers = {
  request: () => Promise.reject(new RequestError(ErrorCode.NOT_CONTROLLER, "this node has no other nodes to contact")),
  forget() {},
  close: () => Promise.resolve(),
};

/** The metadata image that results from these records. Used for the first records of a new cluster. */
function imageOf(records: readonly MetadataRecord[]): MetadataImage {
  const image = new MetadataImage();
  for (const record of records) image.replay(record, new MetadataDelta());
  return image;
}

/** A random incarnation id for this start of the process. */
export function newIncarnationId(random: Random): Uuid {
  return randomUuid(random);
}
