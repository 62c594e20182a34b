// Tests that the consumer hands out the records of fetch answers in the old formats (magic 0 and 1), which Apache Kafka still serves if clients before 0.11
// wrote them.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { oldMessages } from "@blumfeld/testing/support/log/old-messages.ts";
import { describe, expect, test } from "vitest";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { Consumer } from "./consumer.ts";
import type { Message } from "./message.ts";

/** Creates a consumer of one partition. Each fetch returns `records`, the last of which has offset 104. */
function consumerOf(records: Buffer, startAt: number, checkCrcs = true) {
  const cluster = new ModelCluster(1);
  const topic = cluster.createTopic("t", 1);
  topic.partitions[0]!.endOffset = 105;
  cluster.fault = ({ key }) => {
    if (key !== ApiKey.Fetch) return undefined;
    const partitions = [{ partitionIndex: 0, errorCode: ErrorCode.NONE, highWatermark: 105, records }];
    return { answer: { responses: [{ topic: "t", topicId: topic.id, partitions }] } };
  };
  const consumer = new Consumer({
    bootstrapServers: cluster.bootstrapServers,
    ports: cluster.ports,
    metricsPush: false,
    checkCrcs,
  });
  consumer.assign([{ topic: "t", partition: 0, startAt }]);
  return { cluster, consumer };
}

const plain = (message: Message) => ({
  offset: message.offset,
  timestamp: message.timestamp,
  key: message.keyText(),
  value: message.valueText(),
});

describe.each(oldMessages.map((messages) => [messages.name, messages] as const))("%s", (_name, { bytes, records }) => {
  test("is read from its start, and from the middle of a compressed message", async () => {
    for (const startAt of [100, 103]) {
      const { cluster, consumer } = consumerOf(bytes, startAt);
      const wanted = records.filter(({ offset }) => offset >= startAt);
      const messages: Message[] = [];
      while (messages.length < wanted.length) messages.push(...(await cluster.time.until(consumer.poll(3000))));
      expect(messages.slice(0, wanted.length).map(plain)).toEqual(wanted);
      expect(messages[0]!.headers).toEqual([]);
      await cluster.time.until(consumer.close());
    }
  });

  test("is refused where it is damaged", async () => {
    const damaged = Buffer.from(bytes);
    damaged[28]! ^= 1;
    const { cluster, consumer } = consumerOf(damaged, 100);
    await expect(cluster.time.until(consumer.poll(3000))).rejects.toMatchObject({ code: "CLIENT_CORRUPT_BATCH" });
    await cluster.time.until(consumer.close());
  });
});
