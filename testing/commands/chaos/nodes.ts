// Runs the three nodes of the cluster under test as processes, with a proxy in front of each of their listeners. Can
// kill, pause, stop and cut off each node, and fill or wipe its disk.
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { until } from "../../support/waiting.ts";
import { ClusterNode } from "../compat/runner/cluster-node.ts";
import { NodeCluster } from "../compat/runner/node-cluster.ts";
import { freePort } from "../compat/runner/process.ts";
import type { Properties } from "../compat/runner/properties.ts";
import { type Cut, ListenerProxy } from "./proxy.ts";
import { SmallDisk } from "./small-disks.ts";

export const nodeIds = [1, 2, 3] as const;
const listenerPorts = { CLIENT: "plain", INTERNAL: "second", CONTROLLER: "controller" } as const;
export type ListenerName = keyof typeof listenerPorts;
const listenerNames = Object.keys(listenerPorts) as ListenerName[];
const readyMsMax = 60_000;
const stopMsMax = 30_000;
const restartDelayMs = 300;

interface ChaosNode extends ClusterNode {
  readonly smallDisk: SmallDisk | null;
  readonly proxies: ReadonlyMap<keyof ClusterNode["ports"], ListenerProxy>;
  isReady: boolean;
  /** Whether the node is meant to be absent. Otherwise it starts again whenever it ends. */
  isStopped: boolean;
}

export interface NodesOptions {
  readonly directory: string;
  /** Further settings of all nodes. */
  readonly settings: Readonly<Record<string, string | number>>;
  /** The size of each node's own file system; null if the nodes share the machine's. */
  readonly diskBytes: number | null;
}

export class Nodes extends NodeCluster<ChaosNode> {
  readonly #file: string;
  readonly #onLine: (id: number, line: string) => void;

  private constructor(file: string, onLine: (id: number, line: string) => void) {
    super([]);
    this.#file = file;
    this.#onLine = onLine;
  }

  /**
   * Prepares the nodes' folders, settings and ports. `file` is the bundle of node-process.ts, the program that runs one node. `onLine` gets each line that a
   * node prints.
   */
  static async prepare(
    { directory, diskBytes, settings }: NodesOptions,
    file: string,
    onLine: (id: number, line: string) => void,
  ): Promise<Nodes> {
    const cluster = new Nodes(file, onLine);
    for (const id of nodeIds) {
      const node = await ClusterNode.prepare(directory, id, { dataPath: join("volume", "data") });
      const volume = dirname(node.dataDirectory);
      mkdirSync(volume, { recursive: true });
      const smallDisk = diskBytes === null ? null : new SmallDisk(volume, diskBytes);
      node.format();
      const proxies = new Map<keyof ClusterNode["ports"], ListenerProxy>();
      for (const name of Object.values(listenerPorts))
        proxies.set(name, await ListenerProxy.listen(await freePort(), node.ports[name]));
      cluster.nodes.push(Object.assign(node, { smallDisk, proxies, isReady: false, isStopped: true }));
    }
    for (const node of cluster.nodes) node.configure({ ...propertiesOf(node, cluster), ...settings });
    return cluster;
  }

  override addressOf({ proxies }: ChaosNode, listener: keyof ClusterNode["ports"]): string {
    return `${this.host}:${proxies.get(listener)!.port}`;
  }

  dataDirectory(id: number): string {
    return this.node(id).dataDirectory;
  }

  async start(): Promise<void> {
    for (const id of nodeIds) this.bringBack(id);
    await this.untilReady();
    await this.untilRegistered();
  }

  /** Waits until each node's current process has said that it is ready. Nodes may end and start again meanwhile. */
  untilReady(): Promise<void> {
    const missing = (): number[] => this.nodes.filter(({ isReady }) => !isReady).map(({ id }) => id);
    const what = (): string => `nodes ${missing().join(", ")} are not ready`;
    return until(() => missing().length === 0, { what, timeout: readyMsMax, interval: 50 });
  }

