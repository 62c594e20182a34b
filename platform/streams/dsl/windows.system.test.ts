// Tests windowed results that differ from those of Kafka Streams, and options that Kafka Streams does not have. The golden cases test everything that is the
// same.
import { int64Number, nullable, string } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { describe, expect, expectTypeOf, test } from "vitest";
import {
  type DifferencesOption,
  EmitStrategy,
  type KGroupedStream,
  type KTable,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  type StreamsOptions,
  Suppressed,
  sessionWindowed,
  TimeWindows,
  timeWindowed,
  UnlimitedWindows,
  type Windowed,
} from "../index.ts";
import { TopologyTestDriver } from "../test-driver/index.ts";

const text = { key: string(), value: string() };
const texts = { key: string(), value: nullable(string()) };

type Counts = KTable<Windowed<string>, number>;
type Input = readonly [key: string, time: number, value?: string | null];
type Result = readonly [key: string, start: number, end: number, count: number | null];

interface Settings {
  readonly differences?: DifferencesOption;
  readonly isSession?: boolean;
  readonly streams?: Partial<StreamsOptions>;
}

/** A program that counts records by windows, with its input and its results. */
function counting(count: (group: KGroupedStream<string, string | null>) => Counts, settings: Settings = {}) {
  const { differences, isSession = false, streams } = settings;
  const builder = new StreamsBuilder({ differences });
  count(builder.stream("in", texts).groupByKey()).toStream().to("out");
  const driver = new TopologyTestDriver(builder.build(), { cacheBytesMax: 0, ...streams });
  const input = driver.createInputTopic("in", texts);
  const key = isSession ? sessionWindowed(string()) : timeWindowed(string(), 10);
  const output = driver.createOutputTopic("out", { key, value: int64Number() });
  const results = (): Result[] =>
    output.readKeyValuesToList().map(({ key: windowed, value }) => {
      const { key, window } = windowed!;
      return [key, window.start, window.end, value];
    });
  const send = (...records: readonly Input[]): Result[] => {
    for (const [key, time, value = "v"] of records) input.pipeInput(key, value, time);
    return results();
  };
  const dropped = () => driver.droppedRecords().map(({ count, reason }) => [reason, count]);
  return { driver, dropped, results, send };
}

const onClose = EmitStrategy.onWindowClose();

describe("a window that is sent when it closes", () => {
  const tumbling = TimeWindows.ofSizeWithNoGrace(10);
  const windows = {
    tumbling,
    hopping: TimeWindows.ofSizeAndGrace(10, 5).advanceBy(3),
    sliding: SlidingWindows.ofTimeDifferenceAndGrace(10, 4),
    "sliding of no length": SlidingWindows.ofTimeDifferenceWithNoGrace(0),
    sessions: SessionWindows.ofInactivityGapAndGrace(6, 3),
  };

  test("is not lost when time jumps", () => {
    const { send } = counting((group) => group.windowedBy(tumbling).emitStrategy(onClose).count());
    expect(send(["a", 1000], ["a", 2000], ["a", 60_000], ["a", 200_000])).toEqual([
      ["a", 1000, 1010, 1],
      ["a", 2000, 2010, 1],
      ["a", 60_000, 60_010, 1],
    ]);
  });

  test.each(Object.entries(windows))("has its last value: %s", (name, windows) => {
    const isSession = name === "sessions";
    for (const defaultStoreType of ["memory", "disk"] as const) {
      const random = seededRandom(7);
      let time = 0;
      const records = Array.from({ length: 400 }, (): Input => {
        time += random.below(20) === 0 ? random.below(100_000) : random.below(5);
        return ["abc"[random.below(3)]!, Math.max(0, time - random.below(12))];
      });
      const settings = { isSession, streams: { defaultStoreType } };
      const count = (strategy: EmitStrategy) =>
        counting(
          (group) =>
            group
              .windowedBy(windows as TimeWindows)
              .emitStrategy(strategy)
              .count(),
          settings,
        );
      const last = new Map<string, Result>();
      for (const result of count(EmitStrategy.onWindowUpdate()).send(...records, ["z", 1e9])) {
        const window = JSON.stringify(result.slice(0, 3));
        if (result[3] === null) last.delete(window);
        else last.set(window, result);
      }
      const expected = [...last.values()].filter(([key]) => key !== "z");
      expect(expected.length).toBeGreaterThan(50);
      expect(
        count(onClose)
          .send(...records, ["z", 1e9])
          .sort(),
      ).toEqual(expected.sort());
    }
  });

  test("has no headers of the record that closed it", () => {
    const builder = new StreamsBuilder();
    builder.stream("in", text).groupByKey().windowedBy(tumbling).emitStrategy(onClose).count().toStream().to("out");
    const driver = new TopologyTestDriver(builder.build());
    const input = driver.createInputTopic("in", text);
    const headers = [{ key: "trace", value: Buffer.from("2") }];
    input.pipeInput("a", "x", 0, headers);
    input.pipeInput("b", "x", 10, headers);
    const output = driver.createOutputTopic("out", { key: timeWindowed(string(), 10), value: int64Number() });
    expect(output.readRecordsToList()).toEqual([
      { key: { key: "a", window: { start: 0, end: 10 } }, value: 1, timestamp: 0, headers: [] },
    ]);
  });
});

