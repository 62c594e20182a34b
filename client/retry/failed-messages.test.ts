// What a retry topic keeps for a message: the message itself beyond its delay, and its first timestamp.
import { afterEach, expect, test, vi } from "vitest";
import { Admin } from "../admin/admin.ts";
import type { Message } from "../consumer/message.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { FailedMessages } from "./failed-messages.ts";
import { resolveRetry } from "./options.ts";

afterEach(() => vi.restoreAllMocks());

/** All topics exist, and keep their records for one second. */
async function opened(delays: number[]) {
  const entries = [{ name: "retention.ms", value: "1000", synonyms: [] }];
  vi.spyOn(Admin.prototype, "describeTopics").mockImplementation(
    async (names) => (names as string[]).map((name) => ({ name, partitions: [], error: null })) as never,
  );
  vi.spyOn(Admin.prototype, "describeConfigs").mockResolvedValue([{ entries, error: null }] as never);
  const altered = vi.spyOn(Admin.prototype, "alterConfigs").mockResolvedValue([{ error: null }] as never);
  const { bootstrapServers, ports } = new ModelCluster();
  const retry = resolveRetry({ delays, topics: true });
  const failed = new FailedMessages({ bootstrapServers, ports }, retry, "billing", () => 0);
  await failed.open(["orders"]);
  return { altered: altered.mock.calls.flatMap(([resources]) => resources), failed };
}

test("each retry topic keeps its messages for at least twice its own delay", async () => {
  const { altered } = await opened([500, 4000]);
  const changes = [{ name: "retention.ms", operation: "set", value: "8000" }];
  expect(altered).toEqual([{ type: "topic", name: "orders.billing.retry-2", changes }]);
});

test.each([
  ["orders.billing.retry-1", "5", 5],
  ["orders.billing.retry-1", undefined, 900],
  ["orders.billing.retry-1", "yesterday", 900],
  ["orders", "5", 900],
])("a message of %s whose header says %s has the timestamp %i", async (topic, header, expected) => {
  const { failed } = await opened([0]);
  const message = { topic, timestamp: 900, header: () => header && Buffer.from(header) } as unknown as Message;
  failed.restoreTimestamp(message);
  expect(message.timestamp).toBe(expected);
});
