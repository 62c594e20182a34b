// npm run check -- compat mixed: clusters of Blumfeld and Apache Kafka nodes. A topic has replicas on three brokers,
// and its leadership moves between Blumfeld and Apache Kafka while an idempotent producer writes and brokers are
// stopped and killed. In the end, no record may be lost or repeated, and the replicas must be equal.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin, type PartitionDescription } from "@blumfeld/client";
import { until } from "../../../support/waiting.ts";
import { Checklist } from "../members/cluster.ts";
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { Coordinators, movedTopics, transactionTopic } from "./coordinators.ts";
import { judgeRead, NumberingLoad, partitionCount, topic } from "./load.ts";
import { MixedNodes } from "./nodes.ts";
import { type MixedRun, mixedRuns } from "./plans.ts";
import { unequalReplicas } from "./replicas.ts";
import { VoterTools } from "./voters.ts";

const properties = {
  "min.insync.replicas": 2,
  "auto.create.topics.enable": "false",
  "log.retention.ms": -1,
  "offsets.topic.replication.factor": 3,
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.replication.factor": 3,
  "transaction.state.log.min.isr": 2,
  "transaction.state.log.num.partitions": 1,
  "replica.lag.time.max.ms": 4000,
  "broker.session.timeout.ms": 4000,
  "broker.heartbeat.interval.ms": 500,
  "controller.quorum.election.timeout.ms": 1000,
  "controller.quorum.fetch.timeout.ms": 2000,
};

const waitMsMax = 45_000;
const loadMs = 1_500;
const metadataFolder = "__cluster_metadata-0";
const logTailBytesMax = 2_000;
const controllerStopsMin = 4;
/**
 * The active controller is stopped at most this often. The step ends earlier if both a Blumfeld and an Apache Kafka node have been active. Which node is
 * elected after a kill is chance.
 */
const controllerStopsMax = 12;

type Options = {
  kafkaVersion?: string | undefined;
  command: string;
  keep: boolean;
  verbose: boolean;
  say: (line: string) => void;
};

class Mixed {
  readonly #run: MixedRun;
  readonly #nodes: MixedNodes;
  readonly #admin: Admin;
  readonly #load: NumberingLoad;
  readonly #coordinators: Coordinators;
  readonly #voters: VoterTools;
  readonly #list: Checklist;
  readonly #say: (line: string) => void;

