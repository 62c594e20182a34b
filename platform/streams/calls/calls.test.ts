import { int64Number, json, nullable, string } from "@blumfeld/client";
import { describe, expect, test } from "vitest";
import { JoinWindows, type KStream, SessionWindows, SlidingWindows, StreamsBuilder, TimeWindows } from "../index.ts";
import { TopologyTestDriver, type TopologyTestDriverOptions } from "../test-driver/index.ts";

const text = { key: string(), value: string() };
const anything = { key: nullable(json<unknown>()), value: nullable(json<unknown>()) };
const defaults = { defaultKeySerde: anything.key, defaultValueSerde: anything.value };

/** Wraps each function of a program. */
type Wrap = <Args extends unknown[], R>(call: (...args: Args) => R) => (...args: Args) => R | PromiseLike<R>;

function sources(builder: StreamsBuilder) {
  const left = builder.stream("left", text);
  const right = builder.stream("right", text);
  return { left, right, global: builder.globalTable("global", text) };
}

type Program = (from: ReturnType<typeof sources>, f: Wrap) => KStream<unknown, unknown>;

const concat = (_key: unknown, value: string, all: string) => all + value;
const pair = (one: unknown, other: unknown) => `${one}+${other}`;
const isLong = (_key: unknown, value: string) => value.length > 1;
const near = JoinWindows.ofTimeDifferenceWithNoGrace(4);
const hopping = TimeWindows.ofSizeAndGrace(6, 1).advanceBy(2);

const programs: Record<string, Program> = {
  filter: ({ left }, f) => left.filter(f(isLong)),
  filterNot: ({ left }, f) => left.filterNot(f(isLong)),
  mapValues: ({ left }, f) => left.mapValues(f((value: string) => `${value}!`)),
  selectKey: ({ left }, f) => left.selectKey(f(pair)),
  map: ({ left }, f) => left.map(f((key: unknown, value: string) => ({ key: value, value: key }))),
  "a promise in the result of map": ({ left }, f) => left.map((key, value) => ({ key, value: f(pair)(key, value) })),
  flatMap: ({ left }, f) => left.flatMap(f((key: unknown, all: string) => [...all].map((value) => ({ key, value })))),
  flatMapValues: ({ left }, f) => left.flatMapValues(f((value: string) => [...value])).peek(f(pair)),
  "an array of promises": ({ left }, f) => left.flatMapValues((value) => [...value].map((one) => f(pair)(one, 1))),
  split: ({ left }, f) =>
    left
      .split({ name: "s" })
      .branch(f(isLong))
      .branch(f((key: unknown) => key === "a"))
      .noDefaultBranch()
      .get("s2")!,
  groupBy: ({ left }, f) => left.groupBy(f(isLong)).reduce(f(pair)).toStream(),
  hopping: ({ left }, f) =>
    left
      .groupByKey()
      .windowedBy(hopping)
      .aggregate(
        f(() => ""),
        f(concat),
      )
      .toStream(),
  sliding: ({ left }, f) =>
    left.groupByKey().windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(4, 5)).reduce(f(pair)).toStream(),
  sessions: ({ left }, f) =>
    left
      .groupByKey()
      .windowedBy(SessionWindows.ofInactivityGapAndGrace(3, 9))
      .aggregate(
        f(() => ""),
        f(concat),
        f(concat),
      )
      .toStream(),
  "a cogroup whose inputs get the same record": ({ left }, f) =>
    left
      .groupByKey()
      .cogroup<string>(f(concat))
      .cogroup(left.groupByKey(), f(concat))
      .aggregate(
        f(() => ""),
        { caching: false },
      )
      .toStream(),
  tables: ({ left }, f) =>
    left
      .toTable()
      .mapValues(f(pair))
      .filter(f(isLong))
      .groupBy(f((_key: unknown, value: string) => ({ key: value.length, value })))
      .aggregate(
        f(() => ""),
        f(concat),
        f(concat),
      )
      .toStream(),
  transformValues: ({ left }, f) =>
    left
      .toTable()
      .transformValues(() => ({ transform: f(pair) }))
      .toStream(),
  "a join of streams": ({ left, right }, f) => left.outerJoin(right, f(pair), near),
  "a join with a table": ({ left, right }, f) =>
    left.leftJoin(right.toTable().mapValues(f(pair), { store: "s" }), f(pair)),
  "a join with a global table": ({ global, left }, f) => left.leftJoin(global, f(pair), f(pair)),
  "a join of tables": ({ left, right }, f) => left.toTable().outerJoin(right.toTable(), f(pair)).toStream(),
  "a join by a foreign key": ({ left, right }, f) =>
    left
      .toTable()
      .join(
        right.toTable(),
        f((value: string) => value[0]!),
        f(pair),
      )
      .toStream(),
};

