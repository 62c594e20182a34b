// Tests the creation of a table's topic on a cluster that is small, partly down, or slow to learn of it.
import type { Admin } from "@blumfeld/client";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test, vi } from "vitest";
import { ensureCompactedTopic, keepSegmentsSmall, replicasToReach } from "./compacted-topic.ts";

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

const mebibytes = (count: number): string => String(count * 2 ** 20);

test.each([
  ["default", 1024, 1, [4]],
  ["default", 1024, 10, [10]],
  ["static-broker", 4, 1, []],
  ["dynamic-topic", 1024, 1, []],
  ["dynamic-topic", 8, 10, []],
  ["dynamic-topic", 4, 1, []],
  ["dynamic-topic", 4, 10, [10]],
])("%s segments of %i MiB with batches of %i MiB are set to %j, and may stay", async (source, size, batch, wanted) => {
  const entries = [
    { name: "cleanup.policy", value: "compact" },
    { name: "segment.bytes", value: mebibytes(size), source },
    { name: "max.message.bytes", value: mebibytes(batch) },
  ];
  const asked: unknown[] = [];
  const admin = {
    describeTopics: async () => [{ error: null, partitions: [0] }],
    describeConfigs: async () => [{ error: null, entries }],
    async alterConfigs([alteration]: Parameters<Admin["alterConfigs"]>[0]) {
      asked.push(...alteration!.changes);
      return [{ error: { code: "TOPIC_AUTHORIZATION_FAILED" } }];
    },
  };
  await ensureCompactedTopic(admin as unknown as Admin, { topic: "table" }, undefined);
  expect(asked).toEqual(wanted.map((count) => ({ name: "segment.bytes", operation: "set", value: mebibytes(count) })));
});

test.each(["POLICY_VIOLATION", "INVALID_CONFIG"])("a new topic gets small segments, but not after %s", async (code) => {
  const sizes: unknown[] = [];
  const admin = {
    describeTopics: async () => [{ error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } }],
    describeCluster: async () => ({ nodes: [1, 2, 3] }),
    describeConfigs: async () => [{ error: { code: "TOPIC_AUTHORIZATION_FAILED" } }],
    async createTopics([topic]: Parameters<Admin["createTopics"]>[0]) {
      sizes.push(topic!.configs?.["segment.bytes"]);
      return [{ error: sizes.length === 1 ? { code } : null }];
    },
  };
  await ensureCompactedTopic(admin as unknown as Admin, { topic: "table" }, undefined);
  expect(sizes).toEqual([mebibytes(4), undefined]);
});

test.each([
  { client: { bootstrapServers: "", requestBytesMax: 10 * 2 ** 20 } },
  { configs: { "max.message.bytes": mebibytes(10) } },
])("with %j, a new topic's segments hold the largest batch without being altered", async (wanted) => {
  const createTopics = vi.fn(async (_topics: unknown) => [{ error: null }]);
  const admin = {
    describeTopics: async () => [{ error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } }],
    describeCluster: async () => ({ nodes: [1, 2, 3] }),
    describeConfigs: async () => [{ error: { code: "TOPIC_AUTHORIZATION_FAILED" } }],
    createTopics,
  };
  await ensureCompactedTopic(admin as unknown as Admin, { topic: "table", ...wanted }, undefined);
  expect(createTopics.mock.calls).toMatchObject([[[{ configs: { "segment.bytes": mebibytes(10) } }]]]);
});

/** A cluster that tells only the settings that it is asked for, and responds to a change with `refusal`. */
function clusterWith(settings: Readonly<Record<string, string>>, refusal: Error | null = null) {
  const calls = {
    describeTopics: async () => [{ error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } }],
    describeCluster: async () => ({ nodes: [1, 2, 3] }),
    createTopics: vi.fn(async () => [{ error: null }]),
    alterConfigs: vi.fn(async () => [{ error: refusal }]),
    async describeConfigs(resources: unknown, { keys }: { keys: string[] }) {
      expect(resources).toEqual([{ type: "topic", name: "table" }]);
      const names = keys.filter((name) => name in settings);
      return [
        { error: null, entries: names.map((name) => ({ name, value: settings[name], source: "dynamic-topic" })) },
      ];
    },
  };
  return { ...calls, admin: calls as unknown as Admin };
}

const tooSmall = { "cleanup.policy": "compact", "segment.bytes": mebibytes(4), "max.message.bytes": mebibytes(10) };

test("a new topic is compacted and has the wanted settings, and one that also deletes is refused", async () => {
  const { admin, alterConfigs, createTopics } = clusterWith(tooSmall);
  const wanted = { topic: "table", partitions: 5, configs: { "segment.ms": "7" } };
  await ensureCompactedTopic(admin, wanted, undefined);
  const configs = { "segment.ms": "7", "cleanup.policy": "compact" };
  expect(createTopics.mock.calls).toMatchObject([[[{ partitions: 5, configs }]]]);
  expect(alterConfigs.mock.calls).toMatchObject([[[{ type: "topic", name: "table" }]]]);
  const deleting = clusterWith({ "cleanup.policy": "compact,delete" }).admin;
  await expect(ensureCompactedTopic(deleting, wanted, undefined)).rejects.toThrow("has cleanup.policy=compact,delete");
});

test.each([
  [tooSmall, new Error("refused"), [expect.stringMatching(/^warn: .* table --set segment.bytes=10485760$/)]],
  [tooSmall, null, []],
  [{ "segment.bytes": mebibytes(4) }, null, []],
  [{ "max.message.bytes": mebibytes(10) }, null, []],
])("only segments that stay too small cause a warning: %j, %s", async (settings, refusal, lines) => {
  const logger = lineLogger();
  await keepSegmentsSmall(clusterWith(settings, refusal).admin, "table", logger);
  expect(logger.lines).toEqual(lines);
});
