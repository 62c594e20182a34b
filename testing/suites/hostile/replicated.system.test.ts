// Tests hostile inputs for a partition with followers: rows of section 2 of docs/internals/design/hostile-inputs.md.
// The test sets the metadata itself, so that the in-sync replicas shrink exactly between two requests. Each test has
// the name of its row in that document.

import { BrokerFixture, type FixtureClient } from "@blumfeld/broker/test-support/broker-fixture.ts";
import { partitionIndexOf } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { makeBatch } from "../../support/wire/index.ts";

const topic = "followed";
let fixture: BrokerFixture;
let client: FixtureClient;

beforeEach(async () => {
  const config = { minInsyncReplicas: 2 };
  fixture = await BrokerFixture.start({ topics: [{ name: topic, replicas: [1, 2], config }] });
  client = await fixture.client();
});
afterEach(() => fixture.stop());

const logEnd = (): number | undefined =>
  fixture.logManager.log({ topic, partition: partitionIndexOf(0) })?.writtenEndOffset;

/** Changes the partition's metadata record, as if the controller had done it. */
function change(value: { isr?: number[]; leader?: number }): void {
  const topicId = fixture.topicId(topic);
  const all = {
    isr: null,
    leader: -2,
    replicas: null,
    removingReplicas: null,
    addingReplicas: null,
    directories: null,
  };
  const rest = { leaderRecoveryState: -1, eligibleLeaderReplicas: null, lastKnownElr: null };
  const record = { partitionId: 0, topicId, ...all, ...rest, ...value };
  fixture.apply([{ type: "PartitionChangeRecord", version: 0, value: record }]);
}

function sendProduce(acks: number): void {
  const partitionData = [{ index: 0, records: makeBatch(["value"]) }];
  client.send(ApiKey.Produce, 11, { acks, timeoutMs: 300, topicData: [{ name: topic, partitionData }] });
}

async function produced() {
  const answer = await client.receive(ApiKey.Produce, 11);
  return answer.responses[0]!.partitionResponses[0]!;
}

async function fetched(currentLeaderEpoch: number): Promise<number> {
  const partitions = [{ partition: 0, currentLeaderEpoch, fetchOffset: 0, partitionMaxBytes: 1024 }];
  const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic, partitions }] };
  return (await client.ask(ApiKey.Fetch, 11, request)).responses[0]!.partitions[0]!.errorCode;
}

// Since KIP-966, the high watermark does not advance while there are fewer in-sync replicas than min.insync.replicas. An append that is waiting then times out
// instead of getting the error NOT_ENOUGH_REPLICAS_AFTER_APPEND.
test("ISR < minISR: 19 before, no acknowledgement after append", async () => {
  sendProduce(-1);
  await expect.poll(() => logEnd()).toBe(1);
  change({ isr: [1] });
  expect((await produced()).errorCode).toBe(ErrorCode.REQUEST_TIMED_OUT);
  sendProduce(-1);
  expect((await produced()).errorCode).toBe(ErrorCode.NOT_ENOUGH_REPLICAS);
  expect(logEnd()).toBe(1);
  sendProduce(1);
  expect(await produced()).toMatchObject({ errorCode: ErrorCode.NONE, baseOffset: 1n });
});

test("epoch ahead / behind: 75 / 74", async () => {
  change({ leader: 1 });
  const { leaderEpoch } = fixture.image.topics.partition(topic, 0)!;
  expect(leaderEpoch).toBeGreaterThan(0);
  expect(await fetched(leaderEpoch)).toBe(ErrorCode.NONE);
  expect(await fetched(leaderEpoch + 1)).toBe(ErrorCode.UNKNOWN_LEADER_EPOCH);
  expect(await fetched(leaderEpoch - 1)).toBe(ErrorCode.FENCED_LEADER_EPOCH);
});