async function run(program: Program, wrap: Wrap, options: TopologyTestDriverOptions = {}) {
  const builder = new StreamsBuilder();
  program(sources(builder), wrap).to("out", anything);
  const driver = new TopologyTestDriver(builder.build(), { ...defaults, ...options });
  const times = [1, 7, 4, 3, 12, 9, 10, 30];
  for (const [index, value] of ["a", "bb", "ab", "b", "ba", "a", "bab", "c"].entries()) {
    driver
      .createInputTopic(index % 3 === 1 ? "right" : "left", text)
      .pipeInput(index % 4 === 1 ? "b" : "a", value, times[index]);
    await driver.settled();
  }
  return { driver, results: driver.createOutputTopic("out", anything).readRecordsToList() };
}

describe.each(Object.entries(programs))("%s", (_name, program) => {
  test("has the same calls and results with promises, with other thenables, and with a mix", async () => {
    const outcome = async (deliver: <R>(result: R, count: number) => R | PromiseLike<R>) => {
      let count = 0;
      const { results } = await run(
        program,
        (call) =>
          (...args) =>
            deliver(call(...args), count++),
      );
      return { results, count };
    };
    const expected = await outcome((result) => result);
    expect(expected.results).not.toEqual([]);
    const later = <R>(result: R) => new Promise<R>((resolve) => setImmediate(resolve, result));
    expect(await outcome(later)).toEqual(expected);
    // biome-ignore lint/suspicious/noThenProperty: this is the subject of the test.
    expect(await outcome((result) => ({ then: (yes, no) => later(result).then(yes, no) }))).toEqual(expected);
    expect(await outcome((result, count) => (count % 3 === 1 ? later(result) : result))).toEqual(expected);
  });

  test("gives a rejection to the error handler", async () => {
    const fail: Wrap = () => () => Promise.reject(new Error("no answer"));
    await expect(run(program, fail)).rejects.toThrow("no answer");
    const { driver } = await run(program, fail, { processingErrorHandler: () => "continue" });
    expect(driver.droppedRecords()).toContainEqual(expect.objectContaining({ reason: "failed" }));
  });
});

function driverOf(build: (from: ReturnType<typeof sources>) => unknown, options: TopologyTestDriverOptions = {}) {
  const builder = new StreamsBuilder();
  build(sources(builder));
  const driver = new TopologyTestDriver(builder.build(), options);
  return { driver, left: driver.createInputTopic("left", text) };
}

test.each([
  ["foreach", ["a1", "a2", "b3", "a4"], 1],
  ["foreachAsync", ["a1", "b3", "a2", "a4"], 2],
] as const)("the order of the calls of %s", async (operation, order, runningMax) => {
  const begun: string[] = [];
  const running = { now: 0, max: 0 };
  const { driver, left } = driverOf((from) =>
    from.left[operation](async (key, value) => {
      begun.push(key + value);
      running.max = Math.max(running.max, ++running.now);
      await new Promise((resolve) => setImmediate(resolve));
      running.now--;
    }),
  );
  for (const [key, value] of ["a1", "a2", "b3", "a4"]) left.pipeInput(key!, value!);
  await driver.settled();
  expect([begun, running]).toEqual([order, { now: 0, max: runningMax }]);
});

test("a promise that never settles fails after promiseTimeoutMs", async () => {
  const { driver, left } = driverOf((from) => from.left.foreach(() => new Promise(() => {})), { promiseTimeoutMs: 1 });
  left.pipeInput("a", "1");
  await expect(driver.settled()).rejects.toThrow("left-0 offset 0: the function of foreach took more than 1 ms");
});

test("a processor gets its first record after its init has ended, and close is awaited", async () => {
  const events: string[] = [];
  const later = (event: string) => async () => {
    await new Promise((resolve) => setImmediate(resolve));
    events.push(event);
  };
  const processor = { init: later("init"), process: () => void events.push("record"), close: later("close") };
  const { driver, left } = driverOf((from) => from.left.process(() => processor));
  left.pipeInput("a", "1");
  await driver.settled();
  await driver.close();
  expect(events).toEqual(["init", "record", "close"]);
});