describe("windows of a quiet topic close by the wall clock", () => {
  const idle = { closeWhenIdleMs: 1000 };
  const windows = TimeWindows.ofSizeWithNoGrace(10);

  test.each<[string, (group: KGroupedStream<string, string | null>) => Counts]>([
    [
      "with an emit strategy",
      (group) => group.windowedBy(windows).emitStrategy(EmitStrategy.onWindowClose(idle)).count(),
    ],
    ["with suppress", (group) => group.windowedBy(windows).count().suppress(Suppressed.untilWindowCloses(idle))],
  ])("%s", (_how, count) => {
    const { driver, dropped, results, send } = counting(count);
    driver.advanceWallClock(5000);
    expect(send(["a", 3])).toEqual([]);
    // The operator looks for new records every 250 ms. At the first of these looks it notices the record, and one second later the topic counts as idle.
    driver.advanceWallClock(250);
    driver.advanceWallClock(999);
    expect(results()).toEqual([]);
    driver.advanceWallClock(251);
    expect(results()).toEqual([["a", 0, 10, 1]]);
    expect(send(["a", 4], ["a", 5000])).toEqual([]);
    expect(dropped()).toEqual([["late", 1]]);
  });
});

describe("windows that the wall clock only sends", () => {
  const strategy = EmitStrategy.onWindowClose({ sendWhenIdleMs: 1000 });
  const pause = (driver: TopologyTestDriver) => {
    for (let looks = 0; looks < 8; looks++) driver.advanceWallClock(250);
  };

  test("are corrected by later records, and later windows are still sent once", () => {
    const { driver, dropped, results, send } = counting((group) =>
      group.windowedBy(TimeWindows.ofSizeWithNoGrace(10)).emitStrategy(strategy).count(),
    );
    send(["a", 3]);
    pause(driver);
    expect(results()).toEqual([["a", 0, 10, 1]]);
    expect(send(["a", 4], ["a", 11], ["a", 12])).toEqual([["a", 0, 10, 2]]);
    expect(send(["a", 20], ["a", 9])).toEqual([["a", 10, 20, 2]]);
    expect(dropped()).toEqual([["late", 1]]);
  });

  test("are withdrawn if a later record extends their session", () => {
    const { driver, results, send } = counting(
      (group) => group.windowedBy(SessionWindows.ofInactivityGapWithNoGrace(10)).emitStrategy(strategy).count(),
      { isSession: true },
    );
    send(["a", 3]);
    pause(driver);
    expect(results()).toEqual([["a", 3, 3, 1]]);
    expect(send(["a", 8], ["a", 9])).toEqual([["a", 3, 3, null]]);
    expect(send(["b", 50])).toEqual([["a", 3, 9, 3]]);
  });
});

test("suppress sends a sliding window once, after its last moment", () => {
  const { send } = counting((group) =>
    group.windowedBy(SlidingWindows.ofTimeDifferenceWithNoGrace(10)).count().suppress(Suppressed.untilWindowCloses()),
  );
  expect(send(["a", 1], ["a", 9], ["a", 10])).toEqual([]);
  expect(send(["b", 11])).toEqual([["a", 0, 10, 3]]);
});

test("records without a value can be left out of windows, as they are out of other aggregates", () => {
  const count = (group: KGroupedStream<string, string | null>) =>
    group.windowedBy(TimeWindows.ofSizeWithNoGrace(10)).count();
  const { dropped, send } = counting(count, { differences: { windowsLeaveOutNull: true } });
  expect(send(["a", 1], ["a", 2, null])).toEqual([["a", 0, 10, 1]]);
  expect(dropped()).toEqual([["nullValue", 1]]);
});

test("a session can last its full gap, whatever other keys do", () => {
  const records: readonly Input[] = [
    ["a", 1],
    ["b", 6],
    ["a", 6],
  ];
  const lastOf = (strategy: EmitStrategy, differences: DifferencesOption) =>
    counting((group) => group.windowedBy(SessionWindows.ofInactivityGapWithNoGrace(5)).emitStrategy(strategy).count(), {
      differences,
      isSession: true,
    })
      .send(...records, ["z", 100])
      .filter(([key]) => key === "a")
      .at(-1);
  for (const strategy of [EmitStrategy.onWindowUpdate(), onClose]) {
    expect(lastOf(strategy, {})).toEqual(["a", 6, 6, 1]);
    expect(lastOf(strategy, { sessionsLastFullGap: true })).toEqual(["a", 1, 6, 2]);
  }
});

