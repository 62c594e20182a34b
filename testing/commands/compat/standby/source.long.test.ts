// What a standby takes from Apache Kafka besides new records, from its oldest and its newest supported release, and
// with no more than a consumer's permissions.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Acl, Admin, type ClientOptions, Consumer, Producer } from "@blumfeld/client";
import { expect, onTestFinished, test } from "vitest";
import { kafkaVersion, type RunningBroker } from "../runner/kafka.ts";
import { startZooKeeperKafka } from "../versions/zookeeper-kafka.ts";
import { blum, newFolder, patiently, runBlum, slow, startBroker, startCopy } from "./processes.ts";

const oldestVersion = "3.0.2";
const cleansOften = { "log.cleaner.backoff.ms": 500 };

async function startSource(version: string): Promise<RunningBroker> {
  if (version === kafkaVersion) return startBroker("kafka", cleansOften);
  const broker = await startZooKeeperKafka(version, cleansOften);
  onTestFinished(async () => void (await broker.stop(0)));
  return broker;
}

/** Everything about the records that a consumer can see. */
async function recordsOf(options: ClientOptions, topic: string, partitions = [0]): Promise<string[]> {
  await using consumer = new Consumer({ ...options, isolationLevel: "read_committed" });
  consumer.assign(partitions.map((partition) => ({ topic, partition, startAt: "beginning" })));
  const lines: string[] = [];
  for await (const batch of consumer.batches({ until: "end" }))
    for (const { key, offset, partition, timestamp, value } of batch)
      lines.push(`${partition}@${offset} ${timestamp} ${key} ${value}`);
  return lines.sort();
}

async function settingOf(admin: Admin, topic: string, name: string): Promise<string | null | undefined> {
  const [described] = await admin.describeConfigs([{ type: "topic", name: topic }], { keys: [name] });
  return described?.entries[0]?.value;
}

test.each([oldestVersion, kafkaVersion])(
  "Apache Kafka %s: gaps, codecs, settings and changes",
  slow,
  async (version) => {
    const [kafka, blumfeld] = await Promise.all([startSource(version), startBroker("blumfeld")]);
    const source = { bootstrapServers: kafka.bootstrap };
    const target = { bootstrapServers: blumfeld.bootstrap };
    await using sourceAdmin = new Admin(source);
    await using targetAdmin = new Admin(target);
    await using producer = new Producer(source);
    const status = async () => (await runBlum("standby", "status", "-b", blumfeld.bootstrap)).output;
    const expectCopied = async (topic: string, partitions?: number[]): Promise<void> => {
      const records = await recordsOf(source, topic, partitions);
      expect(records).not.toEqual([]);
      await expect.poll(() => recordsOf(target, topic, partitions), patiently).toEqual(records);
    };
    const compacted = { "cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0.01" };
    await sourceAdmin.createTopic({ name: "prices", partitions: 1, configs: compacted });
    await sourceAdmin.createTopic({ name: "orders", partitions: 1 });
    await sourceAdmin.createTopic({
      name: "stamped",
      partitions: 1,
      configs: { "message.timestamp.type": "LogAppendTime" },
    });
    for (let price = 0; price < 30; price++)
      await producer.send({ topic: "prices", key: price === 3 ? "once" : `item ${price % 2}`, value: String(price) });
    await producer.send({ topic: "stamped", value: "by the broker", timestamp: 1 });
    for (const compression of ["gzip", "snappy", "lz4", "zstd"] as const) {
      await using compressing = new Producer({ ...source, compression });
      await compressing.send({ topic: "orders", value: compression.repeat(100) });
    }
    await expect.poll(async () => (await recordsOf(source, "prices")).length, patiently).toBeLessThan(5);

    const start = () => startCopy("standby", "start", "--from", kafka.bootstrap, "-b", blumfeld.bootstrap);
    const standby = await start();
    for (const topic of ["prices", "orders", "stamped"]) await expectCopied(topic);
    expect(await settingOf(targetAdmin, "prices", "cleanup.policy")).toBe("compact");

    await sourceAdmin.createTopic({ name: "returns", partitions: 1 });
    await sourceAdmin.createPartitions([{ name: "orders", count: 2 }]);
    const changes = [{ name: "retention.ms", operation: "set", value: "86400000" }] as const;
    await sourceAdmin.alterConfigs([{ type: "topic", name: "orders", changes }]);
    await producer.send({ topic: "returns", value: "first" });
    await using later = new Producer(source);
    await later.send({ topic: "orders", partition: 1, value: "in a new partition" });
    await expectCopied("returns");
    await expectCopied("orders", [0, 1]);
    await expect.poll(() => settingOf(targetAdmin, "orders", "retention.ms"), patiently).toBe("86400000");
    await blum("standby", "status", "-b", blumfeld.bootstrap);

    await standby.stop();
    const returns = await recordsOf(target, "returns");
    await sourceAdmin.deleteTopic("returns");
    await expect.poll(() => sourceAdmin.createTopic({ name: "returns", partitions: 1 }), patiently).toBeDefined();
    for (const value of ["other", "another"]) await later.send({ topic: "returns", value });
    for (const value of ["deleted", "kept"]) await later.send({ topic: "orders", partition: 0, value });
    await sourceAdmin.deleteRecords([{ topic: "orders", partition: 0, beforeOffset: 5 }]);
    await start();
    await expectCopied("orders");
    await expect.poll(status, patiently).toContain("deleted the offsets 4 to 4 of orders-0");
    expect(await status()).toMatch(/returns.* again/);
    expect(await recordsOf(target, "returns")).toEqual(returns);

    // Apache Kafka stays writable after a switch.
    await blum("standby", "promote", "-b", blumfeld.bootstrap, "--topics", "stamped", "--yes");
    await later.send({ topic: "stamped", value: "to the old cluster" });
    await expect.poll(status, patiently).toContain("has 1 offset of stamped that this cluster lacks");
  },
);

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const secured = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "listener.name.plaintext.plain.sasl.jaas.config": `${plain} username="admin" password="secret" user_admin="secret" user_copier="secret" user_shop="secret";`,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
};

