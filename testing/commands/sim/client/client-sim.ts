// The client as the subject of a simulation: generated programs throw, stall, seek, pause, close and call back into it,
// on a simulated cluster with faults. docs/internals/design/client.md says what must hold.
import { Consumer } from "@blumfeld/client";
import { runClusterSeed, type ScenarioParts } from "../cluster/cluster-sim.ts";
import type { ClientProcess, FoundRecord, Load, SimClientOptions, SimClients } from "../cluster/load/load.ts";
import { Feeder } from "./feeder.ts";
import { History } from "./history.ts";
import { Member } from "./member.ts";
import { drawPlan, input, output, type Plan, partitionCount } from "./plan.ts";

const lengthMs = 12_000;
const memberCount = 3;
/** Three nodes cost five times as much as one, and differ only in that leaders and coordinators move. */
const seedsPerLargeCluster = 13;

class Programs implements Load {
  readonly topics = [
    { name: input, partitions: partitionCount },
    { name: output, partitions: 1 },
  ];
  readonly plan: Plan;
  readonly rewindsOffsets: boolean;
  readonly #clients: SimClients;
  readonly #history: History;
  readonly #feeder: Feeder;

  constructor(clients: SimClients) {
    this.#clients = clients;
    this.plan = drawPlan(clients.world);
    const { habits, isTransactional } = this.plan;
    // An OffsetCommit on a connection that the client has given up may still arrive, after a later one. Kafka's protocol
    // has no sequence number against that. Transactions are protected by their epoch.
    this.rewindsOffsets = habits.has("seeks") || (habits.has("faults") && !isTransactional);
    this.#history = new History(clients.world, this.plan);
    this.#feeder = new Feeder(clients, this.#history);
  }

  get confirmedCount(): number {
    return this.#history.acknowledged.size;
  }

  start(): void {
    const { habits, protocol, way } = this.plan;
    this.#clients.world.trace.add(`way: ${way}; protocol: ${protocol}; habits: ${[...habits].join(", ")}`);
    this.#clients.run("feeder", (options, process) => this.#feeder.run(options, process));
    for (let index = 0; index < memberCount; index++)
      this.#clients.run(`member${index}`, (options, process) => this.#liveAgainAndAgain(options, process));
    if (this.plan.isTransactional) this.#clients.run("auditor", (options, process) => this.#audit(options, process));
  }

  finish(): void {
    this.#feeder.isFinishing = true;
  }

  open(): string | null {
    if (!this.#feeder.isFinishing || this.#clients.processes.has("feeder")) return "the feeder is at work";
    const { acknowledged, copied } = this.#history;
    const uncopied = this.plan.isTransactional ? [...acknowledged].find((value) => !copied.has(value)) : undefined;
    const value = uncopied ?? this.#history.firstUnprocessed();
    return value === null ? null : `"${value}" is lost, or its partition is stalled`;
  }

  async judge(readAll: (topic: string) => Promise<readonly FoundRecord[]>): Promise<void> {
    this.#history.judgeInput(await readAll(input));
    if (this.plan.isTransactional) this.#history.judgeOutput(await readAll(output));
  }

  /** A member that is killed never learns whether its last transaction was committed, so the output itself is read. */
  async #audit(options: SimClientOptions, process: ClientProcess): Promise<void> {
    process.isKillable = false;
    const consumer = new Consumer({ ...options, autoOffsetReset: "earliest", isolationLevel: "read_committed" });
    await consumer.assignTopics([output]);
    while (this.open() !== null)
      for (const message of await consumer.poll(500)) this.#history.copied.add(message.valueText()!);
    await consumer.close();
  }

  async #liveAgainAndAgain(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const clients = this.#clients;
    const { world } = clients;
    const isCalm = (): boolean => this.#feeder.isFinishing;
    while (this.open() !== null) {
      await clients.sleep(process, world.below(isCalm() ? 100 : 2000));
      const member = new Member({ clients, history: this.#history, plan: this.plan, isCalm }, options, process);
      // In the calm nobody leaves, so a member that sits on a partition without reading it is noticed.
      const stopIfDue = (): void => {
        if (!isCalm() || this.open() === null) member.stop();
        else world.at(200, process, stopIfDue);
      };
      world.at(isCalm() ? 200 : world.between(100, 7000), process, stopIfDue);
      await member.live();
    }
  }
}

export function causeFault({ clients, links, nodes, world }: ScenarioParts): void {
  const node = world.pick(nodes)!;
  const client = world.pick([...clients.processes.values()]);
  const durationMs = world.pick([200, 1500, 4000, 7000])!;
  const kind = world.pick(["kill of a node", "pause of a node", "kill", "pause", "lost requests", "lost responses"]);
  if (client === undefined) return;
  world.trace.add(`fault: ${kind} (${node.name}, ${client.name}, ${durationMs} ms)`);
  if (kind === "kill of a node") {
    node.kill();
    world.at(Math.min(durationMs, 1500), null, () => node.start());
  } else if (kind === "pause of a node" && node.process !== null) node.process.pausedUntilMs = world.nowMs + durationMs;
  else if (kind === "kill" && client.isKillable) clients.kill(client);
  else if (kind === "pause") client.pausedUntilMs = world.nowMs + durationMs;
  else {
    if (kind === "lost requests") links.cutLink(client.name, node.name);
    else links.cutLink(node.name, client.name);
    world.at(durationMs, null, () => links.heal());
  }
}

export function runClientSeed(seed: number, keepsTrace = false) {
  let programs: Programs;
  return runClusterSeed(seed, keepsTrace, {
    nodeCount: seed % seedsPerLargeCluster === 0 ? 3 : 1,
    isDynamic: false,
    lengthMs,
    loads(clients) {
      programs = new Programs(clients);
      return [programs];
    },
    plan(parts) {
      const { world } = parts;
      const faultCount = programs.plan.habits.has("faults") ? world.between(1, 4) : 0;
      for (let fault = 0; fault < faultCount; fault++) world.at(world.below(lengthMs), null, () => causeFault(parts));
    },
  });
}
