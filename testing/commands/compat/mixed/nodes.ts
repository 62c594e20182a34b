// A cluster of Blumfeld and Apache Kafka nodes with the given roles, with static voters or a dynamic quorum.
import { mkdirSync, rmSync } from "node:fs";
import { randomUuid, type Uuid } from "@blumfeld/core/base";
import { metadataVersionName } from "@blumfeld/core/controller";
import { systemRandom } from "@blumfeld/host/process";
import { ClusterNode, type Roles } from "../runner/cluster-node.ts";
import { clusterId, fetchKafkaJars, javaCommand, metadataVersionOfKafka, runKafkaTool } from "../runner/kafka.ts";
import { NodeCluster } from "../runner/node-cluster.ts";
import { commonProperties } from "../runner/properties.ts";

export type NodePlan = {
  readonly id: number;
  readonly make: "ours" | "kafka";
  readonly roles: Roles;
  /** Settings of this node alone. */
  readonly properties?: Readonly<Record<string, string | number>>;
};

type Node = ClusterNode &
  NodePlan & {
    /** The directory id of the metadata log, which the first voters of a dynamic quorum need. */
    readonly directoryId: Uuid;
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
  /** Whether brokers give their metadata only after a login. `start` can then only wait until they respond. */
  readonly needsLogin?: boolean;
};

const stopMsMax = 40_000;
const jvmArguments = ["-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

export class MixedNodes extends NodeCluster<Node> {
  readonly #options: MixedNodesOptions;
  /** The first voters of a dynamic quorum; null if `controller.quorum.voters` names the voters. */
  readonly #firstVoters: readonly Node[] | null;

  private constructor(nodes: Node[], options: MixedNodesOptions) {
    super(nodes, options.host);
    this.#options = options;
    this.#firstVoters = options.firstVoters?.map((id) => this.node(id)) ?? null;
  }

  static async prepare(plans: readonly NodePlan[], options: MixedNodesOptions): Promise<MixedNodes> {
    const nodes: Node[] = [];
    for (const plan of plans) {
      const node = await ClusterNode.prepare(options.directory, plan.id, plan);
      // The folder may be from an earlier cluster, of which only the data must stay.
      rmSync(node.logFile, { force: true });
      mkdirSync(node.dataDirectory, { recursive: true });
      nodes.push(Object.assign(node, plan, { directoryId: randomUuid(systemRandom) }));
    }
    const cluster = new MixedNodes(nodes, options);
    for (const node of nodes) cluster.#configure(node);
    return cluster;
  }

  get brokerIds(): number[] {
    return this.brokers.map(({ id }) => id);
  }

  /** Starts these nodes together, and resolves when all brokers that run are registered. */
  async start(ids: readonly number[]): Promise<void> {
    const nodes = ids.map((id) => this.node(id));
    await Promise.all(nodes.map((node) => (node.make === "ours" ? this.#launchOurs(node) : this.#launchKafka(node))));
    await (this.#options.needsLogin === true ? this.untilResponsive() : this.untilRegistered());
  }

  #configure(node: Node): void {
    const broker = node.isBroker ? [`PLAINTEXT://${this.addressOf(node, "plain")}`] : [];
    const controller = node.isController ? [`CONTROLLER://${this.addressOf(node, "controller")}`] : [];
    const controllers = this.controllers.map((one) => this.addressOf(one, "controller"));
    node.configure({
      ...commonProperties,
      "controller.quorum.voters": this.#firstVoters === null ? this.voters : "",
      "controller.quorum.bootstrap.servers": this.#firstVoters === null ? "" : controllers.join(","),
      listeners: [...broker, ...controller].join(","),
      "advertised.listeners": broker.join(","),
      ...this.#options.properties,
      ...node.properties,
    });
  }

  #launchOurs(node: Node): void {
    const { command, kafkaVersion, metadataVersion = metadataVersionOfKafka(kafkaVersion) } = this.#options;
    const initialVoters = this.#firstVoters?.includes(node)
      ? this.#firstVoters.map(({ directoryId, id, ports }) => ({
          id,
          directoryId,
          endpoints: [{ name: "CONTROLLER", host: "127.0.0.1", port: ports.controller }],
        }))
      : null;
    if (!node.isFormatted) node.format({ initialVoters, metadataVersion });
    node.launchLine(command);
  }

  async #launchKafka(node: Node): Promise<void> {
    const { jvmArguments: more = [], kafkaVersion } = this.#options;
    const { classPath, logArguments } = await fetchKafkaJars(kafkaVersion);
    const format = ["format", "-t", clusterId, "-c", node.propertiesFile, ...this.#formatArguments(node)];
    if (!node.isFormatted) await runKafkaTool("kafka.tools.StorageTool", format, kafkaVersion);
    const args = [...jvmArguments, ...more, ...logArguments, "-cp", classPath, "kafka.Kafka", node.propertiesFile];
    node.launch(javaCommand(), args, { cwd: node.home });
  }

  #formatArguments(node: Node): string[] {
    const voters = this.#firstVoters;
    const { metadataVersion } = this.#options;
    const release = metadataVersion === undefined ? [] : ["--release-version", metadataVersionName(metadataVersion)];
    if (voters === null || !node.isController) return release;
    if (!voters.includes(node)) return [...release, "--no-initial-controllers"];
    const named = voters.map((one) => `${one.id}@127.0.0.1:${one.ports.controller}:${one.directoryId}`);
    return [...release, "--initial-controllers", named.join(",")];
  }

  /** Sends SIGTERM, so that a broker hands over its leadership. Returns an empty string if the node ended properly, otherwise what was wrong. */
  async stop(id: number): Promise<string> {
    const ending = await this.node(id).stop(stopMsMax);
    if (ending === undefined) return "";
    const { code, killed } = ending;
    if (killed) return `node ${id} still ran ${stopMsMax / 1000} s after SIGTERM`;
    return code === 0 || code === 143 ? "" : `node ${id}: exit code ${code}`;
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
    await stopTogether(this.nodes.filter((node) => !node.isController));
    const { controllers } = this;
    for (const node of controllers) if (node.make === "kafka") await stopTogether([node]);
    await stopTogether(controllers.filter(({ make }) => make === "ours"));
    return wrong.filter((text) => text !== "");
  }

  /** Describes nodes that ended without being stopped. */
  ended(): string[] {
    return this.nodes
      .filter(({ service }) => service !== null && service.exitCode() !== undefined)
      .map(({ id, make, service }) => `node ${id} (${make}) ended with exit code ${service?.exitCode()}`);
  }
}
