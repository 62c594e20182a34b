// A machine of a simulated cluster: a disk that outlives the processes on it, and the node's process, composed as `blum start` does it. It can be killed, lose
// power, be stopped as an operator would stop it, and get a new disk.

import type { Broker } from "@blumfeld/broker";
import { MetadataNode } from "@blumfeld/broker/metadata";
import { DiskError, type Uuid } from "@blumfeld/core/base";
import { MetricRegistry } from "@blumfeld/host/metrics";
import { type CrashOptions, drawnDisk, FaultyDisk, type SimLinks } from "@blumfeld/host/simulated";
import { formatNode } from "blumfeld/format";
import type { InitialControllers } from "blumfeld/format-options";
import { type RunningNode, startNode } from "blumfeld/node";
import { configureNode } from "blumfeld/options";
import { InvariantBroken, type SimProcess, type SimWorld } from "../world.ts";
import { bucketSettings, type SimBucket } from "./bucket.ts";

export const brokerPort = 9092;
export const controllerPort = 9093;
const hangCheckMs = 200;
const usualClusterId = "c2ltdWxhdGVkLWNsdXN0ZQ" as Uuid;

/** A process of the simulated world: a node or a client. */
export class ClusterProcess implements SimProcess {
  readonly name: string;
  isAlive = true;
  pausedUntilMs = 0;
  wallSkewMs = 0;
  constructor(name: string) {
    this.name = name;
  }
}

export class NodeProcess extends ClusterProcess {
  running: RunningNode | null = null;
  broker: Broker | null = null;
  failure: unknown = null;
  isClosing = false;

  get metadata(): MetadataNode | null {
    const metadata = this.broker?.parts.metadata;
    return metadata instanceof MetadataNode ? metadata : null;
  }
}

export const fates = ["stays", "joins", "is drained", "dies"] as const;
export type Fate = (typeof fates)[number];

export interface ClusterPlan {
  /** The nodes that are both broker and controller. */
  readonly nodeCount: number;
  /** What happens to each further node, which is only a broker. With this, the balancer runs. */
  readonly fates?: readonly Fate[];
  /** The brokers on each controller's host, itself included. Default: 1. */
  readonly coreCount?: number;
  /** Whether the nodes take three racks in turn. */
  readonly hasRacks?: boolean;
  /** Whether voters are records in the metadata log (KIP-853). A controller with a new disk then joins by itself. */
  readonly isDynamic: boolean;
  /** `replica.fetch.max.bytes`. With 1, a follower gets one batch per fetch, so it takes long to catch up. Default: Kafka's. */
  readonly fetchBytesMax?: number;
  /** With this, topics replicate through it by default. */
  readonly bucket?: SimBucket;
  /** Whether the faults are long and overlap (second-failures.ts). */
  readonly hasSecondFailures?: boolean;
  /** Whether the settings let the coordinators' logs be compacted within a run, so that their replicas differ. */
  readonly compactsInternalTopics?: boolean;
  /** For a world with several clusters: what the nodes' names begin with (default: "node"), and the cluster's id. */
  readonly prefix?: string;
  readonly clusterId?: Uuid;
  /** Further settings of all nodes. */
  readonly properties?: Readonly<Record<string, string | number>>;
}

export class ClusterNode {
  readonly id: number;
  readonly name: string;
  readonly host: string;
  readonly rack: string | null;
  /** Null for a controller. */
  readonly fate: Fate | null;
  /** Whether the machine has not been set up yet, or is gone for good. Nothing starts it then. */
  isAbsent: boolean;
  disk: FaultyDisk;
  process: NodeProcess | null = null;
  /** Whether the node has lost unsynced data and its replicas are not in sync again yet. */
  hasLostData = false;
  /** The longest time in ms that a read, write or sync of the node's disk takes. */
  diskMsMax = 2;
  /** While this is set, no read, write or sync on the thread pool ends, and the node sends its writes there. */
  isDiskHung = false;
  /** The messages with which the node may end, each once, and what happens after that. */
  readonly expectedFailures = new Map<RegExp, () => void>();
  private lastingBytesMax = Number.POSITIVE_INFINITY;
  private readonly world: SimWorld;
  private readonly links: SimLinks<SimProcess>;
  private readonly plan: ClusterPlan;

