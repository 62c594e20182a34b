import { Admin, Producer } from "@blumfeld/client";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { startCluster } from "./start-cluster.ts";

test("records and offsets expire by a leap of the wall clock only after the delay", async () => {
  const logger = lineLogger();
  const properties = {
    "blumfeld.clock.leap.delay.ms": 1500,
    "log.retention.check.interval.ms": 50,
    "offsets.retention.check.interval.ms": 50,
    "offsets.topic.num.partitions": 1,
  };
  await using cluster = await startCluster({ brokers: 1, logger, properties });
  await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
  await using producer = new Producer({ bootstrapServers: cluster.bootstrap });
  await admin.createTopic({ name: "orders", partitions: 1 });
  await producer.send({ topic: "orders", value: "fresh" });
  await admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 1 }]);
  const { now } = Date;
  const leap = vi.spyOn(Date, "now").mockImplementation(() => now() + 365 * 86_400_000);
  onTestFinished(() => leap.mockRestore());
  const events = () => logger.lines.flatMap((line) => /has leapt|now follow|retention removed/.exec(line) ?? []);
  await expect.poll(() => admin.listGroupOffsets("billing"), { timeout: 30_000 }).toEqual([]);
  expect(events()).toContain("now follow");
  await expect.poll(events, { timeout: 30_000 }).toEqual(["has leapt", "now follow", "retention removed"]);
});
