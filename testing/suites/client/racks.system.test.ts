// A producer that knows its rack keeps records without keys there.
import { Admin, Producer } from "@blumfeld/client";
import { startCluster } from "blumfeld";
import { expect, test } from "vitest";

test("records without keys go to leaders in the producer's rack, or anywhere if it has none", async () => {
  let nodeCount = 0;
  // Each node reads the value once, when its settings are planned.
  const rack = { toString: () => `rack${++nodeCount}` } as unknown as string;
  await using cluster = await startCluster({ brokers: 2, properties: { "broker.rack": rack } });
  const bootstrapServers = cluster.bootstrap;
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name: "clicks", assignments: [[1], [2], [1], [2]] });
  const partitionsFrom = async (own: string): Promise<number[]> => {
    await using producer = new Producer({
      bootstrapServers,
      rack: own,
      partitionerRackAware: true,
      batchBytes: 100,
      lingerMs: 0,
    });
    const used = new Set<number>();
    for (let count = 0; count < 150; count++)
      used.add((await producer.send({ topic: "clicks", value: Buffer.alloc(300) })).partition);
    return [...used].sort();
  };
  expect(await partitionsFrom("rack2")).toEqual([1, 3]);
  expect(await partitionsFrom("elsewhere")).toEqual([0, 1, 2, 3]);
  expect(() => new Producer({ bootstrapServers, partitionerRackAware: true })).toThrow("set rack");
});
