import { string } from "@blumfeld/client";
import { expect, test } from "vitest";
import { StreamsBuilder } from "../index.ts";
import { TopologyTestDriver } from "../test-driver/index.ts";

const text = { key: string(), value: string() };

test("no more than `concurrency` calls are in flight, also if one record leads to many", async () => {
  let count = 0;
  let countMax = 0;
  const builder = new StreamsBuilder();
  builder
    .stream("in", text)
    .flatMapValues((line) => line.split(" "))
    .mapValuesAsync(
      async (word) => {
        countMax = Math.max(countMax, ++count);
        await new Promise((resolve) => setImmediate(resolve));
        count--;
        return word;
      },
      { concurrency: 3 },
    )
    .to("out", text);
  const driver = new TopologyTestDriver(builder.build());
  const words = Array.from({ length: 20 }, (_, index) => String(index));
  driver.createInputTopic("in", text).pipeValueList([words.join(" "), "last"]);
  await driver.settled();
  expect(driver.createOutputTopic("out", text).readValuesToList()).toEqual([...words, "last"]);
  expect(countMax).toBe(3);
});

test("the dead letter of a call that fails or takes too long has the key and the value that were read", async () => {
  const builder = new StreamsBuilder();
  const call = (value: string) => (value === "slow" ? new Promise<string>(() => {}) : Promise.reject(new Error("no")));
  builder.stream("in", text).mapValuesAsync(call, { timeoutMs: 5 }).to("out", text);
  const options = { processingErrorHandler: () => "continue" as const, deadLetterTopic: "dead" };
  const driver = new TopologyTestDriver(builder.build(), options);
  const input = driver.createInputTopic("in", text);
  input.pipeInput("a", "slow");
  input.pipeInput("b", "wrong");
  await driver.settled();
  expect(driver.createOutputTopic("dead", text).readKeyValuesToList()).toEqual([
    { key: "a", value: "slow" },
    { key: "b", value: "wrong" },
  ]);
  expect(driver.droppedRecords()).toMatchObject([{ reason: "failed", count: 2, sample: { offset: 0 } }]);
});

test.each([
  [{ concurrency: 0 }, "concurrency is 0: it must be at least 1"],
  [{ timeoutMs: Number.POSITIVE_INFINITY }, "timeoutMs is Infinity: it must be from 1 to 2147483647"],
  [{ order: "keys" as never }, "order is keys: it must be all, key or none"],
])("the options %o are refused", (options, message) => {
  const stream = new StreamsBuilder().stream("in", text);
  expect(() => stream.mapValuesAsync(async (value) => value, options)).toThrow(message);
});
