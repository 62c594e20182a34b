import { expect, test, vi } from "vitest";
import { DeadLetterTopics } from "./dead-letter-topics.ts";

const enabled = { name: "errors.deadletterqueue.group.enable", value: "true" };

test.each([
  { retentionMs: null, configs: [enabled] },
  { retentionMs: -1, configs: [enabled, { name: "retention.ms", value: "-1" }] },
])("a new topic accepts dead letters, and has the retention $retentionMs", async ({ configs, retentionMs }) => {
  const request = vi.fn(async (_key: number, _request: unknown) => ({ topics: [] }));
  await new DeadLetterTopics({ controllerChannel: { request } } as never).create("dlq.jobs", retentionMs);
  expect(request.mock.calls[0]![1]).toMatchObject({ topics: [{ name: "dlq.jobs", configs }] });
});
