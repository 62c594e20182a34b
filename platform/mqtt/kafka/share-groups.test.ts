// Tests a shared subscription whose gateway drops out of its group while it reads.
import { silentLogger } from "@blumfeld/host/logging";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { ShareGroups } from "./share-groups.ts";
import { ShareOffsets } from "./share-offsets.ts";

test("a gateway that joins again continues at the copies if the offsets are gone", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  const offsets: ShareOffsets = new ShareOffsets(admin, async (key, value) => void offsets.apply(key, value));
  const client = cluster.clientOptions;
  const groups = new ShareGroups({ client, admin, offsets, timers: client.ports.timers, logger: silentLogger });
  const events: string[] = [];
  async function publish(value: string): Promise<void> {
    await cluster.producer().send({ topic: "mqtt", value });
    await cluster.clock.advance(10_000);
  }
  await admin.createTopic({ name: "mqtt", partitions: 1 });
  groups.read(
    "g",
    ["mqtt"],
    ({ value }, settle) => {
      events.push(String(value));
      settle();
    },
    () => events.push("failure"),
  );
  await publish("before");

  cluster.clock.pause();
  await cluster.expireSession("g");
  expect(await admin.deleteGroups(["g"])).toMatchObject([{ error: null }]);
  cluster.clock.resume();
  await cluster.clock.advance(10_000);
  await publish("after");
  await groups.closeAll();
  expect(events).toEqual(["before", "after"]);
});
