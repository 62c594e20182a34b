// Tests where a shared subscription continues when its group has no offsets.
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { ShareOffsets } from "./share-offsets.ts";

test("a subscription continues at its copies, until it ends or its topic is created again", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  let writeCount = 0;
  const offsets: ShareOffsets = new ShareOffsets(admin, async (key, value) => {
    writeCount++;
    expect(offsets.apply(key, value)).toBe(true);
  });
  const publish = () => cluster.producer().send({ topic: "mqtt", value: "m" });
  const afterRest = async (mayBeNew: boolean) => {
    await admin.deleteGroups(["g"]);
    await publish();
    await offsets.save("g", ["mqtt"]);
    await offsets.restore("g", ["mqtt"], mayBeNew);
    await offsets.save("g", ["mqtt"]);
    return (await admin.listGroupOffsets("g")).map(({ offset }) => offset);
  };
  await admin.createTopic({ name: "mqtt", partitions: 1 });
  expect(await afterRest(false)).toEqual([]);
  for (const mayBeNew of [true, true, false]) expect(await afterRest(mayBeNew)).toEqual([2]);
  expect(writeCount).toBe(1);
  await admin.alterGroupOffsets("g", [{ topic: "mqtt", partition: 0, offset: 0 }]);
  await offsets.restore("g", ["mqtt"], true);
  await offsets.save("g", ["mqtt"]);
  expect(await afterRest(true)).toEqual([0]);
  await offsets.forget("g");
  expect(await afterRest(true)).toEqual([6]);
  await admin.deleteTopics(["mqtt"]);
  await admin.createTopic({ name: "mqtt", partitions: 1 });
  expect(await afterRest(true)).toEqual([]);
  expect(offsets.apply("session:share:g", null)).toBe(false);
});

test("a member restores only its own partitions, and only those without an offset", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  const offsets: ShareOffsets = new ShareOffsets(admin, async (key, value) => void offsets.apply(key, value));
  const places = [0, 1, 2].map((partition) => ({ topic: "mqtt", partition, offset: 5 }));
  await admin.createTopic({ name: "mqtt", partitions: 3 });
  await admin.alterGroupOffsets("g", places);
  await offsets.save("g", ["mqtt"]);
  await admin.deleteGroups(["g"]);
  await admin.alterGroupOffsets("g", [{ ...places[0]!, offset: 0 }]);
  await offsets.restoreAssigned("g", cluster.consumer({ groupId: "g" }), places.slice(0, 2));
  expect(await admin.listGroupOffsets("g")).toMatchObject([{ partition: 0, offset: 0 }, places[1]]);
});
