// Plans the nodes of a cluster on one machine: their ids, ports, directories and settings. The first three nodes are controllers too, and the replication
// factor is the number of brokers, at most three.
// `startCluster` runs these nodes in one process, `blum start --brokers` runs each in its own.
import { formatHostAndPort } from "@blumfeld/core/model/settings";

/** A cluster on one machine has at most this many controllers. More voters would make the quorum slower, not safer. */
const controllerCountMax = 3;

export interface ClusterShape {
  readonly host: string;
  /** The port of each broker's listener for clients. 0: any free port. */
  readonly clientPorts: readonly number[];
  /** The port of each controller's listener, one per controller. Every node's settings name them, so they must be known before the first node starts. */
  readonly controllerPorts: readonly number[];
  readonly directoryOf: (nodeId: number) => string;
  /** Kafka's settings for all nodes. They override the settings that this plan chooses itself. */
  readonly properties: Readonly<Record<string, string | number | boolean>>;
}

export interface PlannedNode {
  /** The node's id. The first node has id 1. */
  readonly nodeId: number;
  readonly isController: boolean;
  readonly directory: string;
  readonly properties: Readonly<Record<string, string>>;
}

export function controllerCountOf(brokerCount: number): number {
  return Math.min(brokerCount, controllerCountMax);
}

export function planCluster(shape: ClusterShape): PlannedNode[] {
  const { clientPorts, controllerPorts, directoryOf, host, properties } = shape;
  const voters = controllerPorts.map((port, index) => `${index + 1}@${formatHostAndPort(host, port)}`).join(",");
  const replicas = String(Math.min(3, clientPorts.length));
  const inSyncMin = clientPorts.length >= 3 ? "2" : "1";
  return clientPorts.map((clientPort, index): PlannedNode => {
    const nodeId = index + 1;
    const isController = index < controllerPorts.length;
    const clients = `PLAINTEXT://${formatHostAndPort(host, clientPort)}`;
    const controllers = isController ? `,CONTROLLER://${formatHostAndPort(host, controllerPorts[index]!)}` : "";
    const given = Object.fromEntries(Object.entries(properties).map(([name, value]) => [name, String(value)]));
    return {
      nodeId,
      isController,
      directory: directoryOf(nodeId),
      properties: {
        "process.roles": isController ? "broker,controller" : "broker",
        "node.id": String(nodeId),
        listeners: `${clients}${controllers}`,
        "controller.listener.names": "CONTROLLER",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "controller.quorum.voters": voters,
        "log.dirs": directoryOf(nodeId),
        "default.replication.factor": replicas,
        "min.insync.replicas": inSyncMin,
        "offsets.topic.replication.factor": replicas,
        "transaction.state.log.replication.factor": replicas,
        "transaction.state.log.min.isr": inSyncMin,
        "share.coordinator.state.topic.replication.factor": replicas,
        "share.coordinator.state.topic.min.isr": inSyncMin,
        "group.initial.rebalance.delay.ms": "0",
        ...given,
      },
    };
  });
}
