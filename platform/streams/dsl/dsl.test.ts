import { int64Number, json, nullable, string, topic } from "@blumfeld/client";
import { describe, expect, expectTypeOf, test } from "vitest";
import { type DifferencesOption, type KStream, type KTable, StreamsBuilder } from "../index.ts";
import { TopologyTestDriver } from "../test-driver/index.ts";

interface Order {
  readonly customer: string;
  readonly amount: number;
}

const orders = topic("orders", json<Order>());
const text = { key: string(), value: string() };

test("a program is typed from its source to its sink", () => {
  const builder = new StreamsBuilder();
  const stream = builder.stream(orders);
  expectTypeOf(stream).toEqualTypeOf<KStream<string | null, Order>>();
  const sums = stream
    .groupBy((_key, order) => order.customer, { key: string() })
    .aggregate(
      () => 0,
      (_customer, order, sum) => sum + order.amount,
      { store: "sums", value: int64Number() },
    );
  expectTypeOf(sums).toEqualTypeOf<KTable<string, number>>();
  sums.toStream().to("sums");

  const driver = new TopologyTestDriver(builder.build());
  const input = driver.createInputTopic("orders", orders);
  const output = driver.createOutputTopic("sums", { key: string(), value: int64Number() });
  input.pipeInput("1", { customer: "ann", amount: 3 });
  input.pipeInput(null, { customer: "ann", amount: 4 });
  expect(output.readKeyValuesToList()).toEqual([
    { key: "ann", value: 3 },
    { key: "ann", value: 7 },
  ]);
});

test("null as a value needs a nullable serde, and the error says so", () => {
  const run = (value: ReturnType<typeof string>) => {
    const builder = new StreamsBuilder();
    builder.stream("in", { key: string(), value }).to("out");
    const driver = new TopologyTestDriver(builder.build());
    driver.createInputTopic("in", text).pipeInput("a", null);
    return driver.createOutputTopic("out", text).readKeyValuesToList();
  };
  expect(() => run(string())).toThrow("at in-0 offset 0: its value is null. To accept null, wrap");
  expect(run(nullable(string()) as never)).toEqual([{ key: "a", value: null }]);
});

test("records without a key are counted when a group leaves them out", () => {
  const builder = new StreamsBuilder();
  builder
    .stream("in", text)
    .selectKey(() => null as string | null)
    .groupByKey(text)
    .count()
    .toStream()
    .to("out");
  const driver = new TopologyTestDriver(builder.build());
  driver.createInputTopic("in", text).pipeInput("a", "x");
  expect(driver.droppedRecords()).toEqual([
    {
      processor: "KSTREAM-FILTER-0000000005",
      reason: "nullKeyToRepartition",
      count: 1,
      last: { topic: "in", partition: 0, offset: 0 },
      sample: { topic: "in", partition: 0, offset: 0, timestamp: 0, key: Buffer.from("a"), value: Buffer.from("x") },
    },
  ]);
});

test("dead letters and left-out records can be read from topics", () => {
  const builder = new StreamsBuilder();
  builder
    .stream("in", text)
    .mapValues((value) => JSON.parse(value) as string)
    .groupByKey(text)
    .count()
    .toStream()
    .to("out");
  const driver = new TopologyTestDriver(builder.build(), {
    processingErrorHandler: () => "continue",
    deadLetterTopic: "dead",
    droppedRecordsTopic: "dropped",
  });
  const input = driver.createInputTopic("in", { key: nullable(string()), value: string() });
  input.pipeInput("a", "no JSON", 7);
  input.pipeInput(null, '"x"', 8);
  const read = (topic: string) =>
    driver
      .createOutputTopic(topic, { key: string(), value: string() })
      .readRecordsToList()
      .map(({ headers, key, timestamp, value }) => {
        const named = headers.map((header) => [header.key.replace("__streams.", ""), String(header.value)]);
        return { key, value, timestamp, ...Object.fromEntries(named) };
      });
  const place = (kind: string, offset: string) => ({
    [`${kind}.topic`]: "in",
    [`${kind}.partition`]: "0",
    [`${kind}.offset`]: offset,
  });
  const letter = { key: "a", value: "no JSON", timestamp: 7 };
  expect(read("dead")).toMatchObject([{ ...letter, ...place("errors", "0"), "errors.exception": "SyntaxError" }]);
  expect(read("dropped")).toMatchObject([
    { ...letter, ...place("dropped", "0"), "dropped.reason": "failed" },
    { key: null, value: '"x"', ...place("dropped", "1"), "dropped.reason": "nullKey" },
  ]);
});

