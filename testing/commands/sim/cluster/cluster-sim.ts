// A whole cluster in a simulated world: three to five combined nodes, composed as `blum start` does it, and this project's clients, on simulated disks, links
// and time. The clients work under faults. Then the faults end and everything must finish. Last, what the clients were told is compared with what the cluster
// holds.

import { Admin, Consumer } from "@blumfeld/client";
import { randomUuid } from "@blumfeld/core/base";
import type { Voter } from "@blumfeld/core/quorum";
import { SimLinks } from "@blumfeld/host/simulated";
import { InvariantBroken, type SimProcess, SimWorld } from "../world.ts";
import { Balancing } from "./balancing.ts";
import { SimBucket, switching } from "./bucket.ts";
import { ClusterChecker } from "./cluster-checker.ts";
import { ClusterFaults } from "./cluster-faults.ts";
import { ClusterNode, type ClusterPlan, ClusterProcess, controllerPort, fates } from "./cluster-node.ts";
import { Accounts } from "./load/accounts.ts";
import { Copies } from "./load/copies.ts";
import { type Load, readTopic, SimClients } from "./load/load.ts";
import { Orders } from "./load/orders.ts";
import { Tasks } from "./load/tasks.ts";
import { judgeOffsets } from "./offsets-verdict.ts";
import { unequalReplica } from "./replicas-verdict.ts";
import { SecondFailures, secondFailureSettings } from "./second-failures.ts";

/** The clients have to finish all of their work within this time after the last fault has ended. */
const clusterHealingMsMax = 60_000;
/** How long the cluster may take to start. There are no faults yet. */
const startMsMax = 60_000;
const commitTopic = "__consumer_offsets";
/** How long the final comparison may take. This is long enough for the record locks and transactions of killed clients to expire. */
const judgingMsMax = 60_000;
/** The kinds of runs, which the seeds take in turn. */
const runKinds = ["balanced", "second failures", "plain"] as const;
type RunKind = (typeof runKinds)[number];
const faultsMsMin = 8_000;
const faultsMsMax = 25_000;

export interface ClusterSimResult {
  readonly seed: number;
  readonly hash: string;
  readonly failure: string | null;
  readonly trace: string;
  readonly simulatedMs: number;
  readonly eventCount: number;
  readonly committedCount: number;
}

export interface ScenarioParts {
  readonly world: SimWorld;
  readonly links: SimLinks<SimProcess>;
  readonly nodes: readonly ClusterNode[];
  readonly clients: SimClients;
}

export interface DrivenParts extends ScenarioParts {
  readonly admin: Admin;
  readonly done: <Value>(promise: Promise<Value>, timeoutMs: number, problem: string) => Promise<Value>;
  /** Needs all nodes to be ready. */
  readonly outOfSync: () => string[];
}

/**
 * A simulated run whose load and faults are fixed in the code. In other runs, random numbers from the seed decide them. Fixed runs are for tests that reproduce
 * a known bug.
 */
export interface ClusterScenario extends ClusterPlan {
  readonly loads: (clients: SimClients) => readonly Load[];
  /** Schedules the faults, beginning now. They end after `lengthMs`. */
  readonly plan: (parts: ScenarioParts) => void;
  readonly lengthMs: number;
  /** Follows after `lengthMs`, for faults that wait for the cluster. It lets the time pass itself. */
  readonly drive?: (parts: DrivenParts) => Promise<void>;
}

export const runBucketSeed = (seed: number, keepsTrace = false) => runClusterSeed(seed, keepsTrace, null, true);

export async function runClusterSeed(
  seed: number,
  keepsTrace = false,
  scenario: ClusterScenario | null = null,
  hasBucket = false,
): Promise<ClusterSimResult> {
  const world = new SimWorld(seed, { keepsTrace });
  const sim = new ClusterSim(world, scenario, runKinds[seed % runKinds.length]!, hasBucket);
  let failure: string | null = null;
  try {
    await sim.run();
  } catch (error) {
    const isBroken = error instanceof InvariantBroken;
    failure = isBroken ? error.message : error instanceof Error ? (error.stack ?? error.message) : String(error);
    world.trace.add("FAILED");
    world.trace.note(failure);
  }
  return {
    seed,
    failure,
    hash: world.trace.hash,
    trace: world.trace.text,
    simulatedMs: world.nowMs,
    eventCount: world.eventCount,
    committedCount: sim.confirmedCount,
  };
}

function drawPlan(world: SimWorld, kind: RunKind): ClusterPlan {
  const plan = {
    nodeCount: world.pick([3, 3, 3, 4, 5])!,
    isDynamic: world.chance(0.5),
    ...(world.chance(0.3) ? { fetchBytesMax: 1 } : {}),
  };
  if (kind === "plain") return plan;
  if (kind === "second failures") return { ...plan, hasSecondFailures: true, properties: secondFailureSettings };
  // Two deaths would be more than a third of the brokers, which only an operator may replace.
  const drawn = [world.pick(fates)!, world.pick(fates.filter((fate) => fate !== "dies"))!];
  return { ...plan, nodeCount: 3, fates: drawn, hasRacks: world.chance(0.5) };
}

