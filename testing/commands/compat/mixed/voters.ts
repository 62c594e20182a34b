// Changes the voters of a mixed cluster with Kafka's own tools (KIP-853), whichever kind of node leads the quorum.
import type { Admin } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import { WireConnection } from "../../../support/wire/connection.ts";
import { runKafkaTool } from "../runner/kafka.ts";
import type { MixedNodes } from "./nodes.ts";

const toolTriesMax = 5;
const answerMsMax = 30_000;
const tools = "org.apache.kafka.tools.";

export class VoterTools {
  readonly #nodes: MixedNodes;
  readonly #admin: Admin;

  constructor(nodes: MixedNodes, admin: Admin) {
    this.#nodes = nodes;
    this.#admin = admin;
  }

  /** The voters' ids in ascending order. */
  async ids(): Promise<number[]> {
    return (await this.#admin.describeQuorum()).voters.map(({ replicaId }) => replicaId).sort((a, b) => a - b);
  }

  /** Runs `kafka-metadata-quorum add-controller` with the settings of the running controller. */
  async add(id: number): Promise<void> {
    const { propertiesFile, service } = this.#nodes.node(id);
    if (service === null) throw new Error(`node ${id} does not run`);
    await this.#run("MetadataQuorumCommand", ["--command-config", propertiesFile, "add-controller"]);
  }

  /** Removes the voter with `kafka-metadata-quorum remove-controller`. */
  async remove(id: number): Promise<void> {
    const voter = (await this.#admin.describeQuorum()).voters.find(({ replicaId }) => replicaId === id);
    if (voter === undefined) throw new Error(`node ${id} is no voter`);
    const key = ["--controller-id", `${id}`, "--controller-directory-id", `${voter.directoryId}`];
    await this.#run("MetadataQuorumCommand", ["remove-controller", ...key]);
  }

  /** Raises kraft.version from 0 to 1 with `kafka-features`. From then on, voters are records in the metadata log. */
  async upgrade(): Promise<void> {
    await this.#run("FeatureCommand", ["upgrade", "--feature", "kraft.version=1"]);
  }

  /** Runs the tool, and repeats this if the request was refused: a new leader, or one that is changing its voters, refuses requests until it is done. */
  async #run(tool: string, args: readonly string[]): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        await runKafkaTool(tools + tool, ["--bootstrap-server", this.#nodes.bootstrapServers, ...args]);
        return;
      } catch (error) {
        if (tries === toolTriesMax) throw error;
      }
      await this.#redirectKafkaBrokers();
    }
  }

  /**
   * A broker of Apache Kafka forwards to the same controller until that one responds with NOT_CONTROLLER. A former
   * leader of Apache Kafka refuses changes of the voters with another error, so such a broker never finds the new
   * leader by these requests. It does by a request for a topic, which is only validated here.
   */
  async #redirectKafkaBrokers(): Promise<void> {
    const topics = [{ name: "never-created", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    for (const { make, ports, service } of this.#nodes.brokers) {
      if (make !== "kafka" || service === null) continue;
      const connection = await WireConnection.open(ports.plain);
      await connection
        .ask(ApiKey.CreateTopics, 7, { topics, timeoutMs: answerMsMax, validateOnly: true }, answerMsMax)
        .finally(() => connection.destroy());
    }
  }
}
