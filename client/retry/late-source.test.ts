// A consumer may start before its topic exists, so the topic's retention is known only when a message fails.
import { afterEach, expect, test, vi } from "vitest";
import { Admin } from "../admin/admin.ts";
import type { Message } from "../consumer/message.ts";
import { Producer } from "../producer/producer.ts";
import { FailedMessages } from "./failed-messages.ts";
import { resolveRetry } from "./options.ts";

afterEach(() => vi.restoreAllMocks());

test.each([true, false])("retries and dead letters get the retention once; the source is late: %s", async (isLate) => {
  let isMissing = isLate;
  const errorOf = (name: string) => (isMissing && name === "orders" ? { code: "UNKNOWN_TOPIC_OR_PARTITION" } : null);
  const entriesOf = (name: string) => [{ name: "retention.ms", value: name === "orders" ? "9000" : "5", synonyms: [] }];
  vi.spyOn(Admin.prototype, "describeTopics").mockImplementation(
    async (names) => (names as string[]).map((name) => ({ name, partitions: [], error: errorOf(name) })) as never,
  );
  vi.spyOn(Admin.prototype, "describeConfigs").mockImplementation(
    async (resources) => resources.map(({ name }) => ({ entries: entriesOf(name), error: errorOf(name) })) as never,
  );
  const altered = vi.spyOn(Admin.prototype, "alterConfigs").mockResolvedValue([{ error: null }] as never);
  vi.spyOn(Producer.prototype, "send").mockResolvedValue({} as never);
  const retry = resolveRetry({ delays: [0], topics: true, deadLetter: "dead" });
  const failed = new FailedMessages({ bootstrapServers: "unused.invalid:1" }, retry, "billing", () => 0);
  await failed.open(["orders"]);
  isMissing = false;
  const message = { topic: "orders", partition: 0, offset: 0, headers: [] } as unknown as Message;
  for (const attempts of [1, 1, 2, 2]) await failed.fateOf(message, new Error("refused"), attempts);
  await failed.close();
  expect(altered.mock.calls.flatMap(([resources]) => resources)).toMatchObject(
    ["orders.billing.retry-1", "dead"].map((name) => ({ name, changes: [{ value: "9000" }] })),
  );
});
