// A cluster of three Blumfeld or three Apache Kafka nodes on this machine: combined nodes, static voters, and the same settings for both.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ourCommand } from "../compat/runner/broker.ts";
import { ClusterNode } from "../compat/runner/cluster-node.ts";
import { fetchKafkaJars, javaCommand, metadataVersionOfKafka } from "../compat/runner/kafka.ts";
import { NodeCluster } from "../compat/runner/node-cluster.ts";
import type { Service } from "../compat/runner/process.ts";
import type { Properties } from "../compat/runner/properties.ts";
import type { Target } from "./load/drive.ts";
import { type SubjectName, stopMsMax } from "./subject.ts";

export const nodeIds = [1, 2, 3];

export interface ClusterOptions {
  readonly kafkaVersion?: string;
  /** Where the nodes keep their files. Default: the folder for temporary files. */
  readonly parentDirectory?: string;
  /** They override the settings that Blumfeld and Apache Kafka nodes both get. */
  readonly properties?: Readonly<Record<string, string | number>>;
  /**
   * Adds a SASL_SSL listener, over which the brokers replicate, and encrypts the controllers' listener. `properties`
   * must configure both.
   */
  readonly isSecure?: boolean;
  /** Whether the nodes take three racks in turn. */
  readonly hasRacks?: boolean;
  /** The heap of each JVM. */
  readonly heap?: string;
  /** Further options of each JVM. */
  readonly jvmOptions?: readonly string[];
}

export class BenchCluster extends NodeCluster {
  readonly #stopMsMax: number;
  readonly #directory: string;

  private constructor(stopMsMax: number, directory: string) {
    super([]);
    this.#stopMsMax = stopMsMax;
    this.#directory = directory;
  }

  static async start(
    name: SubjectName,
    command: string | undefined,
    options: ClusterOptions = {},
  ): Promise<BenchCluster> {
    const directory = mkdtempSync(join(options.parentDirectory ?? tmpdir(), "blumfeld-bench-cluster-"));
    const cluster = new BenchCluster(stopMsMax(name, command), directory);
    for (const id of nodeIds) cluster.nodes.push(await ClusterNode.prepare(directory, id));
    for (const node of cluster.nodes) cluster.#format(node, options);
    const line = await startLine(name, command, options.heap, options.kafkaVersion, options.jvmOptions);
    for (const node of cluster.nodes) node.launchLine(line);
    try {
      await cluster.untilRegistered();
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  #format(node: ClusterNode, options: ClusterOptions): void {
    node.configure(propertiesOf(node, this.voters, options));
    node.format({ metadataVersion: metadataVersionOfKafka(options.kafkaVersion) });
  }

  targetOf(id: number): Target {
    return { host: this.host, port: this.node(id).ports.plain };
  }

  get pids(): number[] {
    return this.nodes.map(({ service }) => service!.pid);
  }

  /** Kills the node with SIGKILL and starts it again with the command line `line`. */
  async killAndRestart(id: number, line: string): Promise<void> {
    await this.node(id).kill();
    this.node(id).launchLine(line);
  }

  /** Starts a further node that is only a broker, with the command line `line`. Resolves when it responds. */
  async addBroker(line: string, others: ClusterOptions["properties"] = {}): Promise<Service> {
    const node = await ClusterNode.prepare(this.#directory, this.nodes.length + 1, { roles: "broker" });
    this.#format(node, { properties: { ...others, listeners: `PLAINTEXT://${this.addressOf(node, "plain")}` } });
    const service = node.launchLine(line);
    this.nodes.push(node);
    await node.untilResponsive();
    return service;
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop(this.#stopMsMax)));
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** The command line that starts one node, with `{props}` in the place of its properties file. */
export async function startLine(
  name: SubjectName,
  command: string | undefined,
  heap = "400m",
  version?: string,
  jvmOptions: readonly string[] = [],
): Promise<string> {
  if (name === "blumfeld") return command ?? ourCommand;
  const { classPath, logArguments } = await fetchKafkaJars(version);
  return [
    javaCommand(),
    `-Xms${heap}`,
    `-Xmx${heap}`,
    ...jvmOptions,
    ...logArguments,
    "-cp",
    `'${classPath}'`,
    "kafka.Kafka",
    "{props}",
  ].join(" ");
}

function propertiesOf(
  { id, ports }: ClusterNode,
  voters: string,
  { hasRacks = false, isSecure = false, properties: others }: ClusterOptions,
): Properties {
  const advertised = `PLAINTEXT://127.0.0.1:${ports.plain}${isSecure ? `,SASL_SSL://127.0.0.1:${ports.second}` : ""}`;
  return {
    listeners: `${advertised},CONTROLLER://127.0.0.1:${ports.controller}`,
    "advertised.listeners": advertised,
    "listener.security.protocol.map": `PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:${isSecure ? "SSL" : "PLAINTEXT"}`,
    "inter.broker.listener.name": isSecure ? "SASL_SSL" : "PLAINTEXT",
    "controller.quorum.voters": voters,
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "offsets.topic.replication.factor": 3,
    "log.retention.ms": -1,
    "log.segment.delete.delay.ms": 100,
    ...(hasRacks && { "broker.rack": `rack${id % 3}` }),
    ...others,
  };
}
