import { expect, test } from "vitest";
import { TestQuorum } from "./test-support/test-quorum.ts";

const endpointsAt = (host: string) => [{ name: "CONTROLLER", host, port: 9093 }];

test.each([
  ["the voter's host without its domain", "node", ["node.kafka.svc"]],
  ["another host", "nod", ["node.kafka.svc", "nod"]],
])("the hosts that are dialled if a leader announces %s", async (_name, announced, dialled) => {
  const staticVoters = [1, 2, 3].map((id) => ({ id, directoryId: null, endpoints: endpointsAt("node.kafka.svc") }));
  const quorum = await TestQuorum.founded({ staticVoters, endpoints: endpointsAt(announced) });
  await quorum.start(quorum.nodes[3]);
  expect(quorum.nodes[3].names).toHaveLength(3);
  expect([...quorum.dialledHosts]).toEqual(dialled);
});
