// The machines of the standby's simulation: two clusters, the processes around them, and the store of the backup.
import { type ClientOptions, Consumer } from "@blumfeld/client";
import { randomUuid } from "@blumfeld/core/base";
import { SimLinks } from "@blumfeld/host/simulated";
import { Cluster } from "@blumfeld/standby/base";
import { type BackupStore, StoreFailure } from "@blumfeld/standby/stores";
import { brokerPort, ClusterNode, ClusterProcess } from "../cluster/cluster-node.ts";
import { InvariantBroken, type SimProcess, type SimWorld } from "../world.ts";

export interface Site {
  readonly name: string;
  readonly nodes: readonly ClusterNode[];
}

/** Further settings of each cluster's brokers. */
export type SiteProperties = Partial<Record<"east" | "west", Readonly<Record<string, string | number>>>>;

export interface LoggedRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly value: string;
}

export class Sites {
  readonly world: SimWorld;
  readonly links: SimLinks<SimProcess>;
  readonly east: Site;
  readonly west: Site;
  readonly judge = new ClusterProcess("judge");
  /** The bucket of the backup. */
  readonly files = new Map<string, Buffer>();
  /** The share of writes that fail, before or after they have taken effect. */
  storeFailureRate = 0;

  constructor(world: SimWorld, eastCount: number, westCount: number, properties: SiteProperties = {}) {
    this.world = world;
    this.links = new SimLinks(world);
    const siteOf = (name: keyof SiteProperties, nodeCount: number): Site => {
      const clusterId = randomUuid(world.random);
      const plan = { nodeCount, isDynamic: false, prefix: name, clusterId, properties: properties[name] ?? {} };
      const nodes = Array.from(
        { length: nodeCount },
        (_, index) => new ClusterNode(index + 1, { world, links: this.links, plan }),
      );
      return { name, nodes };
    };
    this.east = siteOf("east", eastCount);
    this.west = siteOf("west", westCount);
    world.afterEvent = () => {
      for (const node of this.nodes) node.diskFailure();
    };
  }

  get nodes(): ClusterNode[] {
    return [...this.east.nodes, ...this.west.nodes];
  }

  get wallMs(): number {
    return this.world.clockOf(this.judge).wallMs();
  }

  optionsOf({ nodes }: Site, process: SimProcess = this.judge): ClientOptions {
    const { world } = this;
    return {
      bootstrapServers: nodes.map(({ name }) => `${name}:${brokerPort}`),
      requestTimeoutMs: 3_000,
      apiTimeoutMs: 20_000,
      ports: {
        network: this.links.networkOf(process),
        clock: world.clockOf(process),
        timers: world.timersOf(process),
        random: world.random,
      },
    };
  }

  async connect(site: Site, process: SimProcess = this.judge): Promise<Cluster> {
    const cluster = new Cluster(this.optionsOf(site, process));
    await cluster.refresh();
    return cluster;
  }

  sleep(ms: number, process: SimProcess = this.judge): Promise<void> {
    return new Promise((resolve) => void this.world.at(ms, process, resolve));
  }

  kill(process: ClusterProcess): void {
    process.isAlive = false;
    this.links.onKilled(process);
  }

  /** `open` describes what is still missing, or returns null. */
  async until(msMax: number, open: () => string | null | Promise<string | null>): Promise<void> {
    for (const untilMs = this.world.nowMs + msMax; ; await this.sleep(200)) {
      const text = await open();
      if (text === null) return;
      if (this.world.nowMs > untilMs) throw new InvariantBroken(`after ${msMax / 1000} s, ${text}`);
    }
  }

  async startAll(): Promise<void> {
    this.links.heal();
    for (const node of this.nodes) node.start();
    const isWell = ({ isReady, process }: ClusterNode): boolean =>
      isReady &&
      [...(process?.metadata?.image.topics.byName.values() ?? [])].every(({ partitions }) =>
        partitions.every(({ isr, leader, replicas }) => leader >= 0 && isr.length === replicas.length),
      );
    await this.until(60_000, () => (this.nodes.every(isWell) ? null : "the clusters are not well"));
  }