test.each([
  ["all", ["slow", "quick", "other"]],
  ["key", ["other", "slow", "quick"]],
  ["none", ["other", "quick", "slow"]],
] as const)("results of an asynchronous function go on in the order %s", async (order, expected) => {
  const turns: Readonly<Record<string, number>> = { slow: 60, quick: 30, other: 1 };
  const later = async (value: string): Promise<string> => {
    for (let turn = 0; turn < turns[value]!; turn++) await new Promise((done) => setImmediate(done));
    return value;
  };
  const builder = new StreamsBuilder();
  builder.stream("in", text).mapValuesAsync(later, { order }).to("out", text);
  const driver = new TopologyTestDriver(builder.build());
  const input = driver.createInputTopic("in", text);
  for (const value of ["slow", "quick", "other"]) input.pipeInput(value === "other" ? "b" : "a", value);
  await driver.settled();
  const values = driver.createOutputTopic("out", text).readKeyValuesToList();
  expect(values.map(({ value }) => value)).toEqual(expected);
});

test("tables do what the switches say about older records and empty values", () => {
  const run = (differences: DifferencesOption) => {
    const builder = new StreamsBuilder({ differences });
    const rows = builder.table("rows", text);
    builder
      .table("keys", text)
      .join(
        rows,
        (value) => value,
        (left, right) => `${left}:${right}`,
      )
      .toStream()
      .to("out", text);
    const driver = new TopologyTestDriver(builder.build());
    const input = driver.createInputTopic("rows", text);
    input.pipeInput("x", "", 10);
    driver.createInputTopic("keys", text).pipeInput("k", "x", 10);
    input.pipeInput("x", "older", 5);
    return driver
      .createOutputTopic("out", text)
      .readKeyValuesToList()
      .map(({ value }) => value);
  };
  expect(run("none")).toEqual([null, "x:older"]);
  expect(run({ emptyForeignValuesCount: true, tablesIgnoreOlderRecords: true })).toEqual(["x:"]);
});

test("merged repartition topics lose no records without a key, unless this is to be as in Kafka Streams", () => {
  const run = (differences: DifferencesOption) => {
    const builder = new StreamsBuilder({ differences, topologyOptimization: "merge.repartition.topics" });
    const passed = builder
      .stream("in", text)
      .selectKey((_key, value) => value.split(":")[0] || null)
      .filter(() => true);
    passed.to("out", text);
    passed.groupByKey(text).count();
    const driver = new TopologyTestDriver(builder.build());
    for (const value of ["a:1", ":2"]) driver.createInputTopic("in", text).pipeInput("k", value);
    return driver
      .createOutputTopic("out", text)
      .readKeyValuesToList()
      .map(({ value }) => value);
  };
  expect(run("none")).toEqual(["a:1"]);
  expect(run({})).toEqual(["a:1", ":2"]);
});

describe("what cannot work is refused with its name", () => {
  test.each<[string, (builder: StreamsBuilder) => unknown, string]>([
    [
      "a missing serde",
      (builder) =>
        builder
          .stream("in", text)
          .mapValues(() => 1)
          .to("out"),
      "KSTREAM-SINK-0000000002 has no value serde. Give the operation one, or set defaultValueSerde",
    ],
    [
      "a topic as a stream and as a table",
      (builder) => [builder.stream("in", text), builder.table("in", text)],
      "the topic in is read twice",
    ],
    [
      "a topic with two serdes",
      (builder) => [builder.stream("in", text), builder.stream("in", { key: string(), value: json() })],
      "in is read twice, with the value serdes string and json",
    ],
    [
      "a branch after the default one",
      (builder) => {
        const split = builder.stream("in", text).split();
        split.defaultBranch();
        return split.branch(() => true);
      },
      "KSTREAM-BRANCH-0000000001 has its default branch, which must be the last",
    ],
    [
      "a name that no topic can have",
      (builder) => builder.table("in", { ...text, store: "a b" }),
      'the name "a b" cannot be used',
    ],
  ])("%s", (_what, build, message) => {
    const run = () => {
      const builder = new StreamsBuilder();
      build(builder);
      return new TopologyTestDriver(builder.build());
    };
    expect(run).toThrow(message);
  });
});
