// A cluster with the topic "orders", whose records count upwards for each of twenty keys.
import { Consumer, type Message, Producer, type ProducerOptions } from "@blumfeld/client";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, onTestFinished } from "vitest";

export const keys = Array.from({ length: 20 }, (_, index) => `customer-${index}`);

export async function startOrders(partitions: number, configs: Record<string, string> = {}) {
  const cluster = await startCluster();
  onTestFinished(async () => await cluster[Symbol.asyncDispose]());
  const admin = cluster.admin();
  const client = { bootstrapServers: cluster.bootstrapServers, retryBackoffMs: 5 };
  await admin.createTopic({ name: "orders", partitions, configs });
  let round = 0;
  return {
    admin,
    client,
    /** Writes the next record of each key. */
    async write(topic = "orders", options: Partial<ProducerOptions> = {}): Promise<void> {
      await using producer = new Producer({ ...client, ...options });
      const value = String(round++);
      const send = () => producer.send(keys.map((key) => ({ topic, key, value, headers: { value } })));
      await (options.transactionalId === undefined ? send() : producer.transaction(send));
    },
    /** Reads from the group's offsets to the end, and commits. */
    async read(topic: string, groupId?: string): Promise<Message[]> {
      const options = { autoOffsetReset: "earliest", isolationLevel: "read_committed", fetchWaitMsMax: 10 } as const;
      await using consumer = new Consumer({ ...client, ...options, groupId });
      const places = await consumer.assignTopics([topic]);
      const until = await admin.listOffsets(places.map((place) => ({ ...place, spec: "latest" as const })));
      const messages: Message[] = [];
      for await (const message of consumer.messages({ until })) messages.push(message);
      if (groupId !== undefined) await consumer.commit();
      return messages;
    },
  };
}

export function expectRounds(messages: readonly Message[], rounds: readonly number[]): void {
  for (const key of keys) {
    const own = messages.filter((message) => message.keyText() === key);
    expect(own.map((message) => Number(message.valueText()))).toEqual(rounds);
  }
}
