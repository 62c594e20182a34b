// Tests coordinators whose followers are late: clients get an error after the configured time, although the change is still committed later. Also checks that
// coordinators compress their batches as configured, and can load them again.
import { shareKeyText } from "@blumfeld/core/coordinator";
import { consumerOffsetsTopic, iterateBatches, shareGroupStateTopic } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, expect, it } from "vitest";
import { javaPartition } from "../coordinators/coordinator-shards.ts";
import type { FixtureClient } from "../test-support/broker-fixture.ts";
import { DataCluster, until } from "../test-support/data-cluster.ts";

let cluster: DataCluster | null = null;
afterEach(async () => {
  await cluster?.stop();
  cluster = null;
});

async function start(properties: Record<string, string | number>): Promise<DataCluster> {
  // With such a long replica.lag.time.max.ms, followers that do not fetch stay in sync, so commits wait for them.
  const made = await DataCluster.start({ properties: { "replica.lag.time.max.ms": 600_000, ...properties } });
  cluster = made;
  for (const name of [consumerOffsetsTopic, shareGroupStateTopic, "t"])
    made.createTopic(
      name,
      Array.from({ length: 3 }, () => [3, 1, 2]),
    );
  return made;
}

function silenceFollowers(made: DataCluster): void {
  for (const id of [1, 2]) made.kill(id, { fence: false });
}

const groupId = "late";

async function commit(client: FixtureClient, committedOffset: bigint): Promise<number> {
  const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: "m".repeat(200) }];
  const ask = { groupId, memberId: "", generationIdOrMemberEpoch: -1, topics: [{ name: "t", partitions }] };
  const answer = await client.ask(ApiKey.OffsetCommit, 8, ask);
  return answer.topics[0]!.partitions[0]!.errorCode;
}

async function committed(client: FixtureClient): Promise<bigint | null> {
  const ask = { groupId, topics: [{ name: "t", partitionIndexes: [0] }] };
  const { errorCode, topics } = await client.ask(ApiKey.OffsetFetch, 7, ask);
  return errorCode === ErrorCode.NONE ? topics[0]!.partitions[0]!.committedOffset : null;
}

async function untilReady(ask: () => Promise<number>): Promise<void> {
  for (let attempt = 0; (await ask()) !== ErrorCode.NONE; attempt++) {
    expect(attempt).toBeLessThan(500);
    await new Promise((wake) => setTimeout(wake, 20));
  }
}

it("tells who commits an offset that its replicas are late, and has the offset once they are not", async () => {
  const made = await start({ "offsets.commit.timeout.ms": 200, "offsets.topic.compression.codec": 1 });
  const client = await made.client(3);
  await untilReady(() => commit(client, 1n));
  silenceFollowers(made);
  expect(await commit(client, 2n)).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  // The response to OffsetFetch would show an offset whose record is not committed yet. So it waits for the commit too, and times out.
  expect(await committed(client)).toBeNull();

  const index = javaPartition(groupId, 3);
  const log = made.log(3, consumerOffsetsTopic, index);
  const { logEndOffset } = log;
  expect(log.highWatermark).toBeLessThan(logEndOffset);
  for (const id of [1, 2]) await made.restart(id);
  await until("the replicas have it", () => log.highWatermark >= logEndOffset);
  expect(await committed(client)).toBe(2n);

  const codecs = new Set([...iterateBatches(made.bytes(3, consumerOffsetsTopic, index))].map(({ codecId }) => codecId));
  expect(codecs).toEqual(new Set([1]));
  const inSync = () => made.image.topics.partition(consumerOffsetsTopic, index)!.isr.length;
  await until("they are in sync again", () => inSync() === 3);
  made.kill(3);
  const next = await made.client(made.image.topics.partition(consumerOffsetsTopic, index)!.leader);
  await untilReady(async () =>
    (await committed(next)) === 2n ? ErrorCode.NONE : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  );
});

it("tells the leader of a share partition that the replicas of its state are late", async () => {
  const made = await start({
    "share.coordinator.write.timeout.ms": 200,
    "share.coordinator.state.topic.compression.codec": 4,
  });
  const key = { groupId, topicId: made.image.topics.get("t")!.id, partition: 0 };
  const client = await made.client(3);
  const ask = <Row>(row: Row) => ({ groupId, topics: [{ topicId: key.topicId, partitions: [row] }] });
  await untilReady(async () => {
    const row = { partition: 0, stateEpoch: 1, startOffset: 0n };
    const { results } = await client.ask(ApiKey.InitializeShareGroupState, 0, ask(row));
    return results[0]!.partitions[0]!.errorCode;
  });
  silenceFollowers(made);
  const batch = { firstOffset: 0n, lastOffset: 4n, deliveryState: 2, deliveryCount: 1 };
  const write = { partition: 0, stateEpoch: 1, leaderEpoch: 0, startOffset: 0n, stateBatches: [batch] };
  const { results } = await client.ask(ApiKey.WriteShareGroupState, 0, ask(write));
  expect(results[0]!.partitions[0]!.errorCode).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const bytes = made.bytes(3, shareGroupStateTopic, javaPartition(shareKeyText(key), 3));
  expect(new Set([...iterateBatches(bytes)].map(({ codecId }) => codecId))).toEqual(new Set([4]));
});
