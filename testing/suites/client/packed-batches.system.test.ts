// Tests batches that are compressed by worker threads, with a real broker: every record must be there once and in order, while small and large batches
// alternate and the producer is flushed, aborted and closed in the middle.
import { Consumer, Producer } from "@blumfeld/client";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0, properties: { "num.partitions": 2 } });
});
afterAll(() => broker.close());

const filler = "0123456789abcdef".repeat(8);

async function numbersOf(topic: string): Promise<number[][]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const numbers: number[][] = [[], []];
  for await (const message of consumer.messages({ until: "end" }))
    numbers[message.partition]!.push(Number.parseInt(message.valueText()!, 10));
  return numbers;
}

test.each(["gzip", "snappy", "lz4", "zstd"] as const)("%s: all are there, in order", async (compression) => {
  const topic = `packed-${compression}`;
  const producer = new Producer({ bootstrapServers: broker.bootstrap, compression });
  const sent: Promise<unknown>[] = [];
  const expected: number[][] = [[], []];
  for (let round = 0, number = 0; round < 12; round++) {
    // Some batches are small enough to be compressed on the main thread, the others are not.
    const records = Array.from({ length: round % 3 === 0 ? 20 : 3000 }, () => {
      const partition = number % 2;
      expected[partition]!.push(number);
      return { topic, partition, value: `${number++} ${filler}` };
    });
    sent.push(producer.send(records));
    if (round % 4 === 3) await producer.flush();
  }
  await producer.close();
  await Promise.all(sent);
  expect(await numbersOf(topic)).toEqual(expected);
});

test("what an aborted transaction had with the threads is not seen", async () => {
  const topic = "packed-transactions";
  const options = { bootstrapServers: broker.bootstrap, compression: "gzip", transactionalId: "packed" } as const;
  await using producer = new Producer(options);
  const records = (from: number) =>
    Array.from({ length: 4000 }, (_, at) => ({ topic, partition: 0, value: `${from + at} ${filler}` }));
  await producer.transaction((tx) => tx.send(records(0)));
  const failing = producer.transaction(async (tx) => {
    tx.send(records(100_000)).catch(() => {});
    await new Promise((resolve) => setImmediate(resolve));
    throw new Error("changed my mind");
  });
  await expect(failing).rejects.toThrow("changed my mind");
  await producer.transaction((tx) => tx.send(records(4000)));
  expect((await numbersOf(topic))[0]).toEqual(Array.from({ length: 8000 }, (_, at) => at));
});