  constructor(run: MixedRun, nodes: MixedNodes, list: Checklist, say: (line: string) => void) {
    this.#run = run;
    this.#nodes = nodes;
    this.#list = list;
    this.#say = say;
    this.#admin = new Admin({
      bootstrapServers: nodes.bootstrapServers,
      apiTimeoutMs: 30_000,
      requestTimeoutMs: 5_000,
    });
    this.#load = new NumberingLoad(nodes.bootstrapServers);
    this.#coordinators = new Coordinators(nodes.bootstrapServers, this.#admin, partitionCount);
    this.#voters = new VoterTools(nodes, this.#admin);
  }

  async run(): Promise<void> {
    const all = this.#nodes.brokerIds;
    const { first, restarted } = this.#run;
    await this.#step("start", () => this.#nodes.start(first));
    await this.#step("create the topic", () => this.#create(first));
    this.#load.start();
    const later = all.filter((id) => !first.includes(id));
    if (later.length > 0) {
      await this.#step(`join: ${later.join(", ")}`, () => this.#nodes.start(later));
      await this.#step("replicas on the one that joined", () => this.#spread());
    }
    for (const id of [...all.slice(1), ...all, ...all.slice(1)].reverse())
      await this.#step(`lead: ${id}`, () => this.#lead(id), true);
    await this.#step("groups and a transactional producer", () => this.#startCoordinators());
    await this.#moveCoordinators([...all, ...all].reverse());
    for (const id of restarted) await this.#restart(id);
    if (this.#run.movesController) await this.#changeControllers();
    await this.#moveCoordinators([...all].reverse());
    await this.#step("the load ends", () => this.#load.stop());
    const { confirmed, failures } = this.#load;
    this.#list.note("every record is confirmed", failures.join("; "));
    this.#say(`${this.#run.name}: ${confirmed} records confirmed`);
    await this.#step("all in sync", () => this.#inSync(all));
    for (const id of all) {
      await this.#step(`lead: ${id} at the end`, () => this.#lead(id));
      const wrong = await judgeRead(this.#nodes.bootstrapServers, this.#load.sent);
      this.#list.note(`what ${this.#nameOf(id)} has is what was sent`, wrong);
    }
    for (const [name, wrong] of await this.#coordinators.judge(this.#load.sent)) this.#list.note(name, wrong);
    this.#list.note("no node ended by itself", this.#nodes.ended().join("; "));
    const folders: string[] = [];
    for (const name of [topic, ...movedTopics])
      for (const { partition } of await this.#partitionsOf(name)) folders.push(`${name}-${partition}`);
    const { highWatermark } = await this.#admin.describeQuorum();
    this.#list.note("all stop on SIGTERM", (await this.#nodes.stopAll()).join("; "));
    const dataDirs = all.map((id) => this.#nodes.node(id).dataDirectory);
    for (const folder of folders) this.#list.note(`replicas of ${folder} are equal`, unequalReplicas(dataDirs, folder));
    const metadata = unequalReplicas(dataDirs, metadataFolder, highWatermark);
    this.#list.note("the metadata log is the same on every node", metadata);
  }

  /** Closes the clients without waiting for unfinished work, as the cluster may be broken. */
  async close(): Promise<void> {
    await Promise.allSettled([this.#load.close(), this.#coordinators.close()]);
    await this.#admin.close();
  }

  #nameOf(id: number): string {
    return `node ${id} (${this.#nodes.node(id).make})`;
  }

  /** How often each step has run. A repeated step gets a number after its name. */
  readonly #times = new Map<string, number>();

  /**
   * Runs a step as a check. `work` may resolve with a text that says what was wrong. With `isLoaded`, the check also requires that producers still get their
   * records confirmed after the step.
   */
  async #step(name: string, work: () => Promise<unknown>, isLoaded = false): Promise<void> {
    const times = (this.#times.get(name) ?? 0) + 1;
    this.#times.set(name, times);
    const startedMs = performance.now();
    const before = this.#load.confirmed;
    try {
      const wrong = await work();
      if (typeof wrong === "string" && wrong !== "") throw new Error(wrong);
      if (isLoaded) await this.#written(before);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new Error(`${name}: ${why}`);
    }
    this.#list.note(times === 1 ? name : `${name} (${times})`, "");
    this.#say(`${this.#run.name}: ${name}: ${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
  }

  /** Continues to write for a while, and checks that more records are confirmed than `before`, which is the number before the step. */
  async #written(before: number): Promise<void> {
    await sleep(loadMs);
    await this.#until("records are confirmed", async () => {
      if (this.#load.confirmed > before) return true;
      const found = await this.#partitionsOf(topic);
      throw new Error(
        `${this.#load.failures.join("; ")} ${JSON.stringify(found.map(({ isr, leader }) => ({ isr, leader })))}`,
      );
    });
  }

  async #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    let why = "";
    const attempt = async (): Promise<boolean> => {
      try {
        if (await holds()) return true;
      } catch (error) {
        why = `: ${error instanceof Error ? error.message : String(error)}`;
      }
      const ended = this.#nodes.ended();
      if (ended.length > 0) throw new Error(ended.join("; "));
      return false;
    };
    await until(attempt, { what: () => what + why, timeout: waitMsMax, interval: 100 });
  }

  async #create(ids: readonly number[]): Promise<void> {
    await this.#until(`brokers ${ids.join(", ")} are registered`, async () => {
      const { nodes } = await this.#admin.describeCluster();
      return ids.every((id) => nodes.some((node) => node.nodeId === id));
    });
    const assignments = Array.from({ length: partitionCount }, (_, at) => rotated(ids, at % ids.length));
    for (const { error } of await this.#admin.createTopics([{ name: topic, assignments }])) if (error) throw error;
  }

  async #spread(): Promise<void> {
    await this.#assign(topic, (partition) => rotated(this.#nodes.brokerIds, partition % this.#nodes.brokerIds.length));
    await this.#inSync(this.#nodes.brokerIds);
  }

  async #partitionsOf(name: string): Promise<readonly PartitionDescription[]> {
    const [found] = await this.#admin.describeTopics([name]);
    if (found === undefined || found.error !== null) throw found?.error ?? new Error(`no topic ${name}`);
    return found.partitions;
  }

  async #assign(name: string, replicasOf: (partition: number) => readonly number[]): Promise<void> {
    await this.#until("the controller takes the new replicas", async () => {
      const moves = (await this.#partitionsOf(name)).map(({ partition }) => ({
        topic: name,
        partition,
        replicas: replicasOf(partition),
      }));
      for (const { error } of await this.#admin.alterReassignments(moves)) if (error) throw error;
      return true;
    });
  }

  async #inSync(ids: readonly number[], name: string = topic): Promise<void> {
    await this.#until(`${ids.join(", ")} are in sync in ${name}`, async () => {
      const found = await this.#partitionsOf(name);
      const isWhole = found.every(({ isr, replicas }) => replicas.length === isr.length);
      if (isWhole && found.every(({ isr }) => ids.every((id) => isr.includes(id)))) return true;
      throw new Error(JSON.stringify(found.map(({ isr, replicas }) => ({ isr, replicas }))));
    });
  }

  /** Makes this broker the preferred leader of all partitions of the topic, and elects it. */
  async #lead(id: number, name: string = topic): Promise<void> {
    const ids = this.#nodes.brokerIds;
    await this.#inSync([id], name);
    await this.#assign(name, () => rotated(ids, ids.indexOf(id)));
    await this.#until(`${this.#nameOf(id)} leads ${name}`, async () => {
      const found = await this.#partitionsOf(name);
      const others = found.filter(({ leader }) => leader !== id);
      if (others.length === 0) return true;
      const wanted = others.map(({ partition }) => ({ topic: name, partition }));
      for (const { error } of await this.#admin.electLeaders("preferred", wanted)) if (error) throw error;
      return false;
    });
  }

  async #startCoordinators(): Promise<void> {
    const wanted = { name: transactionTopic, assignments: [this.#nodes.brokerIds] };
    for (const { error } of await this.#admin.createTopics([wanted])) if (error) throw error;
    await this.#coordinators.start();
    // Wait until the consumers have joined their groups, because the coordinators are moved next.
    await sleep(loadMs);
  }

  async #moveCoordinators(ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      const move = async (): Promise<void> => {
        for (const name of movedTopics) await this.#lead(id, name);
      };
      await this.#step(`coordinators and an open transaction go to ${this.#nameOf(id)}`, () =>
        this.#coordinators.turn(id, move),
      );
    }
  }

  async #restart(id: number): Promise<void> {
    const name = this.#nameOf(id);
    await this.#step(`lead: ${id}`, () => this.#lead(id), true);
    await this.#step(`stop ${name} while it leads`, () => this.#nodes.stop(id), true);
    await this.#step(`start ${name} again`, () => this.#nodes.start([id]), true);
    await this.#step(`lead: ${id}`, () => this.#lead(id), true);
    await this.#step(`kill ${name} while it leads`, () => this.#nodes.node(id).kill(), true);
    await this.#step(`start ${name} again`, () => this.#nodes.start([id]), true);
    await this.#step(`in sync again: ${name}`, () => this.#inSync(this.#nodes.brokerIds));
  }

  async #activeController(): Promise<number> {
    let id = -1;
    await this.#until("a controller is active", async () => {
      id = (await this.#admin.describeQuorum()).leaderId;
      return id >= 0 && this.#nodes.node(id).service !== null;
    });
    return id;
  }

  /**
   * Adds all controllers as voters and lets both a Blumfeld and an Apache Kafka node be the active controller. Then Apache Kafka's tools remove and add voters.
   */
  async #changeControllers(): Promise<void> {
    const { firstVoters, plans } = this.#run;
    const ids = plans.filter(({ roles }) => roles.includes("controller")).map(({ id }) => id);
    for (const id of ids) if (firstVoters?.includes(id) === false) await this.#addVoter(id);
    await this.#moveController();
    if (firstVoters === undefined)
      await this.#step("kafka-features raises kraft.version to 1", () => this.#voters.upgrade(), true);
    for (const make of ["ours", "kafka"]) {
      const { id } = plans.find((plan) => plan.make === make)!;
      await this.#step(`kafka-metadata-quorum removes ${this.#nameOf(id)}`, () => this.#voters.remove(id), true);
      await this.#step("a topic by the voters that are left", () => this.#createAndDelete(id));
      await this.#addVoter(id);
    }
    const found = await this.#voters.ids();
    this.#list.note("all controllers vote at the end", found.join() === ids.join() ? "" : `only: ${found.join()}`);
  }

  #addVoter(id: number): Promise<void> {
    return this.#step(`kafka-metadata-quorum adds ${this.#nameOf(id)}`, () => this.#voters.add(id), true);
  }

  async #moveController(): Promise<void> {
    const makes = new Set<string>();
    for (let stops = 0; stops <= controllerStopsMax; stops++) {
      const id = await this.#activeController();
      makes.add(this.#nodes.node(id).make);
      this.#say(`${this.#run.name}: active controller: ${this.#nameOf(id)}`);
      await this.#step("a topic by the active controller", () => this.#createAndDelete(stops));
      if (makes.size === 2 && stops >= controllerStopsMin) break;
      // The first `controllerStopsMin` times, the active controller is alternately stopped and killed. From then on it is only killed: a stopped controller
      // always hands its leadership to the same node, but after a kill any node may be elected.
      if (stops % 2 === 0 && stops < controllerStopsMin)
        await this.#step("stop the active controller", () => this.#nodes.stop(id), true);
      else await this.#step("kill the active controller", () => this.#nodes.node(id).kill(), true);
      await this.#step("another is active", () => this.#activeController());
      await this.#step("start it again", () => this.#nodes.start([id]), true);
      await this.#step("all in sync again", () => this.#inSync(this.#nodes.brokerIds));
    }
    this.#list.note("controllers of both makes were active", makes.size === 2 ? "" : `only: ${[...makes].join(", ")}`);
  }

  async #createAndDelete(turn: number): Promise<void> {
    const name = `made-${turn}`;
    for (const { error } of await this.#admin.createTopics([{ name, partitions: 3, replicationFactor: 3 }]))
      if (error) throw error;
    await this.#until(`${name} is known`, async () => (await this.#admin.describeTopics([name]))[0]?.error == null);
    for (const { error } of await this.#admin.deleteTopics([name])) if (error) throw error;
  }
}