class ClusterSim {
  private readonly world: SimWorld;
  private readonly links: SimLinks<SimProcess>;
  private readonly plan: ClusterPlan;
  private readonly nodes: readonly ClusterNode[];
  private readonly clients: SimClients;
  private readonly loads: readonly Load[];
  private readonly checker: ClusterChecker;
  private readonly admin: Admin;
  private readonly faults: ClusterFaults;
  private readonly secondFailures: SecondFailures;
  private readonly scenario: ClusterScenario | null;

  constructor(world: SimWorld, scenario: ClusterScenario | null, kind: RunKind, hasBucket: boolean) {
    this.world = world;
    this.scenario = scenario;
    this.links = new SimLinks(world);
    const plan = {
      ...(scenario ?? drawPlan(world, hasBucket && kind === "second failures" ? "plain" : kind)),
      ...(hasBucket && { bucket: new SimBucket(world, scenario === null) }),
    };
    const { nodeCount } = plan;
    this.plan = plan;
    const ids = Array.from(
      { length: nodeCount * (plan.coreCount ?? 1) + (plan.fates?.length ?? 0) },
      (_, index) => index + 1,
    );
    this.nodes = ids.map((id) => new ClusterNode(id, { world, links: this.links, plan }));
    this.checker = new ClusterChecker(world);
    this.clients = new SimClients(world, this.links, nodeCount);
    const balancing = { world, nodes: this.nodes, clients: this.clients, faults: () => this.faults };
    const loads = scenario?.loads(this.clients) ?? this.drawLoads();
    this.loads = plan.fates === undefined ? loads : [...loads, new Balancing(balancing)];
    this.admin = new Admin(this.clients.optionsIn(new ClusterProcess("operator")));
    const topics = this.loads.flatMap((load) => load.topics);
    const { admin, clients, links, nodes } = this;
    const faultParts = { world, links, nodes, clients, plan, admin, topics };
    this.faults = new ClusterFaults(faultParts);
    this.secondFailures = new SecondFailures(faultParts, this.faults);
    world.afterEvent = (owner) => this.check(owner);
    const names = this.loads.map((load) => load.constructor.name.toLowerCase());
    const fetches = plan.fetchBytesMax === undefined ? "" : ` fetches=${plan.fetchBytesMax}`;
    world.trace.add(`nodes=${nodeCount} dynamic=${plan.isDynamic}${fetches} loads=${names}`);
  }

  get confirmedCount(): number {
    return this.loads.reduce((sum, load) => sum + load.confirmedCount, 0);
  }

  private get present(): ClusterNode[] {
    return this.nodes.filter(({ isAbsent }) => !isAbsent);
  }

  private drawLoads(): Load[] {
    const { clients, world } = this;
    const loads: Load[] = [new Orders(clients)];
    if (world.chance(0.5)) loads.push(new Copies(clients));
    if (world.chance(0.35)) loads.push(new Tasks(clients));
    if (this.plan.hasSecondFailures) loads.push(new Accounts(clients));
    if (this.plan.bucket) loads.push(switching(world, this.plan.bucket, clients, loads));
    return loads;
  }

  private format(): void {
    const { random } = this.world;
    if (!this.plan.isDynamic) {
      for (const node of this.nodes) node.format();
      return;
    }
    const voters: Voter[] = this.nodes.slice(0, this.plan.nodeCount).map(({ id, name }) => ({
      id,
      directoryId: randomUuid(random),
      endpoints: [{ name: "CONTROLLER", host: name, port: controllerPort }],
    }));
    for (const node of this.nodes) node.format(node.fate === null ? { kind: "named", voters } : { kind: "none" });
  }

  /**
   * Runs after every event of the simulation, and checks the invariants of the nodes that the event can have changed. That is the node whose process the event
   * belongs to, or every node if the event belongs to no process. A node whose disk has failed ends here.
   */
  private check(owner: SimProcess | null): void {
    for (const node of this.nodes) {
      if (owner !== null && owner !== node.process) continue;
      node.endIfExpected();
      const failure = node.diskFailure();
      if (failure === null) this.checker.check(node);
      else if (node.hasLostData) {
        this.world.trace.add(`${node.name} ends by its disk`);
        this.faults.losePower(node);
      } else this.faults.kill(node, "ends by its disk");
    }
  }

  async run(): Promise<void> {
    const { admin, clients, links, loads, nodes, world } = this;
    this.format();
    for (const node of nodes) world.at(world.below(1000), null, () => node.start());
    await world.runUntil(startMsMax, () => this.present.every(({ isReady }) => isReady));
    if (this.present.some(({ isReady }) => !isReady)) throw new InvariantBroken("the cluster did not start");
    const replicationFactor = Math.min(3, nodes.length);
    const topics = loads.flatMap((load) => load.topics).map((topic) => ({ ...topic, replicationFactor }));
    await this.done(admin.createTopics(topics), 30_000, "the topics were not made");
    for (const load of loads)
      if (load.prepare !== undefined) await this.done(load.prepare(admin), 30_000, "no settings");
    for (const load of loads) load.start();
    const faultsMs = this.startFaults();
    await world.runUntil(world.nowMs + faultsMs);
    const waits = { done: this.done.bind(this), outOfSync: () => this.outOfSync() };
    await this.scenario?.drive?.({ world, links, nodes, clients, admin, ...waits });
    await this.heal();
    await this.judge();
    world.trace.add(`${this.confirmedCount} records confirmed, all as they should be`);
  }

