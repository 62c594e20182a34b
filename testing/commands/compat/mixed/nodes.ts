// A cluster of Blumfeld and Apache Kafka nodes with the given roles, with static voters or a dynamic quorum.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { randomUuid, type Uuid } from "@blumfeld/core/base";
import { formatStorage, metadataVersionName } from "@blumfeld/core/controller";
import { FileDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { startByCommand } from "../runner/broker.ts";
import { clusterId, kafkaVersion, metadataVersionOfKafka, type RunningBroker, startKafka } from "../runner/kafka.ts";
import { freePort } from "../runner/process.ts";

export type NodePlan = {
  readonly id: number;
  readonly make: "ours" | "kafka";
  readonly roles: "broker" | "controller" | "broker,controller";
  /** Settings of this node alone. */
  readonly properties?: Readonly<Record<string, string | number>>;
};

type Node = NodePlan & {
  /** The directory id of the metadata log, which the first voters of a dynamic quorum need. */
  readonly directoryId: Uuid;
  readonly port: number;
  readonly controllerPort: number;
  readonly dataDir: string;
  running: RunningBroker | null;
  /** What this node's earlier processes have printed. */
  earlierLog: string;
};

export type MixedNodesOptions = {
  /** The command line that starts a Blumfeld node, with `{props}` for its properties file. */
  readonly command: string;
  /** The nodes' data directories are created in this folder. */
  readonly directory: string;
  readonly properties: Readonly<Record<string, string | number>>;
  /** The controllers with which a dynamic quorum starts; null for static voters. */
  readonly firstVoters: readonly number[] | null;
  /** The metadata.version with which the cluster starts. Default: the newest that `kafkaVersion` knows. */
  readonly metadataVersion?: number;
  /** The release of the nodes of Apache Kafka. Default: the newest. */
  readonly kafkaVersion?: string | undefined;
  /** The name by which the nodes connect to each other. It must belong to the loopback interface. Default: 127.0.0.1. */
  readonly host?: string;
  /** Further JVM arguments for Apache Kafka nodes. */
  readonly jvmArguments?: readonly string[];
};

const stopMsMax = 40_000;
const jvmArguments = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

const isController = (node: NodePlan): boolean => node.roles.includes("controller");
const isBroker = (node: NodePlan): boolean => node.roles.includes("broker");

export class MixedNodes {
  readonly nodes: readonly Node[];
  readonly #command: string;
  readonly #properties: Readonly<Record<string, string | number>>;
  /** The first voters of a dynamic quorum; null if `controller.quorum.voters` names the voters. */
  readonly #firstVoters: readonly Node[] | null;
  readonly #releaseArguments: readonly string[];
  readonly #kafkaVersion: string;
  readonly #host: string;
  readonly #jvmArguments: readonly string[];

  private constructor(nodes: readonly Node[], options: MixedNodesOptions, firstVoters: readonly Node[] | null) {
    this.nodes = nodes;
    this.#command = options.command;
    this.#properties = options.properties;
    this.#firstVoters = firstVoters;
    this.#kafkaVersion = options.kafkaVersion ?? kafkaVersion;
    this.#host = options.host ?? "127.0.0.1";
    this.#jvmArguments = [...jvmArguments, ...(options.jvmArguments ?? [])];
    const { metadataVersion } = options;
    this.#releaseArguments =
      metadataVersion === undefined ? [] : ["--release-version", metadataVersionName(metadataVersion)];
  }

  static async prepare(plans: readonly NodePlan[], options: MixedNodesOptions): Promise<MixedNodes> {
    const nodes: Node[] = [];
    for (const plan of plans) {
      const dataDir = join(options.directory, `node-${plan.id}`);
      const ports = { port: await freePort(), controllerPort: await freePort() };
      nodes.push({ ...plan, ...ports, directoryId: randomUuid(systemRandom), dataDir, running: null, earlierLog: "" });
    }
    const firstVoters = options.firstVoters?.map((id) => nodes.find((node) => node.id === id)!) ?? null;
    const initialVoters = firstVoters?.map(({ controllerPort: port, directoryId, id }) => ({
      id,
      directoryId,
      endpoints: [{ name: "CONTROLLER", host: "127.0.0.1", port }],
    }));
    // Only Blumfeld nodes are formatted here, unless their directory is from an earlier cluster. Apache Kafka's storage tool formats the others when they first
    // start.
    for (const { dataDir, id, make } of nodes) {
      if (make !== "ours" || existsSync(join(dataDir, "meta.properties"))) continue;
      formatStorage({
        disk: new FileDisk(),
        random: systemRandom,
        nowMs: Date.now(),
        nodeId: id,
        clusterId,
        logDirectories: [dataDir],
        metadataDirectory: dataDir,
        standalone: null,
        initialVoters: initialVoters?.some((voter) => voter.id === id) ? initialVoters : null,
        metadataVersion: options.metadataVersion ?? metadataVersionOfKafka(options.kafkaVersion),
      });
    }
    return new MixedNodes(nodes, options, firstVoters);
  }

  get bootstrap(): string {
    return this.nodes
      .filter(isBroker)
      .map(({ port }) => `${this.#host}:${port}`)
      .join(",");
  }

  get brokerIds(): number[] {
    return this.nodes.filter(isBroker).map(({ id }) => id);
  }

  node(id: number): Node {
    const node = this.nodes.find((one) => one.id === id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  /** Resolves when all of these nodes answer. They start together, because voters need each other before they can answer. */
  async start(ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#start(this.node(id))));
  }

  async #start(node: Node): Promise<void> {
    const { controllerPort, dataDir, port } = node;
    const broker = isBroker(node) ? [`PLAINTEXT://${this.#host}:${port}`] : [];
    const controller = isController(node) ? [`CONTROLLER://${this.#host}:${controllerPort}`] : [];
    const controllers = this.nodes
      .filter(isController)
      .map((one) => ({ ...one, at: `${this.#host}:${one.controllerPort}` }));
    const voters = this.#firstVoters === null ? controllers.map(({ at, id }) => `${id}@${at}`) : [];
    const bootstrap = this.#firstVoters === null ? [] : controllers.map(({ at }) => at);
    const properties = {
      "process.roles": node.roles,
      "node.id": node.id,
      "controller.quorum.voters": voters.join(","),
      "controller.quorum.bootstrap.servers": bootstrap.join(","),
      listeners: [...broker, ...controller].join(","),
      "advertised.listeners": broker.join(","),
      ...this.#properties,
      ...node.properties,
    };
    const options = { dataDir, port: isBroker(node) ? port : controllerPort, properties };
    node.running =
      node.make === "ours"
        ? await startByCommand(this.#command, options)
        : await startKafka({
            version: this.#kafkaVersion,
            ...options,
            heap: "384m",
            jvmArguments: this.#jvmArguments,
            formatArguments: this.#formatArguments(node),
          });
  }

  #formatArguments(node: Node): string[] {
    const voters = this.#firstVoters;
    const release = this.#releaseArguments;
    if (voters === null || !isController(node)) return [...release];
    if (!voters.includes(node)) return [...release, "--no-initial-controllers"];
    const named = voters.map((one) => `${one.id}@127.0.0.1:${one.controllerPort}:${one.directoryId}`);
    return [...release, "--initial-controllers", named.join(",")];
  }

  /** Sends SIGTERM, so that a broker hands over its leadership. Returns an empty string if the node ended properly, otherwise what was wrong. */
  async stop(id: number): Promise<string> {
    const node = this.node(id);
    if (node.running === null) return "";
    const { code, killed } = await node.running.halt(stopMsMax);
    this.#forget(node);
    if (killed) return `node ${id} still ran ${stopMsMax / 1000} s after SIGTERM`;
    return code === 0 || code === 143 ? "" : `node ${id}: exit code ${code}`;
  }

  async kill(id: number): Promise<void> {
    const node = this.node(id);
    await node.running?.halt(0);
    this.#forget(node);
  }

  /**
   * Stops the brokers first, while they have a controller that lets them shut down. Of the controllers, Apache Kafka's stop first, one after another: an Apache
   * Kafka controller ignores SIGTERM as long as too few voters run to elect a leader.
   */
  async stopAll(): Promise<string[]> {
    const wrong: string[] = [];
    const stopTogether = async (some: readonly Node[]): Promise<void> => {
      wrong.push(...(await Promise.all(some.map(({ id }) => this.stop(id)))));
    };
    await stopTogether(this.nodes.filter((node) => !isController(node)));
    const controllers = this.nodes.filter(isController);
    for (const node of controllers) if (node.make === "kafka") await stopTogether([node]);
    await stopTogether(controllers.filter(({ make }) => make === "ours"));
    return wrong.filter((text) => text !== "");
  }

  /** Describes nodes that ended without being stopped. */
  ended(): string[] {
    return this.nodes
      .filter(({ running }) => running !== null && running.exitCode() !== undefined)
      .map(({ id, make, running }) => `node ${id} (${make}) ended with exit code ${running?.exitCode()}`);
  }

  log(id: number): string {
    const { earlierLog, running } = this.node(id);
    return earlierLog + (running?.log() ?? "");
  }

  #forget(node: Node): void {
    node.earlierLog += node.running?.log() ?? "";
    node.running?.remove();
    node.running = null;
  }
}