test("an aggregate of windowed and of suppressed rows takes away what it has added, and nothing else", () => {
  const sum = <K>(table: KTable<K, number>, builder: StreamsBuilder, times: readonly number[]): number | null => {
    const numbers = { key: string(), value: int64Number() };
    const add = (one: number, other: number) => one + other;
    const subtract = (one: number, other: number) => one - other;
    table
      .groupBy((_key, value) => ({ key: "all", value }), numbers)
      .reduce(add, subtract)
      .toStream()
      .to("sum");
    const driver = new TopologyTestDriver(builder.build(), { cacheBytesMax: 0 });
    const input = driver.createInputTopic("in", text);
    for (const time of times) input.pipeInput("a", "x", time);
    return driver.createOutputTopic("sum", numbers).readKeyValuesToList().at(-1)!.value;
  };
  const group = (builder: StreamsBuilder) => builder.stream("in", text).groupByKey();
  const one = new StreamsBuilder();
  // The window [10,20] has 1 record, [21,31] has 1 and [15,25] has 2.
  expect(sum(group(one).windowedBy(SlidingWindows.ofTimeDifferenceWithNoGrace(10)).count(), one, [20, 25])).toBe(4);
  const two = new StreamsBuilder();
  expect(sum(group(two).windowedBy(SessionWindows.ofInactivityGapWithNoGrace(10)).count(), two, [20, 20])).toBe(2);
  const three = new StreamsBuilder();
  expect(sum(group(three).count().suppress(Suppressed.untilTimeLimit(5)), three, [0, 1, 9, 10, 11, 20])).toBe(6);
});

test("each input of a cogroup with new keys has its own repartition topic", () => {
  const builder = new StreamsBuilder();
  const group = (topic: string) => builder.stream(topic, text).groupBy((_key, value) => value, text);
  const add = (key: string, value: string, aggregate: string) => `${aggregate}${key}${value} `;
  const table = group("l").cogroup(add).cogroup(group("r"), add);
  expectTypeOf(table.aggregate(() => "", { store: "both", value: string() })).toEqualTypeOf<KTable<string, string>>();
  const driver = new TopologyTestDriver(builder.build());
  driver.createInputTopic("l", text).pipeInput("1", "x");
  driver.createInputTopic("r", text).pipeInput("2", "x");
  expect(driver.producedTopicNames().filter((name) => name.includes("repartition"))).toEqual([
    "test-both-repartition",
    "test-both-2-repartition",
  ]);
});

test("suppress stops the application when its buffer is full, or sends the oldest change early", () => {
  const run = (whenFull: "emit" | "fail") => {
    const builder = new StreamsBuilder();
    builder
      .table("in", text)
      .suppress(Suppressed.untilTimeLimit(100, { recordsMax: 1, whenFull }))
      .toStream()
      .to("out");
    const driver = new TopologyTestDriver(builder.build());
    const input = driver.createInputTopic("in", text);
    input.pipeInput("a", "1", 0);
    input.pipeInput("b", "2", 1);
    return driver.createOutputTopic("out", text).readKeyValuesToList();
  };
  expect(run("emit")).toEqual([{ key: "a", value: "1" }]);
  expect(() => run("fail")).toThrow("2 changes of 64 bytes wait, but the limits are 1 changes");
});

test.each<[string, () => unknown, string]>([
  ["an empty window", () => TimeWindows.ofSizeWithNoGrace(0), "a window of 0 ms: its size must be"],
  ["windows with gaps", () => TimeWindows.ofSizeWithNoGrace(5).advanceBy(6), "windows of 5 ms that advance by 6 ms"],
  ["a negative grace", () => SlidingWindows.ofTimeDifferenceAndGrace(5, -1), "a grace of -1 ms"],
  ["half a millisecond", () => SessionWindows.ofInactivityGapWithNoGrace(0.5), "an inactivity gap of 0.5 ms"],
  ["a window before 1970", () => UnlimitedWindows.of().startOn(-1), "a window that starts at -1"],
  ["an impossible limit", () => Suppressed.untilWindowCloses({ recordsMax: 0 }), "recordsMax is 0"],
  ["a clock that never waits", () => EmitStrategy.onWindowClose({ closeWhenIdleMs: 0 }), "closeWhenIdleMs is 0"],
  [
    "to wait for the end of time",
    () => counting((group) => group.windowedBy(UnlimitedWindows.of()).emitStrategy(onClose).count()),
    "UnlimitedWindows never close",
  ],
  [
    "a store that forgets open windows",
    () =>
      counting((group) => group.windowedBy(TimeWindows.ofSizeAndGrace(10, 5)).count({ store: "c", retentionMs: 14 })),
    "the store c has a retentionMs of 14, but its windows are needed for 15 ms",
  ],
])("%s is refused", (_what, make, message) => {
  expect(make).toThrow(message);
});
