// Tests that a new topic may reach the broker that is asked about it later than the controller.
import type { Admin } from "@blumfeld/client";
import { expect, test } from "vitest";
import { ensureCompactedTopic } from "./compacted-topic.ts";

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
