// The faults of a simulated cluster (processes, machines, links, disks and clocks), and what operators do to it meanwhile. The faults are limited, so that all
// of Kafka's guarantees must hold: of the machines that have a partition's committed records, only one at a time may lose unsynced data.
import type { MetadataNode } from "@blumfeld/broker/metadata";
import type { Admin } from "@blumfeld/client";
import type { MetadataImage } from "@blumfeld/core/controller";
import { ApiKey } from "@blumfeld/core/protocol";
import type { SimLinks } from "@blumfeld/host/simulated";
import type { SimProcess, SimWorld } from "../world.ts";
import type { ClusterNode, ClusterPlan } from "./cluster-node.ts";
import type { SimClients } from "./load/load.ts";

const faultKinds = [
  ...["kill", "kill", "kill", "power", "power", "power", "pause", "cut", "cut", "mend", "mend", "client", "client"],
  ...[
    "false-alarm",
    "false-alarm",
    "disk-error",
    "disk-full",
    "slow-disk",
    "clock",
    "stop",
    "roll",
    "new-disk",
    "new-disk",
    "move",
    "move",
    "elect",
    "topic",
    "voter",
  ],
] as const;
type FaultKind = (typeof faultKinds)[number];

/** A process that has not ended this long after SIGTERM is killed. */
const stopMsMax = 15_000;
const diskFaultMs = 1_500;
const suspicionCheckMs = 250;

export interface FaultParts {
  readonly world: SimWorld;
  readonly links: SimLinks<SimProcess>;
  readonly nodes: readonly ClusterNode[];
  readonly clients: SimClients;
  readonly plan: ClusterPlan;
  readonly admin: Admin;
  /** The topics whose partitions the simulation reassigns. */
  readonly topics: readonly { readonly name: string; readonly partitions: number }[];
}

export class ClusterFaults {
  private readonly parts: FaultParts;
  private isOver = false;
  private isRolling = false;
  private hasChangedVoters = false;
  private topicCount = 0;

  constructor(parts: FaultParts) {
    this.parts = parts;
  }

  start(): void {
    const { world } = this.parts;
    const meanMs = world.pick([800, 2_000, 4_000])!;
    const step = (): void => {
      if (this.isOver) return;
      this.fault(world.pick(faultKinds)!, world.pick(this.parts.nodes)!);
      world.at(world.between(100, meanMs * 2), null, step);
    };
    world.at(world.between(500, 3_000), null, step);
    const watch = (): void => {
      for (const node of this.parts.nodes) if (node.hasLostData) node.hasLostData = !this.isTrustworthy(node);
      if (!this.isOver) world.at(suspicionCheckMs, null, watch);
    };
    watch();
  }

  private fault(kind: FaultKind, node: ClusterNode): void {
    const { admin, clients, links, nodes, plan, world } = this.parts;
    const { name, process } = node;
    switch (kind) {
      case "kill":
        if (this.mayKill(node)) this.kill(node, "killed");
        break;
      case "power":
        if (this.mayLoseData(node)) this.losePower(node);
        break;
      case "pause":
        this.pause(process ?? world.pick([...clients.processes.values()])!);
        break;
      case "cut":
        for (const other of nodes) {
          links.cutLink(name, other.name);
          if (world.chance(0.6)) links.cutLink(other.name, name);
        }
        world.trace.add(`${name} cut off`);
        break;
      case "false-alarm":
        for (const other of nodes) if (world.chance(0.8)) links.reject(name, other.name);
        world.trace.add(`${name} looks dead to other nodes`);
        break;
      case "mend":
        links.heal();
        world.trace.add("links healed");
        break;
      case "client": {
        const client = world.pick([...clients.processes.values()]);
        if (client === undefined) break;
        if (client.isKillable) clients.kill(client);
        else this.pause(client);
        break;
      }
      case "disk-error":
        if (!this.mayLoseData(node)) break;
        node.hasLostData = true;
        node.disk.faults = { writeError: 0.2, syncError: 0.2, shortWrite: 0.1 };
        world.trace.add(`${name}: its disk fails`);
        world.at(diskFaultMs, null, () => {
          node.disk.faults = {};
        });
        break;
      case "disk-full":
        if (!this.mayKill(node)) break;
        node.disk.bytesMax = node.disk.usedBytes + world.below(2_000);
        world.trace.add(`${name}: its disk is full`);
        world.at(diskFaultMs, null, () => {
          node.disk.bytesMax = Number.POSITIVE_INFINITY;
        });
        break;
      case "slow-disk":
        node.diskMsMax = world.pick([2, 50, 500])!;
        world.trace.add(`${name}: its disk takes up to ${node.diskMsMax} ms`);
        break;
      case "clock":
        if (process === null) break;
        process.wallSkewMs += world.between(-60_000, 60_000);
        world.wallSkewsMs.push(process.wallSkewMs);
        world.trace.add(`${name}: its clock is off by ${process.wallSkewMs} ms`);
        break;
      case "stop":
        this.stop(node, () => {});
        break;
      case "roll":
        this.roll();
        break;
      case "new-disk":
        // A node with a new disk counts as another voter, because its directory id is new. Change the voters only once in a run, in this way or by removing
        // one. Some nodes may know only the old voters for a while. After a single change, most of the old voters and most of the new ones still have their old
        // disks, so no committed record is lost.
        if (!plan.isDynamic || this.hasChangedVoters || !this.mayLoseData(node)) break;
        this.hasChangedVoters = true;
        world.trace.add(`${name} gets a new disk`);
        // No replica is then known to be complete, so the controller has to compare them.
        if (plan.fates === undefined && world.chance(0.5))
          for (const other of nodes) if (other !== node) this.kill(other, "killed at the same moment");
        node.kill();
        node.replaceDisk();
        node.hasLostData = true;
        this.startLater(node);
        break;
      case "move":
        this.move();
        break;
      case "elect":
        this.operate("preferred leaders", admin.electLeaders("preferred", null));
        break;
      case "topic":
        this.changeTopics();
        break;
      case "voter":
        if (!plan.isDynamic || this.hasChangedVoters) break;
        this.hasChangedVoters = true;
        this.removeVoter(node);
        break;
    }
  }

