// Tests the lookup of offsets in a partition that the client's metadata does not have.
import { startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test } from "vitest";
import { Admin } from "../index.ts";

test("a partition that was just added is found, and one that does not exist is refused", {
  timeout: 2 * startMsMax,
}, async () => {
  const broker = await startSubject({});
  onTestFinished(() => broker.close());
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await using other = new Admin({ bootstrapServers: broker.bootstrap });
  const endOf = (partition: number) => admin.listOffsets([{ topic: "orders", partition, spec: "latest" }]);
  await admin.createTopic({ name: "orders", partitions: 1 });
  await endOf(0);
  await other.createPartitions([{ name: "orders", count: 2 }]);
  await expect.poll(async () => (await other.describeTopics(["orders"]))[0]!.partitions.length).toBe(2);
  expect(await endOf(1)).toMatchObject([{ partition: 1, offset: 0 }]);
  await expect(endOf(2)).rejects.toThrow("the topic has 2 partitions");
});
