// Two instances of the balancer in a simulated cluster whose brokers join, are drained and die for good. The checks read
// the controllers' metadata, and nothing that the planner has worked out.
import { Balancer } from "@blumfeld/balancer/service/balancer.ts";
import { balancerTopic, type FinishedMove, stateRecord } from "@blumfeld/balancer/state";
import { Admin, Producer } from "@blumfeld/client";
import { removedBy } from "@blumfeld/core/balance";
import { configResourceType, type MetadataImage } from "@blumfeld/core/controller";
import { InvariantBroken, type SimWorld } from "../world.ts";
import type { ClusterFaults } from "./cluster-faults.ts";
import type { ClusterNode } from "./cluster-node.ts";
import type { Load, SimClients } from "./load/load.ts";

const downMs = 10_000;
const settings = { "interval.ms": "1000", "broker.down.ms": `${downMs}`, "partition.rest.ms": "2000" };
/** The cluster counts as balanced when an active balancer has moved nothing for this long. */
const quietMs = 8_000;
const watchMs = 100;
const replicaCount = 3;
/** An operator's own throttles, which must be unchanged at the end. */
const rate = { name: "follower.replication.throttled.rate", value: "50000000" };
const list = { name: "leader.replication.throttled.replicas", value: "0:1" };

export interface BalancingParts {
  readonly world: SimWorld;
  readonly nodes: readonly ClusterNode[];
  readonly clients: SimClients;
  readonly faults: () => ClusterFaults;
}

export class Balancing implements Load {
  readonly topics = [{ name: "ballast", partitions: 6 }];
  readonly confirmedCount = 0;
  private readonly parts: BalancingParts;
  private readonly instances = new Map<string, Balancer>();
  private readonly firstFencedMs = new Map<number, number>();
  private readonly leaving = new Set<number>();
  private busyAtMs = 0;
  private isFinishing = false;
  private isSettled = false;
  private hasElected = false;

  constructor(parts: BalancingParts) {
    this.parts = parts;
  }

  async prepare(admin: Admin): Promise<void> {
    const configs = { "cleanup.policy": "compact" };
    await admin.createTopic({ name: balancerTopic, partitions: 1, replicationFactor: replicaCount, configs });
    await admin.alterConfigs([
      { type: "broker", name: "2", changes: [{ ...rate, operation: "set" }] },
      { type: "topic", name: "ballast", changes: [{ ...list, operation: "set" }] },
    ]);
  }

  start(): void {
    const { nodes, world } = this.parts;
    for (const name of ["balancer1", "balancer2"]) this.runInstance(name);
    for (const node of nodes)
      if (node.fate !== null) world.at(world.between(500, 7_000), null, () => this.befall(node));
    const watch = (): void => {
      const image = this.parts.faults().newestImage();
      if (image !== null) this.watch(image);
      if (image !== null && this.isFinishing) this.giveUpOnDeadReplicas(image);
      world.at(watchMs, null, watch);
    };
    watch();
  }

  finish(): void {
    this.isFinishing = true;
    this.busyAtMs = this.parts.world.nowMs;
  }

  open(): string | null {
    const { faults, world } = this.parts;
    const image = faults().newestImage();
    const problem = image === null ? "no metadata" : (this.misplaced(image) ?? this.wrongThrottle(image));
    this.isSettled ||= problem === null && world.nowMs - this.busyAtMs >= quietMs;
    return problem ?? (this.isSettled ? null : "the balancer does not come to rest");
  }

  judge(): void {
    const problem = this.open();
    if (problem !== null) throw new InvariantBroken(problem);
  }

  private runInstance(name: string): void {
    const { clients, world } = this.parts;
    clients.run(name, async (client, process) => {
      let failure: unknown = null;
      const balancer = new Balancer({
        client,
        address: { scheme: "http", host: `${name}-${world.random.uint32()}`, port: 0 },
        sessionTimeoutMs: 6_000,
        settings,
        clock: world.clockOf(process),
        timers: world.timersOf(process),
        logger: world.loggerOf(process),
        onFinished: (move) => world.at(0, null, () => this.onFinished(move)),
        onError: (error) => {
          failure ??= error;
        },
      });
      this.instances.set(name, balancer);
      await balancer.start();
      while (!this.isSettled && failure === null) {
        await clients.sleep(process, world.between(20, 200));
        // Random faults seldom hit the moments in which it changes the cluster.
        if (this.isFinishing || !balancer.isActive || balancer.state.move.size === 0 || !world.chance(0.05)) continue;
        if (world.chance(0.5)) clients.kill(process);
        else process.pausedUntilMs = world.nowMs + world.between(5_000, 15_000);
      }
      if (failure !== null) throw failure;
      await balancer.close();
    });
  }