  // --- which faults the guarantees survive -------------------------------------------------------

  /**
   * Whether the node may be killed. While a node has lost data, the other nodes must keep theirs and must not be killed: a killed broker cannot confirm that it
   * still has its data (KIP-966).
   */
  private mayKill(node: ClusterNode): boolean {
    return node.process !== null && !this.parts.nodes.some((other) => other !== node && other.hasLostData);
  }

  /** Whether the node may lose unsynced data: every partition must have its committed records on another node that is up. */
  private mayLoseData(node: ClusterNode): boolean {
    if (node.process === null || this.parts.nodes.some(({ hasLostData }) => hasLostData)) return false;
    if (this.parts.nodes.some((other) => other !== node && !other.isReady && !other.isAbsent)) return false;
    const image = this.newestImage();
    if (image === null) return false;
    for (const { partitions } of image.topics.byName.values())
      for (const { isr, replicas } of partitions)
        if (replicas.includes(node.id) && isr.filter((id) => id !== node.id).length === 0) return false;
    return true;
  }

  newestImage(): MetadataImage | null {
    let newest: MetadataNode | null = null;
    for (const { process } of this.parts.nodes) {
      const metadata = process?.metadata ?? null;
      if (metadata === null) continue;
      if (newest === null || metadata.quorum.appliedOffset > newest.quorum.appliedOffset) newest = metadata;
    }
    return newest?.image ?? null;
  }

  /** Whether the node's replicas are in sync again and its disk no longer fails. */
  private isTrustworthy(node: ClusterNode): boolean {
    const image = this.newestImage();
    if (node.isAbsent && image?.cluster.isActive(node.id) === true) return false;
    if ((!node.isReady && !node.isAbsent) || image === null || Object.keys(node.disk.faults).length > 0) return false;
    for (const { partitions } of image.topics.byName.values())
      for (const { isr, replicas } of partitions)
        if (replicas.includes(node.id) && !isr.includes(node.id)) return false;
    return true;
  }

  // --- machines ----------------------------------------------------------------------------------

  kill(node: ClusterNode, how: string): void {
    this.parts.world.trace.add(`${node.name} ${how}`);
    node.kill();
    this.startLater(node);
  }

  /** Destroys the machine with its disk. Returns false if the guarantees would not survive that now. */
  killForGood(node: ClusterNode): boolean {
    if (!this.mayLoseData(node)) return false;
    node.isAbsent = true;
    this.losePower(node);
    return true;
  }

  losePower(node: ClusterNode): void {
    const { world } = this.parts;
    // The simulated disk also has the fault "misplaced", which writes data in a wrong place. It is not used here: if a whole batch is written in another's
    // place, its checksum is correct, so no check would find it.
    const writes = world.pick(["tail", "all", "any"] as const)!;
    const names = world.pick(["none", "tail", "all"] as const)!;
    world.trace.add(`${node.name} loses power (writes lost: ${writes}, names: ${names})`);
    node.kill({ writes, names });
    node.hasLostData = true;
    this.startLater(node);
  }