  constructor(
    id: number,
    parts: { readonly world: SimWorld; readonly links: SimLinks<SimProcess>; readonly plan: ClusterPlan },
  ) {
    this.id = id;
    this.name = `${parts.plan.prefix ?? "node"}${id}`;
    this.world = parts.world;
    this.links = parts.links;
    this.plan = parts.plan;
    this.rack = parts.plan.hasRacks === true ? `rack${id % 3}` : null;
    const { coreCount, nodeCount } = parts.plan;
    this.host = coreCount === undefined ? this.name : `node${1 + ((id - 1) % nodeCount)}`;
    this.fate = id <= nodeCount ? null : (parts.plan.fates?.[id - nodeCount - 1] ?? "stays");
    this.isAbsent = this.fate === "joins";
    this.disk = this.newDisk();
  }

  get isReady(): boolean {
    return this.process !== null && this.process.running !== null && !this.process.isClosing;
  }

  newDisk(): FaultyDisk {
    const { world } = this;
    return new FaultyDisk({
      ...drawnDisk(world.random.uint32()),
      wallMs: () => Math.floor(world.nowMs),
      isCongested: () => this.isDiskHung,
      later: () =>
        new Promise((resolve) => {
          const { process } = this;
          const end = (): void => void (this.isDiskHung ? world.at(hangCheckMs, process, end) : resolve());
          world.at(world.random.fraction() * this.diskMsMax, process, end);
        }),
    });
  }

  /** Sets the size of the disk, also for the node's next processes. */
  limitDisk(bytesMax: number): void {
    this.lastingBytesMax = bytesMax;
    this.disk.bytesMax = bytesMax;
  }

  settings() {
    const { id, plan } = this;
    const ids = Array.from({ length: plan.nodeCount }, (_, index) => index + 1);
    const controllers = ids.map((each) => `${plan.prefix ?? "node"}${each}:${controllerPort}`);
    const brokerAlone = {
      "process.roles": "broker",
      "controller.quorum.auto.join.enable": false,
      listeners: `PLAINTEXT://${this.host}:${brokerPort + id}`,
    };
    const properties = {
      "process.roles": "broker,controller",
      "node.id": id,
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.voters": plan.isDynamic ? "" : ids.map((each) => `${each}@${controllers[each - 1]}`).join(","),
      "controller.quorum.bootstrap.servers": plan.isDynamic ? controllers.join(",") : "",
      "controller.quorum.auto.join.enable": plan.isDynamic,
      listeners: `PLAINTEXT://${this.name}:${brokerPort},CONTROLLER://${this.name}:${controllerPort}`,
      "log.dirs": "/data",
      ...(plan.fetchBytesMax === undefined ? {} : { "replica.fetch.max.bytes": plan.fetchBytesMax }),
      ...(this.rack === null ? {} : { "broker.rack": this.rack }),
      ...(this.fate === null ? {} : brokerAlone),
      ...(plan.bucket && bucketSettings),
      ...clusterSettings,
      ...(plan.nodeCount === 1 && singleNodeSettings),
      ...plan.properties,
    };
    return configureNode({ properties }).settings;
  }

  /** Formats the directories as Kafka's storage tool does. */
  format(initialControllers: InitialControllers = { kind: "default" }): void {
    const { disk, plan, world } = this;
    const clusterId = plan.clusterId ?? usualClusterId;
    formatNode(this.settings(), { disk, random: world.random, nowMs: 0, clusterId, initialControllers });
    disk.crash({ writes: "none", names: "none" });
  }

  start(): void {
    if (this.process !== null || this.isAbsent) return;
    const { links, world } = this;
    const process = new NodeProcess(this.name);
    this.process = process;
    world.trace.add(`${this.name} starts`);
    startNode({
      settings: this.settings(),
      isInMemory: false,
      ...(this.plan.bucket && { remoteStorage: this.plan.bucket.storageOf(process) }),
      logger: world.loggerOf(process),
      registry: new MetricRegistry(),
      ports: {
        disk: this.disk,
        clock: world.clockOf(process),
        timers: world.timersOf(process),
        random: world.random,
        network: links.networkOf(process),
      },
      onBroker: (broker) => {
        process.broker = broker;
      },
      onFailure: (error) => {
        process.failure ??= error;
      },
    }).then(
      (running) => {
        process.running = running;
        if (process.isAlive) world.trace.add(`${this.name} is ready`);
      },
      (error: unknown) => {
        process.failure ??= error;
        // A node is checked after its events, and one whose start was refused at once has had none.
        world.at(0, process, () => {});
      },
    );
  }

