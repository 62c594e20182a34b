// Apache Kafka's own testers for transactions and compaction, with the bucket as the default of all topics.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { afterAll, expect, test } from "vitest";
import { BenchCluster } from "../../bench/cluster-nodes.ts";
import { fetchKafkaJars, javaCommand } from "../runner/kafka.ts";
import { mustRun } from "../runner/process.ts";
import { bucketByDefault, startSlowBucket } from "./slow-bucket.ts";

const bucket = await startSlowBucket();
const cleaning = { "log.roll.ms": 1000, "log.cleaner.backoff.ms": 500, "log.cleaner.min.cleanable.ratio": 0.01 };
const cluster = await BenchCluster.start("blumfeld", undefined, {
  hasRacks: true,
  properties: { ...bucket.properties, ...bucketByDefault, ...cleaning },
});
const { bootstrapServers } = cluster;
const admin = new Admin({ bootstrapServers });
afterAll(async () => {
  await admin.close();
  await cluster.stop();
  await bucket[Symbol.asyncDispose]();
}, 60_000);

/** Says why a broker has replicated directly. */
const bucketWarnings = (): string =>
  cluster.brokers
    .flatMap(
      (broker) =>
        broker
          .log()
          .match(/^.*\bbucket\b.*$/gm)
          ?.slice(-5) ?? [],
    )
    .join("\n");

async function tool(line: string): Promise<string> {
  const { classPath, clientLogArguments } = await fetchKafkaJars();
  const words = `org.apache.kafka.tools.${line}`.split(" ");
  return mustRun(javaCommand(), [...clientLogArguments, "-cp", classPath, ...words], { deadlineMs: 280_000 });
}

test("TransactionalMessageCopier copies each record once, although it aborts", { timeout: 300_000 }, async () => {
  const values = Array.from({ length: 5000 }, (_, at) => String(at));
  await admin.createTopics(["in", "out"].map((name) => ({ name, partitions: 1, replicationFactor: 3 })));
  await using producer = new Producer({ bootstrapServers });
  await producer.send(values.map((value) => ({ topic: "in", value })));
  const reads = bucket.counts.GET;
  await tool(
    `TransactionalMessageCopier --broker-list ${bootstrapServers} --input-topic in --input-partition 0 --output-topic out --transactional-id copier --consumer-group copier --enable-random-aborts`,
  );
  const copierReads = bucket.counts.GET - reads;
  await producer.send({ topic: "out", value: "end" });
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics(["out"], "beginning");
  const copied: string[] = [];
  for await (const message of consumer) {
    if (message.valueText() === "end") break;
    copied.push(message.valueText()!);
  }
  expect(copied).toEqual(values);
  expect(copierReads, bucketWarnings()).toBeGreaterThan(20);
});

test("LogCompactionTester finds the last value of each key", { timeout: 300_000 }, async () => {
  const reads = bucket.counts.GET;
  // The tester creates its topic with one replica.
  const replicate = async (): Promise<void> => {
    const topicOf = async () => (await admin.listTopics()).find(({ name }) => name.startsWith("log-cleaner"))?.name;
    await expect.poll(topicOf, { timeout: 60_000, interval: 20 }).toBeDefined();
    await admin.alterReassignments([{ topic: (await topicOf())!, partition: 0, replicas: [1, 2, 3] }]);
  };
  const [output] = await Promise.all([
    tool(`LogCompactionTester --bootstrap-server ${bootstrapServers} --messages 300000 --percent-deletes 10 --sleep 5`),
    replicate(),
  ]);
  expect(output).toMatch(/ 0 mismatches/);
  expect(output).toMatch(/\([1-9]\d[.,]\d% reduction/);
  expect(bucket.counts.GET, bucketWarnings()).toBeGreaterThan(reads + 10);
});