const as = (username: string, { bootstrap }: RunningBroker): ClientOptions => ({
  bootstrapServers: bootstrap,
  sasl: { mechanism: "PLAIN", username, password: "secret" },
});

function loginFile(username: string): string {
  const file = join(newFolder(), "client.properties");
  const jaas = `${plain} username="${username}" password="secret";`;
  writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}\n`);
  return file;
}

const allow = (
  user: string,
  operation: Acl["operation"],
  resourceType: Acl["resourceType"],
  resourceName = "*",
): Acl => ({
  principal: `User:${user}`,
  operation,
  resourceType,
  resourceName,
  patternType: "literal",
  host: "*",
  permission: "allow",
});

test("secured clusters: a consumer's permissions are enough, and ACLs and share groups follow", slow, async () => {
  const [kafka, blumfeld] = await Promise.all([startBroker("kafka", secured), startBroker("blumfeld", secured)]);
  await using sourceAdmin = new Admin(as("admin", kafka));
  await using targetAdmin = new Admin(as("admin", blumfeld));
  await using producer = new Producer(as("admin", kafka));
  const shopReads = allow("shop", "read", "topic", "orders");
  const revoked = allow("shop", "write", "topic", "orders");
  await sourceAdmin.createAcls([
    allow("copier", "read", "topic"),
    allow("copier", "describe", "group"),
    shopReads,
    revoked,
  ]);
  await sourceAdmin.createTopic({ name: "orders", partitions: 1 });
  for (const value of ["tulips", "roses", "lilies"]) await producer.send({ topic: "orders", value });
  await sourceAdmin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 1 }]);
  await expect
    .poll(
      () => sourceAdmin.alterShareGroupOffsets("packers", [{ topic: "orders", partition: 0, startOffset: 2 }]),
      patiently,
    )
    .toMatchObject([{ error: null }]);

  const inStandby = ["-b", blumfeld.bootstrap, "--command-config", loginFile("admin")];
  const clusters = [...inStandby, "--from", kafka.bootstrap, "--from-config", loginFile("copier")];
  const status = () => runBlum("standby", "status", ...clusters);
  await startCopy("standby", "start", ...clusters);
  const records = await recordsOf(as("admin", kafka), "orders");
  await expect.poll(() => recordsOf(as("admin", blumfeld), "orders"), patiently).toEqual(records);
  await expect.poll(async () => (await status()).output, patiently).toContain("may not read the source's ACLs");
  expect((await status()).output).toContain("DescribeConfigs");
  await expect(recordsOf(as("shop", blumfeld), "orders")).rejects.toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });

  await sourceAdmin.createAcls([
    allow("copier", "describe-configs", "topic"),
    allow("copier", "describe", "cluster", "kafka-cluster"),
  ]);
  await expect.poll(() => targetAdmin.describeAcls(), patiently).toContainEqual(revoked);
  await sourceAdmin.deleteAcls([revoked]);
  await expect.poll(() => targetAdmin.describeAcls(), patiently).not.toContainEqual(revoked);
  await expect.poll(status, patiently).toMatchObject({ code: 0 });

  await blum("standby", "promote", ...clusters, "--yes");
  expect(await recordsOf(as("shop", blumfeld), "orders")).toEqual(records);
  expect(await targetAdmin.listGroupOffsets("billing")).toMatchObject([{ offset: 1 }]);
  expect(await targetAdmin.describeShareGroupOffsets("packers")).toMatchObject([{ startOffset: 2 }]);
});
