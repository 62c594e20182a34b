// Tests the value `auto` of advertised.listeners: the broker advertises to each client the address that this client connected to.
import { hostname } from "node:os";
import { ApiKey } from "@blumfeld/core/protocol";
import { WireConnection } from "@blumfeld/testing/support/wire";
import { expect, test } from "vitest";
import { brokerConfigFrom } from "./broker-config.ts";
import { configureNode, startBroker } from "./index.ts";

async function advertisedHosts(port: number, host: string): Promise<(string | undefined)[]> {
  const connection = await WireConnection.open(port, host);
  try {
    const metadata = await connection.ask(ApiKey.Metadata, 12, { topics: [] });
    const cluster = await connection.ask(ApiKey.DescribeCluster, 1, {
      endpointType: 1,
      includeClusterAuthorizedOperations: false,
    });
    let coordinator: string | undefined = "";
    // Ask until the response names a coordinator. The broker creates __consumer_offsets only at the first FindCoordinator request, so the first responses have
    // none.
    while (coordinator === "") {
      const found = await connection.ask(ApiKey.FindCoordinator, 4, { keyType: 0, coordinatorKeys: ["group"] });
      coordinator = found.coordinators[0]?.host;
    }
    return [metadata.brokers[0]?.host, cluster.brokers[0]?.host, coordinator];
  } finally {
    connection.destroy();
  }
}

test.skipIf(process.platform !== "linux")("a client hears the address that it dialled", async () => {
  const properties = { listeners: "PLAINTEXT://0.0.0.0:0,CONTROLLER://127.0.0.1:0" };
  const advertised = { "advertised.listeners": "PLAINTEXT://auto:0" };
  await using broker = await startBroker({ storage: "memory", properties: { ...properties, ...advertised } });
  // On Linux all addresses in 127.0.0.0/8 lead to this machine, so a client can connect to any of them.
  for (const host of ["127.0.0.1", "127.0.0.2"])
    expect(await advertisedHosts(broker.port, host)).toEqual([host, host, host]);
});

test("without it, all hear the same", async () => {
  const properties = { "advertised.listeners": `PLAINTEXT://${hostname()}:9092` };
  await using broker = await startBroker({ storage: "memory", port: 0, properties });
  expect(new Set(await advertisedHosts(broker.port, "127.0.0.1"))).toEqual(new Set([hostname()]));
});

test.each([
  ["1@node-1.nodes:19093", { advertisedHost: "node-1.nodes", advertisedPort: 19_093 }],
  ["1@localhost:9093", { advertisedHost: hostname(), advertisedPort: null }],
])("a controller on all addresses with the voter %s announces %j", (voter, announced) => {
  const properties = {
    "node.id": 1,
    listeners: "PLAINTEXT://127.0.0.1:9092,CONTROLLER://0.0.0.0:9093",
    "controller.quorum.voters": voter,
  };
  const { settings } = configureNode({ storage: "memory", properties });
  expect(brokerConfigFrom(settings, [], "controllers").listeners).toMatchObject([announced]);
});

test("a controller of a dynamic quorum announces its host name with the domain of the bootstrap servers", () => {
  const properties = {
    "node.id": 1,
    listeners: "PLAINTEXT://127.0.0.1:9092,CONTROLLER://0.0.0.0:9093",
    "controller.quorum.bootstrap.servers": `${hostname()}0.nodes:9093,${hostname()}.nodes:9093`,
  };
  const { settings } = configureNode({ storage: "memory", properties });
  const [listener] = brokerConfigFrom(settings, [], "controllers").listeners;
  expect(listener?.advertisedHost).toBe(`${hostname()}.nodes`);
});
