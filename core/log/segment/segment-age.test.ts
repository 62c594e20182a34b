import { asClient, logWorld, plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { LogConfig } from "../index.ts";
import type { Segment } from "./segment.ts";
import { agesFromMs, lastWriteMs } from "./segment-age.ts";

const yearMs = 365 * 86_400_000;

function newLog(config: Partial<LogConfig> = {}) {
  const world = logWorld({ retentionMs: 1000, ...config });
  const log = world.create();
  const startMs = world.nowMs;
  const writeAt = (ms: number, aheadMs = 0): void => {
    world.nowMs = startMs + ms;
    log.append(plainBatch(1, world.nowMs + aheadMs), asClient(world));
    log.writePending();
    log.setHighWatermark(log.logEndOffset);
  };
  const startOffsetAt = (ms: number): number => {
    world.nowMs = startMs + ms;
    log.deleteOldSegments(world.nowMs);
    return log.logStartOffset;
  };
  return { writeAt, startOffsetAt };
}

test("segments that were written under a fast clock age together from its correction", () => {
  const { startOffsetAt, writeAt } = newLog();
  writeAt(yearMs);
  writeAt(2 * yearMs);
  expect(startOffsetAt(0)).toBe(0);
  writeAt(500);
  expect([1000, 1001, 1501].map(startOffsetAt)).toEqual([0, 2, 3]);
});

test("a segment that got its first record under a fast clock still rolls by time", () => {
  const { startOffsetAt, writeAt } = newLog({ segmentMs: 100 });
  for (const ms of [yearMs, 100, 101]) writeAt(ms);
  expect(startOffsetAt(1101)).toBe(2);
});

test("a write during a second leap makes the segment young again", () => {
  const { startOffsetAt, writeAt } = newLog();
  writeAt(yearMs);
  startOffsetAt(0);
  writeAt(yearMs + 900);
  expect([1001, 2001, 2002].map(startOffsetAt)).toEqual([0, 0, 2]);
});

test("a clock that was slow for a moment makes nothing old", () => {
  const { startOffsetAt, writeAt } = newLog();
  writeAt(0);
  expect([-yearMs, 0, -yearMs / 2, 1000, 1001].map(startOffsetAt)).toEqual([0, 0, 0, 0, 1]);
});

test("future timestamps that the topic allows still count", () => {
  const { startOffsetAt, writeAt } = newLog({ messageTimestampAfterMsMax: yearMs });
  writeAt(0, yearMs);
  expect([0, 5000, yearMs + 1001].map(startOffsetAt)).toEqual([0, 0, 1]);
});

test("a clock that was far behind and is partly corrected makes nothing old", () => {
  const segment = { modifiedMs: 3 * yearMs } as Segment;
  expect([lastWriteMs(segment, yearMs, 10), lastWriteMs(segment, 2 * yearMs, 15)]).toEqual([yearMs, 2 * yearMs - 5]);
});

test.each([
  ["no later records", 0, [], 900],
  ["older later records", 0, [-1, yearMs, 300, 400], 300],
  ["newer later records", 0, [950], 900],
  ["later records that are older than the file", 500, [300], 500],
])("a file's date alone makes nothing old: %s", (_, modifiedMs, laterTimestamps, expected) => {
  const loaded = { modifiedMs, writtenBytes: 70, recentFrom: 70 };
  const segments = [100, yearMs, ...laterTimestamps].map(
    (maxTimestamp, baseOffset) => ({ ...loaded, baseOffset, maxTimestamp, largestTimestamp: maxTimestamp }) as Segment,
  );
  const log = { config: logWorld().config, segments };
  agesFromMs(segments[1]!, log, 900, 20);
  expect(agesFromMs(segments[1]!, log, 1000, 120)).toBe(expected);
});
