// A topic that goes through a bucket has a replica on Apache Kafka. Then Apache Kafka takes over all three directories.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin } from "@blumfeld/client";
import { moveLeader } from "@blumfeld/testkit/cluster/leaders.ts";
import { expect, onTestFinished, test } from "vitest";
import { judgeRead, NumberingLoad, partitionCount, topic } from "../mixed/load.ts";
import { MixedNodes, type NodePlan } from "../mixed/nodes.ts";
import { unequalReplicas } from "../mixed/replicas.ts";
import { ourCommand } from "../runner/broker.ts";
import { startSlowBucket } from "./slow-bucket.ts";

const patiently = { timeout: 90_000, interval: 200 };

test("Apache Kafka follows and leads such a topic, and opens its directories", { timeout: 400_000 }, async () => {
  await using bucket = await startSlowBucket();
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-bucket-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const ofOurs = { ...bucket.properties, "blumfeld.replication.bucket.bytes.per.second.min": 0 };
  const start = async (...makes: NodePlan["make"][]) => {
    const plans = makes.map(
      (make, at): NodePlan => ({
        id: at + 1,
        make,
        roles: at === 0 ? "broker,controller" : "broker",
        properties: make === "ours" ? ofOurs : {},
      }),
    );
    const nodes = await MixedNodes.prepare(plans, {
      command: ourCommand,
      directory,
      properties: {},
      firstVoters: null,
    });
    onTestFinished(() => nodes.killAll());
    await nodes.start([1, 2, 3]);
    return nodes;
  };
  const mixed = await start("ours", "ours", "kafka");
  await using admin = new Admin({ bootstrapServers: mixed.bootstrapServers });
  await expect.poll(async () => (await admin.describeCluster()).nodes.length, patiently).toBe(3);
  const configs = { "blumfeld.replication.via": "bucket", "min.insync.replicas": "3" };
  await admin.createTopic({ name: topic, assignments: Array(partitionCount).fill([1, 2, 3]), configs });
  const load = new NumberingLoad(mixed.bootstrapServers);
  load.start();
  // A broker may not know the new topic yet. A write is confirmed only when all three have it.
  await expect.poll(() => load.confirmed, patiently).toBeGreaterThan(0);
  for (const to of [1, 3, 2, 3, 1]) {
    for (let partition = 0; partition < partitionCount; partition++)
      await moveLeader(admin, { sleep }, { topic, partition, to });
    const confirmed = load.confirmed;
    const reads = bucket.counts.GET;
    await expect
      .poll(() => load.confirmed > confirmed + 100 && (to === 3 || bucket.counts.GET > reads + 3), patiently)
      .toBe(true);
  }
  await load.stop();
  await load.close();
  expect([...load.failures, ...(await mixed.stopAll())]).toEqual([]);
  for (let partition = 0; partition < partitionCount; partition++)
    expect(
      unequalReplicas(
        mixed.nodes.map(({ dataDirectory }) => dataDirectory),
        `${topic}-${partition}`,
      ),
    ).toBe("");
  expect(await judgeRead((await start("kafka", "kafka", "kafka")).bootstrapServers, load.sent)).toBe("");
});
