import { originalTimestampHeader } from "@blumfeld/client";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import type { RecordCollector } from "../task/sink-operator.ts";
import { withBoundedTimes } from "./result-times.ts";

test("after the clock has stepped back, results and changes get a time that their topics accept", () => {
  const written: unknown[] = [];
  const plain: RecordCollector = {
    send: (_topic, _key, _value, timestamp, headers) => void written.push(timestamp, ...headers),
    sendLeftOut() {},
    log: (_topic, { headers, timestamp }) => void written.push(timestamp, ...headers),
  };
  let nowMs = 900;
  const parts = { aheadMsMax: 100, wallClockTime: () => nowMs, logger: lineLogger() };
  expect(withBoundedTimes(plain, { ...parts, aheadMsMax: undefined })).toBe(plain);
  const collector = withBoundedTimes(plain, parts);
  const write = (timestamp: number) => {
    collector.log("changes", { key: Buffer.from("k"), value: null, timestamp, headers: [] });
    collector.send("out", "k", "v", timestamp, [], null);
    return written.splice(0);
  };
  expect(write(1000)).toEqual([1000, 1000]);
  expect(parts.logger.lines).toEqual([]);
  nowMs = 899;
  expect(write(1000)).toEqual([899, 899, { key: originalTimestampHeader, value: Buffer.from("1000") }]);
  expect(parts.logger.lines).toHaveLength(1);
  nowMs += 3_600_000;
  write(2 * nowMs);
  expect(parts.logger.lines).toHaveLength(2);
});
