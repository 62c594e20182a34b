// Writes the text of server.properties for a broker under test. Apache Kafka and Blumfeld's broker can both be started with it. This file also has the function
// that waits until a started broker answers.
import { connect } from "node:net";

/** Null omits a setting. */
export type Properties = Readonly<Record<string, string | number | boolean | null>>;

export function propertiesText(properties: Properties): string {
  return Object.entries(properties)
    .filter(([, value]) => value !== null)
    .map(([name, value]) => `${name}=${value}\n`)
    .join("");
}

export type NodeProperties = {
  port: number;
  controllerPort: number;
  dataDir: string;
  /** Further keys of server.properties. They override the settings that every run uses. */
  properties?: Readonly<Record<string, string | number>> | undefined;
};

/** The settings that every run uses unless it overrides them. */
export const commonProperties = {
  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
  "inter.broker.listener.name": "PLAINTEXT",
  "offsets.topic.replication.factor": 1,
  "offsets.topic.num.partitions": 4,
  "transaction.state.log.replication.factor": 1,
  "transaction.state.log.min.isr": 1,
  "transaction.state.log.num.partitions": 4,
  "share.coordinator.state.topic.replication.factor": 1,
  "share.coordinator.state.topic.min.isr": 1,
  "group.initial.rebalance.delay.ms": 0,
};

/** The properties of one combined node, with replication factor 1 everywhere. */
export function serverProperties(node: NodeProperties): string {
  return propertiesText({
    "process.roles": "broker,controller",
    "node.id": 1,
    "controller.quorum.voters": `1@127.0.0.1:${node.controllerPort}`,
    listeners: `PLAINTEXT://127.0.0.1:${node.port},CONTROLLER://127.0.0.1:${node.controllerPort}`,
    "advertised.listeners": `PLAINTEXT://127.0.0.1:${node.port}`,
    "controller.listener.names": "CONTROLLER",
    "log.dirs": node.dataDir,
    ...commonProperties,
    ...node.properties,
  });
}

// ApiVersions version 0, correlation id 7, client id null: the one request that every broker must answer before it knows anything about the client.
const apiVersionsRequest = Buffer.from([0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0xff, 0xff]);

function answersApiVersions(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: "127.0.0.1" });
    let received = Buffer.alloc(0);
    const finish = (value: boolean): void => {
      socket.destroy();
      resolve(value);
    };
    socket.setTimeout(2000, () => finish(false));
    socket.once("error", () => finish(false));
    socket.once("close", () => finish(false));
    socket.once("connect", () => socket.write(apiVersionsRequest));
    socket.on("data", (bytes) => {
      received = Buffer.concat([received, bytes]);
      if (received.length >= 10) finish(received.readInt32BE(4) === 7 && received.readInt16BE(8) === 0);
    });
  });
}

/** Resolves when the broker on 127.0.0.1 answers ApiVersions; throws after `readyMsMax` or when its process has ended. */
export async function waitForBroker(
  port: number,
  readyMsMax: number,
  exitCode: () => number | undefined,
): Promise<void> {
  const untilMs = performance.now() + readyMsMax;
  while (!(await answersApiVersions(port))) {
    if (exitCode() !== undefined) throw new Error(`the broker ended with exit code ${exitCode()} before it was ready`);
    if (performance.now() > untilMs)
      throw new Error(`the broker did not answer on port ${port} within ${readyMsMax / 1000} s`);
    await new Promise((wake) => setTimeout(wake, 50));
  }
}