  private befall(node: ClusterNode): void {
    const { clients, faults, world } = this.parts;
    if (node.fate === "dies" && !faults().killForGood(node)) {
      if (!this.isFinishing) world.at(500, null, () => this.befall(node));
      return;
    }
    world.trace.add(`${node.name} ${node.fate}`);
    if (node.fate === "joins") {
      node.isAbsent = false;
      node.start();
    } else if (node.fate !== "stays") this.leaving.add(node.id);
    if (node.fate !== "is drained") return;
    clients.run(`drainer${node.id}`, async (options, process) => {
      process.isKillable = false;
      const producer = new Producer(options);
      await producer.send({
        topic: balancerTopic,
        ...stateRecord("drain", node.id, { paths: null, isRemoved: false }),
      });
      await producer.close();
    });
  }

  private onFinished(move: FinishedMove): void {
    const { world } = this.parts;
    const { failure, from, partition, reason, replicas, topic } = move;
    world.trace.add(`${topic}-${partition} from ${from} to ${replicas}, as ${reason}: ${failure ?? "done"}`);
    this.busyAtMs = world.nowMs;
    const wasDown = (id: number) => world.nowMs - (this.firstFencedMs.get(id) ?? world.nowMs) >= downMs - watchMs;
    if (reason.includes("has been down") && !removedBy(move).some(wasDown))
      throw new InvariantBroken(`${topic}-${partition} was moved off a broker that only restarted`);
  }

  private watch(image: MetadataImage): void {
    const { nodes, world } = this.parts;
    for (const { id } of nodes)
      if (!image.cluster.isActive(id) && !this.firstFencedMs.has(id)) this.firstFencedMs.set(id, world.nowMs);
    const isIdle = ({ isActive, state, trouble }: Balancer) => isActive && trouble === null && state.move.size === 0;
    if (![...this.instances.values()].some(isIdle)) this.busyAtMs = world.nowMs;
    for (const { name, partitions } of image.topics.byName.values())
      for (const [index, { addingReplicas, isr, replicas }] of partitions.entries()) {
        if (isr.length < replicas.length) this.busyAtMs = world.nowMs;
        if (replicas.length - addingReplicas.length < replicaCount)
          throw new InvariantBroken(`${name}-${index} has lost a replica before it had the new one: ${replicas}`);
      }
  }

  /**
   * A partition waits for a replica that is known to be complete, even if its broker is dead. That happens if the other
   * replicas were out of sync or have crashed. Only an operator can end the wait, with `blum cluster elect --unclean`.
   */
  private giveUpOnDeadReplicas(image: MetadataImage): void {
    const { clients, nodes, world } = this.parts;
    if (this.hasElected) return;
    const isDead = (id: number): boolean =>
      nodes.some((node) => node.id === id && node.fate === "dies" && node.isAbsent);
    const areOthersBack = nodes.every(({ id, isAbsent }) => isAbsent || image.cluster.isActive(id));
    const waiting = [...image.topics.byName.values()].flatMap(({ name: topic, partitions }) =>
      [...partitions.entries()]
        .filter(([, { elr, isr }]) => isr.length === 0 && elr.length > 0 && elr.every(isDead))
        .map(([partition]) => ({ topic, partition })),
    );
    if (!areOthersBack || waiting.length === 0) return;
    this.hasElected = true;
    world.trace.add(`an operator elects leaders for ${waiting.length} partitions that wait for a dead broker`);
    clients.run("operator", async (options, process) => {
      process.isKillable = false;
      await using admin = new Admin(options);
      await admin.electLeaders("unclean", waiting);
    });
  }

  private misplaced(image: MetadataImage): string | null {
    const staying = this.parts.nodes.filter(({ id }) => !this.leaving.has(id));
    const racksOf = (nodes: readonly ClusterNode[]): number => new Set(nodes.map(({ rack }) => rack)).size;
    const empty = new Set(staying);
    for (const { name, partitions } of image.topics.byName.values())
      for (const [index, { replicas }] of partitions.entries()) {
        const own = staying.filter(({ id }) => replicas.includes(id));
        if (replicas.length !== replicaCount || own.length !== replicaCount)
          return `${name}-${index} is on ${replicas}`;
        if (racksOf(own) < racksOf(staying)) return `${name}-${index} has two of ${replicas} in one rack`;
        for (const node of own) empty.delete(node);
      }
    return empty.size === 0 ? null : `${[...empty][0]!.name} has no replicas`;
  }

  /** Only a broker itself takes changes of its settings, so a dead one keeps its rate until it returns. */
  private wrongThrottle({ configs, topics }: MetadataImage): string | null {
    const alive = this.parts.nodes.filter(({ isAbsent }) => !isAbsent);
    const found = [
      ...alive.map(({ id }) => [id, configs.of(configResourceType.broker, String(id))] as const),
      ...[...topics.byName.keys()].map((name) => [name, configs.topic(name)] as const),
    ].flatMap(([owner, own]) => [...own].flatMap((pair) => (pair[0].includes("throttled") ? `${owner} ${pair}` : [])));
    const operators = [`2 ${rate.name},${rate.value}`, `ballast ${list.name},${list.value}`];
    return found.join() === operators.join() ? null : `the throttles are ${found.join("; ")}`;
  }
}
