// Tests that the feed waits at a damaged batch, and tells the leader of it.
import { offsetOf, RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { MetadataFeed } from "./metadata-feed.ts";

test.each([7, 9, 16, 67])("a flipped bit in byte %i of a batch is reported, and read after its repair", async (at) => {
  const batches = [0, 1, 2].map((offset) => {
    const builder = new RecordBatchBuilder();
    builder.append(1000, null, String(offset));
    return Buffer.from(builder.build({ baseOffset: offsetOf(offset) }));
  });
  batches[1]![at]! ^= 1;
  const suspects: number[] = [];
  const errors: unknown[] = [];
  const values: string[] = [];
  type Body = { suspect: { offset: number }; topics: { partitions: { fetchOffset: number }[] }[] };
  const request = async (_: unknown, key: ApiKey, { suspect, topics }: Body) => {
    if (key === ApiKey.ListOffsets)
      return { topics: [{ partitions: [{ partitionIndex: 0, errorCode: 0, offset: 3 }] }] };
    if (key === ApiKey.DescribeLogDirs) {
      if (suspects.push(suspect.offset) === 2) batches[1]![at]! ^= 1;
      return {};
    }
    const records = Buffer.concat(batches.slice(topics[0]!.partitions[0]!.fetchOffset));
    return { responses: [{ partitions: [{ partitionIndex: 0, errorCode: 0, highWatermark: 3, records }] }] };
  };
  const feed = new MetadataFeed({
    topic: "t",
    image: () => ({ topics: { get: () => ({ id: "" }), partition: () => ({ leader: 1 }) } }),
    peers: { request },
    addressOf: (id: number) => ({ id }),
    onRecord: (_: number, { offset, value }: { offset: number; value: Buffer }) => values.push(`${offset}=${value}`),
    timers: { after: (_: number, run: () => void) => setImmediate(run) },
    logger: { error: (facts: unknown) => errors.push(facts) },
  } as never);
  feed.follow(0);
  await feed.whenRead(0, 2);
  feed.close();
  expect([values, suspects, errors.length]).toEqual([["0=0", "1=1", "2=2"], [1, 1], 1]);
});