/** Returns the ids in the same cyclic order, but beginning with the one at the index `at`. */
function rotated(ids: readonly number[], at: number): number[] {
  return [...ids.slice(at), ...ids.slice(0, at)];
}

async function runOne(run: MixedRun, { command, kafkaVersion, keep, say, verbose }: Options): Promise<Checklist> {
  const list = new Checklist(run.name);
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-compat-mixed-"));
  const firstVoters = run.firstVoters ?? null;
  const nodes = await MixedNodes.prepare(run.plans, { command, kafkaVersion, directory, properties, firstVoters });
  const mixed = new Mixed(run, nodes, list, say);
  try {
    await mixed.run();
  } catch (error) {
    const why = (error instanceof Error ? error.message : String(error)).replaceAll("\n", " ").slice(0, 1000);
    list.note("run", why);
    say(`${run.name}: ${why}`);
  } finally {
    if (verbose || list.checks.some(({ ok }) => !ok))
      for (const { id, make } of nodes.nodes)
        say(`node ${id} (${make}):\n${nodes.node(id).log().slice(-logTailBytesMax)}`);
    await mixed.close();
    await nodes.killAll();
    if (keep) say(`kept ${directory}`);
    else rmSync(directory, { recursive: true, force: true });
  }
  return list;
}

/** Runs the named runs one after another and returns one report per run. `command` starts a Blumfeld node and contains `{props}`. */
export async function runMixed(names: ReadonlySet<string>, options: Options): Promise<ClientReport[]> {
  const reports: ClientReport[] = [];
  for (const run of mixedRuns.filter(({ name }) => names.has(name))) {
    const startedMs = performance.now();
    const { checks } = await runOne(run, options);
    for (const check of checks) if (!check.ok) options.say(`FAIL ${check.name}: ${check.why}`);
    reports.push({
      client: run.name,
      outcomes: judge(checks, []),
      seconds: (performance.now() - startedMs) / 1000,
    });
  }
  return reports;
}
