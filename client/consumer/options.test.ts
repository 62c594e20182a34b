// Tests which options a consumer refuses, and that it sends the others to the brokers.
import { ApiKey, type JoinGroupRequest } from "@blumfeld/core/protocol";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ConsumerFixture, type Options, orders0 } from "../test-support/consumer-fixture.ts";
import { stickyAssignor } from "./group/assignors.ts";
import { resolveConsumerOptions } from "./options.ts";
import { checkRunOptions } from "./run-options.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
});
afterEach(() => fixture.close());

const mebibyte = 1024 * 1024;

test.each([
  [{ groupid: "g" }, "did you mean groupId"],
  [{ groupId: "" }, "groupId is empty"],
  [{ isolationLevel: "committed" }, "isolationLevel=committed"],
  [{ autoOffsetReset: "first" }, "autoOffsetReset=first"],
  [{ autoOffsetReset: { byDurationMs: -1 } }, "byDurationMs=-1"],
  [{ autoOffsetReset: { timestamp: undefined } }, "autoOffsetReset.timestamp"],
  [{ pollRecordsMax: 0 }, "pollRecordsMax=0"],
  [{ groupProtocol: "eager" }, "groupProtocol=eager"],
  [{ groupProtocol: "consumer", sessionTimeoutMs: 9000 }, "sessionTimeoutMs is configured on the brokers"],
  [{ sessionTimeoutMs: 1000, heartbeatIntervalMs: 2000 }, "heartbeatIntervalMs"],
  [{ assignors: [] }, "assignors is empty"],
  [{ assignors: ["fair"] }, '"fair" is not one of'],
])("%j is refused", (options, message) => {
  const refusal = { code: "CLIENT_INVALID_OPTION", message: expect.stringContaining(message) };
  expect(() => fixture.consumer(options as Options)).toThrow(expect.objectContaining(refusal));
});

test.each([
  [{}, { minBytes: 1, maxWaitMs: 500, maxBytes: 50 * mebibyte, rackId: "" }, mebibyte],
  [{ fetchBytesMax: 100 * mebibyte }, { maxBytes: 64 * mebibyte }, mebibyte],
  [
    { fetchBytesMin: 7, fetchWaitMsMax: 80, fetchBytesMax: 9000, partitionBytesMax: 600, rack: "east" },
    { minBytes: 7, maxWaitMs: 80, maxBytes: 9000, rackId: "east" },
    600,
  ],
])("a fetch with %j", async (options, request, partitionMaxBytes) => {
  fixture.consumer(options).assign([{ ...orders0, startAt: 0 }]);
  await fixture.advance(150);
  expect(fixture.bodies(ApiKey.Fetch)[0]).toMatchObject({
    ...request,
    topics: [{ partitions: [{ partitionMaxBytes }] }],
  });
});

test.each([
  [{ groupProtocol: "classic" }, 45_000, 300_000, ["range", "cooperative-sticky"]],
  [{ sessionTimeoutMs: 9000, pollIntervalMsMax: 7000, assignors: ["sticky"] }, 9000, 7000, ["sticky"]],
] as const)("a JoinGroup with %j", async (options, sessionTimeoutMs, rebalanceTimeoutMs, names) => {
  await fixture.poll(fixture.member(options), 50);
  expect(fixture.bodies<JoinGroupRequest>(ApiKey.JoinGroup)[0]).toMatchObject({
    protocolType: "consumer",
    sessionTimeoutMs,
    rebalanceTimeoutMs,
    protocols: names.map((name) => ({ name })),
  });
});

test.each([
  [undefined, "CLIENT_CORRUPT_BATCH"],
  [false, [0]],
])("with checkCrcs %s, a wrong checksum gives %j", async (checkCrcs, result) => {
  fixture.fill(0, 1);
  fixture.partition(0).batches[0]!.bytes.writeUInt32BE(1, 17);
  expect(await fixture.poll(fixture.member({ checkCrcs })).catch(({ code }) => code)).toEqual(result);
});

const resolved = (options: object) => resolveConsumerOptions({ bootstrapServers: "", ...options });

test("the defaults read every record, without a group, and create no topics", () => {
  expect(resolved({ partitionBytesMax: 100 })).toMatchObject({
    isReadCommitted: false,
    allowAutoTopicCreation: false,
    partitionBufferBytes: 200,
    group: null,
  });
  expect(resolved({ groupId: "g" }).group).toMatchObject({ groupProtocol: "auto", groupInstanceId: null });
});

test("the options that are given are kept", () => {
  const group = { groupId: "g", groupInstanceId: "host-1", serverAssignor: "uniform", rack: "east" };
  const others = { allowAutoTopicCreation: true, autoOffsetReset: { timestamp: 5 } };
  expect(resolved({ ...group, ...others, isolationLevel: "read_committed" })).toMatchObject({
    ...others,
    isReadCommitted: true,
    group,
  });
  expect(resolved({ groupId: "g", assignors: [stickyAssignor] }).group!.assignors).toEqual([stickyAssignor]);
});

test("a topic can start at its beginning or its end, but nowhere else", () => {
  const autoOffsetResetByTopic = { a: "earliest", b: "latest" };
  expect(Object.fromEntries(resolved({ autoOffsetResetByTopic }).autoOffsetResetByTopic)).toEqual(
    autoOffsetResetByTopic,
  );
  expect(() => resolved({ autoOffsetResetByTopic: { a: "none" } })).toThrow("autoOffsetResetByTopic.a=none");
});

test.each([
  [{ eachBatch: () => {}, retry: {} }, "needs eachMessage"],
  [{ eachMessage: () => {}, onError: "skip" }, "is not a function"],
])("the options %o of run are refused", (options, message) => {
  expect(() => checkRunOptions(options as never, lineLogger())).toThrow(message);
});

test("a misspelt option of run is named in a warning", () => {
  const logger = lineLogger();
  checkRunOptions({ eachMessage: () => {}, concurency: 4, signal: undefined } as never, logger);
  expect(logger.lines).toEqual([expect.stringMatching(/concurency is not an option of run.*mean concurrency/)]);
});
