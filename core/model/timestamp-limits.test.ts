import { expect, test, vi } from "vitest";
import { replacedTimesNotice, TimestampLimits, topicAheadMsMax } from "./timestamp-limits.ts";

test("only a timestamp that the topic would refuse is replaced, with one warning in an hour", async () => {
  let nowMs = 900;
  const warn = vi.fn();
  const aheadMsMaxOf = vi.fn(async () => 5000);
  const limits = new TimestampLimits({ aheadMsMaxOf, wallMs: () => nowMs, warn });
  const calls = () => [aheadMsMaxOf.mock.calls.length, warn.mock.calls.length];
  expect([1900, 1901].map((timestamp) => limits.isAnyAhead([{}, { timestamp }]))).toEqual([false, true]);
  expect([await limits.accepted("out", 1900), ...calls()]).toEqual([1900, 0, 0]);
  expect([await limits.accepted("out", 5900), ...calls()]).toEqual([5900, 1, 0]);
  nowMs = 899;
  expect([await limits.accepted("out", 5900), ...calls()]).toEqual([899, 1, 1]);
  nowMs = 60_900;
  expect([await limits.accepted("out", 1e9), ...calls()]).toEqual([nowMs, 2, 1]);
  nowMs = 3_600_899;
  expect([await limits.accepted("out", 1e9), ...calls()]).toEqual([nowMs, 3, 2]);
});

const ahead = { name: "message.timestamp.after.max.ms", value: "7" };
const timeout = { code: "CLIENT_TIMEOUT", retriable: true };

test.each([
  [[ahead], null, 7],
  [[], null, Infinity],
  [[ahead, { name: "message.timestamp.type", value: "LogAppendTime" }], null, Infinity],
  [[], { code: "TOPIC_AUTHORIZATION_FAILED", retriable: false }, Infinity],
  [[], { code: "UNKNOWN_TOPIC_OR_PARTITION", retriable: true }, 3_600_000],
  [[], timeout, timeout],
])("the settings %j with the error %j give %j", async (entries, error, wanted) => {
  const admin = { describeConfigs: async () => [{ entries, error }] };
  expect(await topicAheadMsMax(admin, "out").catch((thrown) => thrown)).toBe(wanted);
});

test("a topic's limit is looked up once, and its notice names the time, the limit and the setting", async () => {
  const nowMs = 9_000_000;
  const describeConfigs = vi.fn(async () => [{ entries: [ahead], error: null }]);
  const notices: unknown[] = [];
  const limits = new TimestampLimits({
    aheadMsMaxOf: (topic) => topicAheadMsMax({ describeConfigs }, topic),
    wallMs: () => nowMs,
    warn: (warning) => void notices.push(replacedTimesNotice(warning)),
  });
  for (let count = 0; count < 2; count++) expect(await limits.accepted("out", nowMs + 1001)).toBe(nowMs);
  const keys = [ahead.name, "message.timestamp.type"];
  expect(describeConfigs.mock.calls).toEqual([[[{ type: "topic", name: "out" }], { keys }]]);
  const text = expect.stringMatching(/9001001 of a record for out is more than 7 ms .*after\.max\.ms\.$/);
  expect(notices).toEqual([{ subject: "replaced-times", kind: "doubtful", text }]);
});
