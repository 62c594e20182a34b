// Tests that a copy reads around a damaged leader, and takes nothing if every replica is damaged.
import { uuidZero } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { batchAt } from "../test-support/batches.ts";
import { withFakes } from "../test-support/fake-cluster.ts";

const sound = Buffer.concat([0, 1, 2].map((offset) => batchAt(offset).buffer));

test.each([
  ["checksum", 0, 17],
  ["length", 0, 9],
  ["base offset", 1, 7],
])("a damaged %s", (_, offset, at) =>
  withFakes(async ({ source }) => {
    const damaged = Buffer.from(sound);
    damaged[(offset * sound.length) / 3 + at]! ^= 1;
    const replicas = [damaged, Buffer.alloc(0), sound];
    const complaints: number[][] = [];
    source.leaderOf = () => ({ leaderId: 0, leaderEpoch: 0, isrNodes: [0, 1, 2] });
    source.stub({
      checkOffset: async (nodeId: number, place: { offset: number }) => complaints.push([nodeId, place.offset]),
      async request({ nodeId }: { nodeId: number }) {
        const partitions = [{ partitionIndex: 0, errorCode: 0, highWatermark: 3, records: replicas[nodeId] }];
        return { errorCode: 0, responses: [{ topic: "a", partitions }] };
      },
    });
    const item = { topic: "a", partition: 0, topicId: uuidZero, offset: 0, bytesMax: 1000 };
    const fetch = async () => (await source.fetch([item])).get(item);
    expect([await fetch(), complaints]).toEqual([{ records: sound, leaderEpoch: 0 }, [[0, offset]]]);
    replicas[2] = damaged;
    expect(await fetch()).toMatchObject({
      retriable: false,
      message: expect.stringContaining(`batch at offset ${offset}`),
    });
  })(),
);