  #launch(node: ChaosNode): void {
    const onLine = (line: string): void => {
      if (line === "ready") node.isReady = true;
      else this.#onLine(node.id, line);
    };
    const argument = JSON.stringify({ propertiesFile: node.propertiesFile });
    void node.launch(process.execPath, [this.#file, argument], { onLine }).ended.then(() => {
      node.isReady = false;
      node.service = null;
      if (node.isStopped) return;
      setTimeout(() => {
        if (!node.isStopped && node.service === null) this.#launch(node);
      }, restartDelayMs).unref();
    });
  }

  /** Kills the node with SIGKILL. The node starts again after `restartDelayMs`. */
  kill(id: number): void {
    const node = this.node(id);
    node.isReady = false;
    node.service?.signal("SIGKILL");
  }

  /** Ends the node, which stays absent until `bringBack`. */
  async takeAway(id: number, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const node = this.node(id);
    node.isStopped = true;
    this.resume(id);
    await (signal === "SIGTERM" ? node.stop(stopMsMax) : node.kill());
  }

  bringBack(id: number): void {
    const node = this.node(id);
    node.isStopped = false;
    this.#launch(node);
  }

  /** Gives an absent node an empty disk. */
  wipe(id: number): void {
    const node = this.node(id);
    node.smallDisk?.free();
    rmSync(node.dataDirectory, { recursive: true });
    node.format();
  }

  smallDiskOf(id: number): SmallDisk {
    const { smallDisk } = this.node(id);
    if (smallDisk === null) throw new Error(`node ${id} has no file system of its own`);
    return smallDisk;
  }

  pause(id: number): void {
    this.node(id).service?.signal("SIGSTOP");
  }

  resume(id: number): void {
    this.node(id).service?.signal("SIGCONT");
  }

  cutOff(id: number, listeners: readonly ListenerName[], how: Cut): void {
    for (const name of listeners) this.node(id).proxies.get(listenerPorts[name])!.cutOff(how);
  }

  restore(id: number): void {
    for (const proxy of this.node(id).proxies.values()) proxy.restore();
  }

  /** Stops all nodes with SIGTERM, so that each hands over its leadership. */
  async stop(): Promise<void> {
    await Promise.all(nodeIds.map((id) => this.takeAway(id, "SIGTERM")));
  }

  /** With `isKept`, the data of small disks is copied beside them before they vanish. */
  async destroy(isKept: boolean): Promise<void> {
    await Promise.all(nodeIds.map((id) => this.takeAway(id, "SIGKILL")));
    for (const { dataDirectory, proxies, smallDisk } of this.nodes) {
      if (isKept && smallDisk !== null) cpSync(dataDirectory, join(smallDisk.path, "../data"), { recursive: true });
      smallDisk?.unmount();
      for (const proxy of proxies.values()) proxy.close();
    }
  }
}

/** Short timeouts let a minute hold many faults. */
export const shortTimeouts = {
  "replica.lag.time.max.ms": 4000,
  "replica.socket.timeout.ms": 3000,
  "broker.session.timeout.ms": 3000,
  "broker.heartbeat.interval.ms": 500,
};

function propertiesOf(node: ChaosNode, cluster: Nodes): Properties {
  return {
    listeners: listenerNames.map((name) => `${name}://127.0.0.1:${node.ports[listenerPorts[name]]}`).join(","),
    "advertised.listeners": `CLIENT://${cluster.addressOf(node, "plain")},INTERNAL://${cluster.addressOf(node, "second")}`,
    "listener.security.protocol.map": listenerNames.map((name) => `${name}:PLAINTEXT`).join(","),
    "inter.broker.listener.name": "INTERNAL",
    "controller.quorum.voters": cluster.voters,
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "offsets.topic.replication.factor": 3,
    "offsets.topic.num.partitions": 6,
    "transaction.state.log.replication.factor": 3,
    "transaction.state.log.min.isr": 2,
    "transaction.state.log.num.partitions": 6,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 500,
    "auto.create.topics.enable": "false",
    "group.initial.rebalance.delay.ms": 0,
    "group.min.session.timeout.ms": 1000,
    "group.consumer.min.session.timeout.ms": 1000,
    "group.consumer.session.timeout.ms": 6000,
    "group.consumer.min.heartbeat.interval.ms": 200,
    "group.consumer.heartbeat.interval.ms": 500,
    "log.cleaner.backoff.ms": 1000,
    "log.retention.check.interval.ms": 1000,
    "log.segment.delete.delay.ms": 1000,
    // Only the topics of the account book lose records, so the others can be compared byte for byte.
    "log.retention.ms": -1,
    "log.segment.bytes": 4_194_304,
    // The nodes soon delete their first metadata segment, so that an empty disk needs a snapshot.
    "metadata.log.segment.ms": 15_000,
    "metadata.log.max.snapshot.interval.ms": 15_000,
    "metadata.max.retention.ms": 15_000,
  };
}
