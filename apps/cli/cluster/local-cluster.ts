// `blum start --brokers N`: a whole cluster on this machine, with a balancer. A larger N than the last time adds brokers,
// and a smaller one drains the last ones.

import { dirname, join } from "node:path";
import { Admin } from "@blumfeld/client";
import { isLoopback } from "@blumfeld/core/model/settings";
import { Drainage } from "../balance/drainage.ts";
import { removeBroker } from "../balance/removal.ts";
import { nodeOptionsVariable } from "../base/supervised.ts";
import { ServiceProcess } from "../services/service-process.ts";
import { serviceTable } from "../services/service-table.ts";
import {
  clientAddressOf,
  deleteNode,
  type LocalClusterOptions,
  type LocalNode,
  type LocalNodes,
  localNodes,
} from "./local-nodes.ts";
import { NodeProcess, type Nodes, type Started, type SupervisorOptions } from "./supervisor.ts";

export interface ClusterSupervision extends SupervisorOptions {
  /** The settings from `--set` for the cluster's own balancer. Null: it gets none. */
  readonly balancer: readonly string[] | null;
  readonly bothLoopbacks: boolean;
}

export class LocalCluster implements Nodes {
  readonly processes: NodeProcess[];
  readonly #files: LocalNodes;
  readonly #options: LocalClusterOptions;
  readonly #supervision: ClusterSupervision;
  #balancer: ServiceProcess | null = null;
  #shrunk: Promise<unknown> = Promise.resolve();
  #isStopping = false;

  static async plan(options: LocalClusterOptions, supervision: ClusterSupervision): Promise<LocalCluster> {
    return new LocalCluster(await localNodes(options), options, supervision);
  }

  private constructor(files: LocalNodes, options: LocalClusterOptions, supervision: ClusterSupervision) {
    this.#files = files;
    this.#options = options;
    this.#supervision = supervision;
    const coreUse = { brokerCount: 1, conflictingFlag: "--brokers" };
    const environment = {
      [nodeOptionsVariable]: JSON.stringify({ bothLoopbacks: supervision.bothLoopbacks, coreUse }),
    };
    this.processes = files.nodes.map(
      ({ nodeId, propertiesFile }) =>
        new NodeProcess(
          {
            nodeId,
            args: ["--config", propertiesFile],
            environment,
            pidFile: join(dirname(propertiesFile), "pid"),
            stoppedText: `was stopped, and stays down. To start it again: blum start --config ${propertiesFile}`,
            label: (line) => `node-${nodeId} | ${line}`,
          },
          supervision,
        ),
    );
  }

  async start(): Promise<Started | null> {
    const { brokerCount, dataDirectory, host, port } = this.#options;
    const { nodes } = this.#files;
    const [first] = await Promise.all(this.processes.map((one) => one.start()));
    if (this.#isStopping) return null;
    const bootstrap = nodes
      .slice(0, brokerCount)
      .map(({ propertiesFile }) => clientAddressOf(propertiesFile))
      .join();
    if (nodes.length > brokerCount) this.#shrunk = this.#remove(nodes.slice(brokerCount), bootstrap);
    await this.#shrunk;
    if (this.#isStopping) return null;
    const started = {
      bootstrap,
      clusterId: first!.clusterId,
      nodeId: nodes[0]!.nodeId,
      host,
      isBrokerOpen: !isLoopback(host),
      isAnyPort: port === 0,
      dataDirectory,
      secureDirectory: null,
    };
    this.#startBalancer(started);
    return started;
  }

  /**
   * Stops the nodes without the controller role first, one after another. Each node hands over its leadership before the
   * next one stops, as long as a majority of the controllers runs.
   */
  async stop(): Promise<void> {
    const { controllerCount } = this.#files;
    this.#isStopping = true;
    // A drain that the signal interrupts needs the nodes to cancel its moves. `start` reports how it has ended.
    await Promise.allSettled([this.#shrunk]);
    await this.#balancer?.stop();
    for (const [at, one] of [...this.processes.entries()].reverse())
      await one.stop(Math.min(at + 1, controllerCount) > controllerCount / 2);
  }

  async #remove(leaving: readonly LocalNode[], bootstrapServers: string): Promise<void> {
    const { io } = this.#supervision;
    const client = { bootstrapServers, clientId: "blum" };
    const admin = new Admin(client);
    const alsoLeaving = leaving.map(({ nodeId }) => nodeId);
    try {
      for (const node of leaving.toReversed()) {
        const drainage = new Drainage({
          io,
          admin,
          client,
          brokerId: node.nodeId,
          path: null,
          alsoLeaving,
          isAlone: true,
        });
        io.error(`draining broker ${node.nodeId}: ${(await drainage.plan()).length} partitions\n`);
        await drainage.run(null);
        await removeBroker(drainage, async () => {
          // The cordon would outlive the broker, and keep the next one with its id empty.
          await drainage.cancel();
          await this.processes.at(-1)!.stop();
        });
        await this.processes.pop()!.stop();
        deleteNode(node);
      }
    } finally {
      await admin.close();
    }
  }

  /** It prints no line of its own, and the cluster runs without it if it cannot start. */
  #startBalancer(started: Started): void {
    const { balancer, io, logLevel } = this.#supervision;
    if (balancer === null || this.processes.length < 2) return;
    const { hasGrown, isBalanced } = this.#files;
    if (hasGrown && !isBalanced)
      io.error(
        "an earlier release created this cluster, so its balancer only advises until `blum balancer set mode=full`\n",
      );
    this.#balancer = new ServiceProcess(serviceTable.find(({ name }) => name === "balancer")!, {
      io: Object.create(io, { out: { value: () => {} } }),
      flags: { logLevel, set: [`balancer.mode=${isBalanced ? "full" : "advise"}`, ...balancer] },
      neighbours: () => ({}),
    });
    this.#balancer
      .start({ ...started, host: "127.0.0.1", isAnyPort: true }, null)
      .catch((error: Error) => io.error(`${error.message}\nThe cluster runs without a balancer.\n`));
  }
}
