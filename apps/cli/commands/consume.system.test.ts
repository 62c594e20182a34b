// Tests `blum consume` on a cluster that has lost a broker.
import { Admin } from "@blumfeld/client";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startCluster } from "blumfeld";
import { expect, test } from "vitest";

test("--exit refuses a partition without a leader, and reads the others", async () => {
  await using cluster = await startCluster({ brokers: 3 });
  await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
  await admin.createTopic({ name: "t", assignments: [[1], [3]] });
  await cluster.nodes[2]!.stop();
  const surroundings = { environment: { BLUM_BOOTSTRAP: cluster.nodes[0]!.bootstrap } };
  const refused = await runBlumWith(surroundings, "consume", "t", "--exit");
  expect(refused.code).not.toBe(0);
  expect(refused.error).toContain("t-1 has no leader");
  expect(await runBlumWith(surroundings, "consume", "t", "--exit", "--partition", "0")).toMatchObject({ code: 0 });
});
