import { string } from "@blumfeld/client";
import { expect, test } from "vitest";
import { StreamsBuilder } from "../index.ts";
import { TopologyTestDriver } from "../test-driver/index.ts";
import { UnwrittenRecords } from "./unwritten-records.ts";

const text = { key: string(), value: string() };
const headersFor = (reason: string) => [
  { key: "__streams.dropped.processor", value: Buffer.from("out") },
  { key: "__streams.dropped.reason", value: Buffer.from(reason) },
];

test("a result without a partition has a sample, and is written to the topic for dropped records", () => {
  const builder = new StreamsBuilder();
  builder.stream("in", text).to("out", { ...text, partitioner: () => [] });
  const driver = new TopologyTestDriver(builder.build(), { droppedRecordsTopic: "dropped" });
  driver.createInputTopic("in", text).pipeInput("a", "tea", 7);
  expect(driver.createOutputTopic("dropped", text).readRecordsToList()).toEqual([
    { key: "a", value: "tea", timestamp: 7, headers: headersFor("noPartition") },
  ]);
  expect(driver.droppedRecords()).toMatchObject([
    { reason: "noPartition", count: 1, sample: { topic: "out", value: Buffer.from("tea") } },
  ]);
});

test("of a refused result, the topic for dropped records gets the first 1,000 bytes", () => {
  const options = { productionErrorHandler: () => "continue" as const, droppedRecordsTopic: "dropped" };
  const unwritten = new UnwrittenRecords({ applicationId: "app", ...options });
  const record = { topic: "out", key: null, value: "x".repeat(5000), timestamp: 7, headers: undefined };
  expect(unwritten.onRefused(record, new Error("too large"))).toEqual([
    { topic: "dropped", key: null, value: Buffer.alloc(1000, "x"), timestamp: 7, headers: headersFor("refused") },
  ]);
});
