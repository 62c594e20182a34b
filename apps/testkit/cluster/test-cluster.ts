// A Kafka cluster inside a test: real brokers, on disks in memory and with a clock that the test controls. Any client can connect through real sockets. Clients
// that the cluster creates follow its clock. After `close` nothing of the cluster is left.
//
//   await using cluster = await startCluster();
//   const topic = await cluster.createTopic("orders");
//   await placeOrder(cluster.bootstrapServers, topic.name);
//   await expect(topic).toContainRecord({ key: "42" });

import type { Broker } from "@blumfeld/broker";
import {
  Admin,
  type ClientOptions,
  type ClientPorts,
  Consumer,
  type ConsumerOptions,
  type Message,
  type NewTopic,
  Producer,
  type ProducerOptions,
  ShareConsumer,
  type ShareConsumerOptions,
  type Topic,
} from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { systemRandom } from "@blumfeld/host/process";
import { SimLinks, VirtualTime } from "@blumfeld/host/simulated";
import { TcpNetwork } from "@blumfeld/host/transport";
import { type ClusterNode, type RunningCluster, startCluster as startNodes } from "blumfeld";
import { throwAwayProperties } from "blumfeld/throw-away";
import { Faults } from "../faults/faults.ts";
import { ClusterClock } from "./clock.ts";
import { Disks } from "./disks.ts";
import { endSessions } from "./groups.ts";
import { moveLeader } from "./leaders.ts";
import { connectFrom, Machine, TestProcess, type TestWorld } from "./machine.ts";
import { TestTopic } from "./test-topic.ts";

export interface TestClusterOptions {
  /**
   * The number of brokers, from 1 to 32. Default 1. Leaders can move if there are at least 2. The cluster survives the loss of a broker if there are at least
   * 3.
   */
  readonly brokers?: number;
  /** Kafka's settings for all brokers. Default: Kafka's defaults, except that groups form at once. */
  readonly properties?: Readonly<Record<string, string | number | boolean>>;
  /** The cluster's date at the start. Records get their timestamps from it. Default: the machine's date. */
  readonly startAt?: Date;
  /** Receives the brokers' log. Default: a silent logger. */
  readonly logger?: Logger;
}

export interface TestTopicOptions extends Omit<NewTopic, "name"> {
  /** Whether to use the name as it is, for programs that have a fixed topic name. Default: a suffix makes the name unique. */
  readonly isExactName?: boolean;
}

type Own<Options extends ClientOptions> = Omit<Options, "bootstrapServers" | "ports">;

/** Starts a cluster. Resolves when clients can connect: within tens of milliseconds for the first cluster of a process, within a few for later ones. */
export async function startCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const wallMs = (): number => (options.startAt ?? new Date()).getTime();
  const time = new VirtualTime<TestProcess>({ flows: true, startWallMs: wallMs() });
  const world: TestWorld = { time, links: quickLinks(time), faults: new Faults() };
  const machines = new Map<number, Machine>();
  const starting = startNodes({
    brokers: options.brokers ?? 1,
    // Without a reserve, `disk.fill` leaves exactly the bytes that it is given, and `heal` takes effect at once.
    properties: { ...throwAwayProperties, "blumfeld.log.reserve.bytes": 0, ...options.properties },
    ...(options.logger === undefined ? {} : { logger: options.logger }),
    portsOf: (nodeId) => {
      const machine = new Machine(nodeId, world);
      machines.set(nodeId, machine);
      return machine.ports;
    },
    onBroker: (nodeId, broker) => {
      machines.get(nodeId)!.broker = broker;
    },
  });
  // Move the cluster's clock forward while it starts, so that the test does not wait for elections.
  const running = await time.until(starting);
  time.setWallMs(wallMs());
  return new TestCluster(world, machines, running);
}

