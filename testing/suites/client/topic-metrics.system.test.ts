// The metrics page must show what a producer wrote and a consumer read, under the names that public dashboards query.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

test("records and bytes of a topic, in and out, and its offsets", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const bootstrapServers = broker.bootstrap;
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name: "orders", partitions: 1 });
  await using producer = new Producer({ bootstrapServers });
  await producer.send(Array.from({ length: 30 }, (_, index) => ({ topic: "orders", value: `order ${index}` })));
  await using consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics(["orders"], "beginning");
  for (let read = 0; read < 30;) read += (await consumer.poll(10_000)).length;
  const text = await broker.metrics();
  const readingOf = (series: string): number => {
    const line = text.split("\n").find((one) => one.startsWith(`${series} `));
    return line === undefined ? Number.NaN : Number(line.slice(series.length + 1));
  };
  expect(readingOf('kafka_server_brokertopicmetrics_messagesin_total{topic="orders"}')).toBe(30);
  expect(readingOf('kafka_topic_partition_current_offset{topic="orders",partition="0"}')).toBe(30);
  expect(readingOf('kafka_topic_partition_oldest_offset{topic="orders",partition="0"}')).toBe(0);
  const bytesIn = readingOf('kafka_server_brokertopicmetrics_bytesin_total{topic="orders"}');
  expect(bytesIn).toBeGreaterThan(30 * "order 1".length);
  // Everything was read once, in the same whole batches as it was written. So the broker sent as many bytes as it received.
  expect(readingOf('kafka_server_brokertopicmetrics_bytesout_total{topic="orders"}')).toBe(bytesIn);
  expect(text).toContain("# TYPE kafka_server_brokertopicmetrics_bytesin_total counter\n");
});
