// The services give their topics the replicas that these lack, as after a first start while a broker was late.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { startKsql } from "@blumfeld/ksql";
import { commandTopicOf } from "@blumfeld/ksql/server/base/names.ts";
import { startMqtt } from "@blumfeld/mqtt";
import { startRegistry } from "@blumfeld/registry";
import { TopicTable } from "@blumfeld/service";
import { Cluster } from "@blumfeld/standby/base/cluster.ts";
import { StateWriter } from "@blumfeld/standby/state/state-writer.ts";
import { type RunningCluster, startCluster } from "blumfeld";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

let cluster: RunningCluster;
let admin: Admin;

beforeAll(async () => {
  const properties = {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "group.initial.rebalance.delay.ms": 0,
  };
  cluster = await startCluster({ brokers: 3, properties });
  admin = new Admin({ bootstrapServers: cluster.bootstrap });
});

afterAll(async () => {
  await admin.close();
  await cluster.close();
});

const compacted = { "cleanup.policy": "compact" };

async function replicasOf(...topics: string[]): Promise<(number | undefined)[]> {
  return (await admin.describeTopics(topics)).map(({ partitions }) => partitions[0]?.replicas.length);
}

async function createWithTwoReplicas(name: string, configs: Record<string, string> = {}): Promise<void> {
  await admin.createTopic({ name, partitions: 1, replicationFactor: 2, configs });
}

test("the registry repairs its topic, and a table leaves one alone that it cannot have created so", async () => {
  for (const name of ["_schemas", "strict", "given"]) await createWithTwoReplicas(name, compacted);
  const table = { client: { bootstrapServers: cluster.bootstrap }, onRecord() {} };
  await using _strict = await TopicTable.open({ ...table, topic: "strict" });
  await using _given = await TopicTable.open({ ...table, topic: "given", replicationFactorMin: 1, mayCreate: false });
  await using _registry = await startRegistry({ bootstrapServers: cluster.bootstrap, port: 0 });
  await expect.poll(() => replicasOf("_schemas", "strict", "given")).toEqual([3, 2, 2]);
});

test("the MQTT gateway repairs its own topic, and that of a rule only if it cannot spare a broker", async () => {
  await createWithTwoReplicas("mqtt-messages", { "min.insync.replicas": "1" });
  await createWithTwoReplicas("lax", { "min.insync.replicas": "1" });
  await createWithTwoReplicas("tight", { "min.insync.replicas": "2" });
  await admin.createTopic({ name: "single", replicationFactor: 1, configs: { "min.insync.replicas": "1" } });
  const properties = { "topic.regex.list": "lax:a.*,single:b.*,tight:c.*,new:d.*" };
  await using _gateway = await startMqtt({ bootstrapServers: cluster.bootstrap, port: 0, properties });
  await expect.poll(() => replicasOf("mqtt-messages", "lax", "single", "tight", "new")).toEqual([3, 2, 1, 3, 3]);
});

test("ksqlDB repairs its command topic", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-replicas-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const topic = commandTopicOf("shop");
  await createWithTwoReplicas(topic, { "retention.ms": "-1" });
  const properties = { "ksql.service.id": "shop", "ksql.streams.state.dir": folder };
  await using _server = await startKsql({ bootstrapServers: cluster.bootstrap, port: 0, properties });
  await expect.poll(() => replicasOf(topic)).toEqual([3]);
});

test("a standby repairs the topic of its state", async () => {
  await createWithTwoReplicas("_standby", compacted);
  const target = new Cluster({ bootstrapServers: cluster.bootstrap });
  onTestFinished(() => target.close());
  const state = new StateWriter(target);
  await state.raise("source", { subject: "gap", kind: "missing", text: "Records are missing." });
  await expect.poll(() => replicasOf("_standby")).toEqual([3]);
  await state.close();
});