  /** Returns how long the faults last. */
  private startFaults(): number {
    const { clients, links, nodes, plan, scenario, world } = this;
    if (scenario !== null) {
      scenario.plan({ world, links, nodes, clients });
      return scenario.lengthMs;
    }
    if (plan.hasSecondFailures) return this.secondFailures.start();
    this.faults.start();
    return world.between(faultsMsMin, faultsMsMax);
  }

  /** Awaits the promise in simulated time. Throws InvariantBroken when that takes longer than `timeoutMs`. */
  private async done<Value>(promise: Promise<Value>, timeoutMs: number, problem: string): Promise<Value> {
    const { world } = this;
    let outcome: { readonly value: Value } | { readonly error: unknown } | null = null;
    promise.then(
      (value) => {
        outcome = { value };
      },
      (error: unknown) => {
        outcome = { error };
      },
    );
    await world.runUntil(world.nowMs + timeoutMs, () => outcome !== null);
    const result = outcome as { readonly value: Value } | { readonly error: unknown } | null;
    if (result === null) throw new InvariantBroken(problem);
    if ("error" in result) throw result.error;
    return result.value;
  }

  // --- the end -----------------------------------------------------------------------------------

  private async heal(): Promise<void> {
    this.world.trace.add("healing");
    this.faults.heal();
    for (const load of this.loads) load.finish();
    await this.untilWell();
  }

  private async untilWell(): Promise<void> {
    const { world } = this;
    const beganMs = world.nowMs;
    let lastLookMs = 0;
    const isWell = (): boolean => {
      if (world.nowMs - lastLookMs < 20) return false;
      lastLookMs = world.nowMs;
      return this.unwell().length === 0;
    };
    await world.runUntil(beganMs + clusterHealingMsMax, isWell);
    const unwell = this.unwell();
    if (unwell.length > 0)
      throw new InvariantBroken(`not well ${clusterHealingMsMax / 1000} s after healing: ${unwell.join("; ")}`);
    world.trace.add(`well after ${Math.round(world.nowMs - beganMs)} ms`);
  }

  private unwell(): string[] {
    const problems: string[] = [];
    for (const { isReady, name } of this.present) if (!isReady) problems.push(`${name} is not ready`);
    if (problems.length === 0) problems.push(...this.outOfSync());
    for (const load of this.loads) {
      const open = load.open();
      if (open !== null) problems.push(open);
    }
    for (const { name } of this.clients.processes.values()) problems.push(`${name} goes on`);
    return problems;
  }

  /**
   * Describes each partition that has a replica out of sync, and each node that does not know the partition's latest state yet. The newest metadata image that
   * any node has decides what the latest state is.
   */
  private outOfSync(): string[] {
    const images = this.present.map(({ process }) => process!.metadata!.image);
    const newest = images.reduce((one, other) => (other.highestOffset > one.highestOffset ? other : one));
    const problems: string[] = [];
    for (const { partitions, name } of newest.topics.byName.values())
      for (const [index, { isr, partitionEpoch, replicas }] of partitions.entries()) {
        if (isr.length < replicas.length) problems.push(`${name}-${index} is in sync on ${isr} alone`);
        for (const [at, image] of images.entries())
          if (image.topics.get(name)?.partitions[index]?.partitionEpoch !== partitionEpoch)
            problems.push(`${this.present[at]!.name} does not know who leads ${name}-${index}`);
      }
    return problems;
  }

  private async judge(): Promise<void> {
    const options = this.clients.optionsIn(new ClusterProcess("judge"));
    const readAll = async (topic: string) => {
      const consumer = new Consumer({ ...options, autoOffsetReset: "earliest", isolationLevel: "read_committed" });
      const found = await readTopic(consumer, topic);
      await consumer.close();
      return found;
    };
    for (const load of this.loads)
      await this.done(Promise.resolve(load.judge(readAll)), judgingMsMax, "the records could not be read");
    const hasGroups = this.nodes[0]!.process!.metadata!.image.topics.get(commitTopic) !== undefined;
    if (hasGroups && !this.loads.some(({ rewindsOffsets }) => rewindsOffsets))
      judgeOffsets(await this.done(readAll(commitTopic), 30_000, "the commits could not be read"));
    // A reassignment that was requested during the faults may have reached the controller only now.
    if (this.outOfSync().length > 0) await this.untilWell();
    const unequal = unequalReplica(this.nodes, this.plan.compactsInternalTopics);
    if (unequal !== null) throw new InvariantBroken(unequal);
  }
}