function quickLinks(time: VirtualTime<TestProcess>): SimLinks<TestProcess> {
  const links = new SimLinks<TestProcess>({
    get nowMs() {
      return time.nowMs;
    },
    random: { fraction: () => 0 },
    at: (delayMs, owner, run) => time.at(delayMs, owner, run),
  });
  links.latencyMsMin = 0;
  links.latencyMsMax = 0;
  return links;
}

export class TestCluster {
  /** The address of the brokers, to which any Kafka client can connect. */
  readonly bootstrapServers: string;
  readonly clusterId: string;
  readonly fault: Faults;
  readonly clock: ClusterClock;
  readonly disk: Disks;
  readonly #world: TestWorld;
  readonly #machines: ReadonlyMap<number, Machine>;
  readonly #running: RunningCluster;
  readonly #network = new TcpNetwork();
  readonly #closers: (() => Promise<unknown>)[] = [];
  #admin: Admin | null = null;
  #producer: Producer | null = null;
  #closing: Promise<void> | null = null;

  /** @internal Called by `startCluster`. */
  constructor(world: TestWorld, machines: ReadonlyMap<number, Machine>, running: RunningCluster) {
    this.#world = world;
    this.#machines = machines;
    this.#running = running;
    this.bootstrapServers = running.bootstrap;
    this.clusterId = running.clusterId;
    this.fault = world.faults;
    this.clock = new ClusterClock(world.time);
    this.disk = new Disks(machines);
  }

  // --- clients -------------------------------------------------------------------------------------

  /** Options for a program under test that creates clients of `@blumfeld/client` itself. With these options the clients follow the cluster's clock. */
  get clientOptions(): { readonly bootstrapServers: string; readonly ports: ClientPorts } {
    const { links, time } = this.#world;
    const process = new TestProcess("client");
    const network: ClientPorts["network"] = {
      listen: (options, accept) => this.#network.listen(options, accept),
      connect: (options, handlerOf) => connectFrom(process, links, this.#network, options, handlerOf),
    };
    return {
      bootstrapServers: this.bootstrapServers,
      ports: { network, clock: time, timers: time, random: systemRandom },
    };
  }

  producer(options: Own<ProducerOptions> = {}): Producer {
    return this.#closedWithThis(new Producer({ ...options, ...this.clientOptions }));
  }

  /** Creates a consumer. Unlike Kafka's default, it starts at the beginning of a partition if its group has no committed offset. */
  consumer(options: Own<ConsumerOptions> = {}): Consumer {
    return this.#closedWithThis(new Consumer({ autoOffsetReset: "earliest", ...options, ...this.clientOptions }));
  }

  shareConsumer(options: Own<ShareConsumerOptions>): ShareConsumer {
    return this.#closedWithThis(new ShareConsumer({ ...options, ...this.clientOptions }));
  }

  admin(options: Own<ClientOptions> = {}): Admin {
    return this.#closedWithThis(new Admin({ ...options, ...this.clientOptions }));
  }

  #closedWithThis<Client extends { close(): Promise<unknown> }>(client: Client): Client {
    this.#closers.push(() => client.close());
    return client;
  }

