// Tests which jobs of another cluster's folder get this cluster's addresses.
import type { Admin } from "@blumfeld/client";
import { expect, test } from "vitest";
import { topicIdHash } from "../connectors/kafka/input-gaps.ts";
import { withCarriedJobsMoved } from "./carried-jobs.ts";

const admin = {
  listTopics: async () => [{ name: "sales" }, { name: "new" }],
  describeTopics: async () => [{ ancestors: [{ id: "original" }] }, {}],
} as unknown as Admin;
const home = { clusterId: "a", bootstrap: "old:1", registry: "" };
const script = JSON.stringify({ home, statements: ["'properties.bootstrap.servers' = 'old:1'"] });

test.each([
  ["original", "b", "new:1"],
  ["unrelated", "b", "old:1"],
  ["original", "", "old:1"],
])("a job that has read the topic %s names, in the cluster '%s', %s", async (topicId, clusterId, expected) => {
  const job = { id: "1", ownership: null, script, positions: new Map([["topic/sales-0", topicIdHash(topicId)]]) };
  const [moved] = await withCarriedJobsMoved([job], { clusterId, bootstrap: "new:1", registry: "" }, admin);
  expect(JSON.parse(moved!.script).statements[0]).toContain(expected);
});
