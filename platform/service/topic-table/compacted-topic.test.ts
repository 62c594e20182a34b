// Tests the creation of a table's topic on a cluster that is small, partly down, or slow to learn of it.
import type { Admin } from "@blumfeld/client";
import { expect, test, vi } from "vitest";
import { ensureCompactedTopic, replicasToReach } from "./compacted-topic.ts";

test("a topic that was just created is asked for again if a broker does not know it yet", async () => {
  const unknown = { error: { code: "UNKNOWN_TOPIC_OR_PARTITION" }, entries: [], partitions: [] };
  const answers = [unknown, { error: null, entries: [{ name: "cleanup.policy", value: "compact" }] }];
  const admin = {
    describeTopics: async () => [unknown],
    describeCluster: async () => ({ nodes: [1, 2, 3] }),
    createTopics: async () => [{ error: null }],
    describeConfigs: async () => [answers.shift()],
  };
  expect(await ensureCompactedTopic(admin as unknown as Admin, { topic: "table" }, undefined)).toBe(1);
  expect(answers).toEqual([]);
});

test.each([
  [{ replicationFactorMin: 1 }, 3],
  [{ replicationFactorMin: 1, replicationFactor: 2 }, 2],
  [{ replicationFactorMin: 1, mayCreate: false }, null],
  [{}, null],
])("with %j, replicas are added up to %s", (wanted, expected) => {
  expect(replicasToReach({ topic: "table", ...wanted })).toBe(expected);
});

test.each([
  { brokers: [1, 2], replicationFactor: 2 },
  { brokers: [1, 2, 3, 4], replicationFactor: 3 },
])("a new topic has $replicationFactor replicas although only one of $brokers runs", async (row) => {
  const createTopics = vi.fn(async () => [{ error: null }]);
  const admin = {
    describeTopics: async () => [{ error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } }],
    describeCluster: async ({ includeFencedBrokers = false }) => ({ nodes: includeFencedBrokers ? row.brokers : [1] }),
    createTopics,
    describeConfigs: async () => [{ error: null, entries: [{ name: "cleanup.policy", value: "compact" }] }],
  };
  await ensureCompactedTopic(admin as unknown as Admin, { topic: "table", replicationFactorMin: 1 }, undefined);
  expect(createTopics).toHaveBeenCalledWith([expect.objectContaining({ replicationFactor: row.replicationFactor })]);
});