test.each<[string, Parameters<typeof driverOf>[0]]>([
  [
    'give the operation the option "store"',
    ({ left }) =>
      left
        .join(
          left.toTable().mapValues(async () => 1),
          pair,
        )
        .foreach(pair),
  ],
  ["the partitioner of", ({ left }) => left.to("out", { partitioner: (async () => 0) as never })],
  ["returned a promise. It must be synchronous", ({ left }) => left.to((async () => "out") as never)],
  [
    "it is a promise, which must be awaited first",
    ({ left }) =>
      left
        .processValues(() => {
          let send: (record: never) => void;
          return {
            init: (context) => {
              send = context.forward;
            },
            process: (record) => send(record.withValue(Promise.resolve(1)) as never),
          };
        })
        .to("out", { value: anything.value }),
  ],
  [
    "its field order.price is a promise",
    ({ left }) =>
      left
        .mapValues((): unknown => ({ note: {}, order: { price: Promise.resolve(1) } }))
        .to("out", { value: anything.value }),
  ],
  [
    "the function of groupBy in KSTREAM-KEY-SELECT-0000000005 returned undefined",
    ({ left }) => left.groupBy(() => undefined as never, text).count(),
  ],
  [
    "the aggregator in sum returned undefined",
    ({ left }) => left.groupByKey().reduce(() => undefined as never, { name: "sum" }),
  ],
  ["the function of map returned an array for a record", ({ left }) => left.map((key, value) => [key, value] as never)],
  ["the function of flatMapValues returned undefined", ({ left }) => left.flatMapValues(() => undefined as never)],
  ["not a number of int64 but 0.5", ({ left }) => left.mapValues(() => 0.5).to("out", { value: int64Number() })],
])("the task ends with: %s", async (message, build) => {
  const { driver, left } = driverOf(build);
  const pipe = async () => {
    left.pipeInput("a", "1");
    await driver.settled();
    left.pipeInput("a", "2");
  };
  await expect(pipe()).rejects.toThrow(message);
});

test("a predicate's result counts as in Array.prototype.filter", () => {
  const values = [true, false, undefined, null, 0, 1, "", "text", Number.NaN, {}];
  const test = (_key: unknown, value: string) => values[Number(value)];
  const { driver, left } = driverOf(({ left, right }) => {
    const table = left.toTable();
    for (const operation of ["filter", "filterNot"] as const) {
      left[operation](test).to(`stream-${operation}`);
      table[operation](test).toStream().to(`table-${operation}`);
      right.join(table[operation](test), (value) => value).to(`read-${operation}`, text);
    }
  });
  const all = values.map((_, index) => String(index));
  for (const topic of [left, driver.createInputTopic("right", text)])
    for (const each of all) topic.pipeInput(each, each);
  for (const kind of ["stream", "table", "read"]) {
    const read = (operation: string) =>
      driver
        .createOutputTopic(`${kind}-${operation}`, text)
        .readValuesToList()
        .filter((value) => value !== null);
    expect(read("filter")).toEqual(all.filter((each) => test(null, each)));
    expect(read("filterNot")).toEqual(all.filter((each) => !test(null, each)));
  }
});

test.each<[string, Parameters<typeof driverOf>[0]]>([
  ["storeName is not an option of count", ({ left }) => left.groupByKey().count({ storeName: "c" } as never)],
  ["cache is not an option of count", ({ left }) => left.groupByKey().count({ cache: false } as never)],
  ['the options of count are "c": they must be an object', ({ left }) => left.groupByKey().count("c" as never)],
  ['the option caching of toTable is "false"', ({ left }) => left.toTable({ caching: "false" as never })],
  ["the option key of to is a function: it must be a serde", ({ left }) => left.to("out", { key: string as never })],
  ["retentionMs is not an option of reduce", ({ left }) => left.groupByKey().reduce(pair, { retentionMs: 1 } as never)],
  ["did you mean otherValue?", ({ left, right }) => left.join(right, pair, near, { otherValu: string() } as never)],
  ["late is not an option of differences", () => new StreamsBuilder({ differences: { late: true } as never })],
])("the options are refused: %s", (message, build) => {
  expect(() => driverOf(build)).toThrow(message);
});
