import { int64Number, string } from "@blumfeld/client";
import { expect, test } from "vitest";
import { JoinWindows, SessionWindows, SlidingWindows, StreamsBuilder, TimeWindows } from "../index.ts";
import { TopologyTestDriver } from "../test-driver/index.ts";

const text = { key: string(), value: string() };
const dayMs = 86_400_000;

/**
 * Writes three records: one of today, one from a clock that is a year ahead, and another one of today. Returns the counts, and the reason for each dropped
 * record.
 */
function countByMinute(futureMsMax?: number) {
  const builder = new StreamsBuilder();
  builder
    .stream("in", text)
    .groupByKey()
    .windowedBy(TimeWindows.ofSizeWithNoGrace(60_000))
    .count()
    .toStream()
    .map(({ key }, count) => ({ key, value: count }))
    .to("out", { key: string(), value: int64Number() });
  const now = 20_000 * dayMs;
  const driver = new TopologyTestDriver(builder.build(), { startTime: now, futureMsMax });
  const input = driver.createInputTopic("in", text);
  for (const timestamp of [now, now + 365 * dayMs, now]) input.pipeInput("a", "x", timestamp);
  const counts = driver.createOutputTopic("out", { key: string(), value: int64Number() }).readValuesToList();
  return { counts, dropped: driver.droppedRecords().map(({ reason }) => reason) };
}

test("futureMsMax leaves out a record from a wrong clock, so that it closes no windows", () => {
  expect(countByMinute()).toEqual({ counts: [1, 1], dropped: ["late"] });
  expect(countByMinute(dayMs)).toEqual({ counts: [1, 2], dropped: ["future"] });
});

test("a time that no producer can write makes its record unreadable, and the dead letter gets the time 0", () => {
  const builder = new StreamsBuilder();
  const windows = TimeWindows.ofSizeWithNoGrace(10).advanceBy(1);
  builder.stream("in", text).groupByKey().windowedBy(windows).count();
  builder.stream("timed", { ...text, timestampExtractor: ({ value }) => Number(value) }).to("out", text);
  const topology = builder.build();
  const nanoseconds = 1_700_000_000_000_000_000;
  const failing = (topic: string, value: string, time: number) => () =>
    new TopologyTestDriver(topology).createInputTopic(topic, text).pipeInput("a", value, time);
  expect(failing("in", "x", nanoseconds)).toThrow("at in-0 offset 0: its timestamp is 1700000000000000000");
  expect(failing("in", "x", -2)).toThrow("its timestamp is -2");
  expect(failing("timed", "1.5", 0)).toThrow("the timestampExtractor returned 1.5. It must return an integer");

  const options = { deserializationErrorHandler: () => "continue" as const, deadLetterTopic: "dead" };
  const driver = new TopologyTestDriver(topology, options);
  for (const time of [nanoseconds, -2]) driver.createInputTopic("in", text).pipeInput("a", "x", time);
  const letters = driver.createOutputTopic("dead", text).readRecordsToList();
  expect(letters.map(({ timestamp }) => timestamp)).toEqual([0, 0]);
  expect(driver.droppedRecords()).toMatchObject([{ reason: "unreadable", count: 2 }]);
});

test("the last time that a Date can have works in all kinds of windows", () => {
  const builder = new StreamsBuilder();
  const stream = builder.stream("in", text);
  const found: string[] = [];
  const note = (kind: string) => (_key: unknown, value: unknown) => void found.push(`${kind} ${value}`);
  const group = stream.groupByKey();
  group.windowedBy(TimeWindows.ofSizeWithNoGrace(10)).count().toStream().foreach(note("tumbling"));
  group.windowedBy(SlidingWindows.ofTimeDifferenceWithNoGrace(10)).count().toStream().foreach(note("sliding"));
  group.windowedBy(SessionWindows.ofInactivityGapWithNoGrace(10)).count().toStream().foreach(note("session"));
  stream.join(stream, (left, right) => left + right, JoinWindows.ofTimeDifferenceWithNoGrace(10)).foreach(note("join"));
  new TopologyTestDriver(builder.build()).createInputTopic("in", text).pipeInput("a", "x", 8.64e15);
  expect(found.sort()).toEqual(["join xx", "session 1", "sliding 1", "tumbling 1"]);
});