  startLater(node: ClusterNode): void {
    const { world } = this.parts;
    const delayMs = this.isOver ? 50 : world.chance(0.4) ? world.between(20, 300) : world.between(300, 8_000);
    world.at(delayMs, null, () => node.start());
  }

  private pause(process: { readonly name: string; pausedUntilMs: number }): void {
    const { world } = this.parts;
    const pauseMs = world.between(100, 6_000);
    process.pausedUntilMs = world.nowMs + pauseMs;
    world.trace.add(`${process.name} paused for ${pauseMs} ms`);
  }

  private stop(node: ClusterNode, onStopped: () => void): boolean {
    const { world } = this.parts;
    const { process } = node;
    const isStopping = node.stop(() => {
      world.trace.add(`${node.name} has stopped`);
      this.startLater(node);
      onStopped();
    });
    if (!isStopping) return false;
    world.trace.add(`${node.name} is told to stop`);
    world.at(stopMsMax, null, () => {
      if (node.process !== process) return;
      this.kill(node, "killed, since it did not stop");
      onStopped();
    });
    return true;
  }

  /** Restarts the nodes one by one: the next node stops only when the previous one is ready again. */
  private roll(): void {
    const { nodes, world } = this.parts;
    if (this.isRolling) return;
    this.isRolling = true;
    world.trace.add("a rolling restart begins");
    const next = (index: number): void => {
      const node = nodes[index];
      if (node === undefined || this.isOver) {
        this.isRolling = false;
        return;
      }
      const untilBack = (): void => {
        if (node.isReady || node.isAbsent || this.isOver) next(index + 1);
        else world.at(200, null, untilBack);
      };
      if (!this.stop(node, untilBack)) next(index + 1);
    };
    next(0);
  }

  // --- what the cluster's operators do -----------------------------------------------------------

  private operate(what: string, work: Promise<unknown>): void {
    const { world } = this.parts;
    const isNamed = (error: unknown): string => (error instanceof Error ? error.message : String(error));
    work.then(
      () => world.trace.note(`${what}: done`),
      (error: unknown) => world.trace.note(`${what}: ${isNamed(error)}`),
    );
  }

  private move(): void {
    const { admin, topics, world } = this.parts;
    // A move to a broker that dies would never end, and the balancer leaves an operator's moves alone.
    const nodes = this.parts.nodes.filter(({ fate }) => fate !== "dies");
    const { name, partitions } = world.pick(topics)!;
    const partition = world.below(partitions);
    const from = world.below(nodes.length);
    const replicas = [0, 1, 2].map((step) => nodes[(from + step) % nodes.length]!.id);
    if (world.chance(0.5)) replicas.reverse();
    world.trace.add(`${name}-${partition} is moved to ${replicas}`);
    this.operate("move", admin.alterReassignments([{ topic: name, partition, replicas }]));
  }

  /** Creates and deletes topics. A new topic may have the name of a deleted one. */
  private changeTopics(): void {
    const { admin, world } = this.parts;
    const name = `passing${this.topicCount++ % 3}`;
    world.trace.add(`${name} is made and deleted`);
    const work = async (): Promise<void> => {
      await admin.createTopic({ name, partitions: 2, replicationFactor: 3 });
      await admin.deleteTopic(name);
    };
    this.operate(name, work());
  }

  /** Removes the node from the quorum's voters. The node joins them again by itself (controller.quorum.auto.join.enable). */
  private removeVoter(node: ClusterNode): void {
    const { admin, nodes, world } = this.parts;
    if (nodes.length < 4) return;
    const work = async (): Promise<void> => {
      const { voters } = await admin.describeQuorum();
      const voter = voters.find(({ replicaId }) => replicaId === node.id);
      if (voter === undefined || voters.length < 4) return;
      world.trace.add(`${node.name} is to be no voter any more`);
      const key = { clusterId: null, voterId: node.id, voterDirectoryId: voter.directoryId };
      await admin.request("any", ApiKey.RemoveRaftVoter, key);
    };
    this.operate(`removal of voter ${node.id}`, work());
  }

  // --- end of the faults -------------------------------------------------------------------------

  heal(): void {
    const { clients, links, nodes, world } = this.parts;
    this.isOver = true;
    links.heal();
    for (const node of nodes) {
      node.disk.faults = {};
      node.disk.bytesMax = Number.POSITIVE_INFINITY;
      node.diskMsMax = 2;
      if (node.process === null) world.at(50, null, () => node.start());
      else node.process.pausedUntilMs = 0;
    }
    for (const client of clients.processes.values()) client.pausedUntilMs = 0;
  }
}