  get #ownAdmin(): Admin {
    this.#admin ??= this.admin({ clientId: "testkit" });
    return this.#admin;
  }

  // --- topics --------------------------------------------------------------------------------------

  /** Creates a topic for one test. Its name is `name` with a random suffix, so that tests do not share topics. */
  async createTopic(name = "topic", options: TestTopicOptions = {}): Promise<TestTopic> {
    const { isExactName = false, ...topic } = options;
    const suffix = systemRandom.bytes(4).toString("hex");
    const created = { partitions: 1, ...topic, name: isExactName ? name : `${name}-${suffix}` };
    await this.clock.pass(this.#ownAdmin.createTopic(created));
    return this.topic(created.name);
  }

  /** Returns a topic by its exact name. The topic need not exist yet. The matchers decode the records of a typed topic. */
  topic(name: string | Topic<unknown, unknown>): TestTopic {
    return new TestTopic(name, {
      producer: () => {
        this.#producer ??= this.producer({ clientId: "testkit" });
        return this.#producer;
      },
      read: (topic) => this.clock.pass(this.#read(topic)),
    });
  }

  async #read(topic: string): Promise<Message[]> {
    await using consumer = new Consumer({
      ...this.clientOptions,
      clientId: "testkit",
      autoOffsetReset: "earliest",
      isolationLevel: "read_committed",
    });
    await consumer.assignTopics([topic]);
    const found: Message[] = [];
    for await (const message of consumer.messages({ until: "end" })) found.push(message);
    return found.sort((one, other) => one.partition - other.partition || one.offset - other.offset);
  }

  // --- brokers -------------------------------------------------------------------------------------

  /** The ids that `stopBroker`, `startBroker`, `restartBroker`, `killBroker` and `moveLeader` take. */
  get brokerIds(): readonly number[] {
    return this.#running.nodes.map(({ nodeId }) => nodeId);
  }

  /** Stops a broker as SIGTERM does: other brokers become leaders of its partitions first. */
  stopBroker(nodeId = 1): Promise<void> {
    return this.clock.until(this.#node(nodeId).stop());
  }

  /** Starts a stopped or killed broker again, with the data on its disk and on the same port. */
  startBroker(nodeId = 1): Promise<void> {
    return this.clock.until(this.#node(nodeId).start());
  }

  async restartBroker(nodeId = 1): Promise<void> {
    await this.stopBroker(nodeId);
    await this.startBroker(nodeId);
  }

  /** Kills a broker as SIGKILL does: its connections break, and no other node is told. `startBroker` finds what it had written to its disk. */
  async killBroker(nodeId = 1): Promise<void> {
    const node = this.#node(nodeId);
    if (!node.isRunning) return;
    await this.#machines.get(nodeId)!.kill();
    await node.abandon();
  }

  #node(nodeId: number): ClusterNode {
    const node = this.#running.nodes.find((each) => each.nodeId === nodeId);
    if (node === undefined)
      throw new RangeError(`there is no broker ${nodeId}; there are ${this.brokerIds.join(", ")}`);
    return node;
  }

  /**
   * Makes another broker the partition's leader: `to`, or any in-sync replica. Resolves with the new leader's id once it leads.
   * @example await cluster.moveLeader(topic)
   */
  moveLeader(
    topic: string | { readonly name: string },
    options: { readonly partition?: number; readonly to?: number } = {},
  ): Promise<number> {
    const name = typeof topic === "string" ? topic : topic.name;
    return this.clock.pass(moveLeader(this.#ownAdmin, this.clock, { topic: name, partition: 0, ...options }));
  }

  // --- groups --------------------------------------------------------------------------------------

  /**
   * Ends the session of one member, or of all members without `memberId`, as if their heartbeats had stopped. The members learn of it from the answer to their
   * next heartbeat. Works for all types of groups. Resolves with the ids of the members whose session ended.
   */
  async expireSession(groupId: string, memberId: string | null = null): Promise<readonly string[]> {
    for (const broker of this.#brokers()) {
      const ended = await endSessions(broker, groupId, memberId);
      if (ended === null) continue;
      if (ended.length > 0) return ended;
      throw new Error(
        `group ${groupId} has no member${memberId === null ? "" : ` ${memberId}`}: wait until it has joined`,
      );
    }
    throw new Error(`no broker coordinates group ${groupId} now: wait until it has a member`);
  }

  *#brokers(): Generator<Broker> {
    for (const { broker } of this.#machines.values()) if (broker !== null) yield broker;
  }

  // --- closing -------------------------------------------------------------------------------------

  /** Closes the clients that the cluster created, then its brokers. Further calls have no effect. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.fault.clear();
    this.disk.heal();
    this.clock.resume();
    await this.clock.until(Promise.allSettled(this.#closers.map((close) => close())));
    await this.clock.until(this.#running.close());
    for (const machine of this.#machines.values()) await machine.kill();
    this.#network.destroyAll();
  }
}