  /** Ends the process at once, without a shutdown. `lost` says what the disk loses. Default: nothing, as when only the process dies. */
  kill(lost: CrashOptions = { writes: "none", names: "none" }): void {
    const { process } = this;
    if (process === null) return;
    process.isAlive = false;
    this.process = null;
    this.links.onKilled(process, lost.writes !== "none");
    this.disk.crash(lost);
    this.disk.faults = {};
    this.disk.bytesMax = this.lastingBytesMax;
  }

  /** Stops the node as SIGTERM does: it hands over its leadership, closes and ends. Returns false if the node was not up. */
  stop(onStopped: () => void): boolean {
    const { process } = this;
    if (process?.running == null || process.isClosing) return false;
    process.isClosing = true;
    process.running.close().then(
      () => {
        if (this.process !== process) return;
        this.kill();
        onStopped();
      },
      (error: unknown) => {
        process.failure ??= error;
      },
    );
    return true;
  }

  /** Gives the node an empty disk, formatted to join an existing cluster. */
  replaceDisk(): void {
    this.disk = this.newDisk();
    this.limitDisk(Number.POSITIVE_INFINITY);
    this.format({ kind: this.plan.isDynamic ? "none" : "default" });
  }

  endIfExpected(): void {
    const failure = this.process?.failure;
    if (!(failure instanceof Error)) return;
    const [pattern, onEnded] = [...this.expectedFailures].find(([each]) => each.test(failure.message)) ?? [];
    if (pattern === undefined) return;
    this.world.trace.add(`${this.name} ends by itself`);
    this.world.trace.note(failure.message);
    this.expectedFailures.delete(pattern);
    this.kill();
    onEnded!();
  }

  /** The disk error that ended the process, or null. Any other failure is a bug of Blumfeld and is thrown. */
  diskFailure(): DiskError | null {
    const failure = this.process?.failure ?? null;
    if (failure === null) return null;
    for (let cause: unknown = failure; cause instanceof Error; cause = cause.cause)
      if (cause instanceof DiskError) return cause;
    throw failure instanceof Error ? failure : new InvariantBroken(String(failure));
  }
}

const clusterSettings = {
  "min.insync.replicas": 2,
  "default.replication.factor": 3,
  "offsets.topic.replication.factor": 3,
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.replication.factor": 3,
  "transaction.state.log.min.isr": 2,
  "transaction.state.log.num.partitions": 1,
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": 1_000,
  "share.coordinator.state.topic.replication.factor": 3,
  "share.coordinator.state.topic.min.isr": 2,
  "share.coordinator.state.topic.num.partitions": 1,
  "group.initial.rebalance.delay.ms": 200,
  "group.consumer.min.session.timeout.ms": 5_000,
  "group.consumer.session.timeout.ms": 6_000,
  "group.consumer.min.heartbeat.interval.ms": 500,
  "group.consumer.heartbeat.interval.ms": 1_000,
  "group.share.min.session.timeout.ms": 5_000,
  "group.share.session.timeout.ms": 6_000,
  "group.share.min.heartbeat.interval.ms": 500,
  "group.share.heartbeat.interval.ms": 1_000,
  "group.share.min.record.lock.duration.ms": 1_000,
  "group.share.record.lock.duration.ms": 4_000,
  "group.share.delivery.count.limit": 10,
  "broker.session.timeout.ms": 3_000,
  "broker.heartbeat.interval.ms": 500,
  "replica.lag.time.max.ms": 3_000,
  "log.segment.bytes": 1_048_576,
  "blumfeld.unclean.recovery.wait.ms": 10_000,
};

const singleNodeSettings = Object.fromEntries(
  Object.keys(clusterSettings)
    .filter((name) => /replication\.factor|min\.isr|min\.insync/.test(name))
    .map((name) => [name, 1]),
);