  async read(
    site: Site,
    topic: string,
    isolationLevel: "read_committed" | "read_uncommitted",
  ): Promise<LoggedRecord[]> {
    const consumer = new Consumer({ ...this.optionsOf(site), autoOffsetReset: "earliest", isolationLevel });
    const records: LoggedRecord[] = [];
    await consumer.assignTopics([topic]);
    for await (const batch of consumer.batches({ until: "end" }))
      for (const { offset, partition, timestamp, value } of batch)
        records.push({ partition, offset, timestamp, value: String(value) });
    await consumer.close();
    return records.sort((one, other) => one.partition - other.partition || one.offset - other.offset);
  }

  storeOf(process: SimProcess): BackupStore {
    const { files, world } = this;
    const later = async <Result>(result: () => Result): Promise<Result> => {
      await this.sleep(world.between(1, 30), process);
      return result();
    };
    const failSometimes = (): void => {
      if (world.chance(this.storeFailureRate))
        throw new StoreFailure("the bucket", new Error("the connection was reset"));
    };
    const names = () => [...files.keys()].sort().map((name) => name.split("/"));
    return {
      place: "the bucket",
      async create(name, pieces) {
        await later(failSometimes);
        const isFree = !files.has(name);
        if (isFree) files.set(name, Buffer.concat(pieces));
        await later(failSometimes);
        return isFree;
      },
      read: (name, bytesMax) =>
        later(() => {
          const bytes = files.get(name);
          return bytes === undefined ? null : Buffer.from(bytes.subarray(0, bytesMax));
        }),
      folders: () => later(() => [...new Set(names().map(([folder = ""]) => folder))]),
      files: (wanted) => later(() => names().flatMap(([folder, name = ""]) => (folder === wanted ? name : []))),
      remove: (name) => later(() => void files.delete(name)),
      prepareWriting: async () => {},
      close() {},
    };
  }

  /** Runs a command, perhaps kills it on its way, and then runs it to its end. */
  async runCommand(name: string, work: (process: ClusterProcess) => Promise<void>): Promise<void> {
    const world = this.world;
    world.trace.add(name);
    if (world.chance(0.5)) {
      const doomed = new ClusterProcess(name);
      const hasEnded = await Promise.race([
        work(doomed).then(() => true),
        this.sleep(world.between(5, 400)).then(() => false),
      ]);
      this.kill(doomed);
      if (hasEnded) return;
      world.trace.add(`${name} is killed`);
      await this.sleep(1_000);
    }
    const process = new ClusterProcess(name);
    await work(process);
    this.kill(process);
  }
}

/** A program that is started again when it has been killed or has failed. */
export class Daemon {
  process: ClusterProcess | null = null;
  readonly #sites: Sites;
  readonly #name: string;
  readonly #main: (process: ClusterProcess) => Promise<void>;
  #isEnded = false;
  /** An error that no fault explains. */
  bug: unknown = null;

  constructor(sites: Sites, name: string, main: (process: ClusterProcess) => Promise<void>) {
    this.#sites = sites;
    this.#name = name;
    this.#main = main;
    this.#start();
  }

  kill(downMs: number): void {
    if (this.process === null) return;
    this.#sites.kill(this.process);
    this.process = null;
    this.#sites.world.at(downMs, null, () => this.#start());
  }

  end(): void {
    this.#isEnded = true;
    this.kill(0);
  }

  #start(): void {
    if (this.#isEnded) return;
    const process = new ClusterProcess(this.#name);
    this.process = process;
    this.#main(process).catch((error: Error) => {
      if (!process.isAlive) return;
      if (!("nextStep" in error) && !/KafkaError|TransactionError/.test(error.name)) this.bug = error;
      this.#sites.world.trace.note(`${this.#name} fails: ${error.message}`);
      this.kill(300);
    });
  }
}
