// Tests that the next records of many groups are read together.
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { WaitingTimes } from "./waiting-times.ts";

test("groups that wait at different offsets of one partition each get their record", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  await admin.createTopic({ name: "orders", partitions: 1 });
  const producer = cluster.producer();
  const timestamps = [1_000, 2_000, 3_000];
  for (const timestamp of timestamps) await producer.send({ topic: "orders", value: "a", timestamp });
  const places = timestamps.map((_, offset) => ({ topic: "orders", partition: 0, offset, end: 3 }));
  const times = new WaitingTimes(admin);
  await times.read(places);
  expect(places.map((place) => times.next(place)?.timeMs)).toEqual(timestamps);
});
