// Tests a leader with a damaged batch in a closed segment: consumers and followers get an error, and no replica without those records becomes in sync.

import { alterPartitionReassignments } from "@blumfeld/core/controller";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import type { FixtureClient } from "../test-support/broker-fixture.ts";
import { DataCluster, until } from "../test-support/data-cluster.ts";
import { FetchEntry } from "./fetch-entry.ts";

const timestampMs = 1_700_000_000_000;
let cluster: DataCluster | null = null;
afterEach(async () => {
  await cluster?.stop();
  cluster = null;
});

/** Appends six batches with one record each. Each segment gets two of these batches. */
async function fill(client: FixtureClient): Promise<void> {
  for (let offset = 0; offset < 6; offset++) {
    if (offset > 0 && offset % 2 === 0) cluster!.log(1, "t").roll();
    const builder = new RecordBatchBuilder();
    builder.append(timestampMs + offset, "key", `value ${offset}`);
    const answer = await client.ask(ApiKey.Produce, 9, {
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: "t", partitionData: [{ index: 0, records: builder.build() }] }],
    });
    expect(answer.responses[0]!.partitionResponses[0]!.errorCode).toBe(ErrorCode.NONE);
  }
}

async function errorAt(client: FixtureClient, fetchOffset: number): Promise<number> {
  const answer = await client.ask(ApiKey.Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topic: "t", partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }],
  });
  return answer.responses[0]!.partitions[0]!.errorCode;
}

it.each([0, -1])("a batch length of %i: CORRUPT_MESSAGE, and the new replica stays out of the set", async (length) => {
  cluster = await DataCluster.start({ brokerCount: 2 });
  cluster.createTopic("t", [[1]]);
  const client = await cluster.client(1);
  await fill(client);
  // Damages the size field of the batch at offset 3, the second batch of the second segment.
  const { log: file, writtenBytes } = cluster.log(1, "t").forCleaner.segments[1]!;
  const field = Buffer.alloc(4);
  field.writeInt32BE(length);
  file.write([field], writtenBytes / 2 + 8);

  const errors = [];
  for (let offset = 0; offset < 6; offset++) errors.push(await errorAt(client, offset));
  expect(errors).toEqual([0, 0, 0, ErrorCode.CORRUPT_MESSAGE, 0, 0]);
  const found = await client.ask(ApiKey.ListOffsets, 7, {
    replicaId: -1,
    topics: [{ name: "t", partitions: [{ partitionIndex: 0, timestamp: BigInt(timestampMs + 3) }] }],
  });
  expect(found.topics[0]!.partitions[0]!.errorCode).toBe(ErrorCode.CORRUPT_MESSAGE);

  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }];
  cluster.decide((context) =>
    alterPartitionReassignments(context, { topics, timeoutMs: 1_000, allowReplicationFactorChange: true }),
  );
  await until("2 has what lies before the damage", () => cluster!.log(2, "t").writtenEndOffset === 3);
  const onFetched = vi.spyOn(FetchEntry.prototype, "onFetched");
  onTestFinished(() => onFetched.mockRestore());
  await until("2 has tried several times to fetch the rest", () => onFetched.mock.calls.length >= 6);
  expect(cluster.log(2, "t").writtenEndOffset).toBe(3);
  expect(cluster.image.topics.partition("t", 0)!.isr).toEqual([1]);
});
