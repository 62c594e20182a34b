// A cluster of the test kit for one test of @blumfeld/kafkajs. The cluster and its clients are closed after the test.
import { type ConsumerConfig, Kafka, type KafkaConfig, logLevel, type ProducerConfig } from "@blumfeld/kafkajs";
import { startCluster } from "@blumfeld/testkit";
import { onTestFinished } from "vitest";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";

export const testMsMax = 120_000;

export async function kafkajsCluster(config: Partial<KafkaConfig> = {}) {
  const cluster = await startCluster({ properties: keepsOldRecords });
  const clients: { disconnect(): Promise<void> }[] = [];
  onTestFinished(async () => {
    await Promise.all(clients.map((client) => client.disconnect()));
    await cluster.close();
  }, testMsMax);
  const kept = <Client extends (typeof clients)[number]>(client: Client): Client => {
    clients.push(client);
    return client;
  };
  const kafka = new Kafka({ brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING, ...config });
  const admin = cluster.admin();
  return {
    cluster,
    admin: () => kept(kafka.admin()),
    /** A consumer in the group "group". */
    consumer: (own: Partial<ConsumerConfig> = {}) =>
      kept(kafka.consumer({ groupId: "group", heartbeatInterval: 50, maxWaitTimeInMs: 50, ...own })),
    async producer(own: ProducerConfig = {}) {
      const producer = kept(kafka.producer(own));
      await producer.connect();
      return producer;
    },
    /** Creates a topic in which each partition has the values "0", "1" and so on. */
    async topic(name: string, count = 0, partitions = 1) {
      const topic = await cluster.createTopic(name, { partitions, isExactName: true });
      for (let partition = 0; partition < partitions; partition++)
        await topic.send(Array.from({ length: count }, (_, index) => ({ partition, value: String(index) })));
      return topic;
    },
    /** The values that a consumer of committed records sees. */
    values: async (topic: string) => (await cluster.topic(topic).records()).map((record) => record.valueText()),
    /** The offset of the group "group" in the topic's first partition, or -1. */
    committed: async (topic: string) => (await admin.listGroupOffsets("group", [{ topic, partition: 0 }]))[0]!.offset,
  };
}
