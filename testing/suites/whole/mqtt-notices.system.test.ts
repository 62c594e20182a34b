// Tests that the commands which show a cluster's notices find those of an MQTT gateway.
import { Admin } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock } from "@blumfeld/host/process";
import { DivergedNotices } from "@blumfeld/mqtt/kafka/diverged-notices.ts";
import { StoredState, summariesOf } from "@blumfeld/standby/state";
import { startCluster } from "@blumfeld/testkit";
import { expect, test } from "vitest";

test("subscriptions that were ahead of a restored topic are among the notices of the restore", async () => {
  await using cluster = await startCluster();
  const client = { bootstrapServers: cluster.bootstrapServers };
  await using admin = new Admin(client);
  await admin.createTopic({ name: "_standby", partitions: 1 });
  await new DivergedNotices(client, systemClock, silentLogger).report({ topic: "messages", partition: 2 }, 95);
  const problems = [{ subject: "mqtt-diverged:messages-2", text: expect.stringContaining("from offset 95 on") }];
  expect(summariesOf(await new StoredState().update(admin), Date.now())).toMatchObject([{ problems }]);
});
