// Tests the replication that `blum start --brokers` sets.
import { expect, test } from "vitest";
import { controllerCountOf, planCluster } from "./cluster-plan.ts";

test.each([
  [1, "1", "1"],
  [2, "2", "1"],
  [3, "3", "2"],
  [5, "3", "2"],
])("each of %i brokers has a replication factor of %s and min.insync.replicas=%s", (count, replicas, inSync) => {
  const ports = (length: number, first: number) => Array.from({ length }, (_, index) => first + index);
  const nodes = planCluster({
    host: "127.0.0.1",
    clientPorts: ports(count, 9092),
    controllerPorts: ports(controllerCountOf(count), 9192),
    directoryOf: (nodeId) => `/data/${nodeId}`,
    properties: {},
  });
  const properties = { "default.replication.factor": replicas, "min.insync.replicas": inSync };
  expect(nodes).toMatchObject(Array(count).fill({ properties }));
});
