// Tests the descriptions of the metrics that have the same names as in KMinion, a Prometheus exporter for Kafka. Prometheus gets each description as the
// metric's `# HELP` line.
import type { MetricReading } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { BrokerFixture, noMeter } from "../test-support/broker-fixture.ts";
import { registerKminionMetrics } from "./kminion-metrics.ts";

test("each metric's description says what that metric counts", async () => {
  const fixture = await BrokerFixture.start({ topics: [{ name: "t" }] });
  try {
    const helps = new Map<string, string>();
    const describe = (name: string, help: string) => {
      helps.set(name.replace("kminion_kafka_", ""), help);
      return () => {};
    };
    const readings: Promise<void>[] = [];
    const collect = (read: (reading: MetricReading) => Promise<void> | void) => {
      readings.push(Promise.resolve(read({ gauge: describe, counter: describe })));
    };
    registerKminionMetrics({ ...noMeter, collect }, fixture.broker);
    await Promise.all(readings);
    expect(helps.get("consumer_group_topic_partition_lag")).toBe(
      "Records of the partition that the group has not read yet.",
    );
    expect(helps.get("topic_high_water_mark_sum")).toContain("high watermarks");
    expect(helps.get("topic_low_water_mark_sum")).toContain("log start offsets");
    expect(new Set(helps.values()).size).toBe(helps.size);
  } finally {
    await fixture.stop();
  }
});
