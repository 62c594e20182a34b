// What client and broker check since Kafka 4.4: the broker's identity, the bootstrap names, and decompressed records.
import { Admin, Producer } from "@blumfeld/client";
import { ClusterClient } from "@blumfeld/client/connection/cluster-client.ts";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

test.each([true, false])("a broker's address leads to another cluster; clusterCheck: %s", async (clusterCheck) => {
  await using other = await startBroker({ storage: "memory", port: 0 });
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const options = { bootstrapServers: `127.0.0.1:${broker.port}`, clusterCheck };
  const client = new ClusterClient(options, { allowAutoTopicCreation: false, topicIdleMsMax: 300_000 });
  try {
    await client.metadata.refresh();
    const [known] = client.metadata.brokers.values();
    const connecting = client.pool.connect("moved", { ...known!, port: other.port }, "main");
    if (clusterCheck) await expect(connecting).rejects.toMatchObject({ code: "REBOOTSTRAP_REQUIRED", retriable: true });
    else await connecting;
    expect(client.metadata.brokers.size).toBe(clusterCheck ? 0 : 1);
  } finally {
    client.close();
  }
});

test("names that do not resolve end the retries", async () => {
  const fail = () => Promise.reject(Object.assign(new Error("no such name"), { code: "ENOTFOUND" }));
  const ports = { network: { connect: fail, listen: fail } };
  await using admin = new Admin({ bootstrapServers: "localhost:1", bootstrapResolveTimeoutMs: 1, ports });
  await expect(admin.describeCluster()).rejects.toThrow("localhost did not resolve");
});

test("max.decompressed.message.bytes limits each record, not the batch", async () => {
  await using broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: { "max.decompressed.message.bytes": 1000 },
  });
  await using producer = new Producer({ bootstrapServers: `127.0.0.1:${broker.port}`, compression: "gzip" });
  const record = (bytes: number) => ({ topic: "limited", value: "x".repeat(bytes) });
  await producer.send([record(900), record(900)]);
  await expect(producer.send(record(1001))).rejects.toThrow("max.decompressed.message.bytes=1000");
});
