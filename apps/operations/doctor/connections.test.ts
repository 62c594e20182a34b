// Tests the doctor's findings about unreachable nodes and published ports.
import { expect, test } from "vitest";
import { checkPeers, checkPublishedPorts } from "./connections.ts";

const quiet = { brokerId: 1, publishedPorts: [], unreachablePeers: [] };

test("a node that several brokers cannot reach is named once, with the reason", () => {
  const unreachablePeers = [{ nodeId: 3, address: "kafka-3:9092", reason: "its host name is unknown" }];
  expect(checkPeers([quiet])).toEqual([]);
  expect(checkPeers([1, 2].map((brokerId) => ({ ...quiet, brokerId, unreachablePeers })))).toMatchObject([
    { level: "warning", text: expect.stringMatching(/1.*2 cannot reach node 3 at kafka-3:9092: its host name is/) },
  ]);
});

test.each([
  [null, "ok"],
  ["192.0.2.2", "warning"],
])("a published port with the remote client %s is %s, and the setting is named", (remoteClient, level) => {
  const findings = checkPublishedPorts([{ ...quiet, publishedPorts: [{ listener: "A", port: 9092, remoteClient }] }]);
  expect(findings).toMatchObject([{ level }]);
  expect(JSON.stringify(findings)).toContain("KAFKA_ADVERTISED_LISTENERS=A://");
});
