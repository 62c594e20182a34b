// Tests reading the settings of topics from a response.
import type { Admin } from "@blumfeld/client";
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import { decodeDescribeConfigsResponse, ErrorCode, encodeDescribeConfigsResponse } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { readTopicSettings, type TopicSettings } from "./topic-settings.ts";

const topic = (resourceName: string, keptMs: string, configSource = 5) => ({
  resourceName,
  resourceType: 2,
  errorCode: ErrorCode.NONE,
  errorMessage: null,
  configs: [
    {
      name: "cleanup.policy",
      value: "delete",
      configSource: 5,
      synonyms: [{ name: "log.cleanup.policy", value: null, source: 5 }],
    },
    { name: "retention.ms", value: keptMs, configSource, synonyms: [] },
  ].map((config) => ({ ...config, readOnly: false, isSensitive: false })),
});

test.each([1, 2, 3, 4])("version %i: each topic gets its own settings, and equal ones are shared", async (version) => {
  const refused = {
    ...topic("secret", ""),
    configs: [],
    errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    errorMessage: "no",
  };
  const results = [topic("a", "1000"), topic("b", "1000"), topic("c", "1001", 1), topic("d", "1000"), refused];
  const writer = new ByteWriter();
  encodeDescribeConfigsResponse(writer, { throttleTimeMs: 7, results }, version);
  const found = new Map<string, TopicSettings>();
  const response = decodeDescribeConfigsResponse(new ByteReader(Buffer.concat(writer.finish())), version);
  const admin = { request: () => Promise.resolve(response) } as unknown as Admin;
  await readTopicSettings(admin, ["a", "b", "c", "d", "secret"], (name, settings) => found.set(name, settings));
  const usual = { keptMs: 1000, isCompacted: false, own: {} };
  const changed = { keptMs: 1001, isCompacted: false, own: { "retention.ms": "1001" } };
  expect(Object.fromEntries(found)).toEqual({ a: usual, b: usual, c: changed, d: usual });
  expect(found.get("d")).toBe(found.get("a"));
});
