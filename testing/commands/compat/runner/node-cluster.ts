// A cluster of nodes in processes of their own. Each check extends it with its settings and its way to launch a node.
import { ApiKey } from "@blumfeld/core/protocol";
import { until } from "../../../support/waiting.ts";
import { WireConnection } from "../../../support/wire/connection.ts";
import { type ClusterNode, readyMsMax } from "./cluster-node.ts";

export class NodeCluster<Node extends ClusterNode = ClusterNode> {
  readonly nodes: Node[];
  /** The name by which clients and nodes connect. It must belong to the loopback interface. */
  readonly host: string;

  constructor(nodes: Node[], host = "127.0.0.1") {
    this.nodes = nodes;
    this.host = host;
  }

  node(id: number): Node {
    const node = this.nodes.find((one) => one.id === id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  get brokers(): Node[] {
    return this.nodes.filter(({ isBroker }) => isBroker);
  }

  get controllers(): Node[] {
    return this.nodes.filter(({ isController }) => isController);
  }

  /** The address at which others reach a listener. */
  addressOf(node: Node, listener: keyof ClusterNode["ports"]): string {
    return `${this.host}:${node.ports[listener]}`;
  }

  get bootstrapServers(): string {
    return this.brokers.map((node) => this.addressOf(node, "plain")).join(",");
  }

  /** The bootstrap servers of a cluster whose second listener requires a login. */
  get loginServers(): string {
    return this.brokers.map((node) => this.addressOf(node, "second")).join(",");
  }

  /** The value of `controller.quorum.voters`. */
  get voters(): string {
    return this.controllers.map((node) => `${node.id}@${this.addressOf(node, "controller")}`).join(",");
  }

  /** Waits until every launched node responds. */
  async untilResponsive(): Promise<void> {
    await Promise.all(this.nodes.filter(isLaunched).map((node) => node.untilResponsive()));
  }

  /**
   * Waits until every launched broker lists all of them. A node responds before the others have registered. Until then
   * no replica can be assigned to them, and a list of the groups of all brokers would lack theirs.
   */
  async untilRegistered(): Promise<void> {
    await this.untilResponsive();
    const launched = this.brokers.filter(isLaunched);
    const count = launched.reduce((sum, { coreCount }) => sum + coreCount, 0);
    for (const { id, ports } of launched) {
      const connection = await WireConnection.open(ports.plain);
      const listsAll = async (): Promise<boolean> =>
        (await connection.ask(ApiKey.Metadata, 12, { topics: [] }, readyMsMax)).brokers.length >= count;
      const what = `node ${id} lists ${count} brokers`;
      await until(listsAll, { what, timeout: readyMsMax, interval: 50 }).finally(() => connection.destroy());
    }
  }

  async killAll(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
  }
}

const isLaunched = ({ service }: ClusterNode): boolean => service !== null;
